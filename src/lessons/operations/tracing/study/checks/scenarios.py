"""Scripted and random scenarios of a traced shop, and hand-made traces."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from random import Random
from typing import Any

from lessons.check import Delivers, Sweep, input_sweep, with_mixin
from lessons.operations import tracing
from lessons.operations.tracing import (
    SpanRecord,
    SpanStore,
    TailPolicy,
    TraceCollector,
    Tracer,
    TracerOptions,
)
from lessons.operations.tracing.collector import WEEK
from lessons.operations.tracing.study import minimal_checks, minimal_scenarios
from lessons.operations.tracing.study.checks.invariants import (
    AcknowledgedSpansAreStored,
    ConsistentSampling,
    DroppedSpansAreCounted,
    ExportNeverBlocks,
    OldTracesExpire,
    OneRequestPerTrace,
    StoredSpansAreUnmodified,
    StoredTracesAreComplete,
    kept,
)
from lessons.operations.tracing.study.checks.workload import (
    ALICE,
    CHAIN,
    MAIL,
    TracedCustomer,
    TracedService,
)
from lessons.operations.tracing.study.view import WatchedCollector
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation, script

STEADY = Link(Constant(0.01))
PLANS = ("head", "tail", "retroactive")
# Seconds. It exceeds the time to send a mail.
SLOW = 2.0
# The virtual seconds during which requests and faults occur.
FAULT_PERIOD = 2.0


def shop(
    sim: Simulation,
    plan: str,
    rate: float,
    version: Any = Tracer,
    *,
    collector: type[TraceCollector] = TraceCollector,
    collectors: tuple[str, ...] = ("c1",),
    wait: float = 1.0,
    ring: int = 1000,
    capacity: int = 10_000,
    max_age: float = TracerOptions.max_age,
    retention: float = WEEK,
    **work: Any,
) -> None:
    """Add the services and collectors to a simulation.

    ``plan``, one of ``PLANS``, samples a fraction ``rate`` of traces; the last two
    also keep failures. ``work`` holds arguments for ``TracedService``.
    """
    sampler = tracing.ParentBasedSampler(
        tracing.ProbabilitySampler(1 if plan == "tail" else rate)
    )
    options = TracerOptions(
        period=0.2,
        capacity=capacity,
        max_age=max_age,
        slow=SLOW,
        ring=ring if plan == "retroactive" else 0,
    )
    tail = TailPolicy(wait, SLOW, rare=0, rate=rate) if plan == "tail" else None
    names = (*work.get("chain", CHAIN), *([MAIL] if work.get("mail") else []))
    sim.add(
        names,
        TracedService,
        tracer=lambda node: version(node, collectors, sampler, options),
        **work,
    )
    sim.add(collectors, collector, tail=tail, retention=retention)


def scripted(
    version: Any = Tracer,
    events: str = "",
    plan: str = "head",
    rate: float = 1.0,
    seed: int | str = 1,
    **options: Any,
) -> Simulation:
    """Build the shop with a tracer or collector class, a script and 10 ms links."""
    sim = Simulation(seed, network=STEADY, invariants=[DroppedSpansAreCounted])
    tracer, collector = (
        (version, TraceCollector) if issubclass(version, Tracer) else (Tracer, version)
    )
    shop(
        sim,
        plan,
        rate,
        tracer,
        collector=with_mixin(collector, WatchedCollector),
        **options,
    )
    sim.add(ALICE, TracedCustomer)
    if events:
        sim.apply(script(events))
    return sim


def random_faults(
    seed: int, late_orders: Sequence[float] = (), **periods: Any
) -> Simulation:
    """Send six requests, one of which fails, under random faults.

    Another failing request is sent at each time in ``late_orders``. ``periods`` may set
    ``max_age`` and ``retention``.
    """
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.005, 0.5), loss=0.02, duplicate=0.02),
        invariants=[DroppedSpansAreCounted],
    )
    rng = sim.world.rng_for("trial")
    shop(
        sim,
        PLANS[seed % 3],
        0.3,
        collectors=("c1", "c2"),
        capacity=rng.choice((2, 100, 100)),
        mail=True,
        **periods,
    )
    sim.add(
        ALICE,
        TracedCustomer,
        count=6,
        gap=FAULT_PERIOD / 8,
        failing=(rng.randint(1, 6),),
    )
    for time in late_orders:
        sim.at(time).ask(ALICE, "order", [True])
    kinds = ("pause", "partition", "clock_step") + ("crash",) * (seed % 2)
    sim.inject_random_faults(
        Nemesis(kinds, every=0.5, duration=0.3), until=FAULT_PERIOD
    )
    return sim


def a_new_trace_is_stored(sim: Simulation) -> str | None:
    """Send failing orders until one is sampled and reaches a collector's store."""
    before = len(kept(sim))
    for _ in range(50):
        sim.at(sim.now).ask("alice", "order", [True])
        sim.run(sim.now + 5.0)
        if sim.violation or len(kept(sim)) > before:
            return None
    return "no new trace is stored"


