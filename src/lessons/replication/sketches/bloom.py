"""The Bloom filter: set membership without false negatives (Bloom 1970)."""

from __future__ import annotations

from math import ceil, inf, log
from typing import ClassVar, Self

from lessons.partitioning.hash_ring import Key, blake
from lessons.replication.crdts import Lattice
from lessons.replication.sketches.hashes import PROBES_PER_HASH, Hash, positions
from lessons.replication.sketches.sketch import Sketch, checked_fraction, checked_int

# The maximum size of a Redis string.
MAX_BITS = 1 << 32
MAX_HASHES = 64
MASKS = (128, 64, 32, 16, 8, 4, 2, 1)


class BloomFilter(Sketch, Lattice):
    """A set that may report false positives, but never false negatives.

    ``item in filter`` tests membership.

    Args:
        capacity: The number of distinct items that it is sized for.
        error: The false positive rate at that capacity.
        hash: Maps an item to 64 bits.
        size: Number of bits, at most 2**32. The default is optimal.
        hashes: Number of probes per item, at most 64. The default is optimal.
        bits: Serialised bits, most significant bit first, as in Redis.

    Raises:
        ValueError: An argument is out of range.
    """

    kind: ClassVar[str] = "bloom"
    parameters = ("capacity", "error", "size", "hashes", "hash")
    state_fields = ("bits",)
    raw = "bits"

    def __init__(
        self,
        capacity: int,
        error: float = 0.01,
        hash: Hash = blake,
        *,
        size: int | None = None,
        hashes: int | None = None,
        bits: bytes | None = None,
    ) -> None:
        self.capacity = capacity = checked_int("capacity", capacity, 1, MAX_BITS)
        self.error = error = checked_fraction("error", error)
        self.hash = hash
        self.size = checked_int(
            "size", optimal_size(capacity, error) if size is None else size, 1, MAX_BITS
        )
        best = optimal_hashes(self.size, capacity)
        self.hashes = checked_int(
            "hashes", best if hashes is None else hashes, 1, MAX_HASHES
        )
        self._turns = tuple(range(1, min(self.hashes, PROBES_PER_HASH) + 1))
        self.bits = (
            self._checked(bits) if bits is not None else bytearray(-(-self.size // 8))
        )

    @classmethod
    def sized(cls, size: int, hashes: int, hash: Hash = blake) -> Self:
        """Create a filter with ``size`` bits and ``hashes`` probes per item."""
        size = checked_int("size", size, 1, MAX_BITS)
        hashes = checked_int("hashes", hashes, 1, MAX_HASHES)
        return cls(
            max(1, round(size * log(2) / hashes)),
            0.5**hashes,
            hash,
            size=size,
            hashes=hashes,
        )

    def _checked(self, bits: bytes) -> bytearray:
        expected = -(-self.size // 8)
        padding = (1 << (8 * expected - self.size)) - 1
        if len(bits) != expected or bits[-1] & padding:
            raise ValueError(
                f"bits are {len(bits):,} bytes: "
                f"they must be {self.size:,} bits, padded with zeros"
            )
        return bytearray(bits)

    # Items

    def add(self, item: Key) -> bool:
        """Add an item, and return whether it was definitely new."""
        if self.hashes > PROBES_PER_HASH:
            return self._set(self.positions(item))
        # The rest is the same call, inlined for speed.
        bits = self.bits
        size = self.size
        number = self.hash(item)
        new = False
        position = number % size
        step = (number >> 32) % size
        for turn in self._turns:
            if new or not bits[position >> 3] & MASKS[position & 7]:
                bits[position >> 3] |= MASKS[position & 7]
                new = True
            step += turn
            position = (position + step) % size
        return new

    def _set(self, positions: list[int]) -> bool:
        """Set these bits, and return whether any was 0."""
        bits = self.bits
        new = False
        for position in positions:
            mask = MASKS[position & 7]
            if not bits[position >> 3] & mask:
                bits[position >> 3] |= mask
                new = True
        return new

    def __contains__(self, item: Key) -> bool:
        """Return whether the item may be present, stopping at the first unset bit."""
        bits = self.bits
        size = self.size
        number = self.hash(item)
        position = number % size
        step = (number >> 32) % size
        for turn in self._turns:
            if not bits[position >> 3] & MASKS[position & 7]:
                return False
            step += turn
            position = (position + step) % size
        return self.hashes <= PROBES_PER_HASH or all(
            map(self.has, self.positions(item))
        )

    def positions(self, item: Key) -> list[int]:
        """Return the item's bit positions."""
        return positions(self.hash(item), self.hashes, self.size)

    def has(self, position: int) -> bool:
        """Return whether a bit is set. Raise ValueError for an invalid position."""
        position = checked_int("position", position, 0, self.size - 1)
        return bool(self.bits[position >> 3] & MASKS[position & 7])

    # Occupancy

    @property
    def ones(self) -> int:
        """The number of set bits."""
        return int.from_bytes(self.bits, "big").bit_count()

    def count(self) -> float:
        """Estimate the number of distinct items. It is infinite if all bits are set."""
        empty = 1 - self.ones / self.size
        return -self.size / self.hashes * log(empty) if empty else inf

    @property
    def false_positive_rate(self) -> float:
        """The current probability that an absent item is reported as present."""
        return (self.ones / self.size) ** self.hashes

    @property
    def full(self) -> bool:
        """Whether the estimated count has reached the capacity."""
        return self.count() >= self.capacity

    def __repr__(self) -> str:
        return (
            f"<BloomFilter: about {self.count():,.0f} of {self.capacity:,} items, "
            f"error {self.false_positive_rate:.2%}>"
        )

    # Merging

    def merge(self, other: Self) -> bool:
        """Merge by bitwise OR, and return whether a bit changed. See ``Sketch``."""
        self.check_compatible(other)
        before = self.ones
        both = int.from_bytes(self.bits, "big") | int.from_bytes(other.bits, "big")
        self.bits[:] = both.to_bytes(len(self.bits), "big")
        return both.bit_count() > before

    def intersection(self, other: Self) -> Self:
        """Return the bitwise AND of two filters.

        It has more false positives than a filter built from the common items.
        """
        self.check_compatible(other)
        common = self.copy()
        both = int.from_bytes(self.bits, "big") & int.from_bytes(other.bits, "big")
        common.bits[:] = both.to_bytes(len(self.bits), "big")
        return common

    @property
    def value(self) -> int:
        """The number of set bits."""
        return self.ones

    def state(self) -> dict[str, bytes]:
        return {"bits": bytes(self.bits)}


def optimal_size(capacity: int, error: float) -> int:
    """Return the bits needed: -ln(error) / ln(2)^2 per item, or 9.6 for 1%."""
    return ceil(-capacity * log(error) / log(2) ** 2)


def optimal_hashes(size: int, capacity: int) -> int:
    """Return the number of probes that sets half of the bits at capacity."""
    return max(1, round(size / capacity * log(2)))
