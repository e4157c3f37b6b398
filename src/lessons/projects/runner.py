"""Run a stage against a solution, and shrink the first run that fails."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, replace
from difflib import get_close_matches
from functools import partial
from traceback import format_exception
from types import ModuleType

from lessons.check.shrinking import NotReproduced, shrink
from lessons.check.shrinking.ddmin import ddmin
from lessons.check.shrinking.shrinker import is_safety_check
from lessons.check.sweeps.case import Case, name_of
from lessons.check.sweeps.verdict import Finding, FindingKind, judge
from lessons.node import LessonsError
from lessons.projects.model import Step, Trial
from lessons.projects.observe import prefix
from lessons.projects.project import Project, Rule, Scenario, Stage, statement, summary
from lessons.projects.script import NoProgress, RuleBroken, Script
from lessons.projects.time_limit import processor_time_limit
from lessons.sim import Simulation
from lessons.trace import Noted, Trace

RUN_SECONDS = 10.0  # Of processor time. A normal run takes a fraction of a second.
SHRINK_SECONDS = 15.0
SHRINK_EVENTS = 200_000  # Roughly how many events to simulate while shrinking.
MAX_SHRINK_RUNS = 300
NOT_SHRUNK = ("NotImplementedError", "EndlessRun", "EndlessLoop", "HandleEveryMessage")
# What every run requires, in addition to its own rule or properties.
ANNOTATIONS = "Every message matches its type annotations."
HANDLERS = "Every message that arrives has a handler."
NO_EXCEPTIONS = "No exception is raised."
PROGRESS = "A node takes its next step when nothing prevents it."

Source = Rule | Trial | Scenario


class EndlessLoop(LessonsError):
    """A run used so much processor time that a handler has probably not returned."""


class ShrinkingTooSlow(BaseException):
    """Abandons shrinking. The shrinker would take an ``Exception`` for a failed run."""


@dataclass(frozen=True)
class Failure:
    """A run in which a solution broke a rule or a property, or raised an exception.

    Attributes:
        name: The name of the rule, the property or the exception's class.
        statement: The sentence that states the rule or property.
        reason: What went wrong.
        trace: The run up to the violation, or None if it is not available.
        source: The rule's script, the generated sequence, or the kind of random run.
        case: The seed and the faults of a random run.
        traceback: The formatted traceback of an exception, or "".
        repeatable: False if the same seed did not fail a second time.
    """

    name: str
    statement: str
    reason: str
    trace: Trace | None
    source: Source
    case: Case | None = None
    traceback: str = ""
    repeatable: bool = True


def broken_rule(
    project: Project, rules: Iterable[Rule], solution: ModuleType
) -> Failure | None:
    """Run the script of each rule, and return the first failure if there is one."""
    for rule in rules:
        script = project.script(solution)
        if failure := _attempt(script, partial(rule, script), rule):
            return failure
    return None


def failing_trial(trials: Iterable[Trial], solution: ModuleType) -> Failure | None:
    """Run generated sequences, and return the first failure if there is one."""
    for trial in trials:
        if failure := _run_trial(trial, solution):
            return failure if failure.traceback else _diagnose(failure, trial, solution)
    return None


def _diagnose(failure: Failure, trial: Trial, solution: ModuleType) -> Failure:
    """Avoid blaming a crash, for example, if the sequence also fails without any."""
    for actions in trial.model.suspects:
        steps = tuple(step for step in trial.steps if step.action not in actions)
        simpler = replace(trial, steps=steps)
        if simpler != trial and (found := _run_trial(simpler, solution)):
            trial = simpler
            failure = found
    return failure


def _run_trial(trial: Trial, solution: ModuleType) -> Failure | None:
    model = trial.model(solution)
    failure = _attempt(model, partial(model.run, trial), trial)
    return failure and replace(failure, source=replace(trial, story=tuple(model.story)))


def _attempt(script: Script, run: Callable[[], None], source: Source) -> Failure | None:
    failure = None
    try:
        with _stopping_endless_loops():
            run()
    except RuleBroken as error:
        if isinstance(source, Trial):
            name, rule = error.rule, statement(source.model, error.rule)
        else:
            name, rule = name_of(source), summary(source)
        failure = Failure(name, rule, str(error), script.sim.trace, source)
    except NoProgress as error:
        failure = Failure("Progress", PROGRESS, str(error), script.sim.trace, source)
    except (Exception, SystemExit) as error:
        return _exception(error, script.sim.trace, source)
    return _missing_handler(script.sim, source) or failure


def stage_failure(
    project: Project, number: int, solution: ModuleType, seeds: Iterable[int]
) -> Failure | None:
    """Run a stage's scripts, sequences and random runs, up to the first failure."""
    stage = project.stages[number - 1]
    return (
        broken_rule(project, stage.rules, solution)
        or failing_trial(project.trials(number), solution)
        or first_failure(stage, solution, seeds)
    )


