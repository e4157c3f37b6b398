"""Explain a failed run as text, and replay any run on a page."""

from __future__ import annotations

import re
import sysconfig
from bisect import bisect_right
from importlib.resources import files
from pathlib import Path
from textwrap import indent
from types import ModuleType

import lessons
from lessons.check.sweeps.case import name_of
from lessons.check.sweeps.verdict import judge
from lessons.projects.model import Trial
from lessons.projects.observe import prefix, with_events
from lessons.projects.progress import QuietRun
from lessons.projects.project import Pictures, Project, Scenario, summary
from lessons.projects.runner import Failure
from lessons.trace import InvariantInfo, Trace, Violated
from lessons.viz import Player, play
from lessons.viz.bundle import script
from lessons.viz.draw import Content, Moment, Scene
from lessons.viz.html_helpers import STILL_NOTE, escape

MAX_EVENTS_PLAYED = 30_000
#: A frame of a traceback, with its lines of source code.
FRAME = re.compile(r'^  File "(.*)", line .*\n(?:    .*\n)*', re.MULTILINE)
PAGE_STYLE = """
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
main { max-width: 72rem; margin: auto; padding: 0 1rem; }
figure { margin: 0; }
figure * { scroll-margin-top: 100vh; } /* Keeps the report in view. */
img { max-width: 100%; }
h1 { font-size: 1.4rem; }
h2 { font-size: 1.1rem; }
pre { font-size: 0.875rem; white-space: pre-wrap; overflow-wrap: anywhere; }
"""


def situation(failure: Failure) -> str:
    """Return the description of what happens in the run."""
    if isinstance(failure.source, Scenario):
        return summary(failure.source.build)
    if isinstance(failure.source, Trial):
        return summary(failure.source.model)
    if isinstance(failure.source, QuietRun):
        return summary(failure.source.situation, paragraph=1)
    return summary(failure.source, paragraph=1)


def report(failure: Failure, stage: int, secret_seed: bool = False) -> str:
    """Return the rule, the violation, the scenario and the command that repeats it.

    With ``secret_seed``, a random run has no such command.
    """
    if failure.traceback:
        lines = ["Exception:", indent(student_frames(failure.traceback), "  ")]
    else:
        label = "Property: " if failure.case else "Rule:     "
        lines = [
            f"{label} {failure.name}. {failure.statement}",
            f"Violation: {indent(failure.reason, ' ' * 11).lstrip()}",
        ]
    if failure.name == "SystemExit":
        lines.append("Remove the call of exit(). To stop a run, raise an exception.")
    if failure.case:
        options = f"--stage {stage} --seed {failure.case.seed}"
    elif isinstance(failure.source, Trial):
        options = f"--stage {stage} --sequence {failure.source.number}"
    elif isinstance(failure.source, QuietRun):
        options = f"--rule {name_of(failure.source.situation)}"
        if loss := failure.source.loss:
            options += f" --lose {' '.join(map(str, loss))}"
            lines.append(
                f"Fault:     One {loss.kind} from {loss.sender} to {loss.to} is lost. "
                "Without that loss, the run passes."
            )
    else:
        rule = name_of(failure.source)
        options = f"--rule {rule}"
        if rule != failure.name:
            lines.append(f"Testing:   {rule}. {summary(failure.source)}")
    lines.append(f"Scenario:  {situation(failure)}")
    if failure.case and failure.story:
        lines.append("Steps:     This much of the scenario is enough to fail:")
    lines += [f"{number:>9}. {line}" for number, line in enumerate(failure.story, 1)]
    lines += [" " * 11 + line for line in failure.evidence]
    if not (failure.case and secret_seed):
        lines.append(f"Repeat:    lessons project check {options}")
    if not failure.repeatable:
        lines.append(
            "This seed did not fail a second time. Keep no state in global variables "
            "or class attributes, and draw random numbers only from self.rng."
        )
    return "\n".join(lines)


def student_frames(traceback: str) -> str:
    """Remove the frames of the book's own code and of the standard library."""
    others = (Path(lessons.__file__).parent, Path(sysconfig.get_path("stdlib")))

    def keep(frame: re.Match[str]) -> str:
        is_other = any(map(Path(frame[1]).is_relative_to, others))
        return "" if is_other or frame[1].startswith("<frozen ") else frame[0]

    shortened = FRAME.sub(keep, traceback).rstrip()
    if FRAME.search(shortened):
        return shortened
    return shortened.replace("Traceback (most recent call last):\n", "")


