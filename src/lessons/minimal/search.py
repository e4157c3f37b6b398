"""A search engine: an inverted index, BM25, immutable segments and scatter-gather.

Segments are kept in memory, and are rebuilt from the log after a crash.
``lessons.storage.search`` adds stemming, phrases, a query parser, segment files, log
truncation, networking and replication.
"""

import heapq
import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import reduce
from math import fsum, log
from typing import NamedTuple
from zlib import crc32

from lessons.node import Disk

STOP_WORDS = frozenset({"a", "an", "and", "in", "of", "the", "to"})


def analyze(text: str) -> list[str]:
    """Split a text into lower-case terms, leaving out the stop words."""
    words = re.findall(r"\w+", text.lower())
    return [word for word in words if word not in STOP_WORDS]


def intersect(left: list[int], right: list[int]) -> list[int]:
    """Return the ids that occur in both of two sorted lists."""
    both = []
    i = j = 0
    while i < len(left) and j < len(right):
        # The cursor that is behind skips ahead by binary search.
        if left[i] < right[j]:
            i = bisect_left(left, right[j], i)
        elif right[j] < left[i]:
            j = bisect_left(right, left[i], j)
        else:
            both.append(left[i])
            i += 1
            j += 1
    return both


class InvertedIndex:
    """An index of some texts, given by id. It never changes once it is built."""

    def __init__(self, texts: Mapping[int, str]) -> None:
        self.texts = dict(texts)
        self.postings: dict[str, list[int]] = {}
        self.frequencies: Counter[tuple[str, int]] = Counter()  # By (term, id).
        self.lengths: dict[int, int] = {}
        for id in sorted(texts):  # This order keeps every posting list sorted.
            terms = analyze(texts[id])
            self.lengths[id] = len(terms)
            for term, frequency in Counter(terms).items():
                self.postings.setdefault(term, []).append(id)
                self.frequencies[term, id] = frequency

    def matches(self, terms: list[str], require_all: bool) -> list[int]:
        """Return the ids of the documents with all of the terms, or with any."""
        lists = [self.postings.get(term, []) for term in terms]
        if require_all and lists:
            # An intersection is no longer than its shortest list, so start there.
            return reduce(intersect, sorted(lists, key=len))
        return sorted({id for ids in lists for id in ids})


@dataclass(frozen=True)
class Statistics:
    """The collection statistics that BM25 needs. Those of disjoint parts add up."""

    documents: int = 0
    total_length: int = 0
    document_frequency: Counter[str] = field(default_factory=Counter)

    def __add__(self, other: "Statistics") -> "Statistics":
        return Statistics(
            self.documents + other.documents,
            self.total_length + other.total_length,
            self.document_frequency + other.document_frequency,
        )


def count(index: InvertedIndex, ids: set[int], terms: list[str]) -> Statistics:
    """Return the statistics of the given documents of an index, for these terms."""
    frequencies = {
        term: len(ids.intersection(index.postings.get(term, []))) for term in terms
    }
    total_length = sum(index.lengths[id] for id in ids)
    return Statistics(len(ids), total_length, Counter(frequencies))


K1 = 1.2  # The larger it is, the more slowly repetitions of a term saturate.
B = 0.75  # How much the length of a document matters, from 0 to 1.


def bm25(index: InvertedIndex, id: int, terms: list[str], stats: Statistics) -> float:
    """Score a document that contains at least one of the terms."""
    average_length = stats.total_length / stats.documents
    norm = 1 - B + B * index.lengths[id] / average_length
    parts = []
    for term in terms:
        n = stats.document_frequency[term]
        idf = log(1 + (stats.documents - n + 0.5) / (n + 0.5))
        f = index.frequencies[term, id]
        parts.append(idf * f / (f + K1 * norm))
    return fsum(parts)


class Hit(NamedTuple):
    """A document that matches a query."""

    id: int
    score: float


def top_k(hits: Iterable[Hit], k: int) -> list[Hit]:
    """Return the best ``k`` hits in order. Ties go to the lower id."""
    return heapq.nsmallest(k, hits, key=lambda hit: (-hit.score, hit.id))


