"""Counterexamples: small cases that a naive design fails and the correct one passes.

A chapter declares its counterexamples, and the test suite runs both versions of each::

    COUNTEREXAMPLES = (
        Counterexample(
            title="vote not persisted",
            naive=ForgetsVotes,
            correct=Raft,
            invariant="ElectionSafety",
            check=SimulationCheck(forgotten_vote, until=0.5),
            explanation="n2 votes for n1, restarts, and votes for n3 in the same term.",
            source="Raft, section 5.2",
        ),
    )

A *version* is the class or function under test. A *check* is any function that takes a
version and returns the names of the invariants that it violates. This module provides
three: ``SimulationCheck`` runs a simulation, ``ExhaustiveCheck`` explores every
schedule, and ``PropertyCheck`` tests a property of plain functions.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar, cast

from lessons.check.check_result import CheckResult, failures, first_failure
from lessons.check.explore import ExplorationResult, Explorer
from lessons.check.sweeps.case import Case, FinalCheck, Seed, Sweep
from lessons.check.sweeps.verdict import judge
from lessons.sim.observers import added_watched

if TYPE_CHECKING:
    from lessons.sim import Simulation
    from lessons.trace import Trace
    from lessons.viz import Player

K = TypeVar("K")

#: Takes a version and returns the names of the invariants that it violates.
Check = Callable[[Any], Iterable[str]]


@dataclass(frozen=True)
class Failure:
    """How a version fails a check. A check's ``failure`` method returns one, or None.

    Attributes:
        name: The name of the invariant.
        reason: What went wrong, with the values involved.
        trace: The failing run, if the check runs a simulation.
    """

    name: str
    reason: str = ""
    trace: Trace | None = None


@dataclass(frozen=True)
class Counterexample:
    """A case in which a naive design violates an invariant and the correct one does
    not.

    Attributes:
        title: A short description of the mistake.
        naive: The class or function that contains the mistake.
        correct: The correct class or function.
        invariant: The name of the invariant that the naive design violates.
        check: A function that runs a version in this case and returns the names of the
            invariants that it violates.
        explanation: One or two sentences that explain the failure.
        source: Where the bug was reported, or the part of a paper that prevents it.
        guaranteed: False if a correct design with other settings may fail this case.
            *Test my edit* then leaves it out.
    """

    title: str
    naive: Any
    correct: Any
    invariant: str
    check: Check
    explanation: str
    source: str
    guaranteed: bool = True

    def verdict(self, version: Any) -> tuple[str, ...]:
        """Return the names of the invariants that ``version`` violates in this case."""
        return tuple(failures(self.check, self.check(version)))

    def failure(self) -> Failure | None:
        """Run the naive design, and return how it fails, or None if it passes."""
        if hasattr(self.check, "failure"):
            found: Failure | None = self.check.failure(self.naive)
            return found
        return next(map(Failure, self.verdict(self.naive)), None)

    def run(self, version: Any = None) -> Trace:
        """Run ``version`` (by default the correct one) and return its trace.

        Raises:
            TypeError: If the check is not a ``SimulationCheck``.
        """
        if not isinstance(self.check, SimulationCheck):
            raise TypeError(
                f"check is {self.check!r}: only a SimulationCheck produces a trace"
            )
        return self.check.run(self.correct if version is None else version)

    def versus(
        self, wrap: Callable[[Any], Any] = lambda version: version, **options: Any
    ) -> Player:
        """Play the naive and the correct version side by side.

        Args:
            wrap: A function applied to each version before it runs, for example to add
                watched fields with ``with_mixin``.
            **options: Passed to ``lessons.viz.compare``.

        Raises:
            TypeError: If the check is not a ``SimulationCheck``.
        """
        from lessons.viz import compare

        runs = [self.run(wrap(version)) for version in (self.naive, self.correct)]
        return compare(
            *runs, labels=(self.naive.__name__, self.correct.__name__), **options
        )


def variant(
    base: type[K],
    name: str | None = None,
    /,
    *,
    mixins: Iterable[type] = (),
    **attributes: object,
) -> type[K]:
    """Return a subclass of ``base`` with some class attributes replaced.

    >>> class Server:
    ...     timeout = 1.0
    >>> hasty = variant(Server, "HastyServer", timeout=0.1)
    >>> hasty.__name__, hasty.timeout, Server.timeout
    ('HastyServer', 0.1, 1.0)

    Args:
        base: The class to extend.
        name: The name that traces and tables show. The default is that of ``base``.
        mixins: Classes whose methods take precedence over those of ``base``.
        **attributes: The attributes and methods of the new class.
    """
    inherited = {"__doc__": base.__doc__, "__module__": base.__module__}
    return type(name or base.__name__, (*mixins, base), inherited | attributes)


def with_mixin(kind: type[K], mixin: type) -> type[K]:
    """Return a subclass of ``kind`` that has the same name and includes ``mixin``.

    Use it to add instrumentation to any version of a node. The mixin comes first in the
    method resolution order, unless ``kind`` already includes it. The fields in your own
    class's ``watched`` are added to the mixin's.
    """
    combined: Any = variant(kind, mixins=[] if issubclass(kind, mixin) else [mixin])
    if own := added_watched(combined, mixin):
        combined.watched = tuple(dict.fromkeys((*combined.watched, *own)))
    return cast("type[K]", combined)


def counterexample_for(
    naive: Any, counterexamples: Iterable[Counterexample]
) -> Counterexample:
    """Return the first of ``counterexamples`` that has the given naive design.

    Args:
        naive: The class or function, or the description of its mistake, as in the
            column "mistake" of a chapter's table.
        counterexamples: The chapter's counterexamples.

    Raises:
        LookupError: If there is none.
    """
    known = tuple(counterexamples)
    for found in known:
        if found.naive is naive or found.title == naive:
            return found
    name = getattr(naive, "__name__", naive)
    names = ", ".join(each.naive.__name__ for each in known)
    raise LookupError(f"no counterexample for {name}: the naive designs are {names}")


@dataclass(frozen=True)
class SimulationCheck:
    """A check that runs a version in the simulator.

    Attributes:
        build: Creates the simulation. It is called as ``build(version)``, or as
            ``build(version, seed)`` if ``seeds`` is given.
        until: The end of the run in virtual seconds, or None to run until no events
            remain.
        final_checks: One or more functions that check the finished run. See ``Sweep``.
        seeds: The seeds to run. By default there is a single run.
    """

    build: Callable[..., Simulation]
    until: float | None = None
    final_checks: Callable[..., Any] | Sequence[FinalCheck] = ()
    seeds: Iterable[Seed] = ()

    def __call__(self, version: Any) -> tuple[str, ...]:
        """Return the distinct names of the failures found, at most one per seed.

        Each is the name of an invariant, a final check or an exception class.
        """
        found = (result.finding for result in map(judge, self.cases(version)))
        return tuple(dict.fromkeys(each.name for each in found if each))

    def failure(self, version: Any) -> Failure | None:
        """Return a version's first failing run, or None."""
        for result in map(judge, self.cases(version)):
            if result.finding:
                trace = None if result.sim is None else result.trace
                return Failure(result.finding.name, result.finding.reason, trace)
        return None

    def cases(self, version: Any) -> Iterator[Case]:
        """Return the runs of a version, one per seed."""
        sweep = Sweep(partial(self._simulation, version), self.until, self.final_checks)
        return (Case(sweep, seed) for seed in self._seeds)

    def run(
        self, version: Any, seed: Seed | None = None, *, to_the_end: bool = False
    ) -> Trace:
        """Run a version and return its trace. Final checks are not applied.

        Args:
            version: The class or function under test.
            seed: The seed. The default is the first of ``seeds``.
            to_the_end: Whether to disable the invariants, so that the run continues
                past a violation and shows its consequences.

        Raises:
            ValueError: If a seed is given, but the check has no ``seeds``.
        """
        if seed is not None and not self.seeds:
            raise ValueError(f"seed is {seed!r}: this scenario does not take a seed")
        sim = self._simulation(version, self._seeds[0] if seed is None else seed)
        if to_the_end:
            sim.set_invariants(())
        return sim.run(self.until)

    def _simulation(self, version: Any, seed: Seed) -> Simulation:
        return self.build(version, seed) if self.seeds else self.build(version)

    @property
    def _seeds(self) -> tuple[Seed, ...]:
        return tuple(self.seeds) or (0,)


