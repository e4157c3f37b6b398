"""What a lab says about the reader's edit: its output, its effect, and lost names."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from importlib import import_module
from io import StringIO
from types import ModuleType
from typing import TYPE_CHECKING, Any

from lessons.chapters import listing_module
from lessons.classroom.blame import listing_line
from lessons.classroom.editing import is_edited, original_code
from lessons.classroom.names import name_conflicts
from lessons.classroom.stopped import UNEXPECTED
from lessons.lab.designs import chapter_of
from lessons.lab.fields import InvalidLabRequest
from lessons.lab.registry import find
from lessons.lab.run import Run
from lessons.lab.screen import Screen
from lessons.lab.simulation_run import SimulationRun
from lessons.lab.source import describe_error
from lessons.lab.stage import Stage
from lessons.lab.state import LabState
from lessons.sim import Simulation

if TYPE_CHECKING:
    from lessons.lab.lab import BaseLab

MAX_LINES = 20
MAX_CHARACTERS = 4000


class Printed(StringIO):
    """Keeps only the end of what is printed, since a loop may print for ever."""

    text = ""

    def write(self, text: str) -> int:
        self.text = (self.text + text)[-MAX_CHARACTERS:]
        return len(text)

    def lines(self) -> list[str]:
        """Return the latest lines."""
        return self.text.splitlines()[-MAX_LINES:]

    @contextmanager
    def capture(self) -> Iterator[None]:
        """Receive standard output and standard error."""
        with redirect_stdout(self), redirect_stderr(self):
            yield


def edited_listing(chapter: str) -> ModuleType | None:
    """Return the reader's version of a listing, if any. Each edit is a new module."""
    return import_module(listing_module(chapter)) if is_edited(chapter) else None


def makes_no_difference(run: Run) -> bool:
    """Return whether the book's code gives the same events and pictures as this run."""
    lab = run.lab
    if run.error:
        return False
    with Printed().capture():  # The reader has already seen this run's output.
        try:
            edited = _observe(lab, run.state)
        except (Exception, SystemExit):  # The edit fails to draw an earlier step.
            return False
        with original_code(chapter_of(lab.name)):
            try:
                return edited == _observe(find(lab.name), run.state)
            except InvalidLabRequest:  # Only the edit allows these actions.
                return False


def _observe(lab: BaseLab, state: LabState) -> list[object]:
    """Replay a state, and describe it as plain data, since an edit has new classes."""
    run = lab.open(state.until_at(min(state.until, lab.start.until)))
    times = [state.until]
    if not isinstance(run, SimulationRun) and not run.view.explains_state:
        times[:0] = [action.at for action in state.actions if action.at > run.now]
    seen: list[object] = []
    for time in times:
        run.replay_to(time)
        seen.append(Screen(run, Stage()).moment())
    sim = getattr(run, "sim", None) or getattr(run.view, "sim", None)
    if isinstance(sim, Simulation):
        seen += [(each.time, each.node, each.sentence()) for each in sim.trace.events]
    return seen


def explain(error: BaseException, chapter: str) -> dict[str, Any]:
    """Describe an exception, with ``advice`` unless the listing raised it."""
    described = describe_error(error)
    if not is_edited(chapter):
        return described
    names = name_conflicts(chapter)
    missing = sorted(names.lost.intersection(re.findall(r"'(\w+)'", str(error))))
    is_listed = bool(listing_line(error))
    if not is_listed:  # The lab may fail without naming the field.
        missing += sorted(names.renamed or names.lost)
    if names.clash:
        clash = re.sub("`(.*)`", r"“\1”", names.clash)
        described["advice"] = f"The lab cannot continue, because {clash}."
    elif missing:
        described["advice"] = (
            f"Your edit renames or removes “{missing[0]}”, but the lab or another "
            "listing seems to use it. Keep its name."
        )
    elif not is_listed:
        described["advice"] = (
            f"With your edit, the lab cannot continue, because {UNEXPECTED}."
        )
    return described
