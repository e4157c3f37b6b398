"""The exceptions that running a simulation can raise."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from types import MethodType
from typing import Any

from lessons.node import LessonsError, Task
from lessons.node.runtime import TimerHandle
from lessons.trace import Trace

#: How Python's errors, and ours, name a coroutine that was used as a value.
STRAY_COROUTINE = re.compile(r"(?<![<\w])coroutine\b")
AWAIT_HINT = ". Did you forget `await`?"


class EndlessRun(LessonsError):
    """A run reached its event limit.

    Attributes:
        trace: The trace of the run so far.
        busiest: A description of the most frequent recent events.
    """

    def __init__(self, trace: Trace, limit: int, busiest: str) -> None:
        self.trace = trace
        self.busiest = busiest
        super().__init__(
            f"the run was stopped after {limit:,} events at {trace.end:g} s. Nodes "
            "with repeating timers never finish: pass until=... to run(), or a higher "
            f"limit=... to Simulation. The most frequent recent events: {busiest}"
        )


class RunIsOver(LessonsError):
    """A simulation cannot continue because an invariant has been violated.

    Attributes:
        trace: The trace of the run, ending with the violation.
    """

    def __init__(self, trace: Trace) -> None:
        self.trace = trace
        broken = trace.violation
        name = broken.invariant if broken else "an invariant"
        super().__init__(
            f"this run ended at {trace.end:g} s, when {name} was violated: create a "
            "new Simulation"
        )


def suggest_await(error: Exception) -> None:
    """Extend the message of an error that a coroutine caused in place of its result."""
    match error:
        case TypeError(args=[str(text)]) | AttributeError(args=[str(text)]):
            if STRAY_COROUTINE.search(text):
                error.args = (text.removesuffix(AWAIT_HINT) + AWAIT_HINT,)


def busiest(log: Sequence[Any]) -> str:
    """Describe the most frequent sources of events at the end of an event log."""
    return ", ".join(
        f"{n} x {what}" for what, n in Counter(_sources(log[-5000:])).most_common(3)
    )


def _sources(log: Sequence[Any]) -> Iterator[str]:
    """Yield a description of each send and timer in an event log."""
    for receive, sender, message in zip(log, log[1:], log[2:], strict=False):
        if isinstance(receive, MethodType):
            yield f"{type(message).__name__} from {sender}"
        elif isinstance(receive, Task | TimerHandle):
            yield f"timer {receive.name} of {receive.host.name}"
