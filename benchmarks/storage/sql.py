"""SQL engine: a join and GROUP BY, compared with sqlglot's executor and SQLite."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable
from functools import cache
from importlib import import_module
from typing import Any

from benchmarks.report import Report, comparison
from benchmarks.timing import Implementation, Work, absent, present, time_all
from lessons.storage.sql_engine import Database
from lessons.storage.sql_engine.study.checks.scenarios import new_database
from lessons.storage.sql_engine.study.checks.workload import sql_values

ROWS, SHOPS, CITIES = 20_000, 50, 7
QUERY = (
    "SELECT city, COUNT(*) AS number, SUM(amount) AS total FROM sales JOIN shops ON "
    "sales.shop = shops.id GROUP BY city"
)
SQLGLOT = "sqlglot's executor"


def sales(rows: int) -> list[tuple[int, int, int]]:
    """Generate sales as (id, shop, amount)."""
    return [(number, number % SHOPS, number * 7 % 97) for number in range(rows)]


def shops() -> list[tuple[int, str]]:
    """Generate shops as (id, city)."""
    return [(number, f"city {number % CITIES}") for number in range(SHOPS)]


@cache
def tables(rows: int) -> tuple[str, ...]:
    """Return the statements that create and fill both tables."""
    return (
        "CREATE TABLE sales (id INTEGER PRIMARY KEY, shop INTEGER, amount INTEGER)",
        "CREATE TABLE shops (id INTEGER PRIMARY KEY, city TEXT)",
        f"INSERT INTO sales VALUES {sql_values(sales(rows))}",
        f"INSERT INTO shops VALUES {sql_values(shops())}",
        "ANALYZE",
    )


def query_work(run: Callable[[], int], rows: int) -> Work:
    """Prepare one execution of the query. ``run`` returns the number of groups."""
    found: list[int] = []
    return Work(
        lambda: found.append(run()), lambda: rows * (found == [min(rows, CITIES)])
    )


def ours(rows: int) -> Work:
    """Prepare the query in our engine, on an in-memory disk."""
    db = new_database(Database, tables(rows))
    return query_work(lambda: db.run(QUERY).count, rows)


def sqlite(rows: int) -> Work:
    """Prepare the query in an in-memory SQLite database."""
    connection = sqlite3.connect(":memory:")
    for statement in tables(rows):
        connection.execute(statement)
    return query_work(lambda: len(connection.execute(QUERY).fetchall()), rows)


def sqlglot(rows: int) -> Work:
    """Prepare the query in sqlglot's Python executor, on lists of dictionaries."""
    given: dict[str, list[dict[str, Any]]] = {
        "sales": [
            dict(zip(("id", "shop", "amount"), row, strict=True)) for row in sales(rows)
        ],
        "shops": [dict(zip(("id", "city"), row, strict=True)) for row in shops()],
    }
    execute = import_module("sqlglot.executor").execute
    return query_work(lambda: len(execute(QUERY, tables=given).rows), rows)


def measure(repetitions: int, long: bool, rows: int = ROWS) -> Report:
    candidates = [
        Implementation("our engine", lambda: ours(rows)),
        Implementation(SQLGLOT, lambda: sqlglot(rows), "sqlglot"),
        Implementation("SQLite", lambda: sqlite(rows)),
    ]
    found, ratios = comparison(time_all(present(candidates), repetitions), "rows")
    summary = "; ".join(f"{ratio:g} times {name}" for name, ratio in ratios.items())
    return Report(
        name="sql",
        title="a join with GROUP BY in three engines",
        workload=(
            f"{rows:,} rows of sales joined with {SHOPS} shops, and grouped by their "
            f"{CITIES} cities."
        ),
        unit="input rows per second of processor time",
        rows=found,
        ratios=ratios,
        skipped=absent(candidates),
        conclusion=(
            f"Our speed is {summary}. "
            "Our engine resolves column names to positions once, before it reads any "
            "rows. About half of its time goes into reading from the storage engine."
        ),
        repetitions=repetitions,
    )
