"""Scripted and randomised simulations of the compute cluster."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from random import Random
from typing import Any

from lessons.agreement.locks import LockServer
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import Limits
from lessons.check import Changes, Sweep, input_sweep, variant, with_mixin
from lessons.dataflow.compute import (
    POLICIES,
    ComputeMaster,
    ComputeSettings,
    JobTracker,
    SingleMaster,
    TaskSpec,
)
from lessons.dataflow.compute.study import minimal_scenarios
from lessons.dataflow.compute.study.checks.invariants import INVARIANTS, AllJobsFinish
from lessons.dataflow.compute.study.checks.metering import (
    Meter,
    MeteredWorker,
    UsageIsAccurate,
)
from lessons.dataflow.compute.study.checks.workload import (
    JobOwner,
    PacedWorker,
    timed_tasks,
    word_count,
)
from lessons.dataflow.compute.study.minimal_scenarios import (
    NearOptimalMakespan,
    SameWordSameReducer,
    lost_workers,
    random_faults,
    random_straggler,
)
from lessons.dataflow.compute.study.view import Charted, Tallied, attempts_of
from lessons.sim import (
    Action,
    Constant,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    Uniform,
    script,
)
from lessons.storage.file_system import ChunkServer, Master

STEADY = Link(Constant(0.001))
MASTERS = ("master", "standby")
WORKERS = ("w1", "w2", "w3")
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "clock_drift"), every=0.6, duration=1.2
)
TRIAL = 4.0  # Virtual seconds of faults in a trial.
TIME_LIMIT = 120.0  # Virtual seconds within which every job must finish.


def node_classes(version: Any) -> tuple[type[SingleMaster], type[PacedWorker]]:
    """Return the master and worker classes for a master, worker or tracker design."""
    if issubclass(version, JobTracker):
        return variant(
            SingleMaster, version.__name__, tracker_class=version
        ), PacedWorker
    return (
        (SingleMaster, version)
        if issubclass(version, PacedWorker)
        else (version, PacedWorker)
    )


def add_files(
    sim: Simulation, disks: Sequence[str] = ("c1", "c2"), **options: Any
) -> None:
    """Add a file system with little background traffic, and the master's options."""
    sim.add("files", Master, ttl=0.95, repair_interval=5.0, **options)
    sim.add(
        disks, ChunkServer, master="files", heartbeat_interval=0.4, scrub_interval=60.0
    )


def scripted(
    job: Sequence[TaskSpec],
    paces: Sequence[float],
    version: Any = SingleMaster,
    faults: str = "",
    *,
    cores: int = 1,
    shown: bool = True,
    seed: int | str = 1,
    worker: dict[str, Any] | None = None,
    **settings: Any,
) -> Simulation:
    """Build a cluster with 1 ms links, in which Alice submits a job.

    Args:
        job: The tasks to submit.
        paces: For each worker, the seconds that a task takes.
        version: The master, worker or tracker class under test.
        faults: A fault script.
        cores: The cores of each worker.
        shown: Whether to record the Gantt chart and check the invariants.
        seed: The simulation's seed.
        worker: Further arguments for each worker.
        **settings: Fields of ``ComputeSettings``.
    """
    master, kind = node_classes(version)
    sim = Simulation(seed, network=STEADY, invariants=INVARIANTS if shown else ())
    sim.add(
        "master",
        with_mixin(master, Charted) if shown else master,
        settings=ComputeSettings(**settings),
    )
    for number, pace in enumerate(paces, 1):
        sim.add(f"w{number}", kind, cores=cores, pace=pace, **worker or {})
    if any(task.output for task in job):
        add_files(sim)
    sim.add("alice", JobOwner, job=job, timeout=max(1.0, settings.get("period", 0)))
    sim.apply(script(faults) if faults else ())
    return sim


def opening(
    version: Any = SingleMaster, period: float = 0.5, **settings: Any
) -> Simulation:
    """Build a job of 12 one-second tasks on 4 workers, one 10 times slower."""
    slowly = {"period": period, "worker_timeout": 4 * period}
    return scripted(
        timed_tasks(12),
        (1, 1, 1, 10),
        version,
        worker={"period": period},
        **slowly | settings,
    )


def finished(sim: Simulation) -> Simulation:
    """Run until all jobs finish, an invariant fails or time runs out."""
    sim.run(sim.now + 0.1)
    while sim.now < TIME_LIMIT and not sim.violation and AllJobsFinish(sim):
        sim.run(sim.now + 1.0)
    return sim


def makespan(sim: Simulation) -> float:
    """Run a job, and return the seconds until its last task was reported done."""
    master: Any = finished(sim).node("master")
    return float(max(each.heard for each in attempts_of(master)) - master.since)


class ChunkingWorker(PacedWorker):
    """Serves even a small partition in several chunks."""

    shuffle_chunk_size = 8


