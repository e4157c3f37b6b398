"""Play a failing run with its decisive step, and the same case on the book's code."""

from __future__ import annotations

from copy import copy
from dataclasses import replace
from typing import Any

from lessons.classroom.explanation.explain import Explanation
from lessons.classroom.explanation.values import translated
from lessons.trace import Trace
from lessons.trace.events import Changed, Delivered, Fired, Started, Violated
from lessons.viz import Mark, Player, play
from lessons.viz.alt_text import verdict_of
from lessons.viz.retelling import NOT_TO_BLAME

YOURS = "Your code"
BOOKS = "The book's code"


def play_both(
    failing: Trace, book: Trace | None, why: Explanation | None, **view: Any
) -> Player:
    """Return a player that opens at the violation. ``view`` is passed to ``play``."""
    runs = {YOURS: failing}
    if book is not None:
        # The chapter's picture recognises the classes of the edited listing.
        runs[BOOKS] = copy(book)
        runs[BOOKS].events = translated(book.events)
    scene = play(runs, id="your-edit", **view).scene
    marks = list(scene.marks)
    places = (why.event, why.book_event) if why else ()
    for run, (trace, event) in enumerate(zip(scene.traces, places, strict=False)):
        if why and event is not None:
            shown = _result_of(trace, event)
            marks = [m for m in marks if m.run != run or m.event not in (event, shown)]
            marks.append(Mark(shown, _caption(why), run))
    caption = scene.caption.replace(f" {NOT_TO_BLAME}", "")
    if book is not None and failing.violation:
        # The trace does not know about a check of the whole run that has passed.
        held = (
            f"{BOOKS} does not violate {failing.violation.invariant} in the same case."
        )
        caption = caption.replace(f"In the run “{BOOKS}”, {verdict_of(book)}.", held)
    return Player(replace(scene, caption=caption, marks=marks))


def step_number(player: Player | None, why: Explanation) -> int | None:
    """Return the number under which a player shows the explained step, if it does."""
    captions = {m.event: m.text for m in player.scene.marks_of(0)} if player else {}
    numbered = enumerate(captions.values(), 1)
    return next((number for number, text in numbered if text == _caption(why)), None)


def _caption(why: Explanation) -> str:
    return str(why).replace("`", "")


def _result_of(trace: Trace, cause: int) -> int:
    """Return the event at which the picture shows a step's effect, or else its cause.

    An effect that is itself the violation is left to the caption that names it.
    """
    for event, following in zip(
        trace.events[cause + 1 :], trace.events[cause + 2 :], strict=False
    ):
        if event.node != trace[cause].node:
            continue
        if isinstance(event, Changed) and not isinstance(following, Violated):
            return event.index
        if isinstance(event, Delivered | Fired | Started):
            break
    return cause
