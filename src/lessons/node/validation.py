"""Argument checks that raise errors with a consistent message."""

from __future__ import annotations

import re
from enum import Enum
from math import ulp
from numbers import Integral, Rational, Real
from sys import float_info
from typing import Any, TypeVar, cast

from lessons.node.errors import BadDelay

T = TypeVar("T")

#: The largest finite float and the smallest positive float.
LARGEST = float_info.max
SMALLEST_POSITIVE = ulp(0.0)
_SURROGATE = re.compile(r"[\ud800-\udfff]")


def plain_number(value: T) -> T:
    """Convert a number such as NumPy's to an int or float, and leave all else alone.

    NumPy's integers overflow, and none of its numbers can be sent or stored.
    """
    if type(value) in (int, float, str, bool) or isinstance(value, Enum):
        return value
    if isinstance(value, Integral):
        return cast(T, int(value))
    if isinstance(value, Real) and not isinstance(value, Rational):
        return cast(T, float(value))
    return value


def convert_numbers(frozen: object, *names: str) -> None:
    """Apply ``plain_number`` to fields of a frozen dataclass that is being built."""
    for name in names:
        object.__setattr__(frozen, name, plain_number(getattr(frozen, name)))


def conversion_advice(value: object) -> str:
    """Return the end of an error message about a number such as NumPy's, or ""."""
    plain = plain_number(value)
    return "" if plain is value else f". Convert it with {type(plain).__name__}(...)"


def in_range(value: Any, minimum: float, maximum: float) -> bool:
    """Return whether ``value`` is a number (not a bool or NaN) in a closed range."""
    try:
        return not isinstance(value, bool) and bool(minimum <= value <= maximum)
    # Strings, arrays and Decimal("NaN") raise these when they are compared.
    except (
        TypeError,
        ValueError,
        ArithmeticError,
    ):
        return False


def require(
    fits: object,
    what: str,
    value: object,
    rule: str,
    error: type[ValueError] = ValueError,
) -> None:
    """Raise ``error`` unless ``fits`` is true, naming the argument and the rule."""
    if not fits:
        advice = conversion_advice(value)
        raise error(f"{what} is {_quote(value)}: it must be {rule}{advice}")


def _quote(value: object) -> str:
    try:
        return f"{value!r:.100}"
    except ValueError:  # Python refuses to print an integer of over 4,300 digits.
        return "too large to print"


def seconds(what: str, delay: Any, minimum: float = 0.0) -> float:
    """Return ``delay`` as a float. It must be finite and at least ``minimum``."""
    if not in_range(delay, minimum, LARGEST):
        raise BadDelay(what, delay, "over 0" if minimum else "0 or more")
    return float(delay)


def check_seconds(
    name: str,
    value: object,
    minimum: float = SMALLEST_POSITIVE,
    maximum: float = LARGEST,
    error: type[ValueError] = ValueError,
) -> None:
    """Raise ValueError unless ``value`` is a duration within the given bounds.

    By default it must be positive and finite. Pass ``minimum=0`` to allow zero, and
    ``maximum=math.inf`` to allow "for ever". ``error`` is the class to raise.
    """
    if not (isinstance(value, int | float) and in_range(value, minimum, maximum)):
        lower = "over 0" if minimum == SMALLEST_POSITIVE else f"at least {minimum:g}"
        rule = f"{lower} seconds"
        if maximum < LARGEST:
            rule = f"{lower} and at most {maximum:g} seconds"
        elif maximum == LARGEST:
            rule += ", and finite"
        require(False, name, value, rule, error)


def check_number(
    name: str, value: object, minimum: float = -LARGEST, maximum: float = LARGEST
) -> None:
    """Raise ValueError unless ``value`` is an int or float within the bounds."""
    if not (isinstance(value, int | float) and in_range(value, minimum, maximum)):
        require(False, name, value, f"a number from {minimum:g} to {maximum:g}")


def check_int(
    name: str, value: object, minimum: int = 0, maximum: int = 2**63 - 1
) -> None:
    """Raise ValueError unless ``value`` is an int (not a bool) within the bounds."""
    if not (type(value) is int and minimum <= value <= maximum):
        require(False, name, value, f"an integer from {minimum:,} to {maximum:,}")


def check_text(name: str, value: object, max_length: int, min_length: int = 1) -> None:
    """Raise ValueError unless ``value`` is a string that can be encoded as UTF-8.

    The lengths count characters. Lone surrogates are rejected, because they would
    fail later, when the string is hashed or written to a file.
    """
    if not (isinstance(value, str) and min_length <= len(value) <= max_length):
        rule = f"a string of {min_length:,} to {max_length:,} characters"
        require(False, name, value, rule)
    elif not value.isascii() and _SURROGATE.search(value):
        require(False, name, value, "valid Unicode, without surrogates")


def check_bytes(name: str, value: object, max_length: int, min_length: int = 0) -> None:
    """Raise ValueError unless ``value`` is a byte string of an allowed length."""
    if not (isinstance(value, bytes) and min_length <= len(value) <= max_length):
        require(False, name, value, f"{min_length:,} to {max_length:,} bytes")


def check_tuple(name: str, value: object, kind: type, max_length: int) -> None:
    """Raise ValueError unless ``value`` is a short enough tuple of ``kind`` items."""
    if not (
        isinstance(value, tuple)
        and len(value) <= max_length
        and all(isinstance(item, kind) for item in value)
    ):
        rule = f"a tuple of at most {max_length:,} items of type {kind.__name__}"
        require(False, name, value, rule)
