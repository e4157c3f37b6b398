"""Soundness: the explorer's reductions hide no state and no violation."""

from __future__ import annotations

from typing import Any
from zlib import crc32

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.check import ExplorationResult, Explorer
from lessons.check.explore import REDUCTIONS
from lessons.sim import State
from tests.check.small_systems import (
    FEW,
    SMALL,
    Plan,
    by_hand,
    libraries,
    shown,
    tables,
)

PLANS = st.one_of(tables(), libraries())
BY_HAND = 3  # schedule length for brute force, which enumerates up to thousands
DEPTH = 6  # schedule length for the search with merging alone

# The reductions to disable: each one except merging, and both together.
SUBSETS = [("sleeping",), ("domination",), ("sleeping", "domination")]


def explored(
    plan: Plan, *rules: Any, depth: int = DEPTH, without: tuple[str, ...] = ()
) -> ExplorationResult:
    """Explore a plan with the given invariants."""
    return Explorer(
        plan.build, invariants=rules, depth=depth, without=without, **plan.bounds
    ).run()


def seen(plan: Plan, **options: Any) -> set[str]:
    """Return every state that invariants see during the exploration."""
    found: set[str] = set()

    def look(state: State) -> None:
        found.add(shown(state))

    explored(plan, look, **options)
    return found


@pytest.mark.extended
@given(PLANS)
@FEW
def test_schedules_and_states_match_brute_force(plan: Plan) -> None:
    found = by_hand(plan, BY_HAND)
    assert explored(plan, depth=BY_HAND, without=REDUCTIONS).states == len(found)
    assert seen(plan, depth=BY_HAND, without=REDUCTIONS) == set(found)
    assert seen(plan, depth=BY_HAND) == set(found)


@pytest.mark.extended
@given(PLANS)
@SMALL
def test_no_reduction_hides_a_state_from_the_invariants(plan: Plan) -> None:
    everything = seen(plan, without=SUBSETS[-1])
    assert seen(plan) == everything
    for without in SUBSETS:
        assert seen(plan, without=without) == everything


@pytest.mark.extended
@given(PLANS, st.randoms(use_true_random=False))
@FEW
def test_reductions_do_not_change_the_length_of_the_counterexample(
    plan: Plan, chance: Any
) -> None:
    bad = chance.choice(sorted(seen(plan)))

    def never(state: State) -> bool:
        return shown(state) != bad

    lengths = {
        len(explored(plan, never, without=without).schedule)
        for without in [(), *SUBSETS]
    }
    assert len(lengths) == 1


class Order:
    """Hashes the order of state changes, and fails for one value of the hash."""

    bad = 0

    def __init__(self) -> None:
        self.last, self.bits = "", 1

    def __call__(self, state: State) -> bool:
        now = shown(state)
        if now != self.last:
            self.last, self.bits = now, (5 * self.bits + crc32(now.encode())) % 7
        return self.bits != self.bad


@pytest.mark.extended
@given(PLANS, st.integers(0, 6))
@SMALL
def test_reductions_preserve_violations_of_a_history_dependent_invariant(
    plan: Plan, bad: int
) -> None:
    rule = type("Order", (Order,), {"bad": bad})
    # Without a violation, the outcome may be "bounded" without domination and
    # "exhausted" with it, so compare only whether there was a violation.
    found = [explored(plan, rule, without=without) for without in [(), *SUBSETS]]
    assert (
        len({(each.outcome == "violated", len(each.schedule)) for each in found}) == 1
    )
