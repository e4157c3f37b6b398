"""Every message fits in a frame, and obsolete versions are removed."""

from __future__ import annotations

import json
from typing import Any

import pytest

from lessons.net.frames import MAX_FRAME_SIZE
from lessons.partitioning.sharding import ShardMove, ShardOperator
from lessons.storage.distributed_sql import SqlLimits, SqlShard, partitioned
from lessons.storage.distributed_sql.sql.router import CATALOG_END
from lessons.storage.distributed_sql.study.checks.workload import ADD, AUDIT
from lessons.storage.distributed_sql.study.cluster import (
    BULK_TIMEOUT,
    CLUSTER,
    RejoiningShard,
    threaded_server,
)
from lessons.trace.events import Sent
from tests.storage.distributed_sql.bench import Bench

REPLICATED = partitioned([("s1", "s2", "s3")])
DEBIT = ADD.format(1, -10)


def assert_messages_fit(sql: Bench) -> None:
    for event in sql.sim.trace.events:
        if isinstance(event, Sent):
            text = json.dumps(CLUSTER.vocabulary.pack(event.message))
            assert (size := len(text)) < MAX_FRAME_SIZE, size
            CLUSTER.vocabulary.unpack(*json.loads(text))


@pytest.mark.extended
def test_concurrent_large_commits_and_backfill_fit_in_frames() -> None:
    sql = Bench(shards=REPLICATED)
    sql.sim.faults.crash("s3")
    sql("alice", DEBIT)
    inserts = (
        sql.db.run("INSERT INTO accounts VALUES (?, 1, ?)", row, "x" * 450_000)
        for row in range(3, 12)
    )
    for each in [*map(sql.start, inserts)]:
        sql.wait(each)
    sql.sim.faults.restart("s3")
    sql.wait(ShardOperator(sql.db.node, "oracle").move(ShardMove("-", "s1", "s3")))
    sql.pause(0.5)
    assert sql.node("s3").primary_roles and sql("alice", AUDIT) == ((199,),)
    assert_messages_fit(sql)


@pytest.mark.extended
def test_many_lookups_and_long_ranges_fit_into_frames() -> None:
    sql = Bench(setup=["CREATE TABLE t (k TEXT PRIMARY KEY, v TEXT)"])
    sql("alice", "BEGIN")
    sql(
        "alice",
        f"SELECT v FROM t WHERE k IN {tuple('abcdefghijkl')} AND v = ?",
        "x" * 400_000,
    )
    for letter in "abcd":
        sql("alice", "SELECT v FROM t WHERE k = ?", letter * 450_000)
    sql("alice", "INSERT INTO t VALUES ('a', 'b'); COMMIT")
    assert_messages_fit(sql)


def test_deeply_nested_filter_can_be_pushed_down() -> None:
    sql = Bench()
    assert sql(
        "alice", f"{AUDIT} WHERE id IN (1, 2) AND 0 < id" + " + balance" * 95
    ) == ((200,),)
    assert_messages_fit(sql)


@pytest.mark.extended
def test_long_lock_keys_escalate_to_a_table_lock() -> None:
    sql = Bench(setup=["CREATE TABLE t (k TEXT PRIMARY KEY)"])
    sql("alice", "BEGIN")
    for first in range(0, 1000, 200):
        rows = ", ".join(f"('{row:01900}')" for row in range(first, first + 200))
        sql("alice", f"INSERT INTO t VALUES {rows}")
    sql.blocked("bob", "INSERT INTO t VALUES ('x')")
    assert len(sql("alice", "SELECT k FROM t")) == 1000
    assert sql("alice", "COMMIT; SELECT count(*) FROM t WHERE k < 'x'") == ((1000,),)
    assert_messages_fit(sql)


class ShortRetention(SqlShard):
    record_retention = 0.4


