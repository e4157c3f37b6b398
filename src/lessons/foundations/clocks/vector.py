"""Vector clocks, which capture happens-before exactly (Fidge 1988, Mattern 1989)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import Enum

from lessons.foundations.clocks.validation import check_bits
from lessons.node import LessonsError, message

MAX_ENTRIES = 10_000


class CausalOrder(Enum):
    """The relation of two events under happens-before."""

    BEFORE = "before"
    AFTER = "after"
    EQUAL = "equal"
    CONCURRENT = "concurrent"


class NameReused(LessonsError, ValueError):
    """Two processes share a name, or a process lost its counter in a restart."""


@message
class VectorTimestamp:
    """The number of events of each process in an event's causal past.

    ``entries`` holds (name, count) pairs, sorted by name and without zero counts, so
    equal timestamps have the same representation and hash. Use ``of`` to create one.

    Raises:
        ValueError: If the entries are not in this form, or number more than 10,000.
    """

    entries: tuple[tuple[str, int], ...] = ()

    def __post_init__(self) -> None:
        if len(self.entries) > MAX_ENTRIES:
            raise ValueError(
                f"there are {len(self.entries):,} entries: the limit is {MAX_ENTRIES:,}"
            )
        previous = None
        for name, count in self.entries:
            check_bits(f"the count of {name!r}", count, 63)
            if (
                not isinstance(name, str)
                or not count
                or (previous is not None and name <= previous)
            ):
                raise ValueError(
                    f"invalid entry {(name, count)!r}: entries need unique, sorted "
                    "names and positive counts"
                )
            previous = name

    @classmethod
    def of(cls, counts: Mapping[str, int]) -> VectorTimestamp:
        """Create a timestamp from counts by name. Raises ValueError if invalid."""
        if not isinstance(counts, Mapping) or not all(
            isinstance(name, str) for name in counts
        ):
            raise ValueError(f"counts is {counts!r}: it must map names to counts")
        for name, count in counts.items():
            check_bits(f"the count of {name!r}", count, 63)
        return cls(
            tuple((name, counts[name]) for name in sorted(counts) if counts[name])
        )

    def data(self) -> dict[str, int]:
        """Return the counts by name."""
        return dict(self.entries)

    def __str__(self) -> str:
        return f"{{{', '.join(f'{name} {count}' for name, count in self.entries)}}}"

    def count(self, name: str) -> int:
        """Return the count of one process."""
        return self.data().get(name, 0)

    def descends(self, other: VectorTimestamp) -> bool:
        """Return whether every count is at least as large as in ``other``."""
        mine = self.data()
        return all(mine.get(name, 0) >= count for name, count in other.entries)

    def compare(self, other: VectorTimestamp) -> CausalOrder:
        """Return how this event is ordered relative to ``other``."""
        if self == other:
            return CausalOrder.EQUAL
        if self.descends(other):
            return CausalOrder.AFTER
        return CausalOrder.BEFORE if other.descends(self) else CausalOrder.CONCURRENT

    def merge(self, other: VectorTimestamp) -> VectorTimestamp:
        """Return the element-wise maximum of the two timestamps."""
        counts = self.data()
        for name, count in other.entries:
            counts[name] = max(counts.get(name, 0), count)
        return self.of(counts)

    def without(self, names: Iterable[str]) -> VectorTimestamp:
        """Return the timestamp without the entries of these processes.

        Compare the result only with timestamps that omit the same names. For example,
        {a: 3, b: 1} reduced to {b: 1} no longer follows {a: 3}.
        """
        gone = set(names)
        return VectorTimestamp(
            tuple(entry for entry in self.entries if entry[0] not in gone)
        )


class VectorClock:
    """The vector clock of one process.

    Args:
        name: The process's unique name.
        timestamp: The last timestamp issued before a restart.
    """

    def __init__(self, name: str, timestamp: VectorTimestamp | None = None) -> None:
        self.name = name
        self.timestamp = timestamp or VectorTimestamp()
        self.retired: frozenset[str] = frozenset()

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r}, {self.timestamp!r})"

    def tick(self) -> VectorTimestamp:
        """Return the timestamp of a local event, such as sending a message."""
        self.timestamp = self._next(self.timestamp)
        return self.timestamp

    def receive(self, *timestamps: VectorTimestamp) -> VectorTimestamp:
        """Merge the timestamps of received messages, and count the receive event.

        Raises:
            NameReused: If a timestamp counts more of our events than we have had.
            ValueError: If a timestamp is invalid. Neither error changes the clock.
        """
        known = self.timestamp
        for timestamp in timestamps:
            if not isinstance(timestamp, VectorTimestamp):
                raise ValueError(
                    f"timestamp is {timestamp!r}: it must be a VectorTimestamp"
                )
            if timestamp.count(self.name) > self.timestamp.count(self.name):
                raise NameReused(
                    f"timestamp is {timestamp}, but {self.name} has counted only to "
                    f"{self.timestamp.count(self.name)}: process names must be unique, "
                    "and counters must survive restarts"
                )
            known = known.merge(timestamp)
        self.timestamp = self._next(known.without(self.retired))
        return self.timestamp

    def retire(self, name: str) -> None:
        """Drop the entry of a process that has left, from future timestamps too.

        The events of the other processes are still ordered exactly. However, events of
        the retired process can no longer be ordered, and an older timestamp compares
        correctly only ``without`` its name.

        Raises:
            ValueError: If ``name`` is our own.
        """
        if name == self.name:
            raise ValueError(f"name is {name!r}: a process cannot retire itself")
        self.retired |= {name}
        self.timestamp = self.timestamp.without(self.retired)

    def _next(self, timestamp: VectorTimestamp) -> VectorTimestamp:
        counts = timestamp.data()
        counts[self.name] = counts.get(self.name, 0) + 1
        return VectorTimestamp.of(counts)
