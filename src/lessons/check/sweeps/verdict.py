"""Run a single case and classify its result."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from enum import Enum
from functools import wraps
from traceback import format_exception

from lessons.check.check_result import CheckResult, first_failure, reports
from lessons.check.consistency.result import NOTHING_TO_CHECK
from lessons.check.sweeps.case import Case, FinalCheck, name_of
from lessons.check.sweeps.wire import messages_have_handlers, messages_survive_the_codec
from lessons.node import LessonsError
from lessons.sim import Simulation
from lessons.sim.blindness import describe, unanswered
from lessons.sim.state import NotChecked
from lessons.trace import Trace

#: The properties that a run did not check, each with the reason.
Unchecked = dict[str, str]


class FindingKind(Enum):
    """How a run failed: an invariant, a final check, an exception or a worker crash."""

    INVARIANT = "invariant"
    FINAL_CHECK = "final check"
    ERROR = "error"
    WORKER = "worker"


@dataclass(frozen=True)
class Finding:
    """The description of one failed run.

    Attributes:
        kind: The kind of failure.
        name: The name of the invariant, the final check or the exception class.
        reason: A description of the failure.
        time: When the failure was detected, in virtual seconds.
        events: The number of events up to that point.
        traceback: The formatted traceback of an exception, or "".
    """

    kind: FindingKind
    name: str
    reason: str
    time: float = 0.0
    events: int = 0
    # Not compared, because source lines are missing on workers without the source.
    traceback: str = field(default="", compare=False, repr=False)

    def __str__(self) -> str:
        broken = " is broken" if self.kind is FindingKind.INVARIANT else ""
        return f"{self.name}{broken}: {self.reason}"


class NotBuilt(LessonsError):
    """A case has no trace because building its simulation raised an exception."""


@dataclass(frozen=True, repr=False)
class CaseResult:
    """The result of running one case. It is truthy if every property was seen to hold.

    Attributes:
        sim: The simulation in its final state, or None if it could not be built.
        finding: The failure, or None if the case passed.
        error: The exception, if that is the failure.
        unchecked: For each property that had nothing to examine, the reason.
    """

    sim: Simulation | None
    finding: Finding | None
    error: Exception | None = None
    unchecked: Unchecked = field(default_factory=dict)

    @property
    def trace(self) -> Trace:
        """The trace of the run. A failed final check appears as its violation.

        Raises:
            NotBuilt: If the simulation could not be built.
        """
        if self.sim is None:
            raise NotBuilt(
                f"there is no trace: building the simulation raised {self.finding}"
            )
        if self.finding and self.finding.kind is FindingKind.FINAL_CHECK:
            return self.sim.trace.with_violation(self.finding.name, self.finding.reason)
        return self.sim.trace

    def __bool__(self) -> bool:
        return self.finding is None and not self.unchecked

    def __repr__(self) -> str:
        return str(self.finding or "no failure")


def judge(case: Case) -> CaseResult:
    """Run a case and its final checks. An exception is returned as a finding."""
    sim: Simulation | None = None
    try:
        sim = case.build()
        if case.is_aimed:
            case.aim_faults(sim)
        if sim.violation is None:
            sim.run(case.end)
        own = case.sweep.checks
        if case.has_heavy_tails:
            own = tuple(map(only_for_safety, own))
        checks = (*own, messages_have_handlers, messages_survive_the_codec)
        unchecked: Unchecked = {}
        finding = invariant_finding(sim) or final_check_finding(sim, checks, unchecked)
        unchecked |= {
            it.name: it.unchecked for it in sim.trace.invariants if it.unchecked
        }
        return CaseResult(sim, finding or idleness_finding(case, sim), None, unchecked)
    except Exception as error:
        # A final check may have continued the run until an invariant was violated.
        if sim is not None and (violated := invariant_finding(sim)):
            return CaseResult(sim, violated)
        return CaseResult(sim, error_finding(error, sim), error)


def only_for_safety(check: FinalCheck) -> FinalCheck:
    """Excuse a lack of progress. The check still runs, since it may extend the run."""

    @wraps(check)
    def lenient(sim: Simulation) -> CheckResult:
        excused = NotChecked("the network was too bad to expect progress")
        try:
            reason = next(reports(check, check(sim)), None)
        except TimeoutError:
            return excused
        if not isinstance(reason, str):
            return reason
        is_idle = reason.startswith(NOTHING_TO_CHECK)
        return reason if hasattr(check, "description") and not is_idle else excused

    return lenient


def invariant_finding(sim: Simulation) -> Finding | None:
    """Return the first invariant violation of a run, or None."""
    violation = sim.violation
    if violation is None:
        return None
    return Finding(
        FindingKind.INVARIANT,
        violation.invariant,
        violation.reason,
        sim.now,
        len(sim.trace),
    )


def final_check_finding(
    sim: Simulation, checks: tuple[FinalCheck, ...], unchecked: Unchecked
) -> Finding | None:
    """Return the first failure that the final checks report or run into.

    Those that have nothing to examine are added to ``unchecked``.
    """
    for check in checks:
        sim.state.misses.queries = set()
        reason = next(reports(check, check(sim)), None)
        if isinstance(reason, NotChecked):
            unchecked[name_of(check)] = reason.reason
        elif queries := unanswered(sim.state.misses.queries, sim.kinds.values()):
            unchecked[name_of(check)] = describe(queries[0])
        if (violated := invariant_finding(sim)) is not None:
            return violated
        if isinstance(reason, str):
            name = name_of(check)
            if reason.startswith(NOTHING_TO_CHECK):  # An idle store is not unsafe.
                name, reason = "DoesWork", "no operation succeeds"
            return Finding(
                FindingKind.FINAL_CHECK,
                name,
                reason,
                sim.now,
                len(sim.trace),
            )
    return None


def idleness_finding(case: Case, sim: Simulation) -> Finding | None:
    """Report a system that does no work, either in this run or without faults."""
    work = None if case.has_heavy_tails else case.sweep.work
    if work is None or (reason := first_failure(work, work(sim))) is None:
        return None
    unchecked = replace(case, sweep=replace(case.sweep, work=None))
    # The random workload of one seed may happen to have no request of this kind.
    for seed in dict.fromkeys((case.seed, 0)):
        calm = judge(replace(unchecked, seed=seed).without_faults())
        if calm.sim is None or first_failure(work, work(calm.sim)) is None:
            return None  # Any failure of that run is not a failure of this one.
    reason += ", even without faults"
    return Finding(FindingKind.FINAL_CHECK, "DoesWork", reason, sim.now, len(sim.trace))


def error_finding(error: BaseException, sim: Simulation | None) -> Finding:
    """Describe an exception raised while building or running a simulation."""
    traceback = "".join(format_exception(error))
    time, events = (sim.now, len(sim.trace)) if sim is not None else (0.0, 0)
    return Finding(
        FindingKind.ERROR, type(error).__name__, str(error), time, events, traceback
    )


def worker_finding() -> Finding:
    """Describe a seed that crashed its worker twice."""
    reason = "the worker process died, and died again when this seed was rerun alone"
    return Finding(FindingKind.WORKER, "WorkerDied", reason)
