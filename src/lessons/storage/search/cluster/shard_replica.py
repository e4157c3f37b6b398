"""One replica of a shard: its writer, open searchers and statistics."""

from __future__ import annotations

from typing import Any

from lessons.node import MAX_MESSAGE_SIZE, DiskFull, Node, encoded_size
from lessons.node.validation import require
from lessons.replication.cache import Cache
from lessons.storage.search.cluster.messages import (
    ReplicaUsage,
    SearchShard,
    WriteDocument,
)
from lessons.storage.search.index.writer import IndexWriter
from lessons.storage.search.query.requests import FetchPhase, StatisticsPhase
from lessons.storage.search.query.searcher import Searcher

# In bytes. The client sends some of the ranks back, together with the request.
MAX_ANSWER = MAX_MESSAGE_SIZE // 2
EPOCH = 10**12  # versions in an epoch
Stamp = tuple[int, int]


def version_of(stamp: Stamp) -> int:
    """Combine an epoch and a sequence number into one integer with the same order."""
    return stamp[0] * EPOCH + stamp[1]


class SearchReplica:
    """The replica of the shard ``name`` on the disk of ``node``."""

    def __init__(self, node: Node, name: str, cache: Cache) -> None:
        self.node = node
        self.name = name
        self.writer = IndexWriter(node.disk, name=name, cache=cache)
        # The open searchers, each with the start time of its last search.
        self.contexts: dict[int, tuple[Searcher, float]] = {}
        self.opened = node.monotonic
        self.writes = 0
        self.searches = 0
        self.seconds = 0.0

    def changes_after(self, version: int) -> tuple[tuple[Stamp, WriteDocument], ...]:
        """Return the logged operations after ``version``, as changes to replicate."""
        later = (each for each in self.writer.history if each.version > version)
        return tuple(
            (divmod(each.version, EPOCH), WriteDocument(self.writer.schema, *each[1:]))
            for each in later
        )

    def search(self, ask: SearchShard) -> Any:
        """Run a search phase, or return None if its searcher no longer exists.

        Opening a new searcher instead would mix results from two snapshots.
        """
        now = self.node.monotonic
        if ask.open and ask.context not in self.contexts:
            unsaved = None
            try:
                self.writer.configure(ask.schema)
            except DiskFull:
                unsaved = ask.schema
            self.contexts[ask.context] = self.writer.searcher(unsaved), now
        if ask.context not in self.contexts:
            return None
        searcher, began = self.contexts[ask.context]
        ask.phase.request.check(searcher.schema)
        answer = searcher.answer(
            ask.phase, lambda: self.node.monotonic > now + ask.timeout
        )
        if isinstance(ask.phase, StatisticsPhase):
            self.contexts[ask.context] = searcher, now
        elif isinstance(ask.phase, FetchPhase):
            self.searches = self.searches + 1
            self.seconds = self.seconds + self.node.monotonic - began
        if ask.close:
            self.contexts.pop(ask.context)[0].close()
        size = encoded_size(answer)
        require(
            size <= MAX_ANSWER,
            "the size of a shard's answer",
            size,
            f"at most {MAX_ANSWER:,}; ask for fewer hits",
        )
        return answer

    def tick(self, keep_alive: float) -> None:
        """Close searchers unused for ``keep_alive`` seconds, and run the writer."""
        now = self.node.monotonic
        for context in [
            context
            for context, (_, used) in self.contexts.items()
            if now - used > keep_alive
        ]:
            self.contexts.pop(context)[0].close()
        self.writer.tick(now)

    def usage(self) -> ReplicaUsage:
        """Return the statistics. The size counts segments and logged documents."""
        writer = self.writer
        age = max(1.0, self.node.monotonic - self.opened)
        # ``last`` may only mark the start of an epoch, which is filtered out below.
        versions = {
            writer.last,
            *(each.version for each in writer.history),
        }
        return ReplicaUsage(
            shard=self.name,
            documents=len(writer.versions),
            size=sum(each.segment.size for each in writer.readers)
            + sum(len(each.source or "") for each in writer.history),
            segments=len(writer.readers),
            writes=self.writes / age,
            searches=self.searches / age,
            latency=self.seconds / max(1, self.searches),
            recent=tuple(
                sorted(version for version in versions if version % EPOCH)[-100:]
            ),
            last=writer.last,
        )