@dataclass(frozen=True)
class PropertyCheck:
    """A check that tests a property of plain functions or data structures.

    Attributes:
        law: The property. It returns the same values as a final check of a ``Sweep``.
            Its function name is reported as the invariant's name.
        case: Builds the property's arguments from a version. By default the version is
            the only argument.
    """

    law: Callable[..., CheckResult]
    case: Callable[[Any], tuple[Any, ...]] = lambda version: (version,)

    def __call__(self, version: Any) -> tuple[str, ...]:
        """Return the property's name in a tuple if it is violated, or else ``()``."""
        return (self.law.__name__,) if self.failure(version) else ()

    def failure(self, version: Any) -> Failure | None:
        """Return how a version violates the property, or None."""
        reason = first_failure(self.law, self.law(*self.case(version)))
        return Failure(self.law.__name__, reason) if reason else None


class ExhaustiveCheck:
    """A check that explores every schedule of a small system up to a given length.

    Args:
        build: Creates the simulation from a version.
        moves: The maximum schedule length, normally the length of the naive design's
            shortest failing schedule.
        **bounds: Passed to ``Explorer``.
    """

    def __init__(
        self, build: Callable[[Any], Simulation], moves: int, **bounds: Any
    ) -> None:
        self.build = build
        self.moves = moves
        self.bounds = bounds

    def __call__(self, version: Any) -> tuple[str, ...]:
        """Return the name of a violated invariant in a tuple, or else ``()``."""
        broken = self.explore(version, depth=self.moves).invariant
        return (broken,) if broken else ()

    def failure(self, version: Any) -> Failure | None:
        """Return a version's shortest failing run, or None."""
        result = self.explore(version, depth=self.moves)
        if result.finding is None:
            return None
        return Failure(result.finding.invariant, result.finding.reason, result.trace)

    def explore(self, version: Any, **options: Any) -> ExplorationResult:
        """Explore a version without the ``moves`` limit and return the full result.

        Args:
            version: The class under test.
            **options: Arguments for ``Explorer`` that extend or override ``bounds``.
        """
        return Explorer(
            partial(self.build, version), **{**self.bounds, **options}
        ).run()