def failing_collector(seed: int) -> Simulation:
    """Send requests while only the collector has faults, so that none may be slow."""
    sim = scripted(plan=PLANS[seed % 3], seed=seed)
    rng = sim.world.rng_for("trial")
    for _ in range(6):
        sim.at(rng.uniform(0.1, FAULT_PERIOD)).ask(ALICE, "order")
    nemesis = Nemesis(("crash", "pause"), every=0.5, duration=0.5)
    sim.apply(nemesis.plan(rng, ("c1",), 0.0, FAULT_PERIOD))
    return sim


def skewed_spans_are_stored_unmodified(rng: Random) -> str | None:
    """Store a chain of calls between hosts whose clocks differ by up to 100 ms."""
    rows = []
    for depth, (caller, service) in enumerate(pairwise(("", *CHAIN))):
        start = rng.randrange(100)
        rows.append((service, caller, start, start + 100 - 10 * depth))
    return StoredSpansAreUnmodified(SpanStore, make_spans(*rows))


def random_shutdown(seed: int) -> Simulation:
    """Stop the tracer of one service soon after the last request has finished."""
    sim = scripted(seed=seed)
    rng = Random(seed)
    for _ in range(3):
        sim.at(rng.uniform(0.0, 0.3)).ask(ALICE, "order")
    sim.at(rng.uniform(0.5, 0.6)).ask(rng.choice(CHAIN), "stop")
    return sim


def minimal_burst(seed: int) -> Simulation:
    """Send ten requests to the minimal shop within 50 ms."""
    sim = minimal_scenarios.shop(seed=seed)
    rng = Random(seed)
    for _ in range(10):
        sim.at(rng.uniform(0.0, 0.05)).ask(ALICE, "order")
    return sim


SWEEPS = {
    "shop": Sweep(
        random_faults,
        30.0,
        (
            OneRequestPerTrace,
            StoredTracesAreComplete,
            ConsistentSampling,
            OldTracesExpire,
            AcknowledgedSpansAreStored,
        ),
        name="shop",
        aimed=True,
        work=a_new_trace_is_stored,
    ),
    "minimal": Sweep(
        minimal_scenarios.faulty_shop,
        6.0,
        minimal_scenarios.FINAL_CHECKS,
        aimed=True,
        work=Delivers("Ack"),
        asynchronous=True,
    ),
    "collector": Sweep(
        failing_collector,
        5.0,
        ExportNeverBlocks,
        aimed=True,
        work=a_new_trace_is_stored,
    ),
    "inputs": input_sweep(skewed_spans_are_stored_unmodified),
    "shutdown": Sweep(
        random_shutdown, 1.5, StoredTracesAreComplete, work=Delivers("TraceAck")
    ),
    "minimal_burst": Sweep(
        minimal_burst, 1.5, minimal_scenarios.FINAL_CHECKS, work=Delivers("Ack")
    ),
    "minimal_outage": Sweep(
        minimal_scenarios.unreachable_collector,
        7.0,
        (ExportNeverBlocks, *minimal_scenarios.FINAL_CHECKS),
        work=Delivers("Ack"),
    ),
    "minimal_traces": minimal_checks.TRACE_SWEEP,
}
LISTING_SWEEPS = {
    "minimal": 60,
    "minimal_burst": 8,
    "minimal_outage": 25,
    "minimal_traces": 100,
}


def make_spans(*rows: Sequence[Any]) -> list[SpanRecord]:
    """Build a trace from rows of (service, caller, start ms, end ms[, kind])."""
    ids = {"": ""} | {
        name: name.encode().hex()[:16].zfill(16)
        for row in rows
        for name in row[:2]
        if name
    }
    return [
        SpanRecord(
            "1" * 32,
            ids[name],
            ids[caller],
            "order",
            1000 * start,
            1000 * end,
            name,
            name,
            "ok",
            *kind,
        )
        for name, caller, start, end, *kind in rows
    ]
