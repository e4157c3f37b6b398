"""Scripted and randomised simulations of the database."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from lessons.check import Changes, Delivers, Sweep, variant
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    script,
)
from lessons.storage.time_series import SeriesOptions, SeriesServer, SeriesStore
from lessons.storage.time_series.study import minimal_checks
from lessons.storage.time_series.study.checks.invariants import (
    AcknowledgedSamplesSurvive,
    ReplicasConverge,
    WindowsCountEachSampleOnce,
)
from lessons.storage.time_series.study.checks.random_inputs import (
    INPUT_SWEEP,
)
from lessons.storage.time_series.study.checks.windows import RETENTION, AggregatingHost
from lessons.storage.time_series.study.checks.workload import ReportingHost
from lessons.storage.time_series.study.view import WatchedSeriesServer

HOST = "host"
THREE = ("n1", "n2", "n3")
FAULT_PERIOD = 4.0  # virtual seconds
RECOVERY_PERIOD = 60.0  # virtual seconds
#: By this time, all the samples of the fault period have become rollups.
DOWNSAMPLED = FAULT_PERIOD + RETENTION.age + 4.0
NEMESIS = Nemesis(("crash", "pause", "partition"), every=0.5, duration=0.4)


def scripted(
    version: type[SeriesStore] = SeriesStore,
    story: str = "",
    servers: Sequence[str] = ("db",),
    seed: int | str = 1,
    **options: Any,
) -> Simulation:
    """Build a simulation from a store class and a script. Messages take 0.2 s."""
    sim = Simulation(
        seed, network=Link(Constant(0.2)), invariants=[AcknowledgedSamplesSurvive]
    )
    sim.add(
        servers,
        variant(WatchedSeriesServer, version.__name__, store_class=version),
        servers=servers,
        **options,
    )
    sim.add(HOST, ReportingHost, servers=servers)
    if story:
        sim.apply(script(story))
    return sim


class ShortGraceServer(SeriesServer):
    """Counts an outage soon enough for a run to see samples expire after it."""

    clock_grace = 1.0


def three_replicas(seed: int) -> Simulation:
    """Return three servers with short blocks, on an unreliable network."""
    network = Link(LogNormal(0.003, 0.5), loss=0.05, duplicate=0.02)
    sim = Simulation(
        seed,
        network=network,
        disk=DiskModel(sync=0.01),
        invariants=[AcknowledgedSamplesSurvive, WindowsCountEachSampleOnce],
    )
    sim.add(
        THREE,
        ShortGraceServer,
        servers=THREE,
        options=SeriesOptions(span=2.0, late=0.6),
        period=1.5,
    )
    return sim


def random_faults(seed: int, retention_days: float = 30) -> Simulation:
    """Run three replicas with late samples under crashes, pauses and partitions."""
    sim = three_replicas(seed)
    rng = sim.world.rng_for("random_faults")
    sim.add(HOST, ReportingHost, servers=THREE, timeout=0.1)
    for _ in range(8):
        sim.at(round(rng.uniform(0.5, FAULT_PERIOD), 3)).ask(
            HOST, "write", [1, round(0.5 * rng.random(), 3)]
        )
    sim.at(round(rng.uniform(1, FAULT_PERIOD), 3)).ask(HOST, "delete", [0.5])
    sim.at(round(rng.uniform(1, FAULT_PERIOD), 3)).ask(HOST, "write_point")
    sim.at(round(rng.uniform(1, FAULT_PERIOD), 3)).ask(
        HOST, "set_retention", [retention_days]
    )
    for time in (round(rng.uniform(2, FAULT_PERIOD), 3), FAULT_PERIOD + 0.5):
        sim.at(time).ask(HOST, "read")
    sim.apply(NEMESIS.plan(rng, THREE, 0.0, FAULT_PERIOD))
    return sim


def windowed_sums(seed: int) -> Simulation:
    """Aggregate under faults, and again while a replica is late to make its rollups."""
    sim = three_replicas(seed)
    rng = sim.world.rng_for("windowed_sums")
    sim.add(HOST, AggregatingHost, servers=THREE, timeout=0.1)
    for _ in range(8):
        sim.at(rng.uniform(0.5, FAULT_PERIOD)).ask(HOST, "write")
    for _ in range(3):
        sim.at(rng.uniform(1, FAULT_PERIOD)).ask(HOST, "sum")
    sim.apply(NEMESIS.plan(rng, THREE, 0.0, FAULT_PERIOD))
    late = rng.choice(THREE)
    sim.at(RETENTION.age).crash(late)
    restart = rng.uniform(RETENTION.age + 2.0, DOWNSAMPLED - 1.5)
    sim.at(restart).restart(late)
    for time in (restart + 0.05, restart + 0.5, DOWNSAMPLED):
        sim.at(time).ask(HOST, "sum")
    return sim


def converges(sim: Simulation) -> str | None:
    """Run until the replicas agree, or report how they still differ."""
    while (
        difference := ReplicasConverge(sim)
    ) and sim.now < FAULT_PERIOD + RECOVERY_PERIOD:
        sim.run(sim.now + 1.5)
    return difference


SWEEPS = {
    "replicas": Sweep(
        random_faults,
        FAULT_PERIOD + 1.0,
        converges,
        name="replicas",
        aimed=True,
        work=Changes("acknowledged"),
    ),
    "windows": Sweep(
        windowed_sums,
        DOWNSAMPLED + 0.5,
        name="windows",
        aimed=True,
        work=Delivers("SamplesFound"),
    ),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "inputs": INPUT_SWEEP,
}
LISTING_SWEEPS = {"minimal": 500}
