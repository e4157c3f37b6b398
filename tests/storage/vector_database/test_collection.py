"""Collections and indexes under random workloads and invalid input."""

from __future__ import annotations

from collections.abc import Callable
from fractions import Fraction
from itertools import repeat
from math import inf, nan
from random import Random
from typing import Any

import numpy as np
import pytest

from lessons.storage.vector_database import (
    HnswIndex,
    VectorCollection,
    VectorIndexSpec,
    VectorSchema,
    merge_results,
)
from lessons.storage.vector_database.distance import METRICS, squared
from lessons.storage.vector_database.study.checks.invariants import (
    AllVectorsReachable,
    DegreeIsBounded,
    ExactSearchIsCorrect,
    FilteredSearchIsComplete,
    RecallMeetsTarget,
)
from lessons.storage.vector_database.study.experiments import (
    clusters,
    held_out,
    indexed,
)

KINDS = ("ivf", "pq", "ivfpq", "hnsw")


def filled(count: int = 20, metric: str = "l2", dimension: int = 4) -> VectorCollection:
    collection = VectorCollection(
        VectorSchema(dimension, metric, ("label", "tenant", "hidden"))
    )
    collection.put_many(clusters(count, 4, dimension))
    return collection


@pytest.mark.extended
@pytest.mark.parametrize("metric", METRICS)
def test_invariants_hold_during_writes_and_index_builds(metric: str) -> None:
    rng = Random(metric)
    collection = filled(40, metric)
    for kind in KINDS:
        collection.create_index(
            VectorIndexSpec(
                kind, nlist=4, subvectors=2, codebook_size=4, m=2, ef_construction=4
            ),
            wait=False,
        )
    for step in range(300):
        near = tuple(
            rng.randint(1, 3) for _ in range(4)
        )  # few places: many ties, and many equal vectors
        if collection.records and rng.random() < (
            0.9 if 100 < step < 160 else 0.2
        ):  # it is empty for a while
            collection.delete(rng.choice(sorted(collection.records)))
        else:
            collection.put(rng.randrange(60), near, {"label": rng.randrange(3)})
        assert (
            ExactSearchIsCorrect(collection, near, 5) is None
            and FilteredSearchIsComplete(collection, near, 3, "label = 1") is None
        )
        truth = collection.search(near, 100, index="flat").hits
        kind = rng.choice(KINDS)
        where = rng.choice([None, "label < 2"])
        cheap = collection.search(
            near, 3, index=kind, search_effort=1, where=where
        ).hits
        assert {*cheap} <= {*truth} and len({*cheap}) == min(
            3, len(collection.matching_ids(where))
        )
        assert (
            collection.search(near, 5, index=kind, search_effort=100).hits == truth[:5]
        )
        if step % 50 == 49:
            graph = collection.indexes.ready["hnsw"]
            assert (
                isinstance(graph, HnswIndex)
                and DegreeIsBounded(graph) is None
                and AllVectorsReachable(collection) is None
            )
            assert len(graph.node_vectors) <= 2 * len(collection) + 2, (
                "dead nodes pile up"
            )


@pytest.mark.extended
@pytest.mark.parametrize("metric", METRICS)
def test_every_index_reaches_its_recall_with_less_work(metric: str) -> None:
    rows, queries = held_out(clusters(410, 10, 8, spread=40), 10)
    collection = VectorCollection(VectorSchema(8, metric, ("label",)))
    collection.put_many(rows)
    for kind, effort in zip(KINDS, (3, 60, 3, 20), strict=True):
        collection.create_index(VectorIndexSpec(kind))
        answer = collection.search(queries[0], search_effort=effort)
        assert RecallMeetsTarget(collection, queries, effort, 0.9) is None, kind
        assert (
            not answer.exact
            and answer.distances < 200
            and bool(answer.codes) == ("pq" in kind)
        )
    assert (
        collection.recall(queries, index="flat")
        == 1
        > collection.recall(queries, index="pq", search_effort=1)
    )


@pytest.mark.parametrize("kind", KINDS)
def test_high_effort_finds_a_vector_among_equal_codes(kind: str) -> None:
    collection = filled(40)
    collection.create_index(
        VectorIndexSpec(kind, nlist=2, subvectors=1, codebook_size=2)
    )
    assert AllVectorsReachable(collection) is None


def test_integer_vectors_have_exact_squared_distances() -> None:
    for _, vector, _ in clusters(300, 300, 7):
        assert squared(vector, (0.0,) * 7) == sum(int(value) ** 2 for value in vector)


@pytest.mark.parametrize("size", [1e-300, 1e-30, 1e20, 1e99])
def test_cosine_distance_ignores_length(size: float) -> None:
    collection = VectorCollection(VectorSchema(2, "cosine"))
    collection.put_many([(1, [3 * size, 4 * size]), (2, [size, 0])])
    assert [
        (hit.id, round(hit.distance, 9)) for hit in collection.search([3, 4]).hits
    ] == [(1, 0), (2, 0.4)]


def test_filter_matches_only_true_conditions() -> None:
    collection = filled(0)
    data = [
        {"tenant": "A", "label": 3},
        {"tenant": "B", "hidden": False},
        {"tenant": "A", "label": "3"},
        None,
    ]
    collection.put_many((id, [id, 0, 0, 0], each) for id, each in enumerate(data))
    assert collection.search(
        3, where="tenant = 'A' and label >= 3 or not hidden"
    ).ids == (1, 0)
    assert collection.search(3, where="tenant").ids == ()


