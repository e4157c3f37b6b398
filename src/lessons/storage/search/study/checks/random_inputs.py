"""Random documents, spread unevenly over shards."""

from __future__ import annotations

from random import Random

from lessons.check import input_sweep
from lessons.check.check_result import CheckResult
from lessons.storage.search.query.scatter_gather import ScatterGather
from lessons.storage.search.study.checks.invariants import (
    FacetErrorBounded,
    PagesMatchRanking,
    ScoresIndependentOfSharding,
)

WORDS = ("red", "fox", "snow", "hen")


def sharding_preserves_the_ranking(rng: Random) -> CheckResult:
    """Scores and pages are those of a single index."""
    shards = [
        {
            f"{shard}/{number}": " ".join(rng.choices(WORDS, k=rng.randint(1, 5)))
            for number in range(rng.randint(1, 8))
        }
        for shard in range(rng.randint(2, 3))
    ]
    query = rng.choice(WORDS)
    wrong_score = ScoresIndependentOfSharding(ScatterGather, shards, query)
    return wrong_score or PagesMatchRanking(
        ScatterGather, shards, query, rng.randint(1, 3)
    )


def facet_errors_are_bounded(rng: Random) -> CheckResult:
    """The true count of each value is within the reported error."""
    shards = ["".join(rng.choices("abcd", k=rng.randint(1, 10))) for _ in range(3)]
    return FacetErrorBounded(ScatterGather, shards, rng.randint(1, 2))


INPUT_SWEEP = input_sweep(sharding_preserves_the_ranking, facet_errors_are_bounded)
