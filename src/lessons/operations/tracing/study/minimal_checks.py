"""The minimal collectors and samplers, checked on random traces."""

from __future__ import annotations

from collections.abc import Iterator
from math import isclose
from random import Random
from typing import Any

from lessons.check import input_sweep, invariant
from lessons.minimal.tracing import Context, Span, TailCollector, in_sample, walk
from lessons.operations.tracing.study.checks.workload import CHAIN
from lessons.sim import Simulation


def random_trace(rng: Random, failures: float = 0.0) -> list[Span]:
    """Draw a tree of spans, in any order and from machines whose clocks disagree."""
    trace_id = rng.getrandbits(48)
    spans = [
        Span(
            Context(trace_id, number, True),
            rng.randrange(1, number) if number > 1 else None,
            rng.choice(CHAIN),
            request=1,
            start=rng.random(),
            ok=rng.random() >= failures,
        )
        for number in range(1, rng.randint(2, 7))
    ]
    return rng.sample(spans, len(spans))


@invariant("A trace shows every span once, under its parent if that has arrived.")
def TracesAreReadable(rng: Random) -> Iterator[str]:
    """Walk a trace from which some spans are missing."""
    spans = [span for span in random_trace(rng) if rng.random() < 0.8]
    parents = {span.context.span_id: span.parent_id for span in spans}
    shown = [(depth, span.context.span_id) for depth, span in walk(spans)]
    problem = f"spans with the parents {parents} give the depths and IDs {shown}"
    if sorted(id for _, id in shown) != sorted(parents):
        yield problem
    path: list[int] = []
    for depth, id in shown:
        path[depth:] = [id]
        above = [parents[id]] if parents[id] in parents else []
        if path[-2:-1] != above:
            yield problem


@invariant("A sample has about the requested size, and contains every smaller one.")
def SamplesAreNested(rng: Random) -> Iterator[str]:
    """Sample the same random IDs at several rates."""
    ids = [rng.getrandbits(48) for _ in range(400)]
    smaller: set[int] = set()
    for percent in (0, rng.randint(1, 49), rng.randint(50, 99), 100):
        sample = {id for id in ids if in_sample(id, percent)}
        margin = 60 if 0 < percent < 100 else 0  # At least six standard deviations.
        if abs(len(sample) - 4 * percent) > margin:
            yield f"a sample of {percent}% has {len(sample)} of 400 traces"
        if not smaller <= sample:
            yield f"a sample of {percent}% lacks a trace of a smaller sample"
        smaller = sample


@invariant("Tail sampling keeps failed and sampled traces, with their adjusted counts.")
def FailedTracesAreKept(rng: Random) -> Iterator[str]:
    """Deliver all spans of a trace within the decision wait."""
    percent = rng.choice((0, rng.randint(1, 49), rng.randint(50, 99), 100))
    sim = Simulation(rng.getrandbits(32))
    sim.add("collector", TailCollector, percent=percent, wait=2.0)
    sim.run(0.1)
    collector: Any = sim.node("collector")
    spans = random_trace(rng, failures=0.2)
    for span in spans:
        collector.after(rng.uniform(0.0, 1.9), collector.receive, span)
    sim.run(20.0)
    trace_id = spans[0].context.trace_id
    failed = sum(not span.ok for span in spans)
    if failed or (percent and in_sample(trace_id, percent)):
        name = f"at {percent}%, a trace with {failed} failures in {len(spans)} spans"
        if (stored := len(collector.store.get(trace_id, ()))) != len(spans):
            yield f"{name} should be kept, but {stored} spans are stored"
        expected = 1 if failed else 100 / percent
        if not isclose(count := collector.decisions.get(trace_id, expected), expected):
            yield f"{name} has an adjusted count of {count:g} instead of {expected:g}"


TRACE_SWEEP = input_sweep(TracesAreReadable, SamplesAreNested, FailedTracesAreKept)
