"""SQL data types, and conversions between their values.

A value is the corresponding Python object, with None for NULL and ``Decimal`` for
NUMERIC. Dates, timestamps and UUIDs are strings in a canonical form, so they sort
correctly as strings. A TIMESTAMPTZ is an instant, written in UTC. A DATETIME (SQL's
TIMESTAMP) has no time zone, and counts as UTC where it meets a TIMESTAMPTZ.
"""

from __future__ import annotations

import re
import typing
from datetime import UTC, date, datetime
from decimal import ROUND_HALF_UP, Context, Decimal, Inexact, InvalidOperation
from math import isinf
from typing import NamedTuple
from uuid import UUID

from lessons.storage.sql_engine.errors import DataError

Value = None | bool | int | float | Decimal | str | bytes

#: Columns cannot have the last three types. NUMBER is a parameter that may be any kind
#: of number, and UNKNOWN is NULL or a parameter whose context implies no type. INT4
#: only tells a PostgreSQL client that an INTEGER in a result has 32 bits.
DataType = typing.Literal[
    "BOOLEAN",
    "INTEGER",
    "FLOAT",
    "NUMERIC",
    "TEXT",
    "BLOB",
    "DATE",
    "DATETIME",
    "TIMESTAMPTZ",
    "UUID",
    "NUMBER",
    "UNKNOWN",
    "INT4",
]
NUMBER_TYPES = frozenset({"INTEGER", "FLOAT", "NUMERIC", "NUMBER"})
TIMESTAMP_TYPES = frozenset({"DATETIME", "TIMESTAMPTZ"})
_SPELLINGS: dict[DataType, str] = {
    "BOOLEAN": "boolean bool",
    "INTEGER": "integer int bigint smallint tinyint int2 int4 int8",
    "FLOAT": "float real double float4 float8",
    "NUMERIC": "numeric decimal",
    "TEXT": "text varchar char character string",
    "BLOB": "blob bytea",
    "DATE": "date",
    "DATETIME": "datetime timestamp",
    "TIMESTAMPTZ": "timestamptz",
    "UUID": "uuid",
}
TYPE_NAMES = {name: key for key, names in _SPELLINGS.items() for name in names.split()}
_PYTHON_TYPES: dict[type, DataType] = {
    bool: "BOOLEAN",
    int: "INTEGER",
    float: "FLOAT",
    Decimal: "NUMERIC",
    str: "TEXT",
    bytes: "BLOB",
    date: "DATE",
    UUID: "UUID",
}
_BOOLEANS = dict.fromkeys(("true", "t", "yes", "y", "on", "1"), True)
_BOOLEANS |= dict.fromkeys(("false", "f", "no", "n", "off", "0"), False)
# Python alone would accept the digits of any script, and stray underscores.
_NOT_A_NUMBER = re.compile(r"[^\x00-\x7f]|(?<!\d)_|_(?!\d)")
# It would also misread malformed times, such as 01:02:030Z and 01:-02.
_TIME = r"\d\d(?P<colon>:?)\d\d(?:(?P=colon)\d\d(?:\.\d+)?)?"
_ZONE = r"Z|[+-](?:0\d|1[0-5])(?::?[0-5]\d){0,2}"
_DATE = re.compile(rf"\s*\d{{4}}-?\d\d-?\d\d(?:[Tt\s]{_TIME}(?: ?(?:{_ZONE}))?)?\s*")
_UUID = re.compile(r"(\{)?(?:[0-9a-f]{4}-?){7}[0-9a-f]{4}(?(1)\})", re.IGNORECASE)

MAX_PRECISION = 1000  # digits of a NUMERIC value on each side of the decimal point
#: Arithmetic on NUMERIC values, which raises an error instead of rounding.
EXACT = Context(4 * MAX_PRECISION, traps=[Inexact, InvalidOperation])
_ROUNDING = Context(4 * MAX_PRECISION, ROUND_HALF_UP)


class ColumnType(NamedTuple):
    """A declared type with its modifiers.

    Attributes:
        data_type: The type of the values.
        size: The n of VARCHAR(n), the p of NUMERIC(p, s), or the 4 bytes of INT4. None
            means no limit.
        scale: The s of NUMERIC(p, s): the number of digits after the decimal point.
    """

    data_type: DataType
    size: int | None = None
    scale: int = 0

    def assign(self, value: object) -> Value:
        """Return ``value`` as a column of this type stores it.

        Raises:
            DataError: If the value is invalid for the type, or too large.
        """
        converted = convert(value, self.data_type)
        if isinstance(converted, Decimal):
            return self._fit_decimal(converted)
        if isinstance(converted, str) and self.size and len(converted) > self.size:
            if not converted[self.size :].strip(" "):
                return converted[: self.size]  # SQL drops spaces that do not fit.
            raise DataError(f"{converted!r:.60} is too long for VARCHAR({self.size})")
        if self.size and isinstance(converted, int) and converted not in INT4_RANGE:
            raise DataError(f"{converted} is out of range for a 32-bit integer")
        return converted

    def _fit_decimal(self, value: Decimal) -> Decimal:
        if self.size is None:
            # Equal values must have equal keys, so drop trailing zeros.
            return Decimal(f"{EXACT.plus(value).normalize(EXACT):f}")
        rounded = round_decimal(value, self.scale)
        if rounded and rounded.adjusted() >= self.size - self.scale:
            raise DataError(
                f"{value!s:.60} is out of range for NUMERIC({self.size}, {self.scale})"
            )
        return rounded


INT4 = ColumnType("INTEGER", 4)
INT4_RANGE = range(-(2**31), 2**31)


