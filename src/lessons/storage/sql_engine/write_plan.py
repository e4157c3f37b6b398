"""Plans for INSERT, UPDATE and DELETE.

Each write has a source query that is read in full before any row changes. An update
therefore never sees its own output, which avoids the Halloween problem.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import lru_cache

from lessons.storage.sql_engine import ast
from lessons.storage.sql_engine.ast import Column, Expression
from lessons.storage.sql_engine.binder import Binder
from lessons.storage.sql_engine.catalog import ROW_ID, Index, Table
from lessons.storage.sql_engine.errors import SqlError
from lessons.storage.sql_engine.plan import ConstantRows, FilterRows, Project, QueryPlan
from lessons.storage.sql_engine.planner import Rule, optimize
from lessons.storage.sql_engine.schema import Schema
from lessons.storage.sql_engine.scope import Scope
from lessons.storage.sql_engine.tree import AstNode


@dataclass(frozen=True)
class Returning(AstNode):
    """A RETURNING clause, which computes ``values`` from a row with ``inputs``."""

    inputs: tuple[Column, ...]
    columns: tuple[Column, ...]
    values: tuple[Expression, ...]


@dataclass(frozen=True)
class ConflictAction(AstNode):
    """An ON CONFLICT clause.

    Attributes:
        arbiters: The unique indexes in which conflicts are detected.
        inputs: The columns of the existing row, followed by those of ``excluded``.
        targets: The columns to update, or none for DO NOTHING.
        values: Their new values.
        where: The condition for the update.
    """

    arbiters: tuple[Index, ...]
    inputs: tuple[Column, ...]
    targets: tuple[str, ...]
    values: tuple[Expression, ...]
    where: Expression


@dataclass(frozen=True)
class InsertPlan(AstNode):
    """Inserts each row of ``source``, which holds the values of ``targets``."""

    table: Table
    source: QueryPlan
    targets: tuple[str, ...]
    on_conflict: ConflictAction | None
    returning: Returning


@dataclass(frozen=True)
class UpdatePlan(AstNode):
    """Updates rows. ``source`` emits each old row and the values of ``targets``."""

    table: Table
    source: QueryPlan
    targets: tuple[str, ...]
    returning: Returning


@dataclass(frozen=True)
class DeletePlan(AstNode):
    """Deletes the rows that ``source`` emits."""

    table: Table
    source: QueryPlan
    returning: Returning


WritePlan = InsertPlan | UpdatePlan | DeletePlan


def plan_write(
    statement: ast.Write, schema: Schema, rules: tuple[Rule, ...]
) -> WritePlan:
    """Return the plan of a write, with its parameters still unbound.

    Raises:
        SqlError: If the statement is not valid in this schema.
    """
    query = statement.query if isinstance(statement, ast.Insert) else None
    if query and len(query.rows) > 1:  # Bulk loads would fill the cache with data.
        return _plan_write(statement, schema, rules)
    return _plan_write_cached(statement, schema, rules)


def _plan_write(
    statement: ast.Write, schema: Schema, rules: tuple[Rule, ...]
) -> WritePlan:
    binder = WriteBinder(schema, statement.table, rules)
    if isinstance(statement, ast.Insert):
        return binder.insert(statement)
    return binder.update_or_delete(statement)


_plan_write_cached = lru_cache(1000)(_plan_write)


class WriteBinder(Binder):
    """Binds one statement that writes to a table."""

    def __init__(self, schema: Schema, table: str, rules: tuple[Rule, ...]) -> None:
        super().__init__(schema)
        self.table = schema.table(table)
        self.target = self.scan(self.table)
        self.rules = rules

    def update_or_delete(self, statement: ast.Update | ast.Delete) -> WritePlan:
        """Return the plan of an UPDATE or a DELETE."""
        columns = self.target.columns
        scope = Scope(((statement.alias, columns),))
        matching = FilterRows(self.target, self.predicate(statement.where, scope))
        returning = self._returning(statement.returning, scope)
        if isinstance(statement, ast.Delete):
            return DeletePlan(self.table, optimize(matching, self.rules), returning)
        targets, values = self._assignments(statement.assignments, scope)
        outputs = columns + self.new_columns("set", targets, values)
        source = optimize(Project(matching, outputs, columns + values), self.rules)
        return UpdatePlan(self.table, source, targets, returning)

    def insert(self, statement: ast.Insert) -> InsertPlan:
        """Return the plan of an INSERT."""
        table = self.table
        visible = tuple(each.name for each in table.columns if each is not ROW_ID)
        targets = statement.columns or visible
        self._check_targets(targets)
        source = self._insert_source(statement.query, targets)
        width = len(source.columns)
        # Without a column list, omitted trailing columns take their defaults.
        if width > len(targets) or (statement.columns and width < len(targets)):
            raise SqlError(f"INSERT has {len(targets)} columns but {width} values")
        scope = Scope(((table.name, self.target.columns),))
        on_conflict = statement.on_conflict
        return InsertPlan(
            table,
            source,
            targets[:width],
            self._conflict_action(on_conflict) if on_conflict else None,
            self._returning(statement.returning, scope),
        )

    def _insert_source(
        self, query: ast.Select | None, targets: tuple[str, ...]
    ) -> QueryPlan:
        if query is None:
            return ConstantRows((), ((),))
        if query != ast.Select(rows=query.rows):
            return optimize(self.query(query), self.rules)
        # In a plain VALUES list, each value takes the type of its target column.
        rows = [
            (*map(self._for_column, row, targets), *row[len(targets) :])
            for row in query.rows
        ]
        bound = self.value_rows(rows, None)
        columns = self.new_columns("values", [""] * len(bound[0]), bound[0])
        return ConstantRows(columns, tuple(bound))

    def _for_column(self, value: Expression, name: str) -> Expression:
        """Expand DEFAULT, and give a bare parameter the type of its column."""
        column = self.table.column(name)
        if isinstance(value, ast.Parameter):
            return replace(value, data_type=column.type.data_type, is_cast=True)
        return column.default if value is ast.DEFAULT else value

    def _check_targets(self, names: Sequence[str]) -> None:
        positions = {self.table.position(name) for name in names}
        if len(positions) < len(names):
            raise SqlError(f"a column is assigned twice in {', '.join(names)}")
        if self.table.has_row_id and ROW_ID.name in names:
            raise SqlError(f"{ROW_ID.name} is generated, so it cannot be assigned")

    def _assignments(
        self, assignments: Sequence[ast.Assignment], scope: Scope
    ) -> tuple[tuple[str, ...], tuple[Expression, ...]]:
        targets = tuple(each.column for each in assignments)
        self._check_targets(targets)
        values = [self._for_column(each.value, each.column) for each in assignments]
        return targets, tuple(self.expression(value, scope) for value in values)

    def _conflict_action(self, clause: ast.OnConflict) -> ConflictAction:
        arbiters = tuple(
            index
            for index in self.table.unique_indexes
            if not clause.columns or set(index.columns) == set(clause.columns)
        )
        if not arbiters:
            columns = ", ".join(clause.columns)
            raise SqlError(f"{self.table.name} has no unique key on ({columns})")
        excluded = self.scan(self.table, "excluded").columns
        existing = self.target.columns
        # An unqualified name refers to the existing row, as in SQLite.
        scope = Scope(((self.table.name, existing),), Scope((("excluded", excluded),)))
        targets, values = self._assignments(clause.assignments, scope)
        where = self.predicate(clause.where, scope)
        return ConflictAction(arbiters, existing + excluded, targets, values, where)

    def _returning(self, items: Sequence[ast.SelectItem], scope: Scope) -> Returning:
        outputs = self.items(items, scope, allow_aggregates=False)
        values = tuple(value for _, value in outputs)
        columns = self.new_columns("returning", [name for name, _ in outputs], values)
        return Returning(self.target.columns, columns, values)
