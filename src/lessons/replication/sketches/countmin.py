"""The count-min sketch: frequency estimates (Cormode and Muthukrishnan 2005)."""

from __future__ import annotations

from array import array
from base64 import b64decode, b64encode
from collections.abc import Iterable
from math import ceil, e, inf, log
from operator import add
from typing import Any, ClassVar, Self

from lessons.partitioning.hash_ring import Key, blake
from lessons.partitioning.hash_ring.hashing import MASK_64
from lessons.replication.sketches.hashes import Hash, positions, splitmix64
from lessons.replication.sketches.sketch import (
    MAX_COUNT,
    IncompatibleSketches,
    Sketch,
    checked_fraction,
    checked_int,
)

MAX_CELLS = 1 << 26


class HeavyHitters:
    """Tracks the most frequent items, keeping up to twice ``capacity`` of them."""

    def __init__(self, capacity: int) -> None:
        self.capacity = capacity
        self.counts: dict[Key, int] = {}
        # An item must exceed this count to become a candidate.
        self.threshold: float = 0 if capacity else inf

    def update(self, item: Key, count: int) -> None:
        """Record an item's current count."""
        if count > self.threshold or item in self.counts:
            self.counts[item] = count
            if len(self.counts) > 2 * self.capacity:
                self.counts = dict(self.top(self.capacity))
                self.threshold = min(self.counts.values())

    def halve(self) -> None:
        """Halve the counts along with the sketch's, and drop those that reach zero."""
        self.counts = {
            item: count >> 1 for item, count in self.counts.items() if count > 1
        }
        self.threshold /= 2

    def top(self, count: int) -> list[tuple[Key, int]]:
        """Return the ``count`` most frequent items, breaking ties by name."""
        return sorted(self.counts.items(), key=lambda pair: (-pair[1], repr(pair[0])))[
            :count
        ]