def trial(
    seed: int,
    maps: int = 4,
    idle: float = Limits.idle,
    worker: type[PacedWorker] = PacedWorker,
    **file_options: Any,
) -> Simulation:
    """Build a random run with two masters, three workers and injected faults.

    ``idle`` is the store's session timeout, and ``file_options`` are passed to the file
    system's master.
    """
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.005, 0.8), loss=0.02, duplicate=0.02),
        invariants=INVARIANTS,
    )
    chance = sim.world.rng_for("trial")
    settings = ComputeSettings(
        chance.choice([*POLICIES]), worker_timeout=1.0, overtakes=1
    )
    sim.add(
        "store",
        LockServer,
        voters=("store",),
        options=RaftConfig(election_timeout=(0.4, 0.4), heartbeat_interval=0.2),
        limits=Limits(idle=idle),
    )
    sim.add(
        MASTERS,
        with_mixin(ComputeMaster, Tallied),
        servers=("store",),
        settings=settings,
        ttl=1.5,
    )
    for name in WORKERS:
        pace = chance.choice((0.2, 0.4, 1.5))
        sim.add(name, worker, master=MASTERS, cores=2, pace=pace)
    add_files(sim, **file_options)
    job = (
        *word_count(max(1, maps)),
        *timed_tasks(1, "large", 2, after=("m0",)),
        *timed_tasks(1, "file", output="/signed"),
    )
    sim.add("alice", JobOwner, job=job, master=MASTERS, timeout=0.5)
    sim.apply(NEMESIS.plan(chance, (*MASTERS, *WORKERS), 0.3, TRIAL))
    return sim


def metered_trial(seed: int) -> Simulation:
    """Build a ``trial`` whose workers share a meter."""
    worker = variant(MeteredWorker, meter=Meter())
    return trial(seed, worker=worker)


def all_done(sim: Simulation) -> str | None:
    """Check that the job finishes, and that its outputs do not change afterwards."""
    if not finished(sim).violation:
        sim.faults.ask("alice", "read_again")
        finished(sim)
    return str(sim.violation) if sim.violation else AllJobsFinish(sim)


def failing_attempts(seed: int) -> Simulation:
    """Workers write files, and one of them suffers a broken disk and a long outage."""
    rng = Random(seed)
    job: list[TaskSpec] = []
    for name in "abcdef":
        job += timed_tasks(1, name, seconds=rng.uniform(0.3, 1.0), output=f"/{name}")
    sim = scripted(job, (1, 1, 1), cores=2, seed=seed, worker_timeout=1.0)
    sim.at(0.0).set_link(latency=Uniform(0.01, 0.04))  # Commits take a while.
    victim = rng.choice(WORKERS)
    sim.at(rng.uniform(0, 2.0)).ask(victim, "break_disk")
    fault = Action(
        rng.uniform(0.5, 2.0), rng.choice(("pause", "isolate")), {"node": victim}
    )
    sim.apply([fault, fault.repair(TRIAL + rng.uniform(2, 4))])
    # The broken disk may use up a task's attempts, so the job need not succeed.
    sim.at(2 * TRIAL + 1.0).ask("alice", "read_again")
    return sim


def straggler(seed: int) -> Simulation:
    """Run twelve one-second tasks on four workers, one of which may be very slow."""
    rng = Random(seed)
    paces = rng.sample((1, 1, 1, rng.uniform(1, 10)), 4)
    return scripted(timed_tasks(12), paces, seed=seed)


def mixed_sizes(seed: int) -> Simulation:
    """A job with tasks of any size competes with a steady stream of small tasks."""
    rng = Random(seed)
    job = timed_tasks(1) + timed_tasks(1, "large", rng.randint(2, 8))
    sim = scripted(job, (1,), cores=8, seed=seed, policy=rng.choice([*POLICIES]))
    for number in range(1, 25):
        sim.at(0.4 * number).ask("alice", "submit", [rng.randint(1, 2)])
    return sim


SWEEPS = {
    "jobs": Sweep(
        partial(trial, worker=ChunkingWorker), TRIAL, all_done, name="jobs", aimed=True
    ),
    "resource_usage": Sweep(
        metered_trial, TRIAL, (all_done, UsageIsAccurate), aimed=True
    ),
    "minimal": Sweep(
        random_faults,
        6.0,
        minimal_scenarios.AllJobsFinish,
        name="minimal",
        aimed=True,
        asynchronous=True,
    ),
    "minimal_losses": Sweep(lost_workers, 6.0, minimal_scenarios.AllJobsFinish),
    "minimal_inputs": input_sweep(SameWordSameReducer),
    "attempts": Sweep(failing_attempts, 2 * TRIAL + 4.0, work=Changes("left")),
    # Without faults, a job also has to finish in good time.
    "straggler": Sweep(straggler, 9.0, AllJobsFinish),
    "minimal_straggler": Sweep(
        random_straggler, 9.0, (minimal_scenarios.AllJobsFinish, NearOptimalMakespan)
    ),
    "mixed_sizes": Sweep(mixed_sizes, 9.5, AllJobsFinish),
}
LISTING_SWEEPS = {
    "minimal_inputs": 5,
    "minimal": 35,
    "minimal_losses": 150,
    "minimal_straggler": 5,
}
