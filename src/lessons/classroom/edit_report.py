"""*Test my edit*: search for a run that shows why an edited line was needed."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, redirect_stdout, suppress
from dataclasses import dataclass, field
from functools import partial
from math import inf
from typing import Any, get_args

from lessons.chapters import ASSEMBLY, chapters, full_name, listing_module
from lessons.check import Counterexample
from lessons.check.sweeps import Case, judge
from lessons.classroom.differences import short_diff
from lessons.classroom.edit_search import (
    NOT_REPEATABLE,
    Outcome,
    Problem,
    Search,
    untested,
)
from lessons.classroom.editing import edited_sections, original_code, versions
from lessons.classroom.explanation.explain import (
    Explanation,
    explain_input,
    explain_run,
)
from lessons.classroom.explanation.player import (
    BOOKS,
    YOURS,
    play_both,
    play_stall,
    step_number,
)
from lessons.classroom.printed import Printed, printed_html, printed_text
from lessons.classroom.report import Displayable
from lessons.classroom.show import framed, highlight
from lessons.classroom.stopped import MAX_EVENTS, play_until_error
from lessons.node.plain_data import counted
from lessons.trace import Trace
from lessons.viz import Player, Style
from lessons.viz.draw import Scene
from lessons.viz.html_helpers import escape, folded
from lessons.viz.markdown_html import code

PROGRESS_SECONDS = 0.2
MAX_OPEN_DIFF = 12  # Lines. A longer diff is folded.
NO_EDIT = (
    "No listing has been edited. Change a line of any listing above and run that "
    "listing, then run this cell again."
)


@dataclass(frozen=True, repr=False)
class EditReport(Displayable):
    """The result of :func:`check_edit`. It is truthy if its outcome is "passed".

    Attributes:
        outcome: "violated" if a safety property was violated, "raised" if the listing
            caused an error, "stalled" if something had not happened by the end of a
            run, "untested" if the checks do not fit the edit, "passed" if no failure
            was found, or "unedited".
        sentences: The result in words, followed by any remarks.
        name: The name of the property that failed or of the exception, or "".
        runs: The number of runs without a failure.
        failing_run: The failing run, if there is one to watch.
        traceback: The traceback of an exception, or "".
        diff: The changes from the book's listing (-) to the reader's (+), or "".
        explanation: Where the two versions act differently in that run, if known.
        statements: The sentences that state the properties, by their names.
        printed: The last lines that the failing run printed. They are shown unless the
            explained step has printed something itself.
    """

    outcome: Outcome
    sentences: Sequence[str]
    name: str = ""
    runs: int = 0
    failing_run: Player | None = None
    traceback: str = ""
    diff: str = ""
    explanation: Explanation | None = None
    statements: Mapping[str, str] = field(default_factory=dict)
    printed: str = ""

    def __bool__(self) -> bool:
        return self.outcome == "passed"

    def __repr__(self) -> str:
        return self.text()

    def text(self) -> str:
        """Return the result and the remarks as plain text."""
        result, *remarks = self.sentences
        why = [str(self.explanation)] if self.explanation else []
        printed = printed_text(*self._printed())
        return "\n".join([result, *self._promise(), *why, *printed, *remarks])

    def _promise(self) -> list[str]:
        statement = self.statements.get(self.name)
        is_new = statement and statement not in self.sentences[0]
        return [f"The property says: “{statement}”"] if is_new else []

    def _printed(self) -> tuple[str, str]:
        if (why := self.explanation) and why.printed:
            return "this call" if why.event is None else "this step", why.printed
        return "the failing run", self.printed

    def player(self) -> Player | None:
        """Return the failing run, if there is one to watch."""
        return self.failing_run

    def body(self) -> str:
        """Return the result, the remarks and any traceback as HTML."""
        css = "broken" if self.outcome in ("violated", "raised") else "open"
        result, *remarks = map(code, self.sentences)
        parts = [f'<p class="lesson-verdict {css}">{result}</p>']
        parts += [f"<p>{code(each)}</p>" for each in self._promise()]
        if self.diff:
            wrap = framed if self.diff.count("\n") < MAX_OPEN_DIFF else folded
            legend = "The change: − the book's code; + your code"
            parts.append(wrap(legend, highlight(self.diff, "diff")))
        if why := self.explanation:
            number = step_number(self.failing_run)
            link = (
                f'<button type="button" class="lesson-to-flag">step {number}</button>'
            )
            where = f" in {link} of the run below" if number else ""
            parts.append(
                f"<p>The two versions act differently{where}. {code(why.situation)}</p>"
                f"<ul><li><b>{YOURS}</b> {code(why.yours)}.</li>"
                f"<li><b>{BOOKS}</b> {code(why.books)}.</li></ul>"
            )
        parts.append(printed_html(*self._printed()))
        if self.outcome == "passed":  # Its first remark names the properties.
            rules = (
                code(f"`{name}`: {text}") for name, text in self.statements.items()
            )
            listed = "".join(f"<li>{rule}</li>" for rule in rules)
            summary = f"<summary>{remarks.pop(0)}</summary>"
            parts.append(f"<details>{summary}<ul>{listed}</ul></details>")
        parts += [f"<p>{remark}</p>" for remark in remarks]
        if self.traceback:
            parts.append(folded("Traceback", f"<pre>{escape(self.traceback)}</pre>"))
        attributes = (
            f'class="lesson-report mathjax_ignore" data-outcome="{self.outcome}"'
        )
        return f"<div {attributes}>{''.join(parts)}</div>"


def check_edit(
    chapter: str,
    *,
    effort: int = 1,
    style: Style | None = None,
    layout: Sequence[str | Scene] = ("lanes",),
    views: Mapping[str, Mapping[str, Any]] | None = None,
) -> EditReport:
    """Search for a run or an input on which the reader's edited listing fails.

    This tries the cases that expose the chapter's wrong designs, and then the sweeps in
    its ``LISTING_SWEEPS``. It shrinks the first violation of a safety property, or
    else a stall, and looks for a step at which the book's code acts differently in that
    case. The same edit gives the same result, unless it reads the real clock or uses
    the module ``random`` instead of its node's generator.

    >>> check_edit("raft").outcome
    'unedited'

    Args:
        chapter: The chapter's name, such as "raft".
        effort: Multiplies the number of random runs. The default takes about ten
            seconds in a browser.
        style: How the player shows nodes and messages.
        layout: The panels of the player, as for ``lessons.viz.play``.
        views: Another ``style`` and ``layout`` for some sweeps, by their names.

    Raises:
        ValueError: ``chapter`` is not a chapter with a minimal module, or ``effort`` is
            not a positive integer.
    """
    name = full_name(chapter)
    if name is None or name not in chapters() or listing_module(name) == ASSEMBLY:
        raise ValueError(
            f"chapter is {chapter!r}: it must have a minimal module, as 'raft' does"
        )
    if not isinstance(effort, int) or effort < 1:
        raise ValueError(f"effort is {effort!r}: it must be a positive integer")
    if not edited_sections(name):
        return EditReport("unedited", [NO_EDIT])
    with _progress() as tell:
        search = Search(name, effort, tell)
        search.run()
        return _report(
            search, {"": {"style": style, "layout": layout}, **(views or {})}
        )


def _report(search: Search, views: Mapping[str, Mapping[str, Any]]) -> EditReport:
    problem = _main_problem(search)
    if problem is None:
        known = search.statements()
        checked = {name: known[name] for name in search.properties if name in known}
        sentences = list(_no_failure(search))
        return EditReport("passed", sentences, runs=search.passed, statements=checked)
    if problem.outcome == "stalled":
        problem = search.shortest_stall(problem)
    view = views.get(problem.sweep, views[""])
    with redirect_stdout(Printed()):  # Even a picture may call the reader's code.
        book, why, printed = _compared(search, problem, view.get("style") or Style())
        player = _player(problem, book, why, view)
    return EditReport(
        problem.outcome,
        [problem.sentence, *_remarks(search, problem)],
        problem.name,
        search.passed,
        player,
        problem.traceback,
        short_diff(*versions(search.chapter)),
        why,
        search.statements(problem) if problem.outcome == "violated" else {},
        printed,
    )


def _player(
    problem: Problem,
    book: Trace | None,
    why: Explanation | None,
    view: Mapping[str, Any],
) -> Player | None:
    if not problem.trace:
        return None
    if problem.outcome == "stalled":
        return play_stall(problem.trace, book, why, problem.sentence, **view)
    if problem.events > MAX_EVENTS:
        return None
    if problem.outcome == "raised":
        return play_until_error(problem.trace, **view)
    is_playable = book and len(book) <= 2 * MAX_EVENTS
    return play_both(problem.trace, book if is_playable else None, why, **view)


def _compared(
    search: Search, problem: Problem, style: Style
) -> tuple[Trace | None, Explanation | None, str]:
    """Return the book's run of a case, where the edit differs, and what it prints."""
    book = why = None
    printed = problem.printed
    if problem.outcome in ("raised", "untested") or NOT_REPEATABLE in problem.sentence:
        return book, why, printed
    search.tell("Comparing your code with the book's")
    replay = problem.replay
    # An edit can do anything in a replay, and the verdict stands without one.
    with suppress(Exception, SystemExit):
        if replay and replay.is_faithful() and not replay.books.finding:
            printed = replay.yours.printed
            book = replay.books.trace
            why = explain_run(replay, style) or explain_input(
                search.chapter, partial(replay.switched, inf), replay.on_book
            )
        elif problem.trial and not problem.case and (ours := search.original(problem)):

            def on_book() -> None:
                with original_code(search.chapter):
                    _run(ours)

            why = explain_input(search.chapter, partial(_run, problem.trial), on_book)
    return book, why, printed


