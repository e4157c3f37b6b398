"""The result of a sweep and its failures."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from lessons.check.sweeps.case import Case, Seed, Sweep
from lessons.check.sweeps.verdict import Finding, Unchecked, judge
from lessons.node.plain_data import counted
from lessons.trace import Trace
from lessons.trace.records import Record

if TYPE_CHECKING:
    from lessons.viz import Table

ROWS = 10  # The default number of failures in a table.


@dataclass(frozen=True)
class Failure:
    """A seed that violated an invariant, failed a final check or raised an exception.

    Pass it to ``shrink`` to get a smaller run with the same failure.

    Attributes:
        case: The information needed to repeat the run.
        seed: The seed.
        finding: The details of the failure.
    """

    case: Case = field(repr=False, compare=False)
    seed: Seed
    finding: Finding = field(repr=False)

    @property
    def invariant(self) -> str:
        """The name of the invariant, the final check or the exception class."""
        return self.finding.name

    @property
    def reason(self) -> str:
        """A description of the failure."""
        return self.finding.reason

    @property
    def events(self) -> int:
        """The number of events in the failing run."""
        return self.finding.events

    @property
    def traceback(self) -> str:
        """The formatted traceback, or "" if the failure was not an exception."""
        return self.finding.traceback

    @property
    def trace(self) -> Trace:
        """The trace of the failing run. Each access runs the seed again.

        Raises:
            NotBuilt: If the failure occurred while building the simulation.
        """
        return judge(self.case).trace

    def __str__(self) -> str:
        return f"seed {self.seed}: {self.finding}"


@dataclass(frozen=True)
class SweepResult:
    """The result of ``sweep``.

    Seeds and failures are in the order of the given seeds, whichever engine ran them.
    The result is truthy only if it ``holds`` and no property is ``unchecked``, so a
    test can be written as ``assert sweep(...)``.

    Attributes:
        sweep: The scenario.
        seeds: The seeds that were run.
        failures: One ``Failure`` per failing seed.
        left: The seeds that were not run because the sweep stopped early.
        stopped: The reason for stopping early, or "".
        seconds: The wall-clock duration in seconds.
        unchecked: A sentence about each property that no seed gave anything to examine.
    """

    sweep: Sweep = field(repr=False, compare=False)
    seeds: tuple[Seed, ...]
    failures: tuple[Failure, ...]
    left: tuple[Seed, ...] = ()
    stopped: str = ""
    seconds: float = field(default=0.0, compare=False)
    unchecked: tuple[str, ...] = ()

    @classmethod
    def of(
        cls,
        sweep: Sweep,
        given: Sequence[Seed],
        found: Mapping[Seed, Finding | Unchecked],
        stopped: str,
        seconds: float,
    ) -> SweepResult:
        """Build a result from findings that arrived in any order."""
        failed = [
            (seed, finding)
            for seed in given
            if isinstance(finding := found.get(seed), Finding)
        ]
        passed = [each for seed in given if isinstance(each := found.get(seed), dict)]
        unchecked = tuple(
            f"{name} was not checked, because {reason}."
            for name, reason in (passed[0] if passed and not failed else {}).items()
            if all(name in each for each in passed)
        )
        return cls(
            sweep,
            tuple(seed for seed in given if seed in found),
            tuple(
                Failure(Case(sweep, seed), seed, finding) for seed, finding in failed
            ),
            tuple(seed for seed in given if seed not in found),
            stopped,
            seconds,
            unchecked,
        )

    @property
    def first(self) -> Failure | None:
        """The first failure, or None."""
        return self.failures[0] if self.failures else None

    @property
    def holds(self) -> bool:
        """Whether there was at least one seed, and every seed was run and passed."""
        return bool(self.seeds) and not self.failures and not self.left

    def __bool__(self) -> bool:
        return self.holds and not self.unchecked

    @property
    def rate(self) -> float:
        """The throughput in seeds per wall-clock second."""
        return len(self.seeds) / self.seconds if self.seconds else 0.0

    @property
    def sentence(self) -> str:
        """A short summary of the result."""
        count = len(self.failures)
        runs = counted(len(self.seeds), "seed")
        what = f"{count:,} failed, first at {self.first}" if count else "no failures"
        stopped = (
            f" Stopped with {counted(len(self.left), 'seed')} left: {self.stopped}."
            if self.left
            else ""
        )
        what = what.removesuffix(".")  # The reason may be a whole sentence.
        return " ".join([f"{runs}: {what}.{stopped}", *self.unchecked])

    def records(self) -> list[Record]:
        """Return a flat dictionary per seed run, as ``pandas.DataFrame`` takes them.

        Each has the ``seed`` and whether it ``passed``. The other values are None if it
        did: the ``kind`` of failure, the ``invariant``, the ``reason``, the ``time`` in
        virtual seconds and the number of ``events``. See ``Finding``.
        """
        findings = {each.seed: each.finding for each in self.failures}
        return [_record(seed, findings.get(seed)) for seed in self.seeds]

    def table(self, rows: int = ROWS) -> Table:
        """Return a table of the first ``rows`` failures."""
        from lessons.viz import table

        shown = [
            [str(each.seed), each.invariant, each.reason, each.events]
            for each in self.failures[:rows]
        ]
        return table(shown, self.sentence, ["seed", "violated", "reason", "events"])

    def __repr__(self) -> str:
        return self.sentence

    def _repr_mimebundle_(self, **_: Any) -> dict[str, str]:
        from lessons.viz import verdict

        holds = None if self.unchecked else self.holds
        shown = self.table() if self.failures else verdict(self.sentence, holds)
        return shown._repr_mimebundle_()


def _record(seed: Seed, finding: Finding | None) -> Record:
    return {
        "seed": seed,
        "passed": finding is None,
        "kind": finding.kind.value if finding else None,
        "invariant": finding.name if finding else None,
        "reason": finding.reason if finding else None,
        "time": finding.time if finding else None,
        "events": finding.events if finding else None,
    }
