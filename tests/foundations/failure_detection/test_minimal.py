"""The minimal implementation, and the tasks that the lab sets."""

from __future__ import annotations

from itertools import permutations

import pytest

from lessons.check import Sweep, sweep
from lessons.foundations.failure_detection import Swim
from lessons.foundations.failure_detection.study.checks.scenarios import SWEEPS, group
from lessons.foundations.failure_detection.study.minimal_scenarios import (
    RANDOM_FAULTS,
    broken_link,
    fixed_group,
    random_broken_link,
    short_pause,
)
from lessons.minimal.failure_detection import SwimNode, Update, merge
from lessons.sim import Simulation


def entries(sim: Simulation, subject: str) -> set[str]:
    """Return the running members' distinct entries for ``subject``."""
    assert sim.violation is None
    tables = [node.members for node in sim.state.watching("members")]
    return {str(each) for table in tables for each in table if each.name == subject}


def paused_group(design: str = "minimal") -> Simulation:
    sim = fixed_group()
    if design == "full":
        sim = group(1, Swim, members=4, sync_interval=10.0)
    sim.at(0.5).pause("n3")
    sim.run(until=4.5)
    return sim


BROKEN_LINK = Sweep(random_broken_link, until=15.0)


def test_the_result_of_merging_does_not_depend_on_the_order() -> None:
    reports = [("dead", 1), ("alive", 2), ("suspect", 2), ("alive", 2)]
    for order in permutations(reports):
        table = {"n1": Update("n1", "alive", 1)}
        for state, incarnation in order:
            merge(table, Update("n1", state, incarnation))
        assert table["n1"] == Update("n1", "suspect", 2)


def test_a_broken_link_causes_no_suspicion() -> None:
    sim = broken_link()
    sim.run(until=15.0)
    assert entries(sim, "n1") | entries(sim, "n2") == {"n1 alive 1", "n2 alive 1"}


def test_a_paused_member_refutes_and_then_gossip_stops() -> None:
    sim = short_pause()
    sim.run(until=15.0)
    assert entries(sim, "n3") == {"n3 alive 2"}
    assert not any(sim.node(name).gossip_queue for name in sim.state)


def test_a_restarted_member_overrides_its_death() -> None:
    sim = fixed_group()
    sim.at(0.5).crash("n4")
    sim.run(until=12.0)
    assert entries(sim, "n4") == {"n4 dead 1"}
    sim.at(12.5).restart("n4")
    sim.run(until=20.0)
    assert entries(sim, "n4") == {"n4 alive 2"}


def test_restarting_a_running_member_is_not_a_step_backwards() -> None:
    sim = short_pause()
    sim.at(6.5).restart("n1")
    assert sim.run(until=7.0).violation is None


@pytest.mark.extended
@pytest.mark.parametrize("scenario", [RANDOM_FAULTS, BROKEN_LINK])
def test_the_invariants_hold_in_random_runs(scenario: Sweep) -> None:
    assert not sweep(scenario, range(20)).failures


def test_a_sweep_notices_a_second_suspicion_without_a_timer() -> None:
    class OneTimer(SwimNode):
        def apply(self, update: Update) -> None:
            if self.table[update.name].state == update.state == "suspect":
                merge(self.table, update)
            else:
                super().apply(update)

    assert sweep(SWEEPS["survivor"], range(10)).holds
    failure = sweep(
        SWEEPS["survivor"], range(10), parameters={"design": OneTimer}
    ).first
    assert failure is not None and failure.finding.name == "Complete"


def test_opens_with_three_countdowns() -> None:
    sim = paused_group()
    assert all("n3" in sim.state[name].countdowns for name in ("n1", "n2", "n4"))


@pytest.mark.parametrize(("time", "entry"), [(4.6, "suspect"), (12.0, "dead")])
def test_the_paused_member_returns(time: float, entry: str) -> None:
    sim = paused_group()
    sim.run(until=time)
    assert entries(sim, "n3") == {"n3 alive 1", f"n3 {entry} 1"}
    sim.at(time + 0.1).resume("n3")
    sim.run(until=time + 8)
    assert entries(sim, "n3") == {"n3 alive 2"}


@pytest.mark.parametrize(("design", "recovers"), [("minimal", False), ("full", True)])
def test_only_the_full_design_heals(design: str, recovers: bool) -> None:
    sim = paused_group(design=design)
    sim.at(4.6).resume("n3")
    sim.at(8.6).partition(["n1", "n2"])
    sim.run(until=48.0)
    assert any("dead" in entry for entry in entries(sim, "n1"))
    sim.at(48.6).heal()
    sim.run(until=88.0)
    assert all("alive" in entry for entry in entries(sim, "n1")) == recovers
