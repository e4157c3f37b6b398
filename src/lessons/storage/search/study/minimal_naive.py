"""Wrong designs of the minimal module, each with a short case that exposes it."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from lessons.check import Counterexample, PropertyCheck
from lessons.minimal.search import (
    IndexWriter,
    InvertedIndex,
    Searcher,
    Segment,
    Statistics,
    analyze,
    search,
    top_k,
)
from lessons.storage.search.study.minimal_checks import CrashableDisk, ForgetfulMerge


class KeepsOldVersions(IndexWriter):
    """Marks deleted documents in the old segments, but not replaced ones."""

    def refresh(self) -> None:
        texts = {id: text for id, text in self.buffer.items() if text is not None}
        deleted = self.buffer.keys() - texts.keys()
        segments = [segment.without(deleted) for segment in self.segments]
        segments.append(Segment(InvertedIndex(texts)))
        self.segments = tuple(segment for segment in segments if segment.live())
        self.buffer = {}


class UnsyncedLog(IndexWriter):
    """Acknowledges a write without syncing it."""

    def write(self, id: int, text: str | None) -> None:
        self.disk.put(f"log/{self.next_record}", (id, text))
        self.next_record += 1
        self.buffer[id] = text


def one_page_each(
    shards: Sequence[Searcher],
    query: str,
    size: int = 10,
    offset: int = 0,
    require_all: bool = False,
) -> list[tuple[int, float, str]]:
    """Ask each shard for one page of hits, whatever the offset."""
    terms = analyze(query)
    stats = sum((shard.statistics(terms) for shard in shards), Statistics())
    k = offset + size
    owners = {
        hit: shard
        for shard in shards
        for hit in shard.top(terms, require_all, stats, size)
    }
    page = top_k(owners, k)[offset:]
    return [(hit.id, hit.score, owners[hit].fetch(hit.id)) for hit in page]


def DeletesAreFinal(design: type[IndexWriter]) -> str | None:
    """A document that is deleted during a merge stays deleted."""
    writer = design(CrashableDisk())
    writer.write(7, "red fox")
    writer.refresh()
    writer.begin_merge(writer.segments)
    writer.write(7, None)
    writer.refresh()
    writer.finish_merge()
    found = [id for id, _, _ in search([writer.searcher()], "fox")]
    return f"7 was deleted, but a search for fox finds {found}" if found else None


def AcknowledgedWritesVisible(design: type[IndexWriter]) -> str | None:
    """A replaced document is found exactly once, before and after a crash."""
    disk = CrashableDisk()
    writer = design(disk)
    for text in ("fox", "red fox"):
        writer.write(7, text)
        writer.refresh()
    recovered = design(CrashableDisk(disk.synced))
    for event, each in (("refresh", writer), ("crash", recovered)):
        found = [id for id, _, _ in search([each.searcher()], "fox")]
        if found != [7]:
            return f"after the {event}, a search for fox finds {found} instead of [7]"
    return None


def PagesMatchRanking(
    design: Callable[..., list[tuple[int, float, str]]],
) -> str | None:
    """The second page is right although one shard has the best four hits."""
    indexes = [
        InvertedIndex(dict.fromkeys(ids, "fox")) for ids in ((1, 2, 3, 4), (5, 6))
    ]
    shards = [Searcher((Segment(index),)) for index in indexes]
    found = [id for id, _, _ in design(shards, "fox", size=2, offset=2)]
    return None if found == [3, 4] else f"page 2 has {found} instead of [3, 4]"


SHOWN = (
    Counterexample(
        "does not sync the log",
        UnsyncedLog,
        IndexWriter,
        "AcknowledgedWritesVisible",
        PropertyCheck(AcknowledgedWritesVisible),
        "A refresh makes the write visible, but a crash still loses it.",
        "Elasticsearch offers this trade-off as asynchronous translog durability",
    ),
    Counterexample(
        "keeps the old version of a replaced document",
        KeepsOldVersions,
        IndexWriter,
        "AcknowledgedWritesVisible",
        PropertyCheck(AcknowledgedWritesVisible),
        "Document 7 is live in two segments, and is found twice.",
        "step 3 of this chapter",
    ),
    Counterexample(
        "installs a merge without its missed deletions",
        ForgetfulMerge,
        IndexWriter,
        "DeletesAreFinal",
        PropertyCheck(DeletesAreFinal),
        "Document 7 is deleted after the merge has copied it, and reappears.",
        "quickwit-oss/tantivy#96",
    ),
    Counterexample(
        "asks each shard for only one page",
        one_page_each,
        search,
        "PagesMatchRanking",
        PropertyCheck(PagesMatchRanking),
        "The first page is always right, but later pages skip hits.",
        "step 5 of this chapter",
    ),
)
