"""Check an attempt at an exercise, including the search of *Write it yourself*."""

from __future__ import annotations

from dataclasses import replace
from inspect import iscoroutinefunction
from random import SystemRandom
from typing import Any

from lessons.classroom.attempt import Outcome, assess, is_untouched
from lessons.classroom.edit_report import EditReport
from lessons.classroom.editing import original_code
from lessons.classroom.exercise import Exercise, find
from lessons.classroom.listing_function import ListingFunction
from lessons.classroom.report import CheckReport
from lessons.classroom.suggested_edits import check_substitute
from lessons.viz import Player


class FunctionReport(CheckReport):
    """The result of *Write it yourself*. It is true if the search passed too.

    Attributes:
        search: The report of *Test my edit*, or None if an example has failed.
    """

    def __init__(
        self, exercise: Exercise, found: list[Outcome], untouched: bool, hint: str
    ) -> None:
        super().__init__(exercise, found, untouched, hint)
        self.edited = ()  # The reader's edits of the listing were set aside.
        self.search: EditReport | None = None

    def __bool__(self) -> bool:
        return self.search is not None and self.search.outcome == "passed"

    def headline(self) -> str:
        """Return a one-line summary."""
        name = self.exercise.stub.__name__
        if not self.attempted:
            return f"{name}: not written yet"
        if self.search is None:
            return f"{name} fails a plain example"
        if self.search.outcome == "untested":
            return f"{name} passes the examples, but the search could not test it"
        return f"{name} passes the examples{' and' if self else ', but not'} the search"

    def text(self) -> str:
        """Return the results of the examples and of the search as plain text."""
        search = "" if self.search is None else f"\n{self.search.text()}"
        return super().text() + search

    def body(self) -> str:
        """Return the results of the examples and of the search as HTML."""
        search = "" if self.search is None else self.search.body()
        return (
            f'<div class="lesson-written mathjax_ignore">{super().body()}{search}</div>'
        )

    def player(self) -> Player | None:
        """Return the run that failed in the search, if there is one."""
        return None if self.search is None else self.search.player()


def check(
    name: str, attempt: Any, hint: int = 0, seed: int | None = None
) -> CheckReport:
    """Run the checks of an exercise on an attempt.

    An attempt that raises an exception fails the check. The unchanged starter code is
    reported as "not attempted yet". If an answer to *Write it yourself* passes, it then
    takes the place of the book's function in the search of :func:`check_edit`.

    Args:
        name: The chapter and the exercise, such as ``"simulation/tickets"``.
        attempt: The reader's function or class.
        hint: The number of a hint to include in the report, or 0 for none.
        seed: The seed of the inputs. By default, every call draws new inputs, and a
            failing report names their seed. An attempt must also pass fixed inputs,
            which expose the classic mistakes.

    Raises:
        ValueError: The exercise has no such hint.
        NoExercise: There is no such exercise.
    """
    exercise = find(name)
    total = len(exercise.hints)
    if not 0 <= hint <= total:
        valid = f"1 to {total}" if total > 1 else "1 (there is only one hint)"
        raise ValueError(f"hint is {hint!r}: it must be {valid}, or 0 for none")
    notes = [f"Hint {hint} of {total}: {exercise.hints[hint - 1]}"] if hint else []
    if is_untouched(exercise.stub, attempt):
        kind = FunctionReport if exercise.function else CheckReport
        return kind(exercise, [], True, "".join(notes))
    if seed is None:
        seed = SystemRandom().randrange(10_000)
    if exercise.function:
        found = _examples(name, exercise.function, attempt, seed)
    else:
        found = assess(exercise, attempt, seed)
    if exercise.is_seeded and any(outcome.failure for outcome in found):
        notes.insert(0, f"To repeat these inputs, pass `seed={seed}` to `check`.")
    if not exercise.function:
        return CheckReport(exercise, found, False, "\n\n".join(notes))
    report = FunctionReport(exercise, found, False, "\n\n".join(notes))
    if report.first_failure is None:
        with exercise.function.replaced_by(attempt):
            search = check_substitute(exercise.function.chapter)
        report.search = replace(search, diff="")  # It would give the solution away.
    return report


def _examples(
    name: str, function: ListingFunction, attempt: Any, seed: int
) -> list[Outcome]:
    """Try a function in the book's own classes, whatever the reader has edited."""
    with original_code(function.chapter), function.adapted(attempt) as adapted:
        found = assess(find(name), adapted, seed)
    is_async = iscoroutinefunction(attempt)
    # A plain function may well return a coroutine, so it gets a chance.
    is_suspect = is_async or any(outcome.failure for outcome in found)
    if is_async != function.is_async and is_suspect:
        keyword = "async def" if function.is_async else "def"
        advice = f"its callers need it to begin with `{keyword} {function.name}`"
        return [Outcome("the function keeps its signature", advice)]
    return found
