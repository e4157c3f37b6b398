"""The measured costs of reads and writes."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.agreement.raft.study.checks.invariants import leader_of
from lessons.agreement.replicated_kv.study.experiments import (
    LEVELS,
    cost,
    load_of,
    load_run,
    until_done,
)


def price(level: str, **options: Any) -> float:
    """Messages between servers for one read of a level."""
    return cost(
        **{"request_kind": "read", "total": 100, **LEVELS[level], **options}
    ).messages


@pytest.mark.extended
@pytest.mark.parametrize("size", [3, 5, 7])
def test_read_index_costs_one_round_trip_per_follower(
    size: int,
) -> None:
    assert price("linearizable, leader", size=size) == pytest.approx(
        2 * (size - 1), rel=0.02
    )
    assert price("linearizable, follower", size=size) == pytest.approx(
        2 * (size - 1) + 2, rel=0.02
    )
    assert price("through the log", size=size) == pytest.approx(
        2 * (size - 1), rel=0.02
    )


@pytest.mark.parametrize(
    "level",
    ["linearizable, leader with a lease", "session, follower", "stale, follower"],
)
def test_local_reads_cost_no_messages(level: str) -> None:
    assert price(level) == 0.0


def test_concurrent_and_bounded_reads_share_read_indexes() -> None:
    assert price("linearizable, leader", concurrency=50, total=500) < 0.5
    assert price("linearizable, follower", concurrency=50, total=500) < 0.6
    assert price("bounded, 50 ms, follower") < 0.5


@pytest.mark.extended
def test_a_read_through_the_log_waits_for_a_disk_and_a_read_index_does_not() -> None:
    log, index, stale = (
        cost(**{"request_kind": "read", **LEVELS[level]}).seconds
        for level in ("through the log", "linearizable, leader", "stale, follower")
    )
    assert log > index + 0.0009 and index > 1.7 * stale


def test_load_issues_the_requested_number_of_operations() -> None:
    sim = load_run(3, 300, 40)
    load = until_done(sim)
    assert (load.done, load.started) == (300, 300)
    server = sim.node(str(leader_of(sim.state)))
    assert server.machine.keyspace.revision == 300  # type: ignore[attr-defined]
    assert load_of(sim) is load
