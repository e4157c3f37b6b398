"""Runs filters, projections, limits and partial aggregates at the shards."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from functools import lru_cache

from lessons.node import message
from lessons.storage.distributed_sql.point_get import PointGet, drop_key_filters
from lessons.storage.sql_engine import (
    RULES,
    Execution,
    Fetch,
    Reader,
    Row,
    Schema,
    SqlResult,
    aggregate,
    as_sql_errors,
    bind_parameters,
    count_parameters,
    decode_key,
    encode_key,
    execute_statement,
    plan_query,
    run_fetch,
)
from lessons.storage.sql_engine.ast import Column, Delete, Select, Statement, Update
from lessons.storage.sql_engine.evaluator import evaluate_constant
from lessons.storage.sql_engine.plan import (
    FilterRows,
    GroupRows,
    LimitRows,
    QueryPlan,
    StoredRows,
    Subplan,
    TableScan,
    UnaryPlan,
)
from lessons.storage.sql_engine.scan import Reading
from lessons.storage.sql_engine.statements import check_parameters
from lessons.storage.sql_engine.tree import walk

KEY_COLUMN = Column("", "storage key", "BLOB")
#: For each decomposable aggregate, the aggregate that combines its partial results.
COMBINED_BY = {"count": "sum", "sum": "sum", "min": "min", "max": "max"}
WRITE_RULES = (*RULES, drop_key_filters)


@message
class OmitColumns(UnaryPlan):
    """Projection pushdown: sends NULL in place of the columns that a query ignores.

    The other columns keep their positions, so the rest of the plan is unchanged.
    """

    child: QueryPlan
    positions: tuple[int, ...]


# At the SQL server


@dataclass(frozen=True)
class PreparedQuery:
    """A query's plan, and the facts about it that do not depend on its parameters."""

    plan: QueryPlan
    parameters: int
    unused_columns: frozenset[Column]
    has_groups: bool
    point_get: PointGet | None


@lru_cache(1000)
def prepare_query(query: Select, schema: Schema) -> PreparedQuery:
    """Plan and analyse a query, or raise ``SqlError``."""
    plan = plan_query(query, schema)
    nodes = list(walk(plan))
    return PreparedQuery(
        plan,
        count_parameters(query),
        frozenset(unused_columns(plan, nodes)),
        any(isinstance(node, GroupRows) for node in nodes),
        PointGet.of(plan),
    )


def execute_distributed(
    statement: Statement, values: Sequence[object], schema: Schema, now: float
) -> Execution:
    """Like ``execute_statement``, but push more of a query's work to the shards.

    The statement must have been through ``declare_parameters``.
    """
    if not isinstance(statement, Select) or statement.lock:
        rules = WRITE_RULES if isinstance(statement, Update | Delete) else RULES
        return (yield from execute_statement(statement, values, schema, rules, now))
    prepared = prepare_query(statement, schema)
    check_parameters(prepared.parameters, values)
    if prepared.point_get:
        return (yield from prepared.point_get.execute(values))
    plan = bind_parameters(prepared.plan, values, now)
    reader = Reader()
    group = decomposable_group(list(walk(plan))) if prepared.has_groups else None
    if group is None:
        rows = yield from omit_columns(reader.query(plan), prepared.unused_columns)
        return SqlResult.of(plan.columns, rows)
    assert isinstance(group.child, TableScan)
    fetches = next(reader.scan(group.child))
    answers = yield tuple(
        replace(fetch, plan=replace(group, child=fetch.plan)) for fetch in fetches
    )
    partials = (row for answer in answers for row in answer)
    reader.materialized[id(group)] = combine_partials(group, partials)
    return SqlResult.of(plan.columns, tuple(reader.rows(plan)))


def unused_columns(plan: QueryPlan, nodes: Sequence[object]) -> set[Column]:
    """Return the columns that occur in a plan only as the output of their scan."""
    columns = [node for node in nodes if isinstance(node, Column)]
    uses = Counter((each.source, each.name) for each in (*columns, *plan.columns))
    scans = [node for node in nodes if isinstance(node, TableScan)]
    scanned = [column for scan in scans for column in scan.columns]
    return {column for column in scanned if uses[column.source, column.name] == 1}


