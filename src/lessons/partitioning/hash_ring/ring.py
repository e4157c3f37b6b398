"""The hash ring: a key belongs to the next token clockwise (Karger et al. 1997)."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from hashlib import md5
from math import floor
from struct import pack, unpack
from typing import Any, ClassVar

from lessons.node import check_int, plain_number
from lessons.partitioning.hash_ring.batch import Batch
from lessons.partitioning.hash_ring.hashing import (
    RING_SIZE,
    Hash,
    Key,
    blake,
    ketama,
    positions,
)
from lessons.partitioning.hash_ring.placement import Member, Placement

VNODES = 160  # Tokens of a node with weight 1.
MAX_TOKENS = 1 << 20  # Per node.


class HashRing(Placement):
    """Consistent hashing with virtual nodes on a ring of 2**64 positions.

    If two tokens collide, the node with the smaller name owns the position. Both tokens
    are kept, so removing one node does not affect the other.

    Args:
        nodes: Node names, or members with weights and zones.
        vnodes: The number of tokens per unit of weight. Every node has at least one.
        hash: A stable function from a key to a 64-bit integer.

    Attributes:
        tokens: The positions of all tokens, in ascending order.
        token_owners: The node of each token, followed by the first token's node again.

    Raises:
        ValueError: If ``vnodes`` is less than 1, or a node would have more than 2**20
            tokens.
    """

    ring_size: ClassVar[int] = RING_SIZE

    def __init__(
        self, nodes: Iterable[str | Member], vnodes: int = VNODES, hash: Hash = blake
    ) -> None:
        super().__init__(nodes, hash)
        vnodes = plain_number(vnodes)
        check_int("vnodes", vnodes, 1, MAX_TOKENS)
        self.vnodes = vnodes
        points = sorted(
            (token, name) for name in self.members for token in self.tokens_of(name)
        )
        self.tokens = [token for token, _ in points]
        self.token_owners = [name for _, name in points]
        # Keys after the last token wrap around to the first.
        self.token_owners.append(self.token_owners[0])

    def _options(self) -> dict[str, Any]:
        return {"vnodes": self.vnodes, "hash": self.hash}

    # Tokens

    def tokens_of(self, name: str) -> Sequence[int]:
        """Return the positions of the node's tokens."""
        return positions(name, self.token_count(name))

    def token_count(self, name: str) -> int:
        """Return the node's number of tokens, or raise ValueError if too large."""
        weight = self.members[name].weight
        if weight * self.vnodes > MAX_TOKENS:
            raise ValueError(
                f"weight of {name!r} is {weight!r}: "
                f"the node would have over {MAX_TOKENS:,} tokens"
            )
        return max(1, round(weight * self.vnodes))

    # Lookups

    def owner(self, key: Key) -> str:
        return self.token_owners[bisect_left(self.tokens, self.hash(key))]

    def owners(self, keys: Sequence[Key]) -> list[str]:
        """Return the owner of each key, using NumPy if it is installed."""
        try:
            return self._batch.owners(keys, self.hash)
        except ImportError:
            return super().owners(keys)

    @cached_property
    def _batch(self) -> Batch:
        return Batch(self.tokens, self.token_owners, self.ring_size)

    def preference(self, key: Key) -> Iterator[str]:
        return self.walk(bisect_left(self.tokens, self.hash(key)))

    def walk(self, start: int) -> Iterator[str]:
        """Yield every node once, clockwise from the token at index ``start``."""
        seen = set()
        for number in range(start, start + len(self.tokens)):
            name = self.token_owners[number % len(self.tokens)]
            if name not in seen:
                seen.add(name)
                yield name
                if len(seen) == len(self.members):
                    return

    # Costs

    @property
    def entries(self) -> int:
        return 2 * len(self.tokens) + len(self.members)

    def cost(self, key: Key) -> int:
        probes: list[int] = []

        def probe(token: int) -> int:
            probes.append(token)
            return token

        bisect_left(self.tokens, self.hash(key), key=probe)
        return len(probes)


class KetamaRing(HashRing):
    """A ring that is compatible with libmemcached's weighted ketama mode.

    A node of average weight has 40 MD5 digests of 4 tokens each, on a ring of 2**32
    positions. The count depends on the weights of all nodes, so with unequal weights a
    join also moves keys between existing nodes. It is computed in single precision,
    which gives 25 equal nodes 39 digests each; clients that use double precision give
    them 40.

    Raises:
        ValueError: If a node's weight gives it no tokens, or too many.
    """

    ring_size = 1 << 32
    TOKENS_PER_DIGEST: ClassVar[int] = 4

    def __init__(self, nodes: Iterable[str | Member], vnodes: int = VNODES) -> None:
        super().__init__(nodes, vnodes, ketama)

    def _options(self) -> dict[str, Any]:
        return {"vnodes": self.vnodes}

    def tokens_of(self, name: str) -> Sequence[int]:
        blocks = (
            f"{name}-{number}".encode()
            for number in range(self.token_count(name) // self.TOKENS_PER_DIGEST)
        )
        return [
            token
            for block in blocks
            for token in unpack("<4I", md5(block, usedforsecurity=False).digest())
        ]

    def token_count(self, name: str) -> int:
        digests = self.digest_count(name)
        if not 1 <= digests <= MAX_TOKENS // self.TOKENS_PER_DIGEST:
            raise ValueError(
                f"weight of {name!r} is {self.members[name].weight!r}: with "
                f"vnodes={self.vnodes} the node would have {digests} digests, but it "
                f"must have 1 to {MAX_TOKENS // self.TOKENS_PER_DIGEST:,}"
            )
        return self.TOKENS_PER_DIGEST * digests

    def digest_count(self, name: str) -> int:
        """Return the node's number of digests, rounding each step like a C float."""
        share = float32(self.share(name))
        tokens = float32(share * self.vnodes)
        digests = float32(tokens / self.TOKENS_PER_DIGEST)
        scaled = float32(digests * len(self.members))
        return floor(float32(scaled + 1e-10))


def float32(number: float) -> float:
    """Round a number to single precision."""
    nearest: float = unpack("f", pack("f", number))[0]
    return nearest
