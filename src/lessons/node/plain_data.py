"""Copy, compare, encode and print plain data.

Plain data is what messages, watched fields and disks may hold: None, booleans, numbers,
strings, bytes, enums, and messages, lists, tuples, sets and dicts of these.
"""

from __future__ import annotations

import json
from base64 import b64encode
from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import fields, is_dataclass
from decimal import Decimal
from enum import Enum, Flag
from functools import cache
from operator import is_
from typing import Any, cast

from lessons.node.message import CONSTANT, is_message, message_fields
from lessons.node.validation import conversion_advice

Json = None | bool | int | float | str | list["Json"] | dict[str, "Json"]

_SCALARS = frozenset({type(None), bool, int, float, str})


def is_frozen(value: object) -> bool:
    """Return whether ``value`` is deeply immutable, and therefore safe to share."""
    if type(value) in CONSTANT:
        return True
    if type(value) in (tuple, frozenset):
        return all(map(is_frozen, cast("Iterable[object]", value)))
    if is_message(value):
        return all(map(is_frozen, message_fields(value).values()))
    return isinstance(value, Enum)


def deep_copy(value: Any) -> Any:
    """Return a copy of plain data that shares no mutable state with the original.

    Plain data is None, booleans, numbers, strings, bytes, enums, and messages, lists,
    tuples, sets and dicts of these. Immutable values are returned as they are, and any
    mapping is copied to a ``dict``. Subclasses of the other types, such as named
    tuples, are not plain data, because a real network or disk would lose their class.

    Raises:
        TypeError: If ``value`` contains anything other than plain data.
    """
    if is_frozen(value):
        return value
    if isinstance(value, bytearray):
        return bytearray(value)
    if type(value) in (list, tuple, set, frozenset):
        return type(value)(map(deep_copy, value))
    if isinstance(value, Mapping):
        return {key: deep_copy(item) for key, item in value.items()}
    if is_message(value):
        return type(value)(
            **{name: deep_copy(item) for name, item in message_fields(value).items()}
        )
    advice = conversion_advice(value)
    if isinstance(value, tuple) or is_dataclass(value):
        advice = ". Decorate an ordinary class with @message instead"
    raise TypeError(
        f"{value!r} of type {type(value).__name__} is not plain data{advice}"
    )


def is_copy_of(copy: Any, value: Any) -> bool:
    """Return whether ``deep_copy(value)`` would still give ``copy``.

    Unlike ``strict_equal``, this takes a ``dict`` for the copy of a ``Counter``.
    """
    if strict_equal(copy, value):
        return True
    try:
        return (copy == value) is True and strict_equal(copy, deep_copy(value))
    except TypeError:
        return False


def strict_equal(one: Any, other: Any) -> bool:
    """Return whether two values are equal and have the same types at every level.

    Python considers ``True``, ``1`` and ``1.0`` equal. Use this function instead of
    ``==`` to detect changes or to deduplicate values.
    """
    if one is other:
        return True
    if type(one) is not type(other) or one != other:
        return False
    if type(one) in _SCALARS:
        return True
    if type(one) is tuple:  # The most common container, so avoid the slower checks.
        return all(map(is_, one, other)) or all(map(strict_equal, one, other))
    if isinstance(one, Mapping):
        if all(map(is_, one, other)):  # The same keys in the same order.
            return all(map(strict_equal, one.values(), other.values()))
        keys = {key: key for key in other}
        return all(
            strict_equal(key, keys[key]) and strict_equal(item, other[key])
            for key, item in one.items()
        )
    if isinstance(one, Set):
        members = {item: item for item in other}
        return all(strict_equal(item, members[item]) for item in one)
    if isinstance(one, Sequence) and not isinstance(one, str | bytes | bytearray):
        return all(map(is_, one, other)) or all(map(strict_equal, one, other))
    return all(
        strict_equal(getattr(one, name), getattr(other, name))
        for name in _dataclass_fields(type(one))  # type: ignore[arg-type]
    )


