"""A replica, which syncs before it acknowledges and runs anti-entropy."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from hashlib import blake2b
from typing import ClassVar, TypeVar

from lessons.node import (
    DiskFull,
    Node,
    OutcomeUnknown,
    Page,
    Rejected,
    Request,
    RetentionClock,
    RetryPolicy,
    RpcClient,
    Unavailable,
    batches,
    check_int,
    check_seconds,
    first_page,
    require,
    rpc_handler,
)
from lessons.node.compact_json import compact
from lessons.storage.time_series.cluster.messages import (
    FetchSamples,
    FindSeries,
    MetadataEntry,
    MetadataFound,
    ReadMetadata,
    RepairSamples,
    SamplesFound,
    SamplesStored,
    SeriesDiffer,
    SeriesDigests,
    UpdateMetadata,
    WriteSamples,
    from_wire,
    parse_key,
    to_wire,
)
from lessons.storage.time_series.cluster.metadata import (
    ClusterMetadata,
    DeletedTimes,
    entry_key,
)
from lessons.storage.time_series.cluster.paging import fetch_page
from lessons.storage.time_series.cluster.placement import SeriesPlacement
from lessons.storage.time_series.engine.catalog import DEFAULT, RetentionPolicy
from lessons.storage.time_series.engine.options import SeriesOptions
from lessons.storage.time_series.errors import BadQuery, DeletedRange, SampleRefused
from lessons.storage.time_series.model.labels import Labels, from_key, key_of
from lessons.storage.time_series.promql.parser import matchers_of
from lessons.storage.time_series.store import Batch, SeriesStore

T = TypeVar("T")
MAX_DIGESTS = 32  # per message
#: A repair is not retried, because the next round of anti-entropy repeats it.
REPAIR_POLICY = RetryPolicy(timeout=1.0, max_attempts=1)


class SeriesServer(Node):
    """One server of a leaderless cluster.

    Args:
        servers: The names of all servers.
        replication_factor: As for ``SeriesPlacement``, and the same on every node.
        by: As for ``SeriesPlacement``, and the same on every node.
        options: The settings of the local store.
        retention: The default policy, until a client sets another.
        period: Seconds between rounds of anti-entropy.
    """

    store_class: ClassVar[type[SeriesStore]] = SeriesStore
    #: Seconds for which retention ignores an outage or a forward jump of the clock.
    clock_grace: ClassVar[float] = 7 * 86_400.0

    def __init__(
        self,
        servers: Sequence[str],
        replication_factor: int = 3,
        by: str = "",
        options: SeriesOptions | None = None,
        retention: RetentionPolicy | None = None,
        period: float = 60.0,
    ) -> None:
        check_seconds("period", period, minimum=0.001)
        require(
            isinstance(options, SeriesOptions | None),
            "options",
            options,
            "SeriesOptions",
        )
        require(
            isinstance(retention, RetentionPolicy | None),
            "retention",
            retention,
            "a RetentionPolicy",
        )
        self.placement = SeriesPlacement(servers, replication_factor, by)
        self.options = options
        self.retention = retention
        self.period = period

    def start(self) -> None:
        """Recover the store, and start anti-entropy."""
        self.store = self.store_class(self.disk, self.options)
        self.retention_clock = RetentionClock(self, grace=self.clock_grace)
        self.metadata = ClusterMetadata(self.store)
        # The metadata that each peer has acknowledged.
        self.shared_metadata: dict[str, set[MetadataEntry]] = {}
        self.spawn(self.anti_entropy())

    def advance(self) -> None:
        """Advance the store's clock. A full disk only postpones compaction."""
        try:
            if self.retention and not self.metadata.retention(""):
                self.store.catalog.set_policy(DEFAULT, self.retention)
            self.store.advance(self.now, self.retention_clock.lag())
        except DiskFull as error:
            self.note(f"compaction is postponed: {error}")

    @contextmanager
    def serving(self) -> Iterator[None]:
        """Advance the clock, and use the names of the store's errors as error codes."""
        self.advance()
        try:
            yield
        except (SampleRefused, BadQuery) as error:
            raise Rejected(type(error).__name__, str(error)) from error

    # Clients' requests

    @rpc_handler
    def on_write_samples(self, sender: str, request: WriteSamples) -> SamplesStored:
        """Log the samples and sync once, and only then acknowledge them."""
        with self.serving():
            batch = self.owned(from_wire(request.series))
            if self.without_deleted(batch) != batch:
                raise DeletedRange("a sample lies in a deleted time range")
            self.store.ingest(batch)
            self.store.sync()
            return SamplesStored()

    def owned(self, batch: Batch) -> Batch:
        """Return the batch, or raise ValueError if a series belongs elsewhere."""
        for labels in batch:
            is_replica = self.name in self.placement.replicas(labels)
            require(is_replica, "the series", labels, f"placed on {self.name}")
        return batch

    def without_deleted(self, batch: Batch) -> Batch:
        """Return the samples of a batch that no deletion covers."""
        deletions = self.metadata.deletions()
        return {
            labels: DeletedTimes(deletions, labels).remove_from(samples)
            for labels, samples in batch.items()
        }

    @rpc_handler
    def on_fetch_samples(self, sender: str, request: FetchSamples) -> SamplesFound:
        """Return raw data, because the client must merge replicas before evaluating."""
        with self.serving():
            page = fetch_page(self.store, request)
            return SamplesFound(
                page.items, page.cursor, bool(self.metadata.deletions())
            )

    @rpc_handler
    def on_find_series(self, sender: str, request: FindSeries) -> Page[Labels]:
        """Return a page of the series that match a selector, using only the index."""
        with self.serving():
            matchers = matchers_of(request.selector)
            found = self.store.find(matchers, request.start, request.end)
            remaining = (labels for labels in found if labels > request.cursor)
            return first_page(remaining, lambda labels: labels)

    @rpc_handler
    def on_update_metadata(self, sender: str, request: UpdateMetadata) -> SamplesStored:
        """Durably merge deletions and retention settings."""
        with self.serving():
            for entry in request.entries:
                self.metadata.merge(entry, request.repair)
            self.store.sync()
            return SamplesStored()

    @rpc_handler
    def on_read_metadata(self, sender: str, request: ReadMetadata) -> MetadataFound:
        """Return a page of deletions and retention settings."""
        cursor = request.cursor
        later = (
            entry
            for entry in self.metadata.entries()
            if cursor is None or entry_key(entry) > cursor
        )
        page = first_page(later, entry_key)
        return MetadataFound(page.items, page.cursor)

    # Anti-entropy

    async def anti_entropy(self) -> None:
        """Repair one time range per period, going back from the newest."""
        while True:
            ranges = [(start, end - 1) for start, end, _ in self.store.partitions()]
            for time_range in [*reversed(ranges), None]:
                for peer in self.placement.servers:
                    # An unreachable peer is tried again in the next round.
                    with suppress(OutcomeUnknown):
                        if peer != self.name:
                            await self.share_metadata(peer)
                            if time_range:
                                await self.repair(peer, *time_range)
                await self.sleep(self.period)
                self.advance()  # Retention must continue when no requests arrive.

    async def share_metadata(self, peer: str) -> None:
        """Send a peer the metadata entries that it has not acknowledged yet."""
        shared = self.shared_metadata.setdefault(peer, set())
        for entry in self.metadata.entries():
            if entry in shared:
                continue
            reply = await self.call_peer(peer, UpdateMetadata((entry,), repair=True))
            if reply is not None:
                shared.add(entry)

    async def repair(self, peer: str, start: int, end: int) -> None:
        """Compare digests with a peer, and send it the series that differ."""
        digests = (
            (key_of(labels), self.digest(labels, start, end))
            for labels in self.store.find((), start, end)
            if peer in self.placement.replicas(labels)
        )
        for page in batches(digests, MAX_DIGESTS):
            reply = await self.call_peer(peer, SeriesDigests(page, start, end))
            for labels in map(from_key, reply.keys if reply else ()):
                for part in to_wire({labels: self.store.retained(labels, start, end)}):
                    await self.call_peer(peer, RepairSamples((part,)))

    async def call_peer(self, peer: str, request: Request[T]) -> T | None:
        """Return a peer's reply, or None if it rejects this one request."""
        try:
            return await RpcClient(self, peer, REPAIR_POLICY).call(request)
        except (Rejected, Unavailable) as error:
            self.note(f"{peer} rejects a repair: {error}")
            return None

    def digest(self, labels: Labels, start: int, end: int) -> bytes:
        """Hash the samples of a series in a time range, however they are stored."""
        samples = self.store.retained(labels, start, end)
        return blake2b(compact(samples).encode(), digest_size=8).digest()

    @rpc_handler
    def on_series_digests(self, sender: str, request: SeriesDigests) -> SeriesDiffer:
        """Report which series differ."""
        with self.serving():
            check_int("the number of digests", len(request.digests), 0, MAX_DIGESTS)
            keys = (
                key
                for key, digest in request.digests
                if digest != self.digest(parse_key(key), request.start, request.end)
            )
            return SeriesDiffer(tuple(keys))

    @rpc_handler
    def on_repair_samples(self, sender: str, request: RepairSamples) -> SamplesStored:
        """Merge a peer's samples, except for any that have been deleted."""
        with self.serving():
            batch = self.without_deleted(self.owned(from_wire(request.series)))
            for labels, samples in batch.items():
                self.store.merge(labels, samples)
            self.store.sync()
            return SamplesStored()
