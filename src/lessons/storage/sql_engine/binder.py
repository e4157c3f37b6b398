"""The binder, which resolves names, checks types and builds the initial logical plan.

This plan evaluates the clauses exactly as they are written. It is slow but obviously
correct, and so serves as the reference for the optimizer.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from lessons.storage.sql_engine import ast
from lessons.storage.sql_engine import plan as plans
from lessons.storage.sql_engine.ast import Column, Expression
from lessons.storage.sql_engine.catalog import Table
from lessons.storage.sql_engine.errors import NotSupported, SqlError
from lessons.storage.sql_engine.explain import format_expression
from lessons.storage.sql_engine.functions import AGGREGATES
from lessons.storage.sql_engine.plan import QueryPlan, free_columns
from lessons.storage.sql_engine.schema import Schema
from lessons.storage.sql_engine.scope import Scope
from lessons.storage.sql_engine.tree import T, Tree, substitute, walk
from lessons.storage.sql_engine.typecheck import check_call, coerce, unify

MAX_SOURCES = 256  # tables, subqueries and groupings in a statement, after WITH
#: The output columns of a SELECT, with the expression that computes each.
Outputs = Mapping[Column, Expression]


@dataclass(frozen=True)
class Cte:
    """A common table expression, with the names visible where it was defined."""

    definition: ast.DerivedTable
    outer: Scope | None
    ctes: Mapping[str, Cte]


class Binder:
    """Binds one statement. Every method raises ``SqlError`` for an invalid query."""

    def __init__(self, schema: Schema) -> None:
        self.schema = schema
        self._labels: set[str] = set()
        self._hidden: set[Column] = set()  # row ids, which * omits
        self._ctes: Mapping[str, Cte] = {}

    def new_label(self, name: str) -> str:
        """Return a source label based on ``name`` that is unique in the statement."""
        if len(self._labels) > MAX_SOURCES:
            raise SqlError(f"a statement may have {MAX_SOURCES} tables and subqueries")
        label = name
        suffix = 1
        while label in self._labels:
            suffix += 1
            label = f"{name}:{suffix}"
        self._labels.add(label)
        return label

    def new_columns(
        self, source: str, names: Sequence[str], values: Sequence[Expression]
    ) -> tuple[Column, ...]:
        """Create a distinct column for each value, even if names are repeated."""
        label = self.new_label(source)
        columns = []
        seen = set()
        for position, (name, value) in enumerate(zip(names, values, strict=True)):
            source = f"{label}#{position}" if name in seen else label
            columns.append(Column(source, name, value.data_type))
            seen.add(name)
        return tuple(columns)

    def project(
        self,
        plan: QueryPlan,
        source: str,
        names: Sequence[str],
        values: Sequence[Expression],
    ) -> plans.Project:
        """Put a projection with new columns above a plan."""
        columns = self.new_columns(source, names, values)
        return plans.Project(plan, columns, tuple(values))

    # Expressions

    def expression(
        self, expression: Expression, scope: Scope, allow_aggregates: bool = False
    ) -> Expression:
        """Resolve the names in an expression and infer its type."""
        match expression:
            case ast.Name(name="*"):
                raise SqlError("* is not allowed here", expression.position)
            case ast.Name():
                return scope.resolve(expression)
            case ast.Subquery():
                return self.subquery(expression, scope, allow_aggregates)
            case ast.Call(name, args):
                if name in AGGREGATES and not allow_aggregates:
                    raise SqlError(f"the aggregate {name} is not allowed here")
                allow_inner = allow_aggregates and name not in AGGREGATES
                args = tuple(self.expression(arg, scope, allow_inner) for arg in args)
                return check_call(replace(expression, args=args))
        return expression

    def predicate(
        self, expression: Expression, scope: Scope, allow_aggregates: bool = False
    ) -> Expression:
        """Bind an expression that must be BOOLEAN."""
        return coerce(self.expression(expression, scope, allow_aggregates), "BOOLEAN")

    def subquery(
        self, subquery: ast.Subquery, scope: Scope, allow_aggregates: bool
    ) -> Expression:
        """Bind a subquery, which may refer to the columns of ``scope``."""
        plan = self.query(subquery.query, scope)
        if subquery.kind == "exists":
            return plans.Subplan("exists", plan, None, "BOOLEAN")
        if len(plan.columns) != 1:
            raise SqlError(f"a subquery must have one column, not {len(plan.columns)}")
        (column,) = plan.columns
        if subquery.operand is None:
            return plans.Subplan("scalar", plan, None, column.data_type)
        operand = self.expression(subquery.operand, scope, allow_aggregates)
        _, (operand, value) = unify((operand, column))
        if value != column:
            plan = self.project(plan, "cast", [column.name], [value])
        return plans.Subplan("in", plan, operand, "BOOLEAN")

    # FROM

    def scan(self, table: Table, alias: str = "") -> plans.TableScan:
        """Return a full scan of a table."""
        label = self.new_label(alias or table.name)
        columns = tuple(
            Column(label, column.name, column.type.data_type)
            for column in table.columns
        )
        if table.has_row_id:
            self._hidden.add(columns[0])
        return plans.TableScan(table, columns)

    def source(
        self, source: ast.Source | None, outer: Scope | None
    ) -> tuple[QueryPlan, Scope]:
        """Bind a FROM clause, and return its plan and the names that it provides."""
        plan: QueryPlan
        match source:
            case None:
                return plans.ConstantRows((), ((),)), Scope((), outer)
            case ast.Join():
                return self.join(source, outer)
            case ast.Series(args, alias, name):
                (args,) = self.value_rows([args], outer)
                args = tuple(coerce(arg, "INTEGER") for arg in args)
                column = Column(self.new_label(alias), name, "INTEGER")
                plan = plans.SeriesRows((column,), args)
            case ast.DerivedTable():
                plan = self._derived_table(source, outer)
            case ast.TableName(name, alias) if name in self._ctes:
                plan = self._inline_cte(self._ctes[name], alias)
            case ast.TableName(name, alias, position):
                plan = self.scan(self.schema.table(name, position), alias)
        return plan, Scope(((source.alias, plan.columns),), outer)

    def _derived_table(self, table: ast.DerivedTable, outer: Scope | None) -> QueryPlan:
        plan = self.query(table.query, outer)
        names = [column.name for column in plan.columns]
        if len(table.columns) > len(names):
            raise SqlError(
                f"{table.alias} has {len(names)} columns but {len(table.columns)} names"
            )
        names[: len(table.columns)] = table.columns
        return self.project(plan, table.alias or "query", names, plan.columns)

    def _inline_cte(self, cte: Cte, alias: str) -> QueryPlan:
        """Bind a reference to a CTE as a fresh copy of its query."""
        visible = self._ctes
        self._ctes = cte.ctes
        try:
            return self._derived_table(replace(cte.definition, alias=alias), cte.outer)
        finally:
            self._ctes = visible

    def join(self, join: ast.Join, outer: Scope | None) -> tuple[QueryPlan, Scope]:
        """Bind a join. A right join becomes a left join with its inputs swapped."""
        left, left_scope = self.source(join.left, outer)
        right, right_scope = self.source(join.right, outer)
        left_aliases = {alias for alias, _ in left_scope.sources if alias}
        for alias, _ in right_scope.sources:
            if alias in left_aliases:
                raise SqlError(f"{alias} appears twice in FROM: give it an alias")
        scope = Scope(left_scope.sources + right_scope.sources, outer)
        predicate = self.predicate(join.on, scope)
        if join.join_type == "right":
            return plans.JoinRows("left", right, left, predicate), scope
        return plans.JoinRows(join.join_type, left, right, predicate), scope

    def value_rows(
        self, rows: Sequence[Sequence[Expression]], outer: Scope | None
    ) -> list[tuple[Expression, ...]]:
        """Bind the rows of VALUES, without giving each column a common type."""
        if any(len(row) != len(rows[0]) for row in rows):
            raise SqlError("the rows of VALUES have different lengths")
        scope = Scope((), outer)
        return [tuple(self.expression(value, scope) for value in row) for row in rows]

    def _values(self, query: ast.Select, outer: Scope | None) -> QueryPlan:
        rows = self.value_rows(query.rows, outer)
        types, columns = zip(*map(unify, zip(*rows, strict=True)), strict=True)
        label = self.new_label("values")
        header = tuple(
            Column(label, f"column{number}", data_type)
            for number, data_type in enumerate(types, 1)
        )
        return plans.ConstantRows(header, tuple(zip(*columns, strict=True)))

    # Queries

    def query(self, query: ast.Select, outer: Scope | None = None) -> QueryPlan:
        """Return the plan of a complete query."""
        visible = self._ctes
        for definition in query.ctes:
            cte = Cte(definition, outer, self._ctes)
            self._ctes = {**self._ctes, definition.alias: cte}
        try:
            plan = self.ordered_query(query, outer)
            if query.limit is None and query.offset is None:
                return plan
            count = self.expression(query.limit or ast.NULL, Scope())
            offset = self.expression(query.offset or ast.Literal(0, "INTEGER"), Scope())
        finally:
            self._ctes = visible
        return plans.LimitRows(
            plan, coerce(count, "INTEGER"), coerce(offset, "INTEGER")
        )

    def ordered_query(self, query: ast.Select, outer: Scope | None) -> QueryPlan:
        """Bind a query with its set operations and ORDER BY."""
        if not query.set_operations and not query.rows:
            return self.select(query, outer, query.order_by)
        # INTERSECT binds more tightly than UNION and EXCEPT, so apply it first.
        operands = [self.select(query, outer, ())]
        operators = []
        for operation in query.set_operations:
            right = self.select(operation.query, outer, ())
            if operation.operator == "intersect":
                operands[-1] = self._set_operation("intersect", operands[-1], right)
            else:
                operands.append(right)
                operators.append(operation.operator)
        plan = operands[0]
        for operator, right in zip(operators, operands[1:], strict=True):
            plan = self._set_operation(operator, plan, right)
        outputs = {column: column for column in plan.columns}
        scope = Scope((("", plan.columns),))
        keys = tuple(self._sort_key(key, outputs, scope) for key in query.order_by)
        return _sort(plan, keys)

    def _set_operation(
        self, operator: ast.SetOperator, left: QueryPlan, right: QueryPlan
    ) -> QueryPlan:
        left, right = self._align_types(operator, left, right)
        if operator == "union all":
            return plans.UnionRows(left, right)
        if operator == "union":
            return plans.DistinctRows(plans.UnionRows(left, right))
        # Tag each row with its side, and group equal rows. INTERSECT keeps the groups
        # that contain both tags, and EXCEPT those that contain only the left tag.
        names = [column.name for column in left.columns]
        tagged = [
            self.project(side, operator, [*names, "side"], [*side.columns, tag])
            for side, tag in ((left, ast.FALSE), (right, ast.TRUE))
        ]
        union = plans.UnionRows(*tagged)
        keys = union.columns[:-1]
        calls = tuple(
            ast.Call(name, union.columns[-1:], "BOOLEAN") for name in ("min", "max")
        )
        only_right, in_right = self.new_columns("group", ["min", "max"], calls)
        groups = plans.GroupRows(union, (*keys, only_right, in_right), keys, calls)
        if operator == "intersect":
            keep = ast.Call("<>", (only_right, in_right), "BOOLEAN")
        else:
            keep = ast.Call("not", (in_right,), "BOOLEAN")
        return self.project(plans.FilterRows(groups, keep), operator, names, keys)

    def _align_types(
        self, operator: str, left: QueryPlan, right: QueryPlan
    ) -> tuple[QueryPlan, QueryPlan]:
        """Give the corresponding columns of two queries a common type."""
        if len(left.columns) != len(right.columns):
            raise SqlError(
                f"the operands of {operator.upper()} have {len(left.columns)} and "
                f"{len(right.columns)} columns"
            )
        pairs = zip(left.columns, right.columns, strict=True)
        types, values = zip(*map(unify, pairs), strict=True)

        def align(plan: QueryPlan, values: tuple[Expression, ...]) -> QueryPlan:
            if types == tuple(column.data_type for column in plan.columns):
                return plan
            names = [column.name for column in plan.columns]
            columns = self.new_columns("cast", names, values)
            typed = [
                replace(column, data_type=data_type)
                for column, data_type in zip(columns, types, strict=True)
            ]
            return plans.Project(plan, tuple(typed), values)

        left_values, right_values = zip(*values, strict=True)
        return align(left, left_values), align(right, right_values)

    def select(
        self, query: ast.Select, outer: Scope | None, order_by: Sequence[ast.SortKey]
    ) -> QueryPlan:
        """Bind FROM, WHERE, GROUP BY, HAVING, the items, DISTINCT and ORDER BY."""
        if query.rows:
            return self._values(query, outer)
        plan, scope = self.source(query.source, outer)
        if query.where is not None:
            plan = plans.FilterRows(plan, self.predicate(query.where, scope))
        names, values = zip(*self.items(query.items, scope), strict=True)
        columns = self.new_columns("select", names, values)
        outputs = dict(zip(columns, values, strict=True))
        keys = tuple(self._sort_key(key, outputs, scope) for key in order_by)
        having = query.having and self.predicate(query.having, scope, True)
        groups = [self._group_key(key, outputs, scope) for key in query.group_by]
        if groups or having or aggregates_in((values, keys)):
            plan = self._group(plan, groups, aggregates_in((values, having, keys)))
            values, having, keys = _over_groups(plan, (values, having, keys))
            plan = plans.with_filter(plan, [having] if having else [])
        if not query.distinct:
            return plans.Project(_sort(plan, keys), columns, values)
        selected = dict(zip(values, columns, strict=True))
        if any(key.expression not in selected for key in keys):
            raise SqlError("with DISTINCT, ORDER BY must use selected expressions")
        distinct = plans.DistinctRows(plans.Project(plan, columns, values))
        return _sort(distinct, substitute(keys, selected))

    def items(
        self,
        items: Sequence[ast.SelectItem],
        scope: Scope,
        allow_aggregates: bool = True,
    ) -> list[tuple[str, Expression]]:
        """Bind a select list, and return each output's name and expression."""
        outputs: list[tuple[str, Expression]] = []
        for item in items:
            match item.expression:
                case ast.Name(name="*") as star:
                    visible = [x for x in scope.expand(star) if x not in self._hidden]
                    outputs += [(column.name, column) for column in visible]
                    continue
                case ast.Name(name=name) | ast.Call(name):
                    default_name = name
                case _:
                    default_name = "value"
            value = self.expression(item.expression, scope, allow_aggregates)
            outputs.append((item.alias or default_name, value))
        return outputs

    def by_ordinal(self, key: Expression, outputs: Outputs) -> Expression | None:
        """Resolve the 2 in ``ORDER BY 2``. Return None if ``key`` is not a constant."""
        match key:
            case ast.Literal(int(ordinal), "INTEGER") if 0 < ordinal <= len(outputs):
                return list(outputs.values())[ordinal - 1]
            case ast.Literal(value):
                raise SqlError(f"{value!r:.60} is not a position in the select list")
        return None

    def _sort_key(
        self, key: ast.SortKey, outputs: Outputs, scope: Scope
    ) -> ast.SortKey:
        """Bind a sort key. An output name takes priority over an input column."""
        expression = (
            self.by_ordinal(key.expression, outputs)
            or _by_alias(key.expression, outputs)
            or self.expression(key.expression, scope, allow_aggregates=True)
        )
        return replace(key, expression=expression)

    def _group_key(self, key: Expression, outputs: Outputs, scope: Scope) -> Expression:
        """Bind a group key. An input column takes priority over an output name."""
        expression = self.by_ordinal(key, outputs)
        if expression is None:
            try:
                return self.expression(key, scope)
            except SqlError:
                expression = _by_alias(key, outputs)
                if expression is None:
                    raise
        if aggregates_in(expression):
            raise SqlError("aggregates are not allowed in GROUP BY")
        return expression

    def _group(
        self,
        plan: QueryPlan,
        groups: Sequence[Expression],
        aggregates: tuple[ast.Call, ...],
    ) -> plans.GroupRows:
        keys = dict.fromkeys(groups)
        for node in walk(plan, skip=plans.Project):
            # A table's primary key determines its other columns.
            if isinstance(node, plans.TableScan):
                primary_key = node.table.values(node.table.primary_key, node.columns)
                if all(column in keys for column in primary_key):
                    keys.update(dict.fromkeys(node.columns))
        inputs = set(plan.columns)
        for used in map(free_columns, aggregates):
            if used and not used & inputs:
                raise NotSupported("aggregating only an outer query is not supported")
        values = (*keys, *aggregates)
        fresh = self.new_columns("group", [*map(format_expression, values)], values)
        columns = tuple(
            value if isinstance(value, Column) and value in inputs else column
            for value, column in zip(values, fresh, strict=True)
        )
        return plans.GroupRows(plan, columns, tuple(keys), aggregates)


