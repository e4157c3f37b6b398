"""Maglev hashing with a lookup table (Eisenbud et al. 2016, section 3.4)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from typing import Any

from lessons.node import plain_number
from lessons.partitioning.hash_ring.hashing import Hash, Key, blake, positions
from lessons.partitioning.hash_ring.placement import Member, Placement

SIZE = 65_537  # The paper's default table size, a prime.
MAX_TABLE_SIZE = 1 << 24


def populate(
    permutations: Sequence[tuple[int, int]], weights: Sequence[float], size: int
) -> list[int]:
    """Build the lookup table, which maps each slot to the index of a node.

    Nodes take turns to claim their next free slot in the order offset, offset + skip,
    offset + 2 skip and so on, modulo ``size``. A node with half the largest weight
    takes every second turn.

    Args:
        permutations: The (offset, skip) of each node.
        weights: The weight of each node.
        size: The number of slots, a prime.
    """
    table = [-1] * size
    next_slot = [offset for offset, _ in permutations]
    max_weight = max(weights)
    turns = [weight / max_weight for weight in weights]
    credit = [0.0] * len(weights)
    free = size
    while True:
        for node, (_, skip) in enumerate(permutations):
            credit[node] += turns[node]
            if credit[node] < 1:
                continue
            credit[node] -= 1
            while table[next_slot[node]] >= 0:
                next_slot[node] = (next_slot[node] + skip) % size
            table[next_slot[node]] = node
            free -= 1
            if not free:
                return table


def permutation(name: str, size: int) -> tuple[int, int]:
    """Return the node's (offset, skip), derived from two hashes of its name."""
    offset, skip = positions(name, 2)
    return offset % size, skip % (size - 1) + 1


class Maglev(Placement):
    """A placement with constant-time lookups and almost perfect balance.

    It is not monotone: a membership change moves a few more keys than necessary. The
    order of the nodes does not matter.

    Args:
        nodes: Node names, or members with weights and zones.
        size: The number of slots. The paper recommends at least 100 per node.
        hash: A stable function from a key to a 64-bit integer.

    Raises:
        ValueError: Unless ``size`` is a prime between the number of nodes and 2**24.
    """

    def __init__(
        self, nodes: Iterable[str | Member], size: int = SIZE, hash: Hash = blake
    ) -> None:
        super().__init__(nodes, hash)
        size = plain_number(size)
        if (
            isinstance(size, bool)
            or not isinstance(size, int)
            or not (size <= MAX_TABLE_SIZE and is_prime(size))
        ):
            raise ValueError(
                f"size is {size!r}: "
                f"it must be a prime number, at most {MAX_TABLE_SIZE:,}"
            )
        if size < len(self.members):
            raise ValueError(
                f"size is {size!r}: it must be at least {len(self.members)}, "
                "the number of nodes"
            )
        self.size = size
        self.names = sorted(self.members)
        weights = [self.members[name].weight for name in self.names]
        self.table = populate(
            [permutation(name, size) for name in self.names], weights, size
        )

    def _options(self) -> dict[str, Any]:
        return {"size": self.size, "hash": self.hash}

    def owner(self, key: Key) -> str:
        return self.names[self.table[self.hash(key) % self.size]]

    def preference(self, key: Key) -> Iterator[str]:
        """Yield the nodes in table order from the key, then those without slots."""
        start = self.hash(key) % self.size
        in_table = (self.table[(start + step) % self.size] for step in range(self.size))
        seen: set[int] = set()
        for node in chain(in_table, range(len(self.names))):
            if node not in seen:
                seen.add(node)
                yield self.names[node]
                if len(seen) == len(self.names):
                    return

    @property
    def entries(self) -> int:
        return self.size + len(self.names)

    def cost(self, key: Key) -> int:
        return 1


def is_prime(number: int) -> bool:
    """Return whether ``number`` is prime."""
    return number > 1 and all(
        number % factor for factor in range(2, int(number**0.5) + 1)
    )
