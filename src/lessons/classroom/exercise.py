"""Find and load exercises."""

from __future__ import annotations

import inspect
import os
import re
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from random import Random
from types import ModuleType
from typing import Any

from lessons.classroom import excerpt
from lessons.classroom.listing_function import ListingFunction
from lessons.node.errors import LessonsError
from lessons.resources import data_directory

# The environment variable that overrides the directory of exercises.
FOLDER = "LESSONS_EXERCISES"
NAMES = ("LEVEL", "MINUTES", "HINTS", "stub", "solution", "BUGS", "samples")
# The inputs of this seed are known to expose every classic mistake of an exercise, so
# an attempt must pass them in addition to the random ones.
FIXED_SEED = 0

Sample = Callable[[], object]


class NoExercise(LessonsError, LookupError):
    """The exercise, or the directory of exercises, does not exist."""


class BadExercise(LessonsError, ValueError):
    """An exercise's file is incomplete or invalid. The message explains why."""


@dataclass(frozen=True)
class Exercise:
    """A programming task, with everything that is needed to check an attempt.

    ``samples(attempt, rng)`` returns the checks, which draw their inputs from the
    random generator ``rng``. A check is a function without arguments, named after the
    behaviour that it tests, that raises :class:`CheckFailed`. An exercise with fixed
    inputs omits the ``rng`` parameter. ``bugs`` maps the name of each classic mistake
    to an attempt that makes it. The task, hints and failure messages are Markdown.

    In *Write it yourself*, ``function`` is the method of the listing that an attempt
    replaces. ``subtle_bugs`` pass the checks, and are left to the search that follows.
    """

    name: str
    task: str
    level: int
    minutes: int
    hints: Sequence[str]
    stub: Any
    solution: Any
    bugs: Mapping[str, Any]
    samples: Callable[..., Iterable[Sample]]
    function: ListingFunction | None = None
    subtle_bugs: Mapping[str, Any] = field(default_factory=dict)

    @property
    def is_seeded(self) -> bool:
        """Whether the checks take a random generator."""
        return "rng" in inspect.signature(self.samples).parameters

    def checks(self, attempt: Any, rng: Random) -> Iterable[Sample]:
        """Yield the checks of an attempt, with inputs drawn from ``rng``.

        Raises:
            BadExercise: Calling a check would not run it, so any attempt would pass.
        """
        checks = self.samples(attempt, rng) if self.is_seeded else self.samples(attempt)
        for check in checks:
            if (
                inspect.isgeneratorfunction(check)
                or inspect.iscoroutinefunction(check)
                or inspect.isasyncgenfunction(check)
            ):
                raise BadExercise(
                    f"check {check.__name__} of exercise {self.name} uses yield or "
                    "async def: it must be a plain function that raises CheckFailed"
                )
            yield check

    @property
    def title(self) -> str:
        """The first line of the task."""
        return self.task.partition("\n")[0].rstrip(".")

    def stub_source(self) -> str:
        """Return the starter code."""
        return source_for_readers(self.stub)

    def solution_source(self) -> str:
        """Return the solution as code that can replace the starter code.

        It has the stub's name, and includes its imports and helpers.
        """
        if self.function:
            return self.function.source()
        module = inspect.getsource(sys.modules[self.solution.__module__])
        code, names = excerpt.with_helpers(module, source_for_readers(self.solution))
        code = excerpt.defined_as(code, self.solution.__name__, self.stub.__name__)
        return excerpt.with_imports(module, code, names)


def source_for_readers(written: Any) -> str:
    """Return a definition's source without linter and type-checker comments."""
    return excerpt.without_directives(inspect.getsource(written))


def folder() -> Path:
    """Return the directory of exercises, which ``LESSONS_EXERCISES`` can override.

    Raises:
        NoExercise: The directory does not exist.
    """
    named = os.environ.get(FOLDER)
    place = Path(named) if named else data_directory("exercises")
    if not place.is_dir():
        raise NoExercise(
            f"{place} is not a directory: set {FOLDER} to the exercises directory"
        )
    return place


def find(name: str) -> Exercise:
    """Load an exercise by its name, such as "simulation/tickets".

    Raises:
        ValueError: The name does not have the form ``chapter/exercise``.
        NoExercise: There is no such exercise.
        BadExercise: The exercise's file is invalid.
    """
    if not re.fullmatch(r"[a-z][a-z0-9_]*/[a-z][a-z0-9_]*", name):
        raise ValueError(
            f"name is {name!r}: it must be chapter and exercise, such as "
            "'simulation/tickets'"
        )
    paths = sorted(folder().glob(f"*/{name}.py"))
    if not paths:
        known = ", ".join(name_of(path) for path in files()) or "none"
        raise NoExercise(f"there is no exercise {name!r}; there are: {known}")
    return read(paths[0])


def files() -> list[Path]:
    """Return the sorted paths of all exercises."""
    return sorted(
        path for path in folder().glob("*/*/*.py") if not path.name.startswith("_")
    )


def name_of(path: Path) -> str:
    """Return the name of the exercise in a file."""
    return f"{path.parent.name}/{path.stem}"


def read(path: Path) -> Exercise:
    """Load the exercise in a file, or raise BadExercise if it is invalid."""
    module = _module(path)
    missing = [name for name in NAMES if not hasattr(module, name)]
    if missing or not module.__doc__:
        raise BadExercise(
            f"exercise {name_of(path)} lacks "
            f"{', '.join(missing) or 'its docstring, the task'}"
        )
    if module.LEVEL not in (1, 2, 3):
        raise BadExercise(
            f"LEVEL of exercise {name_of(path)} is {module.LEVEL!r}: "
            "it must be 1, 2 or 3"
        )
    if not module.HINTS or not module.BUGS:
        raise BadExercise(
            f"exercise {name_of(path)} has no HINTS or no BUGS: "
            "it needs at least one of each"
        )
    return Exercise(
        name_of(path),
        inspect.cleandoc(module.__doc__),
        module.LEVEL,
        module.MINUTES,
        tuple(module.HINTS),
        module.stub,
        module.solution,
        dict(module.BUGS),
        module.samples,
        getattr(module, "FUNCTION", None),
        dict(getattr(module, "SUBTLE_BUGS", {})),
    )


def _module(path: Path) -> ModuleType:
    """Import an exercise's file once, under a name that ``inspect`` can find."""
    name = ".".join(("exercises", *path.parts[-3:-1], path.stem))
    known = sys.modules.get(name)
    if known is not None and known.__file__ == str(path):
        return known
    spec = spec_from_file_location(name, path)
    assert spec is not None and spec.loader is not None
    module = module_from_spec(spec)
    sys.modules[name] = module
    try:
        spec.loader.exec_module(module)
    except BaseException:
        del sys.modules[name]
        raise
    return module
