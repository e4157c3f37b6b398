"""Run an exercise's checks on the reader's attempt."""

from __future__ import annotations

import dis
import linecache
import re
from collections.abc import Iterator
from dataclasses import dataclass
from random import Random
from traceback import walk_tb
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from lessons.classroom.exercise import FIXED_SEED, Exercise, Sample
from lessons.classroom.expect import CheckFailed
from lessons.node.awaits import check_awaits
from lessons.node.errors import ForgottenAwait

if TYPE_CHECKING:
    from lessons.trace import Trace


@dataclass(frozen=True)
class Outcome:
    """The result of one check.

    Attributes:
        claim: The behaviour that the check tests.
        failure: The failure message, or None if the check passed.
        trace: A run that shows the failure, if there is one.
        unwritten: Whether the attempt raised NotImplementedError.
        foreign: Whether the message comes from an exception other than an assertion. It
            is then shown as plain text instead of Markdown.
        location: The line of the attempt at which an exception was raised, or "".
    """

    claim: str
    failure: str | None = None
    trace: Trace | None = None
    unwritten: bool = False
    foreign: bool = False
    location: str = ""


def assess(exercise: Exercise, attempt: Any, seed: int) -> list[Outcome]:
    """Run the checks on a seed's inputs and, if they pass, on the fixed inputs too."""
    found = outcomes(exercise, attempt, seed)
    if seed == FIXED_SEED or any(outcome.failure for outcome in found):
        return found
    return outcomes(exercise, attempt, FIXED_SEED)


def outcomes(exercise: Exercise, attempt: Any, seed: int = 0) -> list[Outcome]:
    """Run every check on ``attempt``. Exceptions become failed outcomes."""
    found: list[Outcome] = []
    try:
        check_awaits(attempt)
        for sample in exercise.checks(attempt, Random(seed)):
            found.append(_outcome(sample, attempt))
    except (Exception, SystemExit) as error:
        # The attempt failed while the checks were being created.
        found.append(_failed("your class or function can be used", error, attempt))
    return found


def _outcome(sample: Sample, attempt: Any) -> Outcome:
    claim = sample.__name__.replace("_", " ")
    try:
        sample()
    except (Exception, SystemExit) as error:
        return _failed(claim, error, attempt)
    return Outcome(claim)


def _failed(claim: str, error: BaseException, attempt: Any) -> Outcome:
    trace = next(
        (cause.trace for cause in _causes(error) if hasattr(cause, "trace")), None
    )
    unwritten = any(isinstance(cause, NotImplementedError) for cause in _causes(error))
    foreign = not isinstance(error, AssertionError)
    location = _location(error, getattr(attempt, "__module__", None))
    return Outcome(claim, _words(error), trace, unwritten, foreign, location)


def _location(error: BaseException, module: str | None) -> str:
    """Describe the innermost line of the reader's module that led to an exception."""
    if isinstance(error, ForgottenAwait):
        return f"In line {error.lineno}:\n    {(error.text or '').strip()}"
    for cause in _causes(error):
        if isinstance(cause, CheckFailed):
            continue
        for frame, number in reversed(list(walk_tb(cause.__traceback__))):
            # An exercise's own attempts share their module with its checks.
            is_check = frame.f_code.co_qualname.startswith("samples.")
            if frame.f_globals.get("__name__") == module and not is_check:
                text = linecache.getline(frame.f_code.co_filename, number).strip()
                return f"In {frame.f_code.co_name}, line {number}:\n    {text}".rstrip()
    return ""


def _causes(error: BaseException) -> Iterator[Any]:
    """Yield an exception and its chain of causes."""
    seen: BaseException | None = error
    while seen is not None:
        yield seen
        seen = seen.__cause__ or seen.__context__


def _words(error: BaseException) -> str:
    """Format an exception, removing memory addresses so that output is stable."""
    text = re.sub(r" at 0x[0-9a-fA-F]+", "", str(error)).strip()
    if isinstance(error, ForgottenAwait):
        return error.msg
    if isinstance(error, CheckFailed):
        return f"\n\n{text}"  # A list, which starts a new paragraph.
    if isinstance(error, AssertionError):
        return text or "an assertion failed"
    if isinstance(error, NotImplementedError):
        return f"part of your code is not written yet{': ' if text else ''}{text}"
    return f"your code raised {type(error).__name__}{': ' if text else ''}{text}"


def is_untouched(stub: Any, attempt: Any) -> bool:
    """Whether the attempt is missing, or has the same code as the stub."""
    if attempt is None or attempt is ... or attempt is stub:
        return True
    return isinstance(attempt, type | FunctionType) and _code_of(attempt) == _code_of(
        stub
    )


def _code_of(thing: Any) -> Any:
    """Return the bytecode of a function or of a class's methods, for comparison."""
    if isinstance(thing, FunctionType):
        return _instructions(thing.__code__)
    members = vars(thing).items() if isinstance(thing, type) else ()
    return {
        name: _instructions(value.__code__)
        for name, value in members
        if isinstance(value, FunctionType) and not name.startswith("__annotate")
    }


def _instructions(code: CodeType) -> list[Any]:
    return [
        (
            step.opname,
            _instructions(step.argval)
            if isinstance(step.argval, CodeType)
            else step.argval,
        )
        for step in dis.get_instructions(code)
        if step.opname != "NOP"
    ]