def test_tombstone_outlives_older_snapshots_and_transaction_records() -> None:
    sql = Bench(version=ShortRetention, shards=REPLICATED)

    def keys() -> list[int]:
        return [
            len({key for key, _, _ in sql.node(name).store("-").scan(CATALOG_END)})
            for name in REPLICATED.servers
        ]

    sql("carol", "BEGIN")
    sql("alice", f"DELETE FROM accounts WHERE id = 2; {DEBIT}")
    sql.pause(0.7)
    assert sql("carol", AUDIT) == ((200,),)
    sql(
        "carol",
        "COMMIT; INSERT INTO accounts (id) VALUES (3); "
        f"DELETE FROM accounts WHERE id = 3; {DEBIT}; {DEBIT}",
    )
    sql.pause(0.21)
    assert keys() == [2, 2, 2]  # row 3 still has records
    sql.pause(0.5)
    assert keys() == [1, 1, 1] and sql("alice", AUDIT) == ((70,),)
    # A tombstone may have been in this range.
    assert sql.node("s1").store("-").changed_since(b"x", b"y", 1)


def test_horizon_respects_the_read_set_of_earlier_statements() -> None:
    sql = Bench(level="read committed")
    sql(
        "alice",
        "CREATE TABLE cards (id INTEGER PRIMARY KEY, who INTEGER REFERENCES accounts)",
    )
    sql("alice", f"BEGIN; DELETE FROM accounts WHERE id = 2; {AUDIT}")
    sql("bob", DEBIT)
    assert sql("alice", f"COMMIT; {AUDIT}") == ((90,),)


@pytest.mark.parametrize(("grace", "keeps_locks"), [(0.0, False), (10.0, True)])
def test_a_silent_sql_server_keeps_its_locks_for_the_grace_period(
    monkeypatch: pytest.MonkeyPatch, grace: float, keeps_locks: bool
) -> None:
    monkeypatch.setattr(SqlShard, "lock_grace", grace)
    sql = Bench(shards=REPLICATED)
    sql("alice", f"BEGIN; {DEBIT}")
    (primary,) = sql.node("s1").primaries.values()
    sql.sim.faults.crash("n1")
    sql.pause(5.0)
    assert bool(primary.branches) is keeps_locks
    sql.pause(10.0)
    assert not primary.branches


def test_a_lost_message_just_after_a_large_commit_removes_no_replica() -> None:
    limits = SqlLimits(max_batch_writes=1)
    sql = Bench(version=RejoiningShard, shards=REPLICATED, limits=limits)
    sql("alice", "UPDATE accounts SET balance = 0")
    sql.pause(0.1)
    sql.sim.faults.crash("s3")
    sql.sim.at(sql.sim.now + 0.1).restart("s3")
    sql("alice", DEBIT)
    assert sql.node("s1").map_cache.map.version == 1
    sql.pause(SqlShard.bulk_aftermath)
    assert sql.node("s1").peer_timeout() < BULK_TIMEOUT


def test_a_slow_statement_is_not_mistaken_for_a_silent_server() -> None:
    sql = Bench(limits=SqlLimits(statement_timeout=20.0, lock_timeout=20.0))
    sql("alice", f"BEGIN; {DEBIT}")
    waiting = sql.blocked("bob", DEBIT)
    sql.pause(15.0)
    sql("alice", "COMMIT")
    assert sql.wait(waiting).count == 1


def test_a_plain_update_of_many_rows_counts_as_slow(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    verdicts = []

    async def compute(tx: object, statement: Any, rows: int, step: Any) -> Any:
        verdicts.append(threaded_server.is_slow(statement, rows))
        return step()

    sql = Bench()
    monkeypatch.setattr(threaded_server, "MANY_ROWS", 1)
    monkeypatch.setattr(sql.node("n1"), "compute", compute)
    sql("alice", DEBIT)
    assert not any(verdicts)
    sql("alice", "UPDATE accounts SET balance = 0")
    assert verdicts[-1]
