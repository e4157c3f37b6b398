"""Query results match SQLite's, and the optimizer reduces the work."""

from __future__ import annotations

import json
import sqlite3
from collections import Counter

import pytest

from lessons.net.message_registry import MessageRegistry
from lessons.node import MemoryDisk
from lessons.storage.sql_engine import (
    Database,
    Fetch,
    SqlError,
    condition,
    execute_statement,
    executor,
    parse,
    run_fetch,
    sql_and,
    sql_not,
    sql_or,
)
from lessons.storage.sql_engine.scan import FETCH_PARTS
from lessons.storage.sql_engine.study.checks.invariants import (
    OptimizerPreservesResults,
    TernaryPartitioning,
)
from lessons.storage.sql_engine.study.checks.scenarios import (
    NEVER_ORDERED,
    chain,
    new_database,
    shop,
)
from lessons.storage.sql_engine.study.checks.workload import CREATE, QueryGenerator
from lessons.storage.storage_engine import Engine
from tests.storage.sql_engine.workload import INDEXES


@pytest.mark.extended
@pytest.mark.parametrize("seed", range(15))
def test_random_queries_match_sqlite_with_any_indexes(
    seed: int,
) -> None:
    generator = QueryGenerator(seed)
    lite = sqlite3.connect(":memory:")
    db = Database(Engine(MemoryDisk()))
    for statement in (*CREATE, *generator.inserts()):
        lite.execute(statement)
        db.run(statement)
    for statement in (*INDEXES[: seed % 5], *(["ANALYZE"] if seed % 2 else [])):
        db.run(statement)
    for _ in range(10):
        query = generator.query()
        wanted = Counter(lite.execute(query.text).fetchall())
        assert Counter(db.run(query.text).rows) == wanted, query.text
        assert OptimizerPreservesResults(db, query.text) is None, query.text
        assert TernaryPartitioning(db, query.source, query.predicate) is None, (
            query.text
        )
    for _ in range(4):
        text = generator.compound_query()
        assert Counter(db.run(text).rows) == Counter(lite.execute(text)), text
    lite.close()


def test_optimizer_reduces_rows_read_and_explain_shows_it() -> None:
    db, query = chain(4)
    written = Database(db.engine, rules=())
    assert db.run(query).rows == written.run(query).rows
    assert db.rows_read < 10 < 4 * 12 <= written.rows_read
    lines = [line for (line,) in db.run(f"EXPLAIN ANALYZE {query}").rows]
    assert "by key" in lines[-1] and "emitted 1" in lines[-1]


def test_index_is_not_used_for_a_very_common_value() -> None:
    people = ", ".join(
        f"({number}, '{'Paris' if number % 10 else 'Rome'}')" for number in range(200)
    )
    db = new_database(
        Database,
        [
            "CREATE TABLE p (id INTEGER PRIMARY KEY, city TEXT)",
            "CREATE INDEX by_city ON p (city)",
            f"INSERT INTO p VALUES {people}",
            "ANALYZE",
        ],
    )
    plans = {
        city: str(db.run(f"EXPLAIN SELECT id FROM p WHERE city = '{city}'").rows)
        for city in ("Paris", "Rome")
    }
    assert "by_city" in plans["Rome"] and "by_city" not in plans["Paris"]


def test_limit_in_key_order_reads_only_the_returned_rows() -> None:
    db = shop()
    assert db.run("SELECT id FROM orders WHERE id > 100 ORDER BY id LIMIT 3").rows == (
        (101,),
        (102,),
        (103,),
    )
    assert db.rows_read == 3


def test_order_by_limit_union_and_subqueries() -> None:
    db = shop()
    assert db.run(NEVER_ORDERED).rows == (("eve",),)
    assert db.run(
        "SELECT name FROM customers ORDER BY name DESC LIMIT 2 OFFSET 1"
    ).rows == (("dave",), ("carol",))
    cities = db.run("SELECT city FROM customers UNION SELECT 'Oslo' ORDER BY city").rows
    assert cities == (("Oslo",), ("Paris",), ("Rome",))
    most = (
        "SELECT name, (SELECT COUNT(*) FROM orders WHERE customer = c.id) AS n "
        "FROM customers c ORDER BY n, name"
    )
    assert db.run(most).rows[0] == ("eve", 0)
    assert db.run(
        "SELECT name FROM customers WHERE id NOT IN (SELECT customer FROM orders)"
    ).rows == (("eve",),)
    with pytest.raises(SqlError, match="more than one row"):
        db.run("SELECT (SELECT id FROM orders)")


