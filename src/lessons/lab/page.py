"""The stored form of a lab, which a page shows until Python has started."""

from __future__ import annotations

import sys
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from lessons.lab.commands import Command, do
from lessons.lab.screen import difference
from lessons.lab.session import Data, Session
from lessons.lab.stage import WIDTHS
from lessons.viz.draw.render import to_svg
from lessons.viz.html_helpers import STILL_NOTE, escape, image, script_data

if TYPE_CHECKING:
    from lessons.lab.lab import BaseLab

RECORDING_TICK = 0.125  # Real seconds between the frames of a recording.


def document(lab: BaseLab) -> dict[str, Any]:
    """Return a lab's declaration, and recordings of its start for each layout."""
    recordings = _packed([_record(lab, width) for width in WIDTHS])
    return {**lab.form(), "recordings": recordings, "tick": RECORDING_TICK}


def _record(lab: BaseLab, width: int) -> list[dict[str, Any]]:
    session = Session(lab, width)
    frames = [session.changes()]
    end = session.run.now + lab.loop
    while session.run.now < end and session.display()["rate"]:
        session.tick(RECORDING_TICK)
        frames.append(session.changes())
    return frames


def openings(lab: BaseLab) -> dict[str, Any]:
    """Return each challenge's first frame, as a difference from that of free play."""
    layouts: list[list[dict[str, Any]]] = [[] for _ in WIDTHS]
    session = Session(lab)
    for number in range(len(lab.challenges) + 1):
        if number:
            session.choose(number)
        for width, frames in zip(WIDTHS, layouts, strict=True):
            session.perform(do("resize", width=width))
            frames.append(session.display())
    return _packed([[difference(first, it) for it in rest] for first, *rest in layouts])


def answers(lab: BaseLab) -> list[dict[str, Any]]:
    """Return the command of each button in the bar, and recordings of its effect.

    The first frame is a difference from that of free play. The others follow a
    ``RECORDING_TICK`` apart.
    """
    if lab.first_press is None or Session(lab).runs_edit:
        return []  # Not cached, because the reader may undo the edit.
    return _answers(lab, round(lab.first_press / RECORDING_TICK))


@lru_cache(maxsize=4)
def _answers(lab: BaseLab, ticks: int) -> list[dict[str, Any]]:
    recorded = []
    for control in Session(lab).display()["bar"]:
        if control["type"] == "button" and (command := control.get("command")):
            layouts = [_answer(Session(lab, width), command, ticks) for width in WIDTHS]
            recorded.append({"command": command, **_packed(layouts)})
    return recorded


def _packed(layouts: list[list[dict[str, Any]]]) -> dict[str, Any]:
    """Name the frames of each width, and omit what they share with the wide ones."""
    wide, *others = layouts
    medium, narrow = (list(map(_overrides, wide, frames)) for frames in others)
    return {"wide": wide, "medium": medium, "narrow": narrow}


def _overrides(base: object, value: object) -> object:
    """Return the entries that differ from ``base``, or a list of the whole value."""
    if isinstance(base, dict) and isinstance(value, dict) and [*base] == [*value]:
        return {k: _overrides(base[k], v) for k, v in value.items() if base[k] != v}
    return [value]


def _answer(session: Session, command: Data, ticks: int) -> list[dict[str, Any]]:
    session.changes()
    session.perform(command)
    frames = [session.changes()]
    for _ in range(ticks):
        session.tick(RECORDING_TICK)
        frames.append(session.changes())
    return frames


def text(lab: BaseLab) -> str:
    """Describe a lab's first picture and its challenges."""
    session = Session(lab)
    picture = ". ".join(session.run.frame(session.stage).describe())
    tasks = (f"{n}. {each.task}" for n, each in enumerate(lab.challenges, start=1))
    return "\n".join([lab.title, lab.caption, "", picture, *tasks])


def html(lab: BaseLab) -> str:
    """Return a still image and the challenges, which lab.js replaces by the lab."""
    session = Session(lab)
    caption = lab.caption
    for step in lab.still:
        if isinstance(step, Command):
            session.perform(step)
        else:
            session.tick(step)
        caption = session.display()["story"]["text"]
    drawn = to_svg(session.run.frame(session.stage))
    title = lab.title if lab.title.endswith((".", "?", "!")) else f"{lab.title}."
    still = image(drawn.encode(), "image/svg+xml", f"{title} {caption}")
    tasks = "".join(f"<li>{escape(each.task)}</li>" for each in lab.challenges)
    stored = document(lab)
    if sys.platform != "emscripten":  # There, Python is already running.
        stored["openings"] = openings(lab)
        if recorded := answers(lab):
            stored["answers"] = recorded
    classes = "lesson-lab is-small" if lab.small else "lesson-lab"
    return (
        f'<div class="{classes}" data-lab="{escape(lab.name)}" id="{lab.id}">\n'
        '<figure class="ll-still mathjax_ignore">'
        f"{still}{tasks and f'<ol>{tasks}</ol>'}"
        f"{STILL_NOTE}<figcaption>{escape(caption)}</figcaption></figure>\n"
        f"{script_data(stored)}\n</div>"
    )
