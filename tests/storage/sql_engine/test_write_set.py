"""Writes are atomic and durable, and they enforce constraints."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone
from math import inf, nan
from typing import Any
from uuid import UUID

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.node import MemoryDisk
from lessons.storage.sql_engine import (
    CheckViolation,
    Database,
    ForeignKeyViolation,
    NotNullViolation,
    SqlError,
    UniqueViolation,
    decode_key,
    encode_key,
)
from lessons.storage.sql_engine.study.checks.invariants import (
    IndexesMatchRows,
    KeysPreserveOrder,
    StatementsAreAtomic,
)
from lessons.storage.sql_engine.study.checks.scenarios import new_database
from lessons.storage.storage_engine import Engine
from tests.storage.sql_engine.workload import WriteGenerator

KINDS = [type(None), bool, int, float, str, bytes]
SCALARS = (
    st.none()
    | st.booleans()
    | st.integers(-(2**63), 2**63 - 1)
    | st.floats()
    | st.text()
    | st.binary()
)


def rank(value: Any) -> tuple[Any, ...]:
    """Return a value's position in the sort order, without encoding it."""
    is_nan = value != value
    return KINDS.index(type(value)), is_nan, 0 if value is None or is_nan else value


@settings(max_examples=150, deadline=None)
@given(st.lists(SCALARS, max_size=3), st.lists(SCALARS, max_size=3))
def test_key_encoding_preserves_order_and_round_trips(
    one: list[object], other: list[object]
) -> None:
    assert list(map(rank, decode_key(encode_key(*one)))) == list(map(rank, one))
    before, after = ([rank(value) for value in values] for values in (one, other))
    assert (encode_key(*one) < encode_key(*other)) == (before < after)


def test_boundary_values_are_ordered_and_malformed_keys_are_rejected() -> None:
    values = (
        None,
        False,
        True,
        -5,
        0,
        7,
        -inf,
        -0.5,
        0.0,
        inf,
        nan,
        "",
        "a",
        "a\0",
        "ab",
        b"",
    )
    assert KeysPreserveOrder(encode_key, values) is None
    for key in (b"\x04\x00", b"\x09", b"\x06abc", b"\x06\xff\0\0"):
        with pytest.raises(ValueError, match="is not a valid key"):
            decode_key(key)


@pytest.mark.parametrize("seed", range(15))
def test_random_writes_are_atomic_and_keep_indexes_consistent(seed: int) -> None:
    generator = WriteGenerator(seed)
    db = new_database(Database, generator.tables)
    for _ in range(25):
        statement = generator.statement()
        assert StatementsAreAtomic(db, statement) is None, statement
        assert IndexesMatchRows(db) is None, statement
    again = Database(db.engine)
    assert (
        again.schema.tables.keys() == db.schema.tables.keys()
        and again.schema.version == db.schema.version
    )


@pytest.mark.parametrize(
    ("action", "left"),
    [
        ("CASCADE", [(2, 2)]),
        ("SET NULL", [(1, None), (2, 2)]),
        ("SET DEFAULT", [(1, 2), (2, 2)]),
    ],
)
def test_foreign_key_actions(action: str, left: list[object]) -> None:
    db = new_database(
        Database,
        [
            "CREATE TABLE p (id INTEGER PRIMARY KEY)",
            "CREATE TABLE c (id INTEGER PRIMARY KEY, p INTEGER DEFAULT 2 REFERENCES p "
            f"ON DELETE {action} ON UPDATE CASCADE)",
            "INSERT INTO p VALUES (1), (2)",
            "INSERT INTO c VALUES (1, 1), (2, 2)",
        ],
    )
    db.run("DELETE FROM p WHERE id = 1")
    assert list(db.run("SELECT * FROM c").rows) == left
    db.run("UPDATE p SET id = 7")
    assert {p for _, p in db.run("SELECT * FROM c").rows} <= {None, 7}


