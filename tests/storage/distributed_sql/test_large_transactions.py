"""Paging, pushdown, lock escalation and commits that are prepared in batches."""

from __future__ import annotations

from contextlib import suppress
from decimal import Decimal

import pytest

from lessons.storage.distributed_sql import (
    CommitUnknown,
    LockNotAvailable,
    SqlLimits,
    partitioned,
)
from lessons.storage.distributed_sql.messages import ReadRows, RowsRead
from lessons.storage.distributed_sql.study.checks.invariants import NoOrphanedLocks
from lessons.storage.sql_engine import SqlError
from lessons.trace.events import Sent
from tests.storage.distributed_sql.bench import Bench

HASHED = partitioned([("s1",), ("s2",)])
TABLE = "CREATE TABLE t (id INTEGER PRIMARY KEY, body TEXT)"
SMALL_BATCHES = SqlLimits(max_batch_writes=2, max_row_locks=3, lock_timeout=0.2)
TEN_ROWS = "INSERT INTO t VALUES " + ", ".join(f"({key}, 'a')" for key in range(10))


@pytest.mark.extended
def test_table_larger_than_a_message_can_be_loaded_read_indexed_and_dropped() -> None:
    sql = Bench(shards=HASHED, setup=[TABLE])
    rows = tuple((key, f"{key:01500}") for key in range(3000))
    lines = (f"{key}\t{body}" for key, body in rows)
    sql("alice", "BEGIN")
    sql.wait(sql.session("alice").copy_from("COPY t FROM STDIN", lines))
    assert sql("alice", "SELECT * FROM t") == rows
    sql("alice", "COMMIT; CREATE INDEX by_body ON t (body)")
    assert sql("bob", "SELECT * FROM t") == rows
    assert sql("bob", "SELECT id FROM t WHERE body = ?", rows[-1][1]) == ((2999,),)
    assert sum(sql.wait(sql.db.status()).rows.values()) == 3000
    sql("bob", "DROP TABLE t")
    assert sql.wait(sql.db.status()).tables == 0


def test_shards_send_only_the_columns_that_a_query_uses() -> None:
    sql = Bench(shards=HASHED, setup=[TABLE, "INSERT INTO t VALUES (1, 'secret')"])

    def body_was_sent() -> bool:
        sent = [each.message for each in sql.sim.trace.events if isinstance(each, Sent)]
        return any("secret" in str(x.rows) for x in sent if isinstance(x, RowsRead))

    assert sql("alice", "SELECT id FROM t") == ((1,),)
    assert not body_was_sent()
    assert sql("alice", "SELECT body FROM t") == (("secret",),)
    assert body_was_sent()


@pytest.mark.parametrize(
    "query",
    [
        "SELECT * FROM t UNION SELECT * FROM t",
        "SELECT DISTINCT * FROM t",
        "SELECT * FROM (SELECT * FROM t) x",
        "SELECT id, (SELECT body FROM t b WHERE b.id = a.id) FROM t a",
        "SELECT a.id, b.body FROM t a JOIN t b ON a.body = b.body",
        "SELECT id, 'a' FROM t WHERE 'a' IN (SELECT body FROM t)",
        "WITH x AS (SELECT * FROM t) SELECT * FROM x INTERSECT SELECT * FROM x",
    ],
)
def test_projection_keeps_columns_that_are_used_indirectly(query: str) -> None:
    sql = Bench(shards=HASHED, setup=[TABLE, "INSERT INTO t VALUES (1, 'a')"])
    assert sql("alice", query) == ((1, "a"),)


def test_consecutive_keys_are_checked_with_one_fetch_per_shard() -> None:
    sql = Bench(shards=HASHED, setup=[TABLE])
    sql("alice", TEN_ROWS)
    sent = [each.message for each in sql.sim.trace.events if isinstance(each, Sent)]
    assert [len(x.fetches) for x in sent if isinstance(x, ReadRows)] == [1, 1]
    for keys in ("(-1), (0)", "(9), (10)"):
        with pytest.raises(SqlError, match="two rows"):
            sql("alice", f"INSERT INTO t (id) VALUES {keys}")


def test_numeric_key_is_stored_on_exactly_one_shard() -> None:
    sql = Bench(shards=HASHED, setup=["CREATE TABLE t (k NUMERIC(6, 2) PRIMARY KEY)"])
    keys = [Decimal(text) for text in ("-12.50", "-0.01", "0.00", "3.25", "100.00")]
    for key in keys:
        sql("alice", "INSERT INTO t VALUES (?)", key)
    assert sql("bob", "SELECT k FROM t") == tuple((key,) for key in keys)
    for key in keys:
        assert sql("bob", "SELECT k FROM t WHERE k = ?", key) == ((key,),)


def test_write_with_an_oversized_result_is_not_committed() -> None:
    sql = Bench(setup=[TABLE])
    text = "INSERT INTO t VALUES (1, ?) RETURNING body, body, body, body"
    with pytest.raises(SqlError, match="result row"):
        sql("alice", text, "x" * 400_000)
    assert sql("alice", "SELECT id FROM t") == ()


def test_escalated_lock_blocks_writers_but_not_readers() -> None:
    sql = Bench(shards=HASHED, setup=[TABLE], limits=SMALL_BATCHES)
    sql("alice", f"BEGIN; {TEN_ROWS}")
    assert sql("bob", "SELECT id FROM t") == ()
    with pytest.raises(LockNotAvailable):
        sql("bob", "INSERT INTO t VALUES (99, 'b')")
    assert sql("alice", "COMMIT; SELECT count(*) FROM t") == ((10,),)


@pytest.mark.extended
@pytest.mark.parametrize("victim", ["n1", "s1"])
def test_staged_commit_is_atomic_wherever_a_crash_interrupts_it(victim: str) -> None:
    counts = set()
    for milliseconds in range(6, 70, 3):
        shards = partitioned([("s1", "s2", "s3")])
        sql = Bench(shards=shards, setup=[TABLE], limits=SMALL_BATCHES)
        sql("alice", f"BEGIN; {TEN_ROWS}")
        sql.sim.at(sql.sim.now + milliseconds / 1000).crash(victim)
        sql.sim.at(sql.sim.now + 1.5).restart(victim)
        allowed = {0}
        with suppress(SqlError):
            try:
                sql("alice", "COMMIT")
                allowed = {10}
            except CommitUnknown:
                allowed = {0, 10}
        sql.pause(2.5)
        ((count,),) = sql("bob", "SELECT count(*) FROM t")
        assert count in allowed
        assert not NoOrphanedLocks(sql.sim)
        counts.add(count)
    assert counts == {0, 10}
