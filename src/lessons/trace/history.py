"""The client history of a run: every operation with its invocation and result."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, fields, replace
from typing import Any

from lessons.trace.events import Invoked, Returned, TraceEvent
from lessons.trace.records import Record, scalar


@dataclass(frozen=True, slots=True)
class Operation:
    """One client operation, from its invocation to its response.

    Attributes:
        client: The name of the client.
        op: The operation's number, which is unique within the run.
        name: The name of the operation, such as "write".
        args: Its arguments.
        called: The time of the invocation, in virtual seconds.
        returned: The time of the response in virtual seconds, or None if it is pending.
        outcome: "ok" if the operation took effect, "fail" if it certainly did not, or
            "unknown" if it may take effect at any time after its invocation, or never.
        value: The value that the operation returned.
    """

    client: str
    op: int
    name: str
    args: tuple[Any, ...]
    called: float
    returned: float | None = None
    outcome: str = "unknown"
    value: Any = None


class History(tuple[Operation, ...]):
    """A tuple of operations, in order of invocation."""

    __slots__ = ()

    def records(self) -> list[Record]:
        """Return a flat dictionary per operation, as ``pandas.DataFrame`` takes them.

        Each has the fields of ``Operation``, and the ``latency`` in seconds, which is
        None without a response. The arguments, and a compound value, are given as text.
        """
        return [_record(operation) for operation in self]


def _record(operation: Operation) -> Record:
    record = {
        field.name: scalar(getattr(operation, field.name))
        for field in fields(operation)
    }
    end = operation.returned
    return record | {"latency": None if end is None else end - operation.called}


def history(events: Iterable[TraceEvent]) -> History:
    """Return the operations in ``events``, in order of invocation."""
    operations: dict[int, Operation] = {}
    for event in events:
        if isinstance(event, Invoked):
            operations[event.op] = Operation(
                event.node, event.op, event.name, event.args, event.time
            )
        elif isinstance(event, Returned):
            operations[event.op] = replace(
                operations[event.op],
                returned=event.time,
                outcome=event.outcome,
                value=event.value,
            )
    return History(operations.values())