def round_decimal(value: Decimal, digits: int) -> Decimal:
    """Round to ``digits`` decimal places, with ties away from zero."""
    rounded = value.quantize(Decimal((0, (1,), -digits)), context=_ROUNDING)
    return EXACT.add(rounded, 0)  # turns -0 into 0, and 1E+1 into 10


def float_text(value: float) -> str:
    """Format a float as PostgreSQL does, for example as 4, 1e+15 or Infinity."""
    shortest = Decimal(repr(value)).normalize()
    if not shortest.is_finite():
        return str(shortest)
    return f"{shortest:e}" if abs(value) >= 1e15 else repr(value).removesuffix(".0")


def type_of(value: object) -> DataType:
    """Return the SQL type of a Python value, or UNKNOWN."""
    if isinstance(value, datetime):
        return "TIMESTAMPTZ" if value.tzinfo else "DATETIME"
    return _PYTHON_TYPES.get(type(value), "UNKNOWN")


def convert(value: object, data_type: DataType) -> Value:
    """Convert a value implicitly, as for an assignment or a parameter.

    Raises:
        DataError: If the value is not valid for the type.
    """
    if value is None:
        return None
    try:
        converted = _convert(value, data_type)
    except (ValueError, ArithmeticError):
        converted = None
    if converted is None:
        name = "SQL" if data_type == "UNKNOWN" else data_type
        raise DataError(f"{value!r:.60} is not a valid {name} value")
    return converted


def to_date(value: object) -> Value:
    """Convert a value to a DATE, or raise ``DataError`` if that would lose a time."""
    day = convert(value, "DATE")
    if convert(value, "DATETIME") != convert(day, "DATETIME"):
        raise DataError(
            f"{value!r:.60} has a time, but is used as a date: "
            "write CAST(? AS TIMESTAMP) to keep the time, or CAST(? AS DATE) to drop it"
        )
    return day


def _convert(value: object, data_type: DataType) -> Value:
    """Return the converted value, or None if there is no such conversion."""
    match data_type, value:
        case _, bool():
            return value if data_type == "BOOLEAN" else None
        case _, int() | float() | Decimal() | str() if data_type in NUMBER_TYPES:
            return _to_number(value, data_type)
        case "TEXT", float():
            return float_text(value)
        case "TEXT", str() | int() | date() | UUID():
            return str(value).encode().decode()  # rejects lone surrogates
        case "TEXT", Decimal():
            return f"{_to_decimal(value):zf}"
        case "BOOLEAN", str():
            return _BOOLEANS.get(value.strip().lower())
        case "BLOB", bytes():
            return bytes(value)
        case "BLOB", str(text) if text.startswith("\\x"):
            return bytes.fromhex(text.removeprefix("\\x"))
        case "UUID", str() | UUID() if _UUID.fullmatch(str(value)):
            return str(UUID(str(value)))
        case "DATE", datetime(tzinfo=zone) if zone:
            return value.astimezone(UTC).date().isoformat()
        case "DATE", str() | date() if _DATE.fullmatch(str(value)):
            return _to_datetime(str(value)).date().isoformat()
        case "DATETIME", str(text) if _DATE.fullmatch(text):
            # PostgreSQL ignores the offset too, and node-postgres relies on that.
            return _to_datetime(text).replace(tzinfo=None).isoformat(" ")
        case "DATETIME" | "TIMESTAMPTZ", str() | date() if _DATE.fullmatch(str(value)):
            time = _to_datetime(str(value))
            if time.tzinfo:
                time = time.astimezone(UTC).replace(tzinfo=None)
            return time.isoformat(" ")
    return None


def _to_datetime(text: str) -> datetime:
    return datetime.fromisoformat(re.sub(" (?=[Z+-])", "", text.strip()))


def _to_number(value: int | float | Decimal | str, data_type: DataType) -> Value:
    if isinstance(value, str) and _NOT_A_NUMBER.search(value):
        return None
    if data_type == "FLOAT":
        number = float(value)
        is_out_of_range = (isinf(number) or not number) and number != Decimal(value)
        return None if is_out_of_range or "_" in str(value) else number
    if data_type == "NUMERIC" or isinstance(value, Decimal):
        value = _to_decimal(value)
    if data_type == "INTEGER":
        integer = int(value)
        is_exact = isinstance(value, str) or integer == value
        return integer if is_exact and -(2**63) <= integer < 2**63 else None
    if isinstance(value, str):
        return int(value) if value.strip().lstrip("+-").isdecimal() else float(value)
    return value


def _to_decimal(value: int | float | Decimal | str) -> Decimal:
    # Converting through str() turns the float 0.1 into exactly 0.1.
    number = Decimal(str(value))
    exponent = number.as_tuple().exponent
    if isinstance(exponent, str):  # NaN or infinity
        raise ValueError(value)
    if exponent < -MAX_PRECISION or number.adjusted() >= MAX_PRECISION:
        raise OverflowError(value)
    # A factor such as 1E+2 would take decimal places away from a product.
    return EXACT.add(number, 0) if exponent > 0 else number


def cast(
    value: Value, data_type: DataType, size: int | None = None, scale: int = 0
) -> Value:
    """Convert a value explicitly, as CAST does.

    Unlike ``convert``, it rounds to integers, converts between booleans and numbers,
    and truncates strings to ``size``.

    Raises:
        DataError: If the value is not valid for the type.
    """
    match data_type, value:
        case "TEXT", bool():
            value = str(value).lower()
        case "BOOLEAN", int() | float() | Decimal():
            return value != 0
        case _, bool():
            value = int(value)
        case "INTEGER", float():
            value = round(value)
        case "INTEGER", Decimal():
            value = round_decimal(value, 0)
    converted = convert(value, data_type)
    if size is None:
        return converted
    if isinstance(converted, str):
        return converted[:size]
    return ColumnType(data_type, size, scale).assign(converted)
