"""An asynchronous sweep reaches stale replies, and then demands only safety."""

from collections import Counter
from dataclasses import replace
from math import floor, inf, log10
from random import Random

import pytest

from lessons.check import Sweep, invariant, log_uniform, sweep
from lessons.check.sweeps import Case, judge
from lessons.node import Node, message
from lessons.sim import Link, Simulation

COUNT = 40
SEEDS = range(20)


@message
class Numbered:
    number: int


class Counting(Node):
    watched = ("received",)

    def start(self) -> None:
        self.received: list[int] = []
        self.spawn(self.count())

    async def count(self) -> None:
        for number in range(COUNT):
            await self.sleep(0.05)
            self.send(self.peers[0], Numbered(number))

    def on_numbered(self, sender: str, numbered: Numbered) -> None:
        self.received = [*self.received, numbered.number]


def build(seed: int, reorder: float = 1.0) -> Simulation:
    sim = Simulation(seed, network=Link(reorder=reorder))
    sim.add(["a", "b"], Counting)
    sim.at(0.01).set_link()  # The end of some other fault.
    return sim


@invariant("Numbers arrive in order.")
def InOrder(sim: Simulation) -> bool:
    received = list(sim.state["a"].received)
    return received == sorted(received)


def AllArrive(sim: Simulation) -> bool:
    return len(sim.state["a"].received) == COUNT


def test_only_an_asynchronous_sweep_has_messages_that_are_far_too_late() -> None:
    timely = Sweep(build, 3.0, InOrder)
    assert sweep(timely, SEEDS).holds
    failure = sweep(replace(timely, asynchronous=True), SEEDS).first
    assert failure and failure.invariant == "InOrder"
    assert judge(failure.case.with_explicit_faults()).finding == failure.finding


def test_progress_is_demanded_only_of_the_other_seeds() -> None:
    stuck = Sweep(build, 1.0, AllArrive, work=AllArrive, asynchronous=True)
    cases = [Case(stuck, seed) for seed in SEEDS]
    outcomes = {(case.has_heavy_tails, judge(case).finding is None) for case in cases}
    assert outcomes == {(True, True), (False, False)}


@pytest.mark.parametrize("reorder", [0.0, 1.0])
def test_datagrams_are_lost_but_a_connection_is_only_slow(reorder: float) -> None:
    scenario = Sweep(build, 1000.0, parameters={"reorder": reorder}, asynchronous=True)
    runs = [judge(Case(scenario, seed)).sim for seed in SEEDS]
    assert all(sim and not sim.active_faults for sim in runs)
    assert all(sim and AllArrive(sim) for sim in runs) == (reorder == 0)


def test_an_idle_run_does_not_borrow_the_failure_of_a_longer_one() -> None:
    @invariant("Nothing arrives.")
    def Silent(sim: Simulation) -> bool:
        return not sim.state["a"].received

    case = Case(Sweep(build, 3.0, Silent, work=AllArrive), 0)
    assert judge(case).finding is not None
    assert judge(replace(case, until=0.02)).finding is None


def test_every_order_of_magnitude_is_equally_likely() -> None:
    rng = Random(0)
    counts = Counter(floor(log10(log_uniform(rng, 0.1, 100))) for _ in range(3000))
    assert counts == pytest.approx({-1: 1000, 0: 1000, 1: 1000}, rel=0.1)


@pytest.mark.parametrize(("low", "high"), [(0, 1), (2, 1), (1, inf)])
def test_bad_bounds_are_refused(low: float, high: float) -> None:
    with pytest.raises(ValueError, match="low and high"):
        log_uniform(Random(0), low, high)
