"""Executes or describes any statement, independently of where its rows are stored."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from lessons.storage.sql_engine import ast
from lessons.storage.sql_engine.datatypes import DataType
from lessons.storage.sql_engine.ddl import DdlExecutor
from lessons.storage.sql_engine.dml import DmlExecutor
from lessons.storage.sql_engine.errors import SqlError, as_sql_errors
from lessons.storage.sql_engine.explain import explain_plan
from lessons.storage.sql_engine.plan import QueryPlan
from lessons.storage.sql_engine.planner import (
    RULES,
    Rule,
    bind_parameters,
    count_parameters,
    declare_parameters,
    plan_query,
)
from lessons.storage.sql_engine.result import Execution, SqlResult
from lessons.storage.sql_engine.scan import Reader
from lessons.storage.sql_engine.schema import Schema
from lessons.storage.sql_engine.tree import Tree, walk
from lessons.storage.sql_engine.write_plan import plan_write

EXPLAIN_COLUMNS = (ast.Column("", "plan", "TEXT"),)


def execute_statement(
    statement: ast.Statement,
    values: Sequence[object],
    schema: Schema,
    rules: tuple[Rule, ...] = RULES,
    now: float | None = None,
) -> Execution:
    """Execute a statement as a coroutine that yields fetches and returns the result.

    It writes nothing. The caller must write the result's batch.

    Args:
        statement: The parsed statement.
        values: The values of its parameters.
        schema: The current schema.
        rules: The optimizer's rules.
        now: The value of now(), in seconds since 1970, or None if there is no clock.

    Raises:
        SqlError: If the statement is invalid or violates a constraint.
    """
    check_parameters(count_parameters(statement), values)
    with as_sql_errors():
        statement = declare_parameters(statement, values)
        match statement:
            case ast.Select():
                plan = plan_query(statement, schema, rules)
                plan = bind_parameters(plan, values, now)
                return (yield from _select(plan, statement.lock))
            case ast.Explain(query, analyze=True):
                result = yield from execute_statement(query, values, schema, rules, now)
                assert result.plan is not None
                return _explain(result.plan, dict(result.counts))
            case ast.Explain(query):
                return _explain(plan_query(query, schema, rules), {})
            case ast.Insert() | ast.Update() | ast.Delete():
                write = plan_write(statement, schema, rules)
                write = bind_parameters(write, values, now)
                return (yield from DmlExecutor(schema, now).execute(write))
            case _:
                return (yield from DdlExecutor(schema).execute(statement))


def check_parameters(expected: int, values: Sequence[object]) -> None:
    """Raise ``SqlError`` unless there is one value for each parameter."""
    if expected != len(values):
        raise SqlError(
            f"the statement has {expected} parameters, but {len(values)} values were "
            "given"
        )


def _select(plan: QueryPlan, lock: str) -> Execution:
    reader = Reader(lock)
    rows = yield from reader.query(plan)
    return replace(SqlResult.of(plan.columns, rows), plan=plan, counts=reader.counts())


def _explain(plan: QueryPlan, counts: dict[int, int]) -> SqlResult:
    rows = [(line,) for line in explain_plan(plan, counts)]
    return replace(SqlResult.of(EXPLAIN_COLUMNS, rows), plan=plan, counts=counts)


@dataclass(frozen=True)
class Description:
    """The inputs and outputs of a prepared statement.

    A type is NUMBER if any number is allowed, and UNKNOWN if nothing constrains it.

    Attributes:
        parameters: The type of each parameter.
        columns: The names of the output columns, if the statement returns rows.
        types: The types of the output columns.
    """

    parameters: tuple[DataType, ...]
    columns: tuple[str, ...]
    types: tuple[DataType, ...]


def describe_statement(statement: ast.Statement, schema: Schema) -> Description:
    """Describe a statement without executing it.

    Raises:
        SqlError: If a query or a write is not valid in this schema.
    """
    plan: Tree = None
    columns: tuple[ast.Column, ...] = ()
    with as_sql_errors():
        match statement:
            case ast.Select():
                plan = plan_query(statement, schema, ())
                columns = plan.columns
            case ast.Explain(query):
                plan = plan_query(query, schema, ())
                columns = EXPLAIN_COLUMNS
            case ast.Insert() | ast.Update() | ast.Delete():
                plan = plan_write(statement, schema, ())
                columns = plan.returning.columns
    parameters: list[DataType] = ["UNKNOWN"] * count_parameters(statement)
    for node in walk(plan):
        # A client that sent a date would lose a time that another use needs.
        if isinstance(node, ast.Parameter) and (
            parameters[node.index] == "UNKNOWN"
            or node.data_type not in ("UNKNOWN", "DATE")
        ):
            parameters[node.index] = node.data_type
    header = SqlResult.of(columns, ())
    return Description(tuple(parameters), header.columns, header.types)
