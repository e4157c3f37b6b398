"""Comparisons with Porter's stems, the Cranfield collection, FTS5 and tantivy."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cache
from math import fsum, log2
from random import Random
from statistics import fmean
from typing import Any

import pytest

from lessons.node import MemoryDisk
from lessons.storage.search import (
    Analyzer,
    IndexSchema,
    IndexWriter,
    MatchQuery,
    SearchField,
    Similarity,
    search,
)
from lessons.storage.search.query.scatter_gather import route
from lessons.storage.search.study.experiments import indexed, ranking, zipf_texts
from lessons.storage.search.study.real_systems import QUERIES, fts5, tantivy
from lessons.storage.search.text.porter import stem
from tests import oracles
from tests.effort import one_in

needs_cases = oracles.needs("search")


def lines(pattern: str) -> list[str]:
    return [
        line
        for path in oracles.files("search", pattern)
        for line in path.read_text().splitlines()
        if line
    ]


@cache
def cranfield() -> tuple[dict[str, str], list[Any]]:
    """Return the texts and queries. Ids are zero-padded so that ties sort by number."""
    texts = {}
    for line in lines("cranfield*.txt"):
        number, *counted = line.split(" ")
        pairs = (each.partition("*") for each in counted) if counted != [""] else ()
        texts[number.zfill(6)] = " ".join(
            spelled([term] * int(count or 1)) for term, _, count in pairs
        )
    return texts, [
        query
        for each in oracles.documents("search", "*queries*.json")
        for query in each
    ] if texts else []


def spelled(terms: list[str]) -> str:
    """Prefix each term with a letter, because the stem of "s" is an empty term."""
    return " ".join("t" + term for term in terms)


@cache
def writers(shards: int) -> list[IndexWriter]:
    texts = cranfield()[0]
    return [
        indexed({id: texts[id] for id in texts if route(id, shards) == n}, segments=2)
        for n in range(shards)
    ]


#: The scoring models obtained by adding the factors of BM25 one at a time.
FACTORS = {
    "words that match": Similarity("boolean"),
    "with IDF": Similarity(k1=0.0),
    "with frequency": Similarity(b=0.0),
    "with length: BM25": Similarity(),
}


def average_precision(ids: Sequence[str], relevant: Mapping[str, int]) -> float:
    """Return the mean precision at each relevant document, or 0 if it is missed."""
    places = [place for place, id in enumerate(ids, 1) if id in relevant]
    return fsum(found / place for found, place in enumerate(places, 1)) / len(relevant)


def ndcg(ids: Sequence[str], grades: Mapping[str, int], depth: int = 10) -> float:
    """Return the normalised discounted cumulative gain of the top ``depth`` hits."""

    def gain(values: list[int]) -> float:
        return fsum(
            grade / log2(1 + place) for place, grade in enumerate(values[:depth], 1)
        )

    return gain([grades.get(id, 0) for id in ids]) / gain(
        sorted(grades.values(), reverse=True)
    )


@needs_cases
def test_stems_match_the_reference_implementation() -> None:
    cases = [line.partition(" ") for line in lines("stems*.txt")]
    assert [
        (word, stem(word)) for word, _, wanted in cases if stem(word) != wanted
    ] == []


@pytest.mark.extended
@needs_cases
@pytest.mark.parametrize("shards", one_in(2, [1, 5]))
def test_cranfield_scores_before_and_after_merging(shards: int) -> None:
    before = [writer.searcher() for writer in writers(shards)]
    for writer in writers(shards):
        writer.force_merge()
    for searchers in (before, [writer.searcher() for writer in writers(shards)]):
        for query in cranfield()[1]:
            found = search(searchers, MatchQuery(spelled(query["terms"])))
            assert found.total == query["matches"]
            assert [int(id) for id in found.ids] == [id for id, _ in query["top"]]
            assert [hit.score for hit in found.hits] == pytest.approx(
                [score for _, score in query["top"]], abs=1e-5
            )


@pytest.mark.long
@pytest.mark.extended
@needs_cases
def test_cranfield_precision_factor_by_factor() -> None:
    queries = cranfield()[1]
    stated = re.search(
        rf"these {len(queries)} queries: mean average(.*)It must",
        "\n".join(lines("README.md")),
    )
    if not stated:
        pytest.skip("no precision is stated for these queries")
    grades = [
        {id.zfill(6): grade for id, grade in query["relevant"].items()}
        for query in queries
    ]
    precisions = []
    gains = []
    for similarity in FACTORS.values():
        searcher = writers(1)[0].searcher()
        searcher.schema = replace(searcher.schema, similarity=similarity)
        # The boolean model counts a repeated query term once.
        distinct = similarity.model == "boolean"
        texts = (
            spelled(sorted(set(query["terms"])) if distinct else query["terms"])
            for query in queries
        )
        rankings = [
            [id for id, _ in ranking([searcher], MatchQuery(text))] for text in texts
        ]
        precisions.append(fmean(map(average_precision, rankings, grades)))
        gains.append(fmean(map(ndcg, rankings, grades)))
    assert precisions + gains == pytest.approx(
        [*map(float, re.findall(r"0\.\d+", stated[1]))], abs=0.001
    )


def test_fts5_finds_the_same_documents() -> None:
    rng = Random(1)
    words = ["red", "foxes", "snowing", "snob", "rains", "hen", "running"]
    texts = {
        str(id): " ".join(rng.choices([*words, "Fox,", "snow"], k=rng.randint(0, 9)))
        for id in range(60)
    }
    writer = IndexWriter(
        MemoryDisk(),
        IndexSchema(
            (SearchField("text", analyzer=Analyzer(filters=("lower", "stem"))),),
            buffer=25,
        ),
    )
    writer.bulk({id: {"text": text} for id, text in texts.items()})
    writer.refresh()
    searcher = writer.searcher()
    judge = fts5(texts, "porter")
    for _ in range(30):
        (a, b, c) = rng.sample(words, 3)
        slop = rng.randrange(4)
        for ours, theirs in {
            f"+{a} +({b} {c})": f"{a} AND ({b} OR {c})",
            f'"{a} {b}" -{c}': f'"{a} {b}" NOT {c}',
            f'"{a} {b} {a}" "{c} {c}"': f'"{a} {b} {a}" OR "{c} {c}"',
            f"{a[:2]}*": f"{a[:2]}*",
            f'"{a} {b}"~{slop} "{b} {a}"~{slop}': f"NEAR({a} {b}, {slop})",
        }.items():
            assert (
                dict(ranking([searcher], ours)).keys()
                == dict(judge(theirs, 100)).keys()
            ), ours


def test_tantivy_gives_the_same_scores_for_up_to_40_words() -> None:
    pytest.importorskip("tantivy")
    texts = zipf_texts(200, 50, (1, 40))
    searcher = indexed(texts, segments=3).searcher()
    judge = tantivy(texts)
    for query in QUERIES:
        assert dict(ranking([searcher], query)) == pytest.approx(
            dict(judge(query, 200)), abs=1e-6
        )
