"""The result of a consistency check, as data, text and a figure."""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Any

from lessons.check.consistency.calls import Call
from lessons.check.consistency.failing_window import Window, smallest_window
from lessons.check.consistency.formatting import label, listed, named
from lessons.check.consistency.models import Model
from lessons.node.plain_data import counted
from lessons.trace import Operation

if TYPE_CHECKING:
    from lessons.viz.history import HistoryPicture

MAX_ORDER_SHOWN = 12  # The number of operations of an order to list.
MAX_ROWS = 30

NOTHING_TO_CHECK = "Nothing to check"


@dataclass(frozen=True)
class Contradiction:
    """Calls that have no valid order, and their key (None for the whole object)."""

    key: Hashable | None
    calls: tuple[Call, ...]


@dataclass(frozen=True, repr=False)
class ConsistencyResult:
    """The result of a consistency check. In a notebook it is displayed as a figure.

    The result is truthy only if the property holds and at least one operation
    succeeded. This keeps ``assert linearizable(...)`` from passing when the check gave
    up or the system did nothing.

    Attributes:
        definition: The property that was checked, such as "linearizable".
        operations: The history.
        model: The sequential specification.
        holds: True or False, or None if the check reached a limit.
        reason: Why the check gave up, or why a weaker consistency model is violated.
        orders: Pairs of a client and a valid order, given as indexes into
            ``operations``. The client is "" for an order that all clients share.
        points: A linearization point for each operation that took effect, by index.
        contradiction: The calls that have no linearization, if any.
        unit: The unit of the history's times.
    """

    definition: str
    operations: tuple[Operation, ...]
    model: Model
    holds: bool | None
    reason: str = ""
    orders: tuple[tuple[str, tuple[int, ...]], ...] = ()
    points: Mapping[int, float] = field(default_factory=dict)
    contradiction: Contradiction | None = None
    unit: str = "s"

    def __bool__(self) -> bool:
        return self.holds is True and not self.is_empty

    @property
    def is_empty(self) -> bool:
        """Whether no operation is known to have succeeded."""
        return not any(operation.outcome == "ok" for operation in self.operations)

    def __repr__(self) -> str:
        return self.text()

    @property
    def order(self) -> tuple[Operation, ...]:
        """The operations in a valid total order, or ``()`` if none was found."""
        return tuple(
            self.operations[number] for number in dict(self.orders).get("", ())
        )

    @cached_property
    def window(self) -> Window | None:
        """A small part of the history that is not linearizable, computed on demand.

        It is None unless a linearizability check failed.
        """
        return (
            None
            if self.contradiction is None
            else smallest_window(self.contradiction.calls, self.model)
        )

    @property
    def sentence(self) -> str:
        """The verdict in one sentence."""
        what = f"this history of {counted(len(self.operations), 'operation')}"
        if self.holds is None:
            return (
                f"Could not decide whether {what} is {self.definition}: {self.reason}."
            )
        if self.holds and self.is_empty:
            return f"{NOTHING_TO_CHECK}: in {what} none is known to have succeeded."
        key = self.contradiction.key if self.contradiction else None
        where = "" if key is None else f" at {key!r}"
        return (
            f"{what.capitalize()} is "
            f"{'' if self.holds else 'not '}{self.definition}{where}."
        )

    @property
    def notes(self) -> list[str]:
        """Sentences of evidence: a valid order, or the reason that there is none."""
        if self.window is not None:
            return [self.window.sentence(self.unit), *self.window.reason]
        if self.holds:
            return [
                self._describe_order(
                    order, f"{client} sees" if client else "A valid order"
                )
                for client, order in self.orders
            ]
        return [self.reason] if self.holds is False else []

    def text(self) -> str:
        """Return the verdict and its evidence as plain text."""
        first, *others = self.notes or [""]
        return "\n".join(
            line for line in [self.sentence, first, *self._table(), *others] if line
        )

    def _describe_order(self, order: tuple[int, ...], begin: str) -> str:
        words = [
            named(self.operations[number], self.model)
            for number in order[:MAX_ORDER_SHOWN]
        ]
        return f"{begin}: {listed(words, len(order)) or 'nothing took effect'}."

    def _table(self) -> list[str]:
        """Format the window's operations as the lines of a table."""
        if self.window is None:
            return []
        rows = [("client", "called", "returned", "operation")]
        rows += [
            (*self._times(each), label(each, self.model)) for each in self.window.core
        ]
        rows += [
            (*self._times(each), f"{label(each, self.model)} (maybe)")
            for each in self.window.others
        ]
        widths = [
            max(map(len, column)) for column in zip(*rows[:MAX_ROWS], strict=True)
        ]
        lines = [
            "  " + "  ".join(map(str.ljust, row, widths)).rstrip()
            for row in rows[:MAX_ROWS]
        ]
        left_out = len(rows) - len(lines)
        return lines + (
            [f"  and {counted(left_out, 'more operation')}"] if left_out else []
        )

    def _times(self, operation: Operation) -> tuple[str, str, str]:
        open_end = operation.returned is None or operation.outcome == "unknown"
        return (
            operation.client,
            f"{operation.called:.9g}",
            "-" if open_end else f"{operation.returned:.9g}",
        )

    def picture(self) -> HistoryPicture:
        """Draw the history with one lane per client, marking the window or order."""
        from lessons.check.consistency.picture import drawn

        return drawn(self)

    def _repr_mimebundle_(self, **_: Any) -> dict[str, str]:
        return {"text/plain": self.text(), "text/html": self.picture().html()}
