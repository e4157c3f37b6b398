"""The minimal simulator is deterministic, and finds the bugs of naive counters."""

from __future__ import annotations

import pytest

from lessons.check import sweep
from lessons.foundations.simulation.study.checks import scenarios
from lessons.foundations.simulation.study.checks.naive import Register, WriteTotal
from lessons.foundations.simulation.study.minimal_naive import NoSync, VolatileTable
from lessons.minimal import simulation as minimal
from lessons.minimal.simulation import (
    Disk,
    EventQueue,
    Simulator,
    failing_seeds,
    scenario,
)
from lessons.node import Node
from tests.effort import FURTHER

INVARIANTS = [minimal.NoLostUpdates, minimal.AtMostOnce]


def test_events_run_in_order_of_time_and_then_of_scheduling() -> None:
    events = EventQueue()
    log: list[tuple[float, str]] = []
    for delay, name in [(2.0, "z"), (1.0, "b"), (2.0, "a")]:
        events.schedule(delay, lambda name: log.append((events.now, name)), name)
    while events.heap:
        events.step()
    assert log == [(1.0, "b"), (2.0, "z"), (2.0, "a")]


def test_crash_keeps_exactly_the_synced_writes() -> None:
    disk = Disk()
    value = [1]
    disk.put("synced", value)
    disk.sync()
    value.append(2)
    disk.get("synced").append(3)
    disk.put("unsynced", 1)
    assert disk.get("unsynced") == 1
    disk.crash()
    assert (disk.get("synced"), disk.get("unsynced")) == ([1], None)


def test_handler_name_is_the_message_class_in_snake_case() -> None:
    sim = Simulator(1)
    sim.add("counter", Register)
    sim.transmit("alice", "counter", WriteTotal(5))
    sim.run(until=1.0)
    assert vars(sim.processes["counter"].node)["total"] == 5


def test_simulator_passes_its_checks_on_random_inputs() -> None:
    assert sweep(scenarios.SWEEPS["minimal_inputs"], range(10)).holds


def test_seed_determines_the_trace() -> None:
    sims = [scenario(seed) for seed in (1, 1, 2)]
    for sim in sims:
        sim.run(until=30.0)
    assert sims[0].trace == sims[1].trace != sims[2].trace


def test_counter_is_safe_and_live_for_1000_seeds() -> None:
    for seed in range(1000):
        sim = scenario(seed)
        assert sim.run(30.0, INVARIANTS) is None
        nodes = {name: vars(process.node) for name, process in sim.processes.items()}
        assert nodes["counter"]["total"] == 6
        assert nodes["alice"]["acknowledged"] == nodes["bob"]["acknowledged"] == 3


@pytest.mark.parametrize(
    ("counter", "invariant"), [(NoSync, "NoLostUpdates"), (VolatileTable, "AtMostOnce")]
)
def test_naive_counter_fails_only_with_a_crash(
    counter: type[Node], invariant: str
) -> None:
    seed = failing_seeds(range(100), counter=counter)[0]
    assert scenario(seed, counter).run(30.0, INVARIANTS) == invariant
    assert failing_seeds(range(100), counter=counter, crash=False) == []


@pytest.mark.parametrize("count", [50, pytest.param(1000, marks=FURTHER)])
def test_same_nodes_run_in_the_full_simulator(count: int) -> None:
    for seed in range(count):
        sim = scenarios.minimal_trial(seed)
        assert sim.run(until=30.0).violation is None
        assert sim.state["counter"].total == sum(
            each.begun for each in sim.state.watching("begun")
        )
        assert list(scenarios.AllAcknowledged(sim)) == []
