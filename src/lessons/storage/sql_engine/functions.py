"""The built-in operators, scalar functions and aggregate functions."""

from __future__ import annotations

import math
import operator
import re
from collections.abc import Callable, Iterable
from decimal import Context, Decimal
from functools import lru_cache, reduce
from sys import maxsize
from typing import Any, NamedTuple

from lessons.storage.sql_engine.datatypes import (
    EXACT,
    MAX_PRECISION,
    DataType,
    Value,
    round_decimal,
    to_date,
)
from lessons.storage.sql_engine.errors import DataError

#: The result of version(). Clients parse the prefix to choose a dialect.
VERSION = "PostgreSQL 16.0 compatible subset (Distributed Systems from Scratch)"
# Nested expressions can double the size of a value at each level.
MAX_STRING_LENGTH = 2**24
MAX_INTEGER_BITS = 8192
_DIVISION = Context(prec=38)

#: A truth value of three-valued logic, in which None means unknown.
Truth = bool | None
Number = int | float | Decimal


def sql_and(a: Truth, b: Truth) -> Truth:
    """Three-valued AND: FALSE wins over NULL, and NULL wins over TRUE."""
    if a is False or b is False:
        return False
    return None if a is None or b is None else True


def sql_or(a: Truth, b: Truth) -> Truth:
    """Three-valued OR: TRUE wins over NULL, and NULL wins over FALSE."""
    if a is True or b is True:
        return True
    return None if a is None or b is None else False


def sql_not(a: Truth) -> Truth:
    """Three-valued NOT: the negation of NULL is NULL."""
    return None if a is None else not a


def sql_in(value: Value, candidates: Iterable[Value]) -> Truth:
    """Three-valued IN: the OR of ``value = candidate`` over all candidates."""
    result: Truth = False
    for candidate in candidates:
        if value is None or candidate is None:
            result = None
        elif value == candidate:
            return True
    return result


def in_set(value: Value, members: frozenset[Value]) -> Truth:
    """Compute ``sql_in`` with a hash lookup."""
    if not members:
        return False
    if value is None:
        return None
    if value in members:
        return True
    return None if None in members else False


# Arithmetic. Division by zero gives NULL, as in SQLite. Because it cannot fail, the
# optimizer is free to move it.


def _multiply(a: float, b: float) -> float:
    if hasattr(a, "__len__") or hasattr(b, "__len__"):  # Python would repeat a string.
        raise TypeError("only numbers can be multiplied")
    product = a * b
    if isinstance(product, int) and product.bit_length() > MAX_INTEGER_BITS:
        raise OverflowError("the product is too large")
    return product


def _divide(a: float, b: float) -> float | None:
    if b == 0:
        return None
    if type(a) is not int or type(b) is not int:
        return a / b
    quotient = abs(a) // abs(b)  # SQL truncates towards zero.
    return quotient if (a < 0) == (b < 0) else -quotient


def divide_floats(a: float, b: float) -> float | None:
    """Divide FLOAT values, which are integers if they come from ``coalesce(x, 1)``."""
    return a / b if b else None


def _remainder(a: float, b: float) -> float | None:
    if b == 0:
        return None
    if isinstance(a, float) or isinstance(b, float):
        return math.fmod(a, b)
    remainder = abs(a) % abs(b)
    return -remainder if a < 0 else remainder


def _round(number: Number, digits: int = 0) -> Number:
    """Round with ties away from zero, unlike Python's ``round``."""
    if isinstance(number, float) and not math.isfinite(number):
        return number
    digits = max(-MAX_PRECISION, min(int(digits), MAX_PRECISION))
    return type(number)(round_decimal(Decimal(str(number)), digits))


def _to_integral(direction: Callable[[Number], int]) -> Callable[[Number], Number]:
    """Return floor or ceil as a function that preserves its argument's type."""

    def apply(number: Number) -> Number:
        if isinstance(number, float) and not math.isfinite(number):
            return number
        return type(number)(direction(number))

    return apply


# Strings


@lru_cache(1000)
def _like_pattern(pattern: str) -> re.Pattern[str]:
    """Compile a LIKE pattern. Atomic groups prevent exponential backtracking."""
    parts: list[list[str]] = [[]]
    for item in re.findall(r"\\?.", pattern, re.DOTALL):  # A backslash escapes.
        if item == "%":
            parts.append([])
        else:
            parts[-1].append("." if item == "_" else re.escape(item[-1]))
    first, *rest = map("".join, parts)
    if not rest:
        return re.compile(first, re.DOTALL)
    middle = "".join(f"(?>.*?{part})" for part in rest[:-1] if part)
    return re.compile(f"{first}{middle}.*{rest[-1]}", re.DOTALL)


def _check_length(length: int) -> None:
    if length > MAX_STRING_LENGTH:
        raise OverflowError(f"a string may have {MAX_STRING_LENGTH:,} characters")


def _concatenate(a: str, b: str) -> str:
    _check_length(len(a) + len(b))
    return a + b


def _replace(text: str, old: str, new: str) -> str:
    if not old:
        return text
    _check_length(len(text) + text.count(old) * (len(new) - len(old)))
    return text.replace(old, new)