def page(
    failure: Failure, project: Project, stage: int, secret_seed: bool = False
) -> str | None:
    """Return a self-contained page that replays a run, or None if it cannot be played.

    A run cannot be played if it never started or is too long. With ``secret_seed``,
    the page does not contain the seed.
    """
    player = failure_player(failure, project)
    if player is None:
        return None
    text = report(failure, stage, secret_seed)
    return _document(project.heading(stage), text, player)


def passing_page(project: Project, stage: int, solution: ModuleType, seed: int) -> str:
    """Return a self-contained page that replays a random run which has passed."""
    player = passing_player(project, stage, solution, seed)
    text = (
        f"This run passed. For another: lessons project check --stage {stage} "
        f"--seed {seed + 1} --watch"
    )
    return _document(project.heading(stage), text, player)


def failure_player(failure: Failure, project: Project) -> Player | None:
    """Return the player of a failed run, unless it never started or is too long."""
    if failure.trace is None or not 0 < len(failure.trace) <= MAX_EVENTS_PLAYED:
        return None
    trace = _ending_in_violation(failure, failure.trace)
    # A project's picture relies on the types of the messages.
    pictures = None if failure.name == "MatchingTypes" else project.pictures
    return _player(trace, pictures, "failure", "failing run", situation(failure))


def passing_player(
    project: Project, stage: int, solution: ModuleType, seed: int
) -> Player:
    """Repeat a random run that has passed, and return its player."""
    scenario = project.stages[stage - 1].scenario(seed)
    drawn = project.revealing(solution) if project.revealing else solution
    result = judge(scenario.case(seed, drawn))
    if result.finding is not None:  # Recording more has changed the run.
        result = judge(scenario.case(seed, solution))
    trace = result.trace
    caption = summary(scenario.build)
    if len(trace) > MAX_EVENTS_PLAYED:
        caption += f" Only the first {MAX_EVENTS_PLAYED:,} events are shown."
        trace = prefix(trace, MAX_EVENTS_PLAYED)
    id = f"stage-{stage}-seed-{seed}"
    return _player(trace, project.pictures, id, "passing run", caption)


def _player(
    trace: Trace, pictures: Pictures | None, id: str, label: str, caption: str
) -> Player:
    has_fields = any(trace.watched.values())
    panels = ["lanes", "table", "events"] if has_fields else ["lanes", "events"]
    scenes = [_scene(pictures, trace)] if pictures else []
    return play(
        {label: trace},
        id=id,
        title=f"The {label}",
        caption=caption,
        layout=[*scenes, *panels],
        at_end=trace.violation is not None,
    )


def _document(title: str, text: str, player: Player) -> str:
    """Return a page with a text and a player."""
    title = escape(title)
    styles = (files("lessons.viz") / "static/player.css").read_text(encoding="utf-8")
    return (
        '<!doctype html>\n<html lang="en"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"<title>{title}</title><style>{styles}{PAGE_STYLE}</style>"
        f"<main><h1>{title}</h1><pre>{escape(text)}</pre>"
        "<noscript><p><b>To play this run, allow its scripts. In JupyterLab, press "
        "<i>Trust HTML</i> above.</b></p></noscript>"
        f"{player.html().replace(STILL_NOTE, '')}</main>"
        f"<script>{script('player.js')}</script></html>\n"
    )


def _scene(pictures: Pictures, trace: Trace) -> Scene:
    drawn = dict(pictures(trace))
    events = list(drawn)

    def draw(moment: Moment) -> Content:
        return drawn[events[bisect_right(events, moment.event.index) - 1]]

    return Scene(draw)


def _ending_in_violation(failure: Failure, trace: Trace) -> Trace:
    """Append the failure to the trace, so that the player shows it as its verdict."""
    name = failure.name
    first_line = failure.reason.partition("\n")[0]
    if failure.traceback:
        name = "NoExceptions"
        first_line = f"{failure.name}: {first_line}"
    violated = Violated(len(trace), trace.end, "", name, first_line)
    return with_events(
        trace, [*trace, violated], InvariantInfo(name, failure.statement, "")
    )
