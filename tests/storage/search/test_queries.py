"""Tests of text analysis, query types and search results."""

from __future__ import annotations

import json
from dataclasses import replace
from math import log, nan, prod, sqrt
from random import Random
from typing import Any

import pytest

import lessons.storage.search as s
from lessons.node import MemoryDisk
from lessons.node.untrusted_json import read_json
from lessons.storage.search import (
    Analyzer,
    IndexSchema,
    IndexWriter,
    Searcher,
    SearchField,
    SearchRequest,
    search,
)
from lessons.storage.search.query.requests import (
    FetchedHits,
    QueryPhase,
    StatisticsPhase,
)
from lessons.storage.search.query.scatter_gather import ScatterGather
from lessons.storage.search.study.checks.invariants import (
    FacetErrorBounded,
    PagesMatchRanking,
    ScoresIndependentOfSharding,
)
from lessons.storage.search.study.cluster import CLUSTER
from lessons.storage.search.study.experiments import indexed, ranking, zipf_texts

KINDS = {
    "text": "text",
    "tag": "keyword",
    "n": "integer",
    "x": "float",
    "ok": "boolean",
    "day": "date",
    "at": "geo",
}
SCHEMA = IndexSchema(
    (
        *(SearchField(*each) for each in KINDS.items()),
        SearchField("v", "vector", dimensions=2),
        SearchField("by", "object"),
        SearchField("by.name", stored=False),
        SearchField("note", indexed=False),
    )
)
DOCUMENTS: dict[str, Any] = {
    "a": {
        "text": "Red <foxes> in the snow",
        "tag": "AB-1",
        "n": -3,
        "x": -2.5,
        "at": [48.857, 2.352],
        "v": [1, 0],
    },
    "b": {
        "text": ["a red", "fox at 12:30"],
        "tag": ["ab", "z"],
        "n": 10,
        "x": -0.0,
        "ok": True,
        "v": [1, 1],
    },
    "c": {
        "text": "snowy hen",
        "tag": "abc",
        "n": 9,
        "x": 1e300,
        "day": "2024-02-29",
        "at": [51.507, -0.128],
    },
    "d": {
        "by": [{"name": "Ann"}, {"name": "Fox"}],
        "ok": False,
        "note": "hen",
        "n": None,
    },
}


@pytest.fixture(scope="module")
def shard() -> list[Searcher]:
    writer = IndexWriter(MemoryDisk(), replace(SCHEMA, buffer=2))
    writer.bulk(DOCUMENTS)
    writer.refresh()
    writer.force_merge()
    return [writer.searcher()]


@pytest.mark.parametrize(
    ("analyzer", "terms"),
    [
        (Analyzer(), "cat"),
        (Analyzer("whitespace", ("upper",)), "THE|CATS,"),
        (Analyzer("keyword", ()), "The cats,"),
        (Analyzer("ngram", (), (3, 4)), "The|cat|cats|ats"),
        (Analyzer("edge_ngram", ()), "Th|The|ca|cat"),
        (
            Analyzer(
                filters=("stop", "synonym"),
                synonyms=(("pets", "cats"),),
                stop_words=("The",),
            ),
            "pets|cats",
        ),
    ],
)
def test_analysis(analyzer: Analyzer, terms: str) -> None:
    assert [token.term for token in analyzer.tokens("The cats,")] == terms.split("|")
    assert [*analyzer.analyze("The cats,").values()][-1] == terms.split("|")


@pytest.mark.parametrize(
    ("query", "ids"),
    [
        ("FOX", "abd"),
        ("text:fox", "ab"),
        ("by.name:ann", "d"),
        ("+the hen", "c"),
        ("-fox", "c"),
        ("", ""),
        ("*", "abcd"),
        ('"red fox"~99', "a"),
        ('"fox snow"', ""),
        ('"fox snow"~2', "a"),
        ('"fox on a snow"', "a"),
        ("12:30", "b"),
        ("tag:AB-1", "a"),
        ("tag:ab-1", ""),
        ("tag:ab*", "bc"),
        ("SN?w", "a"),
        ("snaw~1", "a"),
        ("snaw~", "ac"),
        ("n:[-3 TO 9]", "ac"),
        ("n:{-3 TO 10}", "c"),
        ("n:*", "abc"),
        ("x:[* TO 0]", "ab"),
        ("x:[-3 TO -2]", "a"),
        ("x:0", "b"),
        ("ok:false", "d"),
        ("day:[2024-02-29T01:00+01:00 TO *]", "c"),
        ("tag:[a TO ab]", "b"),
        ("text: fox", "ab"),
        ("n:[9 TO 1]", ""),
        ("+(" * 11 + "hen" + ")" * 11, "c"),
        (s.TermQuery("foxes"), ""),
        (s.PrefixQuery("sno"), "ac"),
        (s.WildcardQuery("*ox", leading=True), "abd"),
        (s.GeoDistanceQuery((48.857, 2.352), 343, "at"), "a"),
        (s.GeoDistanceQuery((48.857, 2.352), 344, "at"), "ac"),
        (s.KnnQuery((0, 1), "v"), "ab"),
    ],
)
def test_query_matches_expected_documents_and_survives_the_codec(
    shard: list[Searcher], query: Any, ids: str
) -> None:
    assert (
        "".join(sorted(search(shard, query, explain=True, highlight=True).ids)) == ids
    )
    phase = StatisticsPhase(SearchRequest.of(SCHEMA, query, after=((-1.5,), "a")))
    assert (
        CLUSTER.vocabulary.unpack(
            *read_json(json.dumps(CLUSTER.vocabulary.pack(phase)))
        )
        == phase
    )


