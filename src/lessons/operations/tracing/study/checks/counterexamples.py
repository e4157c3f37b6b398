"""For each naive design, a short scenario in which it violates an invariant."""

from __future__ import annotations

from functools import partial
from typing import Any

from lessons.check import (
    Counterexample,
    PropertyCheck,
    SimulationCheck,
)
from lessons.operations.tracing import (
    SpanStore,
    TraceCollector,
    Tracer,
    TraceTree,
    critical_path,
)
from lessons.operations.tracing.study.checks import naive
from lessons.operations.tracing.study.checks.invariants import (
    CriticalPathCoversRoot,
    ExportNeverBlocks,
    OneRequestPerTrace,
    StoredSpansAreUnmodified,
    StoredTracesAreComplete,
)
from lessons.operations.tracing.study.checks.scenarios import make_spans, scripted
from lessons.operations.tracing.study.minimal_naive import SHOWN

FAILS = "0 alice order 1"
SKEWED = make_spans(("front", "", 0, 100), ("db", "front", 130, 190))
TIMED_OUT = TraceTree(make_spans(("front", "", 0, 50), ("db", "front", 10, 80)))


def scenario(events: str, until: float, rule: Any, **options: Any) -> SimulationCheck:
    """Return a check that runs a tracer or collector through scripted ``events``."""
    return SimulationCheck(partial(scripted, events=events, **options), until, rule)


COUNTEREXAMPLES = (
    Counterexample(
        "sample independently in each service",
        naive.IndependentSampling,
        Tracer,
        "StoredTracesAreComplete",
        scenario(FAILS, 2.5, StoredTracesAreComplete, plan="tail", rate=0.1, seed=19),
        "Only orders keeps its span of the failed request, so the cause is lost.",
        "OpenTelemetry, TraceState: Probability Sampling",
    ),
    Counterexample(
        "keep the current span in a global variable",
        naive.GlobalCurrentSpan,
        Tracer,
        "OneRequestPerTrace",
        scenario(
            "0 alice order; 0.01 alice order",
            0.5,
            OneRequestPerTrace,
            chain=("front", "db"),
        ),
        "Request 2 starts while request 1 waits, so request 1 resumes "
        "with the wrong current span.",
        "Sigelman et al. 2010",
    ),
    Counterexample(
        "export before replying",
        naive.SynchronousExport,
        Tracer,
        "ExportNeverBlocks",
        scenario("0 crash c1; 0.1 alice order", 3.0, ExportNeverBlocks),
        "When the collector is down, every request waits for it.",
        "Sigelman et al. 2010",
    ),
    Counterexample(
        "stop without a flush",
        naive.StopsWithoutFlush,
        Tracer,
        "StoredTracesAreComplete",
        scenario("0 alice order; 0.2 db stop", 1.0, StoredTracesAreComplete),
        "db shuts down cleanly while a span is still in its buffer.",
        "OpenTelemetry, Tracing SDK: Shutdown",
    ),
    Counterexample(
        "sample late spans separately",
        naive.NoDecisionCache,
        TraceCollector,
        "StoredTracesAreComplete",
        scenario(
            FAILS,
            3.0,
            StoredTracesAreComplete,
            plan="tail",
            rate=0.0,
            mail=True,
            wait=0.4,
        ),
        "The trace is kept because it failed, but the mail span arrives later "
        "without an error and is dropped.",
        "opentelemetry-collector-contrib#14760",
    ),
    Counterexample(
        "correct clock skew on write",
        naive.CorrectsSkewOnWrite,
        SpanStore,
        "StoredSpansAreUnmodified",
        PropertyCheck(StoredSpansAreUnmodified, lambda version: (version, SKEWED)),
        "An estimate overwrites the measurement, and hides the faulty clock.",
        "jaeger#1459",
    ),
    Counterexample(
        "assume that a child lies within its parent",
        naive.unclipped_critical_path,
        critical_path,
        "CriticalPathCoversRoot",
        PropertyCheck(CriticalPathCoversRoot, lambda version: (version, TIMED_OUT)),
        "front times out after 50 ms while db continues until 80 ms, "
        "so the path is longer than the request.",
        "Zhang et al. 2022",
    ),
    *SHOWN,
)
