"""Statements across shards: results, locks, constraints and schema changes."""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime
from random import Random
from typing import Any

import pytest

from lessons.storage.distributed_sql import (
    ISOLATION_LEVELS,
    LockNotAvailable,
    RetryTransaction,
    SqlLimits,
    SqlSession,
    partitioned,
)
from lessons.storage.distributed_sql.study.checks.schedules import (
    ANOMALIES,
    allows_anomaly,
)
from lessons.storage.distributed_sql.study.checks.workload import ADD, AUDIT
from lessons.storage.distributed_sql.study.checks.world import single_node
from lessons.storage.sql_engine import ForeignKeyViolation, SqlError, UniqueViolation
from lessons.trace.events import Sent
from tests.storage.distributed_sql.bench import Bench

THREE = [("s1",), ("s2",), ("s3",)]
BALANCES = "SELECT balance FROM accounts"
DEBIT = ADD.format(1, -10)
CREDIT = ADD.format(2, 10)
SHOP = (
    "CREATE TABLE users (id INTEGER PRIMARY KEY, mail TEXT UNIQUE)",
    "CREATE TABLE orders "
    "(id INTEGER PRIMARY KEY, who INTEGER REFERENCES users, price FLOAT)",
    "INSERT INTO users VALUES (1, 'a'), (2, 'b'), (256, NULL), (300, NULL)",
)
SCRIPT = """
INSERT INTO orders VALUES (1, 1, 1e16), (-5, 2, 1.0), (256, 2, -1e16), (2, NULL,
    0.5);
CREATE INDEX by_who ON orders (who);
SELECT SUM(price), AVG(id) FROM orders;
SELECT SUM(price) FROM orders;
SELECT who, COUNT(*), MIN(id), SUM(id) FROM orders GROUP BY who HAVING COUNT(*) > 0
    ORDER BY who;
SELECT COUNT(*), MAX(id) FROM orders WHERE id = NULL;
SELECT COUNT(DISTINCT who) FROM orders;
SELECT id FROM orders LIMIT 2;
SELECT id FROM orders WHERE id > 1 AND id <= 256;
ANALYZE;
SELECT id FROM orders WHERE id < 256;
SELECT id FROM orders WHERE who >= 1;
UPDATE orders SET id = id + 255;
ALTER TABLE users ADD COLUMN age INTEGER DEFAULT 7;
SELECT SUM(age) FROM users;
DELETE FROM users WHERE id = 300;
SELECT mail, orders.id FROM users LEFT JOIN orders ON who = users.id ORDER BY 2;
DROP TABLE orders;
CREATE TABLE notes (t TEXT);
INSERT INTO notes SELECT mail FROM users;
SELECT * FROM notes
"""


def test_each_stronger_level_allows_fewer_anomalies() -> None:
    lists = [
        {name for name in ANOMALIES if allows_anomaly(name, level)}
        for level in ISOLATION_LEVELS
    ]
    assert lists[0] > lists[1] > lists[2] and [len(each) for each in lists] == [
        12,
        8,
        3,
        0,
    ]


@pytest.mark.parametrize(
    ("by", "inside"), [("hash", False), ("range", True), ("list", False)]
)
def test_results_match_a_single_node(by: Any, inside: bool) -> None:
    sql, one = (
        Bench(
            shards=partitioned(THREE, by, [] if by == "hash" else [2, 256]), setup=()
        ),
        single_node(()),
    )
    sql("alice", "BEGIN" if inside else "ROLLBACK")
    for text in (*SHOP, *SCRIPT.split(";")):
        assert sql("alice", text) == one.run(text).rows, text
    sql("alice", "COMMIT" if inside else "ROLLBACK")
    assert sql("bob", "SELECT * FROM users") == one.run("SELECT * FROM users").rows


def test_one_phase_commit_and_partial_aggregates_save_messages() -> None:
    sql = Bench()
    sql("alice", "INSERT INTO accounts (id, balance) VALUES (7, 1), (8, 1)")
    assert not [
        each
        for each in sql.sim.trace.events
        if isinstance(each, Sent) and (each.node, each.to) == ("n1", "s1")
    ]
    assert sql("alice", AUDIT) == ((202,),)
    sent = [
        str(each.message) for each in sql.sim.trace.events if isinstance(each, Sent)
    ]
    assert sent.count("RowsRead(1)") == 2 and not any(
        "CommitWork" in each for each in sent
    )


