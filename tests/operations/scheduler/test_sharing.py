"""The laws of dominant shares, and whose turn it is on a cluster."""

from __future__ import annotations

from dataclasses import replace
from math import fsum
from random import Random
from typing import Any

import pytest

from benchmarks.scheduler.probes import job_times
from lessons.dataflow.compute import ComputeSettings
from lessons.node import TimedOut
from lessons.operations.scheduler import (
    JobSchedule,
    ProbedWorker,
    ProbingScheduler,
    SchedulerConfig,
    dominant_share,
    fair_fill,
)
from lessons.operations.scheduler import ScheduledJob as Job
from lessons.operations.scheduler.sparrow import WAYS
from lessons.operations.scheduler.study.checks.scenarios import (
    POOL,
    STEADY,
    pool,
    scripted,
)
from lessons.operations.scheduler.study.checks.workload import work
from lessons.sim import Simulation


def bars(sim: Simulation, until: float) -> list[Any]:
    """Worker, begin, end, task, tone and whether it was in vain, by their begin."""
    sim.run(until)
    assert not sim.violation
    return sorted(sim.state["master"].bars, key=lambda bar: bar[1])


def holders(sim: Simulation, until: float = 0.2) -> list[int]:
    sim.run(until)
    assert not sim.violation
    owners = [
        attempt.spec.owner
        for attempt in vars(sim.node("master"))["tracker"].running.values()
    ]
    return [owners.count("alice"), owners.count("bob")]


def test_sharing_incentive_holds_in_random_pools() -> None:
    rng = Random(1)
    for _ in range(150):
        total = {name: rng.randint(20, 60) for name in "xyz"}
        demands = {
            f"u{user}": {name: rng.randint(1, 6) for name in total}
            for user in range(rng.randint(1, 4))
        }
        tasks = fair_fill(demands, total)
        sizes = {user: dominant_share(demands[user], total) for user in demands}
        assert all(
            tasks[user] * sizes[user] > (1 - fsum(sizes.values())) / len(tasks) - 1e-9
            for user in tasks
        )


def test_the_scheduler_fills_a_pool_as_the_algorithm_does() -> None:
    for alice, bob in ((3, 1), (2, 5), (1, 1)):
        tasks = fair_fill(
            {
                "alice": {"cores": 1, "memory": alice},
                "bob": {"cores": 1, "memory": bob},
            },
            POOL,
        )
        assert holders(
            pool(
                alice={"memory": alice}, bob={"memory": bob}, settings=ComputeSettings()
            )
        ) == [*tasks.values()]


@pytest.mark.parametrize(
    ("config", "held"),
    [
        ({}, [3, 3]),
        ({"weights": {"alice": 2}}, [4, 2]),
        ({"quotas": {"alice": {"cores": 1}}}, [1, 5]),
        ({"order": "fifo"}, [6, 0]),
        ({"order": "smallest"}, [0, 6]),
    ],
)
def test_order_weights_and_quotas(config: dict[str, Any], held: list[int]) -> None:
    jobs = [Job("a", "alice", work(9, memory=1)), Job("b", "bob", work(9))]
    assert holders(scripted(jobs, [{"cores": 6, "memory": 99}], **config)) == held


@pytest.mark.parametrize(
    ("placement", "workers"),
    [
        ("first", "112"),
        ("best", "113"),
        ("worst", "232"),
        ("least loaded", "123"),
        ("round robin", "123"),
    ],
)
def test_placements(placement: str, workers: str) -> None:
    sim = scripted(
        [],
        [{"cores": 2}, {"cores": 5}, {"cores": 3}],
        faults="; ".join(["0.2 alice submit 1 0"] * 3),
        placement=placement,
    )
    assert "".join(bar[0][1] for bar in bars(sim, 0.3)) == "".join(sorted(workers))


def test_preemption_wastes_least_work_and_uses_no_retry() -> None:
    sim = scripted(
        [],
        [{"cores": 2}],
        faults="0.2 alice submit 1 0 0 2; 0.7 alice submit 1 0 0 2; "
        "1 bob submit 1 0 1 0.3",
    )
    assert [bar[1:3] for bar in bars(sim, 4.0) if bar[5]] == [(0.7, 1.0)]
    assert vars(sim.node("master"))["job_store"].run("alice1", "1").state == "succeeded"


