"""Example data, a naive rule and random queries for the minimal engine."""

from __future__ import annotations

import operator
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace
from random import Random
from typing import Any, NamedTuple

from lessons.check import input_sweep, invariant
from lessons.minimal import sql_engine as minimal
from lessons.minimal.sql_engine import Filter, Join, Plan, Project, Row, Scan
from lessons.storage.sql_engine.study.checks import invariants
from lessons.storage.sql_engine.study.checks.workload import Query, sql_values

Rules = tuple[Callable[[Plan], Plan], ...]

SHOP_JOIN = "customers LEFT JOIN orders ON orders.customer = customers.id"
NO_ORDERS = f"SELECT customers.name FROM {SHOP_JOIN} WHERE orders.id IS NULL"


def small_shop(rules: Rules = ()) -> minimal.Database:
    """Return three customers and four orders, none of which is Eve's."""
    customers = Scan(
        ["customers.id", "customers.name"], [(1, "alice"), (2, "bob"), (3, "eve")]
    )
    orders = Scan(
        ["orders.id", "orders.customer", "orders.price"],
        [(10, 1, 30), (11, 2, 5), (12, 1, 8), (13, 2, 20)],
    )
    return minimal.Database({"customers": customers, "orders": orders}, rules)


def push_down_unconditionally(plan: Plan) -> Plan:
    """Move a predicate on the right input below the join, even below a left join."""
    match plan:
        case Project(Filter(Join() as join, predicate), columns):
            if minimal.uses_only(predicate, join.right):
                right = Filter(join.right, predicate)
                return Project(replace(join, right=right), columns)
    return plan


class Term(NamedTuple):
    """An expression with its meaning, which owes nothing to the engine under test."""

    text: str
    value: Callable[[Row], Any]
    precedence: int = 8

    def operand(self, precedence: int) -> str:
        """Return the text, in parentheses only if it binds less tightly."""
        return f"({self.text})" if self.precedence < precedence else self.text


TRUTH = [False, None, True]  # In this order, AND is the minimum and OR the maximum.
COMPARISONS = ("=", "<>", "<", "<=", ">", ">=")
#: The precedence and the meaning of each binary operator.
OPERATORS: dict[str, tuple[int, Callable[..., Any]]] = {
    "OR": (1, max),
    "AND": (2, min),
    "=": (5, operator.eq),
    "<>": (5, operator.ne),
    "<": (5, operator.lt),
    "<=": (5, operator.le),
    ">": (5, operator.gt),
    ">=": (5, operator.ge),
    "+": (6, operator.add),
    "-": (6, operator.sub),
    "*": (7, operator.mul),
}
NUMBERS = (None, 0, 1, 2)
STRINGS = (None, "", "p", "p q")


def _column(name: str) -> Term:
    return Term(name, operator.itemgetter(name))


def _constant(value: object) -> Term:
    return Term("NULL" if value is None else repr(value), lambda row: value)


def _binary(left: Term, op: str, right: Term) -> Term:
    precedence, function = OPERATORS[op]

    def value(row: Row) -> Any:
        values = left.value(row), right.value(row)
        if op in ("AND", "OR"):
            return function(values, key=TRUTH.index)
        return None if None in values else function(*values)

    text = f"{left.operand(precedence)} {op} {right.operand(precedence + 1)}"
    return Term(text, value, precedence)


def _null_test(rng: Random, term: Term) -> Term:
    is_null = rng.random() < 0.5
    text = f"{term.operand(4)} {'IS NULL' if is_null else 'IS NOT NULL'}"
    return Term(text, lambda row: (term.value(row) is None) == is_null, 4)


def _number(rng: Random, tables: str, depth: int) -> Term:
    if depth and rng.random() < 0.4:
        left, right = (_number(rng, tables, depth - 1) for _ in range(2))
        return _binary(left, rng.choice("+-*"), right)
    if rng.random() < 0.3:
        return _constant(rng.choice([*NUMBERS, 10]))
    return _column(f"{rng.choice(tables)}.{rng.choice('xy')}")


def _predicate(rng: Random, tables: str, depth: int) -> Term:
    if depth and rng.random() < 0.6:
        left = _predicate(rng, tables, depth - 1)
        op = rng.choice(["AND", "AND", "OR", "OR", "NOT", "IS"])
        if op == "NOT":
            negation = {False: True, None: None, True: False}
            text = f"NOT {left.operand(3)}"
            return Term(text, lambda row: negation[left.value(row)], 3)
        if op == "IS":
            return _null_test(rng, left)
        return _binary(left, op, _predicate(rng, tables, depth - 1))
    if rng.random() < 0.3:
        return _null_test(rng, _number(rng, tables, depth))
    op = rng.choice(COMPARISONS)
    if (
        rng.random() < 0.15
    ):  # Beside its own value, any wrong grouping is likely to show.
        a, b, c = map(_constant, rng.sample(range(1, 10), 3))
        pair = _binary(a, rng.choice("+-*"), b)
        left, right = rng.sample([pair, c], 2)
        term = _binary(left, rng.choice("+-*"), right)
        return _binary(term, op, _constant(abs(term.value({}))))
    if rng.random() < 0.15:
        return _binary(_column("a.s"), op, _constant(rng.choice(STRINGS)))
    return _binary(_number(rng, tables, 0), op, _number(rng, tables, depth))