def test_savepoints_and_errors_roll_back_only_later_writes() -> None:
    sql = Bench()
    sql(
        "alice",
        f"BEGIN; {DEBIT}; SAVEPOINT a; {DEBIT}; SAVEPOINT b; "
        f"ROLLBACK TO a; {DEBIT}; ROLLBACK TO a; RELEASE a",
    )
    for text in (
        "ROLLBACK TO a",
        "ROLLBACK TO b",
        "INSERT INTO accounts (id) VALUES (9), (1)",
        "BEGIN",
    ):
        with pytest.raises(SqlError):
            sql("alice", text)
    assert sql("alice", f"{CREDIT}; COMMIT; {BALANCES}") == ((90,), (110,))


def test_statements_after_an_abort_are_rejected() -> None:
    sql = Bench()
    sql("alice", "BEGIN ISOLATION LEVEL REPEATABLE READ")
    sql("bob", DEBIT)
    for text in (DEBIT, CREDIT, "COMMIT"):
        with pytest.raises(RetryTransaction):
            sql("alice", text)
    assert sql("alice", BALANCES) == ((90,), (100,))


def test_client_retries_the_whole_transaction() -> None:
    sql, runs = Bench(), []

    async def increment(session: SqlSession) -> None:
        ((balance,),) = (await session.run(f"{BALANCES} WHERE id = 1")).rows
        runs.append(balance)
        await session.run("UPDATE accounts SET balance = ? WHERE id = 1", balance + 1)

    for each in [sql.start(sql.db.transaction(increment)) for _ in range(4)]:
        sql.wait(each)
    assert sql("alice", AUDIT) == ((204,),) and len(runs) > 4


@pytest.mark.parametrize("end", ["COMMIT", "ROLLBACK"])
def test_transaction_function_cannot_commit_or_roll_back(end: str) -> None:
    async def work(session: SqlSession) -> None:
        for text in (DEBIT, end, CREDIT):
            await session.run(text)

    sql = Bench()
    with pytest.raises(SqlError, match="return or raise"):
        sql.wait(sql.db.transaction(work))
    assert sql("alice", BALANCES) == ((100,), (100,))


def test_a_read_that_fails_at_a_shard_is_validated_too() -> None:
    sql = Bench()
    sql("bob", "UPDATE accounts SET log = 'no number' WHERE id = 2")
    with pytest.raises(SqlError, match="no number"):
        sql(
            "alice",
            "BEGIN; SELECT MAX(CAST(log AS INTEGER)) FROM accounts WHERE id = 2",
        )
    sql("bob", f"BEGIN; {BALANCES}; UPDATE accounts SET log = '7' WHERE id = 2; COMMIT")
    with pytest.raises(RetryTransaction, match="read set has changed"):
        sql("alice", f"{DEBIT}; COMMIT")


def test_an_aggregate_with_a_limit_locks_all_its_rows() -> None:
    sql = Bench()
    assert sql("alice", f"BEGIN; {AUDIT} LIMIT 1 FOR UPDATE") == ((200,),)
    sql.blocked("bob", CREDIT)


@pytest.mark.parametrize("level", ISOLATION_LEVELS)
def test_concurrent_writers_preserve_constraints_and_indexes(
    level: str, seed: int = 1
) -> None:
    sql, chance = (
        Bench(level=level, setup=SHOP, shards=partitioned(THREE)),
        Random(seed),
    )
    texts = (
        "INSERT INTO users VALUES ({}, '{}')",
        "UPDATE users SET mail = '{}' WHERE id = {}",
        "UPDATE users SET id = {} WHERE id = {}",
        "DELETE FROM users WHERE id = {}",
        "INSERT INTO orders VALUES ({}, {}, 0)",
        "UPDATE orders SET who = {} WHERE id = {}",
        "DELETE FROM orders WHERE who = {}",
        "CREATE INDEX by_who ON orders (who)",
    )

    async def work(session: SqlSession) -> None:
        for text in ("BEGIN", *chance.choices(texts, k=2), "COMMIT"):
            await session.node.sleep(0.01 * chance.random())
            with suppress(SqlError):
                await session.run(text.format(*chance.choices(range(3), k=2)))

    for _ in range(5):
        for each in [
            sql.start(work(sql.session(who)))
            for who in ("alice", "bob", "carol", "dave")
        ]:
            sql.wait(each)
        users, orders = (
            dict(sql("eve", "SELECT * FROM users WHERE id < 3")),
            sql("eve", "SELECT who FROM orders"),
        )
        assert len(set(users.values())) == len(users) and all(
            who in users for (who,) in orders
        )
        assert sorted(
            sql("eve", "SELECT who FROM orders WHERE who IN (0, 1, 2)")
        ) == sorted(orders)


