"""Compare values across two versions of a listing, each with its own classes."""

from __future__ import annotations

import sys
from collections import deque
from collections.abc import Mapping, Sequence, Set, ValuesView
from dataclasses import dataclass, fields, is_dataclass
from enum import Enum
from fractions import Fraction
from typing import Any

from lessons.chapters import full_name, is_listing
from lessons.classroom.editing import versions
from lessons.classroom.sections import every_name
from lessons.node import Node, render
from lessons.node.disk import Store

MAX_DEPTH = 12
SCALARS = (bool, int, float, str, bytes, range, Fraction, type(None))


@dataclass(frozen=True)
class Record:
    """A copy of an object: the name of its class, and its fields with their names."""

    kind: str
    items: tuple[tuple[str, Any], ...] = ()

    def __hash__(self) -> int:
        return hash((self.kind, *(v for _, v in self.items if type(v) in SCALARS)))

    def __str__(self) -> str:
        listed = ", ".join(f"{name}={render(value)}" for name, value in self.items)
        return f"{self.kind}({listed})"


class Copier:
    """Copies state, without the fields that only observers and pictures use.

    Attributes:
        copied: The number of values so far, which measures the time spent.
    """

    def __init__(self) -> None:
        self._names: dict[str, Set[str]] = {}
        self.copied = 0

    def _names_in(self, module: str) -> Set[str]:
        """Return the names that both versions of a listing define."""
        if module not in self._names:
            chapter = is_listing(module) and full_name(module.rpartition(".")[2])
            books, yours = map(every_name, versions(chapter) if chapter else ("", ""))
            self._names[module] = books & yours
        return self._names[module]

    def copy(self, value: Any, within: tuple[int, ...] = ()) -> Any:
        """Return plain data and records. ``within`` has the enclosing values' ids."""
        self.copied += 1
        if type(value) in SCALARS:
            return value
        if id(value) in within or len(within) > MAX_DEPTH:
            return Record(type(value).__name__)
        within = (*within, id(value))
        match value:
            case Enum():
                return self.copy(value.value, within)
            case bytearray():
                return bytes(value)
            case Store():
                return self.copy(value.seen.table | value.seen.files, within)
            case Mapping():
                return dict(self.copy(item, within) for item in value.items())
            case Set():
                return frozenset(self.copy(item, within) for item in value)
            case tuple() if not hasattr(value, "_fields"):
                return tuple([self.copy(item, within) for item in value])
            case list() | deque() | ValuesView():
                return [self.copy(item, within) for item in value]
        return self._object(value, within)

    def _object(self, value: Any, within: tuple[int, ...]) -> Any:
        found = _attributes(value)
        listed = _listed_class(value)
        is_data = is_dataclass(value) or isinstance(value, tuple)
        inner = [name for name, item in found.items() if _listed_class(item)]
        if listed:
            kinds = type(value).__mro__
            found = {
                name: item
                for name, item in found.items()
                if any(name in self._names_in(kind.__module__) for kind in kinds)
                and not callable(item)
                # The parts of an object share its disk, which is shown once.
                and not (isinstance(item, Store) and len(within) > 1)
            }
        elif isinstance(value, Node):
            found = {name: found[name] for name in inner}
        elif len(inner) == 1:  # An observer's wrapper.
            return self.copy(found[inner[0]], within)
        elif not is_data:
            found = {}
        order = found if is_data else sorted(found)
        items = tuple((name, self.copy(found[name], within)) for name in order)
        return Record(listed or type(value).__name__, items)


def _listed_class(value: object) -> str:
    """Return the name of the value's class in a listing, or "" if it has none."""
    bases = type(value).__mro__
    return next((base.__name__ for base in bases if is_listing(base.__module__)), "")


def _attributes(value: Any) -> dict[str, Any]:
    if isinstance(value, tuple):
        return dict(zip(getattr(value, "_fields", ()), value, strict=False))
    if isinstance(value, type) or not is_dataclass(value):
        return dict(getattr(value, "__dict__", {}))
    return {each.name: getattr(value, each.name, None) for each in fields(value)}


def translated(value: Any) -> Any:
    """Rebuild plain data with the classes that ``import`` now finds by their names."""
    kind = type(value)
    if kind in SCALARS or isinstance(value, type):
        return value
    if kind in (list, tuple, set, frozenset):
        return kind(map(translated, value))
    if kind is dict:
        return dict(map(translated, value.items()))
    current = getattr(sys.modules.get(kind.__module__), kind.__name__, kind)
    if isinstance(value, Enum):
        return getattr(current, value.name, value)
    if not is_dataclass(value):
        return value
    found = _attributes(value)
    if not is_dataclass(current) or {f.name for f in fields(current)} != set(found):
        current = kind
    rebuilt = object.__new__(current)
    for name, item in found.items():
        object.__setattr__(rebuilt, name, translated(item))
    return rebuilt


def shared_length(one: Sequence[Any], other: Sequence[Any]) -> int:
    """Return the number of items with which both sequences begin."""
    most = min(len(one), len(other))
    return next((index for index in range(most) if one[index] != other[index]), most)