def _by_alias(key: Expression, outputs: Outputs) -> Expression | None:
    if not isinstance(key, ast.Name) or key.table:
        return None
    matches = {value for column, value in outputs.items() if column.name == key.name}
    if len(matches) > 1:
        raise SqlError(f"{key.name} is ambiguous", key.position)
    return next(iter(matches), None)


def _over_groups(group: plans.GroupRows, tree: T) -> T:
    """Rewrite expressions over a grouping's input to use its output instead."""
    outputs = dict(zip((*group.keys, *group.aggregates), group.columns, strict=True))
    rewritten = substitute(tree, outputs, skip=QueryPlan)
    ungrouped = free_columns(rewritten) - set(group.columns)
    for column in group.child.columns:
        if column in ungrouped:
            name = format_expression(column)
            raise SqlError(f"{name} must be in GROUP BY or inside an aggregate")
    return rewritten


def _sort(plan: QueryPlan, keys: tuple[ast.SortKey, ...]) -> QueryPlan:
    return plans.SortRows(plan, keys) if keys else plan


def aggregates_in(tree: Tree) -> tuple[ast.Call, ...]:
    """Return the distinct aggregate calls in a tree, excluding those of subqueries."""
    calls = [node for node in walk(tree, skip=QueryPlan) if isinstance(node, ast.Call)]
    return tuple(dict.fromkeys(call for call in calls if call.name in AGGREGATES))
