"""Explain why an example could not continue after the reader edited a listing."""

from __future__ import annotations

import re
import sys
from dataclasses import replace
from importlib import import_module
from linecache import getline, getlines
from traceback import format_exception, walk_tb
from typing import Any

from lessons.chapters import is_listing
from lessons.classroom.blame import listing_line
from lessons.classroom.browser_limits import missing_features
from lessons.classroom.editing import (
    IncompleteEdit,
    UnusableEdit,
    edited_chapters,
    missing_name,
    run_listing,
)
from lessons.classroom.names import name_conflicts
from lessons.notebook.display import register
from lessons.sim import EndlessRun, Simulation
from lessons.trace import Trace
from lessons.trace.edits import edited_modules
from lessons.viz.html_helpers import escape, folded
from lessons.viz.player import Player, play

MAX_EVENTS = 3000  # A longer run takes too long to draw, and to watch.
UNEXPECTED = "it did not get the result that it relies on"


def load_ipython_extension(shell: Any) -> None:
    """Register ``%%minimal`` and the pictures. IPython calls this for ``%load_ext``."""

    def minimal(arguments: str, text: str) -> None:
        """Run a section of a chapter's minimal module, including your edits to it."""
        run_listing(arguments, text, shell.user_ns)

    shell.register_magic_function(minimal, "cell")
    register(shell)
    handle_errors(shell, in_browser=sys.platform == "emscripten")


def explain(error: BaseException) -> tuple[str, Player | None] | None:
    """Return a sentence about a cell's exception, and the run so far if there is one.

    Return None if no edit is involved, so that the plain traceback should be shown.
    """
    if isinstance(error, UnusableEdit | IncompleteEdit):
        return str(error), None
    if not edited_modules() or not isinstance(error, Exception | SystemExit):
        return None
    line = listing_line(error)
    conflicts = [name_conflicts(each) for each in edited_chapters()]
    is_lost = any(missing_name(error) in each.lost for each in conflicts)
    is_lost = is_lost or _lacks_attribute(error)
    if missing_features(error) or (not (line or is_lost) and _is_unrelated(error)):
        return None
    trace = _run_of(error)
    problem = f"{type(error).__name__}: {error}".removesuffix(": ").removesuffix(".")
    if clashes := [each.clash for each in conflicts if each.clash]:
        why, trace = clashes[0], None
    elif line:
        why = f"the edited listing raised an exception {line} ({problem})"
    elif isinstance(error, EndlessRun):
        why = f"its run had not ended after {error.trace.end:g} s of virtual time"
        trace = None
    elif is_lost:
        why = f"it uses the name `{missing_name(error)}`, which it does not find"
    elif trace is not None and (broken := trace.violation):
        why = f"its run violated {broken.invariant}: {broken.reason.removesuffix('.')}"
    else:
        why = ""
    sentence = f"With your edit, this example cannot continue, because {why}."
    if not why:
        sentence = (
            f"This example cannot continue, because {UNEXPECTED} ({problem}). "
            "Your edit may be the cause."
        )
    if trace is None or not 0 < len(trace) <= MAX_EVENTS:
        return sentence, None
    return sentence, play_until_error(trace, layout=["lanes"])


def play_until_error(trace: Trace, **view: Any) -> Player:
    """Play an unfinished run, without claiming that its invariants have held."""
    scene = play(trace, id="stopped", **view).scene
    caption = "The run up to the point at which it stopped."
    return Player(replace(scene, caption=caption, opening=True))


def handle_errors(shell: Any, in_browser: bool) -> None:
    """Make an IPython shell explain such exceptions, which still fail their cell.

    In a browser, a cell that cannot run there prints a notice, so that Run All goes on.
    """
    skipped_words: set[str] = set()

    def handle(
        shell: Any, kind: object, error: Exception, trace: object, tb_offset: Any = None
    ) -> None:
        if in_browser and (missing := missing_features(error)):
            reason = f"{missing[0]}, which Python in a browser does not have"
        elif isinstance(error, NameError) and error.name in skipped_words:
            reason = f"'{error.name}' from a cell that was skipped"
        elif explanation := explain(error):
            return _show(shell, error, *explanation)
        else:
            shell.showtraceback((kind, error, trace), tb_offset=tb_offset)
            return
        skipped_words.update(re.findall(r"\w+", shell.user_ns["_ih"][-1]))
        print(f"Skipped: this cell needs {reason}.")
        print("The chapter's page shows its output.")

    shell.set_custom_exc((Exception,), handle)


def _show(shell: Any, error: Exception, sentence: str, player: Player | None) -> None:
    display = import_module("IPython.display").display
    text = "".join(format_exception(error))
    vars(error)["_render_traceback_"] = lambda: [sentence]
    shell.showtraceback((type(error), error, error.__traceback__))
    html = folded("Traceback", f"<pre>{escape(text)}</pre>")
    display({"text/plain": text, "text/html": html}, raw=True)
    if player:
        display(player)


def _lacks_attribute(error: BaseException) -> bool:
    """Whether the listing, or the watched state of a node, lacks a needed field."""
    if not isinstance(error, AttributeError):
        return False
    modules = [base.__module__ for base in type(error.obj).__mro__]
    return any(is_listing(name) or name == "lessons.sim.state" for name in modules)


def _is_unrelated(error: BaseException) -> bool:
    """Whether a cell has a slip, or uses neither the book nor any global variable."""
    if isinstance(error, SyntaxError | NameError | ModuleNotFoundError):
        return True
    for frame, _ in walk_tb(error.__traceback__):
        if frame.f_globals.get("__name__") == "__main__":
            words = re.findall(r"\w+", "".join(getlines(frame.f_code.co_filename)))
            return {"lessons", *frame.f_globals}.isdisjoint(words)
    return False


def _run_of(error: BaseException) -> Trace | None:
    """Find the run that the innermost possible frame was working on."""
    found = []
    for frame, number in walk_tb(error.__traceback__):
        variables = frame.f_locals
        if variables is frame.f_globals:  # A cell sees the runs of other cells too.
            line = getline(frame.f_code.co_filename, number)
            found += [variables.get(name) for name in re.findall(r"\w+", line)]
        else:
            found += variables.values()
    for value in reversed([*found, getattr(error, "trace", None)]):
        trace = value.trace if isinstance(value, Simulation) else value
        if isinstance(trace, Trace) and trace.edited:
            return trace
    return None
