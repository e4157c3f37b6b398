"""Read Jepsen histories of a register or a key-value store."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from lessons.check.histories.edn import Keyword, read_edn
from lessons.check.histories.recorded import RecordedHistory, UnreadableHistory
from lessons.node import strict_equal
from lessons.trace import Operation

_LOGGED = re.compile(
    r".*?\b(?:TRACE|DEBUG|INFO|WARN|ERROR)\s+(?P<logger>\S+)\s+-\s+(?P<body>.*)"
)
TYPES = ("invoke", "ok", "fail", "info")


@dataclass(frozen=True)
class Event:
    """One line of a history. ``key`` is None if there is only one object."""

    process: int
    type: str
    name: str
    value: Any
    key: Any = None


def jepsen_etcd(text: str) -> RecordedHistory:
    """Parse a Jepsen log of a compare-and-set register.

    Lines look like ``INFO  jepsen.util - 3 :invoke :cas [1 2]``: an optional log
    prefix, then the process, type, function and value. The function is ``:read``,
    ``:write`` or ``:cas``. Each ``:invoke`` is completed by ``:ok``, ``:fail`` or
    ``:info`` from the same process.

    A ``:fail`` of a ``:cas`` that repeats its two values means that the comparison
    failed. Any other ``:fail`` means that the operation had no effect. An operation
    that ends with ``:info``, or never ends, has an unknown outcome. Lines from other
    loggers and from the nemesis are ignored.

    Returns:
        The history, with line numbers as times.

    Raises:
        UnreadableHistory: If a line is malformed or does not match an invocation.
    """
    return _recorded(text, _logged, _of_register)


def jepsen_kv(text: str) -> RecordedHistory:
    """Parse a Jepsen history of a key-value store, with one EDN map per line.

    Each map has the keys ``:process``, ``:type``, ``:f``, ``:key`` and ``:value``. The
    function is ``:get``, ``:put`` or ``:append``, and values are strings. A missing key
    reads as "" or nil. Types are as in ``jepsen_etcd``.

    Returns:
        The history, with line numbers as times.

    Raises:
        UnreadableHistory: If a line is malformed or does not match an invocation.
    """
    return _recorded(text, _mapped, _of_store)


def _recorded(
    text: str,
    read: Callable[[str], Event | None],
    begun: Callable[[Event], tuple[Any, ...]],
) -> RecordedHistory:
    pairs = _Pairs(begun)
    for number, line in enumerate(text.split("\n"), start=1):
        try:
            event = read(line.strip()) if line.strip() else None
            if event is not None:
                pairs.take(number, event)
        except ValueError as error:
            raise UnreadableHistory(number, str(error)) from error
    return RecordedHistory(
        tuple(pairs.operations.values()), tuple(pairs.operations), "line"
    )


class _Pairs:
    """Matches invocations with completions, indexing operations by invocation line."""

    def __init__(self, begun: Callable[[Event], tuple[Any, ...]]) -> None:
        self.operations: dict[int, Operation] = {}
        self._begun = begun
        self._open: dict[int, tuple[int, Event]] = {}

    def take(self, line: int, event: Event) -> None:
        """Add one line's event. Raise ValueError if it conflicts with earlier ones."""
        if event.type == "invoke":
            if event.process in self._open:
                at, _ = self._open[event.process]
                raise ValueError(
                    f"process {event.process} invokes {event.name} before its "
                    f"invocation at line {at} has completed"
                )
            client = str(event.process)
            op = len(self.operations)
            self.operations[line] = Operation(
                client, op, event.name, self._begun(event), float(line)
            )
            self._open[event.process] = (line, event)
            return
        if event.process not in self._open:
            raise ValueError(
                f"process {event.process} completes {event.name} without an invocation"
            )
        at, call = self._open.pop(event.process)
        if (call.name, call.key) != (event.name, event.key):
            raise ValueError(
                f"process {event.process} completes {event.name}, but invoked "
                f"{call.name} at line {at}"
            )
        outcome, value = _ended(event, call)
        self.operations[at] = replace(
            self.operations[at], returned=float(line), outcome=outcome, value=value
        )


def _ended(event: Event, call: Event) -> tuple[str, Any]:
    """Return the outcome and value of a completed operation."""
    reads = event.name in ("read", "get")
    if event.type == "ok" and not reads and not strict_equal(event.value, call.value):
        raise ValueError(
            f"{event.name} was called with {call.value!r} and ended with "
            f"{event.value!r}"
        )
    if (
        event.name == "cas"
        and event.type in ("ok", "fail")
        and strict_equal(event.value, call.value)
    ):
        return "ok", event.type == "ok"
    if event.type == "ok":
        return "ok", event.value if reads else None
    # A failed read reveals nothing about the register's value.
    return ("fail" if event.type == "fail" and not reads else "unknown"), None


def _logged(line: str) -> Event | None:
    """Parse a log line. Return None if it is not a client event."""
    found = _LOGGED.fullmatch(line)
    if found is not None and found["logger"] != "jepsen.util":
        return None
    values = read_edn(line if found is None else found["body"])
    if values[:1] == ["nemesis"]:
        return None
    if len(values) != 4:
        raise ValueError(
            f"found {len(values)} values, expected 4: process, type, function and value"
        )
    return _event(*values)


def _mapped(line: str) -> Event | None:
    """Parse a line that holds a map. Return None if it is not a client event."""
    values = read_edn(line)
    if len(values) != 1 or not isinstance(values[0], dict):
        raise ValueError(
            "expected a map, {:process ... :type ... :f ... :key ... :value ...}"
        )
    (given,) = values
    if given.get("process") == "nemesis":
        return None
    missing = [
        name for name in ("process", "type", "f", "key", "value") if name not in given
    ]
    if missing:
        raise ValueError(f"the map has no :{missing[0]}")
    event = _event(given["process"], given["type"], given["f"], given["value"])
    value = "" if event.value is None and event.name == "get" else event.value
    if not isinstance(value, str) and event.type in ("invoke", "ok"):
        raise ValueError(f"{event.name} has the value {value!r}: it must be a string")
    return replace(event, key=given["key"], value=value)


def _event(process: Any, kind: Any, name: Any, value: Any) -> Event:
    if not isinstance(process, int) or isinstance(process, bool):
        raise ValueError(f"the process is {process!r}: it must be a number")
    if not isinstance(kind, Keyword) or kind not in TYPES:
        raise ValueError(
            f"the type is {kind!r}: it must be one of "
            f"{', '.join(':' + each for each in TYPES)}"
        )
    if not isinstance(name, Keyword):
        raise ValueError(f"the function is {name!r}: it must be a keyword")
    return Event(process, str(kind), str(name), value)


def _of_register(call: Event) -> tuple[Any, ...]:
    """Return the arguments of a register operation."""
    if call.name == "cas":
        if not isinstance(call.value, tuple) or len(call.value) != 2:
            raise ValueError(f"cas has the value {call.value!r}: it must be [old new]")
        return call.value
    if call.name not in ("read", "write"):
        raise ValueError(
            f"the function is :{call.name}: it must be one of :read, :write, :cas"
        )
    return () if call.name == "read" else (call.value,)


def _of_store(call: Event) -> tuple[Any, ...]:
    """Return the arguments of a key-value operation."""
    if call.name not in ("get", "put", "append"):
        raise ValueError(
            f"the function is :{call.name}: it must be one of :get, :put, :append"
        )
    return (call.key,) if call.name == "get" else (call.key, call.value)
