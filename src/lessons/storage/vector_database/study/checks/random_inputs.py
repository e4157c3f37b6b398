"""Random clustered vectors for IVF and both versions of HNSW."""

from __future__ import annotations

from contextlib import suppress
from math import inf, nan
from random import Random

from lessons.check import input_sweep
from lessons.check.check_result import CheckResult
from lessons.storage.vector_database import (
    HnswIndex,
    IvfIndex,
    VectorCollection,
    VectorSchema,
)
from lessons.storage.vector_database.study.checks.invariants import (
    AllVectorsReachable,
    ExactSearchIsCorrect,
    FilteredSearchIsComplete,
    RecallMeetsTarget,
)
from lessons.storage.vector_database.study.experiments import (
    clusters,
    held_out,
    indexed,
)


def recall_meets_its_target(rng: Random) -> CheckResult:
    """One probe finds most neighbours, whether the index or the data came first."""
    data = clusters(260, groups=8, dimension=16, spread=80, seed=rng.getrandbits(32))
    rows, queries = held_out(data, 20)
    collection = indexed(rows, IvfIndex, first=rng.random() < 0.5, nlist=8)
    return RecallMeetsTarget(collection, queries, 1, 0.7)


def exact_search_is_correct(rng: Random) -> CheckResult:
    """A collection either refuses an unusual number, or ranks it correctly."""
    collection = VectorCollection(VectorSchema(1, "dot"))
    values = [rng.uniform(-1, 1) for _ in range(5)] + rng.sample((0.0, inf, nan), 2)
    rng.shuffle(values)
    for id, value in enumerate(values):
        with suppress(ValueError):
            collection.put(id, [value])
    return ExactSearchIsCorrect(collection, (1.0,), rng.randint(1, 5))


def graph_searches_are_complete(rng: Random) -> CheckResult:
    """HNSW loses no vector, whatever the data, degree, deletions and filter."""
    rows = clusters(
        rng.randint(20, 100),
        groups=rng.randint(1, 6),
        dimension=rng.choice((2, 4, 8)),
        spread=rng.choice((5, 20, 80)),
        seed=rng.getrandbits(32),
    )
    collection = indexed(rows, HnswIndex, m=rng.randint(2, 8))
    deleted_share = rng.choice((0, 0.1, 0.5))
    for id, _, _ in rng.sample(rows, int(deleted_share * len(rows))):
        collection.delete(id)
    for _, near, _ in rng.sample(rows, 5):
        k = rng.randint(1, len(rows))
        where = rng.choice((None, f"label = {rng.randrange(10)}"))
        if problem := FilteredSearchIsComplete(collection, near, k, where):
            return problem
    return AllVectorsReachable(collection)


GRAPH_SWEEP = input_sweep(graph_searches_are_complete)
INPUT_SWEEP = input_sweep(exact_search_is_correct, recall_meets_its_target)
