"""The invariants of tracing. They can see every finished span, sampled or not."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple, Protocol, TypeVar

from lessons.check import invariant
from lessons.node import MemoryDisk
from lessons.operations.tracing import (
    PathSegment,
    SpanRecord,
    SpanStore,
    TraceCollector,
    TraceTree,
    without_skew,
)
from lessons.operations.tracing.record import SpanBatch, TraceAck
from lessons.operations.tracing.study.checks.workload import (
    TracedCustomer,
    TracedService,
)
from lessons.trace import Sent

if TYPE_CHECKING:
    from lessons.sim import Simulation, State
    from lessons.sim.world import World

N = TypeVar("N")
# The seconds that a successful request may take on a steady network.
MAX_LATENCY = 0.25
MAX_EXPORT_DELAY = 15.0  # Seconds, including retries and tail sampling.


def live_nodes(world: World, kind: type[N]) -> list[N]:
    """Return the running nodes of a class."""
    return world.running(kind)


def stored(collector: TraceCollector) -> list[TraceTree]:
    """Return the traces in a collector's store."""
    ids = dict.fromkeys(
        key.split(b"/")[1].decode()
        for key, _ in collector.store.engine.scan(prefix=b"span/")
    )
    return [TraceTree(collector.store.spans(trace_id)) for trace_id in ids]


def kept(sim: Simulation) -> list[TraceTree]:
    """Return the traces in all collectors' stores."""
    return [
        tree
        for collector in live_nodes(sim.world, TraceCollector)
        for tree in stored(collector)
    ]


def request_of(span: SpanRecord) -> str:
    """Return the number of the request to which a span belongs."""
    return dict(span.attributes)["request"]


class Ledger(NamedTuple):
    """A service's finished spans, as (trace ID, span ID, sampled), and its drops."""

    service: str
    finished: list[tuple[str, str, bool]]
    dropped: int


class Counters(Protocol):
    """The counters of an exporter."""

    added: int
    sent: int
    dropped: int


def ledgers(world: World) -> list[Ledger]:
    """Return the ledgers of the full package's services."""
    return [
        Ledger(
            service.name,
            [
                (span.context.trace_id, span.context.span_id, span.context.sampled)
                for span in service.ended
            ],
            service.tracer.processor.dropped,
        )
        for service in live_nodes(world, TracedService)
    ]


def missing_span(trees: list[TraceTree], services: list[Ledger]) -> str | None:
    """Find a service that is missing from stored traces more often than it dropped."""
    have = {tree.roots[0].trace_id: tree.spans for tree in trees}
    for service, finished, dropped in services:
        lost = sum(
            trace_id in have and span_id not in have[trace_id]
            for trace_id, span_id, _ in finished
        )
        if lost > dropped:
            return f"a trace is stored without its span from {service}"
    return None


def disagreement(services: list[Ledger]) -> str | None:
    """Find two spans of one trace whose sampled flags differ."""
    decided: dict[str, bool] = {}
    for service, finished, _ in services:
        for trace_id, _, sampled in finished:
            if decided.setdefault(trace_id, sampled) != sampled:
                return f"{service} disagrees about trace {trace_id[:4]}"
    return None


def miscount(counters: Counters, buffered: int, capacity: int) -> str | None:
    """Describe a buffer that is too large, or that its counters do not explain."""
    expected = counters.added - counters.sent - counters.dropped
    if buffered != expected or buffered > capacity:
        return f"buffers {buffered} spans, expected {expected} and at most {capacity}"
    return None


@invariant("A stored trace has at most one root, and spans of only one request.")
def OneRequestPerTrace(sim: Simulation) -> str | None:
    """Check the structure of every stored trace."""
    return mixed_trace(kept(sim))


def mixed_trace(trees: list[TraceTree]) -> str | None:
    """Find a trace with several roots, a cycle, or spans of several requests."""
    for tree in trees:
        requests = sorted({request_of(span) for span in tree.spans.values()})
        if len(requests) > 1 or tree.cyclic or len(tree.roots) > len(tree.gaps) + 1:
            return (
                f"a trace has {len(tree.roots)} roots, "
                f"and spans of the requests {', '.join(requests)}"
            )
    return None