def test_selective_filter_uses_brute_force() -> None:
    collection = indexed(clusters(200, 4), HnswIndex)
    collection.put_many((id, [id, 0], {"label": 10}) for id in range(4))
    narrow, wide = (
        collection.search([0, 0], 2, where=where)
        for where in ("label = 10", "label < 9")
    )
    assert (narrow.ids, narrow.exact, narrow.distances, wide.exact) == (
        (0, 1),
        True,
        4,
        False,
    )


def test_values_and_metadata_are_returned_only_on_request() -> None:
    collection = filled(metric="cosine")
    collection.add(99, [np.float32(2), Fraction(1, 2), 0, 0], {"tenant": "A"})
    (bare,) = collection.search(99, 1).hits
    (full,) = collection.search(99, 1, values=True, data=True).hits
    assert (bare.id, bare.values, bare.data) == (99, (), ())
    assert (full.values, full.data) == ((2, 0.5, 0, 0), (("tenant", "A"),))


def test_index_is_used_only_after_its_incremental_build() -> None:
    collection = filled(70)
    spec = VectorIndexSpec("hnsw")
    collection.create_index(spec, wait=False)
    assert (
        not collection.build(1)
        and not collection.list_indexes()[spec]
        and collection.search(0, index="hnsw").exact
    )
    for id in range(100, 110):
        collection.put(id, [id, 0, 0, 0])
    assert collection.list_indexes()[spec] and not collection.search(0).exact
    collection.drop_index("hnsw")
    assert collection.search(0).exact and len(collection.list_indexes()) == 1


def test_merging_removes_duplicates_and_reports_partial_results() -> None:
    answer = filled().search(0, 5)
    assert merge_results([answer, answer], 5).hits == answer.hits
    assert (
        merge_results([answer], 5).exact
        and not merge_results([answer], 5, ("80-",)).exact
    )


BAD: list[tuple[str, Callable[[VectorCollection], Any]]] = [
    ("values is .*4 numbers, not 2", lambda it: it.put(1, [1, 2])),
    (
        r"values\[1\] is nan",
        lambda it: it.put_many([(1, [1, 1, 1, 1]), (2, [1, nan, 1, 1])]),
    ),
    (r"values\[0\] is True", lambda it: it.put(1, [True, 1, 1, 1])),
    (r"values\[0\] is 1000", lambda it: it.put(1, [10**400, 1, 1, 1])),
    (r"near\[0\] is inf", lambda it: it.search([inf, 1, 1, 1])),
    ("values is repeat", lambda it: it.put(1, repeat(1))),
    ("near is 'abcd'", lambda it: it.search("abcd")),
    ("non-zero", lambda it: it.put(1, [0, 0, 0, 0])),
    ("id is 1: it must be unused", lambda it: it.add(1, [1, 1, 1, 1])),
    ("id is -1", lambda it: it.put(-1, [1, 1, 1, 1])),
    ("id is 77", lambda it: it.delete(1, 77)),
    ("id is 77", lambda it: it.search(77)),
    ("row is 5", lambda it: it.put_many([5])),
    ("field is 'year'", lambda it: it.put(1, [1, 1, 1, 1], {"year": 1})),
    (r"label is \[\]", lambda it: it.put(1, [1, 1, 1, 1], {"label": []})),
    ("k is 0", lambda it: it.search(1, 0)),
    ("k is 10001", lambda it: it.search(1, 10_001)),
    ("effort is 0", lambda it: it.search(1, search_effort=0)),
    ("where is ''", lambda it: it.search(1, where="")),
    (
        "no name tennant; did you mean tenant",
        lambda it: it.search(1, where="tennant = 'A'"),
    ),
    ("index is 'hnsw'", lambda it: it.search(1, index="hnsw")),
    ("kind is 'annoy'", lambda it: it.create_index(VectorIndexSpec("annoy"))),
    ("kind is 'flat'", lambda it: it.create_index(VectorIndexSpec("flat"))),
    ("kind is 'flat'", lambda it: it.drop_index("flat")),
    ("m is 0", lambda it: it.create_index(VectorIndexSpec("hnsw", m=0))),
    ("nlist is 21", lambda it: it.create_index(VectorIndexSpec("ivf", nlist=21))),
    (
        "subvectors is 3",
        lambda it: it.create_index(VectorIndexSpec("pq", subvectors=3)),
    ),
    (r"sample is \[\]", lambda it: it.recall([])),
    ("metric is 'manhattan'", lambda it: VectorSchema(4, "manhattan")),
    ("sample is 5", lambda it: it.recall(5)),
    ("k is -1", lambda it: merge_results([it.search(1)], -1)),
    (r"fields is \('true',\)", lambda it: VectorSchema(4, fields=("true",))),
    (r"fields is \('a', 'a'\)", lambda it: VectorSchema(4, fields=("a", "a"))),
]


@pytest.mark.parametrize(("words", "call"), BAD, ids=[words for words, _ in BAD])
def test_invalid_input_is_rejected_and_changes_nothing(
    words: str, call: Callable[[VectorCollection], Any]
) -> None:
    collection = filled(metric="cosine")
    logged = []
    collection.journal = lambda *change: logged.append(change)
    with pytest.raises((ValueError, KeyError), match=words):
        call(collection)
    assert (
        collection.records == filled().records
        and len(collection.list_indexes()) == 1
        and not logged
    )
