"""Versions, locks, the dependency graph, and Spanner's protocol."""

from itertools import combinations, permutations
from random import Random

import pytest

from lessons.agreement.isolation.spanner import SpannerClient
from lessons.agreement.isolation.study import true_time
from lessons.agreement.isolation.study.checks import naive
from lessons.agreement.isolation.study.checks.invariants import by_timestamp, find_order
from lessons.agreement.isolation.study.checks.scenarios import (
    audit_during_transfer,
    busy_bank,
    is_correct,
)
from lessons.agreement.isolation.study.checks.workload import INITIAL
from lessons.agreement.isolation.study.lab.model import PROGRAMS, interleave
from lessons.agreement.isolation.study.schedules import LEVELS, run
from lessons.agreement.isolation.study.true_time import EPSILON, add_nodes
from lessons.lab import Session, find, setting
from lessons.minimal.isolation import Decision, LockingShard, Shard
from lessons.sim import Link, Simulation, Uniform
from lessons.trace import Trace
from tests.edits import sources
from tests.effort import FURTHER
from tests.lab.playing import play

OPENING = "alice scan 1 2; bob scan 1 2; alice write 1 0; alice commit; "
LADDER = [
    naive.ReadsLatest,
    naive.SnapshotsOnly,
    naive.SnapshotIsolation,
    naive.ValidatesRows,
    Shard,
]
#: Each task continues the opening. The designs before this index fail it.
TASKS = {
    "bob read 1; bob commit": 1,
    "bob write 1 110; bob commit": 2,
    "bob write 2 0; bob commit": 3,
    "bob commit; alice scan 3 4; bob scan 3 4; alice write 3 1; bob write 4 1; "
    "alice commit; bob commit": 4,
}
SEEDS = [range(40), pytest.param(range(40, 1000), marks=FURTHER)]


def random_customers(seed: int, design: type = SpannerClient) -> Trace:
    """Run three clients with random message delays and clock errors within epsilon."""
    rng = Random(seed)
    errors = {name: rng.uniform(-EPSILON, EPSILON) for name in ("alice", "bob", "eve")}
    sim = Simulation(seed, network=Link(Uniform(0.0001, 0.001), reorder=0.2))
    add_nodes(sim, design, EPSILON, errors)
    for name in errors:
        sim.at(0.1).ask(name, "work")
    return sim.run(until=2.0)


def externally_consistent(trace: Trace) -> bool:
    """Return whether each transaction's timestamp exceeds those of earlier commits."""
    return all(
        first.value[0] < second.value[0]
        for first, second in permutations(trace.history(), 2)
        if first.name == "write" and first.returned and first.returned < second.called
    )


@pytest.mark.parametrize("task", TASKS)
def test_each_design_prevents_one_more_anomaly(task: str) -> None:
    for index, design in enumerate(LADDER):
        assert run(OPENING + task, design).serializable == (index >= TASKS[task])


@pytest.mark.parametrize(
    ("design", "total"),
    [(naive.ReadsLatest, 190), (naive.NoWaiting, 190), (Shard, 200)],
)
def test_an_audit_must_wait_for_a_prepared_write(
    design: type[Shard], total: int
) -> None:
    sim = audit_during_transfer(design)
    sim.run(until=0.3)
    assert sim.state["carol"].answer == f"sum {total}"


@pytest.mark.parametrize("seeds", SEEDS)
def test_timestamp_order_is_a_serial_order(seeds: range) -> None:
    writers = 0
    for seed in seeds:
        sim = busy_bank(seed)
        sim.run(until=5.0)
        committed = by_timestamp(sim.state)
        assert not sim.violation
        assert find_order(committed, INITIAL) == committed
        assert not sim.state["s1"].pending
        assert not sim.state["s2"].pending
        writers += sum(tx.steps[-1].kind == "write" for tx in committed)
    assert writers >= len(seeds), "a system that aborts every write is serializable too"


