"""Mixins that expose a server's state to invariants and pictures.

They send the same messages and draw the same random numbers as the plain servers, so
they change only what a run records.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, ClassVar

from lessons.agreement.raft.log import Entry, EntryType
from lessons.agreement.raft.raft import Raft
from lessons.agreement.raft.server import Role
from lessons.check import with_mixin
from lessons.check.observing import last_observed
from lessons.minimal import raft as minimal
from lessons.node import Timer
from lessons.sim import observer

PICTURE_FIELDS = ("next", "match", "timer", "tally")


@observer
class Watched(Raft):
    """Exposes the full server's election timer, votes and replication progress."""

    watched = (*Raft.watched, *PICTURE_FIELDS)
    timer: tuple[float, float] | None = None  # When it was set, and when it fires.

    @property
    def next(self) -> dict[str, int]:
        """The leader's next index for each follower."""
        return {name: each.next_index for name, each in self.progress.items()}

    @property
    def match(self) -> dict[str, int]:
        """The leader's match index for each follower."""
        return {name: each.match_index for name, each in self.progress.items()}

    @property
    def tally(self) -> int:
        """The number of votes that a candidate has received."""
        return len(self.votes_received) if self.role is Role.CANDIDATE else 0

    def after(self, delay: float, action: Callable[..., object], *args: Any) -> Timer:
        """Set a timer, and record it if it is the election timer."""
        if action == self.election_timeout:
            self.timer = round(self.monotonic, 6), round(self.monotonic + delay, 6)
        return super().after(delay, action, *args)

    def cancel_election_timer(self) -> None:
        super().cancel_election_timer()
        self.timer = None

    async def ask_time_out(self) -> None:
        """Make the election timer expire now."""
        if self.role is not Role.LEADER:
            self.election_timeout()


@observer
class WatchedServer(minimal.RaftServer):
    """Exposes the minimal server's state under the same names as the full server's.

    Args:
        election_timeout: The range of election timeouts, in seconds.
        heartbeat_interval: Seconds between heartbeats.
        term: The term that the server finds on disk when it first starts.
        log: The log that it finds there. "1 1x" is a no-op and x, both from term 1.
    """

    watched: ClassVar[tuple[str, ...]] = (*Raft.watched, *PICTURE_FIELDS)
    base = 0  # There are no snapshots.
    deadline: tuple[float, float] | None = None  # Unknown if an edit adds a pre-vote.

    def __init__(
        self,
        election_timeout: tuple[float, float] | None = None,
        heartbeat_interval: float | None = None,
        term: int = 0,
        log: str = "",
    ) -> None:
        super().__init__()
        self.election_timeout = election_timeout or self.election_timeout
        self.heartbeat_interval = heartbeat_interval or self.heartbeat_interval
        entries = [
            minimal.Entry(int(word[0]), word[1:] or None) for word in log.split()
        ]
        self.initial_state = (term, entries)

    def start(self) -> None:
        is_new = last_observed(self, "term", None) is None and not self.disk.keys()
        if is_new:
            self.disk.sync()  # The scripted runs allow this long for a first start.
        self.converted: tuple[list[minimal.Entry], tuple[Entry, ...]] = ([], ())
        super().start()
        if is_new and any(self.initial_state):  # Only the listing knows its format.
            self.term, entries = self.initial_state
            self.log = [*self.log, *entries]
            self.persist()

    @property
    def entries(self) -> tuple[Entry, ...]:
        """The log in the full package's format, converted only when it changes."""
        if self.converted[0] != self.log:
            self.converted = (list(self.log), tuple(map(_full_entry, self.log[1:])))
        return self.converted[1]

    @property
    def voters(self) -> tuple[str, ...]:
        """The names of all servers."""
        return tuple(sorted((self.name, *self.peers)))

    @property
    def next(self) -> dict[str, int]:
        """The leader's next index for each follower."""
        return dict(self.next_index) if self.role is minimal.Role.LEADER else {}

    @property
    def match(self) -> dict[str, int]:
        """The leader's match index for each follower."""
        return dict(self.match_index) if self.role is minimal.Role.LEADER else {}

    @property
    def tally(self) -> int:
        """The number of votes that a candidate has received."""
        return len(self.votes) if self.role is minimal.Role.CANDIDATE else 0

    @property
    def timer(self) -> tuple[float, float] | None:
        """When the election timer was set and when it fires, unless we lead."""
        return None if self.role is minimal.Role.LEADER else self.deadline

    def after(self, delay: float, action: Callable[..., object], *args: Any) -> Timer:
        """Set a timer, and record it if it is the election timer."""
        if action == self.start_election:
            self.deadline = round(self.monotonic, 6), round(self.monotonic + delay, 6)
        return super().after(delay, action, *args)

    async def ask_time_out(self) -> None:
        """Make the election timer expire now."""
        if self.role is not minimal.Role.LEADER:
            if self.election_timer:
                self.election_timer.cancel()
            self.start_election()


def _full_entry(entry: minimal.Entry) -> Entry:
    if entry.command is None:
        return Entry(entry.term, EntryType.NOOP)
    return Entry(entry.term, EntryType.COMMAND, entry.command)


def watched(design: type[Any] = Raft) -> type[Any]:
    """Return a minimal or full server class, or a naive design, with its mixin."""
    return with_mixin(design, Watched if issubclass(design, Raft) else WatchedServer)
