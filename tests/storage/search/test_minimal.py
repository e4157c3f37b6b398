"""Tests of the minimal search engine."""

import pytest

from lessons.minimal.search import IndexWriter, analyze, intersect, search
from lessons.node import MemoryDisk
from lessons.storage.search.study.experiments import indexed, ranking, zipf_texts
from lessons.storage.search.study.minimal_checks import ForgetfulMerge, random_run
from tests.effort import FURTHER

SEEDS = [range(30), pytest.param(range(30, 1000), marks=FURTHER)]


@pytest.mark.extended
@pytest.mark.parametrize("seeds", SEEDS)
def test_searches_agree_with_a_scan_and_a_fresh_index(seeds: range) -> None:
    assert [problem for seed in seeds if (problem := random_run(seed))] == []


def test_random_runs_detect_a_merge_that_loses_deletions() -> None:
    assert any(random_run(seed, ForgetfulMerge) for seed in range(10))


def test_scores_agree_with_the_full_package() -> None:
    texts = zipf_texts(40, 12, (1, 9))
    writer = IndexWriter(MemoryDisk())
    for id, text in texts.items():
        writer.write(int(id), text)
    writer.refresh()
    full = indexed(texts).searcher()
    for query in ("w1", "w3 w7", "w2 w2 w99"):
        ours = {str(id): s for id, s, _ in search([writer.searcher()], query, 40)}
        assert ours == pytest.approx(dict(ranking([full], query)))


def test_analyzer_and_intersection() -> None:
    assert analyze("The RED fox, in snow!") == ["red", "fox", "snow"]
    assert intersect([2, 3, 5, 6, 7, 12], [2, 7, 9]) == [2, 7]


@pytest.mark.parametrize("require_all", [False, True])
def test_query_without_terms_has_no_hits(require_all: bool) -> None:
    writer = IndexWriter(MemoryDisk())
    writer.write(1, "the")
    writer.refresh()
    assert search([writer.searcher()], "the", require_all=require_all) == []
