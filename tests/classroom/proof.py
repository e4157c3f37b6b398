"""Test an exercise: its checks accept the solution and reject wrong attempts."""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from random import Random
from typing import Any
from unittest.mock import ANY

from lessons.classroom.attempt import outcomes
from lessons.classroom.exercise import FIXED_SEED, Exercise
from lessons.node import Node

MIN_WORDS = 4  # In a failure message that a reader can act on.
SEEDS = (FIXED_SEED, 1, 2)


def problems(exercise: Exercise, seeds: tuple[int, ...] = SEEDS) -> list[str]:
    """Check the stub, the solution and the classic mistakes of any exercise."""
    found = list(_of_the_stub(exercise))
    for seed in seeds if exercise.is_seeded else seeds[:1]:
        where = f" with seed {seed}" if exercise.is_seeded else ""
        found += [
            f"the solution fails{where}: {outcome.claim}: {outcome.failure}"
            for outcome in outcomes(exercise, exercise.solution, seed)
            if outcome.failure
        ]
        for name, bug in exercise.bugs.items():
            reason = _first_failure(exercise, bug, seed)
            if reason is None:
                found.append(f"the mistake {name!r} is not caught{where}")
            elif len(reason.split()) < MIN_WORDS:
                found.append(f"the mistake {name!r} gets no useful message: {reason!r}")
    return found


def problems_of_rigour(exercise: Exercise) -> list[str]:
    """Check that inputs are random, shortcuts fail, and feedback is complete."""
    if not exercise.is_seeded:
        return ["the checks have fixed inputs: write samples(attempt, rng)"]
    found = []
    if not _draws_from_generator(exercise):
        found.append("the checks never draw from rng")
    for name, shortcut in _shortcuts(exercise):
        if _first_failure(exercise, shortcut, SEEDS[1]) is None:
            found.append(f"{name} passes every check")
    for name, bug in exercise.bugs.items():
        reason = _first_failure(exercise, bug, SEEDS[0])
        if reason is not None and not reason.startswith("- Input: "):
            found.append(
                f"the feedback on {name!r} lacks input, expected and actual result "
                f"(raise CheckFailed): {reason!r}"
            )
    return found


def _of_the_stub(exercise: Exercise) -> Iterator[str]:
    found = outcomes(exercise, exercise.stub)
    if not found:
        yield "there are no checks"
    elif all(outcome.failure is None for outcome in found):
        yield "the stub passes every check"


def _first_failure(exercise: Exercise, attempt: Any, seed: int) -> str | None:
    """Return the message of the first failing check, without running the others."""
    try:
        for check in exercise.checks(attempt, Random(seed)):
            check()
    except AssertionError as error:
        return str(error)
    except Exception as error:
        return f"your code raised {error!r}"
    return None


def _draws_from_generator(exercise: Exercise) -> bool:
    rng = Random(0)
    initial = rng.getstate()
    for check in exercise.checks(exercise.solution, rng):
        check()
        if rng.getstate() != initial:
            return True
    return False


def _shortcuts(exercise: Exercise) -> Iterator[tuple[str, Any]]:
    """Yield attempts that do none of the work."""
    stub = exercise.stub
    yield "an answer that equals everything", _always_equal(stub)
    if isinstance(stub, type):
        yield "an empty subclass of the stub", type("Empty", (stub,), {})
        yield "an empty subclass of the stub's base", type("Empty", stub.__bases__, {})
    elif inspect.signature(stub).parameters:
        yield "a table of the sample answers", _table_of_answers(exercise)


def _always_equal(stub: Any) -> Any:
    """Make a function, or a class with methods, whose results equal everything."""
    if isinstance(stub, type):
        methods = {
            name: _always_equal(method)
            for name, method in vars(stub).items()
            if inspect.isfunction(method) and not name.startswith("__")
        }
        return type("AlwaysEqual", (stub,), methods)

    async def coroutine(*args: Any, **kwargs: Any) -> Any:
        return ANY

    return coroutine if inspect.iscoroutinefunction(stub) else lambda *_, **__: ANY


def _table_of_answers(exercise: Exercise) -> Any:
    """Make a function that is correct only for the inputs of the first seed."""
    # Keep the inputs alive: a function's repr has its address, which could be reused.
    known: dict[str, object] = {}

    def key(args: Any, kwargs: Any) -> str:
        # A node's text has only its name, whereas its state is part of the input.
        return repr(([vars(a) if isinstance(a, Node) else a for a in args], kwargs))

    def record(*args: Any, **kwargs: Any) -> Any:
        known[key(args, kwargs)] = args, kwargs
        return exercise.solution(*args, **kwargs)

    def look_up(*args: Any, **kwargs: Any) -> Any:
        if key(args, kwargs) not in known:
            raise KeyError("this input is not in the table")
        return exercise.solution(*args, **kwargs)

    outcomes(exercise, record, SEEDS[0])
    return look_up
