"""Servers with deliberate bugs, which show that the tests can fail."""

from __future__ import annotations

from lessons.agreement.raft import Raft
from lessons.agreement.raft.messages import RequestVote
from lessons.node import Corrupt


class VotesForAnybody(Raft):
    """Does not compare logs (against section 5.4.1)."""

    def is_up_to_date(self, request: RequestVote) -> bool:
        return True


class CutsRot(Raft):
    """Treats a corrupted record as a torn write, and truncates the log there."""

    def load_persistent_state(self) -> None:
        try:
            super().load_persistent_state()
        except Corrupt as found:
            self.disk.truncate(found.file, found.place)
            super().load_persistent_state()


class Unprotected(Raft):
    """Responds to candidates even while it has a leader (violates thesis 4.2.3)."""

    def has_leader(self) -> bool:
        return False