@invariant("A stored trace lacks no finished span, except those counted as dropped.")
def StoredTracesAreComplete(sim: Simulation) -> str | None:
    """Crashes may lose spans in a tail sampler's buffer or in a ring buffer."""
    crashed = {
        action.args["node"]
        for action in sim.actions
        if action.name in ("crash", "restart")
    }
    services = live_nodes(sim.world, TracedService)
    collectors = live_nodes(sim.world, TraceCollector)
    rings = [each.tracer.ring for each in services if each.tracer.ring]
    if any(
        ring.overwritten or ring.unreached or ring.processor.node.name in crashed
        for ring in rings
    ):
        return None
    trees = [
        tree
        for each in collectors
        if not (each.tail and each.name in crashed)
        for tree in stored(each)
    ]
    return missing_span(trees, ledgers(sim.world))


@invariant("No trace is stored for more than twice the retention period.")
def OldTracesExpire(sim: Simulation) -> str | None:
    """Allow for the delay between a span's end and its arrival at the collector."""
    for collector in live_nodes(sim.world, TraceCollector):
        for tree in stored(collector):
            age = collector.now - max(span.end for span in tree.spans.values()) / 1e6
            if age > 2 * collector.retention + MAX_EXPORT_DELAY:
                return f"{collector.name} stores a trace that is {age:.0f} s old"
    return None


@invariant("All services make the same sampling decision for a trace.")
def ConsistentSampling(sim: Simulation) -> str | None:
    """Compare the sampled flags of all finished spans."""
    return disagreement(ledgers(sim.world))


@invariant("No request waits for a collector.")
def ExportNeverBlocks(sim: Simulation) -> str | None:
    """Check latencies. This applies only to runs in which nothing else is slow."""
    late = [
        latency
        for each in live_nodes(sim.world, TracedCustomer)
        for latency in each.latency.values()
        if latency > MAX_LATENCY
    ]
    return f"a request has waited for {late[0]:.1f} s" if late else None


@invariant(
    "Buffers are bounded, and every span is buffered, sent or counted as dropped."
)
class DroppedSpansAreCounted:
    """Checks the counters of every exporter."""

    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> str | None:
        for service in live_nodes(self.world, TracedService):
            processor = service.tracer.processor
            buffered = processor.buffered
            if len(processor.waiting) > buffered:
                return f"{service.name} holds spans that it has not counted"
            if found := miscount(processor, buffered, processor.options.capacity):
                return f"{service.name} {found}"
        return None


def CriticalPathCoversRoot(
    find: Callable[[TraceTree], Sequence[PathSegment]], tree: TraceTree
) -> str | None:
    """The critical path is contiguous from the root's start to its end."""
    root = tree.roots[0]
    for before, after in pairwise(
        [PathSegment(root, 0, root.start), *find(tree), PathSegment(root, root.end, 0)]
    ):
        if before.end != after.start:
            return (
                f"a segment ends at {before.end}, but the next starts at {after.start}"
            )
    return None


def StoredSpansAreUnmodified(
    kind: type[SpanStore], spans: Sequence[SpanRecord]
) -> str | None:
    """The store returns exactly the spans that the services measured."""
    store = kind(MemoryDisk())
    store.add(spans)
    without_skew(TraceTree(store.spans(spans[0].trace_id)))
    other = [span for span in store.spans(spans[0].trace_id) if span not in spans]
    return f"the store has modified a span of {other[0].host}" if other else None


@invariant("A collector without tail sampling stores every span that it acknowledges.")
def AcknowledgedSpansAreStored(sim: Simulation) -> str | None:
    """Spans may have expired if the run or a clock step exceeds the retention."""
    steps = [each.args["seconds"] for each in sim.actions if each.name == "step_clock"]
    max_age = sim.now + sum(map(abs, steps))
    stores = {
        each.name: each.store
        for each in live_nodes(sim.world, TraceCollector)
        if each.tail is None and max_age < each.retention
    }
    sent = {event.index: event for event in sim.trace.only(Sent)}
    for reply in sent.values():
        if reply.node not in stores or reply.answers is None:
            continue
        request = sent[reply.answers].message
        if isinstance(request, SpanBatch) and isinstance(reply.message, TraceAck):
            for span in request.spans:
                found = stores[reply.node].spans(span.trace_id)
                if all(each.span_id != span.span_id for each in found):
                    return f"{reply.node} has lost a span from {span.service}"
    return None
