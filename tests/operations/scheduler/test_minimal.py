"""The minimal scheduler."""

from collections import Counter
from typing import Any

import pytest

from lessons.check import sweep
from lessons.dataflow.compute import ComputeSettings
from lessons.minimal.scheduler import Attempt, Scheduler, Task
from lessons.operations.scheduler import FairPlanner
from lessons.operations.scheduler.study import minimal_checks
from lessons.operations.scheduler.study.checks.invariants import SharingIncentive
from lessons.operations.scheduler.study.checks.observation import board_of
from lessons.operations.scheduler.study.checks.scenarios import POOL, pool
from lessons.operations.scheduler.study.experiments import room_for_large_tasks
from lessons.operations.scheduler.study.minimal_scenarios import (
    SAFETY,
    Spreading,
    SumOfShares,
    batch,
    cluster,
    urgent_task,
)
from lessons.sim import Simulation, script
from tests.effort import FURTHER


def shared_cluster(
    seed: int | str = 1,
    *,
    design: type[Scheduler] = Scheduler,
    alice_cores: int = 1,
    alice_memory: int = 2,
    bob_cores: int = 2,
    bob_memory: int = 1,
    workers: int = 1,
) -> Simulation:
    """Divide 30 cores and 30 GB among the workers, and give both users a backlog."""
    tasks = batch("alice", alice_cores, alice_memory)
    tasks += batch("bob", bob_cores, bob_memory)
    sizes = [(30 // workers, 30 // workers)] * workers
    return cluster(tasks, sizes, design, seed, invariants=(SharingIncentive, *SAFETY))


def counts(sim: Simulation, until: float = 0.3) -> tuple[int, int]:
    sim.run(until)
    owners = Counter(task.owner for task in board_of(sim.node("master")).running)
    return owners["alice"], owners["bob"]


@pytest.mark.extended
@pytest.mark.parametrize("seeds", [15, pytest.param(100, marks=FURTHER)])
def test_tasks_finish_despite_random_faults(seeds: int) -> None:
    result = sweep(minimal_checks.MINIMAL_SWEEP, range(seeds))
    assert not result.failures


def test_random_demands_preserve_the_sharing_incentive() -> None:
    assert sweep(minimal_checks.SHARE_SWEEP, range(10)).holds


def test_the_youngest_attempts_are_preempted_and_restarted() -> None:
    sim = urgent_task()
    assert counts(sim, 0.8) == (2, 1)
    scheduler: Any = sim.node("master")
    assert list(scheduler.running) == [1, 2, 5]
    assert counts(sim, 2.0) == (4, 0)


def test_allocations_follow_the_demands() -> None:
    assert counts(shared_cluster()) == (10, 10)
    assert counts(shared_cluster(bob_cores=3)) == (12, 6)
    large: dict[str, Any] = {"alice_memory": 6, "bob_memory": 6}
    assert sum(counts(shared_cluster(**large))) == 5
    assert sum(counts(shared_cluster(**large, workers=3))) == 3
    unfair = shared_cluster(design=SumOfShares, alice_memory=4, bob_cores=1)
    unfair.run(0.3)
    assert unfair.violation


@pytest.mark.parametrize(("cores", "urgent"), [(1, 1), (31, 0)])
def test_an_urgent_task_in_the_full_package(cores: int, urgent: int) -> None:
    sim = pool(
        FairPlanner,
        {"cores": 1, "memory": 2},
        {"cores": 2, "memory": 1},
        [(POOL, 0.05)],
        ComputeSettings(worker_timeout=1.5),
    )
    sim.apply(script(f"0.2 bob submit {cores} 1 2 9"))
    sim.run(2.2)
    board = board_of(sim.node("master"))
    assert sum(task.priority == 2 for task in board.running + board.pending) == urgent
    assert sum(task.priority == 2 for task in board.running) == urgent


@pytest.mark.parametrize(
    ("cores", "expected"), [(1, "d"), (4, "a"), (6, "da"), (9, "")]
)
def test_tasks_that_fit_beside_the_urgent_one_are_spared(
    cores: int, expected: str
) -> None:
    scheduler = Scheduler()
    scheduler.capacity["w1"] = {"cores": 8, "memory": 8}
    for number, (name, used) in enumerate({"a": 5, "b": 1, "c": 1, "d": 1}.items()):
        task = Task(name, "alice", used, 1, 10.0)
        scheduler.running[number] = Attempt(number, task, "w1")
    victims = scheduler.victims(Task("urgent", "bob", cores, 1, 1.0, priority=1), "w1")
    assert "".join(attempt.spec.id for attempt in victims) == expected


def test_the_fullest_feasible_worker_wins() -> None:
    scheduler = Scheduler()
    scheduler.capacity = {f"w{n}": {"cores": n, "memory": n} for n in (8, 1, 4)}
    assert scheduler.place(Task("t", "bob", 2, 2, 1), scheduler.capacity) == "w4"


def test_packing_leaves_room_that_spreading_fragments() -> None:
    assert room_for_large_tasks(Scheduler, 50) == 7
    assert room_for_large_tasks(Spreading, 50) == 0
