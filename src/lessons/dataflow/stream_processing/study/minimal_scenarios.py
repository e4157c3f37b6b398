"""Simulations of the minimal job."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from random import Random
from typing import Any

from lessons.check import invariant, log_uniform, variant
from lessons.check.salted_hashes import in_process
from lessons.dataflow.stream_processing.study.checks import invariants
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
    counter_for,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Network,
    Simulation,
    State,
    Uniform,
    observer,
    script,
)

Log = Sequence[tuple[float, Record]]
PAGES = ("home", "cart")
STEADY = Link(Constant(0.01), reorder=0)
#: The event times (ms) at which the second phone is in the tunnel.
TUNNEL = range(1200, 2600)
#: Source 2 is slow while checkpoint 4 is taken, so that the counters must align.
SLOW_SOURCE = "1.45 pause s2; 1.85 resume s2"


@observer
class WatchedSource(Source):
    """A source whose progress appears in traces."""

    watched = ("epoch", "offset", "watermark")


@observer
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


@observer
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


@invariant("Each result is published once, and is never withdrawn.")
class NoDuplicateOutput(invariants.NoDuplicateOutput):
    """Also remembers what readers have seen, because a crash may roll the disk back."""

    seen: tuple[Item, ...] = ()

    def __call__(self, state: State) -> str | None:
        for sink in state.watching("published"):
            if sink.published is not self.seen:
                for item in Counter(self.seen) - Counter(sink.published):
                    return f"{item} was published, and has been withdrawn"
                self.seen = sink.published
        return super().__call__(state)


@invariant("Every source sends a key to the same counter.")
def SameKeySameCounter(rng: Random) -> str | None:
    """The simulated sources share one process, so no run of a job would show this."""
    key = f"page {rng.randrange(100)}"
    owners = set()
    for source in SOURCES:
        with in_process(source, counter_for):
            owners.add(counter_for(key))
    if len(owners) > 1:
        return f"sources in separate processes send “{key}” to different counters"
    return None


def random_log(rng: Random) -> Log:
    """Draw up to three seconds of clicks, some late and many at a window's edge."""
    max_delay = rng.choice((0, 300, 700, 2000))
    grain = rng.choice((1, 100, 500))
    pace = rng.choice((1.0, 1.0, 0.3))  # One partition may be far ahead of the other.
    log = []
    for now in sorted(rng.sample(range(3000), rng.randint(8, 32))):
        time = max(0, now - rng.choice((0, rng.randint(0, max_delay))))
        page = rng.choice((*PAGES, "help"))
        log.append((pace * now / 1000, Record(page, time - time % grain)))
        if now % 8 == 0:  # A click that is in the log twice counts twice.
            log.append(log[-1])
    return log


def faulty(seed: int | str, design: type[Task] = WindowCounter) -> Simulation:
    """Draw the clicks, the job's settings, and crashes and pauses of any length."""
    rng = Random(seed)
    slow = (rng.choice(SOURCES), rng.choice((SINK, rng.choice(COUNTERS))))
    network = Network(
        Link(Uniform(0.001, 0.04), reorder=0),
        {slow: Link(Uniform(0.02, 0.16), reorder=0)},
    )
    sim = Simulation(seed, network=network, disk=DiskModel(keep=rng.choice((0.0, 0.5))))
    logs = [random_log(rng) for _ in SOURCES]
    job(sim, logs, design, rng.choice((0, 200, 500)), rng.uniform(0.25, 0.45))
    others = [it for it in CORE_INVARIANTS if it is not invariants.NoDuplicateOutput]
    sim.set_invariants([NoDuplicateOutput, *others])
    every = log_uniform(rng, 0.4, 1.5)
    nemesis = Nemesis(("crash", "pause"), every, log_uniform(rng, 0.01, 1.0))
    sim.inject_random_faults(nemesis, until=3.5)
    if rng.random() < 0.5:  # The only task with a disk.
        sim.at(rng.uniform(0.1, 3.5)).restart(SINK)
    return sim
