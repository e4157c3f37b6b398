"""Bounded loads, with keys placed in bulk and one at a time."""

from __future__ import annotations

from collections import Counter
from math import ceil, inf, nan
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.partitioning.hash_ring import (
    BoundedLoad,
    HashRing,
    Jump,
    Key,
    Maglev,
    Member,
    Rendezvous,
    balance,
    moves,
)
from tests.partitioning.hash_ring.kinds import KEYS, MANY, SOME, members

TEN = [f"n{number}" for number in range(10)]


@SOME
@given(members(), st.floats(1, 3), st.integers(0, 200))
def test_bulk_placement_respects_capacities(
    nodes: list[Member], factor: float, many: int
) -> None:
    placement = BoundedLoad(HashRing(nodes, vnodes=5), factor)
    placed = placement.place(KEYS[:many])
    assert sorted(placed) == sorted(KEYS[:many])
    for name, load in Counter(placed.values()).items():
        assert (
            load
            <= placement.capacity(name, many)
            < factor * many * placement.share(name) + 1
        )


@SOME
@given(st.permutations(KEYS[:40]))
def test_bulk_placement_ignores_key_order(keys: list[str]) -> None:
    placement = BoundedLoad(HashRing(TEN, vnodes=3))
    assert placement.place(keys) == placement.place(KEYS[:40])


CALLS = st.lists(
    st.tuples(
        st.booleans(),
        st.sampled_from([*KEYS[:25], *(key.encode() for key in KEYS[:3])]),
    )
)
SMALL = {
    "one point each": HashRing(["a", "b", Member("c", 2)], vnodes=1),
    "three points each": HashRing(["a", "b", "c", Member("d", 0.5)], vnodes=3),
    "rendezvous": Rendezvous(["a", Member("b", 3), "c"]),
}


@pytest.mark.extended
@pytest.mark.parametrize("inner", SMALL)
@MANY
@given(CALLS, st.floats(1, 2))
def test_incremental_placement_respects_capacities_and_matches_bulk(
    inner: str, calls: list[tuple[bool, Key]], factor: float
) -> None:
    placement = BoundedLoad(SMALL[inner], factor)
    for come, key in calls:
        before = dict(placement.assignment)
        moved = (
            placement.admit(key)
            if come
            else placement.release(key)
            if key in before
            else {}
        )
        assert placement.assignment == placement.place(list(placement.assignment))
        assert moved == {
            key: name
            for key, name in placement.assignment.items()
            if before.get(key) != name
        }
        assert +Counter(placement.loads) == Counter(placement.assignment.values())
        for name, load in placement.loads.items():
            assert load == 0 or load <= placement.capacity(
                name, len(placement.assignment)
            )


def test_releasing_keys_lowers_capacities_and_evicts_the_excess() -> None:
    placement = BoundedLoad(HashRing(["a", "b"], vnodes=1), 1.25)
    for key in KEYS[:10]:
        placement.admit(key)
    fuller, other = sorted(placement.members, key=lambda name: -placement.loads[name])
    assert (placement.loads[fuller], placement.loads[other]) == (7, 3)
    moved = [
        placement.release(key)
        for key, name in dict(placement.assignment).items()
        if name == other
    ]
    assert [set(each.values()) for each in moved] == [{other}, {other}, set()]
    assert (
        placement.loads == {fuller: 5, other: 2} and placement.capacity(fuller, 7) == 5
    )


def test_keys_overflow_to_the_next_preferred_node() -> None:
    ring = HashRing(["a", "b", "c"], vnodes=1)
    placement = BoundedLoad(ring, 1)
    crowd = sorted([key for key in KEYS if ring.owner(key) == "a"][:6], key=ring.hash)
    went = [placement.admit(key)[key] for key in crowd]
    assert went[0] == "a" and set(placement.loads.values()) == {2}
    assert placement.cost("user:1") >= 2 and placement.entries >= ring.entries + 3 + 6


def test_a_displaced_key_returns_when_capacity_is_freed() -> None:
    ring = HashRing(["a", "b", "c"], vnodes=1)
    placement = BoundedLoad(ring, 1)
    first, *_, last = sorted(
        [key for key in KEYS if ring.owner(key) == "a"], key=ring.hash
    )
    nexts = list(ring.preference(last))
    assert placement.admit(last) == {last: "a"} and placement.admit(last) == {}
    assert placement.admit(first) == {first: "a", last: nexts[1]}
    assert placement.release(first) == {last: "a"}


