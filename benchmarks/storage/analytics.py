"""Analytics engine: a filter and GROUP BY, compared with SQLite and DuckDB."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Sequence
from functools import cache, partial
from importlib import import_module
from random import Random
from typing import Any

from benchmarks.report import Report, comparison
from benchmarks.timing import Implementation, Work, absent, present, time_all
from lessons.node import MemoryDisk
from lessons.storage.analytics_engine import AnalyticsSettings, Warehouse
from lessons.storage.sql_engine import Database
from lessons.storage.sql_engine.study.checks.scenarios import new_database
from lessons.storage.sql_engine.study.checks.workload import sql_values

ROWS = 100_000
BATCHES = (1000, 1, 10, 100, 100_000)
NAMES = ("id", "shop", "amount", "day", "clerk", "item")
CREATE = f"CREATE TABLE sales ({', '.join(f'{name} INTEGER' for name in NAMES)})"
QUERY = "SELECT shop, COUNT(*), SUM(amount) FROM sales WHERE day < 180 GROUP BY shop"
SQLITE = "SQLite"
DUCKDB = "DuckDB, 1 thread"


@cache
def sales(rows: int) -> list[tuple[int, ...]]:
    """Generate sales in 7 shops on random days, so that no row group can be skipped."""
    rng = Random(1)
    return [
        (number, *map(rng.randrange, (7, 1000, 365, 50, 9000)))
        for number in range(rows)
    ]


def query_work(run: Callable[[], Sequence[Any]], rows: int) -> Work:
    """Prepare one execution of the query, which counts only if its total is correct."""
    found: list[Any] = []
    total = sum(amount for _, _, amount, day, *_ in sales(rows) if day < 180)
    return Work(
        lambda: found.extend(run()),
        lambda: rows * (sum(row[2] for row in found) == total),
    )


@cache
def columns(rows: int) -> MemoryDisk:
    """Store the table as one row group, so that a batch can hold all of it."""
    disk = MemoryDisk()
    Warehouse(disk, AnalyticsSettings(row_group_size=rows)).append(
        "sales", [(name, "integer") for name in NAMES], sales(rows)
    )
    return disk


def ours(rows: int, batch: int, use_numpy: bool = False) -> Work:
    """Prepare the query in our analytics engine, including planning and decoding."""
    warehouse = Warehouse(
        columns(rows), AnalyticsSettings(batch_size=batch, use_numpy=use_numpy)
    )
    return query_work(lambda: warehouse.run(QUERY).rows, rows)


@cache
def by_rows(rows: int) -> Database:
    """Load the table into the book's row-oriented SQL engine."""
    parts = (sales(rows)[at : at + 10_000] for at in range(0, rows, 10_000))
    return new_database(
        Database,
        (CREATE, *(f"INSERT INTO sales VALUES {sql_values(part)}" for part in parts)),
    )


@cache
def sqlite(rows: int) -> sqlite3.Connection:
    """Load the table into an in-memory SQLite database, without an index."""
    connection = sqlite3.connect(":memory:")
    connection.execute(CREATE)
    connection.executemany("INSERT INTO sales VALUES (?, ?, ?, ?, ?, ?)", sales(rows))
    return connection


@cache
def duckdb(rows: int) -> Any:
    """Load the table into an in-memory DuckDB database."""
    connection = import_module("duckdb").connect(config={"threads": 1})
    numpy = import_module("numpy")
    connection.register(
        "given", dict(zip(NAMES, numpy.array(sales(rows)).T.copy(), strict=True))
    )
    connection.execute("CREATE TABLE sales AS SELECT * FROM given")
    return connection


def theirs(connection: Any, rows: int) -> Work:
    """Prepare the query in SQLite or DuckDB."""
    return query_work(lambda: connection.execute(QUERY).fetchall(), rows)


def measure(repetitions: int, long: bool, rows: int = ROWS) -> Report:
    candidates = [
        Implementation("NumPy kernel", partial(ours, rows, 1000, use_numpy=True)),
        *(
            Implementation(f"batches of {batch:,}", partial(ours, rows, batch))
            for batch in BATCHES
        ),
        Implementation(
            "SQL engine, row by row",
            lambda: query_work(
                partial(lambda db: db.run(QUERY).rows, by_rows(rows)), rows
            ),
        ),
        Implementation(SQLITE, lambda: theirs(sqlite(rows), rows)),
        Implementation(DUCKDB, lambda: theirs(duckdb(rows), rows), "duckdb"),
    ]
    found, ratios = comparison(time_all(present(candidates), repetitions), "rows")
    return Report(
        name="analytics",
        title="a filter and a GROUP BY, by batch size",
        workload=(
            f"{rows:,} rows of 6 integers; half of them pass a filter and are summed "
            "in 7 groups."
        ),
        unit="rows per second of processor time",
        rows=found,
        ratios=ratios,
        skipped=absent(candidates),
        conclusion=(
            "Our times include planning and decoding. The batch operators create a "
            "Python object per value, whereas the NumPy kernel and DuckDB do not."
        ),
        repetitions=repetitions,
    )
