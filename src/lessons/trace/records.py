"""Flat records, which pandas, matplotlib and networkx accept."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from typing import Any

from lessons.node import render
from lessons.trace.events import TraceEvent

#: One row of a table. Each value is a number, a string, a bool or None.
Record = dict[str, Any]


def scalar(value: object) -> Any:
    """Return a value that fits a table's cell as it is, and any other as text."""
    if isinstance(value, Enum):
        return scalar(value.value)
    if value is None or isinstance(value, int | float | str):
        return value
    return render(value)


def record_of(event: TraceEvent) -> Record:
    """Return an event as a record. ``Trace.records`` describes the keys."""
    record: Record = {
        "index": event.index,
        "time": event.time,
        "node": event.node,
        "kind": type(event).__name__,
        "description": event.sentence(),
    }
    for name, value in _fields(event).items():
        if name == "message":
            record[name] = type(value).__name__
            record |= _prefixed(name, _fields(value))
        elif isinstance(value, Mapping) and name != "value":
            record |= _prefixed(name, value)
        else:
            record[name] = scalar(value)
    return record


def attributes(record: Record) -> Record:
    """Return a record without its Nones, which the file formats of graphs lack."""
    return {name: value for name, value in record.items() if value is not None}


def _fields(value: object) -> dict[str, Any]:
    declared = fields(value) if is_dataclass(value) else ()
    return {field.name: getattr(value, field.name) for field in declared}


def _prefixed(prefix: str, values: Mapping[str, Any]) -> Record:
    return {f"{prefix}_{name}": scalar(value) for name, value in values.items()}
