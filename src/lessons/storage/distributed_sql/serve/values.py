"""Converts values to and from PostgreSQL's text and binary formats."""

from __future__ import annotations

import struct
from collections.abc import Iterable, Mapping, Sequence
from datetime import date, datetime, timedelta
from decimal import Decimal
from enum import IntEnum
from uuid import UUID

from lessons.storage.distributed_sql.serve.wire import (
    INVALID_VALUE,
    NOT_SUPPORTED,
    PostgresError,
    decode_text,
    frame,
    int16,
    int32,
    string,
)
from lessons.storage.sql_engine import SqlResult, convert, type_of
from lessons.storage.sql_engine.ast import Literal
from lessons.storage.sql_engine.datatypes import (
    EXACT,
    INT4_RANGE,
    TIMESTAMP_TYPES,
    DataType,
    float_text,
)

TEXT_FORMAT = 0
BINARY_FORMAT = 1
EPOCH = datetime(2000, 1, 1)  # Binary dates and timestamps count from here.
INTEGER_RANGES = {"INT4": INT4_RANGE, "INTEGER": range(-(2**63), 2**63)}
#: A binary NUMERIC has digits in base 10,000, after their count, the exponent of the
#: first, the sign, and the number of decimal places.
NUMERIC_HEADER = struct.Struct("!HhHH")
NEGATIVE = 0x4000
MICROSECOND = timedelta(microseconds=1)


class Oid(IntEnum):
    """The object identifiers by which PostgreSQL names its built-in types."""

    BOOL = 16
    BYTEA = 17
    INT8 = 20
    INT2 = 21
    INT4 = 23
    TEXT = 25
    FLOAT4 = 700
    FLOAT8 = 701
    UNKNOWN = 705
    BPCHAR = 1042
    VARCHAR = 1043
    DATE = 1082
    TIMESTAMP = 1114
    TIMESTAMPTZ = 1184
    NUMERIC = 1700
    UUID = 2950


OID_OF: dict[DataType, Oid] = {
    "BOOLEAN": Oid.BOOL,
    "INTEGER": Oid.INT8,
    "INT4": Oid.INT4,
    "FLOAT": Oid.FLOAT8,
    "NUMERIC": Oid.NUMERIC,
    "NUMBER": Oid.NUMERIC,
    "TEXT": Oid.TEXT,
    "BLOB": Oid.BYTEA,
    "DATE": Oid.DATE,
    "DATETIME": Oid.TIMESTAMP,
    "TIMESTAMPTZ": Oid.TIMESTAMPTZ,
    "UUID": Oid.UUID,
    "UNKNOWN": Oid.TEXT,
}
#: The type of a parameter for each OID that a client may declare.
TYPE_OF: dict[int, DataType] = {
    **{oid: name for name, oid in OID_OF.items() if name not in ("NUMBER", "UNKNOWN")},
    Oid.INT2: "INTEGER",
    Oid.INT4: "INTEGER",
    Oid.FLOAT4: "FLOAT",
    Oid.BPCHAR: "TEXT",
    Oid.VARCHAR: "TEXT",
}


def decode_parameter(
    data: bytes | None, data_type: DataType, format_code: int
) -> object:
    """Return the value of a parameter.

    Raises:
        PostgresError: If the bytes are invalid, or their format is not supported.
        DataError: If the text is not a value of this type.
    """
    if data is None:
        return None
    try:
        if format_code == BINARY_FORMAT:
            return _decode_binary(data, data_type)
        text = decode_text(data)
    except (ValueError, ArithmeticError, struct.error):
        raise PostgresError(INVALID_VALUE, f"invalid {data_type} parameter") from None
    return text if data_type == "UNKNOWN" else convert(text, data_type)


def with_types(values: Iterable[object], types: Mapping[int, DataType]) -> list[object]:
    """Attach to parameter values the types that the client declared, by index."""
    return [
        Literal(convert(value, types[at]), types[at]) if at in types else value
        for at, value in enumerate(values)
    ]


def _decode_binary(data: bytes, data_type: DataType) -> object:
    match data_type, len(data):
        case "BOOLEAN", 1:
            return data != b"\0"
        case "INTEGER", 2 | 4 | 8:
            return int.from_bytes(data, signed=True)
        case "FLOAT", size:
            return struct.unpack("!f" if size == 4 else "!d", data)[0]
        case "TEXT" | "UNKNOWN", _:
            return decode_text(data)
        case "BLOB", _:
            return data
        case "UUID", _:
            return UUID(bytes=data)
        case "DATE", 4:
            return EPOCH.date() + timedelta(days=int.from_bytes(data, signed=True))
        case "DATETIME" | "TIMESTAMPTZ", 8:
            return EPOCH + int.from_bytes(data, signed=True) * MICROSECOND
        case "NUMERIC" | "NUMBER", _:
            return convert(f"{_decode_numeric(data):f}", data_type)
    raise ValueError(data)


