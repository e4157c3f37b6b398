"""A query engine for SELECT with one join and a WHERE clause, over in-memory tables.

Keywords are written in capitals, and columns as table.column. The only constants are
unsigned integers, strings and NULL. Write JOIN for an inner join, and <> for
inequality. There are no writes, indexes, aggregates or cost estimates, and column names
and types are not checked.
"""

import operator
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Any

Row = dict[str, Any]  # Maps a column's name to its value. None stands for NULL.


@dataclass
class Literal:
    """A constant."""

    value: int | str | None


@dataclass
class Column:
    """A reference to a column, such as orders.price."""

    name: str


@dataclass
class Call:
    """An operator applied to one or two operands."""

    op: str
    args: list["Expression"]


Expression = Literal | Column | Call

# A token is a quoted string, a name or number, or a symbol.
TOKEN = re.compile(r"'[^']*'|[\w.]+|<>|<=|>=|\S")
PRECEDENCE = {"OR": 1, "AND": 2, "IS": 4, "+": 6, "-": 6, "*": 7}
PRECEDENCE |= dict.fromkeys(["=", "<>", "<", "<=", ">", ">="], 5)
NOT_PRECEDENCE = 3


class Tokens:
    """The tokens of a query, which the parser consumes from left to right."""

    def __init__(self, sql: str) -> None:
        self.remaining: list[str] = TOKEN.findall(sql)

    def peek(self) -> str:
        """Return the next token, or "" at the end, without consuming it."""
        return self.remaining[0] if self.remaining else ""

    def take(self) -> str:
        """Consume and return the next token."""
        if not self.remaining:
            raise ValueError("the query ends too early")
        return self.remaining.pop(0)

    def accept(self, token: str) -> bool:
        """Consume the next token only if it is the given one."""
        if self.peek() != token:
            return False
        self.take()
        return True

    def expect(self, token: str) -> None:
        """Consume a token that the grammar requires."""
        if not self.accept(token):
            raise ValueError(f"expected {token}, but found {self.peek()!r}")


def parse_expression(tokens: Tokens, minimum: int = 0) -> Expression:
    """Parse an operand, and then all operators with a precedence above ``minimum``."""
    left = parse_operand(tokens)
    while PRECEDENCE.get(tokens.peek(), 0) > minimum:
        op = tokens.take()
        if op == "IS":  # IS NULL and IS NOT NULL have no right operand.
            negated = tokens.accept("NOT")
            tokens.expect("NULL")
            left = Call("IS NOT NULL" if negated else "IS NULL", [left])
        else:
            right = parse_expression(tokens, PRECEDENCE[op])
            left = Call(op, [left, right])
    return left


def parse_operand(tokens: Tokens) -> Expression:
    """Parse a constant, a column, a negation or an expression in parentheses."""
    token = tokens.take()
    if token == "NOT":
        return Call("NOT", [parse_expression(tokens, NOT_PRECEDENCE)])
    if token == "(":
        inner = parse_expression(tokens)
        tokens.expect(")")
        return inner
    if token == "NULL":
        return Literal(None)
    if token.isdigit():
        return Literal(int(token))
    if token.startswith("'"):
        return Literal(token[1:-1])
    return Column(token)


# These operators return NULL if any of their operands is NULL.
STRICT: dict[str, Callable[..., Any]] = {
    "=": operator.eq,
    "<>": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "NOT": operator.not_,
}


def evaluate(expression: Expression, row: Row) -> Any:
    """Compute the value of an expression for one row, in three-valued logic."""
    if isinstance(expression, Literal):
        return expression.value
    if isinstance(expression, Column):
        return row[expression.name]
    values = [evaluate(arg, row) for arg in expression.args]
    match expression.op:
        case "IS NULL":
            return values[0] is None
        case "IS NOT NULL":
            return values[0] is not None
        case "AND" if False in values:  # FALSE decides an AND, even beside a NULL.
            return False
        case "AND":
            return None if None in values else True
        case "OR" if True in values:  # TRUE decides an OR.
            return True
        case "OR":
            return None if None in values else False
    return None if None in values else STRICT[expression.op](*values)


@dataclass
class Scan:
    """Emits every row of a table. The same object also holds the table's data."""

    columns: list[str]
    rows: list[tuple[Any, ...]]


@dataclass
class Filter:
    """Emits the rows of its child for which the predicate is TRUE."""

    child: "Plan"
    predicate: Expression


@dataclass
class Project:
    """Emits the given columns of each row."""

    child: "Plan"
    columns: list[str]


@dataclass
class Join:
    """Emits the pairs of rows that satisfy ``on``. ``kind`` is INNER or LEFT."""

    kind: str
    left: "Plan"
    right: "Plan"
    on: Expression


Plan = Scan | Filter | Project | Join


def columns_of(plan: Plan) -> list[str]:
    """Return the names of the columns that an operator emits."""
    if isinstance(plan, Join):
        return columns_of(plan.left) + columns_of(plan.right)
    if isinstance(plan, Filter):
        return columns_of(plan.child)
    return plan.columns


def parse_query(sql: str, tables: dict[str, Scan]) -> Plan:
    """Translate a query into the plan that evaluates it exactly as written."""
    tokens = Tokens(sql)
    tokens.expect("SELECT")
    columns = [tokens.take()]
    while tokens.accept(","):
        columns.append(tokens.take())
    tokens.expect("FROM")
    plan: Plan = tables[tokens.take()]
    if tokens.peek() in ("JOIN", "LEFT"):
        kind = "LEFT" if tokens.accept("LEFT") else "INNER"
        tokens.expect("JOIN")
        right = tables[tokens.take()]
        if right is plan:
            raise ValueError("joining a table with itself needs aliases, which we lack")
        tokens.expect("ON")
        plan = Join(kind, plan, right, parse_expression(tokens))
    if tokens.accept("WHERE"):
        plan = Filter(plan, parse_expression(tokens))
    if tokens.remaining:
        raise ValueError(f"unexpected {tokens.peek()!r}")
    return Project(plan, columns_of(plan) if columns == ["*"] else columns)