@dataclass(frozen=True)
class Segment:
    """An immutable index, and the ids in it that have been deleted or replaced."""

    index: InvertedIndex
    deleted: frozenset[int] = frozenset()

    def live(self) -> set[int]:
        """Return the ids that have not been deleted."""
        return self.index.texts.keys() - self.deleted

    def without(self, ids: Iterable[int]) -> "Segment":
        """Return a segment that shares this index, but has more deletions."""
        return Segment(self.index, self.deleted | (self.index.texts.keys() & ids))


@dataclass(frozen=True)
class Searcher:
    """A snapshot of one shard. Later writes, refreshes and merges do not affect it."""

    segments: tuple[Segment, ...]

    def statistics(self, terms: list[str]) -> Statistics:
        """Return the statistics of the live documents."""
        parts = (count(each.index, each.live(), terms) for each in self.segments)
        return sum(parts, Statistics())

    def top(
        self, terms: list[str], require_all: bool, stats: Statistics, k: int
    ) -> list[Hit]:
        """Score the live matches with the given statistics, and return the best."""
        hits = (
            Hit(id, bm25(segment.index, id, terms, stats))
            for segment in self.segments
            for id in segment.index.matches(terms, require_all)
            if id not in segment.deleted
        )
        return top_k(hits, k)

    def fetch(self, id: int) -> str:
        """Return the text of a live document."""
        return next(each.index.texts[id] for each in self.segments if id in each.live())


class IndexWriter:
    """The writer of one shard. Creating it recovers the documents on the disk."""

    def __init__(self, disk: Disk) -> None:
        self.disk = disk
        self.segments: tuple[Segment, ...] = ()
        self.buffer: dict[int, str | None] = {}  # The writes since the last refresh.
        self.next_record = 0
        self.recover()

    def recover(self) -> None:
        """Replay the log, starting at ``next_record``."""
        while record := self.disk.get(f"log/{self.next_record}"):
            id, text = record
            self.buffer[id] = text
            self.next_record += 1
        self.refresh()

    def write(self, id: int, text: str | None) -> None:
        """Add or replace a document, or delete it if ``text`` is None."""
        self.disk.put(f"log/{self.next_record}", (id, text))
        self.disk.sync()  # The write is now durable, but not yet visible.
        self.next_record += 1
        self.buffer[id] = text

    def refresh(self) -> None:
        """Make the buffered writes visible to new searchers."""
        texts = {id: text for id, text in self.buffer.items() if text is not None}
        segments = [segment.without(self.buffer) for segment in self.segments]
        segments.append(Segment(InvertedIndex(texts)))
        # One assignment hides the old versions and reveals the new ones.
        self.segments = tuple(segment for segment in segments if segment.live())
        self.buffer = {}

    def searcher(self) -> Searcher:
        """Return a snapshot of the documents as of the last refresh."""
        return Searcher(self.segments)

    def begin_merge(self, inputs: Sequence[Segment]) -> None:
        """Index the live documents of some current segments, one merge at a time."""
        texts = {id: each.index.texts[id] for each in inputs for id in each.live()}
        self.merge_inputs = {each.index for each in inputs}
        self.merge_output = Segment(InvertedIndex(texts))

    def finish_merge(self) -> None:
        """Replace the inputs of the merge that was begun with its output."""
        inputs = [each for each in self.segments if each.index in self.merge_inputs]
        others = [each for each in self.segments if each not in inputs]
        # Refreshes during the merge marked their deletions in the inputs only.
        still_live = {id for each in inputs for id in each.live()}
        output = self.merge_output.without(self.merge_output.live() - still_live)
        self.segments = (output, *others)


def shard_for(id: int, shards: int) -> int:
    """Return the number of the shard that stores a document."""
    return crc32(str(id).encode()) % shards


def search(
    shards: Sequence[Searcher],
    query: str,
    size: int = 10,
    offset: int = 0,
    require_all: bool = False,
) -> list[tuple[int, float, str]]:
    """Return the id, score and text of ``size`` hits, skipping the first ``offset``."""
    terms = analyze(query)
    # Statistics phase: scores are comparable only if they use the same statistics.
    stats = sum((shard.statistics(terms) for shard in shards), Statistics())
    # Query phase: all of the best k hits might be on a single shard.
    k = offset + size
    owners = {
        hit: shard
        for shard in shards
        for hit in shard.top(terms, require_all, stats, k)
    }
    page = top_k(owners, k)[offset:]
    # Fetch phase: only the documents on the page are loaded.
    return [(hit.id, hit.score, owners[hit].fetch(hit.id)) for hit in page]
