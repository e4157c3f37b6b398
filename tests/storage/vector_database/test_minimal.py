"""The minimal HNSW, judged by the same invariants as the full package."""

from random import Random

import pytest

from lessons.minimal.vector_database import Hnsw, brute_force, recall
from lessons.storage.vector_database.study import figures
from lessons.storage.vector_database.study.checks import invariants
from lessons.storage.vector_database.study.experiments import (
    clusters,
    held_out,
    indexed,
)
from lessons.storage.vector_database.study.minimal_checks import MinimalIndex
from tests.effort import FURTHER


@pytest.mark.extended
@pytest.mark.parametrize(
    "seeds",
    [range(30), pytest.param(range(30, 1000), marks=FURTHER)],
)
def test_random_writes_and_filters_preserve_the_invariants(seeds: range) -> None:
    for seed in seeds:
        rng = Random(seed)
        rows = clusters(40, 3, spread=rng.choice((2, 30)), seed=seed)
        collection = indexed(rows, MinimalIndex, m=rng.randint(2, 4), seed=seed)
        for _ in range(12):
            point = (rng.randint(-99, 99), rng.randint(-99, 99))
            id = rng.choice(sorted(collection.records))
            if rng.random() < 0.5:
                collection.delete(id)
            else:
                collection.put(id, point, {"label": rng.randrange(10)})
            k = rng.randint(1, 12)
            where = f"label < {rng.randint(1, 10)}"
            assert not invariants.FilteredSearchIsComplete(collection, point, k, where)
            live = {id: record.values for id, record in collection.records.items()}
            exact = collection.search(point, 40, index="flat").hits
            assert [id for _, id in brute_force(live, point, 40)] == [
                hit.id for hit in exact
            ]
            assert set(collection.search(point, k).hits) <= set(exact)  # None is stale.
        assert not invariants.DegreeIsBounded(collection.indexes.ready["hnsw"])


def test_recall_meets_the_target_on_held_out_queries() -> None:
    rows, queries = held_out(clusters(330, groups=8, dimension=16, spread=60), 30)
    collection = indexed(rows, MinimalIndex)
    assert invariants.RecallMeetsTarget(collection, queries, 20, 0.95) is None


def test_a_wider_beam_escapes_a_local_minimum() -> None:
    graph = figures.eight_points()
    assert [id for _, id in graph.search(figures.QUERY, 1, ef_search=1)] == [3]
    assert [id for _, id in graph.search(figures.QUERY, 1, ef_search=2)] == [6]


def test_the_heuristic_skips_a_candidate_behind_a_selected_neighbour() -> None:
    graph = Hnsw()
    graph.vectors = {1: (2, 0), 2: (3, 1), 3: (-4, 0)}
    assert graph.select_neighbours(brute_force(graph.vectors, (0, 0), 3), 2) == [1, 3]


def test_a_scan_finds_a_match_that_is_unreachable() -> None:
    graph = figures.eight_points()
    graph.layers[0][5].remove(6)
    assert graph.search(figures.QUERY, 2, matches=lambda id: id == 6)[0][1] == 6


def test_an_empty_index_has_no_results() -> None:
    assert Hnsw().search((0, 0), 3) == []


def test_recall_counts_only_true_neighbours() -> None:
    assert recall([(1, 1), (3, 3)], [(1, 1), (2, 2)]) == 0.5


def test_an_id_cannot_be_inserted_twice() -> None:
    graph = Hnsw()
    graph.insert(1, (0, 0))
    with pytest.raises(ValueError, match="already"):
        graph.insert(1, (3, 4))
    assert graph.search((0, 0), 1) == [(0, 1)]