def _source(rng: Random, a: list[Row], b: list[Row]) -> tuple[str, list[Row]]:
    """Return a random FROM clause, and its rows according to SQL's definition."""
    if rng.random() < 0.1:
        return "a", a
    join = rng.choice(["JOIN", "LEFT JOIN", "LEFT JOIN"])
    first, second = map(_column, rng.sample(["a.x", "a.y", "b.x", "b.y"], 2))
    equality = _binary(first, "=", second)
    other = _predicate(rng, "ab", 1)
    on = rng.choice([equality, equality, _binary(equality, "AND", other), other])
    padding = [{"b.x": None, "b.y": None}] if join == "LEFT JOIN" else []
    rows = []
    for left in a:
        matches = [right for right in b if on.value(left | right)]
        rows += [left | right for right in matches or padding]
    return f"a {join} b ON {on.text}", rows


class QueryCase(NamedTuple):
    """A query, its database and its correct result."""

    db: minimal.Database
    query: Query
    expected: list[tuple[Any, ...]]

    def __str__(self) -> str:
        tables = " and ".join(
            f"({', '.join(table.columns)}) in [{sql_values(table.rows)}]"
            for table in self.db.tables.values()
        )
        return f"for `{self.query.text}`, with {tables}"


def random_cases(rng: Random, rules: Rules) -> Iterator[QueryCase]:
    """Yield five queries on tables of growing size, with duplicates and NULLs."""
    schema: dict[str, dict[str, tuple[Any, ...]]] = {
        "a": {"a.x": NUMBERS, "a.y": NUMBERS, "a.s": STRINGS},
        "b": {"b.x": NUMBERS, "b.y": NUMBERS},
    }
    for size in (1, 2, 3, 4, 4):
        tables = {}
        contents = []
        for name, domains in schema.items():
            count = rng.randint(size - 1, size)
            values = [tuple(map(rng.choice, domains.values())) for _ in range(count)]
            tables[name] = Scan(list(domains), values)
            contents.append([dict(zip(domains, row, strict=True)) for row in values])
        source, rows = _source(rng, *contents)
        used = "a" if source == "a" else "ab"
        where = _predicate(rng, used, size // 2)
        columns = [column for name in used for column in schema[name]]
        chosen = rng.choices(columns, k=rng.randint(0, 3))
        query = Query(source, where.text, items=", ".join(chosen) or "*")
        kept = filter(where.value, rows)
        expected = [tuple(row[name] for name in chosen or columns) for row in kept]
        yield QueryCase(minimal.Database(tables, rules), query, expected)


@invariant("An optimized plan returns the same rows as the unoptimized plan.")
def OptimizerPreservesResults(rng: Random, rules: Rules | None = None) -> Iterator[str]:
    """Check the invariant on random queries, by default with the listing's rules."""
    for case in random_cases(rng, rules or minimal.RULES):
        if reason := invariants.OptimizerPreservesResults(case.db, case.query.text):
            yield f"{case}, {reason}"


@invariant(
    "The rows for which a predicate is TRUE, FALSE and NULL partition the input."
)
def TernaryPartitioning(rng: Random, rules: Rules | None = None) -> Iterator[str]:
    """Check the invariant on random queries, by default with the listing's rules."""
    for case in random_cases(rng, rules or minimal.RULES):
        parts = case.query.source, case.query.predicate
        if reason := invariants.TernaryPartitioning(case.db, *parts):
            yield f"{case}, {reason}"


@invariant("A query returns the rows that the definition of SQL requires.")
def MatchesDefinition(rng: Random) -> Iterator[str]:
    """Find the mistakes that affect all plans alike, such as those of the parser."""
    for case in random_cases(rng, ()):
        rows = case.db.run(case.query.text).rows
        if Counter(rows) != Counter(case.expected):
            expected = sql_values(case.expected)
            yield f"{case}, the result is [{sql_values(rows)}] instead of [{expected}]"


@invariant("A conjunct that is just NULL keeps no rows, even in an optimized plan.")
def UnknownKeepsNothing(rng: Random) -> Iterator[str]:
    """Cover the only well-typed predicate that has no operator."""
    for case in random_cases(rng, minimal.RULES):
        parts = rng.sample(["NULL", f"({case.query.predicate})"], 2)
        query = Query(case.query.source, rng.choice(("NULL", " AND ".join(parts))))
        if rows := case.db.run(query.text).rows:
            yield f"{case._replace(query=query)}, the result is [{sql_values(rows)}]"


def count_minimal_violations(rules: Rules, seeds: int) -> tuple[int, int]:
    """Run five random queries for each seed.

    Returns:
        How many violate ``OptimizerPreservesResults`` and ``TernaryPartitioning``.
    """
    changed = 0
    unpartitioned = 0
    for seed in range(seeds):
        changed += len(list(OptimizerPreservesResults(Random(seed), rules)))
        unpartitioned += len(list(TernaryPartitioning(Random(seed), rules)))
    return changed, unpartitioned


NULL_SWEEP = input_sweep(UnknownKeepsNothing)
QUERY_SWEEP = input_sweep(
    OptimizerPreservesResults, TernaryPartitioning, MatchesDefinition
)
