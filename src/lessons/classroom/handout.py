"""Exercise notebooks that nbgrader can release, collect and grade."""

from __future__ import annotations

import inspect
import json
import os
import re
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import patch

from lessons.classroom.attempt import assess, is_untouched
from lessons.classroom.checking import check
from lessons.classroom.excerpt import names_read, with_helpers, with_imports
from lessons.classroom.exercise import (
    BadExercise,
    Exercise,
    NoExercise,
    files,
    find,
    read,
    source_for_readers,
)
from lessons.classroom.report import CheckReport

Cell = dict[str, Any]

INTRODUCTION = """\
# Exercises: {chapter}

Write each answer in the cell below its task, and keep the name of the function or
class. Where a cell ends in `check`, running it tests your answer on random inputs, and
`check(name, attempt, hint=1)` adds the first hint. nbgrader's *Validate* button runs
only those checks. Your teacher's are hidden, and an exercise earns its points if all of
them pass. Before you submit, restart the kernel and run all cells."""
TEST = """\
# Your teacher's checks will run here. Do not delete this cell.
### BEGIN HIDDEN TESTS
from lessons.classroom.handout import grade

grade({exercise!r}, {attempt}, settings={settings!r})
### END HIDDEN TESTS"""
# Importing the function itself could replace a student's own `validate`.
PUBLIC_TEST = """
import lessons.classroom.handout

lessons.classroom.handout.validate({exercise!r}, {attempt})"""


class NoPoints(AssertionError):
    """An attempt has failed. Its message is all that the student's feedback shows."""

    def _render_traceback_(self) -> list[str]:
        """Keep IPython from printing the teacher's files and their paths."""
        return str(self).splitlines()


def handout(chapter: str, settings: str, private: Path | None = None) -> dict[str, Any]:
    """Return the teacher's version of a chapter's exercise notebook.

    It has no solutions or secrets, because nbgrader's feedback shows even the hidden
    tests. An exercise is worth as many points as its level.

    Args:
        chapter: A chapter's name without its part, such as ``"quorums"``.
        settings: The file that :func:`grade` will read, within the course.
        private: A directory with further exercises, as ``CHAPTER/NAME.py``.

    Raises:
        NoExercise: The chapter has no exercises.
        BadExercise: An exercise is invalid, or two have the same name.
    """
    public = [path for path in files() if path.parent.name == chapter]
    # The answer to "Write it yourself" is on the chapter's page.
    public = [path for path in public if not read(path).function]
    own = sorted(private.resolve().glob(f"{chapter}/[!_]*.py")) if private else []
    if not public and not own:
        raise NoExercise(f"there are no exercises for a chapter called {chapter!r}")
    if repeated := {path.stem for path in public} & {path.stem for path in own}:
        raise BadExercise(f"the book already has an exercise {chapter}/{min(repeated)}")
    exercises = {path: read(path) for path in [*public, *own]}
    cells = [_text("introduction", INTRODUCTION.format(chapter=chapter))]
    by_level = sorted(exercises, key=lambda path: exercises[path].level)
    for number, path in enumerate(by_level, start=1):
        cells += _cells(exercises[path], path, number, settings, path in own)
    kernel = {"display_name": "Python 3", "language": "python", "name": "python3"}
    return {
        "cells": [cell | {"id": f"cell-{index}"} for index, cell in enumerate(cells)],
        "metadata": {"kernelspec": kernel},
        "nbformat": 4,
        "nbformat_minor": 5,
    }


def grade(name: str, attempt: Any, settings: str) -> None:
    """Check an attempt, and raise if it fails, so that nbgrader awards no points.

    Args:
        name: The exercise, as ``CHAPTER/NAME``.
        attempt: The student's function or class.
        settings: A JSON file with the ``seed`` and the ``private`` directory, relative
            to the notebook's directory, the current one, or one above them.

    Raises:
        NoPoints: The attempt is unchanged starter code, fails a check, or could not
            be checked.
    """
    candidates = (folder / settings for folder in _enclosing_folders())
    file = next(filter(Path.is_file, candidates), None)
    if file is None:
        raise NoPoints(f"Not graded: the course's directory has no {settings}.")
    secrets = json.loads(file.read_text(encoding="utf8"))
    private = secrets["private"]
    try:
        own = Path(private, f"{name}.py")
        exercise = read(own) if private and own.is_file() else find(name)
        report = _assess_quietly(exercise, attempt, secrets["seed"])
        problem = "" if report else report.text()
    except BaseException as error:  # Including nbgrader's interrupt after a timeout.
        problem = f"The checks did not finish: {error!r}"
    if problem:
        problem = re.sub(r"(?<=seed)[ =]'?\d+'?", " (hidden)", problem)
        raise NoPoints(problem.replace(private, "private") if private else problem)


