"""The replicated sets."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.replication.crdts.codec import dumps
from lessons.replication.crdts.errors import BadState, ElementNotFound
from lessons.replication.crdts.orset import ORSet, TaggedSet
from lessons.replication.crdts.sets import GSet, LWWElementSet, TwoPhaseSet
from lessons.replication.crdts.updates import perform
from tests.effort import examples
from tests.replication.crdts.histories import STEPS, Group, Step

OBSERVED_REMOVE = pytest.mark.parametrize("kind", [TaggedSet, ORSet])


def pair(kind: Any) -> tuple[Any, Any]:
    return kind(), kind()


def meet(*states: Any) -> None:
    for state in states:
        for other in states:
            state.merge(other)


def test_a_grow_only_set_merges_by_union() -> None:
    here, there = pair(GSet)
    here.add("milk")
    there.add("bread")
    there.add(7)
    meet(here, there)
    assert here.value == there.value == {"milk", "bread", 7}
    assert "milk" in here and "beer" not in here


def test_the_value_of_a_set_is_a_copy() -> None:
    for state in (GSet({"milk"}), TwoPhaseSet({"milk"})):
        state.value.clear()
        assert state.value == {"milk"}


def test_removal_from_a_2p_set_is_permanent() -> None:
    here, there = pair(TwoPhaseSet)
    here.add("milk")
    there.merge(here)
    there.remove("milk")
    meet(here, there)
    assert here.value == there.value == set()
    with pytest.raises(
        ElementNotFound,
        match="element is 'milk': it was removed, and cannot be added again",
    ):
        here.add("milk")
    assert here.added == here.removed == {"milk"}


@pytest.mark.parametrize("kind", [TwoPhaseSet, TaggedSet, ORSet])
def test_removing_an_unobserved_element_is_rejected(
    kind: Any,
) -> None:
    state = kind()
    with pytest.raises(
        ElementNotFound,
        match="element is 'milk': it is not in the set",
    ):
        state.remove("milk")
    assert state == kind()


def test_the_later_update_wins_in_an_lww_set() -> None:
    here, there = pair(LWWElementSet)
    here.add("alice", "milk", 5)
    there.merge(here)
    there.remove("bob", "milk", 6)
    here.add("alice", "milk", 9)
    meet(here, there)
    assert here.value == there.value == {"milk"}


def test_a_causally_later_update_wins_in_an_lww_set() -> None:
    here, there = pair(LWWElementSet)
    here.add("alice", "milk", 3_600_000)
    there.merge(here)
    there.remove("bob", "milk", 5)
    meet(here, there)
    assert here.value == there.value == set()
    with pytest.raises(ElementNotFound):
        here.remove("alice", "milk", 9)


@OBSERVED_REMOVE
def test_a_concurrent_addition_wins_and_elements_can_be_added_again(kind: Any) -> None:
    here, there = pair(kind)
    here.add("alice", "milk")
    there.merge(here)
    here.remove("milk")
    there.add("bob", "milk")
    meet(here, there)
    assert here.value == there.value == {"milk"}
    here.remove("milk")
    meet(here, there)
    assert here.value == there.value == set()
    there.add("bob", "milk")
    meet(here, there)
    assert here.value == there.value == {"milk"}


@OBSERVED_REMOVE
def test_merging_an_old_state_does_not_revive_an_element(kind: Any) -> None:
    here, there = pair(kind)
    here.add("alice", "milk")
    old = here.copy()
    there.merge(here)
    there.remove("milk")
    here.merge(there)
    here.merge(old)
    assert here.value == set()


def test_an_or_set_keeps_no_tombstones() -> None:
    state = ORSet()
    for number in range(1000):
        state.add("alice", number)
        state.remove(number)
    assert (
        state.entries == {}
        and state.context.vector == {"alice": 1000}
        and state.context.cloud == set()
    )


def test_a_concurrent_addition_survives_clear() -> None:
    here, there = pair(ORSet)
    here.add("alice", "milk")
    here.add("alice", "bread")
    there.merge(here)
    delta = here.clear()
    there.add("bob", "beer")
    there.merge(delta)
    assert there.value == {"beer"}


def test_a_tagged_set_keeps_tombstones_until_they_are_purged() -> None:
    here, there = pair(TaggedSet)
    here.add("alice", "milk")
    here.add("alice", "bread")
    old = here.copy()
    here.remove("milk")
    there.merge(here)
    assert here.purge(here.checkpoint()) == 1
    assert (here.tags, here.tombstones, here.forgotten) == (
        {("alice", 2): "bread"},
        set(),
        {"alice": 1},
    )
    here.merge(old)
    here.merge(there)
    there.merge(here)
    assert here.value == there.value == {"bread"} and here == there
    assert there.tombstones == set(), "who hears of it forgets it too"
    here.add("alice", "milk")
    assert ("alice", 3) in here.tags, "a tag is never used twice"


@settings(max_examples=examples(150), deadline=None)
@given(steps=STEPS, purges=st.lists(st.integers(0, 2), max_size=6))
def test_purging_stable_tombstones_never_changes_the_value(
    steps: list[Step], purges: list[int]
) -> None:
    made = Group(TaggedSet).play(steps).settle()
    twin = Group(TaggedSet).play(steps).settle()
    for at in purges:
        made.states[at].purge(made.states[at].checkpoint())
    made.play(steps)
    twin.play(steps)
    assert made.complaints() == []
    made.settle()
    twin.settle()
    assert [state.value for state in made.states] == [
        state.value for state in twin.states
    ]
    assert made.complaints() == []


NO_ELEMENTS = [
    1.0,
    1.5,
    float("nan"),
    None,
    True,
    b"milk",
    ("a", 1),
    ["a"],
    {},
    "\ud800",
]


@pytest.mark.parametrize("element", NO_ELEMENTS)
def test_an_equal_value_of_another_type_is_rejected(
    element: Any,
) -> None:
    for state in (TwoPhaseSet(), LWWElementSet(), TaggedSet(), ORSet()):
        perform(state, "alice", "add", [1])  # which is equal to True and to 1.0
        for change in ("add", "remove"):
            before = dumps(state)
            with pytest.raises(BadState, match="element is "):
                perform(state, "alice", change, [element])
            assert dumps(state) == before


@pytest.mark.parametrize("element", NO_ELEMENTS)
def test_an_element_must_be_a_string_or_an_integer(element: Any) -> None:
    for change in (
        GSet().add,
        TwoPhaseSet().add,
        lambda element: LWWElementSet().add("alice", element, 1),
        lambda element: TaggedSet().add("alice", element),
        lambda element: ORSet().add("alice", element),
    ):
        with pytest.raises(BadState, match="element is "):
            change(element)


@pytest.mark.parametrize("kind", [GSet, TwoPhaseSet, LWWElementSet, TaggedSet, ORSet])
def test_true_does_not_match_the_element_1(kind: Any) -> None:
    state = kind()
    perform(state, "alice", "add", (1,))
    assert [element in state for element in (1, True, 1.0)] == [True, False, False]


def test_integers_chosen_to_collide_are_rejected() -> None:
    with pytest.raises(BadState, match="64 bits at most"):
        GSet.of({"elements": [number * (2**61 - 1) for number in range(100)]})
