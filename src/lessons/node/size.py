"""The size limit of a message, which is the same in the simulator and over TCP."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from decimal import Decimal
from enum import Enum
from json.encoder import encode_basestring_ascii
from typing import Any

from lessons.node.errors import MessageTooLarge
from lessons.node.message import field_names
from lessons.node.validation import conversion_advice

#: Bytes in an encoded message: a frame of 4 MiB, less room for its envelope.
MAX_MESSAGE_SIZE = 4 * 1024 * 1024 - 128

_MAX_FLOAT = 24  # As in -2.2250738585072014e-308.
_TAG = 8  # Brackets, quotation marks and the letter that names a type.


def check_size(message: object) -> None:
    """Raise MessageTooLarge if ``message`` may exceed ``MAX_MESSAGE_SIZE``."""
    size = encoded_size(message)
    if size > MAX_MESSAGE_SIZE:
        raise MessageTooLarge(type(message).__name__, size, MAX_MESSAGE_SIZE)


def encoded_size(value: Any) -> int:
    """Return an upper bound on the bytes that ``value`` occupies in a message.

    The bound is exact for strings, and a few bytes too high for each other value.
    Messages are sent as ASCII JSON, so bytes grow by a third and a non-ASCII
    character takes 6 or 12 bytes.

    Raises:
        TypeError: The value is not plain data.
    """
    kind = type(value)
    if kind is str:
        return len(encode_basestring_ascii(value))
    if kind is int:
        return int(value.bit_length()) // 3 + 2
    if kind is float:
        return _MAX_FLOAT
    if value is None or kind is bool:
        return len("false")
    if kind is tuple:
        return _TAG + len(value) + sum(map(encoded_size, value))
    names = field_names(kind)
    if names is not None:
        size = 2 * _TAG + len(kind.__name__) + len(names)
        for name in names:
            size += encoded_size(getattr(value, name))
        return size
    return _size_of_other(value)


def _size_of_other(value: object) -> int:
    if isinstance(value, bytes | bytearray):
        return _TAG + (len(value) + 2) // 3 * 4
    if isinstance(value, Decimal):
        return _TAG + len(str(value))
    if isinstance(value, Enum):
        return 2 * _TAG + len(type(value).__name__) + encoded_size(value.value)
    if isinstance(value, Mapping):
        keys = sum(map(encoded_size, value))
        values = sum(map(encoded_size, value.values()))
        return _TAG + len("[,],") * len(value) + keys + values
    if isinstance(value, str | int | float):  # A subclass of one of them.
        return encoded_size(str(value))
    if isinstance(value, Collection):
        return _TAG + len(value) + sum(map(encoded_size, value))
    raise TypeError(
        f"{value!r} of type {type(value).__name__} is not plain data"
        f"{conversion_advice(value)}"
    )
