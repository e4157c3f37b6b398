"""Contexts, samplers, trees, paths and the store, without a network."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from math import nan
from random import Random
from typing import Any

import pytest

from lessons.node import MemoryDisk
from lessons.operations import tracing
from lessons.operations.tracing import (
    ALWAYS,
    NEVER,
    ParentBasedSampler,
    ProbabilitySampler,
    SamplingParameters,
    SamplingRule,
    SpanContext,
    SpanQuery,
    SpanRecord,
    SpanStore,
    TraceTree,
    critical_path,
    extract,
    inject,
    store,
)
from lessons.operations.tracing.sampling import (
    UNCOUNTED,
    threshold_in,
    threshold_of,
    with_threshold,
)
from lessons.operations.tracing.study.checks.invariants import CriticalPathCoversRoot
from lessons.operations.tracing.study.checks.scenarios import make_spans
from tests.operations.tracing.plain_program import PlainProgram

PARENT = SpanContext(
    "a" * 32, "b" * 16, 3, (("ot", "th:8"), ("other", "x y")), remote=True
)
ONE = make_spans(("front", "", 0, 10))[0]


def heap(rng: Random) -> list[SpanRecord]:
    """Spans with many equal times, some of no length, many outside of their parents."""
    times = [sorted((rng.randint(0, 12), rng.randint(0, 12))) for _ in range(9)]
    return make_spans(
        ("s0", "", 1, 11),
        *((f"s{n}", f"s{rng.randrange(n)}", *times[n]) for n in range(1, 9)),
    )


def test_context_round_trips_and_oversized_state_is_discarded() -> None:
    assert (
        extract(inject(PARENT))
        == tracing.from_headers(tracing.to_headers(PARENT))
        == PARENT
    )
    assert tracing.from_headers(
        [(b"Traceparent", inject(PARENT)[:55].encode())]
    ) == PARENT._replace(state=())
    full = PARENT._replace(state=tuple((f"k{n}", "1") for n in range(32)))
    assert extract(inject(full)) == full
    assert (
        extract(inject(full) + ",more=1")
        == extract(inject(full) + " " * 10**5)
        == PARENT._replace(state=())
    )
    assert extract("cc" + inject(PARENT)[2:53] + "ff-later") == PARENT._replace(
        state=()
    )
    assert [
        extract(text)
        for text in ("", inject(PARENT).upper(), "ff" + inject(PARENT)[2:])
    ] == [None] * 3


def test_changed_threshold_moves_to_the_front_of_the_state() -> None:
    state = (("other", "1"), ("ot", "x:y;th:8"))
    assert with_threshold(state, threshold_of(0.5)) == state
    assert with_threshold(state, threshold_of(0.25)) == (
        ("ot", "th:c;x:y"),
        ("other", "1"),
    )
    assert (
        threshold_in(with_threshold(state, UNCOUNTED))
        == threshold_in((("ot", "th:zz"),))
        == UNCOUNTED
    )
    assert len(with_threshold(tuple((f"k{n}", "1") for n in range(32)), 0)) == 32


def test_lower_rate_keeps_a_proportional_subset() -> None:
    rng = Random(1)
    cases = [SamplingParameters(f"{rng.getrandbits(128):032x}") for _ in range(4000)]
    samplers = map(ProbabilitySampler, (0, 0.01, 0.1, 1))
    none, few, some, every = (
        {case.trace_id for case in cases if each(case) is not None} for each in samplers
    )
    assert set() == none < few < some < every
    assert 340 < len(some) < 460
    assert len(every) == 4000


def test_child_follows_its_parent_but_ignores_an_inconsistent_threshold() -> None:
    assert ParentBasedSampler(NEVER)(
        SamplingParameters("a" * 32, PARENT)
    ) == threshold_of(0.5)
    assert ParentBasedSampler(NEVER)(SamplingParameters("1" * 32, PARENT)) == UNCOUNTED
    assert (
        ParentBasedSampler(ALWAYS)(
            SamplingParameters("a" * 32, PARENT._replace(flags=0))
        )
        is None
    )


def test_rate_limit_and_rule_samplers() -> None:
    limited = tracing.RateLimitSampler(2)
    assert (
        sum(
            limited(SamplingParameters("", now=n / 100)) is not None
            for n in range(1000)
        )
        == 20
    )
    rules = tracing.RuleSampler(
        [SamplingRule("pay", ALWAYS, "order", {"vip": True})], NEVER
    )
    case = SamplingParameters("a" * 32, None, "pay", "order", {"vip": True, "n": 1})
    others = [
        case._replace(service="db"),
        case._replace(name="look"),
        case._replace(attributes={}),
    ]
    assert [rules(each) for each in (case, *others)] == [0, None, None, None]


def test_tree_is_independent_of_order_and_its_critical_path_covers_the_root() -> None:
    for rng in map(Random, range(150)):
        spans = heap(rng)
        tree = TraceTree(spans)
        again = TraceTree(rng.sample(spans * 2, 18))
        assert list(tree.walk()) == list(again.walk())
        assert len(list(tree.walk())) == 9
        assert CriticalPathCoversRoot(critical_path, tree) is None


def test_critical_path_includes_consecutive_children_but_not_consumers() -> None:
    rows = [
        ("a", "r", 0, 10),
        ("b", "r", 10, 20),
        ("none", "r", 10, 10),
        ("mail", "r", 5, 22, "consumer"),
    ]
    path = critical_path(TraceTree(make_spans(("r", "", 0, 25), *rows)))
    assert tracing.self_times(path) == {
        ("a", "order"): 0.01,
        ("b", "order"): 0.01,
        ("r", "order"): 0.005,
    }


def test_gaps_and_cycles_are_reported() -> None:
    tree = TraceTree(
        [
            replace(ONE, peers=("users",)),
            *make_spans(("db", "users", 2, 5), ("x", "y", 0, 1), ("y", "x", 0, 1)),
        ]
    )
    assert [(depth, span.service) for depth, span in tree.walk()] == [
        (0, "front"),
        (0, "?"),
        (1, "db"),
    ]
    assert (tree.missing_hosts, len(tree.cyclic), tree.complete) == (
        ["users"],
        2,
        False,
    )


def test_deep_trace_does_not_overflow_the_stack() -> None:
    tree = TraceTree(
        make_spans(
            *((f"s{n}", f"s{n - 1}" if n else "", n, 3000 - n) for n in range(1200))
        )
    )
    assert len(critical_path(tracing.without_skew(tree))) == 2399


def test_skew_correction_moves_a_host_together_and_leaves_consumers() -> None:
    rows = [
        ("db", "front", 130, 190),
        ("disk", "db", 131, 133),
        ("mail", "front", 300, 310, "consumer"),
    ]
    spans = make_spans(("front", "", 0, 100), *rows)
    spans[2] = replace(spans[2], host="db")
    assert [
        span.start // 1000 for _, span in tracing.without_skew(TraceTree(spans)).walk()
    ] == [0, 20, 21, 300]


def test_service_map_uses_adjusted_counts() -> None:
    spans = make_spans(("front", "", 0, 100), ("db", "front", 10, 30))
    usual = TraceTree(replace(span, threshold=threshold_of(0.25)) for span in spans)
    failed = TraceTree(replace(span, status="error", end=10**6) for span in spans)
    edge = tracing.service_map([usual, failed])["front", "db"]
    assert (edge.kept, edge.calls, edge.errors) == (2, 5, 1)
    assert edge.seconds.quantile(0.6) == pytest.approx(0.02, rel=0.02)


def numbered(n: int) -> SpanRecord:
    more: dict[str, Any] = {
        "service": "ab"[n % 2],
        "attributes": (("n", str(n)),),
        "events": ((n, "é"),),
    }
    return replace(
        ONE, trace_id=f"{n:032x}", start=n - 2, end=n - 2 + n * 10**6, **more
    )


def test_store_deduplicates_searches_and_expires_whole_traces() -> None:
    disk = MemoryDisk()
    spans = [numbered(n) for n in range(1, 7)]
    SpanStore(disk).add(
        [
            *spans,
            replace(spans[0], name="again"),
            replace(spans[0], span_id="f" * 16, start=0),
        ]
    )
    kept = SpanStore(disk)

    def found(**issued: Any) -> list[int]:
        return [int(span.trace_id, 16) for span in kept.find(SpanQuery(**issued))]

    assert kept.spans(spans[0].trace_id)[0] == spans[0]
    assert (found(limit=2), found(service="b"), found(name="again")) == (
        [6, 5],
        [5, 3, 1],
        [],
    )
    assert (
        found(min_seconds=2, max_seconds=3),
        found(since=2, until=3),
        found(attributes=(("n", "4"),)),
    ) == ([3, 2], [5, 4], [4])
    kept.expire(0)
    assert found() == [6, 5, 4, 3, 2]
    assert kept.spans(spans[0].trace_id) == []


def test_traces_and_queries_are_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(store, "MAX_SPANS", 4)
    monkeypatch.setattr(store, "MAX_READ", 3)
    kept = SpanStore(MemoryDisk())
    kept.add(heap(Random(1)))
    assert (len(kept.spans(ONE.trace_id)), kept.refused) == (4, 5)
    with pytest.raises(ValueError, match="a query reads at most 3 spans"):
        kept.find(SpanQuery())


@pytest.mark.parametrize(
    ("wrong", "words"),
    [
        (lambda: ProbabilitySampler(nan), "rate is nan"),
        (lambda: tracing.TailPolicy(rate=1.1), "rate is 1.1"),
        (lambda: tracing.TailPolicy(wait=0), "wait is 0"),
        (lambda: tracing.TracerOptions(capacity=0), "capacity is 0"),
        (lambda: tracing.TracerOptions(redact=3), "redact is 3"),  # type: ignore[arg-type]
        (lambda: tracing.TraceCollector(0.1), "tail is 0.1"),  # type: ignore[arg-type]
        (
            lambda: tracing.Tracer(PlainProgram("a"), sampler=lambda case: False).span(
                "b"
            ),
            "result is False",
        ),
        (
            lambda: SpanStore(MemoryDisk()).add([replace(ONE, start=0.5)]),
            "integers",
        ),  # type: ignore[arg-type]
        (lambda: SpanQuery(limit=1001).check(), "limit is 1001"),
        (
            lambda: SpanStore(MemoryDisk()).add([replace(ONE, end=-1)]),
            "an end that is not before its start",
        ),
        (
            lambda: SpanStore(MemoryDisk()).add([replace(ONE, name="x" * 257)]),
            "at most 256 characters",
        ),
        (lambda: TraceTree([ONE, numbered(1)]), "one trace"),
        (lambda: tracing.without_skew(TraceTree([ONE]), -1), "max_shift is -1"),
        (lambda: tracing.from_json("[" * 10**5), "text is"),
        (lambda: tracing.from_json('[{"name": 1}]'), "text is"),
    ],
)
def test_invalid_input_raises_a_descriptive_error(
    wrong: Callable[[], object], words: str
) -> None:
    with pytest.raises(ValueError, match=words):
        wrong()
