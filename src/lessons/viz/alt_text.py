"""Text descriptions of a run, for alt text and terminals."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING

from lessons.node.plain_data import counted
from lessons.trace.events import Delivered, Dropped, Faulted, Sent

if TYPE_CHECKING:
    from lessons.trace import Trace


def verdict_of(trace: Trace) -> str:
    """Describe the run's invariant violation, or say that there was none."""
    broken = trace.violation
    if broken is not None:
        return f"{broken.invariant} is broken at {broken.time:.3f} s: {broken.reason}"
    names = ", ".join(rule.name for rule in trace.invariants if not rule.unchecked)
    unchecked = [
        f"{rule.name} was not checked, because {rule.unchecked}"
        for rule in trace.invariants
        if rule.unchecked
    ]
    if unchecked:
        return "; ".join([*unchecked, f"{names} held"] if names else unchecked)
    return f"every invariant held ({names})" if names else "no invariants were checked"


def alt_text(trace: Trace) -> str:
    """Return the alt text for the space-time diagram of a run."""
    kinds = Counter(type(event) for event in trace.events)
    sent = counted(kinds[Sent], "message")
    faults = "; ".join(
        f"{event.sentence()} at {event.time:.3f} s" for event in _faults(trace)[:5]
    )
    more = len(_faults(trace)) - 5
    parts = [
        (
            f"Space-time diagram of {counted(len(trace.events), 'event')} in "
            f"{trace.end:.3f} s"
        ),
        f"{counted(len(trace.nodes), 'node')}: {listed(list(trace.nodes))}",
        f"{sent} sent, {kinds[Delivered]} received, {kinds[Dropped]} dropped",
        faults + (f"; and {counted(more, 'more fault')}" if more > 0 else ""),
        verdict_of(trace),
    ]
    return ". ".join(part[0].upper() + part[1:] for part in parts if part) + "."


def _faults(trace: Trace) -> list[Faulted]:
    return [
        event
        for event in trace.events
        if isinstance(event, Faulted) and not event.is_request
    ]


def listed(names: Sequence[str], most: int = 8) -> str:
    """Join names with commas, abbreviating a list longer than ``most``."""
    if len(names) <= most:
        return ", ".join(names)
    return f"{', '.join(names[: most - 1])} and {len(names) - most + 1} more"


def cut_in_the_middle(lines: Sequence[str], most: int) -> list[str]:
    """Shorten a text to ``most`` lines by omitting its middle."""
    if len(lines) <= most:
        return list(lines)
    head = most // 2
    tail = most - head - 1
    left_out = len(lines) - head - tail
    return [
        *lines[:head],
        f"... {left_out:,} lines omitted ...",
        *lines[len(lines) - tail :],
    ]
