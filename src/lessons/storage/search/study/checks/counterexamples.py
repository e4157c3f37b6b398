"""A small scenario for each naive design in which it violates an invariant."""

from __future__ import annotations

from functools import partial

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.sim import Simulation
from lessons.storage.search import IndexWriter
from lessons.storage.search.query.scatter_gather import ScatterGather
from lessons.storage.search.study.checks import naive
from lessons.storage.search.study.checks.invariants import (
    FacetErrorBounded,
    PagesMatchRanking,
    ScoresIndependentOfSharding,
)
from lessons.storage.search.study.checks.nodes import IndexNode
from lessons.storage.search.study.checks.scenarios import four_documents, scripted
from lessons.storage.search.study.minimal_naive import SHOWN

MERGE = (
    "0.01 bob index 6 hen; 0.02 bob index 7 fox; 0.03 index refresh; "
    "0.04 bob index 8 owl; 0.05 bob index 9 elk; 0.06 index refresh; "
    "0.1 index begin_merge; 0.12 bob delete 7; 0.14 index commit; "
    "0.16 index finish_merge"
)
DELETION = (
    "0.01 bob index 1 fox; 0.02 bob index 2 fox; 0.03 bob index 3 fox; "
    "0.04 index refresh; 0.05 bob delete 2; 0.06 index refresh; 0.07 alice search fox"
)
OVERTAKEN = (
    "0.01 bob index 7 fox; 0.0101 delay bob index 1 0.04; 0.02 bob index 8 hen; "
    "0.03 bob delete 7; 0.04 restart index"
)
UNEVEN = [
    {f"a{n}": "fox" + " snow" * n for n in (1, 2, 3, 4)},
    {f"b{n}": "fox" + " snow" * n for n in (5, 6)},
]
SKEWED = [
    {f"{name}{n}": "fox" if n < foxes else "hen" for n in range(100)}
    for name, foxes in (("a", 50), ("b", 1))
]


def opening(version: type) -> Simulation:
    """Alice searches while Bob replaces a document, and then the power fails."""
    sim = scripted(
        version,
        "0.209 crash index; 0.209 crash bob; 0.22 restart index; 0.23 alice search "
        "red; 0.24 alice search fox",
    )
    return four_documents(sim)


COUNTEREXAMPLES = (
    Counterexample(
        "updates posting lists in place",
        naive.InPlaceUpdates,
        IndexNode,
        "SnapshotReads",
        SimulationCheck(opening, 0.25),
        "A search runs between the updates of two posting lists, and misses a "
        "document that matched throughout.",
        "this chapter",
    ),
    Counterexample(
        "loses deletions during a merge",
        naive.MergeLosesDeletions,
        IndexWriter,
        "DeletesAreFinal",
        SimulationCheck(partial(scripted, story=MERGE, eager=False), 0.2),
        "Document 7 is deleted while its segment is being merged, and reappears in "
        "the merged segment.",
        "quickwit-oss/tantivy#96",
    ),
    Counterexample(
        "counts deleted documents",
        naive.CountsDeletedDocuments,
        IndexWriter,
        "SnapshotReads",
        SimulationCheck(partial(scripted, story=DELETION, eager=False), 0.1),
        "One of three documents is deleted. The search returns two hits but reports a "
        "total of three.",
        "quickwit-oss/tantivy#527",
    ),
    Counterexample(
        "one page from each shard",
        naive.OnePagePerShard,
        ScatterGather,
        "PagesMatchRanking",
        PropertyCheck(PagesMatchRanking, lambda version: (version, UNEVEN, "fox", 2)),
        "One shard has the top four hits, so the second page shows hits 5 and 6 "
        "instead of 3 and 4.",
        "this chapter",
    ),
    Counterexample(
        "scores with local statistics",
        naive.LocalStatistics,
        ScatterGather,
        "ScoresIndependentOfSharding",
        PropertyCheck(
            ScoresIndependentOfSharding, lambda version: (version, SKEWED, "fox")
        ),
        "A term occurs in 50 of 100 documents on one shard and 1 of 100 on another, "
        "so its IDF is 0.69 or 4.21 instead of 1.36.",
        "Elasticsearch Guide, Getting consistent scoring",
    ),
    Counterexample(
        "keeps no tombstones",
        naive.NoTombstones,
        IndexWriter,
        "DeletesAreFinal",
        SimulationCheck(partial(scripted, story=OVERTAKEN, in_order=False), 0.1),
        "Operation 3 deletes a document and the replica restarts. The delayed "
        "operation 1 then restores the document.",
        "this chapter",
    ),
    Counterexample(
        "merges only the top facet values",
        naive.TopFacetsOnly,
        ScatterGather,
        "FacetErrorBounded",
        PropertyCheck(
            FacetErrorBounded, lambda version: (version, ["aaabb", "cccbb"], 1)
        ),
        "Value b is second on both shards but first overall. The result is a, and is "
        "reported as exact.",
        "elastic/elasticsearch#1305",
    ),
    *SHOWN,
)
