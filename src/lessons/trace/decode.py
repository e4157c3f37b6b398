"""Decode the simulator's compact record into ``TraceEvent`` objects.

Creating an object per event would slow the simulator down, so it appends to a flat list
instead. Each event occupies one or more slots, and the type of the first slot
identifies the kind of event:

* ``float``: a send. The slots are the arrival time, the send number, the receiver's
  bound method, the sender, the message, the number of the send that it replies to, and
  the send time.
* ``int``: the delivery of the send with that number, at its scheduled time.
* ``Shape``: a change of watched fields, followed by the time and the new values.
* ``tuple``: a less frequent event, as ``(kind, time, ...)``.
* Anything else: a timer or a sleeping task that became due, followed by the time.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import islice
from math import inf
from typing import Any

from lessons.trace.events import (
    Changed,
    Delivered,
    Dropped,
    Faulted,
    Fired,
    Invoked,
    Noted,
    Returned,
    Sent,
    Started,
    TraceEvent,
    Violated,
)

_SEND_SLOTS = 7


class Shape:
    """The node and field names of a state change, shared by all such changes."""

    __slots__ = ("fields", "node", "places")

    def __init__(self, node: str, fields: tuple[str, ...]) -> None:
        self.node = node
        self.fields = fields
        self.places = 1 + len(fields)  # Slots that follow in the record.


def sends(record: Sequence[Any]) -> Iterator[tuple[int, str, str]]:
    """Yield the number, sender and receiver of every send in a record, in order."""
    for _, number, receive, sender, *_ in send_entries(record):
        yield number, sender, receive.__self__.name


def send_entries(record: Sequence[Any]) -> Iterator[tuple[Any, ...]]:
    """Yield every send in a record as the event that delivers it, in order."""
    places = iter(record)
    for first in places:
        if isinstance(first, float):
            yield first, *islice(places, _SEND_SLOTS - 1)
        elif isinstance(first, Shape):
            tuple(islice(places, first.places))
        elif not isinstance(first, int | tuple):
            next(places)


class Decoder:
    """Converts a record to events, tracking sends and each field's latest value."""

    def __init__(self) -> None:
        self.events: list[TraceEvent] = []
        self._decoded = 0  # The number of slots.
        self._sends: dict[int, int] = {}  # Send number -> index of its event.
        # Index of a send -> time of its first delivery, or None if it was lost.
        self._arrivals: dict[int, float | None] = {}
        self._values: dict[str, dict[str, Any]] = {}
        self._decoders: dict[str, Callable[..., TraceEvent]] = {
            "deliver": self._deliver,
            "drop": self._drop,
            "start": self._start,
            "note": self._note,
            "fault": self._fault,
            "invoke": self._invoke,
            "return": self._return,
            "violation": self._violation,
        }

    def follow(self, record: Sequence[Any]) -> list[TraceEvent]:
        """Return the events that were added to ``record`` since the last call.

        Each send has its scheduled time of arrival, because its fate is not yet known.
        """
        added = record[self._decoded :]
        self._decoded = len(record)
        return list(self.stream(added))

    def stream(self, record: Sequence[Any]) -> Iterator[TraceEvent]:
        """Decode events on demand. Sends have their scheduled time of arrival."""
        slots = iter(record)
        for first in slots:
            self.events.append(event := self._event(first, slots))
            yield event

    def decode(self, record: Sequence[Any]) -> tuple[TraceEvent, ...]:
        """Return the events of ``record`` in order."""
        self.follow(record)
        for index, arrives in self._arrivals.items():
            sent = self.events[index]
            assert isinstance(sent, Sent)
            self.events[index] = replace(sent, arrives=arrives)
        return tuple(self.events)

    def _event(self, first: Any, rest: Iterator[Any]) -> TraceEvent:
        if isinstance(first, float):
            return self._send(first, *islice(rest, _SEND_SLOTS - 1))
        if isinstance(first, int):
            return self._deliver(None, "", first)
        if isinstance(first, Shape):
            time, *values = islice(rest, first.places)
            return self._state(
                time, first.node, dict(zip(first.fields, values, strict=True))
            )
        if isinstance(first, tuple):
            return self._decoders[first[0]](*first[1:])
        return Fired(len(self.events), next(rest), first.host.name, first.name)

    def _send(
        self,
        arrives: float,
        number: int,
        receive: Any,
        sender: str,
        message: Any,
        answers: int | None,
        time: float,
    ) -> TraceEvent:
        index = len(self.events)
        self._sends[number] = index
        answered = None if answers is None else self._sends.get(answers)
        planned = None if arrives == inf else arrives
        return Sent(
            index, time, sender, receive.__self__.name, message, planned, answered
        )

    def _deliver(self, time: float | None, node: str, number: int) -> TraceEvent:
        """Decode a delivery. A ``time`` of None means the scheduled arrival time."""
        sent = self._sent(number)
        copy = self._arrivals.get(sent.index) is not None
        when = time if time is not None else sent.arrives
        assert when is not None
        self._arrivals.setdefault(sent.index, when)
        if self._arrivals[sent.index] is None:  # The first copy was dropped.
            self._arrivals[sent.index] = when
        return Delivered(
            len(self.events), when, sent.to, sent.node, sent.message, sent.index, copy
        )

    def _drop(self, time: float, node: str, number: int, reason: str) -> TraceEvent:
        sent = self._sent(number)
        self._arrivals.setdefault(sent.index, None)
        return Dropped(
            len(self.events), time, node, sent.node, sent.message, sent.index, reason
        )

    def _sent(self, number: int) -> Sent:
        sent = self.events[self._sends[number]]
        assert isinstance(sent, Sent)
        return sent

    def _start(self, time: float, node: str) -> TraceEvent:
        self._values[node] = {}
        return Started(len(self.events), time, node)

    def _state(self, time: float, node: str, after: dict[str, Any]) -> TraceEvent:
        values = self._values.setdefault(node, {})
        before = {field: values[field] for field in after if field in values}
        values.update(after)
        return Changed(len(self.events), time, node, before, after)

    def _note(
        self, time: float, node: str, text: str, facts: dict[str, Any]
    ) -> TraceEvent:
        return Noted(len(self.events), time, node, text, facts)

    def _fault(
        self, time: float, name: str, args: dict[str, Any], effect: dict[str, Any]
    ) -> TraceEvent:
        return Faulted(
            len(self.events), time, str(args.get("node", "")), name, args, effect
        )

    def _invoke(
        self, time: float, node: str, op: int, name: str, args: tuple[Any, ...]
    ) -> TraceEvent:
        return Invoked(len(self.events), time, node, op, name, args)

    def _return(
        self, time: float, node: str, op: int, outcome: str, value: Any
    ) -> TraceEvent:
        return Returned(len(self.events), time, node, op, outcome, value)

    def _violation(self, time: float, invariant: str, reason: str) -> TraceEvent:
        return Violated(len(self.events), time, "", invariant, reason)
