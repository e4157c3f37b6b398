"""The metadata service: an ordered map with range scans and compare-and-set.

It runs on a single node, or on the replicated key-value store.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Protocol, TypeVar

from lessons.agreement import replicated_kv as kv
from lessons.node import (
    DiskFull,
    MessageTooLarge,
    Node,
    OutcomeUnknown,
    Rejected,
    Request,
    first_page,
    message,
    rpc_handler,
)
from lessons.storage.object_store.errors import UNAVAILABLE, ObjectError
from lessons.storage.object_store.retry import call_with_retry
from lessons.storage.storage_engine import Engine, WriteBatch

T = TypeVar("T")
PAGE = 100  # Rows in one reply.
MAX_RECORD = 500_000  # Characters in one value.


@message
class MetadataRows:
    """Keys and values in order, and whether the range has ``more``."""

    rows: tuple[tuple[str, str], ...]
    more: bool


@message
class ScanMetadata(Request[MetadataRows]):
    """Read the first rows from ``start`` up to, but excluding, ``end``."""

    idempotent = True
    start: str
    end: str


@message
class CommitOutcome:
    """Whether the writes were applied, or were refused because the disk is ``full``."""

    done: bool
    full: bool = False


@message
class CommitMetadata(Request[CommitOutcome]):
    """Apply all ``writes`` if every key has its ``expected`` value. None is absent."""

    idempotent = True
    expected: tuple[tuple[str, str | None], ...]
    writes: tuple[tuple[str, str | None], ...]


def raw(text: str) -> bytes:
    """Encode a key, preserving order. A range's end may be a lone surrogate."""
    return text.encode(errors="surrogatepass")


class MetadataServer(Node):
    """The metadata service on a single node, backed by the storage engine."""

    def start(self) -> None:
        self.engine = Engine(self.disk)

    @rpc_handler
    def on_scan_metadata(self, sender: str, scan: ScanMetadata) -> MetadataRows:
        """Return one page of a range."""
        stored = self.engine.scan(raw(scan.start), raw(scan.end))
        rows = ((key.decode(), value.decode()) for key, value in stored)
        page = first_page(rows, lambda row: row[0], max_items=PAGE)
        return MetadataRows(page.items, more=page.cursor is not None)

    @rpc_handler
    def on_commit_metadata(self, sender: str, commit: CommitMetadata) -> CommitOutcome:
        """Compare the expected values, then write one durable batch."""
        for key, expected in commit.expected:
            encoded = None if expected is None else raw(expected)
            if self.engine.get(raw(key)) != encoded:
                return CommitOutcome(done=False)
        batch = WriteBatch()
        for key, value in commit.writes:
            if value is None:
                batch.delete(raw(key))
            else:
                batch.put(key.encode(), value.encode())
        try:
            self.engine.write(batch)
        except DiskFull:
            return CommitOutcome(done=False, full=True)
        return CommitOutcome(done=True)


class MetadataService(Protocol):
    """A linearizable metadata store. Calls raise ObjectError if it is unavailable."""

    async def scan(self, start: str, end: str) -> MetadataRows:
        """Return the first rows from ``start`` up to, but excluding, ``end``."""

    async def commit(self, commit: CommitMetadata) -> bool:
        """Return whether the comparisons held and the writes were applied.

        The comparisons also fail if a duplicate of this commit has been applied.
        """


class SingleNodeMetadata:
    """A ``MetadataService`` on one ``MetadataServer``. The timeout is in seconds."""

    def __init__(self, node: Node, server: str, timeout: float) -> None:
        self.node = node
        self.server = server
        self.timeout = timeout

    async def scan(self, start: str, end: str) -> MetadataRows:
        return await self._call(ScanMetadata(start, end))

    async def commit(self, commit: CommitMetadata) -> bool:
        try:
            reply = await self._call(commit)
        except MessageTooLarge:
            raise ObjectError("EntityTooLarge", "the metadata is too large") from None
        if reply.full:
            raise ObjectError(UNAVAILABLE, "the metadata server's disk is full")
        return reply.done

    async def _call(self, request: Request[T]) -> T:
        reply = await call_with_retry(self.node, self.server, request, self.timeout)
        if reply is None:
            raise ObjectError(UNAVAILABLE, "the metadata server does not reply")
        return reply


class ReplicatedMetadata:
    """A ``MetadataService`` on the replicated key-value store.

    That store's limits apply: 512 characters for a key, including the bucket, and
    65,536 for a record.
    """

    def __init__(self, client: kv.KVClient) -> None:
        self.client = client

    async def scan(self, start: str, end: str) -> MetadataRows:
        with _translated():
            found = await self.client.read(kv.Get(start, end, PAGE))
        return MetadataRows(
            tuple((record.key, record.value) for record in found.records), found.more
        )

    async def commit(self, commit: CommitMetadata) -> bool:
        with _translated():
            compares = tuple(
                kv.Compare(key, "value", "=", value) for key, value in commit.expected
            )
            steps = tuple(
                kv.Delete(key) if value is None else kv.Put(key, value)
                for key, value in commit.writes
            )
            return bool((await self.client.write(kv.Txn(compares, steps))).succeeded)


@contextmanager
def _translated() -> Iterator[None]:
    try:
        yield
    except kv.BadCommand as error:
        raise ObjectError(
            "InvalidRequest", f"the metadata service refuses: {error}"
        ) from None
    except (Rejected, OutcomeUnknown) as error:
        raise ObjectError(UNAVAILABLE, str(error)) from None