@pytest.mark.parametrize(
    "items",
    [
        "+id, - -id, 7 / -2, -7 % 3, 1.5e1, .5 FROM a",
        "x ISNULL, x NOTNULL, x IS NOT NULL, NOT x = 1 FROM a",
        "'a' || 1 || 'It''s', LENGTH('abc'), UPPER('x'), ABS(-2), NULLIF(1, 1)",
        "CASE x WHEN 1 THEN 'one' END, CAST(x AS TEXT), COALESCE(x, y, 0) FROM a",
        "x % 2 AS p, COUNT(*), SUM(DISTINCT y), AVG(y) FROM a GROUP BY p HAVING "
        "COUNT(*) > 0",
        "a.id, a.s, MAX(b.x) FROM a JOIN b ON a.id = b.id GROUP BY a.id",
        "COUNT(*) FROM a AS one, a two WHERE one.x < two.x",
        "s FROM a WHERE s LIKE 'p%' OR s NOT LIKE '_'",
        "* FROM (SELECT id AS n FROM a UNION ALL SELECT id FROM b) both_of_them "
        "WHERE n > 1",
        "id FROM a WHERE id > (SELECT AVG(id) FROM a) AND s = 'p'",
    ],
)
def test_expressions_match_sqlite(items: str) -> None:
    generator = QueryGenerator(3)
    lite = sqlite3.connect(":memory:")
    db = Database(Engine(MemoryDisk()))
    for statement in (*CREATE, *generator.inserts()):
        lite.execute(statement)
        db.run(statement)
    assert Counter(db.run(f"SELECT {items}").rows) == Counter(
        lite.execute(f"SELECT {items}").fetchall()
    )
    lite.close()


def test_fetch_can_be_sent_to_another_process() -> None:
    db, words = shop(), MessageRegistry([Fetch, *FETCH_PARTS])
    walk = execute_statement(
        parse("SELECT name FROM customers WHERE city = ? LIMIT 1"), ["Rome"], db.schema
    )
    (fetch,) = next(walk)
    received = words.unpack(*json.loads(json.dumps(words.pack(fetch))))
    assert received == fetch
    with pytest.raises(StopIteration) as end:
        walk.send([run_fetch(received, db.engine.scan(fetch.start, fetch.end))])
    assert end.value.value.rows == (("dave",),)


def test_locking_clause_is_parsed() -> None:
    query = parse("SELECT * FROM t FOR UPDATE SKIP LOCKED")
    assert (query.lock, query.wait) == ("update", "skip locked")  # type: ignore[union-attr]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            "SELECT nmae FROM customers",
            "line 1, column 8: no column nmae; did you mean name",
        ),
        (
            "SELECT name\nFROM customer",
            "line 2, column 6: no table customer; did you mean customers",
        ),
        ("SELECT id FROM customers, orders", "ambiguous"),
        ("SELECT name, COUNT(*) FROM customers", "must be in GROUP BY"),
        ("SELECT name + 1 FROM customers", "expected NUMBER, found TEXT"),
        ("SELECT name FROM customers WHERE id = ?", "1 parameters, but 0 values"),
        ("SELECT " + "(" * 200 + "1" + ")" * 200, "100 levels deep"),
        ("SELECT " + "1+" * 200 + "1", "100 operators"),
        ("SELECT 'a", "invalid token"),
        ("SELECT CAST('a' AS INTEGER)", "'a' is not a valid INTEGER"),
        ("CREATE TABLE t (a INTEGER DEFAULT b)", "no column b"),
        (
            "CREATE TABLE t (a INTEGER CHECK (a > (SELECT 1)))",
            "subqueries and parameters are not allowed",
        ),
        ("SELECT * FROM orders a, orders b", "may examine 5,000 rows"),
    ],
)
def test_invalid_query_has_a_clear_error_message(
    text: str, message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(executor, "MAX_ROWS_EXAMINED", 5000)
    with pytest.raises(SqlError, match=message):
        shop(orders=100).run(text)


def test_rows_read_per_statement_are_limited() -> None:
    db = shop()
    db.max_rows_read = 100
    with pytest.raises(SqlError, match="may read 100 rows"):
        db.run("SELECT COUNT(*) FROM orders")


def test_three_valued_logic() -> None:
    values = (True, False, None)
    assert [sql_and(a, b) for a in values for b in values] == [
        True,
        False,
        None,
        False,
        False,
        False,
        None,
        False,
        None,
    ]
    assert all(
        sql_or(a, b) == sql_not(sql_and(sql_not(a), sql_not(b)))
        for a in values
        for b in values
    )


def test_standalone_condition_evaluates_named_values() -> None:
    adult = condition("age >= 18 AND NOT name LIKE 'x%'", ["age", "name"])
    assert adult({"age": 20, "name": "alice"}) is True
    assert adult({"age": 3}) is False
    assert adult({"name": "alice"}) is None
    assert adult({"age": "old", "name": "alice"}) is None
    for text in ("agge > 1", "age >", "COUNT(age) = 1", "age = ?", "age IN (SELECT 1)"):
        with pytest.raises(SqlError):
            condition(text, ["age"])
