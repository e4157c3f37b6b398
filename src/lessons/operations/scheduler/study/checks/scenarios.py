"""Scripted and randomised simulations of the scheduler."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from lessons.agreement.locks import LockServer
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import Limits
from lessons.check import Changes, Sweep, variant, with_mixin
from lessons.dataflow.compute import ComputeSettings, Needs
from lessons.operations.scheduler import (
    DurableScheduler,
    JobSchedule,
    JobScheduler,
    JobStore,
    ScheduledJob,
)
from lessons.operations.scheduler.planner import (
    ORDERS,
    PLACEMENTS,
    FairPlanner,
    SchedulerConfig,
)
from lessons.operations.scheduler.study import minimal_checks
from lessons.operations.scheduler.study.checks.external import (
    BILLING,
    EXTERNAL,
    ConnectedWorker,
    ExternalSystems,
    SucceededTasksTookEffect,
    new_database,
)
from lessons.operations.scheduler.study.checks.invariants import (
    SCHEDULING,
    AllTasksFinish,
    CreatedJobsSurvive,
    HigherPriorityStartsFirst,
    ScheduleResumes,
    SharingIncentive,
    inspect_node,
    runs_of,
)
from lessons.operations.scheduler.study.checks.random_inputs import INPUT_SWEEP
from lessons.operations.scheduler.study.checks.workload import (
    ClusterTenant,
    SharedWorker,
    work,
)
from lessons.operations.scheduler.study.view import (
    WatchedBars,
    WatchedBook,
    WatchedPool,
)
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation, script

STEADY = Link(Constant(0.001))
POOL = {"cores": 30, "memory": 30}
SLOW = ComputeSettings(period=0.1, worker_timeout=4.0)
SCHEDULERS = ("master", "standby")
NEMESIS = Nemesis(("crash", "pause", "partition", "one_way"), every=0.6, duration=1.2)
OPTIONAL = "optional"  # The ID of the only job whose run may be missed.
TRIAL = 3.0  # Simulated seconds during which faults occur.


def scheduler_class(version: Any) -> type[JobScheduler]:
    """Return the scheduler class for a variant of scheduler, planner or job store."""
    if issubclass(version, JobScheduler):
        return version  # type: ignore[no-any-return]
    part = "job_store_class" if issubclass(version, JobStore) else "planner_class"
    return variant(JobScheduler, version.__name__, **{part: version})


def scripted(
    jobs: Sequence[ScheduledJob],
    workers: Sequence[Needs] = ({"cores": 1},),
    version: Any = JobScheduler,
    faults: str = "",
    **config: Any,
) -> Simulation:
    """Build a deterministic simulation whose workers start after 0.1 s."""
    sim = Simulation(1, network=STEADY, invariants=SCHEDULING)
    sim.add(
        "master",
        with_mixin(scheduler_class(version), WatchedBars),
        config=SchedulerConfig(**config),
    )
    for number, capacity in enumerate(workers, 1):
        sim.add(f"w{number}", SharedWorker, capacity=capacity, delay=0.1)
    add_users(sim, jobs)
    sim.apply(script(faults) if faults else ())
    return sim


def add_users(
    sim: Simulation, jobs: Sequence[ScheduledJob], scheduler: Any = "master"
) -> None:
    """Add alice and bob, each with the jobs that they own."""
    for user in ("alice", "bob"):
        sim.add(
            user,
            ClusterTenant,
            jobs=[job for job in jobs if job.owner == user],
            scheduler=scheduler,
        )


def pool(
    version: Any = FairPlanner,
    alice: Mapping[str, Any] = {"memory": 3},
    bob: Mapping[str, Any] = {"memory": 1},
    workers: Sequence[tuple[Needs, float]] = ((POOL, 0.05),),
    settings: ComputeSettings = SLOW,
    seed: int | str = 1,
) -> Simulation:
    """Give Alice and Bob unlimited work. ``workers`` holds (capacity, start time)."""
    sim = Simulation(seed, network=STEADY, invariants=(SharingIncentive, *SCHEDULING))
    sim.add(
        "master", with_mixin(scheduler_class(version), WatchedPool), settings=settings
    )
    for number, (capacity, delay) in enumerate(workers, 1):
        sim.add(
            f"w{number}",
            SharedWorker,
            capacity=capacity,
            delay=delay,
            period=settings.worker_timeout / 1.5,
        )
    add_users(
        sim,
        [
            ScheduledJob("a", "alice", work(32, **alice)),
            ScheduledJob("b", "bob", work(32, **bob)),
        ],
    )
    return sim


def durable(
    sim: Simulation,
    version: Any = DurableScheduler,
    idle: float = Limits.idle,
    **config: Any,
) -> Simulation:
    """Add a store and two schedulers, with clocks 1.5 s before a full minute."""
    sim.add(
        "store",
        LockServer,
        voters=("store",),
        options=RaftConfig(election_timeout=(0.1, 0.1), heartbeat_interval=0.05),
        limits=Limits(idle=idle),
    )
    options = {
        "config": SchedulerConfig(**config),
        "settings": ComputeSettings(worker_timeout=1.0),
        "ttl": 1.5,
    }
    sim.add(SCHEDULERS, with_mixin(version, WatchedBook), servers=("store",), **options)
    for name in SCHEDULERS:  # Not a planned fault, which the fault suite would remove.
        sim.faults.step_clock(name, 58.5)
    return sim


def trial_jobs(rng: Random, grace: float) -> list[ScheduledJob]:
    """Return a recurring graph, two timed jobs and two that run at once."""
    first, second, last = work(3, 0.4, memory=2)
    graph = (first, second, replace(last, after=("t0", "t1")))
    overlap = rng.choice(("skip", "queue", "replace"))
    every_minute = JobSchedule("* * * * *", end=120, catch_up=2, overlap=overlap)
    unless_late = JobSchedule(start=61, catch_up=0, grace=grace)
    urgent = work(1, 0.3, priority=2, cores=2)
    return [
        ScheduledJob("a", "alice", graph, every_minute),
        ScheduledJob("b", "bob", urgent, JobSchedule(start=61)),
        ScheduledJob("c", "bob", work(2, 1.5)),
        ScheduledJob(OPTIONAL, "bob", work(1, 0.1), unless_late),
        BILLING,
    ]


def trial(
    seed: int,
    worker: type[ConnectedWorker] = ConnectedWorker,
    idle: float = Limits.idle,
    grace: float = 30.0,
) -> Simulation:
    """Build a simulation with crashes, pauses, partitions and clock jumps.

    ``idle`` is the store's session timeout, and one job is missed if it cannot start
    within ``grace`` seconds.
    """
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.005, 0.8), loss=0.02, duplicate=0.02),
        invariants=(*SCHEDULING, SucceededTasksTookEffect),
    )
    database = new_database()
    sim.add(EXTERNAL, ExternalSystems, database=database)
    rng = sim.world.rng_for("trial")
    durable(
        sim,
        idle=idle,
        order=rng.choice(ORDERS),
        placement=rng.choice(PLACEMENTS),
        ageing=1.0,
    )
    sim.add(
        ("w1", "w2"),
        worker,
        database=database,
        master=SCHEDULERS,
        capacity={"cores": 2, "memory": 4},
    )
    add_users(sim, trial_jobs(rng, grace), SCHEDULERS)
    jumps = [
        f"{rng.uniform(1.5, TRIAL):.2f} step_clock {name} 60" for name in SCHEDULERS
    ]
    sim.apply(script("; ".join([*jumps, "2 alice look"])))
    sim.apply(NEMESIS.plan(rng, (*SCHEDULERS, "w1", "w2"), 0.5, TRIAL))
    return sim


def all_ended(sim: Simulation) -> str | None:
    """Check that every run ends without failure after the last fault."""
    while (
        sim.now < 50
        and not sim.violation
        and (
            AllTasksFinish(sim)
            or inspect_node(sim, "alice").left
            or inspect_node(sim, "bob").left
        )
    ):
        sim.run(sim.now + 0.5)
    schedulers = [
        node for name in SCHEDULERS if (node := inspect_node(sim, name)).active
    ]
    failed = [
        run.key
        for each in schedulers
        for run in runs_of(each)
        if run.state == "failed"
        or (run.state == "missed" and not run.key.startswith(OPTIONAL))
    ]
    if sim.violation:
        return str(sim.violation)
    return AllTasksFinish(sim) or (f"{failed} did not run" if failed else None)


def competing_users(seed: int) -> Simulation:
    """Two users have random demands, and their worker is replaced by another size."""
    rng = Random(seed)
    alice, bob = ({"memory": size} for size in rng.sample(range(1, 5), 2))
    first = POOL | {"memory": rng.choice((30, 60, 300))}
    workers = ((first, 0.05), (POOL, 1.6))
    settings = ComputeSettings(worker_timeout=1.0)
    sim = pool(FairPlanner, alice, bob, workers, settings, seed)
    sim.at(rng.uniform(0.1, 0.3)).crash("w1")
    return sim


def mixed_jobs(seed: int) -> Simulation:
    """Each user submits a job of random size, which may fit on no worker."""
    rng = Random(seed)
    jobs = [
        ScheduledJob(user, user, work(rng.randint(1, 4), 0.2, cores=rng.randint(1, 6)))
        for user in ("alice", "bob")
    ]
    return scripted(jobs, [{"cores": 4}])


def mixed_priorities(seed: int) -> Simulation:
    """Tasks with random priorities wait for a single core."""
    rng = Random(seed)
    tasks = [task for name in "abcd" for task in work(1, 0.2, name, rng.randrange(3))]
    return scripted([ScheduledJob("j", "alice", tuple(tasks))])


def random_outage(seed: int) -> Simulation:
    """Advance the clock by up to five hours, so that a job misses many of its runs."""
    job = ScheduledJob("tick", "alice", work(1, 0.2), JobSchedule("* * * * *"))
    minutes = Random(seed).randint(1, 300)
    return scripted([job], faults=f"0.2 step_clock master {60 * minutes}")


SWEEPS = {
    "jobs": Sweep(
        trial, TRIAL, (all_ended, CreatedJobsSurvive), name="jobs", aimed=True
    ),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "shares": Sweep(competing_users, 2.0, work=Changes("running")),
    "sizes": Sweep(mixed_jobs, 4.0, AllTasksFinish, work=Changes("running")),
    "priorities": Sweep(
        mixed_priorities, 3.0, (AllTasksFinish, HigherPriorityStartsFirst)
    ),
    "minimal_shares": minimal_checks.SHARE_SWEEP,
    "inputs": INPUT_SWEEP,
    "outage": Sweep(random_outage, 1.0, ScheduleResumes),
    "minimal_priorities": minimal_checks.PRIORITY_SWEEP,
}
LISTING_SWEEPS = {"minimal": 70, "minimal_shares": 30, "minimal_priorities": 50}