def first_failure(
    stage: Stage, solution: ModuleType, seeds: Iterable[int]
) -> Failure | None:
    """Run a stage under each seed, and return the first failure if there is one."""
    for seed in seeds:
        scenario = stage.scenario(seed)
        case = scenario.case(seed, solution)
        try:
            with _stopping_endless_loops():
                result = judge(case)
        except SystemExit as error:
            return replace(_exception(error, None, scenario), case=case)
        if result.finding is not None:
            return _describe(result.finding, result.sim, scenario, case)
    return None


def _exception(error: BaseException, trace: Trace | None, source: Source) -> Failure:
    name = type(error).__name__
    text = "".join(format_exception(error))
    return Failure(name, NO_EXCEPTIONS, str(error), trace, source, traceback=text)


def _missing_handler(sim: Simulation, source: Source) -> Failure | None:
    """Report a dropped message, which is the likely cause of any other failure."""
    for name, machine in sim.world.machines.items():
        for handler in machine.unhandled:
            reason = f"{name} dropped a message: {machine.kind} has no method {handler}"
            for similar in get_close_matches(handler, dir(sim.kinds[name]), 1, 0.8):
                reason += f". Is {similar} misspelt?"
            trace = sim.trace
            notes = (each for each in trace.only(Noted) if each.node == name)
            drop = next(note for note in notes if note.text.endswith(handler))
            trace = prefix(trace, drop.index + 1)
            return Failure("HandleEveryMessage", HANDLERS, reason, trace, source)
    return None


def _describe(
    finding: Finding, sim: Simulation | None, scenario: Scenario, case: Case
) -> Failure:
    """Describe a random run, ending its trace at the first violation of safety."""
    name = finding.name
    reason = finding.reason
    if sim is None or finding.kind is FindingKind.ERROR:
        run = sim.trace if sim else None
        return Failure(
            name, NO_EXCEPTIONS, reason, run, scenario, case, finding.traceback
        )
    if missing := _missing_handler(sim, scenario):
        return replace(missing, case=case)
    trace = sim.trace
    properties = {each.__name__: each for each in scenario.properties}
    if name not in properties:  # The simulator's only other check.
        return Failure(name, ANNOTATIONS, reason, trace, scenario, case)
    violations = properties[name]
    if is_safety_check(case, name):
        length = bisect_left(
            range(len(trace)),
            True,
            lo=1,
            key=lambda n: any(violations(prefix(trace, n))),
        )
        trace = prefix(trace, length)
        reason = next(violations(trace))
    return Failure(name, summary(violations), reason, trace, scenario, case)


def _shorter(failure: Failure, trial: Trial, solution: ModuleType) -> Failure:
    """Remove the steps of a sequence without which it still breaks the same rule."""
    failures = [failure]

    def fails(steps: Sequence[Step]) -> bool:
        found = _run_trial(replace(trial, steps=tuple(steps)), solution)
        if found and found.name in NOT_SHRUNK:
            raise ShrinkingTooSlow
        if found is None or found.name != failure.name:
            return False
        failures.append(found)
        return True

    with suppress(ShrinkingTooSlow):
        ddmin(trial.steps, fails)
    return failures[-1]


def shrunk(failure: Failure, solution: ModuleType) -> Failure:
    """Return a run with fewer faults and operations that fails in the same way.

    The effort is limited by counting events instead of seconds, so the result is the
    same on every machine, unless the solution is so slow that shrinking is abandoned.
    """
    if isinstance(failure.source, Trial) and failure.name not in NOT_SHRUNK:
        return _shorter(failure, failure.source, solution)
    case = failure.case
    if case is None or not isinstance(failure.source, Scenario):
        return failure
    if failure.trace is None or failure.name in NOT_SHRUNK:
        return failure
    if is_safety_check(case, failure.name):
        # Other properties, such as termination, need not hold in a shortened run.
        only = [each for each in case.sweep.checks if name_of(each) == failure.name]
        case = replace(case, sweep=replace(case.sweep, final_checks=only))
        # Otherwise most of the budget would go on events that follow the violation.
        case = replace(case, until=failure.trace.end + 0.001)
    runs = min(MAX_SHRINK_RUNS, SHRINK_EVENTS // (len(failure.trace) + 1))
    try:
        with processor_time_limit(SHRINK_SECONDS, ShrinkingTooSlow()):
            small = shrink(case, messages=False, max_runs=runs, progress=False)
    except NotReproduced:
        return replace(failure, repeatable=False)
    except (ShrinkingTooSlow, SystemExit):
        return failure
    found = small.failure
    shorter = _describe(found.finding, small.result.sim, failure.source, found.case)
    return shorter if shorter.name == failure.name else failure


def _stopping_endless_loops() -> AbstractContextManager[None]:
    endless = EndlessLoop(
        f"the run was stopped after {RUN_SECONDS:g} s of processor time. Look for a "
        "loop that neither ends nor awaits anything"
    )
    return processor_time_limit(RUN_SECONDS, endless)