def omit_columns(
    reading: Reading[tuple[Row, ...]], unused: Set[Column]
) -> Reading[tuple[Row, ...]]:
    """Run a query, asking the shards to omit the ``unused`` columns."""

    def project(fetch: Fetch) -> Fetch:
        columns = enumerate(fetch.plan.columns)
        positions = tuple(position for position, each in columns if each in unused)
        if not positions:
            return fetch
        return replace(fetch, plan=OmitColumns(fetch.plan, positions))

    try:
        fetches = next(reading)
        while True:
            fetches = reading.send((yield tuple(map(project, fetches))))
    except StopIteration as end:
        rows: tuple[Row, ...] = end.value
        return rows


def decomposable_group(nodes: Sequence[object]) -> GroupRows | None:
    """Return the grouping above a plan's only scan, if shards can aggregate for it.

    Floats are excluded, because each partial sum would be rounded, and so the result
    would depend on how the rows are sharded.
    """
    sources = [node for node in nodes if isinstance(node, TableScan | Subplan)]
    if len(sources) != 1 or not isinstance(scan := sources[0], TableScan):
        return None
    if scan.path and scan.path.index.number != scan.table.number:
        return None
    for node in nodes:
        if isinstance(node, GroupRows) and node.child is scan:
            is_exact = all(
                call.name in COMBINED_BY and call.data_type not in ("FLOAT", "NUMBER")
                for call in node.aggregates
            )
            return node if is_exact else None
    return None


def combine_partials(group: GroupRows, partials: Iterable[Row]) -> list[Row]:
    """Combine the shards' partial aggregates into one row per group."""
    width = len(group.keys)
    names = [call.name for call in group.aggregates]
    groups: dict[Row, list[Row]] = {}
    if not group.keys:  # Without GROUP BY, even an empty input has a result.
        groups[()] = [tuple(aggregate(name, ()) for name in names)]
    for row in partials:
        groups.setdefault(row[:width], []).append(row[width:])
    combined = []
    for key, rows in groups.items():
        columns = zip(names, zip(*rows, strict=True), strict=True)
        totals = [aggregate(COMBINED_BY[name], values) for name, values in columns]
        combined.append((*key, *totals))
    return combined


# At a shard


def run_at_shard(fetch: Fetch, visible: Mapping[bytes, bytes | None]) -> list[Row]:
    """Run a fetch on the visible rows of one shard.

    Returns:
        Partial aggregates, or rows with their storage key as an extra first column.
        The SQL server needs the keys to merge and to lock the rows.

    Raises:
        SqlError: An expression cannot be evaluated.
    """
    if isinstance(fetch.plan, OmitColumns):
        omitted = {position + 1 for position in fetch.plan.positions}
        rows = run_at_shard(replace(fetch, plan=fetch.plan.child), visible)
        return [
            tuple([None if at in omitted else value for at, value in enumerate(row)])
            for row in rows
        ]
    pairs = sorted(
        (key, value)
        for key, value in visible.items()
        if value and fetch.start <= key < fetch.end
    )
    if isinstance(fetch.plan, StoredRows):  # There is nothing to evaluate.
        defaults = fetch.plan.defaults
        decoded = ((key, decode_key(value)) for key, value in pairs)
        return [(key, *row, *defaults[len(row) :]) for key, row in decoded]
    keyed = ((key, encode_key(key) + value) for key, value in pairs)
    with as_sql_errors():
        return run_fetch(replace(fetch, plan=_with_key_column(fetch.plan)), keyed)


def _with_key_column(plan: QueryPlan) -> QueryPlan:
    if isinstance(plan, StoredRows):
        return StoredRows((KEY_COLUMN, *plan.columns), (None, *plan.defaults))
    assert isinstance(plan, FilterRows | LimitRows | GroupRows)
    return replace(plan, child=_with_key_column(plan.child))


def row_limit(plan: QueryPlan) -> int | None:
    """Return the number of rows after which a fetch may stop, if it has a limit."""
    if isinstance(plan, OmitColumns):
        return row_limit(plan.child)
    if not isinstance(plan, LimitRows):
        return None
    with as_sql_errors():
        count = evaluate_constant(plan.count)
    return count if isinstance(count, int) and count >= 0 else None
