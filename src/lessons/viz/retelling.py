"""Captions that come from a run itself, for runs that nobody has written about."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from lessons.trace.events import (
    Changed,
    Delivered,
    Faulted,
    Fired,
    Returned,
    Started,
    TraceEvent,
    Violated,
)
from lessons.viz.alt_text import verdict_of
from lessons.viz.narration import Narrator
from lessons.viz.player_data import Mark, PlayerData
from lessons.viz.style import Style

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from lessons.trace import Trace
    from lessons.viz.draw import Scene

MAX_STEPS = 7  # The number of captions that lead up to the outcome.
MIN_CAUSES = 3  # The changes of state to caption, however many faults there are.
MAX_CAUSES = 8  # The changes of state to caption in a run without faults or results.
PEOPLE = ("alice", "bob", "carol")  # Pictures show these names with a capital.
YOUR_EDIT = "Your edit"
BOOKS_WORDING = "The picture's wording was written for the book's code."
CANNOT_DRAW = (
    "The chapter's picture cannot draw this run, so only its events are shown."
)
NOT_TO_BLAME = "If this example shows a wrong design, it fails without your edit too."


def steps(trace: Trace, style: Style, *, requests: bool = False) -> list[Mark]:
    """Caption a run's start, and its last faults, results and, if asked, requests.

    An edit often fails without any fault. The messages and timers that last changed a
    node's state then lead up to its violation.
    """
    told: list[TraceEvent] = [
        event
        for event in trace.events[1:-1]
        if isinstance(event, Returned)
        or (isinstance(event, Faulted) and (requests or not event.is_request))
    ]
    places = {event.index: event for event in told[-MAX_STEPS:]}
    if trace.edited and trace.violation:
        # Many results must not crowd out the crash that lost something.
        crashes = [e for e in trace.only(Faulted) if e.name in ("crash", "restart")]
        places |= {event.index: event for event in crashes[-1:]}
        places |= _causes(trace)[-max(MIN_CAUSES, MAX_CAUSES - len(told)) :]
    narrator = Narrator(trace.events, style, {})
    marks = [Mark(0, "The run starts.")]
    for index, event in sorted(places.items()):
        sentence = in_words(event, narrator.sentences.get(event.index, ""))
        marks.append(Mark(index, f"At {trace[index].time:.3f} s: {sentence}."))
    return marks


def actor(node: str) -> str:
    """Return a node's name as it appears in a sentence."""
    return node.title() if node in PEOPLE else node


def in_words(event: TraceEvent, told: str) -> str:
    """Give a subject to the narrator's description of an event, which may be ""."""
    words = (told or event.sentence()).replace("timer: ", "handles a timer: ")
    node = event.node
    if isinstance(event, Delivered):
        words = words.replace(f" from {event.sender}", f" from {actor(event.sender)}")
    if request := re.fullmatch(r"ask (\S+): (.+)", words):
        node = request[1]
        words = f"starts the operation “{request[2]}”"
    return f"{actor(node)} {words}".strip().removesuffix(".")


def _causes(trace: Trace) -> list[tuple[int, TraceEvent]]:
    """Return the index of each change of state, and the message or timer behind it."""
    causes: list[tuple[int, TraceEvent]] = []
    is_last = False  # Whether nothing has happened since the latest cause.
    latest: dict[str, TraceEvent] = {}  # By node, because others act during a sync.
    for event in trace.events:
        if isinstance(event, Delivered | Fired | Faulted | Started):
            latest[event.node] = event
            is_last = False
        elif isinstance(event, Changed):
            cause = latest.pop(event.node, None)
            if isinstance(cause, Delivered | Fired):
                causes.append((event.index, cause))
                is_last = True
    if is_last:  # Its change is the violation, which has a caption of its own.
        _, cause = causes.pop()
        causes.append((cause.index, cause))
    return causes


def story(traces: Iterable[Trace], style: Style) -> list[Mark]:
    """Caption the steps of each run, its violation if there is one, and its end."""
    marks = []
    for run, trace in enumerate(traces):
        # Without results, requests tell the story, unless they would crowd out faults.
        requests = not trace.only(Returned) and len(trace.only(Faulted)) <= MAX_STEPS
        told = steps(trace, style, requests=requests)
        marks += [replace(mark, run=run) for mark in told]
        if broken := trace.violation:
            text = f"{broken.invariant} is violated: {broken.reason}"
            marks.append(Mark(broken.index, text, run))
        if trace.events and not isinstance(trace[-1], Violated):
            marks.append(Mark(len(trace) - 1, "The run ends.", run))
    return marks


def retold(
    data: PlayerData, style: Style, layout: Sequence[str | Scene] | None
) -> PlayerData:
    """Describe runs of edited code, in the chapter's picture if it can draw them."""
    with suppress(Exception):  # A picture may rely on anything that the listing did.
        drawn = _narrated(replace(data, style=style, layout=layout))
        runs = drawn.document()["runs"]
        return replace(drawn, drawings=[run["scenes"] for run in runs if drawn.scenes])
    plain = _narrated(replace(data, layout=["lanes"]))
    return replace(plain, caption=f"{plain.caption} {CANNOT_DRAW}")


def _narrated(data: PlayerData) -> PlayerData:
    marks = story(data.traces, data.style)
    verdicts = []
    violation = None
    for run, (label, trace) in enumerate(data.runs.items()):
        if broken := trace.violation:
            # The last run wins, because a comparison starts with its naive design.
            violation = (run, broken.index)
        where = f"In the run “{label}”" if len(data.runs) > 1 else "In this run"
        verdicts.append(f"{where}, {verdict_of(trace).removesuffix('.')}.")
    title = YOUR_EDIT
    if violation and data.opening and len(data.runs) == 1:
        title += ", in a design that fails without it too"
    elif violation:
        verdicts.append(NOT_TO_BLAME)
    if data.scenes:
        verdicts.append(BOOKS_WORDING)
    caption = " ".join(verdicts)
    return replace(data, title=title, caption=caption, marks=marks, opens_at=violation)
