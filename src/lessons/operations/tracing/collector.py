"""The collector, which receives spans and applies tail sampling, and its client."""

from __future__ import annotations

from collections import Counter, OrderedDict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from math import inf

from lessons.node import (
    DiskFull,
    Node,
    Page,
    RetentionClock,
    RetryPolicy,
    RpcClient,
    Unavailable,
    batches,
    check_seconds,
    first_page,
    read_pages,
    rpc_handler,
)
from lessons.node.validation import check_int, require, seconds
from lessons.operations.tracing.exporter import collector_ring
from lessons.operations.tracing.record import (
    ReadTrace,
    SearchSpans,
    SpanBatch,
    SpanQuery,
    SpanRecord,
    TraceAck,
    violated_rule,
)
from lessons.operations.tracing.sampling import ProbabilitySampler, SamplingParameters
from lessons.operations.tracing.store import SpanStore, newest, recency
from lessons.operations.tracing.tree import TraceTree

HOUR = 3600.0
DISK_RETRY_DELAY = 1.0  # Seconds.
WEEK = 7 * 24 * 3600.0


@dataclass(frozen=True)
class TailPolicy:
    """The settings of tail sampling. A trace with a failed span is always kept.

    Attributes:
        wait: The seconds from a trace's first span to the decision.
        slow: A trace with a span of at least this many seconds is kept.
        rare: This many traces of each route (root service and name) are kept per hour.
        rate: The fraction of the other traces to keep.
        capacity: The limit on buffered spans, on cached decisions, and on routes.

    Raises:
        ValueError: A field is out of range.
    """

    wait: float = 30.0
    slow: float = 0.5
    rare: int = 1
    rate: float = 0.01
    capacity: int = 100_000

    def __post_init__(self) -> None:
        check_seconds("wait", self.wait)
        check_seconds("slow", self.slow)
        check_int("rare", self.rare)
        check_int("capacity", self.capacity, minimum=1)
        ProbabilitySampler(self.rate)


class TraceCollector(Node):
    """Stores spans and answers queries.

    Spans that are waiting for a tail-sampling decision are held in memory, so a crash
    loses them.

    Args:
        tail: The tail-sampling policy, or None to keep every span.
        retention: The seconds for which a trace is kept. A clock jump or an outage can
            prolong this time, but does not shorten it.

    Attributes:
        counts: How often each limit was reached.
    """

    def __init__(self, tail: TailPolicy | None = None, retention: float = WEEK) -> None:
        require(
            tail is None or isinstance(tail, TailPolicy),
            "tail",
            tail,
            "a TailPolicy, or None",
        )
        self.tail = tail
        self.retention = seconds("retention", retention)

    def start(self) -> None:
        """Open the store."""
        self.store = SpanStore(self.disk)
        self.buffered: OrderedDict[str, dict[str, SpanRecord]] = OrderedDict()
        # The decision cache: a kept trace's threshold, or None if it was dropped.
        self.decided: OrderedDict[str, int | None] = OrderedDict()
        self.routes: Counter[tuple[str, str]] = Counter()
        self.counts: Counter[str] = Counter()
        self.buffered_count = 0
        interval = min(HOUR, max(1.0, self.retention))
        self.retention_clock = RetentionClock(self, grace=self.retention)
        self.every(interval, self.expire_old)
        # Otherwise a collector that restarts every hour would never delete anything.
        self.expire_old()

    @rpc_handler
    def on_span_batch(self, service: str, batch: SpanBatch) -> TraceAck:
        """Accept spans. Duplicates are harmless, because each span has an ID."""
        spans = [span for span in batch.spans if not violated_rule(span)]
        self.counts["malformed"] += len(batch.spans) - len(spans)
        ready: dict[int | None, list[SpanRecord]] = {}  # By sampling threshold.
        for span in spans:
            if self.tail is None:
                ready.setdefault(0, []).append(span)
            elif self.is_late(span, self.tail):
                self.counts["late"] += 1
                ready.setdefault(self.decided[span.trace_id], []).append(span)
            elif self.buffered_count > self.tail.capacity:
                raise Unavailable("disk_full", "the buffer cannot be emptied")
            else:
                self.buffer(span, self.tail)
        stored = [self.keep(group, threshold) for threshold, group in ready.items()]
        if not all(stored):
            raise Unavailable("disk_full", "some spans could not be stored")
        return TraceAck()

    def is_late(self, span: SpanRecord, tail: TailPolicy) -> bool:
        """Return whether a span arrived after the decision on its trace."""
        trace_id = span.trace_id
        return trace_id not in self.buffered and self.was_decided(trace_id, tail)

    def buffer(self, span: SpanRecord, tail: TailPolicy) -> None:
        """Hold a span until the decision on its trace."""
        if span.trace_id not in self.buffered:
            self.buffered[span.trace_id] = {}
            self.after(tail.wait, self.flush_with_retries, span.trace_id, tail)
        spans = self.buffered[span.trace_id]
        if span.span_id not in spans:
            spans[span.span_id] = span
            self.buffered_count += 1
        if self.buffered_count > tail.capacity:
            self.counts["decided early"] += 1
            self.flush(next(iter(self.buffered)), tail)

    def was_decided(self, trace_id: str, tail: TailPolicy) -> bool:
        """Look for a decision in the cache, and then for a kept trace in the store."""
        if trace_id not in self.decided and (kept := self.store.spans(trace_id)):
            self._remember(trace_id, min(span.threshold for span in kept), tail)
        return trace_id in self.decided

    def flush_with_retries(self, trace_id: str, tail: TailPolicy) -> None:
        """Flush a trace, unless a full buffer has caused that to happen early."""
        if trace_id in self.buffered and not self.flush(trace_id, tail):
            self.after(DISK_RETRY_DELAY, self.flush_with_retries, trace_id, tail)

    def flush(self, trace_id: str, tail: TailPolicy) -> bool:
        """Store or drop a buffered trace. Return False if the disk is full.

        Its spans then stay in the buffer, because they have been acknowledged.
        """
        spans = list(self.buffered[trace_id].values())
        if trace_id not in self.decided:
            self.decide(trace_id, spans, tail)
        if not self.keep(spans, self.decided[trace_id]):
            return False
        del self.buffered[trace_id]
        self.buffered_count -= len(spans)
        return True

    def decide(self, trace_id: str, spans: list[SpanRecord], tail: TailPolicy) -> None:
        """Keep a failed, slow or rare trace with weight 1, and sample the others."""
        notable = any(
            span.status != "ok" or span.seconds >= tail.slow for span in spans
        )
        threshold: int | None = 0
        if not (self._is_rare(spans, tail) or notable):
            threshold = ProbabilitySampler(tail.rate)(SamplingParameters(trace_id))
        self._remember(trace_id, threshold, tail)

    def _is_rare(self, spans: list[SpanRecord], tail: TailPolicy) -> bool:
        route = next(
            ((span.service, span.name) for span in spans if not span.parent_id), None
        )
        if route is None:
            return False
        if route not in self.routes and len(self.routes) >= tail.capacity:
            self.counts["too many routes"] += 1
            return False
        self.routes[route] += 1
        return self.routes[route] <= tail.rare

    def _remember(self, trace_id: str, threshold: int | None, tail: TailPolicy) -> None:
        self.decided[trace_id] = threshold
        if len(self.decided) > tail.capacity:
            self.counts["decisions forgotten"] += 1
            self.decided.popitem(last=False)

    def keep(self, spans: Iterable[SpanRecord], threshold: int | None) -> bool:
        """Store spans unless ``threshold`` is None. Return False on a full disk."""
        if threshold is None:
            return True
        # The stricter of head and tail sampling determines the adjusted count.
        kept = [
            replace(span, threshold=max(span.threshold, threshold)) for span in spans
        ]
        # Detect a backward jump, whose correction would make these spans look old.
        self.retention_clock.lag()
        try:
            self.store.add(kept, received=round(self.now * 1e6))
        except DiskFull:
            self.counts["disk full"] += len(kept)
            return False
        return True

    def expire_old(self) -> None:
        """Delete the traces that are past retention, and reset the route counts."""
        self.routes.clear()
        cutoff = self.retention_clock.now - self.retention
        try:
            self.store.expire(round(cutoff * 1e6))
        except DiskFull:
            self.counts["expiry failed"] += 1

    @rpc_handler
    def on_read_trace(self, reader: str, request: ReadTrace) -> Page[SpanRecord]:
        """Return a page of a trace's stored and buffered spans, in order of ID."""
        spans = {span.span_id: span for span in self.store.spans(request.trace_id)}
        spans |= self.buffered.get(request.trace_id, {})
        remaining = (spans[id] for id in sorted(spans) if id > (request.cursor or ""))
        return first_page(remaining, lambda span: span.span_id)

    @rpc_handler
    def on_search_spans(self, reader: str, request: SearchSpans) -> Page[SpanRecord]:
        """Return a page of the stored and buffered spans that match a query."""
        query = request.query
        found = list(self.store.find(query))
        for spans in self.buffered.values():
            found += filter(query.matches, spans.values())
        remaining = (
            span
            for span in newest(found, query.limit)
            if request.cursor is None or recency(span) < request.cursor
        )
        return first_page(remaining, recency)


