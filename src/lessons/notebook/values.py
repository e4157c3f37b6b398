"""Read the fields of any object, and write them briefly and without addresses."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterable, Mapping, Set
from dataclasses import fields, is_dataclass
from datetime import date
from enum import Enum
from functools import cached_property, lru_cache
from inspect import getmembers_static, ismemberdescriptor, isroutine
from itertools import islice
from typing import Any
from uuid import UUID

from lessons.node import ImmutableList, Node, plain_number
from lessons.node.message import is_message, message_fields

MAX_ITEMS = 6
MAX_CHARACTERS = 60
LISTS = (list, tuple, deque, ImmutableList)


def fields_of(value: Any) -> dict[str, Any]:
    """Return what an object stores, except dataclass fields with ``compare=False``."""
    if isinstance(value, tuple):
        return dict(zip(getattr(value, "_fields", ()), value, strict=False))
    kind: type = type(value)
    declared, ignored = _layout(kind)
    names = [*declared, *getattr(value, "__dict__", ())]
    return {
        name: getattr(value, name)
        for name in names
        if name not in ignored and hasattr(value, name)
    }


@lru_cache(maxsize=128)
def _layout(kind: type) -> tuple[list[str], set[str]]:
    """Return a class's declared fields and slots, and those that are only caches."""
    own = fields(kind) if is_dataclass(kind) else ()
    declared = [each.name for each in own]
    ignored = {each.name for each in own if not each.compare} | {"__dict__"}
    for name, member in getmembers_static(kind):
        if ismemberdescriptor(member) and name not in declared:
            declared.append(name)
        elif isinstance(member, cached_property):
            ignored.add(name)
    return declared, ignored


def defines(value: object, method: str) -> bool:
    """Return whether a value's class replaces one of the methods of ``object``."""
    return getattr(type(value), method) is not getattr(object, method)


def public_fields(value: object) -> dict[str, Any]:
    """Return the fields that hold data, without those that a host gives every node."""
    given = Node.__annotations__ if isinstance(value, Node) else {}
    return {
        name: item
        for name, item in fields_of(value).items()
        if not (name.startswith("_") or name in given or callable(item))
    }


def sort_key(value: Any) -> tuple[int, Any]:
    """Order values of any types, in a way that no hash or address affects."""
    if isinstance(value, str):
        padded = re.sub(r"\d+", lambda digits: digits[0].zfill(20), value)
        return 1, (padded, value)  # So n2 comes before n10.
    if isinstance(value, int | float):
        return 0, value
    if isinstance(value, tuple):
        return 2, tuple(map(sort_key, value))
    if is_message(value):
        return 3, tuple(map(sort_key, message_fields(value).values()))
    return 4, brief(value)


def brief(value: Any, depth: int = 3) -> str:
    """Write a value on one short line, which is the same in every process.

    >>> brief({"cart": {"tea", "milk"}, "log": list(range(100))})
    '{cart: {milk, tea}, log: [0, 1, 2, 3, 4, 5, and 94 more]}'
    """
    value = plain_number(value)
    if type(value) is int or isinstance(value, date | UUID):
        return str(value)
    if isinstance(value, Enum):
        return value.name.lower()
    if isinstance(value, str):
        text = value if value.strip() and value.isprintable() else repr(value)
        return text if len(text) <= MAX_CHARACTERS else f"{text[:MAX_CHARACTERS]}…"
    if isinstance(value, float):
        return repr(float(f"{value:.15g}"))
    if isinstance(value, type) or isroutine(value):
        return str(value.__name__)
    if isinstance(value, (Mapping, Set, *LISTS)) or is_dataclass(value):
        return _container(value, depth - 1) if depth else "…"
    if not defines(value, "__repr__"):
        return summary(value, depth - 1) if depth > 1 else type(value).__name__
    return brief(repr(value))


def _container(value: Any, depth: int) -> str:
    if is_dataclass(value):
        inside = ", ".join(brief(item, depth) for item in fields_of(value).values())
        return f"{type(value).__name__}({inside})"
    if isinstance(value, Mapping):
        parts = (f"{brief(k, depth)}: {brief(v, depth)}" for k, v in value.items())
    else:
        items = sorted(value, key=sort_key) if isinstance(value, Set) else value
        parts = (brief(item, depth) for item in items)
    inside = some(parts, len(value))
    if isinstance(value, tuple):
        return f"({inside})"
    return f"[{inside}]" if isinstance(value, LISTS) else f"{{{inside}}}"


def some(texts: Iterable[str], total: int, limit: int = MAX_ITEMS) -> str:
    """Join the first of ``total`` texts, and say how many more there are."""
    more = f", and {total - limit:,} more" if total > limit else ""
    return ", ".join(islice(texts, limit)) + more


def summary(value: object, depth: int = 1) -> str:
    """Write an object's class and its first fields, as in ``Clock(counter=3)``."""
    found = public_fields(value)
    parts = (f"{name}={brief(item, depth)}" for name, item in found.items())
    return f"{type(value).__name__}({some(parts, len(found))})"
