"""A small failing case for each naive design."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from math import nan
from typing import Any, cast

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.storage.vector_database import (
    HnswIndex,
    IvfIndex,
    VectorCollection,
    VectorSchema,
)
from lessons.storage.vector_database.shards import VectorClient, VectorServer
from lessons.storage.vector_database.study.checks import invariants, naive
from lessons.storage.vector_database.study.checks.scenarios import scripted
from lessons.storage.vector_database.study.experiments import (
    clusters,
    held_out,
    indexed,
)
from lessons.storage.vector_database.study.minimal_naive import (
    SHOWN,
)

TWO_GROUPS = [
    (id, (100.0 * (id // 6) + id % 3, id % 2), {"label": 0}) for id in range(12)
]
HUNDRED = clusters(100, groups=1, spread=50)
DELETED = "0.06 alice delete 1; 0.07 alice search 0 0 2"
CRASHED = "0.06 crash s1; 0.07 alice search 0 0 2"


def half_deleted(version: type[HnswIndex]) -> tuple[Any, ...]:
    """Index 100 vectors and delete every second one."""
    collection = indexed(HUNDRED, version, m=3)
    collection.delete(*range(0, 100, 2))
    return (collection,)


def entry_neighbours_deleted(version: type[HnswIndex]) -> tuple[Any, ...]:
    """Delete the entry point's neighbours, and ask for the 50 vectors nearest to it."""
    collection = indexed(HUNDRED, version)
    index = cast(HnswIndex, collection.indexes.ready["hnsw"])
    collection.delete(*index.neighbours(index.entry, 0))
    return collection, index.node_vectors[index.entry], 50


def index_before_data(version: type[IvfIndex]) -> tuple[Any, ...]:
    """Create the index on an empty collection, and then insert 400 vectors."""
    rows, queries = held_out(clusters(420, groups=8, dimension=16, spread=110), 20)
    return indexed(rows, version, first=True, nlist=8), queries, 1, 0.8


def with_nan(version: type[VectorSchema]) -> tuple[Any, ...]:
    """Insert 0.1, NaN and 0.9, and search by inner product with 1."""
    collection = VectorCollection(version(1, "dot"))
    for id, value in enumerate((0.1, nan, 0.9)):
        with suppress(ValueError):
            collection.put(id, [value])
    return collection, (1.0,), 3


COUNTEREXAMPLES = (
    Counterexample(
        "k-nearest-neighbour graph",
        naive.KnnGraph,
        HnswIndex,
        "AllVectorsReachable",
        PropertyCheck(
            invariants.AllVectorsReachable,
            lambda version: (indexed(TWO_GROUPS, version, m=4),),
        ),
        "There are two clusters of six vectors. Every vector's four nearest "
        "neighbours are in its own cluster, so no edge joins the clusters.",
        "Malkov and Yashunin 2020",
    ),
    Counterexample(
        "HNSW without the ring",
        naive.WithoutRing,
        HnswIndex,
        "AllVectorsReachable",
        PropertyCheck(
            invariants.AllVectorsReachable,
            lambda version: (indexed(clusters(100, 4, 8), version, m=3),),
        ),
        "Nothing is deleted, but pruning full neighbour lists removes every edge to "
        "vector 74.",
        "our own run",
    ),
    Counterexample(
        "post-filtering",
        naive.PostFiltering,
        HnswIndex,
        "FilteredSearchIsComplete",
        PropertyCheck(
            invariants.FilteredSearchIsComplete,
            lambda version: (indexed(HUNDRED, version), (0, 0), 5, "label = 7"),
        ),
        "Ten of 100 vectors match the filter. The query asks for five, but the 20 "
        "nearest vectors include fewer.",
        "pgvector/pgvector#259, #671",
    ),
    Counterexample(
        "unlink on delete",
        naive.UnlinkOnDelete,
        HnswIndex,
        "AllVectorsReachable",
        PropertyCheck(invariants.AllVectorsReachable, half_deleted),
        "Deleting half of the vectors removes the only path to some of the others.",
        "our own run",
    ),
    Counterexample(
        "early termination",
        naive.EarlyTermination,
        HnswIndex,
        "FilteredSearchIsComplete",
        PropertyCheck(invariants.FilteredSearchIsComplete, entry_neighbours_deleted),
        "Every neighbour of the first result is a more distant tombstone, so the "
        "search returns one result instead of 50.",
        "nmslib/hnswlib#344",
    ),
    Counterexample(
        "untrained centroids",
        naive.UntrainedCentroids,
        IvfIndex,
        "RecallMeetsTarget",
        PropertyCheck(invariants.RecallMeetsTarget, index_before_data),
        "The centroids were chosen before any data arrived, so the cell boundaries "
        "cut through every cluster.",
        "open-webui/open-webui#30134",
    ),
    Counterexample(
        "accept NaN",
        naive.AcceptNaN,
        VectorSchema,
        "ExactSearchIsCorrect",
        PropertyCheck(invariants.ExactSearchIsCorrect, with_nan),
        "Every comparison with NaN is false, so sorting leaves 0.1 ahead of 0.9.",
        "IEEE 754, comparisons",
    ),
    Counterexample(
        "stale index",
        naive.StaleIndex,
        VectorServer,
        "NoStaleResults",
        SimulationCheck(
            partial(scripted, events=DELETED), 0.1, invariants.NoStaleResults
        ),
        "Point 1 is deleted from the records, but the index still returns it.",
        "our own run",
    ),
    Counterexample(
        "hide partial results",
        naive.HidePartialResults,
        VectorClient,
        "MatchesSingleNode",
        SimulationCheck(
            partial(scripted, events=CRASHED), 0.15, invariants.MatchesSingleNode
        ),
        "One shard is down. The other also has two points, so the result looks "
        "complete.",
        "Fox and Brewer 1999",
    ),
    *SHOWN,
)
