"""Random pipelines and queues of the minimal implementation, and their checks."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from itertools import pairwise
from math import inf
from random import Random
from typing import cast

from lessons.check import Changes, Sweep, input_sweep, invariant, log_uniform
from lessons.check.sweeps.liveness import eventually
from lessons.dataflow.event_processing.study.checks import invariants
from lessons.dataflow.event_processing.study.checks.invariants import (
    NoDuplicatesAtSinks,
    QueuesAreBounded,
)
from lessons.dataflow.event_processing.study.minimal_scenarios import (
    LOSSY,
    Archive,
    ProducingSource,
    WatchedStage,
)
from lessons.minimal.event_processing import (
    BoundedQueue,
    ExpiringQueue,
    Policy,
    Source,
    Stage,
)
from lessons.sim import Simulation

POLICIES: tuple[Policy, ...] = ("reject", "drop newest", "drop oldest")
PATIENCE = 120.0  # Virtual seconds.


def lossy_pipeline(seed: int) -> Simulation:
    """Draw the stages, their capacities and speeds, the load, and one outage."""
    rng = Random(seed)
    network = replace(LOSSY, loss=rng.choice((0.0, 0.2, 0.4)))
    checks = (QueuesAreBounded, NoDuplicatesAtSinks)
    sim = Simulation(seed, network=network, invariants=checks)
    queue = partial(BoundedQueue, rng.randint(1, 8), "reject")
    sim.add("source", ProducingSource, queue=queue, events=rng.randint(1, 40))
    names = ["source", "transform", *rng.choice(([], ["enrich"])), "archive"]
    following = dict(pairwise(names))
    for upstream, name in pairwise(names):
        sim.add(
            name,
            Archive if name == "archive" else WatchedStage,
            upstream=upstream,
            downstream=following.get(name),
            capacity=rng.randint(1, 5),
            service_time=log_uniform(rng, 0.005, 0.4),
        )
    begin = rng.uniform(0.0, 2.0)
    sim.at(begin).isolate(rng.choice(names))
    sim.at(begin + log_uniform(rng, 0.02, 10.0)).heal()
    return sim


def AcceptedEventsAreDelivered(sim: Simulation) -> str | None:
    """Every event that the source has accepted reaches the sink."""
    check = partial(invariants.AcceptedEventsAreDelivered, sim)
    eventually(sim, lambda: not check(), PATIENCE, every=0.5)
    return check()


def AllEventsAreAcknowledged(sim: Simulation) -> str | None:
    """In the end, no sender is waiting for an acknowledgement."""

    def waiting() -> list[str]:
        return [
            name for name in sim.kinds if cast(Stage, sim.node(name)).output.unacked
        ]

    if eventually(sim, lambda: not waiting(), PATIENCE, every=0.5):
        return None
    return f"{waiting()[0]} still has unacknowledged items"


@invariant("The sink stores only accepted events, in the order of their acceptance.")
def EventsArriveInOrder(sim: Simulation) -> Iterator[str]:
    """Compare the archive with what the producer was told."""
    stored = sim.state["archive"].has
    accepted = sim.state["source"].accepted
    if list(stored) != [event for event in accepted if event in stored]:
        yield f"the source accepted {accepted}, but the archive has {stored}"


@invariant("The sink receives the operator's result for each event, in order.")
def ResultsReachTheSink(rng: Random) -> Iterator[str]:
    """Let a stage subtract 1 from events, some of which are equal."""
    events = rng.choices(range(3), k=6)
    stored: list[int] = []
    sim = Simulation(rng.randrange(1000))
    sim.add("source", Source, downstream="transform", queue=partial(BoundedQueue, 8))
    add_stage = partial(sim.add, capacity=rng.randint(1, 3), service_time=0.01)
    add_stage(
        "transform",
        Stage,
        upstream="source",
        downstream="sink",
        operator=lambda event: event - 1,
    )
    add_stage(
        "sink", Stage, upstream="transform", downstream=None, operator=stored.append
    )
    sim.run(0.01)
    source = cast(Source, sim.node("source"))
    for number, event in enumerate(events):
        source.after(number / 100, source.submit, event)
    sim.run(2.0)
    if stored != [event - 1 for event in events[: len(stored)]]:
        yield f"a stage should subtract 1 from {events}, but the sink gets {stored}"


def used_queue(rng: Random) -> Iterator[tuple[BoundedQueue, str, object, object]]:
    """Make random calls. Yield the queue, each call, its result and the right one."""
    capacity = rng.randint(1, 5)
    policy = rng.choice(POLICIES)
    max_wait = rng.choice((inf, log_uniform(rng, 0.2, 5.0)))
    queue = BoundedQueue(capacity, policy)
    if max_wait < inf:
        queue = ExpiringQueue(capacity, policy, max_wait)
    waiting: list[tuple[float, int]] = []
    now = 0.0
    for event in range(40):
        if rng.random() < 0.6:
            has_room = len(waiting) < capacity
            if has_room or policy == "drop oldest":
                waiting = [*waiting, (now, event)][-capacity:]
            accepted = has_room or policy != "reject"
            yield queue, f"put({event})", queue.put(event, now), accepted
        else:
            now += rng.random()
            waiting = [(at, each) for at, each in waiting if now - at <= max_wait]
            _, oldest = waiting.pop(0) if waiting else (now, None)
            yield queue, f"take at {now:.2f} s", queue.take(now), oldest


@invariant("Every offered event is still waiting, or has been counted.")
def EventsAreAccountedFor(rng: Random) -> Iterator[str]:
    """Check the counters of a queue after every call."""
    for queue, call, _, _ in used_queue(rng):
        if problem := invariants.EventsAreAccountedFor(queue):
            yield f"with “{queue.policy}”, after {call}, {problem}"


@invariant("A queue keeps to its capacity, its overflow policy and its maximum wait.")
def QueuesFollowTheirPolicy(rng: Random) -> Iterator[str]:
    """Compare a queue with a list."""
    for queue, call, result, expected in used_queue(rng):
        name = f"a “{queue.policy}” {type(queue).__name__} for {queue.capacity} events"
        if queue.level > queue.capacity:
            yield f"{name} holds {queue.level}"
        if result != expected:
            yield f"in {name}, {call} returns {result} instead of {expected}"


MINIMAL_SWEEP = Sweep(
    lossy_pipeline,
    2.1,
    (AcceptedEventsAreDelivered, AllEventsAreAcknowledged, EventsArriveInOrder),
    work=Changes("has"),
    asynchronous=True,
)
OPERATOR_SWEEP = input_sweep(ResultsReachTheSink)
QUEUE_SWEEP = input_sweep(EventsAreAccountedFor, QueuesFollowTheirPolicy)