def _decode_numeric(data: bytes) -> Decimal:
    count, weight, sign, scale = NUMERIC_HEADER.unpack_from(data)
    digits = struct.unpack(f"!{count}H", data[NUMERIC_HEADER.size :])
    if sign not in (0, NEGATIVE) or any(digit > 9999 for digit in digits):
        raise ValueError(data)
    text = "".join(f"{digit:04}" for digit in digits)
    number = Decimal(f"{'-' if sign else ''}0.{text}e{4 * (weight + 1)}")
    return EXACT.quantize(number, Decimal(f"1e-{scale}"))


def _encode_numeric(number: Decimal) -> bytes:
    whole, _, fraction = f"{number.copy_abs():f}".partition(".")
    whole = "0" * (-len(whole) % 4) + whole
    text = whole + fraction + "0" * (-len(fraction) % 4)
    digits = [int(text[start : start + 4]) for start in range(0, len(text), 4)]
    weight = len(whole) // 4 - 1
    while digits and digits[0] == 0:
        del digits[0]
        weight -= 1
    while digits and digits[-1] == 0:
        del digits[-1]
    sign = NEGATIVE if number < 0 else 0
    header = NUMERIC_HEADER.pack(
        len(digits), weight if digits else 0, sign, len(fraction)
    )
    return header + b"".join(map(int16, digits))


def encode_value(value: object, data_type: DataType, format_code: int) -> bytes | None:
    """Encode one field of a row, or raise PostgresError."""
    if value is None:
        return None
    allowed = INTEGER_RANGES.get(data_type)
    if allowed and isinstance(value, int) and value not in allowed:
        raise PostgresError("22003", "integer out of range")
    if format_code == BINARY_FORMAT and OID_OF[data_type] != Oid.TEXT:
        return _encode_binary(value, data_type)
    match value:
        case bool():
            return b"t" if value else b"f"
        case bytes():
            return b"\\x" + value.hex().encode()
        case Decimal():
            return f"{value:zf}".encode()
        case float():
            return float_text(value).encode()
        case str() if data_type in TIMESTAMP_TYPES:
            time = value.rstrip("0") if "." in value else value
            offset = "+00" if data_type == "TIMESTAMPTZ" else ""
            return (time + offset).encode()
    return str(value).encode()


def _encode_binary(value: object, data_type: DataType) -> bytes:
    match data_type, value:
        case "BOOLEAN", bool():
            return struct.pack("!?", value)
        case "INTEGER", int():
            return struct.pack("!q", value)
        case "INT4", int(number):
            return int32(number)
        case "NUMERIC" | "NUMBER", _ if Decimal(str(value)).is_finite():
            return _encode_numeric(Decimal(str(value)))
        case "FLOAT", int() | float():
            return struct.pack("!d", value)
        case "BLOB", bytes(data):
            return data
        case "UUID", str(text):
            return UUID(text).bytes
        case "DATE", str(text):
            return int32((date.fromisoformat(text) - EPOCH.date()).days)
        case "DATETIME" | "TIMESTAMPTZ", str(text):
            elapsed = datetime.fromisoformat(text) - EPOCH
            return struct.pack("!q", elapsed // MICROSECOND)
    raise PostgresError(
        NOT_SUPPORTED, f"{data_type} results are available only as text"
    )


def column_types(result: SqlResult) -> list[DataType]:
    """Return a result's types. A column such as ``$1 + 1`` takes that of its values."""
    types = list(result.types)
    for index, data_type in enumerate(types):
        if data_type in ("NUMBER", "UNKNOWN"):
            found = {type_of(row[index]) for row in result.rows} - {"UNKNOWN"}
            if len(found) == 1:
                types[index] = found.pop()
    return types


def row_description(
    names: Sequence[str], types: Sequence[DataType], formats: Sequence[int]
) -> bytes:
    """Encode a RowDescription."""
    no_source_column = int32(0) + int16(0)
    no_size_or_modifier = int16(-1) + int32(-1)
    columns = (
        string(name)
        + no_source_column
        + int32(OID_OF[data_type])
        + no_size_or_modifier
        + int16(format_code)
        for name, data_type, format_code in zip(names, types, formats, strict=True)
    )
    return frame(b"T", int16(len(names)), *columns)
