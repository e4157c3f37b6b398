"""The minimal store, and the tasks that the lab sets."""

from __future__ import annotations

import pytest

from lessons.check import sweep
from lessons.minimal.sharding import Server
from lessons.partitioning.sharding.study import minimal_scenarios
from lessons.partitioning.sharding.study.checks import naive
from lessons.partitioning.sharding.study.checks.invariants import Linearizable
from lessons.sim import Simulation, script
from tests.effort import FURTHER


def reads(sim: Simulation) -> list[str | None]:
    history = sim.trace.history()
    return [op.value for op in history if op.name == "get" and op.outcome == "ok"]


def after_opening(steps: str, design: type[Server] = Server) -> Simulation:
    sim = minimal_scenarios.write_during_copy(design)
    sim.apply(script(steps))
    sim.run(until=3.0)
    return sim


def test_every_position_is_in_exactly_one_shard_after_a_move() -> None:
    shards = after_opening("0.5 bob read").state["config"].shards.values()
    assert [p for s in shards for p in range(s.start, s.end)] == list(range(256))


def test_a_migration_resumes_after_the_source_restarts() -> None:
    sim = after_opening("0.5 operator move s1; 0.555 crash s2; 0.7 restart s2")
    assert sim.state["config"].shards["B"].primary == "s1"
    assert sim.violation is None


def test_only_one_of_two_concurrent_moves_changes_the_map() -> None:
    sim = after_opening("0.5 operator move s1; 0.501 operator move s1")
    assert sim.state["config"].shards["B"].epoch == 5


def test_a_failed_target_blocks_the_shard_until_it_restarts() -> None:
    sim = after_opening(
        "0.5 crash s1; 0.6 operator move s1; 1 bob read; 1.5 restart s1; 2 bob read"
    )
    outcomes = [op.outcome for op in sim.trace.history()]
    assert outcomes[-2] != "ok"
    assert reads(sim) == ["milk+eggs", "milk+eggs"]


@pytest.mark.parametrize(
    ("design", "last"), [(Server, "tea"), (naive.UnfencedReads, "milk+eggs")]
)
def test_fencing_stops_a_deposed_primary_from_reading(
    design: type[Server], last: str
) -> None:
    sim = after_opening(
        "0.5 cut config s2; 0.6 operator move s1; 0.8 crash alice; "
        "0.9 restart alice; 1 alice write tea; 1.5 bob read",
        design,
    )
    assert reads(sim)[-1] == last


def test_a_fenced_write_does_not_reappear_when_the_shard_moves_back() -> None:
    sim = minimal_scenarios.cluster()
    sim.apply(
        script(
            "0.01 bob write milk; 0.05 cut config s1; 0.1 operator move s2; "
            "0.25 alice read; 0.35 bob write tea; 0.7 heal; 0.8 operator move s1; "
            "1.2 alice read"
        )
    )
    sim.run(until=1.5)
    assert reads(sim) == ["milk", "milk"]


@pytest.mark.parametrize(
    "seeds", [range(5), pytest.param(range(5, 150), marks=FURTHER)]
)
def test_random_runs_are_linearizable(seeds: range) -> None:
    result = sweep(
        minimal_scenarios.busy_store, seeds, until=4.0, final_checks=Linearizable
    )
    assert not result.failures
