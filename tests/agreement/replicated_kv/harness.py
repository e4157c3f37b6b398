"""A harness that applies commands directly to one state machine."""

from __future__ import annotations

from typing import Any

from lessons.agreement.replicated_kv.codec import from_text, to_text
from lessons.agreement.replicated_kv.commands import (
    Command,
    Operation,
    Query,
    Register,
)
from lessons.agreement.replicated_kv.responses import Event
from lessons.agreement.replicated_kv.state_machine import KVMachine
from lessons.agreement.replicated_kv.validation import Limits


class Harness:
    """Holds a state machine. Commands are stamped with ``time``."""

    def __init__(self, **limits: float) -> None:
        self.machine = KVMachine(Limits(**limits))  # type: ignore[arg-type]
        self.time = 0.0

    def do(
        self, operation: Operation, session: int = 0, number: int = 0, first: int = 0
    ) -> Any:
        """Apply an operation. ``first`` defaults to the sequence number."""
        command = Command(operation, session, number, first or number, self.time)
        return from_text(self.machine.apply(to_text(command)), object)

    def ask(self, question: Query) -> Any:
        """Run a query."""
        return from_text(self.machine.answer(to_text(question)), object)

    def register(self) -> int:
        """Open a session."""
        return int(self.do(Register()).session)

    def value(self, key: str) -> Any:
        """The value of a key; None if it is not there."""
        record = self.machine.keyspace.records.get(key)
        return record.value if record else None

    @property
    def revision(self) -> int:
        """The store's revision."""
        return self.machine.keyspace.revision

    @property
    def keys(self) -> list[str]:
        """All keys, sorted."""
        return self.machine.keyspace.keys("", "")

    @property
    def events(self) -> list[Event]:
        """The events that are kept."""
        return self.machine.keyspace.events