def test_skip_locked_with_a_limit_locks_only_the_returned_rows() -> None:
    sql, take = (
        Bench(),
        "BEGIN; SELECT * FROM accounts ORDER BY balance, id "
        "LIMIT 1 FOR UPDATE SKIP LOCKED",
    )
    assert [sql(who, take) for who in ("alice", "bob", "carol")] == [
        ((1, 100, ""),),
        ((2, 100, ""),),
        (),
    ]
    with pytest.raises(LockNotAvailable):
        sql("carol", f"{BALANCES} FOR SHARE NOWAIT")


def test_upgrade_deadlock_aborts_the_younger_transaction() -> None:
    sql = Bench()
    for who in ("alice", "bob"):
        sql(who, f"BEGIN; {BALANCES} FOR SHARE")
    younger = sql.blocked("bob", DEBIT)
    ((waiter, holder, seconds),) = sql.wait(sql.db.locks())
    assert waiter > holder and 0.03 < seconds < 0.1
    sql("alice", f"{DEBIT}; COMMIT")
    with pytest.raises(RetryTransaction, match="deadlock"):
        sql.wait(younger)


@pytest.mark.parametrize("mode", ["SHARE", "EXCLUSIVE"])
def test_lock_table_conflicts_only_once_the_snapshot_is_fixed(mode: str) -> None:
    sql = Bench()
    lock = f"LOCK TABLE accounts IN {mode} MODE"
    sql("alice", "SET snapshot_at = 'first_query'")
    sql("alice", "BEGIN")
    sql("bob", f"BEGIN; {CREDIT}")
    waiting = sql.blocked("alice", lock)
    sql("bob", "COMMIT")
    sql.wait(waiting)
    assert sql("alice", BALANCES) == sql("bob", BALANCES)

    sql("alice", f"COMMIT; BEGIN; {BALANCES}")
    sql("bob", CREDIT)
    with pytest.raises(RetryTransaction, match="since the snapshot"):
        sql("alice", lock)


def test_six_lock_blocks_writers_until_the_lock_timeout() -> None:
    sql = Bench(limits=SqlLimits(lock_timeout=0.3))
    sql("alice", f"BEGIN; LOCK TABLE accounts IN SHARE MODE; {DEBIT}")
    (primary,) = sql.node("s1").active_primaries().values()
    assert [
        mode for tx in primary.locks.keys for _, mode in primary.locks.held(tx)
    ] == ["SIX", "X"]
    sql("bob", f"BEGIN; {BALANCES} WHERE id = 2 FOR SHARE")
    with pytest.raises(LockNotAvailable):
        sql("bob", CREDIT)
    assert sql.wait(sql.db.locks()) == []


@pytest.mark.parametrize("level", ["read committed", "snapshot"])
@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("INSERT INTO users VALUES (0, 'x')", "INSERT INTO users VALUES (9, 'x')"),
        ("DELETE FROM users WHERE id = 1", "INSERT INTO orders VALUES (5, 1, 0)"),
        ("INSERT INTO orders VALUES (5, 1, 0)", "DELETE FROM users WHERE id = 1"),
    ],
)
def test_constraints_hold_across_shards_at_weak_levels(
    level: str, first: str, second: str
) -> None:
    sql = Bench(level=level, setup=SHOP)
    sql("alice", f"BEGIN; {first}")
    sql("bob", "BEGIN")
    waiting = sql.blocked("bob", second)
    sql("alice", "COMMIT")
    with pytest.raises((RetryTransaction, UniqueViolation, ForeignKeyViolation)):
        sql.wait(waiting)
        sql("bob", "COMMIT")


