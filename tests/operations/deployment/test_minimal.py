"""The minimal implementation."""

import pytest

from lessons.check import sweep
from lessons.minimal.deployment import Desired, Report, Stop, plan
from lessons.operations.deployment.study.checks.scenarios import (
    STRATEGIES,
    SWEEPS,
    shop,
)
from lessons.operations.deployment.study.minimal_scenarios import (
    ReadyAtOnce,
    RolloutConverges,
    StopsAtOnce,
    fleet,
)
from lessons.sim import script


@pytest.mark.extended
def test_rollouts_survive_controller_crashes():
    assert not sweep(SWEEPS["minimal"], range(16)).failures


def test_a_draining_instance_counts_against_the_surge():
    observed = dict.fromkeys("abc", Report("v1", "ready"))
    observed |= {"d": Report("v1", "draining"), "e": Report("", "stopped")}
    assert plan(Desired("v2"), observed) == {}


def test_a_rollback_stops_the_instance_that_never_became_ready():
    observed = dict.fromkeys("abc", Report("v1", "ready"))
    observed["d"] = Report("broken", "starting")
    assert plan(Desired("v1"), observed) == {"d": Stop(only_if_starting=True)}


def test_a_stop_for_a_starting_instance_spares_one_that_has_become_ready():
    sim = fleet(actions="0.5 alice deploy v2; 0.53 pause controller")
    sim.at(2.0).resume("controller")
    sim.run(2.5)
    assert sim.violation is None
    assert RolloutConverges(sim) is None


@pytest.mark.parametrize("design", [ReadyAtOnce, StopsAtOnce])
def test_naive_hosts_lose_requests(design):
    sim = fleet(design=design, request_interval=0.02, actions="1 alice deploy v2")
    sim.set_invariants(())
    sim.run(2.5)
    assert sim.state["bob"].lost


def test_a_rollout_stalls_if_both_bounds_are_zero():
    sim = fleet(max_surge=0, actions="1 alice deploy v2")
    sim.run(1.5)
    assert RolloutConverges(sim)


@pytest.mark.parametrize("strategy", STRATEGIES)
def test_only_recreate_fails_requests(strategy):
    sim = shop(strategy=STRATEGIES[strategy], pause=0.5)
    sim.apply(script("1.4 alice deploy v2"))
    sim.run(4.4)
    assert bool(sim.state["bob"].lost) == (strategy == "recreate")


def test_waiting_for_convergence_ends_at_a_violation():
    sim = fleet(design=ReadyAtOnce, actions="1 alice deploy v2")
    sim.run(1.01)
    assert RolloutConverges(sim) == str(sim.violation)