def test_owner_predicts_the_node_without_admitting_the_key() -> None:
    placement = BoundedLoad(HashRing(TEN, vnodes=3), 1.05)
    for key in KEYS[:100]:
        before = dict(placement.assignment)
        name = placement.owner(key)
        assert (
            placement.assignment == before
            and placement.owner(key) == name == placement.admit(key)[key]
        )
    assert BoundedLoad(HashRing(["a", "b"]), 1).owner("k") in "ab"


@pytest.mark.extended
@pytest.mark.parametrize(("factor", "most"), [(1.05, 4.0), (1.25, 0.8), (2.0, 0.05)])
def test_admitting_or_releasing_a_key_moves_few_others(
    factor: float, most: float
) -> None:
    placement = BoundedLoad(
        HashRing([f"n{number}" for number in range(50)], vnodes=20), factor
    )
    for key in KEYS:
        placement.admit(key)
    moved = [
        len(placement.release(key)) + len(placement.admit(f"new {key}")) - 1
        for key in KEYS[:300]
    ]
    assert sum(moved) / 600 < most


def test_duplicate_keys_count_once() -> None:
    placement = BoundedLoad(HashRing(["a", "b"], vnodes=1), 1)
    assert placement.place(["k", "k"]) == placement.place(["k"])
    assert placement.place(["k", b"k"]) == placement.place([b"k", "k"])


@pytest.mark.parametrize("factor", [1.0, 1.1, 1.25, 2.0])
def test_the_bound_holds_on_an_unbalanced_ring(factor: float) -> None:
    ring = HashRing(TEN, vnodes=1)
    assert balance(ring, KEYS).max_load > 2
    assert balance(BoundedLoad(ring, factor), KEYS).max_load <= ceil(factor * 200) / 200


def test_a_tighter_bound_moves_more_keys() -> None:
    needless = []
    for factor in (1.05, 1.25, 2.0):
        placement = BoundedLoad(HashRing(TEN, vnodes=20), factor)
        needless.append(moves(placement, placement.with_node("n10"), KEYS).unnecessary)
    assert needless[0] > needless[1] > needless[2] == 0


def test_membership_changes_reassign_admitted_keys() -> None:
    placement = BoundedLoad(HashRing(TEN))
    for key in KEYS[:300]:
        placement.admit(key)
    smaller = placement.without("n3").with_weight("n4", 2)
    assert set(smaller.assignment) == set(KEYS[:300]) and "n3" not in smaller.loads
    assert all(
        load <= smaller.capacity(name, 300) for name, load in smaller.loads.items()
    )
    assert len(placement.assignment) == 300 and placement.loads["n3"] > 0


@pytest.mark.parametrize(
    "inner", [HashRing(TEN), Rendezvous(TEN), Jump(TEN), Maglev(TEN, 1009)]
)
def test_any_placement_can_be_bounded(inner: Any) -> None:
    assert balance(BoundedLoad(inner, 1.1), KEYS).max_load <= 1.1


@pytest.mark.parametrize("factor", [0.99, 0, -1, nan, inf, 10**400, True, "2"])
def test_an_invalid_factor_is_rejected(factor: Any) -> None:
    with pytest.raises(
        ValueError, match=r"factor is .*: it must be a finite number, 1 or more"
    ):
        BoundedLoad(HashRing(["a"]), factor)


def test_capacity_never_exceeds_the_number_of_keys() -> None:
    placement = BoundedLoad(HashRing(["a", "b"]), 1e308)
    assert (
        placement.capacity("a", 7) == 7
        and len(placement.place([f"key {each}" for each in range(7)])) == 7
    )


def test_releasing_an_unknown_key_is_rejected() -> None:
    with pytest.raises(LookupError, match="key is 'k': it was not admitted"):
        BoundedLoad(HashRing(["a"])).release("k")


def test_the_first_replica_of_a_displaced_key_is_its_owner() -> None:
    ring = HashRing(["a", "b", "c"], vnodes=1)
    placement = BoundedLoad(ring, 1)
    for key in KEYS[:60]:
        placement.admit(key)
    displaced = [key for key in KEYS[:60] if placement.owner(key) != ring.owner(key)]
    assert displaced
    for key in displaced:
        assert placement.replicas(key, 1) == [placement.owner(key)]