class TraceClient:
    """Reads and writes the traces of a group of collectors.

    Its methods raise RpcError if a collector that they need is unavailable, because
    a partial result would be misleading.

    Args:
        node: The node that makes the calls.
        collectors: The names of all collectors.
        timeout: The seconds to wait for each of up to three attempts.
    """

    def __init__(
        self, node: Node, collectors: Sequence[str], timeout: float = 1.0
    ) -> None:
        self.owners = collector_ring(collectors)
        policy = RetryPolicy(timeout, deadline=inf, max_attempts=3)
        self.clients = {name: RpcClient(node, name, policy) for name in collectors}

    async def write(self, spans: Iterable[SpanRecord]) -> None:
        """Send finished spans, such as another tracer's, to their collectors.

        Raises:
            ValueError: A span is malformed. None has been sent.
        """
        by_owner: dict[str, list[SpanRecord]] = {}
        for span in spans:
            rule = violated_rule(span)
            require(not rule, "span", span, f"one with {rule}")
            by_owner.setdefault(self.owners.owner(span.trace_id), []).append(span)
        for owner, records in by_owner.items():
            for batch in batches(records):
                await self.clients[owner].call(SpanBatch(batch))

    async def trace(self, trace_id: str) -> TraceTree | None:
        """Return the spans of a trace that have arrived, or None if there are none."""
        rpc = self.clients[self.owners.owner(trace_id)]
        spans = await read_pages(lambda cursor: rpc.call(ReadTrace(trace_id, cursor)))
        return TraceTree(spans) if spans else None

    async def find(self, query: SpanQuery) -> tuple[SpanRecord, ...]:
        """Return one matching span per trace, newest first.

        Raises:
            ValueError: The query is invalid.
            Rejected: The query would read too many spans.
        """
        query.check()

        async def search(rpc: RpcClient) -> list[SpanRecord]:
            return await read_pages(lambda cursor: rpc.call(SearchSpans(query, cursor)))

        found = []
        for rpc in self.clients.values():
            found += await search(rpc)
        return newest(found, query.limit)
