"""Tracers and collectors in a simulated world, and beside the OpenTelemetry SDK."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from lessons.dataflow.message_queue import Consumer
from lessons.dataflow.message_queue.study.checks.scenarios import BROKERS
from lessons.net.frames import MAX_FRAME_SIZE
from lessons.node import Client
from lessons.operations import tracing
from lessons.operations.tracing import (
    SpanQuery,
    TailPolicy,
    TraceClient,
    TraceCollector,
    Tracer,
    TracerOptions,
)
from lessons.operations.tracing.record import ReadTrace, SpanBatch
from lessons.operations.tracing.study.checks.invariants import (
    ConsistentSampling,
    kept,
    request_of,
)
from lessons.operations.tracing.study.checks.naive import IndependentSampling
from lessons.operations.tracing.study.checks.scenarios import (
    STEADY,
    make_spans,
    scripted,
)
from lessons.operations.tracing.study.experiments import sampling_cost
from lessons.real import Missing
from lessons.sim import Simulation, script
from tests.dataflow.message_queue.session import producer, run_client
from tests.operations.tracing.real_systems import with_opentelemetry

COLLECTORS = ("c1", "c2")


def world(
    tail: TailPolicy | None = None, **options: Any
) -> tuple[Simulation, Tracer, Any]:
    """Two collectors and alice; returns also her tracer, and c1."""
    sim = Simulation(1, network=STEADY)
    sim.add(COLLECTORS, TraceCollector, tail=tail, retention=5000)
    sim.add("alice", Client)
    sim.run(0.0)
    return (
        sim,
        Tracer(sim.node("alice"), COLLECTORS, options=TracerOptions(**options)),
        sim.node("c1"),
    )


def done(sim: Simulation, work: Any, seconds: float = 1.0) -> Any:
    task = sim.node("alice").spawn(work)
    sim.run(sim.now + seconds)
    return task.result()


def after(events: str, until: float = 12.0, **options: Any) -> Simulation:
    sim = scripted(events=events, **options)
    sim.run(until)
    return sim


def test_span_records_its_data_ends_once_and_ignores_clock_steps() -> None:
    sim, tracer, _ = world(
        redact=lambda name, text: {"card": None, "user": "someone", "event": text}[name]
    )
    sim.apply(script("0.5 step_clock alice -2"))
    span = tracer.span(
        "order", attributes={"card": 4242, "user": "alice", "breaks the filter": 1}
    )
    sim.run(1.0)
    span.event("paid")
    span.link(span.context)
    span.end()
    span.end(ok=False)
    span.set("user", "too late")
    (record,) = tracer.processor.take()
    assert (record.seconds, record.status, record.events) == (
        1.0,
        "ok",
        ((10**6, "paid"),),
    )
    assert (record.attributes, record.truncated, len(record.links)) == (
        (("user", "someone"),),
        1,
        1,
    )


def test_span_limits_are_counted_and_unsampled_spans_record_nothing() -> None:
    _sim, tracer, _ = world()  # the world ends when nobody has it
    with tracer.span("x" * 300) as span:
        for number in range(130):
            span.set(str(number), "y" * (300 if number == 0 else 1))
            span.event("z")
    tracer.sampler = tracing.NEVER
    with tracer.span("not kept") as other:
        other.set("a", 1)
    (record,) = tracer.processor.take()
    assert (
        len(record.attributes),
        len(record.events),
        len(record.name),
        record.truncated,
    ) == (128, 128, 256, 6)
    assert not other.attributes
    assert tracing.inject(other.context).endswith("-02")


def test_current_span_follows_its_task_through_errors() -> None:
    sim, tracer, _ = world()

    async def work(name: str) -> None:
        await tracer.node.sleep(0.1)
        with tracer.span(f"in {name}"):
            await tracer.node.sleep(0.1)

    tasks = [
        tracer.node.spawn(tracer.run(tracer.span(name), work(name))) for name in "ab"
    ]
    sim.run(0.15)
    tasks[1].cancel()
    sim.run(1.0)
    spans = {span.name: span for span in tracer.processor.take()}
    assert [spans[f"in {name}"].parent_id for name in "ab"] == [
        spans[name].span_id for name in "ab"
    ]
    assert (spans["a"].status, spans["b"].attributes, tracer.current) == (
        "ok",
        (("error.type", "Cancelled"),),
        None,
    )


def test_unfinished_spans_are_abandoned() -> None:
    sim, tracer, _ = world(max_age=5.0, capacity=3)
    old = tracer.span("old")
    sim.run(6.0)
    first, *rest = [tracer.span("new") for _ in range(3)]
    assert (old.status, first.open) == ("abandoned", True)
    tracer.span("one too many")
    assert first.status == "abandoned"
    assert all(span.open for span in rest)


def test_spans_are_exported_on_a_full_batch_or_a_timer() -> None:
    sim, tracer, _ = world(batch_size=3, capacity=4)
    for _ in range(6):
        tracer.span("order").end()
    sim.run(1.0)
    assert (tracer.processor.sent, tracer.processor.dropped) == (4, 2)
    tracer.span("order").end()
    assert [(sim.run(until), tracer.processor.sent)[1] for until in (10.9, 11.1)] == [
        4,
        5,
    ]


def test_large_spans_are_batched_by_size(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    sim, tracer, _ = world()
    sizes: list[int] = []
    monkeypatch.setattr(
        TraceCollector,
        "keep",
        lambda _, spans, threshold: sizes.append(len(tracing.to_json(spans))) or True,
    )
    parent = tracing.SpanContext("a" * 32, "b" * 16, 1)
    for _ in range(12):
        tracer.span(
            "order", parent, attributes={str(n): "\N{TEAPOT}" * 250 for n in range(128)}
        ).end()
    assert done(sim, tracer.stop())
    assert max(sizes) < MAX_FRAME_SIZE < sum(sizes)


def test_unknown_peer_and_invalid_trace_id_stop_no_node() -> None:
    sim, tracer, _ = world(ring=5)
    tracer.sampler = tracing.NEVER
    span = tracer.span("order")
    for peer in ("nobody", "x" * 300):
        span.add_peer(peer)
    span.end(ok=False)
    assert done(sim, tracer.node.call("c1", ReadTrace("\ud800")), 30.0).items == ()
    assert tracer.ring
    assert tracer.ring.unreached == 2
    assert len(kept(sim)) == 1


def test_stop_flushes_and_respects_its_timeout() -> None:
    sim, tracer, _ = world()
    tracer.span("still open")
    assert done(sim, tracer.stop(0.5)) is True
    assert len(kept(sim)) == 1
    sim.faults.isolate("alice")
    tracer.span("order").end()
    assert done(sim, tracer.stop(0.5), 0.6) is False
    sim.run(20.0)
    assert (tracer.processor.buffered, tracer.processor.dropped) == (0, 1)


def test_collector_crash_does_not_affect_latency() -> None:
    runs: list[Any] = [
        after(f"{fault}0.1 alice order; 0.4 alice order 1").node("alice")
        for fault in ("", "0 crash c1; ")
    ]
    assert runs[0].latency == runs[1].latency
    assert len(runs[0].latency) == 2


def test_independent_sampling_is_inconsistent() -> None:
    assert ConsistentSampling(
        after("0 alice order 1", version=IndependentSampling, seed=19)
    )


def test_traces_are_searchable_while_buffered_and_until_they_expire() -> None:
    sim, tracer, _ = world(TailPolicy(wait=5.0, rare=0, rate=0.0), period=0.01)
    traces = TraceClient(tracer.node, COLLECTORS)
    ids = []
    for number in range(8):
        span = tracer.span("order")
        span.end(ok=number % 2 == 0)
        ids.append(span.context.trace_id)
        sim.run(sim.now + 0.1)
    assert [
        span.trace_id for span in done(sim, traces.find(SpanQuery(limit=5)))
    ] == ids[:2:-1]
    assert done(sim, traces.trace(ids[0]), 6.0).complete
    assert [span.trace_id for span in done(sim, traces.find(SpanQuery()))] == ids[::-2]
    assert done(sim, traces.trace(ids[0]), 3600.0) is None
    assert len(kept(sim)) == 4
    sim.run(7300.0)
    assert kept(sim) == []


def send(sim: Simulation, *spans: tuple[int, dict[str, Any]]) -> None:
    one = make_spans(("front", "", 0, 10))[0]
    batch = SpanBatch(
        tuple(replace(one, trace_id=f"{n:032x}", **more) for n, more in spans)
    )
    done(sim, sim.node("alice").call("c1", batch), 2.0)


def test_tail_sampling_keeps_rare_slow_and_failed_traces_and_counts_overflows() -> None:
    sim, _, c1 = world(TailPolicy(wait=1.0, rate=0.0, capacity=3))
    send(
        sim,
        (1, {}),
        (2, {}),
        (3, {"end": 10**6}),
        (4, {"status": "error"}),
        (5, {"name": "new"}),
        (6, {"end": -1}),
    )
    assert [int(tree.roots[0].trace_id) for tree in kept(sim)] == [1, 3, 4, 5]
    assert +c1.counts == {"malformed": 1, "decided early": 2, "decisions forgotten": 2}


def test_late_span_follows_the_decision_even_after_a_restart() -> None:
    sim, _, _ = world(TailPolicy(wait=1.0, rare=0, rate=0.0))
    send(sim, (1, {"status": "error"}), (2, {}))
    send(sim, (2, {"span_id": "e" * 16, "status": "error"}))
    sim.faults.restart("c1")
    send(sim, (1, {"span_id": "e" * 16}))
    assert [len(tree.spans) for tree in kept(sim)] == [2]


def test_full_disk_is_counted() -> None:
    sim, _, c1 = world()
    sim.faults.limit_disk("c1", 0)
    send(sim, (1, {}))
    assert +c1.counts == {"disk full": 1}


def test_trigger_exports_only_its_trace_and_misses_overwritten_spans() -> None:
    (tree,) = kept(
        after(
            "0 alice order; 0.3 alice order 1", plan="retroactive", rate=0.0, mail=True
        )
    )
    assert tree.complete
    assert [request_of(span) for span in tree.spans.values()] == ["2"] * 5
    sim = after(
        "0 alice order; 0.3 alice order", 1.0, plan="retroactive", rate=0.0, ring=1
    )
    db: Any = sim.node("db")
    front: Any = sim.node("front")
    db.tracer.ring.recall(db.ended[0].context.trace_id)
    assert db.tracer.ring.overwritten == 1
    assert not db.tracer.processor.added
    front.tracer.ring.recall(front.ended[1].context.trace_id)
    sim.run(2.0)
    assert [len(tree.spans) for tree in kept(sim)] == [4]


@pytest.mark.extended
def test_tail_and_retroactive_sampling_capture_every_failure() -> None:
    tail = sampling_cost("tail")
    ring = sampling_cost("retroactive")
    assert tail.failures == ring.failures == 10
    assert 5 * ring.sent < tail.sent
    edge = tracing.service_map(tail.traces)["orders", "db"]
    assert edge.errors == 10
    assert 300 < edge.calls < 700


def test_context_propagates_through_a_message_queue() -> None:
    async def events(alice: Client) -> Any:
        tracer = Tracer(alice)
        with tracer.span("send", kind="producer") as span:
            headers = tuple(
                (name, value.encode())
                for name, value in tracing.to_headers(span.context).items()
            )
            await producer(alice).send("orders", b"tea", headers=headers, partition=0)
        (record,) = await Consumer(alice, BROKERS).fetch("orders", 0, 0)
        parent = tracing.from_headers(record.headers)
        tracer.span("receive", parent, "consumer").end()
        return tracing.TraceTree(tracer.processor.take())

    assert [(depth, span.name) for depth, span in run_client(events).walk()] == [
        (0, "send"),
        (1, "receive"),
    ]


def test_context_propagates_through_the_opentelemetry_sdk() -> None:
    found = with_opentelemetry()
    if isinstance(found, Missing):
        pytest.skip(str(found))
    lines = [line.split() for line in found.text().splitlines()[-3:]]
    assert [(line[0], line[-1]) for line in lines] == [
        ("front", "none"),
        ("users", "front"),
        ("db", "users"),
    ]


def test_only_work_on_the_critical_path_affects_latency() -> None:
    waited = {}
    for faster in ("none", "mail", "front", "db"):
        sim = scripted(events="0 alice order 1", plan="tail", mail=True, faster=faster)
        sim.run(1.0)
        alice: Any = sim.node("alice")
        waited[faster] = alice.ms
    assert waited == {"none": 940, "mail": 940, "front": 930, "db": 540}
