"""Features that standard clients need: types, settings, COPY and the catalog."""

from __future__ import annotations

from datetime import datetime

import pytest

from lessons.storage.distributed_sql import RetryTransaction, SqlLimits
from lessons.storage.distributed_sql.study.checks.workload import ADD, AUDIT
from lessons.storage.sql_engine import DataError, SqlError, UniqueViolation
from tests.storage.distributed_sql.bench import Bench

# The query that psql 15 sends for \dt.
LIST_TABLES = """
SELECT n.nspname as "Schema", c.relname as "Name",
  CASE c.relkind WHEN 'r' THEN 'table' WHEN 'v' THEN 'view'
    WHEN 'm' THEN 'materialized view' WHEN 'i' THEN 'index' WHEN 'S' THEN 'sequence'
    WHEN 't' THEN 'TOAST table' WHEN 'f' THEN 'foreign table'
    WHEN 'p' THEN 'partitioned table' WHEN 'I' THEN 'partitioned index' END as "Type",
  pg_catalog.pg_get_userbyid(c.relowner) as "Owner"
FROM pg_catalog.pg_class c
     LEFT JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
     LEFT JOIN pg_catalog.pg_am am ON am.oid = c.relam
WHERE c.relkind IN ('r','p','')
      AND n.nspname <> 'pg_catalog'
      AND n.nspname !~ '^pg_toast'
      AND n.nspname <> 'information_schema'
  AND pg_catalog.pg_table_is_visible(c.oid)
ORDER BY 1,2;
"""
COPY = "COPY accounts FROM STDIN"


def test_results_and_descriptions_have_types() -> None:
    sql = Bench()
    session = sql.session("alice")
    text = "UPDATE accounts SET log = $1 WHERE id = $2 RETURNING balance, log"
    description = sql.wait(session.describe(text))
    assert description.parameters[0] == "TEXT"
    assert description.columns == ("balance", "log")
    assert sql("alice", "SELECT log FROM accounts") == (("",), ("",))
    result = sql.wait(session.run(text, "x", 1))
    assert result.types == description.types == ("INTEGER", "TEXT")
    assert sql.wait(session.describe("SHOW timezone")).types == ("TEXT",)
    with pytest.raises(SqlError, match="no table"):
        sql.wait(session.describe("SELECT * FROM missing"))
    assert not sql.node("n1").running


def test_a_timestamp_keeps_its_type_on_the_way_to_the_server() -> None:
    sql = Bench()
    session = sql.session("alice")
    text, noon = "SELECT coalesce($1, DATE '2024-01-01')", datetime(2024, 5, 1, 12)
    assert sql.wait(session.run(text, noon)).rows == ((str(noon),),)
    assert sql.wait(session.describe(text, noon)).types == ("DATETIME",)
    on_catalog = "SELECT COALESCE(?, '2000-01-01') FROM pg_catalog.pg_class"
    assert sql.wait(session.describe(on_catalog, noon)).types == ("DATETIME",)


def test_error_raised_at_a_shard_keeps_its_class() -> None:
    with pytest.raises(DataError):
        Bench()("alice", "SELECT id FROM accounts WHERE CAST(log AS INTEGER) = 1")


def test_current_timestamp_is_fixed_for_a_transaction() -> None:
    sql = Bench()
    first = sql("alice", "BEGIN; SELECT CURRENT_TIMESTAMP")
    sql.pause(2.0)
    assert sql("alice", "SELECT now()") == first
    assert sql("alice", "END; SELECT now()") > first


def test_catalog_lists_tables_but_not_indexes() -> None:
    sql = Bench()
    sql("alice", "CREATE TABLE public.cards (number INTEGER UNIQUE)")
    session = sql.session("alice")
    result = sql.wait(session.run(LIST_TABLES))
    assert result.columns == ("Schema", "Name", "Type", "Owner")
    assert [row[:3] for row in result.rows] == [
        ("public", "accounts", "table"),
        ("public", "cards", "table"),
    ]
    assert sql.wait(session.describe(LIST_TABLES)).columns == result.columns
    assert sql("alice", "SELECT pg_catalog.version()") == sql("bob", "SELECT version()")
    quoted = "SELECT 'pg_catalog.x' FROM accounts WHERE id = 1"
    assert sql("alice", quoted) == (("pg_catalog.x",),)


@pytest.mark.parametrize(
    "script",
    [
        "SET default_transaction_isolation = 'READ COMMITTED'; BEGIN",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ COMMITTED;"
        "BEGIN",
        "BEGIN; SET TRANSACTION ISOLATION LEVEL READ COMMITTED",
    ],
)
def test_set_changes_the_isolation_level_of_one_session(script: str) -> None:
    sql = Bench()
    assert sql("alice", f"{script}; {AUDIT}") == ((200,),)
    sql("bob", ADD.format(1, 5))
    assert sql("alice", AUDIT) == ((205,),)
    assert sql("alice", "SHOW transaction_isolation") == (("read committed",),)
    assert sql("bob", "SHOW TRANSACTION ISOLATION LEVEL") == (("serializable",),)


