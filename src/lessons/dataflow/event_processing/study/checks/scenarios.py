"""An overloaded server, and orders flowing through pipelines."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from random import Random
from typing import Any

from lessons.check import Changes, Sweep, with_mixin
from lessons.dataflow.event_processing import (
    EventBuffer,
    EventSink,
    EventSource,
    Pipeline,
    StepWorker,
    filtered,
    transformed,
)
from lessons.dataflow.event_processing.study import minimal_checks
from lessons.dataflow.event_processing.study.checks import upgrade
from lessons.dataflow.event_processing.study.checks.invariants import (
    AcceptedEventsAreDelivered,
    AllEventsAreAcknowledged,
    NoDuplicatesAtSinks,
    QueuesAreBounded,
    ShowsQueues,
    ShowsSink,
    SinksAreIsolated,
    StopDrainsQueues,
)
from lessons.dataflow.event_processing.study.checks.random_inputs import INPUT_SWEEP
from lessons.dataflow.event_processing.study.checks.workload import (
    STEADY,
    Customer,
    LoadGenerator,
    Queue,
    Server,
)
from lessons.foundations.simulation.pool import OverflowPolicy
from lessons.sim import DiskModel, Link, Nemesis, Simulation, Uniform

# The capacity of the server's queue.
CAPACITY = 5
ROUGH = Link(Uniform(0.002, 0.02), loss=0.02, duplicate=0.02)
FAULTS = (
    "crash",
    "pause",
    "partition",
    "one_way",
    "storm",
    "clock_drift",
    "failed_sync",
)
NEMESIS = Nemesis(FAULTS, every=0.2, duration=0.2)
RULES = (QueuesAreBounded, NoDuplicatesAtSinks, StopDrainsQueues)
Kinds = Mapping[type[StepWorker], type[StepWorker]]


def overload(
    queue: Callable[[], Queue] = lambda: EventBuffer(CAPACITY),
    until: float = 30.0,
    **how: Any,
) -> Simulation:
    """Send 9 requests/s to a server that handles 10/s, but 4/s from 2 s to 4 s."""
    sim = Simulation(1, network=STEADY, invariants=(QueuesAreBounded,))
    sim.add("server", Server, queue=queue, work=0.1)
    sim.add(
        "client", LoadGenerator, **{"rate": 9.0, "timeout": 0.8, "until": until} | how
    )
    sim.at(2.0).ask("server", "work", [0.25])
    sim.at(4.0).ask("server", "work", [0.1])
    return sim


def shop() -> Pipeline:
    """Archive all orders, price the even ones for billing, and feed a lossy board."""
    block = OverflowPolicy.BLOCK
    return Pipeline(
        sources=["orders"],
        steps={
            "even": filtered(lambda order: order % 2 == 0),
            "price": transformed(lambda order: 10 * order),
            "join": transformed(tuple),
        },
        sinks={
            name: transformed(lambda value: value)
            for name in ("archive", "billing", "board")
        },
        edges={
            ("orders", "archive"): block,
            ("orders", "even"): block,
            ("orders", "price"): block,
            ("even", "join"): block,
            ("price", "join"): block,
            ("join", "billing"): block,
            ("orders", "board"): OverflowPolicy.DROP_OLDEST,
        },
        joins=["join"],
    )


def two_sinks(policy: OverflowPolicy = OverflowPolicy.BLOCK) -> Pipeline:
    """Send orders to an archive, and to a board with the given overflow policy."""
    sinks = {name: transformed(lambda value: value) for name in ("archive", "board")}
    edges = {("orders", "archive"): OverflowPolicy.BLOCK, ("orders", "board"): policy}
    return Pipeline(["orders"], {}, sinks, edges)


def simulate(
    pipeline: Pipeline,
    kinds: Kinds | None = None,
    seed: int = 1,
    network: Link = STEADY,
    max_pending: int = 64,
    capacity: int = 16,
) -> Simulation:
    """Simulate a pipeline. ``kinds`` replaces node classes with variants."""
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.001), invariants=RULES
    )
    for name, (kind, arguments) in pipeline.nodes(capacity=capacity).items():
        bounds = {"max_pending": max_pending} if kind is EventSource else {}
        mixin = ShowsSink if kind is EventSink else ShowsQueues
        sim.add(
            name,
            with_mixin((kinds or {}).get(kind, kind), mixin),
            **arguments,
            **bounds,
        )
    return sim


def trial(seed: int, orders: int = 8, kinds: Kinds | None = None) -> Simulation:
    """Submit orders to the shop during one second of random faults."""
    sim = simulate(shop(), kinds, seed, ROUGH, capacity=2)
    sim.add("alice", Customer, orders=orders, interval=0.05)
    sim.inject_random_faults(NEMESIS, until=1.0)
    return sim


def PipelineRecovers(sim: Simulation) -> list[str]:
    """After the faults, the archive gets all orders and billing all even ones."""
    orders = sim.node("alice").orders  # type: ignore[attr-defined]
    while (
        sim.violation is None
        and sim.now < 40.0
        and (AllEventsAreAcknowledged(sim) or len(sim.state["alice"].accepted) < orders)
    ):
        sim.run(sim.now + 0.25)
    lost = {(order, 10 * order) for order in range(0, orders, 2)} - set(
        sim.state["billing"].has
    )
    found = [
        AllEventsAreAcknowledged(sim),
        AcceptedEventsAreDelivered(sim),
        SinksAreIsolated(sim),
        f"billing lacks {sorted(lost)}" if lost else None,
    ]
    return [each for each in found if each]


def live_update(seed: int) -> Simulation:
    """Create, stop, start and update a pipeline during random faults."""
    sim = Simulation(seed, network=ROUGH, disk=DiskModel(sync=0.001))
    upgrade.add_workers(sim)
    upgrade.add_clients(sim)
    sim.apply(NEMESIS.plan(sim.world.rng_for("faults"), upgrade.SERVERS, 0.0, 2.0))
    return sim


def random_stop(seed: int) -> Simulation:
    """Stop the source after a few orders, while another node is paused."""
    rng = Random(seed)
    sim = simulate(shop(), seed=seed, capacity=rng.randint(1, 3))
    # A stop does not wait for the board, whose input is lossy.
    slow = rng.choice([name for name in sim.kinds if name not in ("orders", "board")])
    sim.add("alice", Customer, orders=rng.randint(1, 6), stop=True)
    sim.at(rng.uniform(0.0, 0.1)).pause(slow)
    # A longer pause would cause a retry, and a stop does not wait for duplicates.
    sim.at(rng.uniform(0.1, 0.2)).resume(slow)
    return sim


SWEEPS = {
    "shop": Sweep(trial, until=1.0, final_checks=PipelineRecovers, aimed=True),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "live_update": Sweep(
        live_update, until=2.0, final_checks=upgrade.UpdateLosesNoEvents, aimed=True
    ),
    "inputs": INPUT_SWEEP,
    "stop": Sweep(random_stop, 2.0, PipelineRecovers, work=Changes("stopped")),
    "minimal_queues": minimal_checks.QUEUE_SWEEP,
    "minimal_operators": minimal_checks.OPERATOR_SWEEP,
}
LISTING_SWEEPS = {"minimal": 120, "minimal_queues": 100, "minimal_operators": 5}
