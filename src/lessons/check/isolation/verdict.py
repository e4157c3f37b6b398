"""The result of an isolation check."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from lessons.check.isolation.anomalies import KINDS, Anomaly, base_of
from lessons.check.isolation.levels import (
    Level,
    checkable,
    compatible,
    level,
    strongest,
    weakest,
)
from lessons.check.isolation.orders import Order

MAX_LISTED = 20


@dataclass(frozen=True)
class IsolationResult:
    """The result of ``check_isolation``. In a notebook it is displayed with figures.

    Whether a history is acceptable depends on the level, so ``bool(result)`` raises
    TypeError. Write ``assert result.allows("serializable")``.

    Attributes:
        transactions: The number of transactions in the history.
        anomalies: The anomalies, most severe first. Cycles are represented by short
            examples: one per common name, and for each kind that occurs, one of that
            kind or a more severe one.
        order: The order that was checked: "none", "session" or "real-time".
        reads: The number of reads with known results, plus reported version orders.
    """

    transactions: int
    anomalies: tuple[Anomaly, ...]
    order: Order = "none"
    reads: int = 0

    def __bool__(self) -> bool:
        raise TypeError(
            "an isolation result is neither true nor false: ask it whether it "
            'allows(level), as in result.allows("serializable")'
        )

    @property
    def is_empty(self) -> bool:
        """Whether the history has neither an anomaly nor a read with a known result."""
        return not self.reads and not self.anomalies

    @cached_property
    def levels(self) -> tuple[str, ...]:
        """The names of the compatible levels, among those that ``order`` can decide."""
        return tuple(each.name for each in self._compatible)

    @cached_property
    def strongest(self) -> tuple[str, ...]:
        """The strongest of ``levels``. There may be several incomparable ones, or
        none.
        """
        return tuple(each.name for each in strongest(self._compatible))

    @cached_property
    def _compatible(self) -> tuple[Level, ...]:
        return compatible({anomaly.kind for anomaly in self.anomalies}, self.order)

    def against(self, name: str) -> tuple[Anomaly, ...]:
        """Return the anomalies that the level ``name`` forbids.

        Raises:
            ValueError: If the level is unknown, or needs an order that was not checked.
        """
        asked = level(name)
        if asked not in checkable(self.order):
            raise ValueError(
                f"level is {name!r}: check the history with order={asked.order!r} to "
                "decide it"
            )
        return tuple(
            anomaly for anomaly in self.anomalies if anomaly.kind in asked.forbids
        )

    def allows(self, name: str) -> bool:
        """Return whether the history is not empty and is compatible with a level.

        Raises:
            ValueError: If the level is unknown, or needs an order that was not checked.
        """
        return not self.against(name) and not self.is_empty

    def found(self, what: str) -> tuple[Anomaly, ...]:
        """Return the anomalies of a kind ("G-single") or name ("lost update")."""
        return tuple(
            anomaly
            for anomaly in self.anomalies
            if what in (anomaly.kind, anomaly.name)
        )

    # Output

    @cached_property
    def sentence(self) -> str:
        """The verdict in one sentence."""
        count = (
            f"{self.transactions:,} transaction{'' if self.transactions == 1 else 's'}"
        )
        if self.is_empty:
            return f"{count}, with no read whose result is known: nothing to check."
        if not self.anomalies:
            return f"{count}, no anomaly: compatible with {_listed(self.strongest)}."
        found = Counter(anomaly.title for anomaly in self.anomalies)
        titles = _listed(
            [
                f"{number:,} × {title}" if number > 1 else title
                for title, number in found.items()
            ]
        )
        ruled_out = [
            each for each in checkable(self.order) if each not in self._compatible
        ]
        lost = _listed([each.name for each in weakest(ruled_out)], "or")
        if not self.strongest:
            return f"{count}, compatible with no level, not even {lost}: {titles}."
        return (
            f"{count}, compatible with {_listed(self.strongest)}, not with {lost}: "
            f"{titles}."
        )

    def __repr__(self) -> str:
        return f"<Isolation: {self.sentence}>"

    def text(self) -> str:
        """Return the verdict and the evidence for the first 20 anomalies."""
        parts = [
            self.sentence,
            *(anomaly.text() for anomaly in self.anomalies[:MAX_LISTED]),
        ]
        more = len(self.anomalies) - MAX_LISTED
        return "\n\n".join(parts + [f"... and {more:,} more anomalies."] * (more > 0))

    def html(self) -> str:
        """Return the verdict, the most severe cycles and the evidence as HTML."""
        from lessons.check.isolation.picture import page

        return page(self)

    def _repr_mimebundle_(self, **_: Any) -> dict[str, str]:
        return {"text/plain": self.text(), "text/html": self.html()}


def worst_first(anomalies: Sequence[Anomaly]) -> tuple[Anomaly, ...]:
    """Sort anomalies by severity, with those that rely on an order last."""
    kinds = list(KINDS)
    orders = ("", "process", "realtime")

    def severity(anomaly: Anomaly) -> tuple[int, int, int]:
        base, order = base_of(anomaly.kind)
        return orders.index(order), kinds.index(base), len(anomaly.cycle)

    return tuple(sorted(anomalies, key=severity))


def _listed(names: Sequence[str], last: str = "and") -> str:
    """Join names as in "a, b and c"."""
    return f" {last} ".join(filter(None, [", ".join(names[:-1]), names[-1]]))
