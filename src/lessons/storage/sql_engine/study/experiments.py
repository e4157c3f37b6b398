"""Tables with correlated columns, on which the optimizer's estimates are wrong."""

from __future__ import annotations

from functools import cache
from random import Random

from lessons.storage.sql_engine import RULES, Database, SqlResult
from lessons.storage.sql_engine.access_paths import use_index_joins
from lessons.storage.sql_engine.cost_model import Estimator
from lessons.storage.sql_engine.study.checks.scenarios import (
    new_database,
)
from lessons.storage.sql_engine.study.checks.workload import sql_values

PEOPLE = 1024


@cache
def friends(tables: int) -> tuple[Database, str]:
    """Return tables in which city and country are correlated, and a query on both.

    Each person lives in Paris, France or in Rome, Italy, and has one friend in the
    next table. The query finds chains of friends who all live in Paris, France.
    """
    rng = Random(1)
    statements = []
    for number in range(1, tables + 1):
        known = rng.sample(range(PEOPLE), PEOPLE)
        homes = [
            ("Paris", "France") if rng.random() < 0.5 else ("Rome", "Italy")
            for _ in known
        ]
        rows = [
            (row, *home, friend)
            for row, (home, friend) in enumerate(zip(homes, known, strict=True))
        ]
        columns = "id INTEGER PRIMARY KEY, city TEXT, country TEXT, friend INTEGER"
        statements += [
            f"CREATE TABLE p{number} ({columns})",
            f"INSERT INTO p{number} VALUES {sql_values(rows)}",
        ]
    predicates = [
        f"p{number}.city = 'Paris' AND p{number}.country = 'France'"
        for number in range(1, tables + 1)
    ]
    predicates += [
        f"p{number}.friend = p{number + 1}.id" for number in range(1, tables)
    ]
    sources = ", ".join(f"p{number}" for number in range(1, tables + 1))
    query = f"SELECT p1.id FROM {sources} WHERE {' AND '.join(predicates)}"
    return new_database(Database, [*statements, "ANALYZE"]), query


def estimated_rows(result: SqlResult) -> float:
    """Return the optimizer's estimate of the number of rows that a query returned."""
    assert result.plan is not None
    return Estimator(result.plan).rows(result.plan)


def misestimated_join() -> dict[str, tuple[SqlResult, int]]:
    """Run a misestimated query with and without index joins.

    Half of the people live in Paris, which implies their country, language and
    currency. The optimizer multiplies the four selectivities, expects few rows, and
    chooses an index join that ends up reading every order.

    Returns:
        For each plan, its result and the number of rows that it read.
    """
    homes = [
        ("Paris", "France", "French", "EUR"),
        ("Bern", "Switzerland", "German", "CHF"),
    ]
    people = [(person, *homes[person * 7 % 13 % 2]) for person in range(PEOPLE)]
    buyers = [person for person, city, *_ in people if city == "Paris"]
    orders = [(order, buyers[order % len(buyers)]) for order in range(4 * PEOPLE)]
    db = new_database(
        Database,
        (
            "CREATE TABLE people (id INTEGER PRIMARY KEY, city TEXT, country TEXT, "
            "language TEXT, currency TEXT)",
            "CREATE TABLE orders (id INTEGER PRIMARY KEY, person INTEGER)",
            "CREATE INDEX by_person ON orders (person)",
            f"INSERT INTO people VALUES {sql_values(people)}",
            f"INSERT INTO orders VALUES {sql_values(orders)}",
            "ANALYZE",
        ),
    )
    no_index_joins = Database(
        db.engine, tuple(rule for rule in RULES if rule is not use_index_joins)
    )
    query = (
        "SELECT orders.id FROM people JOIN orders ON person = people.id "
        "WHERE city = 'Paris' AND country = 'France' "
        "AND language = 'French' AND currency = 'EUR'"
    )
    return {
        name: (each.run(query), each.rows_read)
        for name, each in (("index join", db), ("hash join", no_index_joins))
    }