def _substr(text: str, start: int, length: int | None = None) -> str:
    """Return a substring. Positions count from 1 and may lie outside the string."""
    if length is not None and length < 0:
        raise DataError("the length of a substring must not be negative")
    end = None if length is None else max(start + length - 1, 0)
    return text[max(start - 1, 0) : end]


#: The strict operators and functions, which are NULL if any argument is NULL.
STRICT: dict[str, Callable[..., Any]] = {
    "=": operator.eq,
    "<>": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "not": operator.not_,
    "+": operator.add,
    "-": operator.sub,
    "*": _multiply,
    "/": _divide,
    "%": _remainder,
    "abs": abs,
    "round": _round,
    "floor": _to_integral(math.floor),
    "ceil": _to_integral(math.ceil),
    "||": _concatenate,
    "like": lambda text, pattern: _like_pattern(pattern).fullmatch(text) is not None,
    "length": len,
    "lower": str.lower,
    "upper": str.upper,
    "substr": _substr,
    "replace": _replace,
    "strpos": lambda text, part: text.find(part) + 1,
    "trim": lambda text, characters=" ": text.strip(characters),
    "ltrim": lambda text, characters=" ": text.lstrip(characters),
    "rtrim": lambda text, characters=" ": text.rstrip(characters),
    "to_date": to_date,  # Only the type checker calls it.
}
#: Their NUMERIC versions. Python's operators would round to 28 digits.
STRICT_NUMERIC: dict[str, Callable[..., Value]] = {
    "+": EXACT.add,
    "-": EXACT.subtract,
    "*": EXACT.multiply,
    "/": lambda a, b: _DIVISION.divide(a, b) if b else None,
    "%": lambda a, b: EXACT.remainder(a, b) if b else None,
    "abs": EXACT.abs,
}
#: Functions that reject some arguments, which limits where a plan may evaluate them.
FALLIBLE = frozenset({"cast", "substr", "to_date"})
COMPARISONS = frozenset({"=", "<>", "<", "<=", ">", ">="})


class Signature(NamedTuple):
    """The argument and result types of a function.

    Attributes:
        parameters: The type of each argument.
        result: The type of the result. NUMBER means the type of the first argument.
        optional: How many trailing arguments may be omitted.
    """

    parameters: tuple[DataType, ...]
    result: DataType
    optional: int = 0


SIGNATURES = {
    "abs": Signature(("NUMBER",), "NUMBER"),
    "round": Signature(("NUMBER", "INTEGER"), "NUMBER", optional=1),
    "floor": Signature(("NUMBER",), "NUMBER"),
    "ceil": Signature(("NUMBER",), "NUMBER"),
    "like": Signature(("TEXT", "TEXT"), "BOOLEAN"),
    "length": Signature(("TEXT",), "INTEGER"),
    "lower": Signature(("TEXT",), "TEXT"),
    "upper": Signature(("TEXT",), "TEXT"),
    "substr": Signature(("TEXT", "INTEGER", "INTEGER"), "TEXT", optional=1),
    "replace": Signature(("TEXT", "TEXT", "TEXT"), "TEXT"),
    "strpos": Signature(("TEXT", "TEXT"), "INTEGER"),
    "trim": Signature(("TEXT", "TEXT"), "TEXT", optional=1),
    "ltrim": Signature(("TEXT", "TEXT"), "TEXT", optional=1),
    "rtrim": Signature(("TEXT", "TEXT"), "TEXT", optional=1),
    "now": Signature((), "TIMESTAMPTZ"),
    "version": Signature((), "TEXT"),
}
_PLAIN_AGGREGATES = ("count", "sum", "avg", "min", "max")
#: Approximate aggregates, which only the analytics engine parses and executes.
SKETCH_AGGREGATES = {
    "approx_count_distinct": Signature(("UNKNOWN",), "INTEGER"),
    "approx_quantile": Signature(("NUMBER", "NUMBER"), "FLOAT"),
}
AGGREGATES = frozenset(
    [
        *_PLAIN_AGGREGATES,
        *(f"{name} distinct" for name in _PLAIN_AGGREGATES),
        *SKETCH_AGGREGATES,
    ]
)
#: The minimum and maximum number of arguments of every function.
ARITY = {
    name: (len(each.parameters) - each.optional, len(each.parameters))
    for name, each in SIGNATURES.items()
}
ARITY |= dict.fromkeys(_PLAIN_AGGREGATES, (1, 1))
ARITY |= {"nullif": (2, 2), "coalesce": (1, maxsize)}


def aggregate(name: str, values: Iterable[Any]) -> Value:
    """Compute an aggregate, such as "sum" or "count distinct", ignoring NULLs.

    If there are no values, COUNT is 0 and every other aggregate is NULL.
    """
    present = [value for value in values if value is not None]
    name, _, distinct = name.partition(" ")
    if distinct:
        present = list(dict.fromkeys(present))
    if name == "count":
        return len(present)
    if not present:
        return None
    if name in ("min", "max"):
        choose = min if name == "min" else max
        # NaN, the only value that differs from itself, sorts after all numbers.
        extreme: Value = choose(present, key=lambda value: (value != value, value))
        return extreme
    types = set(map(type, present))
    if Decimal in types:
        total: Decimal = reduce(EXACT.add, present)
        return _DIVISION.divide(total, len(present)) if name == "avg" else total
    if name == "avg":
        return math.fsum(present) / len(present)
    return math.fsum(present) if float in types else sum(present)
