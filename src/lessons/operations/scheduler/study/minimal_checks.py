"""Random clusters and tasks for the minimal scheduler, and their checks."""

from __future__ import annotations

from collections.abc import Iterator
from math import inf
from random import Random
from typing import cast

from lessons.check import Changes, Sweep, input_sweep, invariant, log_uniform
from lessons.check.sweeps.liveness import eventually
from lessons.check.sweeps.work import sent
from lessons.minimal.scheduler import (
    HEARTBEAT_INTERVAL,
    SCHEDULING_INTERVAL,
    Assignments,
    Scheduler,
    Task,
    Worker,
    fits,
)
from lessons.operations.scheduler.study.checks.invariants import SharingIncentive
from lessons.operations.scheduler.study.minimal_scenarios import (
    SAFETY,
    WatchedScheduler,
    batch,
    cluster,
)
from lessons.sim import Link, LogNormal, Nemesis, Simulation
from lessons.trace import Changed, Delivered


def random_faults(seed: int, design: type[Scheduler] = Scheduler) -> Simulation:
    """Draw workers, tasks and outages. One worker may never come back."""
    rng = Random(seed)
    network = Link(LogNormal(0.02, 1.0), loss=0.05, duplicate=0.05)
    sizes = [(rng.randint(2, 5), rng.randint(2, 6)) for _ in range(rng.randint(1, 3))]
    sim = cluster([], sizes, design, seed, network)
    for _ in range(rng.randint(2, 10)):
        demand = rng.choices((1, 1, 2, 3), k=2)
        task = [*demand, rng.choice((0, 0, 1, 2)), log_uniform(rng, 0.1, 2.0)]
        sim.at(rng.uniform(0.0, 2.0)).ask(rng.choice(("alice", "bob")), "submit", task)
    workers = [f"w{number + 1}" for number in range(len(sizes))]
    nemesis = Nemesis(("crash", "pause", "partition"), 0.7, log_uniform(rng, 0.1, 4.0))
    sim.apply(nemesis.plan(rng, workers, 0.0, 3.5))
    sim.at(rng.uniform(1.0, 3.5)).replay_messages(rng.randint(1, 20))
    if len(workers) > 1 and rng.random() < 0.4:
        sim.at(3.6).crash(rng.choice(workers))
    return sim


def random_demands(seed: int) -> Simulation:
    """Several users compete for a worker of any shape, with tasks of any shape."""
    rng = Random(seed)
    scale = rng.choice((1, 1, 4))  # So equal amounts need not be equal fractions.
    tasks = []
    for user in rng.sample(("alice", "bob"), 2):
        cores, memory = rng.choices((1, 1, 1, 2, 3, 4), k=2)
        tasks += batch(user, cores, scale * memory, 20)
    worker = (rng.randint(18, 30), scale * rng.randint(18, 30))
    if rng.random() < 0.3:
        tasks += batch("carol", rng.randint(1, 2), scale * rng.randint(1, 2), 20)
    return cluster(tasks, [worker], seed=seed, invariants=(*SAFETY, SharingIncentive))


def AllTasksFinish(sim: Simulation) -> str | None:
    """Every task that has reached the scheduler, and fits on a worker, finishes."""
    messages = (each.message for each in sim.trace.only(Delivered))
    sizes = [
        cast(Worker, sim.node(each.name)).capacity
        for each in sim.state.watching("running")
    ]
    wanted = {
        task.id
        for task in messages
        if isinstance(task, Task)
        and any(
            task.cores <= has["cores"] and task.memory <= has["memory"] for has in sizes
        )
    }

    def unfinished() -> list[str]:
        return sorted(wanted - dict(sim.state["master"].accepted).keys())

    if eventually(sim, lambda: not unfinished(), within=90.0, every=0.5):
        return None
    return f"there is no result for {', '.join(unfinished())}"


@invariant("A task's result comes from an attempt that a worker ran to its end.")
def OneResultPerTask(sim: Simulation) -> Iterator[str]:
    """Find the earliest time at which each attempt could have finished."""
    if not sent(sim, Assignments):
        return
    ends: dict[tuple[str, int], float] = {}
    for event in sim.trace:
        match event:
            case Delivered(message=Assignments(attempts=attempts)):
                for each in attempts:
                    ends.setdefault(
                        (each.spec.id, each.number), event.time + each.spec.seconds
                    )
            case Changed(after={"accepted": accepted}):
                for task, number in accepted:
                    if event.time < ends.get((task, number), inf):
                        yield f"{task} has a result before attempt {number} has ended"


def UrgentTasksRun(rng: Random) -> Iterator[str]:
    """No task waits for tasks of lower priority, and only those are preempted."""
    scheduler = WatchedScheduler()
    scheduler.capacity["w1"] = {"cores": 6, "memory": 6}
    for number in range(8):
        before = scheduler.tasks_on("w1")
        task = Task(
            f"t{number}",
            "bob",
            rng.randint(0, 4),
            rng.randint(0, 4),
            1.0,
            rng.randint(-1, 1),
        )
        scheduler.on_task("bob", task)
        for victim in scheduler.victims(task, "w1"):
            if victim.spec.priority >= task.priority:
                yield f"{task} preempts {victim.spec}"
        scheduler.schedule()
        staying = [each for each in before if each.priority >= task.priority]
        if fits(
            [*staying, task], scheduler.capacity["w1"]
        ) and task not in scheduler.tasks_on("w1"):
            yield f"{task} waits, although only less urgent tasks are in its way"


MINIMAL_SWEEP = Sweep(
    random_faults,
    3.7,
    (AllTasksFinish, OneResultPerTask),
    aimed=True,
    work=Changes("accepted"),
    asynchronous=True,
)
SHARE_SWEEP = Sweep(
    random_demands,
    2 * (SCHEDULING_INTERVAL + HEARTBEAT_INTERVAL),
    work=Changes("running"),
)
PRIORITY_SWEEP = input_sweep(UrgentTasksRun)
