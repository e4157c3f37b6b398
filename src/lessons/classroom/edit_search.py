"""Run a chapter's own cases and sweeps on an edited listing, and classify failures."""

from __future__ import annotations

import ast
import sys
from collections import Counter
from collections.abc import Callable, Container, Iterator
from contextlib import contextmanager, redirect_stdout, suppress
from dataclasses import dataclass, replace
from functools import wraps
from itertools import chain
from math import ceil
from types import FrameType
from typing import Any, Literal

from lessons.chapters import declaration, listing_module
from lessons.check import Counterexample, PropertyCheck, SimulationCheck, shrink
from lessons.check.shrinking.shrinker import NotReproduced, is_safety_check
from lessons.check.sweeps.case import Case, Sweep, name_of
from lessons.check.sweeps.verdict import (
    CaseResult,
    Finding,
    FindingKind,
    error_finding,
    judge,
)
from lessons.classroom.blame import listing_line
from lessons.classroom.editing import original_code, versions
from lessons.classroom.explanation.replay import Replay
from lessons.classroom.names import name_conflicts
from lessons.classroom.printed import Printed
from lessons.classroom.sections import functions
from lessons.classroom.statements import statement_of, statements
from lessons.node.errors import (
    ForgottenAwait,
    InvalidWatchedField,
    MessageMutated,
    ProtocolUsageError,
)
from lessons.sim import EndlessRun, Simulation
from lessons.trace import Trace
from lessons.trace.edits import EDITED

Outcome = Literal["violated", "raised", "stalled", "untested", "passed", "unedited"]
Trial = tuple[str, str, Case | Counterexample]  # After its sweep and its origin.

EVENT_LIMIT = 50_000  # Of one run, because an edit can cause a storm of messages.
MAX_SETBACKS = 5  # Stalls or errors, which are slow, after which a sweep is abandoned.
SETBACK_EVENTS = 4_000  # A stall counts again for each multiple of this in its run.
SHORT_RUN = 500  # Events.
FURTHER_RUNS = 20  # In which to look for a short run with the same violation.
SHRINKING_RUNS = 60  # Of a short run. A longer one gets proportionally fewer.
STALL_EVENTS = 12_000  # For all the runs that shrink a stall.
INPUT_RUNS = 200  # For shrinking an input.
MAX_INPUT = 200  # Characters of a failing input that are worth showing.
NOT_REPEATABLE = (
    "The same seed then gave another result, so your edit depends on something outside "
    "the simulation. For random numbers and the time, use `self.rng` and `self.now`."
)
#: Mistakes of a node that the simulator notices only after its handler has returned.
MISUSES = (MessageMutated, InvalidWatchedField, ProtocolUsageError, ForgottenAwait)


@dataclass(frozen=True)
class Problem:
    """What went wrong in one run.

    Attributes:
        outcome: The kind of problem.
        name: The name of the property or the exception.
        sentence: A description for the reader.
        traceback: The traceback, if there was an exception.
        trace: The run, if it is worth watching.
        sweep: The name of the sweep, or "" for a scripted case.
        origin: The case or the seed, in words.
        case: The case to shrink, if there is one.
        trial: The case or the counterexample in which it occurred.
        replay: The shrunk case, if the book's code passes it.
        setbacks: How much it counts towards ``MAX_SETBACKS``.
        hides_run: Whether the check made a run of its own, which we cannot replay.
        finding: The failure of ``case``.
        printed: The last lines that the run printed.
    """

    outcome: Outcome
    name: str
    sentence: str
    traceback: str = ""
    trace: Trace | None = None
    sweep: str = ""
    origin: str = ""
    case: Case | None = None
    trial: Case | Counterexample | None = None
    replay: Replay | None = None
    setbacks: int = 1
    hides_run: bool = False
    finding: Finding | None = None
    printed: str = ""

    @property
    def events(self) -> int:
        """The length of the run, or 0 if there is none."""
        return len(self.trace or ())


