"""Example databases, and the sweep of random queries."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from lessons.node import MemoryDisk
from lessons.storage.sql_engine import Database
from lessons.storage.sql_engine.study.checks.workload import sql_values
from lessons.storage.sql_engine.study.minimal_checks import NULL_SWEEP, QUERY_SWEEP
from lessons.storage.storage_engine import Engine

DatabaseClass = Callable[[Engine], Database]

NEVER_ORDERED = (
    "SELECT name FROM customers LEFT JOIN orders ON customer = customers.id "
    "WHERE orders.id IS NULL"
)
PAYROLL = (
    "CREATE TABLE pay (id INTEGER PRIMARY KEY, salary INTEGER)",
    "CREATE INDEX pay_salary ON pay (salary)",
    "INSERT INTO pay VALUES (1, 100), (2, 250), (3, 400)",
)


def new_database(database_class: DatabaseClass, statements: Iterable[str]) -> Database:
    """Return a new in-memory database on which ``statements`` have been run."""
    db = database_class(Engine(MemoryDisk()))
    for statement in statements:
        db.run(statement)
    return db


def shop(database_class: DatabaseClass = Database, orders: int = 300) -> Database:
    """Return a shop with five customers, of whom only eve has no orders."""
    names = ("alice", "bob", "carol", "dave", "eve")
    people = [
        (number, name, "Paris" if number < 4 else "Rome")
        for number, name in enumerate(names, 1)
    ]
    bought = [
        (number, number % 4 + 1, number * 7 % 50 + 1) for number in range(1, orders + 1)
    ]
    return new_database(
        database_class,
        (
            "CREATE TABLE customers (id INTEGER PRIMARY KEY, "
            "name TEXT NOT NULL, city TEXT)",
            "CREATE TABLE orders (id INTEGER PRIMARY KEY, "
            "customer INTEGER REFERENCES customers, price INTEGER)",
            f"INSERT INTO customers VALUES {sql_values(people)}",
            f"INSERT INTO orders VALUES {sql_values(bought)}",
            "ANALYZE",
        ),
    )


def chain(
    tables: int, rows: int = 12, database_class: DatabaseClass = Database
) -> tuple[Database, str]:
    """Return a chain of tables t1, t2, ... and a query that joins all of them.

    Each row points to a row of the next table. The query starts from one row of t1,
    but lists the tables in reverse order.
    """
    statements = []
    for number in range(1, tables + 1):
        content = [(row, (row * 5 + number) % rows + 1) for row in range(1, rows + 1)]
        statements += [
            f"CREATE TABLE t{number} (id INTEGER PRIMARY KEY, next INTEGER)",
            f"INSERT INTO t{number} VALUES {sql_values(content)}",
        ]
    sources = ", ".join(f"t{number}" for number in range(tables, 0, -1))
    predicates = [f"t{number}.next = t{number + 1}.id" for number in range(1, tables)]
    where = " AND ".join([*predicates, "t1.id = 3"])
    query = f"SELECT t{tables}.next FROM {sources} WHERE {where}"
    return new_database(database_class, [*statements, "ANALYZE"]), query


SWEEPS = {"minimal_inputs": QUERY_SWEEP, "minimal_null": NULL_SWEEP}
LISTING_SWEEPS = {"minimal_inputs": 600, "minimal_null": 10}
