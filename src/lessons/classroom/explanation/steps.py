"""Record how each node reacts to each of its inputs.

A trace is not enough for this, because it omits the disk and the unwatched fields.
"""

from __future__ import annotations

import sys
from collections import defaultdict, deque
from collections.abc import Callable, Container, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from dis import opname
from itertools import count
from types import FrameType
from typing import Any

from lessons.classroom.explanation.values import Copier
from lessons.classroom.printed import Printed
from lessons.node import render
from lessons.sim.event_loop import ACTION, NUMBER, TIME
from lessons.sim.machine import Machine
from lessons.sim.process import Process
from lessons.trace.decode import Decoder
from lessons.trace.events import (
    Delivered,
    Faulted,
    Fired,
    Returned,
    Sent,
    Started,
    TraceEvent,
)

MAX_COPIED = 40_000  # Values, after which a recording ends if it has enough steps.
MIN_STEPS = 80
UNSYNCED = "leaves a write to its disk unsynced"
SYNCED = "syncs its disk"
EARLY = "sends before the sync has finished"
Tracer = Callable[[FrameType, str, Any], Any]


@contextmanager
def tracing(tracer: Tracer) -> Iterator[None]:
    """Install a function with ``sys.settrace``, and afterwards the previous one."""
    previous = sys.gettrace()
    sys.settrace(tracer)
    try:
        yield
    finally:
        sys.settrace(previous)


def has_returned(frame: FrameType) -> bool:
    """Tell a return from a yield or an exception, which a tracer also sees as one."""
    return opname[frame.f_code.co_code[frame.f_lasti]].startswith("RETURN")


@dataclass(frozen=True)
class Send:
    """A receiver, a comparable copy of the message, and the message itself."""

    to: str
    content: Any
    message: Any = field(compare=False)


@dataclass
class Reaction:
    """What some code did in one step or call. The order of its sends is ignored.

    Attributes:
        before: The variables beforehand, by name.
        after: The variables afterwards.
        sends: The messages.
        results: The values that it returned.
        disk: Whether and when a step synced the disk, in words.
        operations: A call's operations on a disk, in order.
        timers: The timers that it set, in words.
    """

    before: dict[str, Any] = field(compare=False)
    after: dict[str, Any]
    sends: list[Send] = field(default_factory=list)
    results: list[Any] = field(default_factory=list)
    disk: list[str] = field(default_factory=list)
    operations: list[str] = field(default_factory=list)
    timers: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Step:
    """A node's reaction to its ``cause``, of which ``input`` is a comparable form."""

    node: str
    cause: TraceEvent
    input: object
    reaction: Reaction
    returned: Reaction  # Only the results of the edited functions that ended in it.
    printed: str


class RecordingFull(Exception):
    """Ends a run whose remaining steps would take too long to record."""


class Recorder:
    """Collects the ``steps`` of a run, if it is called after each of them.

    Args:
        functions: The names of the edited functions.
        skipped: The numbers, from 0, of the steps to leave out.
    """

    def __init__(self, functions: Container[str], skipped: Container[int] = ()) -> None:
        self.functions = functions
        self.skipped = skipped
        self.numbers = count()
        self.returned: list[Any] = []
        self.printed = Printed()
        self.copier = Copier()
        self.copy = self.copier.copy
        self.copy_result = Copier().copy  # Not counted, as its step may be skipped.
        self.steps: list[Step] = []
        self.decoder = Decoder()
        self.variables: dict[str, dict[str, Any]] = {}
        self.writes: dict[str, int] = defaultdict(int)
        self.scheduled: set[int] = set()

    def __call__(self, machine: Machine) -> None:
        """Record the step that a machine has just taken."""
        events = self.decoder.follow(machine.world.kernel.log)
        printed = self.printed.take()
        returned = Reaction({}, {}, results=self.returned)
        self.returned = []
        if next(self.numbers) in self.skipped:
            return
        if self.copier.copied > MAX_COPIED and len(self.steps) >= MIN_STEPS:
            raise RecordingFull
        own = [event for event in events if event.node == machine.name]
        causes = [each for each in own if isinstance(each, Delivered | Fired | Started)]
        if not causes or machine.process is None:
            return
        cause: TraceEvent = causes[-1]
        after = dict(self.copy(machine.process.node).items)
        after["disk"] = self.copy(machine.disk)
        before = {} if isinstance(cause, Started) else self.variables.get(machine.name)
        self.variables[machine.name] = after
        reaction = Reaction(before or {}, after)
        self._add_events(reaction, own[own.index(cause) :])
        self._add_disk(reaction, machine.process)
        self._add_scheduled(reaction, machine.process)
        given: object = type(cause)  # The reader may have renamed a timer's callback.
        if isinstance(cause, Delivered):
            given = (cause.sender, self.copy(cause.message))
        match self.decoder.events[cause.index - 1]:
            case Faulted(name="ask", args={"client": machine.name}) as request:
                cause = request
        self.steps.append(Step(machine.name, cause, given, reaction, returned, printed))

    def follow(self, frame: FrameType, event: str, value: Any) -> Tracer | None:
        """Note the results of the edited functions. Pass this to ``tracing``."""
        if frame.f_code.co_qualname not in self.functions:
            return None
        frame.f_trace_lines = False
        if event == "return" and has_returned(frame):
            self.returned.append(self.copy_result(value))
        return self.follow

    def _add_events(self, reaction: Reaction, events: Iterable[TraceEvent]) -> None:
        for event in events:
            match event:
                case Sent(to=to, message=message):
                    reaction.sends.append(Send(to, self.copy(message), message))
                case Returned(outcome="ok"):
                    reaction.results.append(self.copy(event.value))
                case Returned():
                    reaction.results.append(event.outcome)

    def _add_disk(self, reaction: Reaction, process: Process) -> None:
        disk = process.machine.disk
        if disk.needs_sync:
            reaction.disk.append(UNSYNCED)
        elif disk.writes > self.writes[process.name]:
            reaction.disk.append(SYNCED)
            reaction.disk += [EARLY] if process.lag and reaction.sends else []
        if not disk.needs_sync:
            self.writes[process.name] = disk.writes

    def _add_scheduled(self, reaction: Reaction, process: Process) -> None:
        """Add the new timers, and the messages that are waiting for a sync."""
        kernel = process.machine.world.kernel
        for entry in kernel.agenda:
            is_own = getattr(entry[ACTION], "__self__", None) is process
            if not is_own or entry[NUMBER] in self.scheduled:
                continue
            self.scheduled.add(entry[NUMBER])
            if entry[ACTION] == process.awake:
                reaction.timers.append(f"sets a timer for {entry[TIME]:.3f} s")
            else:
                *_, port, message, _ = entry
                to = port.__self__.name
                reaction.sends.append(Send(to, self.copy(message), message))
        reaction.timers.sort()
        reaction.sends.sort(key=lambda send: (send.to, render(send.content)))


def differences(
    yours: Iterable[Step], books: Iterable[Step]
) -> Iterable[tuple[Step, Step]]:
    """Yield the steps that differ, for as long as their node gets the same inputs."""
    waiting: dict[str, deque[Step]] = defaultdict(deque)
    for step in books:
        waiting[step.node].append(step)
    for step in yours:
        others = waiting[step.node]
        if not others or others[0].input != step.input:
            others.clear()
        elif (other := others.popleft()).reaction != step.reaction:
            yield step, other
