"""Tests of one index: writes, refreshes, merges and crash recovery."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from itertools import permutations
from math import nan
from typing import Any

import pytest

from lessons.check import SimulationCheck
from lessons.check.crash_states import RecordingDisk, crashes
from lessons.node import Corrupt, DiskFull, MemoryDisk
from lessons.replication.cache import Cache
from lessons.storage.search import (
    IndexSchema,
    IndexWriter,
    SearchField,
    VersionConflict,
    search,
)
from lessons.storage.search.index.documents import IndexOperation
from lessons.storage.search.study.checks.invariants import (
    MergePreservesResults,
    SegmentsImmutable,
)
from lessons.storage.search.study.checks.naive import (
    CountsDeletedDocuments,
    MergeLosesDeletions,
)
from lessons.storage.search.study.checks.nodes import TEXT
from lessons.storage.search.study.checks.scenarios import intact, one_index
from lessons.storage.search.study.experiments import indexed

FOX = {"text": "fox"}


def seen(writer: IndexWriter, query: str = "*") -> list[tuple[str, str]]:
    writer.refresh()
    with writer.searcher() as searcher:
        return [
            (hit.id, hit.document["text"])
            for hit in search([searcher], query, size=100).hits
        ]


def test_a_version_is_never_used_twice_and_get_needs_no_refresh() -> None:
    writer = IndexWriter(disk := MemoryDisk(), replace(TEXT, history=0))
    assert writer.index("a", FOX, version=0) == 1
    assert writer.get("a") == (1, FOX)
    assert search([writer.searcher()], "fox").total == 0
    with pytest.raises(VersionConflict, match="has version 1"):
        writer.delete("a", version=2)
    assert (writer.delete("a", version=1), writer.delete("a"), writer.get("a")) == (
        True,
        False,
        None,
    )
    writer.commit()
    assert not writer.tombstones
    assert IndexWriter(disk).index("a", FOX) == 4


@pytest.mark.extended
@pytest.mark.parametrize("history", [0, 2])
def test_acknowledged_writes_survive_a_crash_at_any_point(history: int) -> None:
    writer = IndexWriter(
        disk := RecordingDisk(), replace(TEXT, buffer=2, history=history)
    )
    ends = []
    states = [seen(writer)]
    for step, (id, text) in enumerate(
        [("a", "x"), ("b", "x"), ("c", "x"), ("a", "y"), ("b", ""), ("d", "x")]
    ):
        writer.bulk({id: {"text": text} if text else None})
        ends.append(len(disk.record))
        states.append(
            sorted(pair for pair in (dict(states[-1]) | {id: text}).items() if pair[1])
        )
        writer.begin_merge(writer.readers) if step == 3 else writer.finish_merge()
    writer.commit()
    for crash in crashes(disk.record):
        done = sum(end <= crash.steps for end in ends)
        again = IndexWriter(crash.disk())
        assert seen(again) in states[done : done + 2] and not SegmentsImmutable(
            again
        ), crash


def test_reordered_operations_converge_across_restarts() -> None:
    operations = [
        (1, "a", '{"text":"x"}'),
        (2, "b", None),
        (3, "a", None),
        (4, "b", '{"text":"y"}'),
    ]
    for order in permutations(operations):
        writer = IndexWriter(disk := MemoryDisk(), replace(TEXT, history=0))
        for operation in order + order[:2]:
            writer.apply(IndexOperation(*operation))
            writer.commit()
            writer = IndexWriter(disk)
        assert seen(writer) == [("b", "y")]


def test_searcher_keeps_its_snapshot_and_files_until_closed() -> None:
    writer = indexed({"a": "fox", "b": "red fox", "c": "hen"}, segments=2)
    with writer.searcher() as old:
        writer.delete("a")
        writer.refresh()
        assert not MergePreservesResults(writer, "fox")
        assert search([old], "fox").ids == ("a", "b")
        assert len(writer.directory.checksums()) == 3
    assert len(writer.directory.checksums()) == 1
    with pytest.raises(ValueError, match="closed"):
        search([old], "fox")
    with pytest.raises(ValueError, match="open searchers"):
        [writer.searcher() for _ in range(501)]


def test_a_searcher_of_a_closed_writer_leaves_the_files_of_the_next_one_alone() -> None:
    old = indexed({"a": "fox"})
    with old.searcher():
        old.force_merge()
        old.close()
        (new := IndexWriter(old.directory.disk)).index("b", FOX)
        new.commit()
    assert len(seen(IndexWriter(old.directory.disk))) == 2


def test_a_cached_filter_survives_a_deletion_and_respects_it() -> None:
    writer = indexed({"a": "fox", "b": "fog"})
    assert len(seen(writer, "fo*")) == 2
    writer.delete("a")
    assert seen(writer, "fo*") == [("b", "fog")]
    assert writer.directory.cache.statistics.hits == 1


@pytest.mark.parametrize(
    ("policy", "sizes"),
    [("tiered", [1, 1, 3, 9]), ("count", [1, 13]), ("never", [1] * 14)],
)
def test_the_timer_refreshes_merges_and_commits(policy: str, sizes: list[int]) -> None:
    writer = IndexWriter(MemoryDisk(), replace(TEXT, merge=policy, merge_factor=3))
    for now in range(61):
        if now % 3 == 0 and now < 42:
            writer.index(str(now), FOX)
        writer.tick(now)
    assert sorted(len(reader.live) for reader in writer.readers) == sizes
    assert sorted(writer.committed.segments) == writer.directory.checksums()
    assert not writer.uncommitted


def test_unknown_fields_are_dropped_or_added_and_old_ones_stay() -> None:
    document = FOX | {"by": {"age": 3}}
    for unknown, kept in (("drop", FOX), ("add", document)):
        IndexWriter(disk := MemoryDisk(), replace(TEXT, unknown=unknown)).index(
            "a", document
        )
        assert IndexWriter(disk).get("a") == (1, kept)
    assert seen(IndexWriter(disk), "by.age:3") == [("a", "fox")]
    with pytest.raises(ValueError, match="schema"):
        IndexWriter(disk, IndexSchema((SearchField("text", "keyword"),), version=9))


@pytest.mark.parametrize(
    ("document", "words"),
    [
        ({"text": 1}, "text field text"),
        ({}, "required"),
        (FOX | {"other": 1}, "in the schema"),
        ("fox", "dictionary"),
        (FOX | {"v": [1]}, "2 finite"),
        (FOX | {"v": [1, nan]}, "2 finite"),
        ({1: "x"}, "key"),
        (FOX | {"v": range(2)}, "2 finite"),
    ],
)
def test_one_invalid_document_rejects_the_whole_bulk(document: Any, words: str) -> None:
    schema = IndexSchema(
        (SearchField("text", required=True), SearchField("v", "vector", dimensions=2))
    )
    writer = IndexWriter(MemoryDisk(), schema)
    with pytest.raises(ValueError, match=words):
        writer.bulk({"good": FOX, "bad": document})
    assert not writer.history


def test_full_disk_rejects_a_write_and_loses_none() -> None:
    for capacity in range(1200, 4000, 150):
        writer = IndexWriter(
            disk := MemoryDisk(capacity=capacity), replace(TEXT, buffer=3)
        )
        acknowledged = {}
        with pytest.raises(DiskFull):
            for id in map(str, range(100)):
                acknowledged[id] = writer.index(id, FOX)
        assert writer.versions == acknowledged == IndexWriter(disk).versions


def test_corrupt_segment_is_detected() -> None:
    (writer := indexed({"a": "fox"})).commit()
    writer.directory.disk.write(writer.readers[0].segment.file, 70, b"\xee")
    assert SegmentsImmutable(writer)
    with pytest.raises(Corrupt):
        IndexWriter(writer.directory.disk)


@pytest.mark.parametrize("draft", [MergeLosesDeletions, CountsDeletedDocuments])
def test_sweep_finds_the_naive_designs(draft: type) -> None:
    assert any(
        SimulationCheck(partial(one_index, seed), 1.0, intact)(draft)
        for seed in range(50)
    )


def test_empty_posting_lists_count_towards_the_cache_size() -> None:
    (
        writer := IndexWriter(MemoryDisk(), TEXT, cache=(cache := Cache(10_000, "lru")))
    ).index("a", FOX)
    assert not seen(writer, " ".join(f"w{number}" for number in range(100)))
    assert 0 < len(cache) < 25
