"""The ``shrink`` and ``replay`` functions."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from lessons.check.shrinking.messages import delivered, is_choice
from lessons.check.shrinking.repro_command import command_for
from lessons.check.shrinking.shrinker import Accept, OutOfRuns, Shrinker, parameter
from lessons.check.sweeps.case import Case, FinalCheck, Seed, Sweep, as_sweep
from lessons.check.sweeps.progress import bar
from lessons.check.sweeps.result import Failure
from lessons.check.sweeps.verdict import CaseResult, FindingKind, judge
from lessons.node.plain_data import counted
from lessons.sim import Action, Simulation
from lessons.trace import Trace

if TYPE_CHECKING:
    from lessons.viz import Table

MAX_RUNS = 4000  # The default limit on the number of runs.


@dataclass(frozen=True)
class Size:
    """The size of a case and its run.

    Attributes:
        faults: The number of actions: faults, repairs and scripted requests.
        operations: The number of items in the workload parameters.
        messages: The number of messages delivered.
        events: The number of events in the trace.
        seconds: The duration in virtual seconds.
    """

    faults: int
    operations: int
    messages: int
    events: int
    seconds: float

    @classmethod
    def of(cls, case: Case, result: CaseResult) -> Size:
        """Measure a case and the result of running it."""
        operations = sum(len(parameter(case, name)) for name in case.sweep.operations)
        if result.sim is None:
            return cls(len(case.actions or ()), operations, 0, 0, 0.0)
        sim = result.sim
        faults = [action for action in sim.actions if not is_choice(action)]
        return cls(
            len(faults), operations, len(delivered(sim.trace)), len(sim.trace), sim.now
        )


@dataclass(frozen=True)
class ShrinkResult:
    """The result of ``shrink``. It is a failing run, so ``bool()`` raises TypeError.

    Attributes:
        failure: The smallest failing case found.
        original: The failure before shrinking.
        before: The size of the original.
        after: The size of the smallest case.
        runs: The number of candidates tried.
        minimal: Whether shrinking finished, so that no further step preserves the
            failure. It is False if ``max_runs`` was reached first.
        result: The result of running the smallest case.
    """

    failure: Failure
    original: Failure
    before: Size
    after: Size
    runs: int
    minimal: bool
    result: CaseResult = field(repr=False, compare=False)

    def __bool__(self) -> bool:
        raise TypeError("a shrunk run always fails: assert on a sweep or a replay")

    @property
    def trace(self) -> Trace:
        """The trace of the smallest case."""
        return self.result.trace

    @property
    def line(self) -> str:
        """A shell command, or failing that a Python call, that reproduces the case."""
        return command_for(self.failure.case)

    @property
    def sentence(self) -> str:
        """A one-sentence summary of the result."""
        parts = [
            counted(self.after.faults, "fault"),
            counted(self.after.messages, "message"),
        ]
        if self.before.operations:
            parts.insert(1, counted(self.after.operations, "operation"))
        events = counted(self.after.events, "event")
        caveat = "" if self.minimal else " (run limit reached)"
        if self.after.events > self.before.events:
            caveat += ". Removing faults can add events, because more gets done"
        failure = str(self.failure).removesuffix(".")  # It may end with a sentence.
        return (
            f"{failure}: reduced to {', '.join(parts)} and {events} (from "
            f"{self.before.events:,}) in {counted(self.runs, 'run')}{caveat}."
        )

    def table(self) -> Table:
        """Return a table of the sizes before and after shrinking."""
        from lessons.viz import table

        names = ("faults", "operations", "messages", "events", "seconds")
        rows = [
            [name, getattr(self.before, name), getattr(self.after, name)]
            for name in names
        ]
        return table(rows, self.sentence, ["part", "before", "after"])

    def __repr__(self) -> str:
        return f"{self.sentence}\n{self.line}"

    def _repr_mimebundle_(self, **_: Any) -> dict[str, str]:
        from lessons.viz.html_helpers import escape

        shown = self.table()
        style = "white-space: pre-wrap; overflow-wrap: anywhere"
        line = f'<pre style="{style}">{escape(self.line)}</pre>'
        return {
            "text/plain": f"{shown.text()}\n{self.line}",
            "text/html": shown.html() + line,
        }


def shrink(
    failure: Failure | Case,
    *,
    messages: bool = True,
    max_runs: int = MAX_RUNS,
    progress: bool | None = None,
    accept: Accept | None = None,
) -> ShrinkResult:
    """Reduce a failing case by delta debugging, while preserving the failure.

    Each round removes faults and client operations, moves faults earlier, drops
    messages and shortens the run. Rounds repeat until nothing changes. The result is
    deterministic.

    Args:
        failure: A failure from ``sweep``, or a failing ``Case``.
        messages: Whether to try dropping messages. With False, only the remaining
            faults disturb the run.
        max_runs: The maximum number of candidates to run.
        progress: Whether to show a progress bar. By default it is shown on a terminal.
        accept: A further condition on each smaller case and its finding.

    Raises:
        NotReproduced: If the case does not fail when it is run again.
        ValueError: If the failure was a worker crash, or the sweep's ``operations``
            names a parameter that is not a tuple.
    """
    case = failure.case if isinstance(failure, Failure) else failure
    if isinstance(failure, Failure) and failure.finding.kind is FindingKind.WORKER:
        raise ValueError(
            f"failure is {failure}: running it again would kill this process too"
        )
    with bar(max_runs, progress, "runs") as show:
        shrinker = Shrinker(case, max_runs, messages, show, accept)
        original = shrinker.failure()
        before = Size.of(shrinker.case, shrinker.result)
        minimal = False
        with suppress(OutOfRuns):
            shrinker.shrink()
            minimal = True
    after = Size.of(shrinker.case, shrinker.result)
    return ShrinkResult(
        shrinker.failure(),
        original,
        before,
        after,
        shrinker.runs,
        minimal,
        shrinker.result,
    )


def replay(
    build: Callable[..., Simulation] | Sweep,
    seed: Seed,
    *,
    until: float | None = None,
    final_checks: Callable[..., Any] | Sequence[FinalCheck] = (),
    parameters: Mapping[str, Any] | None = None,
    actions: Iterable[Action | Mapping[str, Any]] | None = None,
) -> CaseResult:
    """Run a single case, such as one that ``shrink`` printed.

    Args:
        build: A function that returns a ``Simulation`` for a seed, or a ``Sweep``.
        seed: The seed.
        until: The end of the run in virtual seconds. It overrides that of a ``Sweep``.
        final_checks: Functions that check the finished run, after those of a ``Sweep``.
        parameters: Keyword arguments for ``build``. They extend those of a ``Sweep``.
        actions: ``Action`` objects, or their JSON form, to replace the scheduled
            faults.

    Returns:
        A result whose ``finding`` is the failure or None, and whose ``trace`` is the
        run.
    """
    scenario = as_sweep(build, final_checks=final_checks)
    plan = None if actions is None else tuple(map(as_action, actions))
    return judge(Case(scenario, seed, parameters or {}, plan, until))


def as_action(item: Action | Mapping[str, Any]) -> Action:
    """Convert an action from its JSON form if necessary."""
    return item if isinstance(item, Action) else Action.from_json(item)