def validate(name: str, attempt: Any) -> None:
    """Run an exercise's public checks, but only under nbgrader's *Validate*.

    Args:
        name: The exercise, as ``CHAPTER/NAME``.
        attempt: The student's function or class.

    Raises:
        NoPoints: The attempt is unchanged starter code, or fails a check.
    """
    if os.environ.get("NBGRADER_EXECUTION") == "validate":
        with _silence():
            report = check(name, attempt)
        if not report:
            raise NoPoints(report.text())


@contextmanager
def _silence() -> Iterator[None]:
    # nbgrader would also give no points to a correct answer that writes to stderr.
    # Silence the streams themselves, since a log handler keeps the one it was given.
    with patch.object(sys.stdout, "write", len), patch.object(sys.stderr, "write", len):
        yield


def _enclosing_folders() -> Iterator[Path]:
    """Search first from where the kernel started, as an answer may call ``chdir``."""
    ipython = sys.modules.get("IPython")
    if ipython and (shell := ipython.get_ipython()):
        start = Path(shell.starting_dir)
        yield from (start, *start.parents)
    yield from (Path.cwd(), *Path.cwd().parents)


def _assess_quietly(exercise: Exercise, attempt: Any, seed: int) -> CheckReport:
    untouched = is_untouched(exercise.stub, attempt)
    with _silence():
        found = [] if untouched else assess(exercise, attempt, seed)
    # Feedback must reveal neither the hidden inputs nor the code of a private check.
    found = [
        replace(each, printed="", location="" if each.is_indirect else each.location)
        for each in found
    ]
    return CheckReport(exercise, found, untouched, hint="")


def starter_code(exercise: Exercise, path: Path) -> str:
    """Return an exercise's stub, preceded by what it needs from the file ``path``.

    That is the definitions which the stub refers to, and the imports of the names that
    occur in the stub, the task's code spans or the solution.

    Raises:
        BadExercise: The stub refers to the solution.
    """
    source = path.read_text(encoding="utf8")
    code, needed = with_helpers(source, exercise.stub_source())
    answer = exercise.solution.__name__
    if answer in needed:
        raise BadExercise(f"the stub of {exercise.name} would reveal its solution")
    spans = " ".join(re.findall(r"`+([^`]+)`+", exercise.task))
    needed |= set(re.findall(r"\w+", spans))
    if inspect.getmodule(exercise.solution) is inspect.getmodule(exercise.stub):
        needed |= names_read(source_for_readers(exercise.solution))
    return with_imports(source, code, needed - {answer})


def _cells(
    exercise: Exercise, path: Path, number: int, settings: str, is_private: bool
) -> list[Cell]:
    """Return the task, the student's cell and the test of one exercise."""
    points = f"{exercise.level} point{'s' * (exercise.level > 1)}"
    description = exercise.task.partition("\n")[2].strip()
    task = (
        f"## Exercise {number}: {exercise.title}\n\n"
        f"*{points}, about {exercise.minutes} minutes.*\n\n{description}"
    )
    attempt = exercise.stub.__name__
    answer = starter_code(exercise, path)
    name = f"{path.parent.name}/{path.stem}"
    test = TEST.format(exercise=name, attempt=attempt, settings=settings)
    if not is_private:  # Students do not have the file of a private exercise.
        answer += "\n\n\nfrom lessons.classroom import check\n\n"
        answer += f'check("{exercise.name}", {attempt})'
        test += PUBLIC_TEST.format(exercise=name, attempt=attempt)
    return [
        _text(f"{path.stem}-task", task),
        # Not marked as a solution, because nbgrader would erase the starter code.
        _code(answer, {}),
        _code(test, _locked(path.stem, grade=True, points=exercise.level)),
    ]


def _locked(name: str, **more: Any) -> dict[str, Any]:
    """Return the metadata of a cell that nbgrader restores before grading."""
    fields = {"grade": False, "solution": False, "task": False, "locked": True}
    return {"nbgrader": fields | {"grade_id": name, "schema_version": 3} | more}


def _text(name: str, source: str) -> Cell:
    return {"cell_type": "markdown", "metadata": _locked(name), "source": source}


def _code(source: str, metadata: Mapping[str, Any]) -> Cell:
    return {
        "cell_type": "code",
        "execution_count": None,
        "metadata": metadata,
        "outputs": [],
        "source": source,
    }