def _run(trial: Case | Counterexample) -> object:
    return judge(trial) if isinstance(trial, Case) else trial.verdict(trial.correct)


def _main_problem(search: Search) -> Problem | None:
    """Choose the most serious problem, or return None if the edit has passed."""
    # A script may depend on our timing, so a safe edit can stop it from fitting.
    problems = [
        each
        for each in search.problems
        if each.outcome != "untested" or each.sweep or not search.passed
    ]
    if problems:
        return min(problems, key=lambda each: get_args(Outcome).index(each.outcome))
    if not search.passed:
        return untested("none of this chapter's checks runs the listing")
    if search.unreached:
        return untested(f"none of the chapter's checks calls `{min(search.unreached)}`")
    return None


def _edits(search: Search) -> str:
    return ", ".join(f"`{name}`" for name in edited_sections(search.chapter))


def _remarks(search: Search, problem: Problem) -> Iterator[str]:
    if problem.outcome == "untested":
        if search.passed and not search.problems:
            yield f"The rest of the listing passed {counted(search.passed, 'run')}."
        yield "This does not mean that the edit is wrong, or that it is right."
        return
    if problem.outcome == "stalled":
        yield (
            "No run broke a safety property. Your version may be stuck, or only slower "
            "than this check expects."
        )
    if problem.origin:
        yield f"Found by {problem.origin}, with your version of {_edits(search)}."


def _no_failure(search: Search) -> Iterator[str]:
    runs = counted(search.passed, "run")
    yield f"No failure was found in {runs} with your version of {_edits(search)}."
    yield f"Properties checked: {', '.join(search.properties)}."
    if search.problems:
        omitted = counted(len(search.problems), "run")
        yield f"Left out: {omitted} whose script does not fit your edit."
    yield "This is no proof, because a rarer run may still fail."
    # This must come last: edit-test.js replaces it with a button.
    yield f"To search longer, pass `effort={5 * search.effort}` to `check_edit`."


@contextmanager
def _progress() -> Iterator[Callable[[str], None]]:
    """Provide a function that shows one line of progress, and erase it afterwards."""
    stream = sys.stdout  # The search discards everything else that is printed.
    due = 0.0

    def show(text: str) -> None:
        print(f"\r{text:<50}", end="", file=stream, flush=True)

    def tell(text: str) -> None:
        nonlocal due
        if time.monotonic() >= due or not text.startswith("Run"):
            show(text)
            due = time.monotonic() + PROGRESS_SECONDS

    yield tell
    show("")
