"""The shortcuts for single rows save work, and do not change any result."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lessons.node import MemoryDisk
from lessons.storage.distributed_sql import RetryTransaction
from lessons.storage.distributed_sql.data.mvcc import VersionStore
from lessons.storage.distributed_sql.messages import ReadRows
from lessons.storage.distributed_sql.point_get import WHOLE_ROWS
from lessons.storage.distributed_sql.study.checks.world import single_node
from lessons.storage.sql_engine import QueryPlan, SqlError
from lessons.storage.sql_engine.plan import StoredRows
from lessons.storage.storage_engine import Engine
from lessons.trace.events import Sent
from tests.storage.distributed_sql.bench import Bench

BALANCE = "SELECT balance FROM accounts WHERE id = ?"
CONDITIONS = (
    "a = ? AND b = 1",
    "1 = b AND a IN (?)",
    "a = ?",
    "a = ? AND a = '2'",
    "a = ? AND b > 1",
    "a = ? AND b = 1.5",
    "a = ? AND b IN (1, 2)",
    "a = ? AND b = 1 AND c < 0",
)


def plans_sent(sql: Bench, text: str, *values: object) -> list[QueryPlan]:
    sql("alice", "SELECT 1")  # Reads the catalog.
    before = len(sql.sim.trace.events)
    sql("alice", text, *values)
    sent = [x.message for x in sql.sim.trace.events[before:] if isinstance(x, Sent)]
    return [fetch.plan for x in sent if isinstance(x, ReadRows) for fetch in x.fetches]


def outcome(run: Callable[..., object], *args: object) -> object:
    try:
        return run(*args)
    except SqlError as error:
        return error.sqlstate


@pytest.mark.extended
@pytest.mark.parametrize("key_type", ["INTEGER", "FLOAT", "NUMERIC(4, 1)", "TEXT"])
def test_key_lookups_agree_with_a_single_node(key_type: str) -> None:
    setup = (
        f"CREATE TABLE t (a {key_type}, b INTEGER, c INTEGER, PRIMARY KEY (a, b))",
        "INSERT INTO t VALUES ('1', 1, 10), ('1', 2, 20), ('2', 1, 30)",
        "ALTER TABLE t ADD COLUMN d INTEGER DEFAULT 7",
    )
    sql = Bench(setup=setup)
    reference = single_node(setup)
    for template in (
        "SELECT d, c, a, c FROM t WHERE {}",
        "UPDATE t SET c = c + d WHERE {} RETURNING c",
    ):
        for text in map(template.format, CONDITIONS):
            for value in (1, 1.04, 9, None, "x"):
                expected = outcome(lambda *args: reference.run(*args).rows, text, value)
                assert outcome(sql, "alice", text, value) == expected, (text, value)


def test_key_lookups_send_no_filter_and_own_writes_need_no_request() -> None:
    sql = Bench()
    sql("alice", "BEGIN")
    assert plans_sent(sql, BALANCE, 1) == [WHOLE_ROWS]
    (plan,) = plans_sent(sql, "UPDATE accounts SET balance = 5 WHERE id = 1")
    assert isinstance(plan, StoredRows)
    assert plans_sent(sql, BALANCE, 1) == []
    assert sql("alice", BALANCE, 1) == ((5,),)
    sql("alice", "DELETE FROM accounts WHERE id = 1")
    assert sql("alice", BALANCE, 1) == ()


def test_point_get_of_a_missing_row_is_validated_at_commit() -> None:
    sql = Bench()
    sql("alice", "BEGIN; UPDATE accounts SET balance = 5 WHERE id = 1")
    assert sql("alice", BALANCE, 3) == ()
    sql("bob", "INSERT INTO accounts (id, balance) VALUES (3, 0)")
    with pytest.raises(RetryTransaction):
        sql("alice", "COMMIT")


def test_cached_timestamps_follow_the_stored_ones() -> None:
    store = VersionStore(Engine(MemoryDisk()), "shard")
    store.commit([(b"key", b"value")], time=5, horizon=3)
    assert (store.horizon, store.last_commit) == (3, 5)
    store.clear()
    assert (store.horizon, store.last_commit) == (0, 0)
