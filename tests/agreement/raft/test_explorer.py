"""The explorer finds a shortest failing schedule for each unsafe naive design."""

from __future__ import annotations

import pytest

from lessons.agreement.raft import Raft
from lessons.agreement.raft.study.checks.counterexamples import PACKAGE_COUNTEREXAMPLES
from lessons.agreement.raft.study.checks.schedules import MODEL_CHECKS
from lessons.check import Counterexample
from tests.effort import one_in


@pytest.mark.extended
@pytest.mark.parametrize(
    "hunt", one_in(3, MODEL_CHECKS), ids=[hunt.naive.__name__ for hunt in MODEL_CHECKS]
)
def test_a_shortest_schedule_breaks_each_naive_design_but_not_raft(
    hunt: Counterexample,
) -> None:
    found = hunt.check.explore(hunt.naive)
    assert (found.outcome, found.invariant, len(found.schedule)) == (
        "violated",
        hunt.invariant,
        hunt.check.moves,
    )
    assert found.trace.violation is not None
    assert all("random choice" in remark for remark in found.remarks)  # Timeouts.
    assert hunt.verdict(Raft) == ()


def test_the_explorer_covers_every_unsafe_naive_design() -> None:
    assert {hunt.naive for hunt in MODEL_CHECKS} == {
        each.naive
        for each in PACKAGE_COUNTEREXAMPLES
        if each.invariant != "LeaderElected"
    }
