"""Run an exercise's checks on the reader's attempt."""

from __future__ import annotations

import dis
import linecache
import re
from collections.abc import Callable, Iterator
from contextlib import nullcontext, redirect_stdout, suppress
from contextvars import ContextVar
from dataclasses import dataclass, replace
from random import Random
from traceback import walk_tb
from types import CodeType, FrameType, FunctionType
from typing import TYPE_CHECKING, Any

from lessons.chapters import is_listing
from lessons.check.sweeps.wire import messages_survive_the_codec
from lessons.classroom.exercise import FIXED_SEED, BadExercise, Exercise, Sample
from lessons.classroom.expect import CheckFailed
from lessons.classroom.explanation.steps import tracing
from lessons.classroom.loop_limit import EndlessLoop, LoopLimit
from lessons.classroom.printed import Printed, printed_text
from lessons.node.awaits import check_awaits
from lessons.node.errors import ForgottenAwait
from lessons.sim import EndlessRun, Simulation

if TYPE_CHECKING:
    from lessons.trace import Trace

#: Is told each claim as its check begins, and "" as it ends. A page may have to stop
#: Python from outside, and cannot ask afterwards.
ON_EXAMPLE: ContextVar[Callable[[str], None]] = ContextVar(
    "ON_EXAMPLE", default=lambda claim: None
)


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
        is_indirect: Whether that line is the book's, as no line of the attempt was
            running.
        printed: The last lines that the attempt printed during the check.
    """

    claim: str
    failure: str | None = None
    trace: Trace | None = None
    unwritten: bool = False
    foreign: bool = False
    location: str = ""
    is_indirect: bool = False
    printed: str = ""


def assess(exercise: Exercise, attempt: Any, seed: int) -> list[Outcome]:
    """Run the checks on a seed's inputs and, if they pass, on the fixed inputs too."""
    found = outcomes(exercise, attempt, seed)
    if seed == FIXED_SEED or any(outcome.failure for outcome in found):
        return found
    return outcomes(exercise, attempt, FIXED_SEED)


def outcomes(exercise: Exercise, attempt: Any, seed: int = 0) -> list[Outcome]:
    """Run every check on ``attempt``, whose exceptions become failed outcomes."""
    found: list[Outcome] = []
    try:
        check_awaits(attempt)
        for sample in exercise.checks(attempt, Random(seed)):
            found.append(_outcome(sample, attempt, exercise.function is not None))
    except BadExercise:
        raise
    except (Exception, SystemExit) as error:
        # The attempt failed while the checks were being created.
        found.append(_failed("setting up the checks", error, attempt))
    return found


def _outcome(sample: Sample, attempt: Any, is_plain: bool) -> Outcome:
    """Run one check. Only a plain example is known to need little work."""
    claim = sample.__name__.replace("_", " ")
    outcome = Outcome(claim)
    printed = Printed()
    limit = LoopLimit(attempt)
    ON_EXAMPLE.get()(claim)
    try:
        with redirect_stdout(printed), tracing(limit) if is_plain else nullcontext():
            sample()
    except EndlessLoop as loop:
        outcome = Outcome(claim, str(loop), location=_line(loop.frame, loop.line))
    except KeyboardInterrupt as stop:
        stop.add_note(f"Stopped during “{claim}”.")
        for line in printed_text("this check", printed.take()):
            stop.add_note(line)
        raise
    except (Exception, SystemExit) as error:
        outcome = _failed(claim, error, attempt)
        # A loop that awaits something may reach the simulator's limits first.
        is_late = outcome.is_indirect and isinstance(error, TimeoutError | EndlessRun)
        if is_late and (frame := limit.latest):
            words = (
                "your code did not finish. It keeps repeating this line, or waits here"
            )
            outcome = Outcome(claim, words, location=_line(frame, frame.f_lineno))
    ON_EXAMPLE.get()("")
    return replace(outcome, printed=printed.take())


def _failed(claim: str, error: BaseException, attempt: Any) -> Outcome:
    trace = next(
        (cause.trace for cause in _causes(error) if hasattr(cause, "trace")), None
    )
    unwritten = any(isinstance(cause, NotImplementedError) for cause in _causes(error))
    foreign = not isinstance(error, AssertionError)
    location = _location(error, getattr(attempt, "__module__", None))
    outcome = Outcome(claim, _words(error), trace, unwritten, foreign, location)
    is_indirect = foreign and not location and not unwritten
    return _raised_by_the_book(outcome, error) if is_indirect else outcome


def _raised_by_the_book(outcome: Outcome, error: BaseException) -> Outcome:
    """Describe an error in code that has used a result or a message of the attempt."""
    frames = list(walk_tb(error.__traceback__))
    words = _words(error, "while using your code or its results, the book's code")
    for frame, _ in frames:
        if isinstance(sim := frame.f_locals.get("self"), Simulation):
            with suppress(Exception):  # There may be no malformed message.
                words += f". Before that, {next(messages_survive_the_codec(sim))}"
            break
    location = ""
    # A line of the simulator would tell the reader little.
    for frame, number in frames:
        module = frame.f_globals.get("__name__", "")
        if is_listing(module) or module.startswith("exercises."):
            location = _line(frame, number, "the book's ")
    return replace(outcome, failure=words, location=location, is_indirect=True)


def _line(frame: FrameType, number: int, owner: str = "") -> str:
    text = linecache.getline(frame.f_code.co_filename, number).strip()
    return f"In {owner}{frame.f_code.co_name}, line {number}:\n    {text}".rstrip()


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
                return _line(frame, number)
    return ""


def _causes(error: BaseException) -> Iterator[Any]:
    """Yield an exception and its chain of causes."""
    seen: BaseException | None = error
    while seen is not None:
        yield seen
        seen = seen.__cause__ or seen.__context__


def _words(error: BaseException, culprit: str = "your code") -> str:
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
    return f"{culprit} raised {type(error).__name__}{': ' if text else ''}{text}"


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
