"""Scenarios and naive designs for the minimal scheduler."""

from __future__ import annotations

from collections.abc import Sequence
from math import fsum
from typing import Any

from lessons.check import Counterexample, SimulationCheck, variant, with_mixin
from lessons.dataflow.compute.study.checks.invariants import NoOvercommit
from lessons.minimal.scheduler import Attempt, Scheduler, Task, Worker
from lessons.node import Client
from lessons.operations.scheduler.study.checks.invariants import (
    AllTasksFinish,
    OneResultPerTask,
    SharingIncentive,
)
from lessons.operations.scheduler.study.checks.observation import Board, board_of
from lessons.operations.scheduler.study.checks.workload import ENDLESS
from lessons.sim import Constant, Link, Simulation, observer, script

SAFETY = (NoOvercommit, OneResultPerTask)
STEADY = Link(Constant(0.001))


class SumOfShares(Scheduler):
    """Asset fairness: charges a user for all resources together."""

    def share(self, user: str) -> float:
        """Return the sum of a user's fractions."""
        return round(fsum(self.fractions(user)), 9)  # Rounding keeps ties exact.


class Spreading(Scheduler):
    """Prefers the emptiest worker, as Kubernetes does by default."""

    def score(self, task: Task, worker: str) -> float:
        """Return how empty the worker would be."""
        return 1 - super().score(task, worker)


class OldestOnly(Scheduler):
    """A strict first-in, first-out queue."""

    def queue(self) -> list[Task]:
        """Offer only the oldest pending task."""
        return self.pending()[:1]


class AcceptsLateReports(Scheduler):
    """Treats a report on an abandoned attempt as the task's result."""

    history: tuple[Attempt, ...] = ()

    def schedule(self) -> None:
        """Remember every attempt that was started."""
        super().schedule()
        self.history = tuple(dict.fromkeys([*self.history, *self.running.values()]))

    def finish(self, number: int) -> None:
        """Accept the result of any attempt."""
        self.running.pop(number, None)
        self.results[self.history[number - 1].spec.id] = number


@observer
class WatchedScheduler(Scheduler):
    """A mixin that exposes a minimal scheduler's state."""

    watched = ("board", "accepted")
    active = True
    choices = 0  # In the current pass.

    def schedule(self) -> None:
        """Begin a pass."""
        self.choices = 0
        super().schedule()

    def choose(self) -> tuple[Task, str, list[Attempt]] | None:
        """Interrupt a pass that would never end, and so would hang the simulator."""
        self.choices += 1
        if self.choices > 10 * (len(self.tasks) + 1):
            raise TimeoutError("one scheduling pass keeps starting the same tasks")
        return super().choose()

    @property
    def board(self) -> Board:
        """The workers and tasks."""
        return board_of(self)

    @property
    def accepted(self) -> tuple[tuple[str, int], ...]:
        """Each complete task with the attempt whose result was accepted."""
        return tuple(self.results.items())


@observer
class WatchedWorker(Worker):
    """A worker that exposes its attempts."""

    watched = ("running",)

    @property
    def running(self) -> tuple[int, ...]:
        """The numbers of the running attempts."""
        return tuple(self.executions)


class User(Client):
    """Submits single tasks on request."""

    submitted = 0

    def ask_submit(
        self, cores: int = 1, memory: int = 1, priority: int = 0, seconds: float = 5.0
    ) -> None:
        """Submit a task that needs this many cores and GB."""
        if min(cores, memory, seconds) < 0:
            return self.note("cores, memory and seconds must not be negative")
        self.submitted += 1
        name = f"{self.name}-extra{self.submitted}"
        self.send("master", Task(name, self.name, cores, memory, seconds, priority))


def batch(
    owner: str, cores: int, memory: int, count: int = 32, seconds: float = ENDLESS
) -> list[Task]:
    """Return identical tasks, which by default outlast the simulation."""
    return [Task(f"{owner}{n}", owner, cores, memory, seconds) for n in range(count)]


def cluster(
    tasks: Sequence[Task],
    workers: Sequence[tuple[int, int]],
    design: type[Scheduler] = Scheduler,
    seed: int | str = 1,
    network: Link = STEADY,
    invariants: Sequence[Any] = SAFETY,
) -> Simulation:
    """Build a cluster in which each worker has the given cores and GB."""
    sim = Simulation(seed, network=network, invariants=invariants)
    sim.add("master", with_mixin(design, WatchedScheduler), tasks=tasks)
    for number, (cores, memory) in enumerate(workers, 1):
        sim.add(f"w{number}", WatchedWorker, cores=cores, memory=memory)
    sim.add(("alice", "bob"), User)
    return sim


def two_users(design: type[Scheduler]) -> Simulation:
    """Alice and Bob fill 30 cores and 30 GB."""
    tasks = batch("alice", 1, 3, 20) + batch("bob", 1, 1, 20)
    return cluster(tasks, [(30, 30)], design, invariants=(SharingIncentive,))


def slowly(design: type[Scheduler]) -> type[Scheduler]:
    """Return a design that starts one task per pass, for animations."""

    def choose(self: Any) -> Any:
        if self.monotonic == self.last_pass:
            return None
        self.last_pass = self.monotonic
        return design.choose(self)

    return variant(design, choose=choose, last_pass=None)


def oversized_task(design: type[Scheduler]) -> Simulation:
    """Alice's 8-core task precedes Bob's ten small ones on a 4-core worker."""
    tasks = batch("alice", 8, 1, 1) + batch("bob", 1, 1, 10, 0.2)
    return cluster(tasks, [(4, 8)], design)


def late_report(design: type[Scheduler]) -> Simulation:
    """w1 is cut off while it runs a task, and returns after w2 has repeated it."""
    sim = cluster(batch("alice", 1, 1, 1, 0.4), [(1, 1), (1, 1)], design)
    sim.apply(script("0.3 isolate w1; 2.6 heal"))
    return sim


def urgent_task() -> Simulation:
    """Alice fills a worker, and Bob then submits an urgent task."""
    sim = cluster(batch("alice", 1, 2, 4), [(4, 8)])
    sim.apply(script("0.55 bob submit 2 2 1 0.6"))
    return sim


SHOWN = (
    Counterexample(
        "sum of shares",
        SumOfShares,
        Scheduler,
        "SharingIncentive",
        SimulationCheck(two_users, 0.2),
        "Bob runs 12 tasks. Alone on half of the cluster, he would run 15.",
        "Ghodsi et al. 2011, section 5.1",
    ),
    Counterexample(
        "strict arrival order",
        OldestOnly,
        Scheduler,
        "AllTasksFinish",
        SimulationCheck(oversized_task, 3.0, AllTasksFinish),
        "The oldest task fits nowhere, and blocks all the others.",
        "Kubernetes, issue 71486",
    ),
    Counterexample(
        "late reports are accepted",
        AcceptsLateReports,
        Scheduler,
        "OneResultPerTask",
        SimulationCheck(late_report, 3.5),
        "A report on an abandoned attempt replaces the accepted result.",
        "",
    ),
)
