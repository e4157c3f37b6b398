"""The minimal module, its lab, and the chapter's measurements."""

from __future__ import annotations

from itertools import product
from typing import Any

import pytest

from lessons.check import sweep
from lessons.lab import Stage
from lessons.minimal.distributed_sql import Shard, shards_of
from lessons.storage.distributed_sql.study.figures import REVENUE, run_query
from lessons.storage.distributed_sql.study.lab import DESIGNS
from lessons.storage.distributed_sql.study.lab.model import STATEMENTS, CommitRun, Plan
from lessons.storage.distributed_sql.study.lab.view import CommitPicture
from lessons.storage.distributed_sql.study.minimal_scenarios import (
    MINIMAL_SWEEP,
    scripted,
)
from tests.edits import sources
from tests.effort import LONG


def test_a_scan_visits_only_the_shards_of_its_prefix() -> None:
    assert shards_of("accounts/") == ("s1", "s2")
    assert shards_of("accounts/02") == ("s1",)
    assert shards_of("accounts/03") == ("s2",)
    assert shards_of("by_owner/bob/") == ("s3",)


def test_the_index_follows_a_change_of_owner() -> None:
    sim = scripted("0 n1 give 1 bob; 0.2 n1 find alice; 0.2 n2 find bob")
    sim.run(1.0)
    assert (sim.state["n1"].answer, sim.state["n2"].answer) == ("none", "1, 2, 3")


@pytest.mark.parametrize("delay", [0.005, 0.055])
def test_the_first_of_two_writers_wins(delay: float) -> None:
    sim = scripted(f"0 n1 transfer 1 3; {delay} n2 transfer 1 4")
    sim.run(1.0)
    assert sim.state["n1"].answer == "committed"
    assert sim.state["n2"].answer == "aborted"


@pytest.mark.extended
def test_random_runs_keep_the_invariants() -> None:
    assert sweep(MINIMAL_SWEEP, range(1000 if LONG else 50)).holds


@pytest.mark.extended
@pytest.mark.parametrize("design", DESIGNS.values())
def test_only_the_correct_design_survives_every_fault_of_the_lab(design: type) -> None:
    losses = ["", "Prepare to s1", "Prepare to s2", "Propose to s1", "Outcome to s2"]
    holds = True
    for statement, fault, time, lost in product(
        STATEMENTS, ("crash", "pause"), range(5, 70, 20), losses
    ):
        run = CommitRun(design, Plan(statement, fault, time, lost=frozenset({lost})))
        holds &= all(each.holds for each in run.invariants())
        CommitPicture(run, Stage()).draw()
        if design is Shard:
            commits = time > 40 and not (
                lost.endswith("s1") or lost == f"Prepare to {run.other}"
            )
            assert (run.ending(run.other) == "committed") == commits
    assert holds == (design is Shard)


def test_shards_return_partial_sums() -> None:
    result, replies = run_query(REVENUE)
    assert result == [("alice", 60), ("bob", 80)]
    assert [len(rows) for _, rows in replies] == [2, 2]


def test_further_shards_prepare_in_parallel() -> None:
    cells = sources("distributed_sql", "code")
    names: dict[str, Any] = {}
    exec(next(cell for cell in cells if "def commit_latency" in cell), names)
    one, two, four = (measured for *_, measured in names["rows"])
    assert one < two == four
