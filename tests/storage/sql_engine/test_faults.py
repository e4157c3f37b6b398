"""Regression tests for faults and edge cases in the SQL engine."""

from contextlib import suppress

import pytest

from lessons.node import MemoryDisk
from lessons.storage.sql_engine import Database, SqlError, executor
from lessons.storage.sql_engine.study.checks.scenarios import shop
from lessons.storage.storage_engine import Engine
from tests.work import count_calls


def test_cyclic_cascading_update_terminates():
    database = Database(Engine(MemoryDisk()))
    database.run(
        "CREATE TABLE a (id INTEGER PRIMARY KEY,"
        " partner INTEGER UNIQUE REFERENCES a (id) ON UPDATE CASCADE,"
        " FOREIGN KEY (id) REFERENCES a (partner) ON UPDATE CASCADE)"
    )
    database.run("INSERT INTO a VALUES (1, 1), (2, 2)")

    def swap_keys():
        with suppress(SqlError):  # Rejecting the update is also correct.
            database.run("UPDATE a SET id = 3 - id")

    budget = 1_000_000
    assert count_calls(swap_keys, budget) <= budget


def test_cost_of_an_in_list_is_linear_in_its_length():
    def cost(length, limit=None):
        database = Database(Engine(MemoryDisk()))
        database.run("CREATE TABLE t (id INTEGER PRIMARY KEY)")
        database.run("INSERT INTO t VALUES (1)")
        keys = ", ".join(str(key) for key in range(length))
        query = f"SELECT id FROM t WHERE id IN ({keys})"
        return count_calls(lambda: database.run(query).rows, limit)

    budget = 20 * cost(50)
    assert cost(500, budget) <= budget


def nested(expression, seed, levels):
    """Return a query that applies an expression of x to ``seed`` repeatedly."""
    query = f"SELECT {seed} AS x"
    for _ in range(levels):
        query = f"SELECT {expression} AS x FROM ({query}) q"
    return query


@pytest.mark.extended
def test_pushdown_through_nested_projections_is_not_exponential():
    database = Database(Engine(MemoryDisk()))
    query = f"SELECT x FROM ({nested('x + x', 1, 30)}) q WHERE x > 0"
    budget = 3_000_000
    assert count_calls(lambda: database.run(query), budget) <= budget
    assert database.run(query).rows == ((2**30,),)


@pytest.mark.parametrize(
    ("expression", "seed"),
    [("x * x", "3"), ("x || x", "'ab'"), ("replace(x, 'a', x)", "'aa'")],
)
def test_values_cannot_grow_without_bound(expression, seed):
    with pytest.raises(SqlError, match="out of range"):
        Database(Engine(MemoryDisk())).run(nested(expression, seed, 40))


def test_nested_common_table_expressions_are_not_exponential():
    ctes = [f"w{n + 1} AS (SELECT 1 FROM w{n} a, w{n} b)" for n in range(40)]
    query = f"WITH w0 AS (SELECT 1), {', '.join(ctes)} SELECT * FROM w40"
    with pytest.raises(SqlError, match="tables and subqueries"):
        Database(Engine(MemoryDisk())).run(query)


def test_correlated_subqueries_count_towards_the_work_limit(monkeypatch):
    monkeypatch.setattr(executor, "MAX_ROWS_EXAMINED", 5000)
    with pytest.raises(SqlError, match="may examine"):
        shop(orders=100).run(
            "SELECT (SELECT count(*) FROM orders b WHERE b.id < a.id) FROM orders a"
        )


def test_in_lists_on_a_composite_key_do_not_multiply():
    database = Database(Engine(MemoryDisk()))
    database.run("CREATE TABLE t (a INT, b INT, c INT, PRIMARY KEY (a, b, c))")
    database.run("INSERT INTO t VALUES (1, 2, 3)")
    keys = tuple(range(100))
    query = f"SELECT c FROM t WHERE a IN {keys} AND b IN {keys} AND c IN {keys}"
    budget = 1_000_000
    assert count_calls(lambda: database.run(query), budget) <= budget
    assert database.run(query).rows == ((3,),)


def test_generated_index_name_does_not_hide_an_explicit_index():
    database = Database(Engine(MemoryDisk()))
    database.run("CREATE TABLE s (a INTEGER)")
    database.run("CREATE INDEX t_a_key ON s (a)")
    database.run("CREATE TABLE t (a INTEGER UNIQUE)")
    database.run("DROP INDEX t_a_key")
    assert database.schema.table("s").indexes == ()


def test_subquery_in_limit_is_not_pushed_down_to_storage():
    assert shop().run("SELECT id FROM orders LIMIT (SELECT 2)").count == 2
