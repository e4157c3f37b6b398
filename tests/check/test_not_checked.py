"""A property that had nothing to examine is never shown as holding."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

import pytest

from lessons.agreement.paxos.study.checks.invariants import AllDelivered
from lessons.check import Explorer, NotChecked, Sweep, sweep
from lessons.check.sweeps.case import Case
from lessons.check.sweeps.verdict import judge
from lessons.foundations.system_models.study.checks.invariants import (
    ExactlyOnce,
    opening_balance,
)
from lessons.lab.verdicts import invariants_of
from lessons.node import Client, Node
from lessons.replication.consistency_models.study.checks.invariants import AllAnswered
from lessons.replication.verification.study.checks.invariants import Linearizable
from lessons.sim import Simulation, State
from lessons.sim.world import World
from lessons.viz.alt_text import verdict_of


class Counter(Node):
    watched = ("total",)
    total = 0


def Watching(state: State) -> bool:
    return all(node.total == 0 for node in state.watching("total"))


def OfClass(state: State) -> bool:
    return all(node.total == 0 for node in state.of("Counter"))


def HasField(state: State) -> bool:
    return all(node.total == 0 for node in state.values() if "total" in node)


def SaysSo(state: State) -> bool | NotChecked:
    return (state.has("total") and state["n1"].up) or NotChecked("no counter is up")


class InWorld:
    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> bool:
        return all(node.total == 0 for node in self.world.running(Counter))


def build(rule: Callable[..., object], seed: int) -> Simulation:
    sim = Simulation(seed, invariants=[rule])
    sim.add("n1", Counter if seed == 2 else Client)
    return sim


@pytest.mark.parametrize("rule", [Watching, OfClass, HasField, SaysSo, InWorld])
def test_every_summary_tells_blindness_from_success(
    rule: Callable[..., object],
) -> None:
    blind, seeing = build(rule, 0), build(rule, 2)
    seeing.at(1).crash("n1")  # To see nothing for a while is normal.
    unchecked = f"{rule.__name__} was not checked, because no "
    assert verdict_of(blind.run()).startswith(unchecked)
    assert verdict_of(seeing.run()).startswith("every invariant held")
    assert invariants_of(seeing) and not invariants_of(blind)
    shown = sweep(partial(build, rule), range(2))._repr_mimebundle_()["text/html"]
    assert unchecked in shown and "✓" not in shown
    assert not sweep(partial(build, rule), range(3)).unchecked


def test_an_exploration_names_what_it_could_not_check() -> None:
    assert "nothing to check" in str(Explorer(lambda: build(HasField, 0)).run())
    assert not Explorer(lambda: build(HasField, 2)).run().unchecked


def test_a_final_check_is_judged_by_its_own_queries() -> None:
    def Reads(sim: Simulation) -> bool:
        return all(each.value for each in sim.history())

    def Continues(sim: Simulation) -> None:
        sim.faults.crash("n1")

    def Excused(sim: Simulation) -> NotChecked:
        return NotChecked("nobody asked")

    scenario = Sweep(partial(build, Watching), 1, [Reads, Continues, Excused])
    result = judge(Case(scenario, 0))
    assert result.finding is None
    assert set(result.unchecked) == {"Watching", "Reads", "Excused"}


@pytest.mark.parametrize(
    "check", [AllAnswered, AllDelivered, ExactlyOnce, Linearizable]
)
def test_a_check_of_the_history_notices_an_empty_one(check) -> None:
    class Idle(Node):
        watched = ("balance", "delivered", "requested")
        balance = opening_balance()
        delivered = ()
        requested = 0

    def idle(seed: int) -> Simulation:
        sim = Simulation(seed)
        sim.add("server", Idle)
        return sim

    assert sweep(idle, [0], final_checks=check).unchecked
