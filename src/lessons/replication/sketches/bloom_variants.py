"""Blocked, counting and scalable Bloom filters."""

from __future__ import annotations

from array import array
from functools import cache
from operator import or_
from struct import pack, unpack
from typing import ClassVar, Self

from lessons.partitioning.hash_ring import Key, blake
from lessons.replication.crdts import ElementNotFound, Lattice
from lessons.replication.sketches.bloom import MAX_BITS, BloomFilter
from lessons.replication.sketches.hashes import Hash, splitmix64
from lessons.replication.sketches.sketch import Sketch, checked_fraction, checked_int

# The value at which a 4-bit counter saturates.
FULL = 15
# Items per word of a blocked filter.
PER_WORD = 5
PATTERNS = 4096


@cache
def _patterns() -> array[int]:
    """Return fixed pseudorandom words with up to six bits set."""
    numbers = map(splitmix64, range(PATTERNS))
    return array(
        "Q",
        [
            sum({1 << (number >> shift & 63) for shift in range(0, 36, 6)})
            for number in numbers
        ],
    )


class BlockedBloomFilter(Sketch, Lattice):
    """A register-blocked Bloom filter (Putze, Sanders and Singler 2007).

    The hash selects one 64-bit word and a precomputed bit pattern, so there is no loop.
    Words fill unevenly, so about 1% of false positives takes 12.8 bits per item instead
    of 9.6.

    Args:
        capacity: The number of distinct items that it is sized for.
        hash: Maps an item to at least 32 bits.
        bits: Serialised bits.

    Raises:
        ValueError: The capacity is below 1 or needs more than 2**32 bits.
    """

    kind: ClassVar[str] = "blocked-bloom"
    parameters = ("capacity", "hash")
    state_fields = ("bits",)
    raw = "bits"

    def __init__(
        self, capacity: int, hash: Hash = blake, *, bits: bytes | None = None
    ) -> None:
        self.capacity = capacity = checked_int(
            "capacity", capacity, 1, (MAX_BITS // 64 - 1) * PER_WORD
        )
        self.hash = hash
        # An odd length makes the remainder depend on every bit of the hash.
        self._length = -(-capacity // PER_WORD) | 1
        if bits is not None and len(bits) != 8 * self._length:
            raise ValueError(
                f"bits are {len(bits):,} bytes: they must be {8 * self._length:,}"
            )
        words = (
            bytes(8 * self._length)
            if bits is None
            else unpack(f"<{self._length}Q", bits)
        )
        self._words: array[int] = array("Q", words)
        self._patterns = _patterns()

    def add(self, item: Key) -> bool:
        """Add an item, and return whether it was definitely new."""
        rest, position = divmod(self.hash(item), self._length)
        before = self._words[position]
        self._words[position] = after = before | self._patterns[rest % PATTERNS]
        return after != before

    def __contains__(self, item: Key) -> bool:
        """Return whether the item may be present."""
        rest, position = divmod(self.hash(item), self._length)
        pattern = self._patterns[rest % PATTERNS]
        return self._words[position] & pattern == pattern

    def merge(self, other: Self) -> bool:
        """Merge by bitwise OR, and return whether a bit changed. See ``Sketch``."""
        self.check_compatible(other)
        before = self._words
        self._words = array("Q", map(or_, self._words, other._words))
        return self._words != before

    def state(self) -> dict[str, bytes]:
        return {"bits": pack(f"<{self._length}Q", *self._words)}


class CountingBloomFilter:
    """A Bloom filter with 4-bit counters, which supports removal (Fan et al. 2000).

    A counter saturates at 15 and is never decremented again. The arguments are those of
    ``BloomFilter``.
    """

    def __init__(self, capacity: int, error: float = 0.01, hash: Hash = blake) -> None:
        self.layout = BloomFilter(capacity, error, hash)
        # Two counters per byte, the first in the low half.
        self.counts = bytearray(-(-self.layout.size // 2))

    def add(self, item: Key) -> None:
        """Add an item. An item that is added twice must be removed twice."""
        self._change(item, 1)

    def remove(self, item: Key) -> None:
        """Remove an item. Removing a false positive can cause false negatives.

        Raises:
            ElementNotFound: The item is definitely absent.
        """
        if item not in self:
            raise ElementNotFound(f"item is {item!r}: it was never added")
        self._change(item, -1)

    def _change(self, item: Key, by: int) -> None:
        for position in set(self.layout.positions(item)):
            if self._count(position) < FULL:
                self.counts[position >> 1] += by << 4 * (position & 1)

    def _count(self, position: int) -> int:
        return self.counts[position >> 1] >> 4 * (position & 1) & FULL

    def __contains__(self, item: Key) -> bool:
        """Return whether the item may be present."""
        return all(map(self._count, self.layout.positions(item)))


class ScalableBloomFilter:
    """A series of Bloom filters for an unknown number of items (Almeida et al. 2007).

    The first has the given ``capacity``. Each later one has twice the capacity and half
    the error, so the total false positive rate stays below ``error``. It cannot be
    merged, because the merged filters would be overfull.
    """

    def __init__(
        self, capacity: int = 1000, error: float = 0.01, hash: Hash = blake
    ) -> None:
        self.filters = [
            BloomFilter(capacity, checked_fraction("error", error) / 2, hash)
        ]
        # The number of items in the newest filter.
        self.added = 0

    def add(self, item: Key) -> bool:
        """Add an item, and return whether it was definitely new."""
        if item in self:
            return False
        last = self.filters[-1]
        if self.added == last.capacity:
            last = BloomFilter(2 * last.capacity, last.error / 2, last.hash)
            self.added = 0
            self.filters.append(last)
        self.added += 1
        return last.add(item)

    def __contains__(self, item: Key) -> bool:
        """Return whether any of the filters may contain the item."""
        return any(item in each for each in reversed(self.filters))