def test_scores_of_boosts_functions_vectors_and_tfidf(shard: list[Searcher]) -> None:
    assert search(shard, "hen^2").max_score == 2 * search(shard, "hen").max_score > 0
    scaled = s.FunctionScoreQuery(s.MatchAllQuery(), "n", "sqrt")
    assert ranking(shard, scaled) == [("b", sqrt(10)), ("c", 3), ("d", 1), ("a", 0)]
    assert dict(ranking(shard, s.KnnQuery((0, 5), "v"))) == pytest.approx(
        {"b": (1 + sqrt(0.5)) / 2, "a": 0.5}
    )
    assert (
        s.Similarity("tfidf").idf(9, 4) * s.Similarity("tfidf").tf(4, 16, 3)
        == (1 + log(2)) / 2
    )


@pytest.mark.parametrize(
    ("sort", "up", "down"),
    [("n", "acbd", "bcad"), ("tag", "abcd", "bcad"), ("ok", "dbac", "bdac")],
)
def test_sorting_with_pages_after_a_hit(
    shard: list[Searcher], sort: str, up: str, down: str
) -> None:
    for descending, wanted in ((False, up), (True, down)):
        first = search(shard, "*", sort=sort, descending=descending, size=2)
        second = search(
            shard, "*", sort=sort, descending=descending, after=first.hits[-1].rank
        )
        assert "".join(first.ids + second.ids) == wanted
        assert second.total == 4


def test_a_hit_has_stored_fields_escaped_highlights_and_its_factors(
    shard: list[Searcher],
) -> None:
    (hit,) = search(shard, '+fox +sn* -"red hen"', highlight=True).hits
    assert hit.document == DOCUMENTS["a"]
    assert hit.highlights == (
        ("text", "Red &lt;<em>foxes</em>&gt; in the <em>snow</em>"),
    )
    (hit,) = search(shard, "ann", explain=True).hits
    assert "Ann" not in hit.source
    assert prod(value for *_, value in hit.explanation[-3:]) == pytest.approx(hit.score)


@pytest.mark.parametrize(
    ("query", "options", "words"),
    [
        ("*ox", {}, "leading"),
        ("fox~3", {}, "edits is 3"),
        ('"red', {}, "character 1"),
        ("(red", {}, "missing"),
        ("(" * 500, {}, "depth"),
        ("x " * 1025, {}, "1,024"),
        ("n:x", {}, "integer field n"),
        ("note:hen", {}, "indexed"),
        ("fox", {"offset": 9991}, "after="),
        ("fox", {"size": -1}, "size"),
        ("fox", {"sort": "text"}, "doc_values"),
        ("fox", {"after": "a"}, "after"),
        (None, {}, "query"),
        (s.KnnQuery((1, nan), "v"), {}, "vector field v"),
        (s.BoostQuery("fox", 1), {}, "clause"),
        (s.BoostQuery(s.MatchAllQuery(), nan), {}, "boost"),
    ],
    ids=lambda value: str(value)[:12],
)
def test_invalid_searches_are_rejected(
    shard: list[Searcher], query: Any, options: Any, words: str
) -> None:
    with pytest.raises(ValueError, match=words):
        search(shard, query, **options)


def test_any_query_string_is_answered_or_rejected(shard: list[Searcher]) -> None:
    rng = Random(1)
    pieces = [*'()"+-^~*?[]{}2 \ud800', " TO ", "fox", "n:", "day:", "v:", "tag:"]
    for _ in range(1000):
        try:
            assert (
                search(shard, "".join(rng.choices(pieces, k=rng.randrange(7)))).total
                <= 4
            )
        except ValueError as error:
            assert " is " in str(error)


def test_timed_out_search_is_reported_as_partial() -> None:
    searcher = indexed({"a": "fox", "b": "fox"}, segments=2).searcher()
    request = SearchRequest.of(searcher.schema, "fox")
    top = searcher.answer(
        QueryPhase(request, searcher.statistics(request.query), 10, 0),
        iter([False, True]).__next__,
    )
    found = ScatterGather(request, 1).result({0: top}, {0: FetchedHits(())})
    assert (found.total, found.partial) == (1, True)


@pytest.mark.parametrize("seed", range(5))
def test_sharding_preserves_pages_scores_and_facet_bounds(
    seed: int,
) -> None:
    texts = [*zipf_texts(40, 40, (1, 9), seed).items()]
    shards = [dict(texts[:5]), dict(texts[5:25]), dict(texts[25:]), {}]
    assert not PagesMatchRanking(ScatterGather, shards, "w1 w2 w5", 3)
    assert not ScoresIndependentOfSharding(
        ScatterGather, shards, 'w1 w2^3 (+w3 w4 w5) "w1 w2"~2'
    )
    assert not FacetErrorBounded(
        ScatterGather,
        [[f"{n}.{k}" for k in range(20)] * 2 + ["z"] for n in range(seed + 1)],
        2,
    )


def test_a_field_that_was_not_searched_has_no_highlight(shard: list[Searcher]) -> None:
    query = s.BooleanQuery((s.TermQuery("ann"),), (s.PrefixQuery("he"),))
    assert search(shard, query, highlight=True).hits[0].highlights == ()


def test_ambiguous_arguments_are_rejected(shard: list[Searcher]) -> None:
    with pytest.raises(ValueError, match="none twice"):
        search(shard * 2, "fox")
    with pytest.raises(ValueError, match="synonym is 'b'"):
        Analyzer(synonyms=(("a", "b"), ("b", "c")))
    with pytest.raises(ValueError, match="cache is 3"):
        IndexWriter(MemoryDisk(), SCHEMA, cache=3)
