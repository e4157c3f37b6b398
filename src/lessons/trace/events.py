"""The events of a run, as one immutable class per kind of event."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from lessons.node import render


@dataclass(frozen=True, slots=True)
class TraceEvent:
    """The base class of all events.

    Attributes:
        index: The position of the event in the trace.
        time: Virtual time in seconds since the start of the run.
        node: The node where the event happened, or "" if it does not belong to a single
            node (a network partition, for example).
    """

    index: int
    time: float
    node: str

    def sentence(self) -> str:
        """Describe the event for the transcript, without its time and node."""
        raise NotImplementedError


@dataclass(frozen=True, slots=True)
class Started(TraceEvent):
    """A node started, either at the beginning of the run or after a restart."""

    def sentence(self) -> str:
        return "starts"


@dataclass(frozen=True, slots=True)
class Sent(TraceEvent):
    """A node sent a message.

    Attributes:
        to: The receiver.
        message: The message.
        arrives: The time of its first delivery in virtual seconds, or None if it was
            lost. For a message that is still in flight, the scheduled time.
        answers: For a reply, the index of the request's ``Sent`` event; otherwise None.
    """

    to: str
    message: Any
    arrives: float | None
    answers: int | None

    def sentence(self) -> str:
        return f"sends #{self.index} {render(self.message)} to {self.to}"


@dataclass(frozen=True, slots=True)
class Delivered(TraceEvent):
    """A node received a message.

    Attributes:
        sender: The node that sent the message.
        message: The message.
        sent: The index of the corresponding ``Sent`` event.
        copy: Whether this is a duplicate of a message that was already delivered.
    """

    sender: str
    message: Any
    sent: int
    copy: bool

    def sentence(self) -> str:
        again = " again" if self.copy else ""
        return f"receives #{self.sent} {render(self.message)} from {self.sender}{again}"


@dataclass(frozen=True, slots=True)
class Dropped(TraceEvent):
    """A message, or one copy of it, was lost on its way to ``node``.

    Attributes:
        sender: The node that sent the message.
        message: The message.
        sent: The index of the corresponding ``Sent`` event.
        reason: The cause of the loss, such as "partition".
    """

    sender: str
    message: Any
    sent: int
    reason: str

    def sentence(self) -> str:
        return (
            f"never gets #{self.sent} {render(self.message)} from {self.sender}: "
            f"{self.reason}"
        )


@dataclass(frozen=True, slots=True)
class Fired(TraceEvent):
    """A timer fired, or a sleeping task woke up.

    Attributes:
        name: The name of the timer or task.
    """

    name: str

    def sentence(self) -> str:
        return f"timer {self.name}"


@dataclass(frozen=True, slots=True)
class Changed(TraceEvent):
    """One or more of a node's watched fields changed.

    Attributes:
        before: The previous values by field name. A field is absent the first time it
            is recorded after the node starts.
        after: The new values by field name.
    """

    before: Mapping[str, Any]
    after: Mapping[str, Any]

    def sentence(self) -> str:
        return ", ".join(self._change(field) for field in self.after)

    def _change(self, field: str) -> str:
        new = render(self.after[field])
        return (
            f"{field}: {render(self.before[field])} -> {new}"
            if field in self.before
            else f"{field} = {new}"
        )


@dataclass(frozen=True, slots=True)
class Noted(TraceEvent):
    """A node added a note to the trace.

    Attributes:
        text: The text of the note.
        facts: Named values attached to the note.
    """

    text: str
    facts: Mapping[str, Any]

    def sentence(self) -> str:
        facts = ", ".join(
            f"{name}={render(value)}" for name, value in self.facts.items()
        )
        return f"notes: {self.text} ({facts})" if facts else f"notes: {self.text}"


@dataclass(frozen=True, slots=True)
class Faulted(TraceEvent):
    """The simulator injected or repaired a fault, or issued a scripted request.

    Attributes:
        name: The name of the action, such as "crash".
        args: The arguments of the action.
        effect: The resulting changes. The optional keys are ``down``, ``up``, ``pause``
            and ``resume`` (lists of nodes), ``cut`` and ``heal`` (lists of directed
            links), ``writes`` (how many unsynced writes a crash kept, lost and tore),
            and ``missed`` (the link on which a drop or delay caught no message).
    """

    name: str
    args: Mapping[str, Any]
    effect: Mapping[str, Any]

    @property
    def is_request(self) -> bool:
        """Whether this is a scripted client request, which is scheduled like a
        fault.
        """
        return self.name == "ask"

    def sentence(self) -> str:
        args = ", ".join(f"{name}={render(value)}" for name, value in self.args.items())
        if "missed" in self.effect:
            return f"no effect: {self.name}({args}), as that message is not in flight"
        writes = self.effect.get("writes", {})
        counts = ", ".join(f"{n} {result}" for result, n in writes.items())
        kind = "request" if self.is_request else "fault"
        return f"{kind}: {self.name}({args})" + (
            f", unsynced writes: {counts}" if counts else ""
        )


@dataclass(frozen=True, slots=True)
class Invoked(TraceEvent):
    """A client invoked an operation.

    Attributes:
        op: The operation's number, which is unique within the run.
        name: The name of the operation, such as "write".
        args: Its arguments.
    """

    op: int
    name: str
    args: tuple[Any, ...]

    def sentence(self) -> str:
        return (
            f"invokes {self.name}({', '.join(map(render, self.args))}) as operation "
            f"{self.op}"
        )


@dataclass(frozen=True, slots=True)
class Returned(TraceEvent):
    """A client's operation completed.

    Attributes:
        op: The operation's number, as in its ``Invoked`` event.
        outcome: "ok", "fail" or "unknown". See ``Operation``.
        value: The value that the operation returned, if any.
    """

    op: int
    outcome: str
    value: Any

    def sentence(self) -> str:
        value = "" if self.value is None else f": {render(self.value)}"
        return f"returns from operation {self.op}, {self.outcome}{value}"


@dataclass(frozen=True, slots=True)
class Violated(TraceEvent):
    """An invariant was violated. This is always the last event of its run.

    Attributes:
        invariant: The name of the invariant.
        reason: A description of the violation.
    """

    invariant: str
    reason: str

    def sentence(self) -> str:
        return f"INVARIANT {self.invariant} is broken: {self.reason}"
