"""A small failing case for each naive design."""

from __future__ import annotations

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.sim import Simulation
from lessons.storage.analytics_engine import AnalyticsCoordinator, Warehouse
from lessons.storage.analytics_engine.study.checks import naive
from lessons.storage.analytics_engine.study.checks.invariants import (
    AllQueriesAnswered,
    MatchesSingleNode,
    OptimizerPreservesResults,
)
from lessons.storage.analytics_engine.study.checks.scenarios import (
    build_cluster,
    late_worker,
)
from lessons.storage.analytics_engine.study.data import (
    TRIPS,
    numbers,
    small_tables,
    warehouse_with,
)
from lessons.storage.analytics_engine.study.minimal_naive import SHOWN

UNMATCHED = "SELECT a.x FROM a LEFT JOIN b ON a.x = b.x WHERE b.x IS NULL"


def repeated_query(version: type[AnalyticsCoordinator]) -> Simulation:
    """Let Alice count 12 trips, append one, and count again."""
    script = "first", ("trips", TRIPS, (("Oslo", 1, 90),)), "second"
    questions = dict.fromkeys(("first", "second"), "SELECT COUNT(*) FROM trips")
    return build_cluster(
        version, small_tables(1), script, questions=questions, workers=1
    )


def on_three(text: str, **tables: tuple[int | None, ...]) -> PropertyCheck:
    """Return a check that runs a query on these tables with three workers."""
    loads = numbers(**tables)
    return PropertyCheck(
        MatchesSingleNode,
        lambda version: (
            warehouse_with(loads, version, workers=3, row_group_size=2),
            loads,
            text,
        ),
    )


COUNTEREXAMPLES = (
    Counterexample(
        "average of averages",
        naive.AverageOfAverages,
        Warehouse,
        "MatchesSingleNode",
        on_three("SELECT AVG(x) FROM a", a=(0, 0, 90)),
        "One worker has 0 and 0, and another has 90. The average of their averages is"
        " 45, but the true average is 30.",
        "Gray et al. 1997",
    ),
    Counterexample(
        "NULL keys match",
        naive.NullKeysMatch,
        Warehouse,
        "MatchesSingleNode",
        on_three("SELECT * FROM a JOIN a b USING (x)", a=(1, None)),
        "A self-join of the values 1 and NULL returns two rows instead of one.",
        "the SQL standard",
    ),
    Counterexample(
        "filter below an outer join",
        naive.FilterBelowOuterJoin,
        Warehouse,
        "OptimizerPreservesResults",
        PropertyCheck(
            OptimizerPreservesResults,
            lambda version: (
                warehouse_with(numbers(a=(1,), b=(1,)), version),
                UNMATCHED,
            ),
        ),
        "The filter removes the matching row before the join, so the left row appears"
        " to be unmatched.",
        "Galindo-Legaria and Rosenthal 1997",
    ),
    Counterexample(
        "partitioned NOT IN",
        naive.PartitionedNotIn,
        Warehouse,
        "MatchesSingleNode",
        on_three(
            "SELECT x FROM a WHERE x NOT IN (SELECT x FROM b)",
            a=(1, 2, 3, 4),
            b=(None,),
        ),
        "The NULL is sent to one worker, so the others answer as if it did not exist.",
        "the SQL standard",
    ),
    Counterexample(
        "OFFSET on every worker",
        naive.OffsetOnEveryWorker,
        Warehouse,
        "MatchesSingleNode",
        on_three("SELECT x FROM a ORDER BY x LIMIT 1 OFFSET 1", a=(1, 2)),
        "The worker skips 1 and sends 2. The final stage skips that row as well, and "
        "returns nothing.",
        "the SQL standard",
    ),
    Counterexample(
        "accept duplicate outputs",
        naive.AcceptDuplicateOutputs,
        Warehouse,
        "TaskOutputsCountOnce",
        SimulationCheck(late_worker, 2.0, AllQueriesAnswered),
        "w1 is slow, so its task is retried on w2, and both outputs arrive.",
        "Dean and Ghemawat 2004",
    ),
    Counterexample(
        "inverted priority",
        naive.InvertedPriority,
        AnalyticsCoordinator,
        "PriorityIsRespected",
        SimulationCheck(
            lambda version: build_cluster(version, small_tables(1), ([5, 1, 9],)),
            2.0,
            AllQueriesAnswered,
        ),
        "Queries of priority 1 and 9 are queued, and the one of priority 1 runs first.",
        "this chapter",
    ),
    Counterexample(
        "unversioned cache key",
        naive.UnversionedCacheKey,
        AnalyticsCoordinator,
        "CachedResultsAreFresh",
        SimulationCheck(repeated_query, 2.0, AllQueriesAnswered),
        "Alice runs a query, appends a trip, repeats the query, and gets the old "
        "result.",
        "this chapter",
    ),
    *SHOWN,
)