def test_settings_can_be_changed_and_reset() -> None:
    sql = Bench()
    sql("alice", "SET client_encoding TO 'utf-8'; SET application_name = 'Bank'")
    assert sql("alice", "SHOW application_name") == (("Bank",),)
    sql("alice", "SET application_name TO DEFAULT")
    assert sql("alice", "SHOW application_name") == (("",),)


@pytest.mark.parametrize(
    ("script", "reason"),
    [
        ("SHOW colour", "unknown setting"),
        ("SET TIME ZONE 'Europe/Paris'", "only supported value"),
        ("SET default_transaction_isolation = chaos", "must be one of"),
        (f"BEGIN; {AUDIT}; SET TRANSACTION ISOLATION LEVEL SNAPSHOT", "first query"),
        ("DELETE FROM pg_catalog.pg_class", "only in a SELECT"),
        (COPY, "needs its data"),
    ],
)
def test_unsupported_command_is_rejected(script: str, reason: str) -> None:
    with pytest.raises(SqlError, match=reason):
        Bench()("alice", script)


def test_copy_decodes_the_text_format() -> None:
    sql = Bench(setup=["CREATE TABLE t (n INTEGER, s TEXT, b BLOB)"])
    lines = ["1\ta\\tb\\\\n\t\\\\x00ff\n", "\\N\t\t\\N", "\\."]
    text = "copy public.t from stdin with (freeze on)"
    assert sql.wait(sql.session("alice").copy_from(text, lines)) == 2
    rows = sql("bob", "SELECT * FROM t")
    assert rows == ((1, "a\tb\\n", b"\0\xff"), (None, "", None))


@pytest.mark.parametrize("in_transaction", [False, True])
@pytest.mark.parametrize("bad", ["1\t0\t", "x\t0\t", "9\t0", "9\t0\t\\101"])
def test_failed_copy_loads_nothing(bad: str, in_transaction: bool) -> None:
    sql = Bench()
    if in_transaction:
        sql("alice", f"BEGIN; {ADD.format(1, 5)}")
    # The long lines fill the first chunk, so the bad line is in a later one.
    lines = [f"{number}\t1\t{'x' * 200_000}" for number in (3, 4)]
    with pytest.raises((DataError, UniqueViolation)):
        sql.wait(sql.session("alice").copy_from(COPY, [*lines, bad]))
    if in_transaction:
        sql("alice", "COMMIT")
    assert sql("alice", AUDIT) == ((205 if in_transaction else 200,),)


def test_copy_in_an_aborted_transaction_does_not_commit() -> None:
    sql = Bench(limits=SqlLimits(lock_timeout=0.1))
    sql("alice", "BEGIN")
    sql("bob", ADD.format(1, 5))
    with pytest.raises(RetryTransaction):
        sql("alice", ADD.format(1, 5))
    with pytest.raises(RetryTransaction):
        sql.wait(sql.session("alice").copy_from(COPY, ["3\t1\t"]))
    assert sql("bob", AUDIT) == ((205,),)


def test_statements_of_the_pgbench_initialisation() -> None:
    sql = Bench()
    sql("alice", "drop table if exists a, b; create table b (bid int)")
    sql("alice", "create table a (aid int not null, f char(84)) with (fillfactor=100)")
    sql("alice", "insert into a values (1, 'old'); begin; truncate table a, b")
    lines = (f"{number}\t" for number in range(50))
    sql.wait(sql.session("alice").copy_from("copy a (aid, f) from stdin", lines))
    sql("alice", "commit; vacuum analyze a; alter table a add primary key (aid)")
    assert sql("bob", "select f from a where aid = 1") == (("",),)
    assert sql("bob", "select count(*) from a") == ((50,),)
    sql("alice", "drop table a, b")
    assert sql.wait(sql.db.status()).tables == 1


def test_an_old_transaction_is_aborted_but_keeps_its_session() -> None:
    sql = Bench(limits=SqlLimits(transaction_timeout=2.0))
    sql("alice", f"BEGIN; {ADD.format(1, 5)}")
    sql("bob", f"SELECT pg_sleep(1.5); SELECT pg_sleep(1.5); {ADD.format(1, 1)}")
    with pytest.raises(RetryTransaction, match="time limit of 2 s"):
        sql("alice", "COMMIT")
    assert sql("alice", AUDIT) == ((201,),)
