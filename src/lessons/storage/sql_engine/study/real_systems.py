"""Compares results, plans and estimates with those of SQLite and PostgreSQL."""

from __future__ import annotations

from collections import Counter

from lessons.real import client, if_installed, postgres
from lessons.storage.sql_engine import Database
from lessons.storage.sql_engine.study.checks.naive import UnconditionalPushdown
from lessons.storage.sql_engine.study.checks.scenarios import shop
from lessons.storage.sql_engine.study.checks.workload import (
    CREATE,
    QueryGenerator,
    sql_values,
)
from lessons.storage.sql_engine.study.experiments import estimated_rows, friends
from lessons.viz import table, verdict
from lessons.viz.table import Table, Verdict


def dump(db: Database) -> list[str]:
    """Return statements that recreate the tables and rows of ``db``."""
    statements = []
    for each in db.schema.tables.values():
        columns = ", ".join(
            f"{column.name} {column.type.data_type}" for column in each.columns
        )
        rows = sql_values(db.run(f"SELECT * FROM {each.name}").rows)
        key = ", ".join(each.primary_key)
        statements += [f"CREATE TABLE {each.name} ({columns}, PRIMARY KEY ({key}))"]
        statements += [f"INSERT INTO {each.name} VALUES {rows}"]
    return statements


@if_installed
def compare_with_sqlite(seeds: int = 10, queries: int = 10) -> Verdict:
    """Check that SQLite returns the same rows for random queries."""
    sqlite3 = client("sqlite3", "sqlite3")
    same = 0
    asked = 0
    exposed = 0
    for seed in range(seeds):
        generator = QueryGenerator(seed)
        lite = sqlite3.connect(":memory:")
        db = shop()
        faulty = shop(UnconditionalPushdown)
        for statement in (*CREATE, *generator.inserts()):
            lite.execute(statement)
            db.run(statement)
            faulty.run(statement)
        for _ in range(queries):
            text = generator.query().text
            asked += 1
            expected = Counter(lite.execute(text).fetchall())
            same += Counter(db.run(text).rows) == expected
            exposed += Counter(faulty.run(text).rows) != expected
        lite.close()
    return verdict(
        f"SQLite returns the same rows for {same} of {asked} random queries. "
        f"With the opening's wrong rule, it disagrees on {exposed}.",
        holds=same == asked and exposed > 0,
    )


@if_installed
def postgres_estimates(tables: int = 3) -> Table:
    """Tabulate our estimates and PostgreSQL's for predicates on correlated columns."""
    rows = []
    with postgres() as server, server.connect(autocommit=True) as connection:
        for number in range(1, tables + 1):
            db, query = friends(number)
            connection.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
            for statement in dump(db):
                connection.execute(statement)
            connection.execute("ANALYZE")
            ((plan,),) = connection.execute(f"EXPLAIN (FORMAT JSON) {query}").fetchall()
            result = db.run(query)
            our_estimate = round(estimated_rows(result))
            rows.append(
                [number, result.count, our_estimate, plan[0]["Plan"]["Plan Rows"]]
            )
    return table(
        rows,
        "Actual and estimated rows",
        ["tables", "actual", "our estimate", "PostgreSQL's estimate"],
    )
