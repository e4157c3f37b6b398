"""Vectorised operations with NumPy. They give the same results as item by item."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from lessons.partitioning.hash_ring import crc
from lessons.partitioning.hash_ring.hashing import GOLDEN, MIX_1, MIX_2, crc_all
from lessons.replication.sketches.hashes import Hash, splitmix64
from lessons.replication.sketches.hll_registers import compact, union
from lessons.replication.sketches.hyperloglog import HyperLogLog
from lessons.replication.sketches.sketch import check_many

if TYPE_CHECKING:
    from numpy import uint64
    from numpy.typing import NDArray

# Items per step, so that the intermediate arrays fit in the CPU cache.
CHUNK = 8192


def hashes(items: Any, hash: Hash) -> NDArray[uint64]:
    """Hash all items. This is fastest for ``crc``, and ``splitmix64`` on arrays."""
    import numpy

    check_many(items)
    if (
        hash is splitmix64
        and isinstance(items, numpy.ndarray)
        and items.dtype.kind in "ui"
    ):
        return _mixed(items)
    if hash is crc:
        return crc_all(items)
    return numpy.fromiter(map(hash, items), numpy.uint64, len(items))


def _chunks(items: Any, hash: Hash) -> Iterator[NDArray[uint64]]:
    """Yield the hashes of ``items`` in arrays of ``CHUNK``."""
    import numpy

    check_many(items)
    row = items if isinstance(items, numpy.ndarray) else list(items)
    for start in range(0, len(row), CHUNK):
        yield hashes(row[start : start + CHUNK], hash)


def _mixed(numbers: NDArray[Any]) -> NDArray[uint64]:
    """Apply ``splitmix64`` to an array. Raise ValueError for a negative number."""
    import numpy

    if len(numbers) and numbers.min() < 0:
        raise ValueError(f"items have {numbers.min()}: they must be 0 or more")
    mixed = (numbers.astype(numpy.uint64) + numpy.uint64(1)) * numpy.uint64(GOLDEN)
    mixed ^= mixed >> numpy.uint64(30)
    mixed *= numpy.uint64(MIX_1)
    mixed ^= mixed >> numpy.uint64(27)
    mixed *= numpy.uint64(MIX_2)
    mixed ^= mixed >> numpy.uint64(31)
    return mixed


def count_all(counter: HyperLogLog, items: Any) -> None:
    """Add all items to a HyperLogLog."""
    import numpy

    registers = numpy.zeros(counter.size, numpy.uint8)
    for numbers in _chunks(items, counter.hash):
        rest = numbers >> numpy.uint64(counter.p) | numpy.uint64(1 << 64 - counter.p)
        # Isolate the lowest set bit.
        lowest = rest & (~rest + numpy.uint64(1))
        values = (numpy.frexp(lowest.astype(numpy.float64))[1]).astype(numpy.uint8)
        numpy.maximum.at(
            registers,
            (numbers & numpy.uint64(counter.size - 1)).astype(numpy.intp),
            values,
        )
    counter.storage = union(counter.storage, compact(bytearray(registers)))
