"""Search requests, their three phases, and their results."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any, cast

from lessons.node import check_int, message
from lessons.node.validation import LARGEST, in_range, require
from lessons.storage.search.index.documents import Document
from lessons.storage.search.index.schema import SCALARS, IndexSchema
from lessons.storage.search.query.filters import (
    FuzzyQuery,
    GeoDistanceQuery,
    PrefixQuery,
    TermRangeQuery,
    WildcardQuery,
)
from lessons.storage.search.query.queries import (
    MAX_CLAUSES,
    BooleanQuery,
    BoostQuery,
    FunctionScoreQuery,
    KnnQuery,
    MatchAllQuery,
    MatchNoneQuery,
    MatchQuery,
    PhraseQuery,
    SearchQuery,
    TermQuery,
)
from lessons.storage.search.query.query_parser import parse
from lessons.storage.search.query.scoring import CollectionStatistics
from lessons.storage.search.validation import check_flags

MAX_WINDOW = 10_000
# An ascending sort key, followed by the document id to break ties.
Rank = tuple[tuple[Any, ...], str]
# The lines of a tree, each as (depth, description, value).
Explanation = tuple[tuple[int, str, float], ...]
AnyQuery = (
    BooleanQuery
    | BoostQuery
    | FunctionScoreQuery
    | FuzzyQuery
    | GeoDistanceQuery
    | MatchAllQuery
    | MatchNoneQuery
    | MatchQuery
    | KnnQuery
    | PhraseQuery
    | PrefixQuery
    | TermQuery
    | TermRangeQuery
    | WildcardQuery
)


@message
class SearchRequest:
    """A query with options for paging, sorting and facets.

    Attributes:
        query: The query.
        size: The number of hits to return.
        offset: The number of hits to skip.
        after: Return only hits after this rank, for deep pagination.
        sort: A field to sort by instead of the score.
        descending: Whether to reverse the order of that field.
        facet: A field whose most frequent values among all matches are counted.
        facet_size: The number of those values.
        highlight: Whether to mark the matching words in each hit.
        explain: Whether to explain each score.
    """

    query: AnyQuery
    size: int = 10
    offset: int = 0
    after: Rank | None = None
    sort: str = ""
    descending: bool = False
    facet: str = ""
    facet_size: int = 10
    highlight: bool = False
    explain: bool = False

    @classmethod
    def of(cls, schema: IndexSchema, query: Any, **options: Any) -> SearchRequest:
        """Build and validate a request from a query object or a query string."""
        request = cls(
            cast(AnyQuery, parse(query, schema) if isinstance(query, str) else query),
            **options,
        )
        request.check(schema)
        return request

    def check(self, schema: IndexSchema) -> None:
        """Raise ValueError unless the request matches the schema and the limits."""
        require(
            isinstance(self.query, SearchQuery),
            "query",
            self.query,
            "a query object or a query string",
        )
        clauses = 0
        for query in self.query.walk():
            query.check(schema)
            clauses += 0 if query.clauses() else max(1, len(query.terms(schema)))
            check_int("the number of clauses", clauses, 0, MAX_CLAUSES)
        check_int("size", self.size, 0, 2**31)
        check_int("offset", self.offset, 0, 2**31)
        window = self.offset + self.size
        require(
            window <= MAX_WINDOW,
            "offset + size",
            window,
            f"at most {MAX_WINDOW:,}; use after= for deeper pages",
        )
        check_int("facet_size", self.facet_size, 1, 1000)
        check_flags(
            descending=self.descending, highlight=self.highlight, explain=self.explain
        )
        require(
            self.after is None or _is_rank(self.after),
            "after",
            self.after,
            "the rank of a hit",
        )
        for name in (self.sort, self.facet):
            if name != "":
                schema.field(name, SCALARS, "doc_values")


def _is_rank(value: object) -> bool:
    match value:
        case tuple((tuple(numbers), str())):
            return all(in_range(number, -LARGEST, LARGEST) for number in numbers)
    return False


@message
class StatisticsPhase:
    """Phase 1: asks a shard for its statistics on the query's terms."""

    request: SearchRequest


@message
class QueryPhase:
    """Phase 2: asks for the top ``hits`` and facet ``values`` of one shard."""

    request: SearchRequest
    statistics: CollectionStatistics
    hits: int
    values: int


@message
class TopDocs:
    """The reply to phase 2: a shard's top ranks and scores, and its facet counts.

    No facet value that is missing from ``counts`` occurs more than ``omitted`` times.
    """

    total: int
    max_score: float
    ranks: tuple[tuple[Rank, float], ...]
    counts: tuple[tuple[Any, int], ...]
    omitted: int
    timed_out: bool


@message
class FetchPhase:
    """Phase 3: asks a shard for its documents on the final page, if any."""

    request: SearchRequest
    statistics: CollectionStatistics
    ranks: tuple[tuple[Rank, float], ...]


@message
class SearchHit:
    """A matching document. ``highlights`` holds (field, escaped HTML) pairs."""

    id: str
    score: float
    rank: Rank
    version: int
    source: str
    highlights: tuple[tuple[str, str], ...]
    explanation: Explanation

    @property
    def document(self) -> Document:
        """The stored fields."""
        document: Document = json.loads(self.source)
        return document


@message
class FetchedHits:
    """The reply to phase 3."""

    hits: tuple[SearchHit, ...]


Phase = StatisticsPhase | QueryPhase | FetchPhase


@dataclass(frozen=True)
class Hits:
    """One page of search results.

    Attributes:
        hits: The hits on this page.
        total: The number of matching documents.
        max_score: The highest score of any match.
        facet: The most frequent values of the facet field, with their counts.
        facet_error: The most by which a count can be too low, or by which an omitted
            value's count can exceed the last one.
        failed: The shards that did not reply or ran out of time.
        took: The duration of a distributed search, in seconds.
        context: Identifies the searchers, if they were kept open.
    """

    hits: tuple[SearchHit, ...]
    total: int
    max_score: float
    facet: tuple[tuple[Any, int], ...]
    facet_error: int
    failed: tuple[int, ...]
    took: float = 0.0
    context: int = 0

    @property
    def ids(self) -> tuple[str, ...]:
        """The ids of the hits, in order."""
        return tuple(hit.id for hit in self.hits)

    @property
    def partial(self) -> bool:
        """Whether a shard failed, so that hits may be missing and scores inexact."""
        return bool(self.failed)
