"""A lock state machine that tests drive directly, with named sessions."""

from __future__ import annotations

from typing import Any

from lessons.agreement.locks import (
    Acquire,
    ListLockHolders,
    LockClaim,
    LockMachine,
    Release,
)
from lessons.agreement.locks.commands import Claimed, Released
from lessons.agreement.replicated_kv import Grant, Limits, Revoke
from tests.agreement.replicated_kv.harness import Harness


class LockHarness(Harness):
    """Wraps a lock table, and opens each session on first use."""

    machine: LockMachine

    def __init__(self, ttl: float = 10.0, **limits: float) -> None:
        self.machine = LockMachine(Limits(**limits))  # type: ignore[arg-type]
        self.time, self.ttl = 0.0, ttl
        self.leases: dict[str, int] = {}

    def lease(self, session: str) -> int:
        """Return the lease of a named session."""
        if session not in self.leases:
            self.leases[session] = self.do(Grant(self.ttl)).lease
        return self.leases[session]

    def take(
        self, session: str, lock: str = "a", mode: str = "exclusive", **how: Any
    ) -> Any:
        """Acquire a lock, or queue for it with ``wait=True``. Return the response."""
        return self.do(Acquire(lock, mode, self.lease(session), **how))

    def got(
        self, session: str, lock: str = "a", mode: str = "exclusive", **how: Any
    ) -> bool:
        """Return whether the lock was granted immediately."""
        answer = self.take(session, lock, mode, **how)
        return isinstance(answer, Claimed) and answer.token > 0

    def give(
        self, session: str, lock: str = "a", mode: str = "exclusive", **how: Any
    ) -> bool:
        """Release a lock, and return whether it was held."""
        return isinstance(
            self.do(Release(lock, mode, self.lease(session), **how)), Released
        )

    def end(self, session: str) -> None:
        """Close a session."""
        self.do(Revoke(self.leases.pop(session)))

    def claims(self, lock: str = "a") -> tuple[LockClaim, ...]:
        """Return a lock's claims."""
        found: tuple[LockClaim, ...] = self.ask(ListLockHolders(lock)).claims
        return found

    def holders(self, lock: str = "a") -> list[tuple[str, str]]:
        """Return the sorted holders of a lock, with their modes."""
        names = {lease: name for name, lease in self.leases.items()}
        return sorted(
            (names.get(each.lease, "nobody"), each.mode)
            for each in self.claims(lock)
            if each.count
        )
