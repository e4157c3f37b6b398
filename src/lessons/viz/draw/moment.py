"""The state of a recorded run after one event, as a scene's function sees it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from lessons.node import UnknownNode
from lessons.trace.events import (
    Changed,
    Delivered,
    Dropped,
    Faulted,
    Invoked,
    Returned,
    Sent,
    Started,
    TraceEvent,
    Violated,
)
from lessons.trace.history import Operation

if TYPE_CHECKING:
    from lessons.trace import Trace

#: What to do about a picture that reads a field which the run did not record.
NEEDS_OBSERVER = (
    "A chapter's view draws the fields that its observer records, so add the nodes "
    "with the class that its examples use, such as Raft's WatchedServer. For any other "
    "run, write trace.play() without the view, or list the field in `watched`"
)
_STATUS_AFTER = {"down": "down", "up": "up", "pause": "paused", "resume": "up"}


@dataclass(frozen=True)
class NodeState:
    """One node at one moment. Its watched fields are available as attributes.

    A node that has not started yet has the values that it will start with, and a node
    that is down has its last values.

    Attributes:
        name: The node's name.
        kind: The name of its class.
        liveness: "not started", "up", "paused" or "down". Only "down" means a crash.
            The nodes that start in a run's first instant are up from its first event.
        fields: Its watched fields by name.
    """

    name: str
    kind: str
    liveness: str
    fields: Mapping[str, Any]

    @property
    def up(self) -> bool:
        """Whether the node's process exists, even if it is paused."""
        return self.liveness in ("up", "paused")

    def __getattr__(self, field: str) -> Any:
        fields = self.__dict__.get("fields", {})
        if field in fields:
            return fields[field]
        raise AttributeError(
            f"{field!r} is not a watched field of {self.__dict__.get('name')}; "
            f"it has {', '.join(fields) or 'none'}. {NEEDS_OBSERVER}"
        )


