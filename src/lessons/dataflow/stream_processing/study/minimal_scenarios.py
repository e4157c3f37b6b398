"""Simulations of the minimal job."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from lessons.check import variant
from lessons.dataflow.stream_processing.study.checks.invariants import (
    CORE_INVARIANTS,
    ResultsMatchBatchJob,
)
from lessons.minimal.stream_processing import (
    COUNTERS,
    SINK,
    SOURCES,
    Count,
    Item,
    Record,
    Sink,
    Source,
    Task,
    WindowCounter,
)
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform, script

Log = Sequence[tuple[float, Record]]
PAGES = ("home", "cart")
STEADY = Link(Constant(0.01), reorder=0)
#: The event times (ms) at which the second phone is in the tunnel.
TUNNEL = range(1200, 2600)
#: Source 2 is slow while checkpoint 4 is taken, so that the counters must align.
SLOW_SOURCE = "1.45 pause s2; 1.85 resume s2"


class WatchedSource(Source):
    """A source whose progress appears in traces."""

    watched = ("epoch", "offset", "watermark")


class WatchedCounter(WindowCounter):
    """A counter whose state appears in traces."""

    watched = ("epoch", "watermark", "counts", "buffered")

    @property
    def watermark(self) -> int:
        """The minimum over the inputs."""
        return self.windows.watermark

    @property
    def counts(self) -> tuple[Count, ...]:
        """The open windows."""
        return self.windows.contents()

    @property
    def buffered(self) -> tuple[tuple[str, tuple[Item, ...]], ...]:
        """The blocked inputs, with the items that wait in each."""
        return tuple((name, tuple(items)) for name, items in self.blocked.items())


class WatchedSink(Sink):
    """A sink whose output appears in traces."""

    watched = ("epoch", "completed", "held", "published")
    logs: Sequence[Log]  # The input, which each scenario sets for the invariants.

    @property
    def completed(self) -> int:
        """The number of the latest complete checkpoint."""
        return self.latest.number

    @property
    def held(self) -> tuple[Item, ...]:
        """The output that waits for a checkpoint."""
        if self.disk.get("output", ()):
            return ()
        return (*(self.prepared or ()), *self.pending)

    @property
    def published(self) -> tuple[Item, ...]:
        """The output that readers can see. A naive sink stores it separately."""
        return tuple(self.disk.get("output", self.latest.output))


def job(
    sim: Simulation,
    logs: Sequence[Log],
    design: type[Task] = WindowCounter,
    out_of_orderness: int = 0,
    interval: float = 0.5,
) -> Simulation:
    """Add the tasks and the invariants. ``design`` replaces the counter or the sink."""

    def task_class(watched: type[Task], **attributes: Any) -> type[Task]:
        replaces = issubclass(design, watched.__bases__)
        is_naive = replaces and design not in watched.__bases__
        mixins = [design] if is_naive else []
        name = watched.__bases__[0].__name__
        return variant(watched, name, mixins=mixins, **attributes)

    for name, log in zip(SOURCES, logs, strict=True):
        sim.add(name, WatchedSource, log=log, out_of_orderness=out_of_orderness)
    sim.add(COUNTERS, task_class(WatchedCounter))
    # The invariants find the job's input on the sink.
    sink = task_class(WatchedSink, logs=logs, out_of_orderness=out_of_orderness)
    sim.add(SINK, sink, interval=interval)
    sim.set_invariants(CORE_INVARIANTS)
    return sim


def tunnel_logs() -> list[Log]:
    """Two phones click ten times a second. The second passes through a tunnel."""
    first = [(time / 1000, Record("home", time)) for time in range(50, 3200, 100)]
    second = [
        ((TUNNEL.stop if time in TUNNEL else time) / 1000, Record("home", time))
        for time in range(10, 3200, 100)
    ]
    return [first, second]


def tunnel(design: type[Task] = WindowCounter) -> Simulation:
    """Count the clicks of ``tunnel_logs``."""
    sim = job(Simulation(1, network=STEADY), tunnel_logs(), design, interval=1.6)
    sim.set_invariants([ResultsMatchBatchJob])
    return sim


def clicks(
    seed: int | str = 1,
    *,
    design: type[Task] = WindowCounter,
    max_delay: int = 200,
    out_of_orderness: int = 200,
    checkpoint_interval: float = 0.5,
    seconds: int = 8,
    network: Link = STEADY,
) -> Simulation:
    """Each partition gets five clicks a second, delayed by up to ``max_delay`` ms."""
    rng = Random(seed)
    logs = [
        [
            (now / 1000, Record(rng.choice(PAGES), max(0, now - delay)))
            for now in range(first, seconds * 1000, 200)
            for delay in [rng.randint(0, max_delay)]
        ]
        for first in (100, 200)
    ]
    sim = Simulation(seed, network=network)
    return job(sim, logs, design, out_of_orderness, checkpoint_interval)


def scripted(faults: str, design: type[Task] = WindowCounter) -> Simulation:
    """Run ``clicks`` under a script of faults."""
    sim = clicks(design=design)
    sim.apply(script(faults))
    return sim


def faulty(seed: int | str, design: type[Task] = WindowCounter) -> Simulation:
    """Three seconds of clicks, some late, with random crashes and pauses."""
    network = Link(Uniform(0.001, 0.06), reorder=0)
    sim = clicks(
        seed,
        design=design,
        max_delay=700,
        checkpoint_interval=0.3,
        seconds=3,
        network=network,
    )
    nemesis = Nemesis(("crash", "pause"), every=0.9, duration=0.15)
    sim.inject_random_faults(nemesis, until=3.0)
    return sim
