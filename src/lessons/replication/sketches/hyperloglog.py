"""HyperLogLog: cardinality estimation (Flajolet et al. 2007)."""

from __future__ import annotations

from math import log, sqrt
from typing import ClassVar, Self

from lessons.partitioning.hash_ring import Key, blake
from lessons.replication.crdts import Lattice
from lessons.replication.sketches.hashes import Hash
from lessons.replication.sketches.hll_estimators import ertl
from lessons.replication.sketches.hll_registers import (
    Registers,
    SparseRegisters,
    compact,
    read,
    union,
    written,
)
from lessons.replication.sketches.sketch import Sketch, checked_int

BITS = 64
# Masks of the lowest 0, 1, 2, ... bits.
LOW_BITS = tuple((1 << count) - 1 for count in range(BITS))


class HyperLogLog(Sketch, Lattice):
    """Estimates the number of distinct items from runs of zeros in their hashes.

    The low ``p`` bits of a hash select a register, which keeps the highest rank
    (trailing zeros plus one) of the remaining bits. Small sketches are sparse (Heule,
    Nunkesser and Hall 2013, section 5.3).

    Args:
        p: The precision, from 4 to 18. The default of 2**14 registers takes 12 kB and
            has a standard error of 0.8%.
        hash: Maps an item to 64 bits.
        registers: Serialised registers.

    Raises:
        ValueError: ``p`` or the registers are invalid.
    """

    kind: ClassVar[str] = "hyperloglog"
    parameters = ("p", "hash")
    state_fields = ("registers",)
    raw = "registers"

    def __init__(
        self, p: int = 14, hash: Hash = blake, *, registers: bytes = b""
    ) -> None:
        self.p = p = checked_int("p", p, 4, 18)
        self.hash = hash
        self.size = 1 << p
        # The rank of a hash whose remaining bits are all zero.
        self.max_rank = BITS - p + 1
        # A sentinel bit ends the run of zeros.
        self._stop = 1 << BITS - p
        self.storage = (
            self._checked(registers) if registers else SparseRegisters(self.size)
        )

    def _checked(self, data: bytes) -> Registers:
        registers = read(data, self.size)
        if (highest := max(bytes(registers))) > self.max_rank:
            raise ValueError(
                f"registers go up to {highest}: the limit is {self.max_rank}"
            )
        return registers

    @property
    def registers(self) -> bytes:
        """All registers, one byte each."""
        return bytes(self.storage)

    # Items

    def add(self, item: Key) -> bool:
        """Add an item, and return whether a register changed. Most new items change
        none.
        """
        return self.add_hash(self.hash(item))

    def add_hash(self, number: int) -> bool:
        """Like ``add``, given the item's 64-bit hash."""
        register = number & self.size - 1
        rest = number >> self.p | self._stop
        # A set bit in this range means that the rank does not exceed the register.
        if rest & LOW_BITS[self.storage[register]]:
            return False
        self.storage[register] = (rest & -rest).bit_length()
        if isinstance(self.storage, SparseRegisters):
            self.storage = compact(self.storage)
        return True

    # The estimate

    def count(self) -> float:
        """Estimate the number of distinct items. See ``error``."""
        return min(ertl(self.histogram()), 2.0**BITS)

    @property
    def error(self) -> float:
        """The relative standard error, 1.04 / sqrt(2**p).

        It is not a bound: about a third of the estimates are further off.
        """
        return sqrt((3 * log(2) - 1) / self.size)

    def histogram(self) -> list[int]:
        """Return the number of registers with each value."""
        registers = self.registers
        return [registers.count(value) for value in range(self.max_rank + 1)]

    @property
    def value(self) -> int:
        """The estimate, rounded."""
        return round(self.count())

    def __repr__(self) -> str:
        return f"<HyperLogLog: about {self.count():,.0f} items ± {self.error:.2%}>"

    # Merging

    def merge(self, other: Self) -> bool:
        """Take each register's maximum, and return whether any grew. See ``Sketch``."""
        self.check_compatible(other)
        before = self.storage
        self.storage = union(self.storage, other.storage)
        return self.storage != before

    def state(self) -> dict[str, bytes]:
        return {"registers": written(self.storage)}
