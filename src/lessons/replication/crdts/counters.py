"""Replicated counters: the G-Counter, the PN-Counter and a resettable counter."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, ClassVar

from lessons.node import plain_number
from lessons.replication.crdts import validation
from lessons.replication.crdts.dot_store import CausalCRDT
from lessons.replication.crdts.lattice import Lattice, check_same_type
from lessons.replication.crdts.validation import Dot

Counts = dict[str, int]


@dataclass(slots=True)
class GCounter(Lattice):
    """A grow-only counter with one entry per replica (Shapiro et al. 2011, spec. 6)."""

    kind: ClassVar[str] = "g-counter"
    counts: Counts = field(default_factory=dict)

    def increment(self, replica: str, amount: int = 1) -> GCounter:
        """Add a positive ``amount`` to the replica's entry, and return the delta."""
        return GCounter(increment_entry(self.counts, replica, amount))

    def merge(self, other: GCounter) -> bool:
        """Take the maximum of each entry, and return whether any increased."""
        check_same_type(self, other)
        return merge_max(self.counts, other.counts)

    @property
    def value(self) -> int:
        """The sum of all entries."""
        return sum(self.counts.values())

    def data(self) -> dict[str, Any]:
        return {"counts": dict(sorted(self.counts.items()))}

    @classmethod
    def of(cls, data: Any) -> GCounter:
        (counts,) = validation.fields("g-counter", data, "counts")
        return cls(_parse_counts("counts", counts))


@dataclass(slots=True)
class PNCounter(Lattice):
    """A counter that supports increments and decrements.

    It is the difference of two grow-only counters (Shapiro et al. 2011, spec. 7).
    """

    kind: ClassVar[str] = "pn-counter"
    increments: Counts = field(default_factory=dict)
    decrements: Counts = field(default_factory=dict)

    def increment(self, replica: str, amount: int = 1) -> PNCounter:
        """Add a positive ``amount``, and return the delta."""
        return PNCounter(increment_entry(self.increments, replica, amount), {})

    def decrement(self, replica: str, amount: int = 1) -> PNCounter:
        """Subtract a positive ``amount``, and return the delta."""
        return PNCounter({}, increment_entry(self.decrements, replica, amount))

    def merge(self, other: PNCounter) -> bool:
        """Merge the increments and the decrements separately."""
        check_same_type(self, other)
        up = merge_max(self.increments, other.increments)
        return merge_max(self.decrements, other.decrements) or up

    @property
    def value(self) -> int:
        """The sum of the increments minus the sum of the decrements."""
        return sum(self.increments.values()) - sum(self.decrements.values())

    def data(self) -> dict[str, Any]:
        halves = {"increments": self.increments, "decrements": self.decrements}
        return {name: dict(sorted(half.items())) for name, half in halves.items()}

    @classmethod
    def of(cls, data: Any) -> PNCounter:
        up, down = validation.fields("pn-counter", data, "increments", "decrements")
        return cls(_parse_counts("increments", up), _parse_counts("decrements", down))


def increment_entry(counts: Counts, replica: str, amount: int) -> Counts:
    """Add ``amount`` to the replica's entry, and return that entry as a delta."""
    if type(amount) is not int or amount < 1:
        amount = validation.big_integer("amount", plain_number(amount), 1)
    if replica.__class__ is not str or replica not in counts:
        validation.replica("replica", replica)
    count = validation.big_integer("the sum", counts.get(replica, 0) + amount, 1)
    counts[replica] = count
    return {replica: count}


def merge_max(mine: Counts, others: Counts) -> bool:
    """Raise each entry to the other's value, and return whether any increased."""
    larger = {
        name: count for name, count in others.items() if count > mine.get(name, 0)
    }
    mine.update(larger)
    return bool(larger)


def _parse_counts(name: str, data: object) -> Counts:
    return validation.mapping(
        name,
        data,
        validation.replica,
        lambda slot, count: validation.big_integer(slot, count, 1),
    )


@dataclass(slots=True)
class ResettableCounter(CausalCRDT[int]):
    """A counter whose reset cancels exactly the additions that it has observed.

    This needs one entry per addition. With one entry per replica, a reset would either
    lose concurrent additions or revive earlier ones (Baquero et al. 2016).
    """

    kind: ClassVar[str] = "counter"

    def add(self, replica: str, amount: int = 1) -> ResettableCounter:
        """Add ``amount``, which may be negative, and return the delta."""
        return self.change(replica, put=self.parse_entry("amount", amount))

    def reset(self) -> ResettableCounter:
        """Cancel all observed additions, and return the delta."""
        return self.change(drop=list(self.entries))

    @property
    def value(self) -> int:
        """The sum of the additions that have not been reset."""
        return self.value_of(self.entries)

    @staticmethod
    def value_of(entries: Mapping[Dot, int]) -> int:
        return sum(entries.values())

    @staticmethod
    def parse_entry(name: str, value: object) -> int:
        return validation.big_integer(name, value)