class Search:
    """One search for a failure of a chapter's edited listing.

    Attributes:
        problems: Everything that went wrong. A violation ends the search.
        passed: The number of runs without a problem.
        properties: The names of the properties that those runs checked.
        unreached: The edited or new functions that no run has called.
    """

    def __init__(self, chapter: str, effort: int, tell: Callable[[str], None]) -> None:
        self.chapter = chapter
        self.effort = effort
        self.tell = tell
        self.problems: list[Problem] = []
        self.passed = 0
        self.properties: dict[str, None] = {}
        self._printed = Printed()
        original, edited = map(functions, versions(chapter))
        self.unreached = {
            name
            for name, code in edited.items()
            if name not in original or ast.dump(original[name]) != ast.dump(code)
        }

    def run(self, stop_at_first: bool = False) -> None:
        """Try the scripted cases, whose runs are short, and then the sweeps in turn.

        Args:
            stop_at_first: Whether to end with the edit's first failure, as it was
                found, instead of looking for the most instructive one.
        """
        try:
            with self._watching():  # Importing the checks runs the listing too.
                trials = [*self._scripted(), *self._random()]
        except (Exception, SystemExit) as error:
            self.problems.append(_exception(error))
            return
        if advice := self._name_to_change():
            self.problems.append(untested(advice))
            return
        setbacks: Counter[str] = Counter()
        for number, (sweep, origin, trial) in enumerate(trials, 1):
            if setbacks[sweep or origin] >= MAX_SETBACKS * self.effort:
                continue
            if setbacks[sweep] and isinstance(trial, Case) and trial.has_heavy_tails:
                continue  # A stall would be just as slow there, but would not count.
            self.tell(f"Run {number} of {len(trials)}")
            problem = self._try(sweep, origin, trial)
            if problem is None:
                self.passed += 1
                continue
            if stop_at_first and (sweep or problem.outcome != "untested"):
                self.problems.append(problem)
                return
            if problem.outcome == "violated":
                problem = self._shortened(problem, trials[number:][:FURTHER_RUNS])
            self.problems.append(problem)
            setbacks[sweep or origin] += problem.setbacks
            if problem.outcome == "violated" or problem.name == "EndlessRun":
                return

    def _scripted(self) -> Iterator[Trial]:
        listing = listing_module(self.chapter)
        cases = declaration(self.chapter, "checks.counterexamples", "COUNTEREXAMPLES")
        for number, each in enumerate(cases or (), 1):
            bases = getattr(each.correct, "__mro__", [each.correct])
            if not each.guaranteed or all(base.__module__ != listing for base in bases):
                continue
            origin = f"the chapter's scripted case {number}"
            if isinstance(each.check, SimulationCheck):
                yield from (("", origin, c) for c in each.check.cases(each.correct))
            else:
                yield "", origin, each

    def _random(self) -> Iterator[Trial]:
        sweeps = declaration(self.chapter, "checks.scenarios", "SWEEPS")
        budgets = declaration(self.chapter, "checks.scenarios", "LISTING_SWEEPS") or {}
        for seed in range(self.effort * max(budgets.values(), default=0)):
            for name, seeds in budgets.items():
                if seed < self.effort * seeds:
                    origin = f"seed {seed} of the sweep `{name}`"
                    yield name, origin, Case(sweeps[name], seed)

    def _try(
        self, sweep: str, origin: str, trial: Case | Counterexample
    ) -> Problem | None:
        self._printed.take()
        try:
            with self._watching():
                if isinstance(trial, Case):
                    problem = self._simulate(trial)
                else:
                    problem = self._check(trial)
        except (Exception, SystemExit) as error:
            problem = _exception(error)
        return problem and replace(
            problem,
            sweep=sweep,
            origin=origin,
            trial=trial,
            printed=self._printed.take(),
        )

    def _simulate(self, case: Case) -> Problem | None:
        case = replace(case, sweep=_limited(case.sweep))
        result = judge(case)
        if result.finding is None:
            names = [rule.name for rule in result.trace.invariants]
            names += map(name_of, case.sweep.checks)
            names = [name for name in names if name not in result.unchecked]
            self.properties |= dict.fromkeys(filter(str.isidentifier, names))
            return None
        return _problem(case, result)

    def _shortened(self, best: Problem, further: list[Trial]) -> Problem:
        """Shrink a violation. If its run is long or hidden, first look for another."""
        self.tell("Found a violation, and shortening its run")
        for trial in further:
            if best.events <= SHORT_RUN and not best.hides_run:
                break
            other = self._try(*trial)
            if other and other.case and other.name == best.name:
                best = min(best, other, key=lambda each: (each.hides_run, each.events))
        runs = ceil(SHRINKING_RUNS * SHORT_RUN / max(best.events, SHORT_RUN))
        return self._shrunk(best, runs) if best.case else self._isolated(best)

    def shortest_stall(self, first: Problem) -> Problem:
        """Return the shortest run that stalled in the same way, ready for a replay."""
        self.tell("Found a stall, and shortening its run")
        alike = [each for each in self.problems if each.name == first.name]
        best = min(alike, key=lambda each: (each.case is None, each.events))
        if best.case is None or best.finding is None:
            return self._isolated(best)
        runs = min(SHRINKING_RUNS, STALL_EVENTS // max(best.events, 1))
        # Only for a final check does the shrinker leave time to make progress.
        if runs > 2 and best.finding.kind is FindingKind.FINAL_CHECK:
            return self._shrunk(best, runs)
        original = self.original(best)
        if not isinstance(original, Case):
            return best
        with self._watching():
            case = best.case.with_explicit_faults()
        replay = Replay(self.chapter, case, best.finding, original, is_stall=True)
        return replace(best, replay=replay)

    def _isolated(self, best: Problem) -> Problem:
        """Reduce a case without nodes to its failing check, and shrink its input."""
        if not isinstance(best.trial, Case):
            return best
        case = _only(best.trial, {best.name})
        with self._watching(), suppress(Exception, SystemExit):
            if case.sweep.operations:
                case = shrink(case, max_runs=INPUT_RUNS, progress=False).failure.case
        alone = self._try(best.sweep, best.origin, case)
        return alone if alone and alone.name == best.name else best

    def _shrunk(self, best: Problem, runs: int) -> Problem:
        assert best.case is not None
        original = self.original(best)
        is_stall = best.outcome == "stalled"

        def replay(case: Case, finding: Finding) -> Replay | None:
            if not isinstance(original, Case):
                return None
            return Replay(self.chapter, case, finding, original, is_stall)

        def spares_the_book(case: Case, finding: Finding) -> bool:
            same = replay(case, finding)
            return same is None or same.on_book().finding is None

        try:
            with self._watching():
                small = shrink(
                    best.case,
                    messages=False,
                    max_runs=runs,
                    progress=False,
                    accept=spares_the_book,
                )
                failure = small.failure
                shrunk = replay(failure.case, failure.finding)
                books = shrunk.books.finding if shrunk else None
        except NotReproduced:
            return replace(best, sentence=f"{best.sentence} {NOT_REPEATABLE}")
        except (Exception, SystemExit):  # The edit may fail otherwise in another run.
            return best
        if books and is_stall:  # Another run may show the stall, so the verdict stands.
            return best
        if books and books.name == failure.finding.name:
            return untested("the book's code fails the same run")
        found = _problem(failure.case, small.result)
        shrunk = None if books else shrunk
        return replace(
            best, sentence=found.sentence, trace=found.trace, replay=shrunk, printed=""
        )

    def original(self, problem: Problem) -> Case | Counterexample | None:
        """Return the trial that found a problem, as the unedited chapter has it."""
        wanted = (problem.origin, getattr(problem.trial, "seed", None))
        with original_code(self.chapter):
            for _, origin, trial in chain(self._scripted(), self._random()):
                if (origin, getattr(trial, "seed", None)) != wanted:
                    continue
                if isinstance(trial, Case) and isinstance(problem.trial, Case):
                    kept = set(map(name_of, problem.trial.sweep.checks))
                    return replace(
                        _only(trial, kept), parameters=problem.trial.parameters
                    )
                return trial
        return None

    def trials(self) -> list[Case | Counterexample]:
        """Return one case of each script and of each sweep."""
        every = chain(self._scripted(), self._random())
        return list({sweep or origin: trial for sweep, origin, trial in every}.values())

    def statements(self, problem: Problem | None = None) -> dict[str, str]:
        """Return each property's sentence, preferably as a problem's case words it."""
        found: dict[str, str] = {}
        with self._watching():
            own = [problem.trial] if problem and problem.trial else []
            for trial in own + self.trials():
                with suppress(Exception, SystemExit):  # It may not fit the edit.
                    found = statements(trial) | found
                if problem and problem.name in found:
                    break
        return found

    def _check(self, case: Counterexample) -> Problem | None:
        failure = replace(case, naive=case.correct).failure()
        if failure is None:
            self.properties[case.invariant] = None
            return None
        reason = failure.reason
        if isinstance(case.check, PropertyCheck):
            arguments = case.check.case(case.correct)
            if any(isinstance(each, Simulation) for each in arguments):
                return replace(_violation(failure.name, reason, None), hides_run=True)
            inputs = ", ".join(map(repr, arguments))
            if len(inputs) <= MAX_INPUT and "<" not in inputs:  # As in "<object ...>".
                reason += f", for the input `{inputs}`"
        return _violation(failure.name, reason, failure.trace)

    @contextmanager
    def _watching(self) -> Iterator[None]:
        """Note calls of the edited functions, and hold back what they print."""
        previous = sys.gettrace()

        def note(frame: FrameType, event: str, argument: object) -> None:
            if frame.f_code.co_filename.endswith(EDITED):
                self.unreached.discard(frame.f_code.co_qualname)
                if not self.unreached:
                    sys.settrace(previous)

        sys.settrace(note if self.unreached else previous)
        try:
            with redirect_stdout(self._printed):
                yield
        finally:
            sys.settrace(previous)

    def _name_to_change(self) -> str:
        """Return advice on a name that the checks cannot work with, or "".

        An observer would silently see nothing, or the wrong thing, and could then
        report a false violation or miss a real one.
        """
        names = name_conflicts(self.chapter, only_checks=True)
        if names.renamed:
            return f"the checks use the name `{min(names.renamed)}`, so keep that name"
        return names.clash


def _only(case: Case, names: Container[str]) -> Case:
    """Leave out all final checks but those with these names."""
    kept = [check for check in case.sweep.checks if name_of(check) in names]
    return replace(case, sweep=replace(case.sweep, final_checks=kept))


def _problem(case: Case, result: CaseResult) -> Problem:
    """Classify the failure of a case."""
    finding = result.finding
    assert finding is not None
    is_final = finding.kind is FindingKind.FINAL_CHECK
    if result.error is not None:
        problem = _exception(result.error, result.sim)
    elif is_final and not is_safety_check(case, finding.name):
        problem = _unfinished(case, finding)
    else:
        problem = _violation(finding.name, finding.reason, None)
    if result.sim is None or not result.sim.kinds or problem.outcome == "untested":
        return problem
    trace = result.trace if problem.outcome == "violated" else result.sim.trace
    return replace(problem, trace=trace, case=case, finding=finding)


def _limited(sweep: Sweep) -> Sweep:
    @wraps(sweep.build)
    def build(seed: int | str, **parameters: Any) -> Simulation:
        sim = sweep.build(seed, **parameters)
        sim.limit = min(sim.limit, EVENT_LIMIT)
        return sim

    return replace(sweep, build=build)


def untested(reason: str, traceback: str = "") -> Problem:
    """Describe checks that do not fit the edit, which says nothing about the edit."""
    return Problem("untested", "", f"Could not test your edit: {reason}.", traceback)


def _violation(name: str, reason: str, trace: Trace | None) -> Problem:
    sentence = f"{name} is violated: {reason}".removesuffix(": ").removesuffix(".")
    return Problem("violated", name, f"{sentence}.", trace=trace)


def _exception(raised: BaseException, sim: Simulation | None = None) -> Problem:
    finding = error_finding(raised, sim)
    name = finding.name
    error = f"{name}: {finding.reason}".removesuffix(": ").removesuffix(".")
    if line := listing_line(raised):
        sentence = f"Your code raised an exception {line} ({error})."
        return Problem("raised", name, sentence, finding.traceback)
    if isinstance(raised, EndlessRun):
        busiest = raised.busiest
        return _stall(finding, "The run ends.", f"it kept repeating events ({busiest})")
    if isinstance(raised, TimeoutError):
        return _stall(finding, "An operation completes.", finding.reason)
    if type(raised) in MISUSES:
        sentence = f"The simulator stopped a run: {finding.reason.removesuffix('.')}."
        return Problem("raised", name, sentence, finding.traceback)
    return untested(f"a check no longer fits it ({error})", finding.traceback)


def _unfinished(case: Case, finding: Finding) -> Problem:
    """Describe the failure of a final check that is not a safety property."""
    if finding.name == "DoesWork":
        return _stall(finding, "The system does some work.", finding.reason)
    for check in case.sweep.checks:
        if name_of(check) == finding.name:
            return _stall(finding, statement_of(check), finding.reason)
    return Problem("raised", finding.name, f"A message failed: {finding.reason}.")


def _stall(finding: Finding, expected: str, reason: str) -> Problem:
    when = f"had not happened after {round(finding.time, 2):g} s"
    sentence = (
        f"This {when if finding.time else 'did not happen'}: “{expected}” "
        f"Instead, {reason.removesuffix('.')}."
    )
    setbacks = 1 + finding.events // SETBACK_EVENTS
    return Problem("stalled", finding.name, sentence, setbacks=setbacks)