@cache
def _dataclass_fields(kind: type) -> tuple[str, ...]:
    """Return the field names of a dataclass, or () for any other class."""
    return tuple(field.name for field in fields(kind)) if is_dataclass(kind) else ()


def encode(value: object) -> Json:
    """Convert plain data to JSON-compatible data, deterministically.

    A message becomes ``{"type": name, field: ...}``, bytes become ``{"base64": text}``,
    a set becomes a sorted list, and a dict with non-string keys becomes a list of
    pairs.

    Raises:
        TypeError: If ``value`` contains an object that has no JSON encoding.
    """
    if type(value) in _SCALARS:
        return cast("Json", value)
    if isinstance(value, Enum):
        return encode(value.value)
    if isinstance(value, int | float | str):  # A subclass of one of them.
        return value
    if isinstance(value, bytes | bytearray):
        return {"base64": b64encode(value).decode()}
    if isinstance(value, Decimal):
        return {"decimal": str(value)}
    if isinstance(value, Mapping):
        return _encode_mapping(value)
    if isinstance(value, Set):
        return [encode(item) for item in sorted(value, key=sort_key)]
    if isinstance(value, Sequence):
        return [encode(item) for item in value]
    if is_dataclass(value):
        named = {
            field.name: encode(getattr(value, field.name)) for field in fields(value)
        }
        return {"type": type(value).__name__, **named}
    raise TypeError(
        f"{value!r} of type {type(value).__name__} can't be written as JSON"
    )


def _encode_mapping(value: Mapping[Any, Any]) -> Json:
    if all(isinstance(key, str) for key in value):
        return {key: encode(item) for key, item in value.items()}
    return [[encode(key), encode(item)] for key, item in value.items()]


def sort_key(value: object) -> tuple[str, Any]:
    """Return a sort key for values of mixed types that does not depend on hashes."""
    if isinstance(value, bool | int | float):
        return ("", value)
    return (
        type(value).__name__,
        value if isinstance(value, str | bytes) else json.dumps(encode(value)),
    )


def is_numbered(member: Enum) -> bool:
    """Return whether a member's value is an arbitrary number, as from ``auto()``."""
    return type(member.value) is int and not isinstance(member, int | Flag)


def render(value: object) -> str:
    """Format a value for a transcript, like a shorter and deterministic ``repr``.

    Sets are sorted, floats have six significant digits, and message fields that have
    their default value are omitted. A message class can override the format by defining
    ``__str__``.
    """
    if isinstance(value, float):
        return f"{value:.6g}"
    if isinstance(value, Enum):
        return value.name if is_numbered(value) else str(value.value)
    if isinstance(value, Set):
        return (
            "{" + ", ".join(render(item) for item in sorted(value, key=sort_key)) + "}"
        )
    if isinstance(value, Mapping):
        return (
            "{" + ", ".join(f"{render(k)}: {render(v)}" for k, v in value.items()) + "}"
        )
    if isinstance(value, Sequence) and not isinstance(value, str | bytes | bytearray):
        inside = ", ".join(map(render, value))
        return (
            f"[{inside}]"
            if isinstance(value, list)
            else f"({inside}{',' * (len(value) == 1)})"
        )
    if is_dataclass(value) and not isinstance(value, type):
        return _render_message(value)
    return repr(value)


def _render_message(value: Any) -> str:
    kind = type(value)
    if "__str__" in vars(kind):
        return str(value)
    named = {
        field.name: (getattr(value, field.name), field.default)
        for field in fields(value)
    }
    shown = (
        f"{name}={render(item)}"
        for name, (item, default) in named.items()
        if item != default
    )
    return f"{kind.__name__}({', '.join(shown)})"


def counted(number: int, singular: str, plural: str = "") -> str:
    """Write a number with its noun, as in "1 key" or "10,000 keys"."""
    return f"{number:,} {singular if number == 1 else plural or singular + 's'}"
