"""Servers that record what they apply, so that invariants can check it.

Auditing does not change the behaviour of a run.
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from zlib import crc32

from lessons.agreement.replicated_kv.commands import Command
from lessons.agreement.replicated_kv.responses import Event
from lessons.agreement.replicated_kv.server import KVServer
from lessons.agreement.replicated_kv.state_machine import KVMachine
from lessons.agreement.replicated_kv.validation import Limits
from lessons.check import variant
from lessons.node import ImmutableList
from lessons.sim import observer

if TYPE_CHECKING:
    Base = KVServer
else:
    Base = object


class AuditLog:
    """A record of the commands applied since start-up or the last snapshot restore.

    A position is a value of ``KVMachine.executed``.

    Attributes:
        effects: The position, session and sequence number of each applied request.
        expired: The position and ID of each expired lease.
        events: Every change to the keyspace.
    """

    def __init__(self) -> None:
        self.effects: ImmutableList[tuple[int, int, int]] = ImmutableList()
        self.expired: ImmutableList[tuple[int, int]] = ImmutableList()
        self.events: ImmutableList[Event] = ImmutableList()


def with_audit_log(kind: type[KVMachine]) -> type[KVMachine]:
    """Return a subclass of a state machine that keeps an audit log."""

    class AuditedMachine(kind):  # type: ignore[valid-type, misc]
        def __init__(self, limits: Limits | None = None) -> None:
            super().__init__(limits)
            self.audit_log = AuditLog()

        def execute(self, command: Command) -> str:
            if command.number:
                self.audit_log.effects += (
                    (self.executed, command.session, command.number),
                )
            return str(super().execute(command))

        def expire(self, lease: int) -> None:
            self.audit_log.expired += ((self.executed, lease),)
            super().expire(lease)

        def apply(self, command: str) -> str:
            before = self.keyspace.revision
            result = str(super().apply(command))
            if self.keyspace.revision > before:
                self.audit_log.events += [
                    event for event in self.keyspace.events if event.revision > before
                ]
            return result

    return AuditedMachine


SHOWN = (
    "last_applied",
    "revision",
    "executed",
    "effects",
    "expired",
    "leases",
    "events",
    "digest",
)


@observer
class Audited(Base):
    """A mixin that exposes a server's audit log to invariants."""

    def start(self) -> None:
        self._digest: tuple[object, int] = None, 0
        super().start()

    @property
    def executed(self) -> int:
        """The number of commands applied."""
        return self.machine.executed

    @property
    def effects(self) -> ImmutableList[tuple[int, int, int]]:
        """The applied requests."""
        return self.audit_log.effects

    @property
    def expired(self) -> ImmutableList[tuple[int, int]]:
        """The expired leases."""
        return self.audit_log.expired

    @property
    def leases(self) -> tuple[int, ...]:
        """The leases that are live or still have keys attached."""
        return tuple(
            sorted({*self.machine.leases.all, *self.machine.keyspace.attached})
        )

    @property
    def events(self) -> ImmutableList[Event]:
        """The changes to the keyspace."""
        return self.audit_log.events

    @property
    def digest(self) -> int:
        """A checksum of keys, events, leases, sessions and time."""
        state = (self.machine, self.machine.executed, self.machine.keyspace.revision)
        if self._digest[0] != state:
            self._digest = state, crc32(self.machine.snapshot())
        return self._digest[1]

    @property
    def audit_log(self) -> AuditLog:
        """The state machine's audit log."""
        audit_log: AuditLog = self.machine.audit_log  # type: ignore[attr-defined]
        return audit_log


def audited(kind: type[KVServer] = KVServer) -> type[KVServer]:
    """Return an audited version of a server class, under the same name."""
    if issubclass(kind, Audited):
        return kind
    return variant(
        kind,
        mixins=[Audited],
        state_machine=with_audit_log(kind.state_machine),
        watched=tuple(dict.fromkeys((*kind.watched, *SHOWN))),
    )
