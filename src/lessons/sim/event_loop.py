"""The event loop: a priority queue of events in virtual time, and a log of the run.

An event is a tuple ``(time, number, action, ...)``, and the queue (``agenda``) is a
heap of them. Sequence numbers break ties between equal times, which makes the order
deterministic. The loop pops the earliest event, advances the clock to its time and
calls its action. An action may return a follow-up event, such as the next wake-up of a
task, because a combined push and pop is faster than two heap operations.

The log is the raw material of the trace. It is one flat list in which each event takes
as many items as it needs, which avoids allocating a container per event and keeps
garbage collection cheap. ``lessons.trace.decode`` converts it to event objects on
demand.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from heapq import heapify, heappop, heappush, heappushpop
from itertools import count, repeat
from math import inf
from typing import Any

from lessons.node.errors import DiskFailed
from lessons.sim.errors import suggest_await

Entry = tuple[Any, ...]
# An event's action, which may return a follow-up event.
EventAction = Callable[[Entry], Entry | None]

# Indexes into an event. The action is followed by its subject, or by a sender and a
# message.
TIME, NUMBER, ACTION, SUBJECT = range(4)
SENDER = SUBJECT
MESSAGE = SUBJECT + 1

_LAST = 2**62  # events numbered from here on run last at their time


class Halt(Exception):
    """Raised by an action to stop the run when an invariant is violated."""


class Kernel:
    """The virtual time (in seconds), the event queue and the log of one run."""

    __slots__ = ("agenda", "log", "now", "numbers")

    def __init__(self) -> None:
        self.now = 0.0
        self.agenda: list[Entry] = []
        self.log: list[Any] = []
        self.numbers: Iterator[int] = count(1)

    def schedule(self, time: float, action: EventAction, *payload: Any) -> int:
        """Schedule ``action(event)`` at ``time`` and return the event's number."""
        number = next(self.numbers)
        heappush(self.agenda, (float(time), number, action, *payload))
        return number

    def schedule_last(self, time: float, action: EventAction, *payload: Any) -> None:
        """Schedule ``action(event)`` after all ordinary events at ``time``."""
        heappush(
            self.agenda, (float(time), _LAST + next(self.numbers), action, *payload)
        )

    def withdraw(self, unwanted: Callable[[Entry], bool]) -> list[Entry]:
        """Remove the matching events from the queue and return them in order."""
        removed = sorted(filter(unwanted, self.agenda))
        self.agenda[:] = [event for event in self.agenda if not unwanted(event)]
        heapify(self.agenda)
        return removed

    def run(self, until: float, limit: int) -> bool:
        """Run at most ``limit`` events, up to and including time ``until``.

        If an action raises an exception, the remaining events stay in the queue.

        Returns:
            False if the limit was reached first. Otherwise True, and the clock is at
            ``until``, or at the last event if ``until`` is infinite.
        """
        agenda = self.agenda
        # The sentinel sorts before events at infinity, which must never run.
        end = (
            until,
            inf if until < inf else 0,
            None,
        )
        event: Entry = heappushpop(agenda, end)
        try:
            for _ in repeat(None, limit):
                if event is end:
                    break
                self.now = event[TIME]
                following = event[ACTION](event)
                event = (
                    heappop(agenda)
                    if following is None
                    else heappushpop(agenda, following)
                )
        except Exception as error:
            annotate_error(error, _host(event))
            raise
        finally:
            if event is not end and end in agenda:
                agenda.remove(end)
                heapify(agenda)
        if event is not end:
            heappush(agenda, event)
        elif until < inf:
            self.now = float(until)
        return event is end

    def step(self) -> bool:
        """Run the next event. Return False if there is none."""
        if not self.agenda or self.agenda[0][0] == inf:
            return False
        event = heappop(self.agenda)
        self.now = event[TIME]
        try:
            self.perform(event)
        except Exception as error:
            annotate_error(error, _host(event))
            raise
        return True

    def perform(self, event: Entry) -> None:
        """Run an event that is not in the queue."""
        following = event[ACTION](event)
        if following is not None:
            heappush(self.agenda, following)


def is_scheduled_last(event: Entry) -> bool:
    """Return whether an event was scheduled by ``schedule_last``."""
    return bool(_LAST <= event[NUMBER] < inf)


def annotate_error(error: Exception, host: Any) -> None:
    """Add a note to an exception that names the node on which it was raised."""
    suggest_await(error)
    if host is not None and not isinstance(error, Halt):
        error.add_note(f"(in an event of node {host.name})")
        if isinstance(error, DiskFailed):
            error.node = host.name


def _host(event: Entry) -> Any:
    """Return the owner of an event's action, or of the task or timer it resumes."""
    return getattr(event[ACTION], "__self__", None) or getattr(event[-1], "host", None)
