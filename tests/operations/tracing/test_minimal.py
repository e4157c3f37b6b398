"""The minimal tracer, and the tasks that the labs set."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pytest

from lessons.check import sweep
from lessons.minimal.tracing import TailCollector, in_sample, walk
from lessons.operations.tracing.study.checks.invariants import ExportNeverBlocks, kept
from lessons.operations.tracing.study.checks.naive import ForgetfulCollector
from lessons.operations.tracing.study.checks.scenarios import scripted
from lessons.operations.tracing.study.checks.workload import CHAIN
from lessons.operations.tracing.study.minimal_scenarios import (
    FINAL_CHECKS,
    failed_request,
    faulty_shop,
    late_email,
    shop,
)
from lessons.sim import Simulation, script
from tests.effort import FURTHER


def collector_after(sim: Simulation, until: float) -> Any:
    sim.run(until)
    return sim.node("collector")


def test_a_smaller_sample_is_contained_in_a_larger_one() -> None:
    for percent in (0, 1, 10, 100):
        sample = [each for each in range(100) if in_sample(each, percent)]
        assert sample == list(range(100 - percent, 100))


def test_walk_shows_a_span_with_a_missing_parent_at_the_top_level() -> None:
    (trace,) = collector_after(shop("0 alice order"), 1.5).store.values()
    spans = [span for span in trace.values() if span.service != "users"]
    found = [(depth, span.service) for depth, span in walk(spans)]
    assert found == [(0, "front"), (0, "orders"), (1, "db")]


def test_independent_sampling_stores_only_the_span_of_orders() -> None:
    sim = failed_request("independent")
    assert [bar.service for bar in collector_after(sim, 3.1).bars] == ["orders"]
    assert sim.violation
    assert sim.violation.invariant == "StoredTracesAreComplete"


def test_a_late_span_needs_the_decision_cache() -> None:
    for design, spans in ((TailCollector, 5), (ForgetfulCollector, 4)):
        sim = late_email(design)
        assert len(collector_after(sim, 6.1).bars) == spans
        assert bool(sim.violation) == (spans == 4)


def test_requests_do_not_wait_for_a_crashed_collector() -> None:
    sim = shop("0 crash collector; 0.1 alice order; 1.1 alice order")
    sim.run(2.0)
    alice: Any = sim.node("alice")
    assert len(alice.latency) == 2
    assert ExportNeverBlocks(sim) is None


@pytest.mark.parametrize(
    ("settings", "sent", "complete"),
    [
        ({}, 16, {8, 9, 15, 19}),
        ({"sampling": "independent"}, 18, set()),
        ({"sampling": "tail", "percent": 0}, 80, {7, 14}),
        ({"sampling": "tail", "percent": 0, "capacity": 10}, 40, set()),
    ],
)
def test_what_each_strategy_sends_and_stores(
    settings: dict[str, Any], sent: int, complete: set[int]
) -> None:
    sim = shop("0.01 alice burst", **{"percent": 25, **settings})
    counts = Counter(bar.request for bar in collector_after(sim, 3.5).bars)
    assert {request for request, spans in counts.items() if spans == 4} == complete
    services: list[Any] = [sim.node(name) for name in CHAIN]
    assert sum(service.sent for service in services) == sent


def test_a_crash_before_the_decision_loses_the_failed_trace() -> None:
    sim = scripted(events="0 alice order 1", plan="tail", rate=0.0, wait=2.0)
    sim.apply(script("1.5 crash c1; 1.6 restart c1"))
    sim.run(4.0)
    assert not kept(sim)


@pytest.mark.parametrize("seeds", [12, pytest.param(300, marks=FURTHER)])
def test_invariants_hold_under_random_faults(seeds: int) -> None:
    result = sweep(faulty_shop, range(seeds), until=6.0, final_checks=FINAL_CHECKS)
    assert not result.failures
