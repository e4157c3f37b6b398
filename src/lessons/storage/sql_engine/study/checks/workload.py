"""Random queries and writes over small tables that contain many NULLs."""

from __future__ import annotations

from collections.abc import Iterable
from random import Random
from typing import NamedTuple

TABLES = {
    "a": ("id", "x", "y", "s"),
    "b": ("id", "x", "a_id"),
    "c": ("id", "y", "b_id"),
}
CREATE = (
    "CREATE TABLE a (id INTEGER PRIMARY KEY, x INTEGER, y INTEGER, s TEXT)",
    "CREATE TABLE b (id INTEGER PRIMARY KEY, x INTEGER, a_id INTEGER)",
    "CREATE TABLE c (id INTEGER PRIMARY KEY, y INTEGER, b_id INTEGER)",
)


def sql_values(rows: Iterable[Iterable[object]]) -> str:
    """Format rows for a VALUES clause, with None as NULL."""
    return ", ".join(
        f"({', '.join('NULL' if each is None else repr(each) for each in row)})"
        for row in rows
    )


class Query(NamedTuple):
    """A query in parts. ``rest`` is whatever follows the WHERE clause."""

    source: str
    predicate: str
    rest: str = ""
    items: str = "*"

    @property
    def text(self) -> str:
        """The complete query."""
        where = f"WHERE {self.predicate} {self.rest}".rstrip()
        return f"SELECT {self.items} FROM {self.source} {where}"


class QueryGenerator:
    """Generates rows and queries, deterministically from a seed."""

    def __init__(self, seed: int) -> None:
        self.rng = Random(f"question {seed}")

    def inserts(self, max_rows: int = 6) -> list[str]:
        """Return INSERT statements that add up to ``max_rows`` rows to each table."""
        found = []
        for table, columns in TABLES.items():
            for number in range(1, self.rng.randint(1, max_rows) + 1):
                values = [
                    f"'{self.rng.choice('pqr')}'" if column == "s" else self.value()
                    for column in columns[1:]
                ]
                found.append(
                    f"INSERT INTO {table} VALUES ({number}, {', '.join(values)})"
                )
        return found

    def value(self) -> str:
        """Return a small integer or NULL."""
        return self.rng.choice(["NULL", "0", "1", "1", "2", "3", "4"])

    def query(self) -> Query:
        """Return a query over one to three tables, without ORDER BY."""
        tables = self.rng.sample(sorted(TABLES), self.rng.choice([1, 2, 2, 3]))
        source = tables[0]
        for number, table in enumerate(tables[1:], 1):
            join = self.rng.choice(
                [
                    "JOIN",
                    "JOIN",
                    "LEFT JOIN",
                    "LEFT JOIN",
                    "RIGHT JOIN",
                    "FULL JOIN",
                    "CROSS JOIN",
                ]
            )
            on = (
                ""
                if join == "CROSS JOIN"
                else f" ON {self.join_condition(tables[:number], table)}"
            )
            source += f" {join} {table}{on}"
        predicate = self.predicate(tables, 2)
        if self.rng.random() < 0.25:
            key = self.column(tables)
            having = self.rng.choice(
                ["", "", " HAVING COUNT(*) > 1", f" HAVING {key} IS NOT NULL"]
            )
            return Query(
                source,
                predicate,
                f"GROUP BY {key}{having}",
                f"{key}, COUNT(*), SUM({self.column(tables)})",
            )
        pair = f"{self.column(tables)}, {self.number(tables)}"
        items = self.rng.choice(["*", "*", f"DISTINCT {self.column(tables)}", pair])
        return Query(source, predicate, "", items)

    def compound_query(self) -> str:
        """Return two queries combined by a set operator, inside a WITH clause."""
        operands = []
        for _ in range(2):
            tables = [self.rng.choice(sorted(TABLES))]
            operands.append(
                f"SELECT {self.column(tables)}, {self.number(tables)} "
                f"FROM {tables[0]} WHERE {self.predicate(tables, 1)}"
            )
        operator = self.rng.choice(["UNION", "UNION ALL", "INTERSECT", "EXCEPT"])
        where = self.rng.choice(
            ["TRUE", "p IS NULL", "q > 1", "p IN (SELECT q FROM w)"]
        )
        combined = f" {operator} ".join(operands)
        return f"WITH w (p, q) AS ({combined}) SELECT * FROM w WHERE {where}"

    def column(self, tables: list[str]) -> str:
        """Return an integer column of one of the tables."""
        table = self.rng.choice(tables)
        names = [name for name in TABLES[table] if name != "s"]
        return f"{table}.{self.rng.choice(names)}"

    def number(self, tables: list[str]) -> str:
        """Return an integer expression."""
        column = self.column(tables)
        computed = [f"{column} + {self.column(tables)}", f"COALESCE({column}, 2)"]
        return self.rng.choice([column, column, self.value(), *computed])

    def join_condition(self, before: list[str], table: str) -> str:
        """Return a condition that joins ``table`` to the tables before it."""
        on = f"{self.column(before)} = {self.column([table])}"
        return (
            f"{on} AND {self.predicate([*before, table], 0)}"
            if self.rng.random() < 0.3
            else on
        )

    def predicate(self, tables: list[str], depth: int) -> str:
        """Return a predicate with up to ``depth`` levels of AND, OR and NOT."""
        if depth and self.rng.random() < 0.6:
            left = self.predicate(tables, depth - 1)
            right = self.predicate(tables, depth - 1)
            both = f"({left} AND {right})"
            return self.rng.choice(
                [both, both, f"({left} OR {right})", f"NOT ({left})"]
            )
        column = self.column(tables)
        value = self.value()
        return self.rng.choice(
            [
                f"{self.number(tables)} {self.rng.choice(['=', '=', '<>', '<', '>='])} "
                f"{self.number(tables)}",
                f"{column} = {value}",
                f"{column} > {value}",
                f"{column} IS NULL",
                f"{column} IS NOT NULL",
                f"{column} IN (1, {value})",
                f"{column} NOT IN (1, {value})",
                f"{column} BETWEEN 1 AND {self.value()}",
                f"{column} {self.rng.choice(['IN', 'NOT IN'])} "
                f"(SELECT b.x FROM b WHERE b.id > {self.rng.randint(0, 4)})",
                f"{self.rng.choice(['EXISTS', 'NOT EXISTS'])} "
                f"(SELECT 1 FROM c AS other WHERE other.y = {column})",
                f"{column} >= (SELECT MIN(other.x) FROM a AS other "
                f"WHERE other.id <> {column})",
            ]
        )