def test_swapping_primary_keys_cascades_to_children() -> None:
    db = new_database(
        Database,
        [
            "CREATE TABLE p (id INTEGER PRIMARY KEY, name TEXT)",
            "CREATE TABLE c (p INTEGER REFERENCES p ON UPDATE CASCADE)",
            "INSERT INTO p VALUES (1, 'a'), (2, 'b')",
            "INSERT INTO c VALUES (1), (1), (2)",
            "UPDATE p SET id = 3 - id",
        ],
    )
    users = db.run(
        "SELECT name, COUNT(*) FROM p JOIN c ON p = id GROUP BY name ORDER BY name"
    ).rows
    assert users == (("a", 2), ("b", 1))


def test_each_constraint_raises_its_own_error() -> None:
    columns = (
        "id INTEGER PRIMARY KEY, a INTEGER NOT NULL CHECK (a > 0), t INTEGER "
        "REFERENCES t"
    )
    db = new_database(
        Database, [f"CREATE TABLE t ({columns})", "INSERT INTO t VALUES (1, 1, 1)"]
    )
    for row, error in (
        ("1, 1, 1", UniqueViolation),
        ("2, NULL, 1", NotNullViolation),
        ("2, 0, 1", CheckViolation),
        ("2, 1, 9", ForeignKeyViolation),
    ):
        with pytest.raises(error):
            db.run(f"INSERT INTO t VALUES ({row})")
    db.run("DELETE FROM t")  # it referred to itself


def test_auto_increment_values_are_never_reused() -> None:
    disk = MemoryDisk()
    db = Database(Engine(disk))
    db.run("CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, a TEXT)")
    assert db.run("INSERT INTO t (a) VALUES ('x'), ('y')").last_id == 2
    db.run("INSERT INTO t VALUES (7, 'z')")
    db.run("DELETE FROM t")
    assert Database(Engine(disk)).run("INSERT INTO t (a) VALUES ('x')").last_id == 8


def test_added_column_has_its_default_in_old_rows() -> None:
    db = new_database(
        Database,
        [
            "CREATE TABLE t (a INTEGER)",
            "INSERT INTO t VALUES (1)",
            "ALTER TABLE t ADD COLUMN b TEXT DEFAULT 'x'",
            "CREATE INDEX t_b ON t (b)",
            "INSERT INTO t VALUES (2, 'y')",
            "UPDATE t SET a = 3 WHERE b = 'x'",
        ],
    )
    assert Database(db.engine).run("SELECT a, b FROM t ORDER BY a").rows == (
        (2, "y"),
        (3, "x"),
    )
    assert IndexesMatchRows(db) is None


def test_drop_removes_all_data_and_frees_the_name() -> None:
    db = Database(Engine(MemoryDisk()))
    db.run("CREATE TABLE keep (a INTEGER)")
    before = set(db.engine.scan(start=encode_key(0, 1)))
    for _ in range(2):
        for text in (
            "CREATE TABLE t (a INTEGER UNIQUE)",
            "INSERT INTO t VALUES (1)",
            "CREATE INDEX i ON t (a)",
            "ANALYZE t",
            "DROP INDEX i",
            "DROP TABLE t",
            "DROP TABLE IF EXISTS t",
        ):
            db.run(text)
    assert set(db.engine.scan(start=encode_key(0, 1))) == before


def test_columns_store_valid_values_and_reject_others() -> None:
    db = new_database(
        Database,
        [
            "CREATE TABLE t (a INTEGER, f FLOAT, s TEXT, b BOOLEAN, d DATETIME, x "
            "BLOB, u UUID)"
        ],
    )
    noon = datetime(2026, 1, 2, 14, tzinfo=timezone(timedelta(hours=2)))
    row = (5, 2, "alice", True, noon, b"\0", UUID(int=1))
    db.run("INSERT INTO t VALUES (?, ?, ?, ?, ?, ?, ?)", *row)
    assert db.run("SELECT * FROM t WHERE d > '2026-01-01'").rows == (
        (5, 2.0, "alice", True, "2026-01-02 12:00:00", b"\0", str(UUID(int=1))),
    )
    for name, value in (
        ("a", 1.5),
        ("a", True),
        ("a", 2**63),
        ("f", "x"),
        ("b", 1),
        ("d", "noon"),
        ("x", "y"),
        ("u", "1"),
        ("s", "\ud800"),
        ("s", object()),
    ):
        with pytest.raises(SqlError):
            db.run(f"INSERT INTO t ({name}) VALUES (?)", value)
