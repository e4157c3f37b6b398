"""A commit on three shards survives a failover in every state of its records."""

from __future__ import annotations

from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.agreement.transactions.messages import COMMITTING
from lessons.storage.distributed_sql import RetryTransaction, partitioned
from lessons.storage.distributed_sql.study.checks.naive import AbortsWithoutAsking
from tests.effort import long_unless
from tests.generated import generated
from tests.storage.distributed_sql.bench import Bench
from tests.storage.distributed_sql.commit_drill import (
    COORDINATOR_FAULTS,
    FAULTS,
    STRAGGLERS,
    Case,
    CommitDrill,
    Strike,
)
from tests.storage.distributed_sql.naive import ExpireByAge

#: On a primary and a backup of three shards, two records are each prepared, committed
#: and collected. The home record is also "committing" in between.
CHANGES = 2 * (3 * 2 * 3 + 1)


def test_the_drill_sees_every_state_of_every_record() -> None:
    drill = CommitDrill(Case())
    assert drill.run()
    assert len(drill.changes) == CHANGES


@pytest.mark.parametrize("shard", "abc")
def test_any_shard_can_refuse(shard: str) -> None:
    assert not CommitDrill(Case(refusing=shard)).run()


@pytest.mark.parametrize("straggler", STRAGGLERS[1:], ids=" is ".join)
def test_the_outcome_is_kept_for_each_straggler(straggler: tuple[str, str]) -> None:
    assert CommitDrill(Case(straggler=straggler)).run()


@pytest.mark.extended
@pytest.mark.parametrize("changes", range(1, CHANGES + 1))
@pytest.mark.parametrize(
    "fault", [pytest.param(it, marks=long_unless(it == "isolate")) for it in FAULTS]
)
def test_a_shard_fails_after_each_change(fault: str, changes: int) -> None:
    rng = Random(f"{fault} {changes}")
    coordinator = rng.choice(COORDINATOR_FAULTS)
    straggler = rng.choice(STRAGGLERS)
    CommitDrill(Case([Strike(changes, fault)], coordinator, straggler)).run()


@pytest.mark.extended
@pytest.mark.parametrize("changes", [7, 11, 13, 15, 17, 23])  # Those of a primary.
@pytest.mark.parametrize("fault", ["successor is ahead", "successor is behind"])
def test_a_change_reaches_only_one_backup(fault: str, changes: int) -> None:
    CommitDrill(Case([Strike(changes, fault)], coordinator="crash")).run()


def strikes(most_changes: int) -> st.SearchStrategy[Strike]:
    changes = st.sampled_from(range(1, most_changes + 1))
    shards = st.sampled_from([None, *"abc"])
    return st.builds(Strike, changes, st.sampled_from(list(FAULTS)), shards)


@pytest.mark.extended
@pytest.mark.long
@generated(60)
@given(
    st.builds(
        Case,
        st.tuples(strikes(CHANGES)) | st.tuples(strikes(CHANGES), strikes(6)),
        st.sampled_from(COORDINATOR_FAULTS),
        st.sampled_from(STRAGGLERS),
        st.booleans(),
        st.sampled_from([None] * 9 + [*"abc"]),
    )
)
def test_any_combination_of_faults(case: Case) -> None:
    CommitDrill(case).run()


@pytest.mark.parametrize("design", [AbortsWithoutAsking, ExpireByAge])
def test_the_drill_rejects_a_wrong_design(design: type) -> None:
    with pytest.raises(AssertionError, match="has 0 of her writes"):
        CommitDrill(Case(straggler=("c", "absent")), design).run()


@pytest.mark.parametrize(
    ("script", "is_queued"),
    [
        ("INSERT INTO t VALUES (3, 0)", False),
        ("INSERT INTO t VALUES (3, 0)", True),
        ("SELECT * FROM t; DELETE FROM t WHERE id = 1", False),
    ],
)
def test_no_conflict_with_an_acknowledged_commit(script: str, is_queued: bool) -> None:
    bench = Bench(shards=partitioned([("s1", "s2"), ("s3", "s4")], "range", [2]))
    bench("alice", "CREATE TABLE t (id INT PRIMARY KEY, v INT)")
    bench("alice", "INSERT INTO t VALUES (1, 0), (2, 0)")
    home, other = bench.node("s1"), bench.node("s3")
    first = bench.start(bench.session("alice").run("UPDATE t SET v = 1"))
    while not home.in_doubt(home.shards[0].name):
        bench.sim.step()
    bench.sim.faults.pause("s4")  # s3 has voted, but cannot replicate the outcome.
    if is_queued:  # It cannot even apply the outcome until this round ends.
        other.spawn(other.confirm_primary(other.shards[1]))
    bench.wait(first)
    bench("alice", f"BEGIN; {script}")
    second = bench.blocked("alice", "COMMIT")
    bench.sim.faults.resume("s4")
    bench.wait(second)


def test_no_write_skew_while_the_commit_point_is_replicated() -> None:
    bench = Bench(shards=partitioned([("s1", "s2")]))
    bench("alice", "CREATE TABLE t (id INT PRIMARY KEY, v INT)")
    bench("alice", "INSERT INTO t VALUES (1, 1), (2, 1)")
    bench("alice", "BEGIN; SELECT * FROM t; UPDATE t SET v = 0 WHERE id = 1")
    bench("bob", "BEGIN; SELECT * FROM t; UPDATE t SET v = 0 WHERE id = 2")
    home = bench.node("s1")
    records = home.tx_records[home.shards[0].name]
    first = bench.start(bench.session("alice").run("COMMIT"))
    while not any(each.record.state == COMMITTING for each in records.values()):
        bench.sim.step()
    bench.sim.faults.pause("s2")  # Alice's rows are not in the store yet.
    second = bench.blocked("bob", "COMMIT")
    bench.sim.faults.resume("s2")
    bench.wait(first)
    with pytest.raises(RetryTransaction):
        bench.wait(second)