def test_schema_change_waits_for_writers_and_aborts_older_transactions() -> None:
    sql = Bench()
    sql("alice", f"BEGIN; {DEBIT}")
    sql("carol", "BEGIN")
    index = sql.blocked("bob", "CREATE INDEX rich ON accounts (balance)")
    sql("alice", "COMMIT")
    sql.wait(index)
    sql("carol", CREDIT)
    with pytest.raises(RetryTransaction, match="schema"):
        sql("carol", "COMMIT")
    assert "rich" in str(
        sql("alice", "EXPLAIN SELECT id FROM accounts WHERE balance = 90")
    )
    assert sql("alice", "SELECT id FROM accounts WHERE balance = 90") == ((1,),)


def test_full_read_set_validates_the_whole_table() -> None:
    sql = Bench(limits=SqlLimits(max_read_ranges=1))
    sql("alice", f"BEGIN; {DEBIT}; {BALANCES} WHERE id = 7")
    sql("bob", CREDIT)
    with pytest.raises(RetryTransaction, match="read set has changed"):
        sql("alice", "COMMIT")


def test_versions_are_kept_for_the_oldest_snapshot() -> None:
    sql = Bench()
    (primary,) = [sql.node("s2").store(name) for name in sql.node("s2").primary_roles]
    sql("alice", "BEGIN")
    sql("bob", ";".join([CREDIT] * 6))
    assert sql("alice", AUDIT) == ((200,),)
    sql("alice", f"COMMIT; {CREDIT}")
    primary.vacuum(b"", b"z", primary.horizon, keep_tombstones=())
    assert len(list(primary.scan())) <= 3
    with pytest.raises(RetryTransaction, match="too old"):
        primary.snapshot(b"", b"z", 1)


@pytest.mark.parametrize(
    ("script", "values", "words"),
    [
        ("BEGIN ISOLATION LEVEL chaos", (), "level is 'chaos'"),
        (f"BEGIN READ ONLY; {DEBIT}", (), "READ ONLY"),
        (f"BEGIN; {DEBIT}; 'commit'", (), "expected a statement"),
        ("COMMIT", (), "no transaction"),
        ("SELECT 1 * ?", (datetime(2000, 1, 1),), "2000"),
        ("SELECT 1 + ?", (datetime(2000, 1, 1),), "date arithmetic"),
        ("SELECT ?", ([],), r"\[\]|list"),
        ("SELECT ?", ("x" * 600_000,), "bytes"),
        ("SELECT ?" + ", ?" * 3, ("\1" * 120_000,) * 4, "result row"),
        ("UPDATE accounts SET balance = 0", (), "transaction would have"),
        ("SELECT SUM(nothing) FROM accounts", (), "nothing"),
    ],
)
def test_bad_input_is_rejected_and_changes_nothing(
    script: str, values: Any, words: str
) -> None:
    sql = Bench(limits=SqlLimits(max_write_bytes=60))
    with pytest.raises(SqlError, match=words):
        sql("alice", script, *values)
    assert sql("bob", AUDIT) == ((200,),)


@pytest.mark.parametrize(
    "arguments",
    [
        ([],),
        (["s1"],),
        (THREE, "range", [2, 1]),
        (THREE, "luck", [1, 2]),
        (3,),
        (THREE, "list", [[1], [2]]),
    ],
)
def test_invalid_shard_map_is_rejected(arguments: Any) -> None:
    with pytest.raises(ValueError, match="it must be"):
        partitioned(*arguments)


def test_client_moves_to_a_sql_server_that_can_reach_the_shard() -> None:
    sql = Bench(servers=("n1", "n2"))
    sql.sim.faults.cut("n1", "s1")
    assert sql.wait(sql.db.run(AUDIT)).rows == ((200,),)


@pytest.mark.parametrize("int_size", [4, 8])
def test_every_plan_knows_the_types_of_the_parameters(int_size: int) -> None:
    sql = Bench()
    sql("alice", f"SET default_int_size = {int_size}")
    sql("alice", "CREATE TABLE job (id INTEGER PRIMARY KEY, due TIMESTAMP)")
    sql("alice", "INSERT INTO job VALUES (1, '2024-05-02 08:00:00')")
    where = "WHERE due >= COALESCE(?, '2000-01-01')"
    for text in (
        f"SELECT id FROM job {where}",
        f"SELECT id FROM job {where} LIMIT 1 FOR UPDATE",
        f"UPDATE job SET due = due {where} RETURNING id",
        f"DELETE FROM job {where} RETURNING id",
    ):
        assert sql("alice", text, datetime(2024, 5, 1)) == ((1,),)