@pytest.mark.parametrize(
    "design", [*LADDER[:-1], naive.NoWaiting, naive.ShortReadLocks, naive.AlwaysWaits]
)
def test_random_runs_expose_each_naive_design(design: type[Shard]) -> None:
    assert not all(is_correct(seed, design) for seed in range(200))


@pytest.mark.parametrize("seeds", SEEDS)
def test_spanner_finishes_in_timestamp_and_real_time_order(seeds: range) -> None:
    for seed in seeds:
        trace = random_customers(seed)
        history = trace.history()
        assert [operation.outcome for operation in history] == ["ok"] * 12
        assert externally_consistent(trace)
        commits = [each.value[0] for each in history if each.name == "write"]
        for time, rows in (each.value for each in history if each.name == "read"):
            moved = 10 * sum(commit <= time for commit in commits)
            assert rows == {1: 100 - moved, 2: 100 + moved}


def test_external_consistency_needs_commit_wait_and_a_true_error_bound() -> None:
    run = true_time.deposit_then_read
    assert externally_consistent(run())
    assert not externally_consistent(run(true_time.NoCommitWait))
    assert not externally_consistent(run(error=0.01))


@pytest.mark.parametrize("seeds", SEEDS)
def test_locking_is_serializable_and_free_of_deadlocks(seeds):
    assert all(is_correct(seed, LockingShard) for seed in seeds)


@pytest.mark.parametrize(
    ("steps", "status", "waited"),
    [
        ("alice read 1; bob read 1; alice commit", "done", False),
        ("alice read 1; bob write 3 5; alice commit", "done", False),
        ("alice read 1; bob write 1 5; alice commit", "aborted", False),
        ("alice scan 3 4; bob write 4 5; alice commit", "aborted", False),
        ("bob begin; alice read 1; bob write 1 5; alice commit", "done", True),
    ],
)
def test_only_an_older_transaction_waits_for_a_conflicting_lock(steps, status, waited):
    outcome = run(steps, LockingShard).outcomes[-2]
    assert (outcome.status, outcome.waited) == (status, waited)


@pytest.mark.parametrize("design", [Shard, LockingShard])
def test_a_transaction_reads_its_own_writes(design):
    read = run("alice write 3 7; alice scan 2 4", design).outcomes[-1]
    assert read.step.rows == {2: 100, 3: 7}


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize("program", PROGRAMS)
@pytest.mark.parametrize("level", LEVELS)
def test_a_schedule_of_the_lab_has_a_cycle_exactly_if_it_has_no_order(program, level):
    for rows in combinations(range(8), 4):
        result = run(interleave(program, rows), LEVELS[level])
        has_cycle = len({edge.before.client for edge in result.dependencies}) == 2
        assert has_cycle != result.serializable
        assert result.committed
        if level in ("validation", "locking"):
            assert result.serializable


def test_conflicts_are_as_frequent_as_the_chapter_predicts():
    (cell,) = [
        text for text in sources("isolation", "code") if "def conflicts(" in text
    ]
    page = {}
    exec(cell.partition("\nrows = ")[0], page)
    counts = [
        tuple(page["conflicts"](design, 4).values()) for design in LEVELS.values()
    ]
    assert counts == [(4, 0, 0), (1, 3, 0), (0, 6, 0), (0, 6, 6)]


@pytest.mark.parametrize(
    "steps", ["", "alice", "alice fly", "alice read x", "s1 read 1"]
)
def test_a_malformed_schedule_is_rejected(steps):
    with pytest.raises(ValueError, match="step is"):
        run(steps, Shard)


def test_the_lab_explains_the_result_after_a_change_of_level():
    session = Session(find("agreement/isolation"))
    play(session, setting("level", "snapshot"))
    assert "write of #1, which Bob also wrote" in session.run.line.current.text


def test_a_wrong_final_row_is_found_even_if_nobody_reads_it() -> None:
    class AddsARow(Shard):
        def on_decision(self, sender: str, decision: Decision) -> None:
            super().on_decision(sender, decision)
            self.versions[999] = {0: 1}

    assert is_correct(0)
    assert not is_correct(0, AddsARow)
