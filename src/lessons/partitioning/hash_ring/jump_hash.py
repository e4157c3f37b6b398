"""Placements over numbered buckets: modulo hashing and jump consistent hash."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Self

from lessons.node import check_int, plain_number
from lessons.partitioning.hash_ring.hashing import (
    GOLDEN,
    MASK_64,
    Hash,
    Key,
    blake,
    mix,
)
from lessons.partitioning.hash_ring.placement import (
    Member,
    Placement,
    check_unweighted,
)

# The multiplier of the generator in Lamping and Veach 2014, figure 1.
MULTIPLIER = 2862933555777941757


class NumberedPlacement(Placement):
    """A placement that numbers its nodes in the order given, without weights.

    Every process must list the nodes in the same order.
    """

    def __init__(self, nodes: Iterable[str | Member], hash: Hash = blake) -> None:
        super().__init__(nodes, hash)
        check_unweighted(self)
        self.names = list(self.members)

    @property
    def entries(self) -> int:
        return len(self.names)


class Modulo(NumberedPlacement):
    """Placement by ``hash(key) % N``, which moves most keys when N changes."""

    def owner(self, key: Key) -> str:
        return self.names[self.hash(key) % len(self.names)]

    def preference(self, key: Key) -> Iterator[str]:
        first = self.hash(key) % len(self.names)
        return iter(self.names[first:] + self.names[:first])

    def cost(self, key: Key) -> int:
        return 1


def jumps(key: int, buckets: int) -> Iterator[int]:
    """Yield the buckets of a 64-bit key as their number grows from 1 to ``buckets``.

    The last one is the key's current bucket. This is figure 1 of Lamping and Veach
    2014, including its use of double precision.
    """
    bucket = 0
    while bucket < buckets:
        yield bucket
        key = (key * MULTIPLIER + 1) & MASK_64
        bucket = int((bucket + 1) * ((1 << 31) / ((key >> 33) + 1)))


def jump(key: int, buckets: int) -> int:
    """Return the key's bucket, from 0 to ``buckets - 1``, by jump consistent hash.

    Raises:
        ValueError: Unless ``key`` is 0 to 2**64 - 1 and ``buckets`` is 1 to 2**31 - 1.
    """
    key = plain_number(key)
    check_int("key", key, 0, MASK_64)
    buckets = plain_number(buckets)
    check_int("buckets", buckets, 1, 2**31 - 1)
    *_, last = jumps(key, buckets)
    return last


class Jump(NumberedPlacement):
    """Jump consistent hash, which is balanced and needs no lookup table.

    Only the last bucket can be removed. If another node leaves, the last node takes
    over its bucket, which moves about twice as many keys as necessary.
    """

    def owner(self, key: Key) -> str:
        return self.names[jump(self.hash(key), len(self.names))]

    def preference(self, key: Key) -> Iterator[str]:
        """Yield the owner, then the nodes found by rehashing the key."""
        seen: dict[str, None] = {}
        for number in islice(_numbers(self.hash(key)), 8 * len(self.names)):
            name = self.names[jump(number, len(self.names))]
            if name not in seen:
                seen[name] = None
                yield name
        yield from (name for name in self.names if name not in seen)

    def without(self, name: str) -> Self:
        self.member(name)
        *others, last = self.members.values()
        if last.name == name:
            return self._of(others)
        return self._of([last if member.name == name else member for member in others])

    def cost(self, key: Key) -> int:
        return sum(1 for _ in jumps(self.hash(key), len(self.names)))


def _numbers(number: int) -> Iterator[int]:
    """Yield ``number``, followed by an endless sequence derived from it."""
    yield number
    while True:
        number = (number + GOLDEN) & MASK_64
        yield mix(number)