def execute(plan: Plan) -> Iterator[Row]:
    """Yield an operator's rows, pulling rows from its inputs as they are needed."""
    match plan:
        case Scan(columns, rows):
            for values in rows:
                yield dict(zip(columns, values, strict=True))
        case Filter(child, predicate):
            for row in execute(child):
                if evaluate(predicate, row) is True:  # Drops both FALSE and NULL.
                    yield row
        case Project(child, columns):
            for row in execute(child):
                yield {name: row[name] for name in columns}
        case HashJoin():  # Added in step 5.
            yield from hash_join(plan, execute(plan.left), execute(plan.right))
        case Join():
            yield from nested_loop_join(plan, execute(plan.left), execute(plan.right))


def nested_loop_join(
    join: Join, left: Iterable[Row], right: Iterable[Row]
) -> Iterator[Row]:
    """Compare every left row with every right row."""
    right_rows = list(right)
    for row in left:
        yield from join_row(join, row, right_rows)


def join_row(join: Join, row: Row, candidates: list[Row]) -> Iterator[Row]:
    """Combine one left row with each of the right rows that matches it."""
    matched = False
    for candidate in candidates:
        combined = row | candidate
        if evaluate(join.on, combined) is True:
            matched = True
            yield combined
    if join.kind == "LEFT" and not matched:
        yield row | dict.fromkeys(columns_of(join.right))  # Pad with NULLs.


@dataclass
class Result:
    """The rows of a query, and the plan that produced them."""

    rows: list[tuple[Any, ...]]
    plan: Plan


@dataclass
class Database:
    """Some tables, and the rewrite rules that the optimizer applies in order."""

    tables: dict[str, Scan]
    rules: tuple[Callable[[Plan], Plan], ...] = ()

    def run(self, sql: str) -> Result:
        """Parse, optimize and execute a query."""
        plan = parse_query(sql, self.tables)
        for rule in self.rules:
            plan = rule(plan)
        columns = columns_of(plan)
        rows = [tuple(row[name] for name in columns) for row in execute(plan)]
        return Result(rows, plan)


def conjuncts(predicate: Expression) -> list[Expression]:
    """Split ``a AND b AND c`` into a, b and c."""
    if isinstance(predicate, Call) and predicate.op == "AND":
        return [part for arg in predicate.args for part in conjuncts(arg)]
    return [predicate]


def uses_only(expression: Expression, plan: Plan) -> bool:
    """Return whether ``plan`` emits every column that the expression mentions."""
    if isinstance(expression, Call):
        return all(uses_only(arg, plan) for arg in expression.args)
    return isinstance(expression, Literal) or expression.name in columns_of(plan)


def is_null_rejecting(predicate: Expression, plan: Plan) -> bool:
    """Return whether a predicate on the columns of ``plan`` drops a row of NULLs."""
    return evaluate(predicate, dict.fromkeys(columns_of(plan))) is not True


def push_down_filters(plan: Plan) -> Plan:
    """Move each conjunct of the WHERE clause below the join, where that is safe."""
    if isinstance(plan, Project):
        return replace(plan, child=push_down_filters(plan.child))
    if not isinstance(plan, Filter) or not isinstance(plan.child, Join):
        return plan
    join = plan.child
    above = []
    for predicate in conjuncts(plan.predicate):
        if uses_only(predicate, join.left):
            join = replace(join, left=Filter(join.left, predicate))
        elif uses_only(predicate, join.right) and (
            join.kind == "INNER" or is_null_rejecting(predicate, join.right)
        ):
            # No padded row could have passed the filter, so none may be produced.
            join = replace(join, kind="INNER", right=Filter(join.right, predicate))
        else:
            above.append(predicate)
    result: Plan = join
    for predicate in above:
        result = Filter(result, predicate)
    return result


@dataclass
class HashJoin(Join):
    """A join whose condition requires two columns to be equal."""

    left_key: str
    right_key: str


def hash_join(
    join: HashJoin, left: Iterable[Row], right: Iterable[Row]
) -> Iterator[Row]:
    """Compare each left row only with the right rows that have the same key."""
    buckets: dict[Any, list[Row]] = {}
    for row in right:  # The build phase.
        key = row[join.right_key]
        if key is not None:  # NULL matches nothing, not even another NULL.
            buckets.setdefault(key, []).append(row)
    for row in left:  # The probe phase.
        yield from join_row(join, row, buckets.get(row[join.left_key], []))


def use_hash_joins(plan: Plan) -> Plan:
    """Choose a hash join if the join condition equates a column of each input."""
    if isinstance(plan, Project | Filter):
        return replace(plan, child=use_hash_joins(plan.child))
    if isinstance(plan, Join):
        for predicate in conjuncts(plan.on):
            match predicate:
                case Call("=", [Column(a), Column(b)]):
                    if a in columns_of(plan.right):
                        a, b = b, a
                    if a in columns_of(plan.left) and b in columns_of(plan.right):
                        return HashJoin(plan.kind, plan.left, plan.right, plan.on, a, b)
    return plan


RULES = (push_down_filters, use_hash_joins)