class CountMinSketch(Sketch):
    """Estimates frequencies with rows of shared counters, and never underestimates.

    Counters merge exactly. Heavy-hitter candidates do not: an item that is frequent
    only in the sum of many sketches is missed.

    Args:
        error: The bound on overestimation, as a fraction of the total count.
        failure_probability: The probability that an estimate exceeds the bound.
        hash: Maps an item to 64 bits.
        max_candidates: How many heavy hitters to track.
        total: The total count of a serialised sketch.
        candidates: Its heavy-hitter candidates.
        counts: Its counters.

    Raises:
        ValueError: An argument is out of range, or it needs over 2**26 counters.
    """

    kind: ClassVar[str] = "count-min"
    parameters = ("error", "failure_probability", "max_candidates", "hash")
    state_fields = ("total", "candidates", "counts")
    raw = "counts"

    def __init__(
        self,
        error: float = 0.001,
        failure_probability: float = 0.01,
        hash: Hash = blake,
        *,
        max_candidates: int = 100,
        total: int = 0,
        candidates: Iterable[Any] = (),
        counts: bytes | None = None,
    ) -> None:
        self.error = error = checked_fraction("error", error, e / MAX_CELLS)
        self.failure_probability = failure_probability = checked_fraction(
            "failure_probability", failure_probability
        )
        self.hash = hash
        self.width = ceil(e / error)
        self.depth = ceil(-log(failure_probability))
        cells = checked_int(
            "the number of counters", self.width * self.depth, 1, MAX_CELLS
        )
        self.max_candidates = max_candidates = checked_int(
            "max_candidates", max_candidates, 0, MAX_CELLS
        )
        self.total = total = checked_int("total", total, 0, MAX_COUNT - 1)
        self.counts = (
            array("Q", [0]) * cells if counts is None else _read(counts, cells, total)
        )
        self.candidates = HeavyHitters(max_candidates)
        for item in candidates:
            self._track(_item(item))

    # Counting

    def add(self, item: Key, number: int = 1) -> None:
        """Count an item ``number`` times.

        Raises:
            ValueError: ``number`` is below 1, or the total would overflow 64 bits.
        """
        if type(number) is not int or not 1 <= number <= MAX_COUNT - 1 - self.total:
            number = checked_int("number", number, 1, MAX_COUNT - 1 - self.total)
        cells = self.cells(item)
        self.increment(cells, number)
        self.total += number
        self.candidates.update(item, min([self.counts[cell] for cell in cells]))

    def cells(self, item: Key) -> list[int]:
        """Return the index of the item's counter in each row.

        With double hashing, an item collides with a heavy hitter in all rows with
        probability up to error / e**2. If that is too large a part of the failure
        probability, each row is hashed separately, which is slower.
        """
        number = self.hash(item)
        if self.error <= 4 * self.failure_probability:
            found = positions(number, self.depth, self.width)
        else:
            found = [
                splitmix64(number + row & MASK_64) % self.width
                for row in range(self.depth)
            ]
        return [row * self.width + position for row, position in enumerate(found)]

    def increment(self, cells: list[int], number: int) -> None:
        """Add ``number`` to each of these counters."""
        for cell in cells:
            self.counts[cell] += number

    def count(self, item: Key) -> int:
        """Estimate an item's frequency as the minimum of its counters."""
        return min([self.counts[cell] for cell in self.cells(item)])

    @property
    def bound(self) -> float:
        """The current bound on overestimation, which holds with high probability."""
        return self.error * self.total

    def heaviest(self, k: int) -> list[tuple[Key, int]]:
        """Return up to ``k`` heavy hitters with their counts, most frequent first."""
        k = checked_int("k", k, 0, MAX_COUNT)
        for item in self.candidates.counts:
            self.candidates.counts[item] = self.count(item)
        return self.candidates.top(min(k, self.max_candidates))

    def halve(self) -> None:
        """Halve every counter, rounding down, so that old occurrences fade."""
        for item in self.candidates.counts:  # Collisions may have raised their counts.
            self.candidates.counts[item] = self.count(item)
        self.counts = array("Q", [count >> 1 for count in self.counts])
        self.total >>= 1
        self.candidates.halve()

    @property
    def value(self) -> dict[str, int]:
        """The five most frequent items."""
        return {str(item): count for item, count in self.heaviest(5)}

    def __repr__(self) -> str:
        return (
            f"<{type(self).__name__}: {self.total:,} counted, "
            f"each item at most {self.bound:,.0f} too high>"
        )

    # Merging

    def merge(self, other: Self) -> None:
        """Add the counters of ``other``. This is not idempotent. See ``Sketch``."""
        self.check_compatible(other)
        checked_int("total of both", self.total + other.total, 0, MAX_COUNT - 1)
        self.counts = array("Q", map(add, self.counts, other.counts))
        self.total += other.total
        for item in [*self.candidates.counts, *other.candidates.counts]:
            self._track(item)

    def _track(self, item: Key) -> None:
        self.candidates.update(item, self.count(item))

    def state(self) -> dict[str, Any]:
        # The number of bytes per counter.
        size = -(-max(self.counts).bit_length() // 8) or 1
        items = [
            [b64encode(item).decode()] if isinstance(item, bytes) else item
            for item, _ in self.heaviest(self.max_candidates)
        ]
        counts = b"".join([count.to_bytes(size, "little") for count in self.counts])
        return {"total": self.total, "candidates": items, "counts": counts}


class ConservativeCountMin(CountMinSketch):
    """A count-min sketch with conservative update (Estan and Varghese 2002).

    It raises only the counters that are below the new estimate. That is more accurate,
    but the result depends on the order of the items.
    """

    kind: ClassVar[str] = "conservative-count-min"

    def increment(self, cells: list[int], number: int) -> None:
        least = min([self.counts[cell] for cell in cells]) + number
        for cell in cells:
            self.counts[cell] = max(self.counts[cell], least)

    def merge(self, other: Self) -> None:
        """Raise IncompatibleSketches: the sum would differ from the whole's sketch."""
        raise IncompatibleSketches("sketches with conservative update cannot be merged")


def _read(data: bytes, cells: int, total: int) -> array[int]:
    """Decode counters of equal width. Memory use is proportional to the input."""
    size = len(data) // cells
    if not 1 <= size <= 8 or len(data) != size * cells:
        raise ValueError(
            f"counts are {len(data):,} bytes: "
            f"they must be {cells:,} counters of 1 to 8 bytes"
        )
    counts = array(
        "Q",
        [
            int.from_bytes(data[start : start + size], "little")
            for start in range(0, len(data), size)
        ],
    )
    if max(counts) > total:
        raise ValueError(
            f"counts go up to {max(counts):,}: none can be above the total"
        )
    return counts


def _item(written: Any) -> Any:
    """Decode a serialised candidate."""
    if isinstance(written, str | int):
        return written
    if isinstance(written, list) and len(written) == 1 and isinstance(written[0], str):
        return b64decode(written[0], validate=True)
    raise ValueError(
        f"candidates have {written!r}: "
        "an item must be a string, an integer or a list with one base64 string"
    )
