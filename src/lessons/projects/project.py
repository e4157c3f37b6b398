"""The description of a project: its stages, their scenarios and their properties."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache, partial, wraps
from importlib import import_module
from importlib.resources import files
from inspect import getdoc
from types import ModuleType
from typing import Any

from lessons.check import Sweep, invariant
from lessons.check.sweeps.case import Case
from lessons.node import LessonsError
from lessons.projects.model import Model, Trial, trials
from lessons.projects.progress import Situation
from lessons.projects.script import Script
from lessons.sim import Simulation
from lessons.trace import Trace, TraceEvent
from lessons.viz.draw import Content

NAMES = ("raft", "kv", "lsm", "commit", "crdt", "log")

#: Yields a description of each violation in a finished run. Its docstring states it.
Property = Callable[[Trace], Iterator[str]]
#: Tests one rule with the project's ``Script``. The first paragraph of its docstring
#: states the rule, and the second tells the student what happens in the run.
Rule = Callable[[Any], None]
#: Yields the index of each event that changes a run's picture, with the new picture.
Pictures = Callable[[Trace], Iterator[tuple[int, Content]]]
#: Yields the events that belong in the report of a random run, each with a clause.
Steps = Callable[[Trace], Iterator[tuple[TraceEvent, str]]]


class ProjectError(LessonsError):
    """A project, its folder or its solution cannot be used."""


def summary(documented: object, paragraph: int = 0) -> str:
    """Return a paragraph of a docstring as one line."""
    return " ".join((getdoc(documented) or "").split("\n\n")[paragraph].split())


def statement(script: type[Script], name: str) -> str:
    """Return the sentence with which a project's specification states a rule."""
    path = files(script.__module__.rpartition(".")[0]) / "README.md"
    text = " ".join(path.read_text(encoding="utf-8").split()) + " "
    return text.split(f"- **{name}.** ")[1].partition(". ")[0] + "."


def safety(check: Property) -> Property:
    """Declare that a property holds however early a run stops.

    The shrinker may then cut the run short and move its faults. It does neither for
    other properties, which a correct solution could fail in such a run.
    """
    return invariant(summary(check))(check)


@lru_cache(maxsize=1)
def _trace(sim: Simulation, now: float) -> Trace:
    """Return a run's trace, decoding it only once for all properties."""
    return sim.trace


def _final_check(check: Property) -> Callable[[Simulation], Iterator[str]]:
    return wraps(check)(lambda sim: check(_trace(sim, sim.now)))


@dataclass(frozen=True)
class Scenario:
    """One kind of run.

    Attributes:
        build: Returns the simulation for a seed and a solution. Its docstring tells
            the student what happens in the run.
        until: The end of the run in virtual seconds.
        properties: The checks of the finished run, in order.
        excuse: Whether a run, up to its failure, has by chance come to need a later
            stage. Such a failure does not count.
    """

    build: Callable[[int, ModuleType], Simulation]
    until: float
    properties: Sequence[Property]
    excuse: Callable[[Trace], bool] | None = None

    def case(self, seed: int, solution: ModuleType) -> Case:
        """Return the run of a solution under one seed."""
        build = partial(self._build, solution)
        checks = [_final_check(each) for each in self.properties]
        return Case(Sweep(build, self.until, checks, name="project"), seed)

    def _build(self, solution: ModuleType, seed: int) -> Simulation:
        return self.build(seed, solution)


@dataclass(frozen=True)
class Stage:
    """One step of a project.

    Attributes:
        title: The stage's heading in the specification.
        scenarios: The kinds of run. Consecutive seeds use them in turn.
        seeds: The number of random runs that a solution must pass.
        rules: The rules that the stage teaches. They are tested first.
        situations: The starting points from which a solution must make progress.
        losses: The most runs of each situation that lose one message. It is 0 if the
            stage's network is reliable.
    """

    title: str
    scenarios: Sequence[Scenario]
    seeds: int
    rules: Sequence[Rule] = ()
    situations: Sequence[Situation] = ()
    losses: int = 24

    def scenario(self, seed: int) -> Scenario:
        """Return the scenario that a seed selects."""
        return self.scenarios[seed % len(self.scenarios)]


@dataclass(frozen=True)
class Project:
    """A system to build.

    Attributes:
        title: The heading of the specification.
        classes: The names that a solution must define.
        stages: The stages, which the student numbers from 1.
        script: The class with which its rules are tested.
        pictures: Draws a run.
        models: The generators of its sequences.
        situations_first: Whether the situations precede the scripts and sequences. They
            should if those would report a lack of progress as a wrong result.
        plays_peers: Whether its scripts and sequences play other nodes. They then make
            assumptions about the design, so a teacher reviews a stage that fails only
            those checks.
        steps: What a random run's report tells besides faults and recorded operations.
        evidence: Yields the last lines of every report.
        revealing: Returns a solution that also records what the pictures need. It is
            used only for the run that is drawn, so it cannot affect a verdict.
    """

    title: str
    classes: Sequence[str]
    stages: Sequence[Stage]
    script: type[Script]
    pictures: Pictures
    models: Sequence[type[Model]] = ()
    situations_first: bool = False
    plays_peers: bool = True
    steps: Steps | None = None
    evidence: Callable[[Trace], Iterator[str]] | None = None
    revealing: Callable[[ModuleType], ModuleType] | None = None

    def trials(self, number: int) -> list[Trial]:
        """Return a stage's generated sequences, which are the same for every seed."""
        found: list[Trial] = []
        for model in self.models:
            found += trials(model, number, first=len(found))
        return found

    def heading(self, number: int) -> str:
        """Return the heading of a stage."""
        return f"Stage {number}: {self.stages[number - 1].title}"


def find(name: str) -> Project:
    """Return the project called ``name``, or raise ProjectError."""
    if name not in NAMES:
        raise ProjectError(
            f"There is no project {name!r}. The projects are: {', '.join(NAMES)}."
        )
    project: Project = import_module(f"lessons.projects.{name}.checks").PROJECT
    return project
