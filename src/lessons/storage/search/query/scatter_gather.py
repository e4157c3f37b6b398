"""Scatter-gather search in three phases: statistics, query and fetch."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Coroutine, Generator, Sequence
from dataclasses import replace
from typing import Any, cast

from lessons.node import Node
from lessons.node.validation import require
from lessons.partitioning.hash_ring import blake
from lessons.storage.search.query.queries import SearchQuery
from lessons.storage.search.query.requests import (
    FetchedHits,
    FetchPhase,
    Hits,
    Phase,
    QueryPhase,
    SearchRequest,
    StatisticsPhase,
    TopDocs,
)
from lessons.storage.search.query.scoring import CollectionStatistics
from lessons.storage.search.query.searcher import Searcher, most_frequent

Rounds = Generator[dict[int, Phase], dict[int, Any], Hits]


def route(id: str, shards: int) -> int:
    """Return the number of the shard that stores a document."""
    return blake(id) % shards


class ScatterGather:
    """Coordinates one validated request, like Elasticsearch's DFS query then fetch."""

    def __init__(self, request: SearchRequest, shards: int) -> None:
        self.request = request
        self.shards = range(shards)

    def rounds(self) -> Rounds:
        """Yield each phase's requests by shard, and receive the replies.

        A shard that does not reply is left out of the later phases.
        """
        request = self.request
        local = yield {shard: StatisticsPhase(request) for shard in self.shards}
        statistics = self.statistics(local)
        tops = yield {
            shard: QueryPhase(request, statistics[shard], *self.depth())
            for shard in local
        }
        ranking = sorted(
            (ranked, shard) for shard, top in tops.items() for ranked in top.ranks
        )
        page = ranking[request.offset : request.offset + request.size]
        winners = {
            shard: tuple(ranked for ranked, home in page if home == shard)
            for shard in tops
        }
        fetched = yield {
            shard: FetchPhase(request, statistics[shard], winners[shard])
            for shard in tops
        }
        return self.result(tops, fetched)

    def statistics(
        self, local: dict[int, CollectionStatistics]
    ) -> dict[int, CollectionStatistics]:
        """Return the statistics for each shard to score with: the global sums."""
        return dict.fromkeys(local, CollectionStatistics.total(local.values()))

    def depth(self) -> tuple[int, int]:
        """Return how many hits and facet values to request from each shard."""
        return (
            self.request.offset + self.request.size,
            self.request.facet_size * 3 // 2 + 10,
        )

    def result(self, tops: dict[int, TopDocs], fetched: dict[int, FetchedHits]) -> Hits:
        """Merge the shards' replies into one result."""
        counts = sum(
            (Counter(dict(top.counts)) for top in tops.values()), Counter[Any]()
        )
        return Hits(
            hits=tuple(
                sorted(
                    (hit for each in fetched.values() for hit in each.hits),
                    key=lambda hit: hit.rank,
                )
            ),
            total=sum(top.total for top in tops.values()),
            max_score=max((top.max_score for top in tops.values()), default=0.0),
            facet=most_frequent(counts, self.request.facet_size),
            facet_error=sum(top.omitted for top in tops.values()),
            failed=tuple(
                shard
                for shard in self.shards
                if shard not in fetched or tops[shard].timed_out
            ),
        )

    @classmethod
    def search(
        cls, searchers: Sequence[Searcher], query: SearchQuery | str, **options: Any
    ) -> Hits:
        """Search local shards, given one searcher for each.

        Args:
            searchers: The open searchers.
            query: A query object or a query string.
            **options: Fields of ``SearchRequest``, such as ``size`` and ``offset``.

        Raises:
            ValueError: The query or an option is invalid.
        """
        listed = isinstance(searchers, Sequence) and all(
            isinstance(each, Searcher) for each in searchers
        )
        require(
            listed and searchers,
            "searchers",
            searchers,
            "a list of at least one Searcher",
        )
        require(
            len(set(searchers)) == len(searchers),
            "searchers",
            searchers,
            "one for each shard, none twice",
        )
        rounds = cls(
            SearchRequest.of(searchers[0].schema, query, **options), len(searchers)
        ).rounds()
        requests = next(rounds)
        try:
            while True:
                requests = rounds.send(
                    {
                        shard: searchers[shard].answer(phase)
                        for shard, phase in requests.items()
                    }
                )
        except StopIteration as end:
            return cast(Hits, end.value)

    async def run(
        self, node: Node, ask: Callable[[int, Phase], Coroutine[Any, Any, Any]]
    ) -> Hits:
        """Search remote shards in parallel. ``ask`` returns a reply, or None."""
        rounds = self.rounds()
        began = node.monotonic
        requests = next(rounds)
        try:
            while True:
                tasks = {
                    shard: node.spawn(ask(shard, phase))
                    for shard, phase in requests.items()
                }
                requests = rounds.send(
                    {
                        shard: answer
                        for shard, task in tasks.items()
                        if (answer := await task)
                    }
                )
        except StopIteration as end:
            return replace(cast(Hits, end.value), took=node.monotonic - began)


search = ScatterGather.search
