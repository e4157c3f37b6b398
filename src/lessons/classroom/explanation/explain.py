"""Choose the step or the call with which to explain a violation."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import islice
from typing import NamedTuple

from lessons.chapters import listing_module
from lessons.check import Counterexample
from lessons.check.sweeps import Case, judge
from lessons.classroom.differences import line_diff
from lessons.classroom.editing import edited_sections, original_code, versions
from lessons.classroom.explanation.calls import Call, CallRecorder, differing_calls
from lessons.classroom.explanation.replay import Replay, functions_of
from lessons.classroom.explanation.steps import Reaction, Step, differences
from lessons.classroom.explanation.values import Copier
from lessons.classroom.explanation.wording import (
    contrast,
    is_short,
    joined,
    only_timers_differ,
    quoted,
)
from lessons.trace.events import Fired
from lessons.viz import Style
from lessons.viz.narration import Narrator
from lessons.viz.retelling import actor, in_words

MAX_CANDIDATES = 30
SMALL_EDIT = 6  # Removed and added lines.
MAX_FACTS = 3
MAX_FACT = 40  # Characters.


@dataclass(frozen=True)
class Explanation:
    """One place at which the two versions act differently. It need not be a bug.

    Attributes:
        situation: A sentence about the input that both versions get.
        yours: What the reader's code does, as in "sends nothing".
        books: What the book's code does.
        event: The index of the input in the failing run, or None for a call.
        book_event: Its index in the book's run, if that run is the same up to there.
    """

    situation: str
    yours: str
    books: str
    event: int | None = None
    book_event: int | None = None

    def __str__(self) -> str:
        return f"{self.situation} Your code {self.yours}. The book's code {self.books}."


def explain_run(replay: Replay, style: Style) -> Explanation | None:
    """Describe the step that decided a failing run, or else its first difference."""
    yours, saved, books = replay.steps()
    first = _first(differences(yours, books), style)
    found = _first(differences(yours, saved), style)
    if found is None or only_timers_differ(found.yours.reaction, found.books.reaction):
        # A result may go only to the scenario's own code, whose fields are left out.
        ends = (
            [replace(s, reaction=s.returned) for s in run] for run in (yours, saved)
        )
        found = _first(differences(*ends), style) or found or first
    if found is None:
        return None
    step, _, words = found
    book_event = None
    if first and first.yours is step:
        book_event = first.books.cause.index
    situation = _situation(step, style) + _circumstances(step, replay.chapter)
    return Explanation(situation, *words, step.cause.index, book_event)


class Difference(NamedTuple):
    """The same step in two runs, and what each version does in it."""

    yours: Step
    books: Step
    words: tuple[str, str]


def _first(pairs: Iterable[tuple[Step, Step]], style: Style) -> Difference | None:
    """Return the first difference, preferring one that is not only about timers."""
    candidates = list(islice(pairs, MAX_CANDIDATES))
    preferred = [
        (yours, books)
        for yours, books in candidates
        if yours.cause.time == books.cause.time
        and not only_timers_differ(yours.reaction, books.reaction)
    ]
    for yours, books in [*preferred, *candidates]:
        if words := contrast(yours.reaction, books.reaction, style):
            return Difference(yours, books, words)
    return None


def _situation(step: Step, style: Style) -> str:
    cause = step.cause
    told = Narrator((), Style(), {}).describe(cause)
    if not isinstance(cause, Fired):  # A timer's name leads to the code that runs.
        with suppress(Exception):  # The chapter's wording may not suit an edit.
            told = Narrator((), style, {}).describe(cause)
    return f"At {cause.time:.3f} s, {in_words(cause, told)}."


def _circumstances(step: Step, chapter: str) -> str:
    """Give the values of the fields that the changed lines mention.

    A message's label may omit the very field whose test the reader has removed.
    """
    changed = re.findall(r"(?m)^[-+].*", line_diff(*versions(chapter)))
    if len(changed) > SMALL_EDIT:
        return ""
    mentioned = re.findall(r"(self)?\.(\w+)", "\n".join(changed))
    message = Copier().copy(getattr(step.cause, "message", None))
    sources = {
        "the message": ("", dict(getattr(message, "items", ()))),
        actor(step.node): ("self", step.reaction.before),
    }
    clauses = []
    for subject, (owner, values) in sources.items():
        facts = [
            f"`{name}` = {quoted(value)}"
            for name, value in values.items()
            if (owner, name) in mentioned
            and name not in ("disk", "name")
            and len(quoted(value)) <= MAX_FACT
        ]
        clauses += [f"{subject} has {joined(facts[:MAX_FACTS])}"] if facts else []
    return f" At that moment, {joined(clauses, ', and ')}." if clauses else ""


def explain_input(
    chapter: str, trial: Case | Counterexample, original: Case | Counterexample
) -> Explanation | None:
    """Describe a call to which the two versions give different results.

    Args:
        chapter: The chapter, as ``part/chapter``.
        trial: The check that the edit fails.
        original: The same check, as the unedited chapter declares it.
    """
    module = listing_module(chapter)
    functions = dict(functions_of(sys.modules[module], module)).keys()
    edited = functions & set(edited_sections(chapter))
    for names in filter(None, (edited, functions)):
        mine, other = (CallRecorder(module, names) for _ in range(2))
        yours = mine.record(lambda: _run(trial))
        with original_code(chapter):
            books = other.record(lambda: _run(original))
        for call, rival in islice(differing_calls(yours, books), MAX_CANDIDATES):
            both = [call.reaction, rival.reaction]
            if call.reaction.results != rival.reaction.results:  # That says enough.
                both = [Reaction({}, {}, results=each.results) for each in both]
            if words := contrast(both[0], both[1], Style()):
                return Explanation(_called(call), *words)
    return None


def _run(trial: Case | Counterexample) -> object:
    return judge(trial) if isinstance(trial, Case) else trial.verdict(trial.correct)


def _called(call: Call) -> str:
    arguments = {k: v for k, v in call.arguments.items() if k != "cls"}
    if call.name.endswith(".__init__"):
        arguments.pop("self", None)
    shown = [f"`{k}` = {quoted(v)}" for k, v in arguments.items() if is_short(v)]
    given = f" with {joined(shown)}" if shown else ""
    return f"In this check, `{call.name}` is called{given}."
