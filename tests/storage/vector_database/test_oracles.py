"""Search results compared with independently computed nearest neighbours."""

from __future__ import annotations

from functools import cache
from typing import Any

import pytest

from lessons.partitioning.hash_ring import Member
from lessons.partitioning.sharding import initial_shard_map
from lessons.storage.vector_database import (
    VectorCollection,
    VectorIndexSpec,
    VectorSchema,
    merge_results,
)
from tests import oracles
from tests.effort import one_in

pytestmark = oracles.needs("vector_database")
SCORES = {
    "l2": lambda distance: distance,
    "cosine": lambda distance: 1 - distance,
    "dot": lambda distance: -distance,
}


def pixels(text: str) -> list[int]:
    return [int(letter, 17) for letter in text]


@cache
def cases() -> list[dict[str, Any]]:
    return [
        case
        for document in oracles.documents("vector_database", "queries*.json")
        for case in document
    ]


@cache
def collections(metric: str, shards: int) -> list[VectorCollection]:
    where = initial_shard_map([Member("s1")], shards, replication_factor=1)
    made = {
        shard.name: VectorCollection(VectorSchema(64, metric, ("label",)))
        for shard in where.shards
    }
    for path in oracles.files("vector_database", "digits*.txt"):
        for id, label, text in map(
            str.split, filter(str.strip, path.read_text().splitlines())
        ):
            made[where.shard(id).name].put(int(id), pixels(text), {"label": int(label)})
    return list(made.values())


@pytest.mark.extended
@pytest.mark.parametrize("shards", one_in(2, [1, 4]))
@pytest.mark.parametrize("key", [*SCORES, "l2_only_label"])
def test_exact_search_matches_the_reference(key: str, shards: int) -> None:
    metric = key.partition("_")[0]
    for case in cases():
        near = pixels(case["query"])
        where = None if key == metric else f"label = {case['only_label']}"
        answer = merge_results(
            [
                each.search(near, where=where, index="flat")
                for each in collections(metric, shards)
            ],
            10,
        )
        assert answer.exact and list(answer.ids) == [id for id, _ in case[key]], case[
            "query"
        ]
        scores = [SCORES[metric](hit.distance) for hit in answer.hits]
        assert scores == pytest.approx(
            [score for _, score in case[key]], rel=0, abs=2e-9 * (metric == "cosine")
        )


@pytest.mark.extended
@pytest.mark.parametrize(
    ("kind", "effort", "most"), [("hnsw", 20, 160), ("ivf", 4, 330), ("pq", 100, 116)]
)
def test_indexes_reach_high_recall_with_few_distances(
    kind: str, effort: int, most: int
) -> None:
    if len(cases()) < 10:
        pytest.skip("too few cases for a mean")
    (collection,) = collections("l2", 1)
    collection.create_index(VectorIndexSpec(kind, nlist=32))
    answers = [
        collection.search(pixels(case["query"]), index=kind, search_effort=effort)
        for case in cases()
    ]
    found = [
        hit.distance <= case["l2"][-1][1]
        for case, it in zip(cases(), answers, strict=True)
        for hit in it.hits
    ]
    assert sum(found) >= 0.93 * 10 * len(answers)
    assert sum(answer.distances for answer in answers) <= most * len(answers)