class Moment:
    """The state of a run after one event. ``moment["n1"]`` is the node named n1.

    A scene is drawn again only if something that it has read changes. Scenes that read
    ``time``, ``event`` or ``events`` are therefore slower: they run for every event.

    Args:
        trace: The run.
        events: Its events, if the run continues and this list grows with it.
    """

    def __init__(self, trace: Trace, events: list[TraceEvent] | None = None) -> None:
        self._events = trace.events if events is None else events
        self._trace = trace
        self._index = -1
        self._nodes = _initial_nodes(trace)
        self._cuts: set[tuple[str, str]] = set()
        self._messages: dict[int, Sent] = {}
        self._operations: dict[int, Operation] = {}
        self._violations: tuple[Violated, ...] = ()
        self._changes: list[Changed] = []
        self._read = {"nodes"}

    @classmethod
    def at(cls, trace: Trace, time: float) -> Moment:
        """Return the state after all events up to ``time``, in seconds."""
        moment = cls(trace)
        for event in trace.events:
            if event.time > time:
                break
            moment.advance(event)
        return moment

    def __getitem__(self, name: str) -> NodeState:
        if name not in self._nodes:
            raise UnknownNode(name, list(self._nodes))
        return self._nodes[name]

    @property
    def nodes(self) -> dict[str, NodeState]:
        """All nodes by name, in the order in which they were added."""
        return dict(self._nodes)

    @property
    def servers(self) -> list[NodeState]:
        """The nodes that are not clients."""
        return [n for n in self._nodes.values() if n.name not in self._trace.clients]

    @property
    def clients(self) -> list[NodeState]:
        """The nodes that are clients."""
        return [n for n in self._nodes.values() if n.name in self._trace.clients]

    @property
    def event(self) -> TraceEvent:
        """The event that has just happened."""
        self._read.add("event")
        return self._events[self._index]

    @property
    def events(self) -> tuple[TraceEvent, ...]:
        """All events so far."""
        return tuple(self._events[: self.event.index + 1])

    @property
    def changes(self) -> tuple[Changed, ...]:
        """The changes of watched fields so far. Reading them causes no redrawing."""
        return tuple(self._changes)

    @property
    def time(self) -> float:
        """The simulated time in seconds."""
        return self.event.time

    @property
    def messages(self) -> list[Sent]:
        """The messages in flight, each with its ``node``, ``to`` and ``message``."""
        self._read.add("messages")
        return list(self._messages.values())

    @property
    def operations(self) -> list[Operation]:
        """The client operations so far. ``returned`` is None for those in progress."""
        self._read.add("operations")
        return list(self._operations.values())

    def last_operation(self, client: str) -> Operation | None:
        """Return the client's latest operation, finished or not, if it has one."""
        return next(
            (op for op in reversed(self.operations) if op.client == client), None
        )

    @property
    def violation(self) -> Violated | None:
        """The first violation of an invariant, once it has happened."""
        return self._violations[0] if self._violations else None

    def violates(self, *invariants: str) -> bool:
        """Return whether one of the invariants with these names has been violated."""
        return any(each.invariant in invariants for each in self._violations)

    @property
    def cuts(self) -> frozenset[tuple[str, str]]:
        """The (sender, receiver) pairs whose link is cut."""
        return frozenset(self._cuts)

    def connected(self, first: str, second: str) -> bool:
        """Return whether the link between two nodes works in both directions."""
        return not {(first, second), (second, first)} & self._cuts

    def replay(self) -> Iterator[int]:
        """Advance through the run, and yield the index of each event worth drawing."""
        for event in self._events:
            if self.advance(event):
                self.forget_reads()
                yield event.index

    def advance(self, event: TraceEvent) -> bool:
        """Apply the next event, and return whether the scene must be drawn again."""
        self._index = event.index
        aspect = self._apply(event)
        return event.index == 0 or aspect in self._read or "event" in self._read

    def forget_reads(self) -> None:
        """Start a new record of what the scene reads, before it is drawn."""
        self._read = {"nodes"}

    @property
    def status(self) -> tuple[tuple[str, str], ...]:
        """The name and liveness of each node that is not up."""
        nodes = self._nodes.values()
        return tuple((n.name, n.liveness) for n in nodes if n.liveness != "up")

    def _apply(self, event: TraceEvent) -> str:
        """Update the state, and return which aspect of it has changed."""
        match event:
            case Sent():
                self._messages[event.index] = event
                return "messages"
            case Delivered() | Dropped():
                self._messages.pop(event.sent, None)
                return "messages"
            case Invoked(node=client, op=op, name=name, args=args, time=time):
                self._operations[op] = Operation(client, op, name, args, time)
                return "operations"
            case Returned(op=op, time=time, outcome=outcome, value=value):
                started = self._operations[op]
                self._operations[op] = replace(
                    started, returned=time, outcome=outcome, value=value
                )
                return "operations"
            case Started():
                self._update(event.node, liveness="up")
            case Changed():
                self._changes.append(event)
                self._update(
                    event.node, fields={**self[event.node].fields, **event.after}
                )
            case Faulted():
                for effect, liveness in _STATUS_AFTER.items():
                    for name in event.effect.get(effect, ()):
                        self._update(name, liveness=liveness)
                self._cuts.update(map(tuple, event.effect.get("cut", ())))
                self._cuts.difference_update(map(tuple, event.effect.get("heal", ())))
            case Violated():
                self._violations += (event,)
            case _:
                return ""
        return "nodes"

    def _update(self, name: str, **changes: Any) -> None:
        self._nodes[name] = replace(self._nodes[name], **changes)


def _initial_nodes(trace: Trace) -> dict[str, NodeState]:
    """Give each node the first value of each field, so scenes need no special case."""
    fields = {name: dict.fromkeys(trace.watched.get(name, ())) for name in trace.nodes}
    for event in reversed(trace.only(Changed)):
        fields[event.node].update(event.after)
    # Nodes that start together have an event each, but none of them is late.
    first = {e.node for e in trace.only(Started) if e.time == trace[0].time}
    return {
        name: NodeState(
            name, kind, "up" if name in first else "not started", fields[name]
        )
        for name, kind in trace.nodes.items()
    }
