"""Four mergeable sketches, and two nodes that aggregate them over a network.

Each sketch is a fixed-size list of integers, ``cells``. Only sketches with equal
parameters may be merged. ``lessons.replication.sketches`` checks this, and adds bit
packing, sparse encodings and serialisation.
"""

from copy import deepcopy
from hashlib import blake2b
from math import ceil, floor, fsum, log
from typing import Any, Self

from lessons.node import Node, message


def hash64(item: str, seed: int = 0) -> int:
    """Return 64 random-looking bits. Each seed gives a different hash function."""
    # Python's built-in hash() would differ from one process to the next.
    digest = blake2b(f"{seed}:{item}".encode(), digest_size=8).digest()
    return int.from_bytes(digest, "little")


class BloomFilter:
    """A set with false positives: ``size`` bits, of which an item sets ``hashes``."""

    def __init__(self, size: int, hashes: int) -> None:
        self.hashes = hashes
        self.cells = [0] * size

    def positions(self, item: str) -> list[int]:
        """Return the item's bit positions."""
        return [hash64(item, seed) % len(self.cells) for seed in range(self.hashes)]

    def add(self, item: str) -> None:
        """Set the item's bits."""
        for position in self.positions(item):
            self.cells[position] = 1

    def __contains__(self, item: str) -> bool:
        return all(self.cells[position] for position in self.positions(item))

    def merge(self, other: Self) -> None:
        """Set every bit that is set in the other filter."""
        self.cells = [a | b for a, b in zip(self.cells, other.cells, strict=True)]


class CountMinSketch:
    """Estimates frequencies with ``depth`` rows of ``width`` counters."""

    def __init__(self, width: int, depth: int) -> None:
        self.width = width
        self.depth = depth
        self.cells = [0] * (width * depth)  # The rows, one after another.

    def positions(self, item: str) -> list[int]:
        """Return the position of the item's counter in each row."""
        return [
            row * self.width + hash64(item, row) % self.width
            for row in range(self.depth)
        ]

    def add(self, item: str) -> None:
        """Count one occurrence of the item."""
        for position in self.positions(item):
            self.cells[position] += 1

    def count(self, item: str) -> int:
        """Estimate the item's frequency. Collisions can only raise the result."""
        return min(self.cells[position] for position in self.positions(item))

    def merge(self, other: Self) -> None:
        """Add the other sketch's counters."""
        self.cells = [a + b for a, b in zip(self.cells, other.cells, strict=True)]


class HyperLogLog:
    """Estimates the number of distinct items with ``2**p`` registers."""

    def __init__(self, p: int) -> None:
        self.p = p
        self.cells = [0] * 2**p

    def add(self, item: str) -> None:
        """Record the item's rank in its register, if it is the highest so far."""
        rest, register = divmod(hash64(item), len(self.cells))
        rank = 1  # One more than the number of trailing zeros.
        while rest % 2 == 0 and rank <= 64 - self.p:
            rest //= 2
            rank += 1
        self.cells[register] = max(self.cells[register], rank)

    def count(self) -> float:
        """Estimate the cardinality (Flajolet et al. 2007)."""
        m = len(self.cells)
        alpha = 0.7213 / (1 + 1.079 / m)
        harmonic_mean = m / fsum(2.0**-rank for rank in self.cells)
        estimate = alpha * m * harmonic_mean
        empty = self.cells.count(0)
        if estimate <= 2.5 * m and empty:
            return m * log(m / empty)  # Linear counting, for small sets.
        return estimate

    def merge(self, other: Self) -> None:
        """Keep the larger value of each register."""
        self.cells = [max(a, b) for a, b in zip(self.cells, other.cells, strict=True)]


class DDSketch:
    """Estimates quantiles of values from 1 to ``largest``, to a relative ``error``."""

    def __init__(self, error: float, largest: float) -> None:
        self.gamma = (1 + error) / (1 - error)
        self.cells = [0] * (self.bucket(largest) + 1)

    def bucket(self, value: float) -> int:
        """Return the i for which gamma**(i - 1) < value <= gamma**i."""
        return ceil(log(value, self.gamma))

    def add(self, value: float) -> None:
        """Count a value, which must be between 1 and ``largest``."""
        self.cells[self.bucket(value)] += 1

    def quantile(self, q: float) -> float:
        """Estimate the q-quantile, for q from 0 to 1."""
        index = floor(q * (sum(self.cells) - 1))  # Its index among the sorted values.
        seen = 0
        for bucket, count in enumerate(self.cells):
            seen += count
            if count and seen > index:
                # This has the same relative error at both bucket boundaries.
                return 2 * self.gamma**bucket / (self.gamma + 1)
        raise ValueError("the sketch is empty")

    def merge(self, other: Self) -> None:
        """Add the other sketch's bucket counts."""
        self.cells = [a + b for a, b in zip(self.cells, other.cells, strict=True)]


@message
class Report:
    """A server's sketch of the ``added`` events that it has seen since it started."""

    incarnation: int
    added: int
    cells: tuple[int, ...]


class Server(Node):
    """Adds events to a copy of the sketch ``empty``, and reports it periodically."""

    def __init__(self, empty: Any) -> None:
        self.empty = empty

    def start(self) -> None:
        """Begin a new incarnation, because a crash loses the sketch."""
        self.incarnation = self.disk.get("incarnation", 0) + 1
        self.disk.put("incarnation", self.incarnation)
        self.disk.sync()
        self.sketch = deepcopy(self.empty)
        self.added = 0
        self.every(0.2, self.report)

    def add(self, item: Any) -> None:
        """Record one event."""
        self.sketch.add(item)
        self.added += 1

    def report(self) -> None:
        """Send the whole sketch, so that any report makes up for lost ones."""
        cells = tuple(self.sketch.cells)
        self.send("aggregator", Report(self.incarnation, self.added, cells))


class Aggregator(Node):
    """Keeps the latest report from each incarnation of each server."""

    def __init__(self, empty: Any) -> None:
        self.empty = empty
        self.latest: dict[tuple[str, int], Report] = {}

    def on_report(self, server: str, report: Report) -> None:
        """Replace the stored report, unless this one is a duplicate or is older."""
        source = (server, report.incarnation)
        if source not in self.latest or report.added > self.latest[source].added:
            self.latest[source] = report

    def merged(self) -> Any:
        """Return a sketch of all the events that have been reported."""
        total = deepcopy(self.empty)
        part = deepcopy(self.empty)
        for report in self.latest.values():
            part.cells = list(report.cells)
            total.merge(part)
        return total
