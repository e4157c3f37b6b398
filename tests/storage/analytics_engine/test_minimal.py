"""The minimal engine, and scripted runs of the full one."""

from __future__ import annotations

from functools import partial

import pytest

from lessons.check import counterexample_for, sweep
from lessons.minimal import analytics_engine as minimal
from lessons.minimal.analytics_engine import Between, Query
from lessons.sim import Simulation, script
from lessons.storage.analytics_engine import Warehouse
from lessons.storage.analytics_engine.study import minimal_scenarios as runs
from lessons.storage.analytics_engine.study.checks.counterexamples import (
    COUNTEREXAMPLES,
)
from lessons.storage.analytics_engine.study.checks.scenarios import build_cluster
from lessons.storage.analytics_engine.study.data import flights, small_tables


def full_run(
    actions: str,
    design: str = "",
    skew: float = 0.3,
    workers: int = 3,
    joins: str = "cost",
) -> Simulation:
    kind = counterexample_for(design, COUNTEREXAMPLES).naive if design else Warehouse
    sim = build_cluster(
        kind,
        small_tables(1, 24, skew),
        ("average",),
        seed=1,
        workers=workers,
        batch_size=1000,
        join_strategy=joins,
    )
    sim.apply(script("0.015 pause w1; 0.21 resume w1"))
    sim.apply(script(actions))
    sim.run(until=2.0)
    return sim


def test_a_scan_skips_row_groups_and_columns() -> None:
    groups = minimal.row_groups(runs.SIX_FLIGHTS, 3)
    query = Query("month", "avg", "delay", (Between("month", 7, 7),))
    batches = list(minimal.scan(groups, query))
    assert batches == [{"month": [7, 7, 8], "delay": [60, 5, 25]}]


@pytest.mark.extended
def test_random_queries_match_the_reference_under_faults() -> None:
    assert not sweep(runs.SWEEP, range(40)).failures


def test_the_sweep_detects_duplicate_outputs() -> None:
    build = partial(runs.trial, design=runs.AcceptsDuplicates)
    assert sweep(build, range(20), until=10.0).failures


def test_a_retried_task_is_counted_once() -> None:
    assert runs.slow_worker(minimal.Coordinator) == {"ATL": 3, "MIA": 3}
    assert runs.slow_worker(runs.AcceptsDuplicates) == {"ATL": 4, "MIA": 4}


def test_a_duplicate_matters_only_while_its_stage_is_open() -> None:
    design = "accept duplicate outputs"
    assert full_run("1.9 heal", design=design).violation is None
    faults = "0.02 crash w3"
    assert full_run(faults).violation is None
    violation = full_run(faults, design=design).violation
    assert violation and violation.invariant == "TaskOutputsCountOnce"


def test_an_unversioned_cache_returns_a_stale_result() -> None:
    actions = "0.6 alice add_trip; 1.0 alice question average"
    violation = full_run(actions, design="unversioned cache key").violation
    assert violation and violation.invariant == "CachedResultsAreFresh"


def test_more_workers_do_not_relieve_a_skewed_shuffle() -> None:
    def largest_join(workers: int, joins: str) -> int:
        sim = full_run(
            "0.6 alice question join", skew=1.0, workers=workers, joins=joins
        )
        attempts = sim.state["coordinator"].attempts
        return int(max(each.rows for each in attempts if "join" in each.work))

    assert largest_join(3, "shuffle") == largest_join(6, "shuffle") == 26
    assert largest_join(6, "broadcast") == 4 + 5
    assert largest_join(3, "broadcast") == 8 + 5


def test_the_flights_are_in_date_order() -> None:
    ((_, _, rows),) = flights()
    dates = [(int(month), int(day)) for month, day, *_ in rows]
    assert dates == sorted(dates)
