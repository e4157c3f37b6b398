"""Replay a failing case on the book's code, and find the step that decided it.

The first difference between the two versions is often harmless. We therefore run the
reader's code for some steps and the book's code from then on, and bisect for a step
before which that switch still saves the run, and after which it does not.
"""

from __future__ import annotations

import sys
from bisect import bisect_left
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import wraps
from inspect import unwrap
from itertools import count
from math import inf
from types import CodeType, FunctionType
from typing import Any

from lessons.chapters import listing_module
from lessons.check.sweeps.case import Case, name_of
from lessons.check.sweeps.verdict import (
    CaseResult,
    Finding,
    FindingKind,
    judge,
    only_for_safety,
)
from lessons.classroom.editing import edited_sections, original_code
from lessons.classroom.explanation.steps import Recorder, Step, tracing
from lessons.classroom.explanation.values import translated
from lessons.sim import Simulation
from lessons.sim.machine import Machine

MARGIN = 1.1  # A replay goes on for longer, because a violation may only come later.
MAX_BISECTED = 5000  # Events. A bisection takes about a dozen replays.
Hook = Callable[[Machine], None]


@dataclass(frozen=True)
class Replay:
    """A failing case, with explicit faults, that can run on either version.

    Attributes:
        chapter: The chapter, as ``part/chapter``.
        case: The case, which may have been shrunk.
        finding: The violation in it.
        original: The same sweep and seed, as the unedited chapter declares them.
    """

    chapter: str
    case: Case
    finding: Finding
    original: Case

    def on_book(self, hook: Hook | None = None) -> CaseResult:
        """Run the case on the book's code, calling ``hook`` after each step."""
        ours = self.original.sweep
        shrunk = self.case.sweep
        kept = set(map(name_of, shrunk.checks))
        sweep = replace(
            ours,
            parameters={name: ours.parameters[name] for name in shrunk.parameters},
            final_checks=[check for check in ours.checks if name_of(check) in kept],
        )
        with original_code(self.chapter):
            case = replace(
                self.case,
                sweep=sweep,
                parameters=translated(self.case.parameters),
                actions=translated(self.case.actions),
            )
            return self._run(case, hook)

    def switched(self, steps: float, hook: Hook | None = None) -> CaseResult:
        """Run the reader's functions for this many steps, and then the book's."""
        functions = list(_counterparts(self.chapter))
        taken = count(1)

        def switch() -> None:
            for function, _, books in functions:
                function.__code__ = books

        def after_step(machine: Machine) -> None:
            if hook:
                hook(machine)
            if next(taken) == steps:
                switch()

        try:
            if steps == 0:
                switch()
            return self._run(self.case, after_step)
        finally:
            for function, yours, _ in functions:
                function.__code__ = yours

    def is_faithful(self) -> bool:
        """Return whether the reader's own code fails a replay in the same way."""
        return self.switched(inf).finding == self.finding

    def steps(self) -> tuple[list[Step], list[Step], list[Step]]:
        """Return the steps of the reader's run, a late switch's and the book's."""
        edited = edited_sections(self.chapter)
        yours, saved, books = (Recorder(edited) for _ in range(3))
        with tracing(yours.follow):
            self.switched(inf, yours)
        with tracing(books.follow):
            expected = self.on_book(books).trace.lines()
        # Replacing functions does not undo a changed constant or class.
        early = self.switched(0)
        can_switch = early.finding is None and early.trace.lines() == expected
        if not can_switch or self.finding.events > MAX_BISECTED:
            return yours.steps, books.steps, books.steps
        too_late = bisect_left(
            range(len(yours.steps)),
            True,
            lo=1,
            key=lambda steps: self.switched(steps).finding is not None,
        )
        with tracing(saved.follow):
            self.switched(too_late - 1, saved)
        return yours.steps, saved.steps, books.steps

    def _run(self, case: Case, hook: Hook | None) -> CaseResult:
        """Judge only safety, because a shrunk case may leave no time for progress."""

        def after_step(machine: Machine) -> None:
            if hook and machine.process:
                machine.process.leave_fast_path()  # That path reports no steps.
                hook(machine)

        @wraps(case.sweep.build)
        def build(seed: int | str, **parameters: Any) -> Simulation:
            sim = case.sweep.build(seed, **parameters)
            sim.world.after_step = after_step
            return sim

        checks = list(map(only_for_safety, case.sweep.checks))
        until = case.end
        time = self.finding.time
        is_before_checks = not checks or (until is not None and time <= until)
        if self.finding.kind is FindingKind.INVARIANT and is_before_checks:
            checks = []
            until = max(time, min(MARGIN * time, case.sweep.until or inf))
        sweep = replace(case.sweep, build=build, final_checks=checks, work=None)
        return judge(replace(case, sweep=sweep, until=until))


def _counterparts(chapter: str) -> Iterator[tuple[FunctionType, CodeType, CodeType]]:
    """Yield each function of the listing in use, its code, and the book's code."""
    module = sys.modules[listing_module(chapter)]
    with original_code(chapter):
        books = dict(functions_of(sys.modules[module.__name__], module.__name__))
    for name, function in functions_of(module, module.__name__):
        code = books.get(name, function).__code__
        if code.co_freevars == function.__code__.co_freevars:
            yield function, function.__code__, code


def functions_of(owner: object, module: str) -> Iterator[tuple[str, FunctionType]]:
    """Yield the functions and methods that are written in a module, by their names."""
    for name, member in vars(owner).items():
        found = unwrap(member.fget if isinstance(member, property) else member)  # type: ignore[arg-type]
        if getattr(found, "__module__", None) != module:
            continue
        if isinstance(found, type) and found.__name__ == name:
            yield from functions_of(found, module)
        elif isinstance(found, FunctionType) and found.__code__.co_filename[0] != "<":
            yield found.__qualname__, found
