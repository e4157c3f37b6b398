"""The minimal implementation, and the tasks that the labs set."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.check import sweep
from lessons.dataflow import machine_learning as full
from lessons.dataflow.machine_learning.study import minimal_scenarios as lines
from lessons.dataflow.machine_learning.study.checks.naive import ForgetsDataPosition
from lessons.dataflow.machine_learning.study.checks.scenarios import training
from lessons.minimal.machine_learning import Plan, PushWorker, RingWorker
from lessons.sim import Constant, Link, Simulation, script


def outcome(sim: Simulation, faults: str = "", until: float = 30.0) -> str | int:
    """Return the violated invariant, or the steps that all nodes have taken."""
    sim.apply(script(faults) if faults else ())
    sim.run(until)
    if sim.violation:
        return sim.violation.invariant
    return int(min(node.step for node in sim.state.watching("step")))


def test_one_machine_follows_the_worked_example() -> None:
    plan = Plan(((-1, 1), (0, 3), (1, 5), (2, 7)), 60, 4, 0.5)
    states = list(plan.run_sequentially())
    assert states[1].weights == (2.0, 2.25)
    assert states[-1].weights == pytest.approx((3, 2))


@pytest.mark.parametrize("design", [PushWorker, RingWorker])
@pytest.mark.parametrize("shares", [(1,), (5, 1), (1, 2, 3, 1, 1)])
def test_any_shards_match_one_machine(design: Any, shares: tuple[int, ...]) -> None:
    assert outcome(lines.fit(design, shares, lines.SHORT)) == 3


def test_training_survives_network_faults_and_pauses() -> None:
    assert not sweep(lines.SWEEP, range(20)).failures


def test_the_opening_fails_only_with_means() -> None:
    assert outcome(lines.unequal_shards()) == "SameFinalModel"
    assert outcome(lines.unequal_shards(PushWorker)) == 8


def test_averaging_means_is_correct_only_for_equal_shards() -> None:
    design = lines.AveragingRingWorker
    assert outcome(lines.fit(design=design)) == 12
    assert outcome(lines.fit(design=design, shares=(2, 1, 1))) == "MatchesSingleMachine"


def test_message_loss_stops_only_a_ring_without_retransmission() -> None:
    assert outcome(lines.fit(link=Link(Constant(0.05), loss=0.2))) == 12
    assert (
        outcome(
            lines.fit(
                design=lines.NoRetransmission, link=Link(Constant(0.05), loss=0.2)
            )
        )
        != 12
    )


def test_the_minimal_ring_survives_a_pause_but_not_a_crash() -> None:
    assert (
        outcome(lines.fit(link=Link(Constant(0.05))), "0.82 pause w2; 2 resume w2")
        == 12
    )
    sim = lines.fit(link=Link(Constant(0.05)))
    outcome(sim, "0.82 crash w2; 2 restart w2", 8.0)
    assert sim.state["w1"].step <= 3


def test_the_full_ring_needs_its_position_in_the_data() -> None:
    sim = training(full.RingWorker, (1, 1, 1), link=Link(Constant(0.02)))
    assert outcome(sim, "0.7 crash w2", 5.0) != "EachRowOncePerEpoch"
    assert sim.state["coordinator"].step == 12
    naive = training(ForgetsDataPosition, (1, 1, 1), link=Link(Constant(0.02)))
    assert outcome(naive, "0.7 crash w2", 2.2) == "EachRowOncePerEpoch"


def test_sharded_workers_together_hold_one_machines_weights() -> None:
    assert sweep(lines.SHARDED_SWEEP, range(10)).holds