def test_no_preemption_at_equal_priority_or_without_benefit() -> None:
    faults = "0.2 alice submit 1 0 0; 0.2 alice submit 1 0 2; 0.5 bob submit 2 0 2"
    assert not any(
        bar[5] for bar in bars(scripted([], [{"cores": 2}], faults=faults), 1.15)
    )


def test_ageing_prevents_starvation() -> None:
    jobs = [
        Job("a", "alice", work(1, 1.0, "low")),
        Job("b", "bob", work(30, 0.25, priority=2)),
    ]
    (low,) = [bar for bar in bars(scripted(jobs, ageing=1.0), 4.0) if bar[3] == "low0"]
    assert 2.1 <= low[1] <= 2.4 and not low[5]


def test_a_long_queue_does_not_age_past_a_newcomer() -> None:
    sim = scripted(
        [Job("a", "alice", work(30, 0.4))], faults="3 bob submit 1 0", ageing=1.0
    )
    assert next(bar[1] for bar in bars(sim, 4.0) if bar[3] == "b0") <= 3.8


def test_large_task_reserves_only_the_resources_it_needs() -> None:
    small = tuple(
        replace(task, argument=str(0.3 + at / 20)) for at, task in enumerate(work(20))
    )
    jobs = [
        Job("a", "alice", small),
        Job("d", "alice", work(2, 0.6, "disk", cores=0, disk=1)),
    ]
    found = bars(
        scripted(jobs, [{"cores": 4, "disk": 1}], faults="0.2 bob submit 4 0"), 1.0
    )
    began = {bar[3]: bar[1] for bar in found}
    assert began["b0"] <= 0.6 and began["disk1"] <= 0.8 and "t4" not in began


@pytest.mark.parametrize(
    "config",
    [
        {"order": "x"},
        {"placement": "x"},
        {"weights": {"a": 0}},
        {"quotas": {"a": {"x": -1}}},
        {"history": 0},
        {"weights": None},
        {"quotas": 3},
    ],
)
def test_invalid_config_is_rejected(config: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="it must be"):
        SchedulerConfig(**config)


def test_fair_fill_rejects_an_empty_demand() -> None:
    with pytest.raises(ValueError, match="the demand of alice"):
        fair_fill({"alice": {}}, POOL)


@pytest.mark.extended
def test_each_way_to_probe_beats_the_one_before() -> None:
    means = [
        fsum(job_times(way, workers=40, tasks=8, jobs=200))
        for way in (*WAYS, "omniscient")
    ]
    assert means == sorted(means, reverse=True)


def test_failed_scheduler_blocks_no_worker_and_lost_task_times_out() -> None:
    class Asker(ProbingScheduler):
        took: object = None

        async def start(self) -> None:
            try:
                await self.run([0.1], timeout=3.0)
                self.took = round(self.now, 1)
            except TimedOut as error:
                self.took = str(error)

    sim = Simulation(1, network=STEADY)
    sim.add(["w1", "w2", "w3", "w4"], ProbedWorker)
    sim.add(["dead", "alive"], Asker, workers=("w1", "w2"))
    sim.add("robbed", Asker, workers=("w3", "w4"))
    for time, name in ((0.0015, "dead"), (0.05, "w3"), (0.05, "w4")):
        sim.at(time).crash(name)
    sim.run(4.0)
    assert (
        vars(sim.node("alive"))["took"] == 1.1
        and "job 1" in vars(sim.node("robbed"))["took"]
    )


def test_preemption_agrees_with_resource_accounting() -> None:
    job = Job(
        "a",
        "alice",
        (*work(1, name="large", cores=0.9), *work(1, name="small", cores=0.05)),
    )
    urgent = Job(
        "b", "bob", work(1, name="urgent", priority=1, cores=0.1), JobSchedule(start=1)
    )
    found = bars(
        scripted([job, urgent]), 1.6
    )  # 0.9 fits beside 0.1, but 1 - 0.9 is less than 0.1
    assert [bar[3] for bar in found if bar[5]] == ["large0"] and found[-1][
        3
    ] == "urgent0"


def test_a_user_may_hold_more_kinds_of_resources_than_one_task_can_name() -> None:
    tasks = tuple(
        replace(task, needs=((f"kind{at}", 0),)) for at, task in enumerate(work(10))
    )
    assert holders(scripted([Job("a", "alice", tasks)])) == [10, 0]
