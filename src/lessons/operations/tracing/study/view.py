"""Waterfalls of what happened, and of what the collector stored."""

from __future__ import annotations

from typing import Any

from lessons.minimal import tracing as minimal
from lessons.node import message
from lessons.operations.tracing import TraceCollector
from lessons.operations.tracing.record import RecallTrace, SpanBatch, TraceAck
from lessons.operations.tracing.study.checks.invariants import request_of, stored
from lessons.operations.tracing.study.checks.workload import (
    CHAIN,
    MAIL,
    TracedOrder,
    TracedReply,
)
from lessons.sim import observer
from lessons.trace import Changed, Fired
from lessons.viz import Style
from lessons.viz.draw import (
    Chip,
    Column,
    Content,
    Group,
    Moment,
    Scene,
    Span,
    Timeline,
)


@message
class SpanBar:
    """A span as it is drawn. Times are in milliseconds; a running span has no end."""

    trace: str
    request: int
    service: str
    start: int
    end: int | None
    ok: bool


@observer
class WatchedCollector(TraceCollector):
    """Shows the full collector's stored spans, and how many await a decision."""

    watched = ("waiting", "bars")

    @property
    def waiting(self) -> int:
        """The number of spans in memory."""
        return self.buffered_count

    @property
    def bars(self) -> tuple[SpanBar, ...]:
        """The stored spans, oldest trace first."""
        return tuple(
            SpanBar(
                span.trace_id[:4],
                int(request_of(span)),
                span.service,
                round(span.start / 1000),
                round(span.end / 1000),
                span.status == "ok",
            )
            for tree in sorted(stored(self), key=lambda tree: tree.roots[0].start)
            for span in tree.spans.values()
        )


def bars_of(node: Any) -> tuple[SpanBar, ...]:
    """Return the spans that a node shows, if any."""
    return tuple(node.fields.get("bars") or ())


def interval(bar: SpanBar, now: int = 0, note: str = "") -> Span:
    """Draw a span: dashed while it runs, and labelled if it failed."""
    if bar.end is None:
        return Span(bar.start, max(now, bar.start), tone="pending")
    text = f"{bar.end - bar.start} ms{note}"
    if bar.ok:
        return Span(bar.start, bar.end, text, tone="new")
    return Span(bar.start, bar.end, f"error, {text}", tone=2)


def draw_mixed_trace(bars: tuple[SpanBar, ...]) -> Content:
    """Draw the stored trace that has the spans of the most requests."""
    requests: dict[str, set[int]] = {}
    for bar in bars:
        requests.setdefault(bar.trace, set()).add(bar.request)
    trace = max(requests, key=lambda id: len(requests[id]))
    lanes: dict[str, list[Span]] = {}
    for bar in sorted(bars, key=lambda bar: (bar.start, bar.request)):
        if bar.trace == trace:
            tone = "new" if bar.request == min(requests[trace]) else "failed"
            end = bar.end or bar.start
            span = Span(bar.start, end, f"request {bar.request}", tone=tone)
            lanes.setdefault(bar.service, []).append(span)
    verdict = Chip(f"{len(requests[trace])} requests in one trace", tone="failed")
    content = Column([Timeline(lanes, axis=None), verdict], gap=10)
    return Group("What the collector stored", content)


def draw_request(moment: Moment) -> Content:
    """Draw one request's true waterfall, and then the stored one."""
    if moment.violates("OneRequestPerTrace"):
        return draw_mixed_trace(bars_of(moment["collector"]))
    services = [node for node in moment.servers if node.name != "collector"]
    actual = {node.name: bars_of(node) for node in services}
    kept = {bar.service: bar for bar in bars_of(moment["collector"])}
    extent = (0, 3700 if MAIL in actual else 950)
    now = round(1000 * moment.time)
    deepest = next((name for name in reversed(CHAIN) if name in kept), "")
    truth = {}
    store: dict[str, list[Span]] = {}
    for name in [name for name in (*CHAIN, MAIL) if name in actual]:
        truth[name] = [interval(bar, min(now, extent[1])) for bar in actual[name]]
        store[name] = [interval(kept[name])] if name in kept else []
        if moment.violation and name not in kept:
            store[name] = [
                Span(bar.start, bar.end or now, "missing", tone="failed", dashed=True)
                for bar in actual[name]
            ]
    if deepest and (deepest == CHAIN[-1] or moment.violation):
        right = deepest == CHAIN[-1]
        text = "The cause is db" if right else f"{deepest} is wrongly blamed"
        verdict = Chip(text, tone="ok" if right else "failed")
    else:
        verdict = Chip("No diagnosis yet", tone="muted")
    stored_lanes = Timeline(store, axis=None, extent=extent)
    if MAIL in actual:
        return Group("What the collector stored", stored_lanes)
    if not kept:
        true_lanes = Timeline(truth, axis=None, extent=extent)
        return Group("What is happening", Column([true_lanes, verdict], gap=10))
    return Group("What the collector stored", Column([stored_lanes, verdict], gap=10))


def label(message: Any) -> str:
    """Return a few words for a message."""
    match message:
        case TracedOrder(number) | minimal.Order(number):
            return f"request {number}"
        case TracedReply(ok) | minimal.Reply(ok):
            return "success" if ok else "error"
        case SpanBatch(spans) | minimal.Export(spans):
            return "1 span" if len(spans) == 1 else f"{len(spans)} spans"
        case RecallTrace(trace_id):
            return f"export trace {trace_id[:4]}"
        case TraceAck() | minimal.Ack():
            return "ack"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"bars": bars, "waiting": waiting}):
            return f"has {len(bars)} spans stored and {waiting} undecided"
        case Changed(after={"bars": _}):
            return "updates its spans"
        case Changed(after={"requests": requests}):
            return f"has sent request {len(requests)}" if requests else "is ready"
        case Changed(after={"sent": sent}):
            return f"counts its exported spans: {sent}"
        case Changed(after={"waiting": waiting}):
            return f"has {waiting} buffered span{'' if waiting == 1 else 's'}"
        case Fired(name="run"):
            return "checks its buffer for spans to export"
        case Fired(name="on_order" | "on_traced_order"):
            return "finishes its own work"
        case Fired(name="decide" | "flush_with_retries"):
            return "decides whether to keep a trace"
    return ""


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for one request, for many, and for the full package.
REQUEST_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_request)]}
