"""The cases of the W3C, of OpenTelemetry and of Jaeger: this chapter agrees."""

from __future__ import annotations

import re
from typing import Any

import pytest

from lessons.operations.tracing import (
    NEVER,
    ParentBasedSampler,
    SpanRecord,
    Tracer,
    TraceTree,
    adjusted_count,
    critical_path,
    from_headers,
    to_headers,
    without_skew,
)
from lessons.operations.tracing.sampling import (
    passes,
    read_threshold,
    resampled,
    threshold_of,
    write_threshold,
)
from tests.operations.tracing.plain_program import PlainProgram
from tests.oracles import documents, needs

pytestmark = needs("tracing")
PLAIN = (
    "id",
    "parent",
    "name",
    "service",
    "host",
    "start",
    "end",
    "events",
    "adjusted",
    "adjusted_events",
)


def cases(kind: str) -> list[dict[str, Any]]:
    return [
        case for document in documents("tracing", f"*{kind}*.json") for case in document
    ]


def test_propagation_matches_w3c_trace_context() -> None:
    tracer = Tracer(PlainProgram("front"), sampler=ParentBasedSampler(NEVER))
    for case in cases("trace_context"):
        out = to_headers(tracer.span("order", from_headers(case["headers"])).context)
        version, trace_id, span_id, flags = out["traceparent"].split("-")
        assert version == "00" and span_id not in str(case["headers"]), case
        assert (
            trace_id == case["trace_id"]
            if case["trace_id"]
            else trace_id not in str(case["headers"])
        ), case
        assert not case.get("random") or int(flags, 16) & 2, case
        assert out.get("tracestate", "") == ",".join(map("=".join, case["state"])), case


def answer(case: dict[str, Any]) -> dict[str, Any]:
    if case["what"] == "encode":
        return {
            "threshold": write_threshold(
                threshold_of(case["probability"], case.get("digits") or 14)
            )
        }
    threshold = 0 if case["threshold"] is None else read_threshold(case["threshold"])
    if case["what"] == "count":
        return {"count": pytest.approx(adjusted_count(threshold), rel=1e-12)}
    if case["what"] == "keep":
        return {"keep": passes(case["trace_id"], threshold)}
    return {"out": write_threshold(resampled(threshold, case["probability"]))}


def test_sampling_matches_opentelemetry() -> None:
    for case in cases("sampling"):
        if case.get("error"):
            with pytest.raises(ValueError, match="it must be"):
                answer(case)
        else:
            assert case | answer(case) == case


def is_consumer(span: dict[str, Any]) -> bool:
    """Return whether a span is a consumer, however the test case marks it."""
    marks = {
        name: value
        for name, value in span.items()
        if name not in PLAIN and value is not None
    }
    if "consumer" in marks:
        return bool(marks["consumer"])
    return bool(marks) and not re.search(
        "producer|server|client|internal|unspecified|child.?of", str(marks).lower()
    )


def record(span: dict[str, Any]) -> SpanRecord:
    """In microseconds."""
    start = round(1000 * span["start"])
    end = round(1000 * span["end"])
    return SpanRecord(
        "1" * 32,
        str(span["id"]),
        str(span["parent"] or ""),
        "",
        start,
        end,
        host=span.get("host") or "",
        kind="consumer" if is_consumer(span) else "internal",
        events=tuple((round(1000 * at), "") for at in span.get("events", ())),
    )


def test_critical_path_matches_jaeger() -> None:
    for case in cases("critical_path"):
        path = critical_path(TraceTree(map(record, case["spans"])))
        assert [
            [span.span_id, start / 1000, end / 1000] for span, start, end in path
        ] == case["path"], case["name"]


def test_skew_correction_matches_jaeger() -> None:
    for case in cases("clock_skew"):
        tree = without_skew(TraceTree(map(record, case["spans"])), case["most"] / 1000)
        for span in case["spans"]:
            moved = tree.spans[str(span["id"])]
            assert moved.start / 1000 == span["adjusted"], case["name"]
            assert [at / 1000 for at, _ in moved.events] == span.get(
                "adjusted_events", span.get("events", [])
            )
