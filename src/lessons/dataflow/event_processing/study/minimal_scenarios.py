"""Scenarios for the minimal pipeline: a source, a transform and an archive."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from lessons.check import with_mixin
from lessons.dataflow.event_processing.study.checks.invariants import (
    Levels,
    NoDuplicatesAtSinks,
    QueuesAreBounded,
)
from lessons.dataflow.event_processing.study.checks.workload import STEADY
from lessons.minimal.event_processing import (
    BoundedQueue,
    Policy,
    Source,
    Stage,
)
from lessons.sim import Link, Simulation, Uniform, observer

LOSSY = Link(Uniform(0.002, 0.1), loss=0.2, duplicate=0.2)


class ProducingSource(Source):
    """A source whose producer submits the numbers from 0, at 20 per second."""

    watched = ("levels", "queued", "credit", "accepted", "rejected")

    def __init__(self, queue: Callable[[], BoundedQueue], events: int) -> None:
        super().__init__("transform", queue)
        self.events = events
        self.accepted: tuple[int, ...] = ()
        self.rejected = 0

    def start(self) -> None:
        """Start the producer."""
        super().start()
        self.spawn(self.produce())

    async def produce(self) -> None:
        """Submit each event once."""
        for event in range(self.events):
            await self.sleep(0.05)
            if self.submit(event):
                self.accepted += (event,)
            else:
                self.rejected += 1

    @property
    def levels(self) -> Levels:
        """The length and capacity of the queue."""
        return (("queue", self.queue.level, self.queue.capacity),)

    @property
    def queued(self) -> tuple[int, ...]:
        """The queued events, oldest first."""
        return tuple(event for _, event in self.queue.entries)

    @property
    def credit(self) -> int:
        """The credit for the outgoing edge."""
        return self.output.credit


@observer
class WatchedStage(Stage):
    """A stage that passes events on unchanged, and exposes its state."""

    watched = ("levels", "queued", "credit")

    def __init__(
        self, upstream: str, downstream: str | None, capacity: int, service_time: float
    ) -> None:
        super().__init__(upstream, downstream, self.record, capacity, service_time)
        self.has: tuple[int, ...] = ()

    def record(self, event: int) -> int:
        """Remember that an event was processed."""
        self.has += (event,)
        return event

    @property
    def levels(self) -> Levels:
        """The length and capacity of the input buffer."""
        return (("input", len(self.input.buffer), self.input.capacity),)

    @property
    def queued(self) -> tuple[int, ...]:
        """The buffered events, oldest first."""
        return tuple(event for _, event in sorted(self.input.buffer.items()))

    @property
    def credit(self) -> int:
        """The credit for the outgoing edge."""
        return self.output.credit


class Archive(WatchedStage):
    """The sink, which also exposes the events that it has stored."""

    watched = ("levels", "queued", "has")


def pipeline(
    seed: int = 1,
    *,
    events: int = 16,
    policy: Policy = "reject",
    network: Link = STEADY,
    transform: type[Stage] = Stage,
) -> Simulation:
    """Produce 20 events per second for an archive that stores 4 per second."""
    invariants = (QueuesAreBounded, NoDuplicatesAtSinks)
    sim = Simulation(seed, network=network, invariants=invariants)
    queue = partial(BoundedQueue, 3, policy)
    sim.add("source", ProducingSource, queue=queue, events=events)
    stages: dict[str, tuple[type[Stage], str, str | None, float]] = {
        "transform": (with_mixin(transform, WatchedStage), "source", "archive", 0.01),
        "archive": (Archive, "transform", None, 0.25),
    }
    for name, (kind, upstream, downstream, service_time) in stages.items():
        sim.add(
            name,
            kind,
            upstream=upstream,
            downstream=downstream,
            capacity=2,
            service_time=service_time,
        )
    return sim


def slow_archive(transform: type[Stage]) -> Simulation:
    """Run the pipeline on a reliable network."""
    return pipeline(transform=transform)


def lost_messages(receiver: str, transform: type[Stage]) -> Simulation:
    """Lose what the transform sends to one of its neighbours for a while."""
    sim = pipeline(events=4, transform=transform)
    sim.at(0.04).cut("transform", receiver)
    sim.at(0.15).heal()
    return sim
