"""The hash ring: lookups, weights, token collisions and batches."""

from __future__ import annotations

import subprocess
import sys
from bisect import bisect_left
from collections.abc import Sequence
from itertools import pairwise
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.partitioning.hash_ring import HashRing, Member, crc
from lessons.partitioning.hash_ring.batch import Batch
from lessons.partitioning.hash_ring.ring import MAX_TOKENS
from lessons.partitioning.hash_ring.study.checks.invariants import monotone
from tests.partitioning.hash_ring.kinds import KEYS, SOME, loads, several
from tests.processes import COMMAND_TIMEOUT

FOUR = ["ann", "bob", "cyd", "dan"]


def numeral(key: str | bytes) -> int:
    return int(key) % 16


class Tiny(HashRing):
    """A ring of 16 positions, so that tokens often collide. Keys are numerals."""

    ring_size = 16

    def __init__(self, nodes: Sequence[str | Member], vnodes: int = 3) -> None:
        super().__init__(nodes, vnodes, numeral)

    def _options(self) -> dict[str, Any]:
        return {"vnodes": self.vnodes}

    def tokens_of(self, name: str) -> list[int]:
        return [place % 16 for place in super().tokens_of(name)]


PLACES = [str(place) for place in range(16)]


def test_owners_are_stable() -> None:
    # Recorded with Python 3.11. Changing the hash would move every user's keys.
    owners = "".join(HashRing(FOUR).owner(f"user:{number}")[0] for number in range(40))
    assert owners == "acdadcaaccdbddaacbccbddcbbbdcaaabcbbdbdb"
    assert HashRing(FOUR).replicas("user:17", 3) == ["bob", "cyd", "ann"]


@SOME
@given(nodes=several, place=st.sampled_from(PLACES))
def test_a_key_belongs_to_the_first_token_at_or_after_it(
    nodes: list[str], place: str
) -> None:
    ring = Tiny(nodes)
    distance = {
        name: min((point - int(place)) % 16 for point in ring.tokens_of(name))
        for name in nodes
    }
    assert ring.owner(place) == min(nodes, key=lambda name: (distance[name], name))
    assert list(ring.preference(place)) == sorted(
        nodes, key=lambda name: (distance[name], name)
    )


@SOME
@given(nodes=several)
def test_colliding_tokens_lose_no_keys(nodes: list[str]) -> None:
    ring = Tiny(nodes)
    for name in nodes:
        assert monotone(ring, ring.without(name), PLACES) is None
        assert ring.without(name).with_node(name).owners(PLACES) == ring.owners(PLACES)


def test_token_counts_follow_the_weights() -> None:
    ring = HashRing(
        [Member("a", 0.001), Member("b", 0.5), "c", Member("d", 2.25)], vnodes=100
    )
    assert {name: ring.token_owners[:-1].count(name) for name in ring.members} == {
        "a": 1,
        "b": 50,
        "c": 100,
        "d": 225,
    }
    assert len(ring.tokens) == 376 and all(
        one <= other for one, other in pairwise(ring.tokens)
    )


def test_keys_follow_the_weights() -> None:
    ring = HashRing(["a", Member("b", 3), Member("c", 6)], vnodes=400)
    shares = {name: load / len(KEYS) for name, load in loads(ring).items()}
    assert shares == pytest.approx({"a": 0.1, "b": 0.3, "c": 0.6}, abs=0.03)


@pytest.mark.parametrize(
    "vnodes", [0, -1, 1.5, True, None, "8", (1 << 20) + 1, 10**400]
)
def test_invalid_vnodes_are_rejected(vnodes: Any) -> None:
    with pytest.raises(
        ValueError, match=r"vnodes is .*: it must be an integer from 1 to 1,048,576"
    ):
        HashRing(["a"], vnodes=vnodes)


def test_a_weight_with_too_many_tokens_is_rejected() -> None:
    with pytest.raises(
        ValueError, match=f"weight of 'b' is 1000000.0.*over {MAX_TOKENS:,} tokens"
    ):
        HashRing(["a", Member("b", 1e6)])


@pytest.mark.parametrize("hash", [None, crc])
def test_batch_lookups_match_single_lookups(hash: Any) -> None:
    pytest.importorskip("numpy")
    ring = HashRing(FOUR, vnodes=30, **({"hash": hash} if hash else {}))
    mixed = [*KEYS, b"bytes", "ключ", ""]
    assert ring.owners(mixed) == [ring.owner(key) for key in mixed]
    assert ring.owners([]) == []


@SOME
@given(nodes=several, vnodes=st.integers(1, 40))
def test_batch_lookups_are_correct_at_every_position(
    nodes: list[str], vnodes: int
) -> None:
    pytest.importorskip("numpy")
    ring = Tiny(nodes, vnodes)
    assert ring.owners(PLACES) == [ring.owner(place) for place in PLACES]


def test_batch_lookups_handle_clustered_tokens() -> None:
    numpy = pytest.importorskip("numpy")
    places = [5, 5, 6, 7, 7, 8, 1 << 40]
    batch = Batch(places, [*"abcdefga"], 1 << 64)
    wanted = [0, 5, 6, 7, 8, 9, 1 << 40, (1 << 40) + 1, (1 << 64) - 1]
    assert batch.find(numpy.array(wanted, numpy.uint64)).tolist() == [
        bisect_left(places, each) for each in wanted
    ]


def test_batch_lookups_work_without_numpy() -> None:
    program = (
        "import sys; sys.modules['numpy'] = None\n"
        "from lessons.partitioning.hash_ring import HashRing\n"
        f"owners = HashRing({FOUR!r}).owners([f'user:{{n}}' for n in range(40)])\n"
        "print(''.join(owner[0] for owner in owners))"
    )
    done = subprocess.run(
        [sys.executable, "-c", program],
        capture_output=True,
        text=True,
        check=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert done.stdout.strip() == "acdadcaaccdbddaacbccbddcbbbdcaaabcbbdbdb"


def test_lookup_cost_is_logarithmic() -> None:
    for nodes, low, high in ((1, 7, 8), (10, 10, 11), (100, 13, 14)):
        ring = HashRing([f"n{number}" for number in range(nodes)])
        assert {ring.cost(key) for key in KEYS[:200]} <= set(range(low, high + 1))
        assert ring.entries == 2 * 160 * nodes + nodes
