"""Scenarios and naive designs for the minimal MapReduce."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from random import Random
from typing import Any

from lessons.check import (
    Counterexample,
    SimulationCheck,
    invariant,
    log_uniform,
    with_mixin,
)
from lessons.check.salted_hashes import in_process
from lessons.check.sweeps.liveness import eventually, finish_plan
from lessons.dataflow.compute.study.checks import invariants
from lessons.dataflow.compute.study.checks.invariants import (
    CORE_INVARIANTS,
)
from lessons.dataflow.compute.study.checks.workload import VERSE
from lessons.dataflow.compute.study.view import (
    BACKUP,
    MAP,
    REDUCE,
    AttemptBar,
    end_of,
    map_bars,
)
from lessons.minimal.compute import Heartbeat, Master, Pairs, Worker, run_map
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform, observer, script

BACKUP_AFTER = 1.4  # Seconds. A task normally takes one.


class StaticShares(Master):
    """Divides the map tasks equally among four workers in advance."""

    def choose(self, worker: str) -> str | None:
        share = list(self.splits)[int(worker[1:]) - 1 :: 4]
        allowed = share + self.unfinished
        return next((task for task in self.pending() if task in allowed), None)


class KeepsLostOutput(Master):
    """Assumes that the output of a finished map task stays available."""

    def forget_output(self, task: str) -> None:
        pass


class AcceptsDuplicates(Master):
    """Accepts the result of every attempt that finishes."""

    def abandon_duplicates(self, task: str) -> None:
        pass


@observer
class WatchedMaster(Master):
    """Exposes a master's attempts and output to invariants and pictures."""

    watched = ("bars", "accepted", "remaining", "result", "commits", "splits")

    def start(self) -> None:
        self.origin = self.monotonic
        self.history: dict[int, AttemptBar] = {}
        self.accepted: tuple[str, ...] = ()
        # Each accepted reduce attempt: its task, its number and its part of the output.
        self.commits: tuple[tuple[str, int, Pairs], ...] = ()
        super().start()

    @property
    def bars(self) -> tuple[AttemptBar, ...]:
        """All attempts so far, in the order in which they started."""
        return tuple(self.history.values())

    @property
    def remaining(self) -> tuple[str, ...]:
        """The reduce tasks that have not finished."""
        return tuple(self.unfinished)

    @property
    def result(self) -> Pairs:
        """The job's output so far."""
        return tuple(self.output)

    def extend_bar(self, worker: str, *, abandoned: bool = False) -> None:
        """Extend the bar of a worker's attempt to the present."""
        attempt = self.running[worker].attempt
        _, start, _, label, tone, _ = self.history[attempt]
        now = round(self.monotonic - self.origin, 1)
        self.history[attempt] = (worker, start, now, label, tone, abandoned)

    def assign(self, worker: str, task: str) -> None:
        tone = MAP if task in self.splits else REDUCE
        if any(assignment.task == task for assignment in self.running.values()):
            tone = BACKUP
        super().assign(worker, task)
        now = round(self.monotonic - self.origin, 1)
        label = task + "+" if tone == BACKUP else task
        self.history[self.attempts] = (worker, now, now, label, tone, False)

    def finish(self, worker: str, report: Heartbeat) -> None:
        self.extend_bar(worker)
        task = self.running[worker].task
        before = Counter(self.output)
        super().finish(worker, report)
        added = tuple((Counter(self.output) - before).elements())
        if task in self.splits:
            if task in self.locations:
                self.accepted += (task,)
        elif added or task not in (*self.unfinished, *self.accepted):
            self.accepted += (task,)
            self.commits += ((task, report.attempt, added),)

    def abandon(self, worker: str) -> None:
        self.extend_bar(worker, abandoned=True)
        super().abandon(worker)

    def check_workers(self) -> None:
        for worker in self.running:
            self.extend_bar(worker)
        super().check_workers()


@observer
class WatchedWorker(Worker):
    """Exposes the map outputs that a worker stores."""

    watched = ("stored",)

    @property
    def stored(self) -> tuple[str, ...]:
        """The map tasks whose output this worker has."""
        return tuple(sorted(self.map_outputs))


def NearOptimalMakespan(sim: Simulation) -> str | None:
    """The 12 map tasks take at most 8 s, twice as long as the best schedule."""
    seconds = end_of(map_bars(sim.state["master"].bars))
    if seconds > 8:
        return f"the tasks took {seconds:.0f} s, although 4 s is possible"
    return None


STEADY = Link(Constant(0.0005))


def job(
    design: type[Master] = Master,
    durations: Sequence[float] = (1, 1, 1),
    faults: str = "",
    *,
    maps: int = 4,
    lines: Sequence[str] = VERSE,
    reducers: int = 2,
    speculation: bool = False,
    seed: int | str = 1,
    network: Link = STEADY,
    **options: Any,
) -> Simulation:
    """Build a cluster that counts the words of a text, by default the sample verse.

    Args:
        design: The class of the master.
        durations: For each worker, the seconds that a task takes.
        faults: A fault script.
        maps: The number of map tasks. Each reads one line of the repeated text.
        lines: The text.
        reducers: The number of reduce tasks.
        speculation: Whether stragglers get backup attempts.
        seed: The seed of the simulation.
        network: The behaviour of the links.
        **options: Further arguments for the master.
    """
    if speculation:
        options["backup_after"] = BACKUP_AFTER
    sim = Simulation(seed, network=network, invariants=CORE_INVARIANTS)
    sim.add(
        "master",
        with_mixin(design, WatchedMaster),
        splits=[lines[number % len(lines)] for number in range(maps)],
        reducers=reducers,
        **options,
    )
    for number, duration in enumerate(durations, 1):
        sim.add(f"w{number}", WatchedWorker, duration=duration)
    sim.apply(script(faults) if faults else ())
    return sim


def slow_worker(design: type[Master] = Master, speculation: bool = False) -> Simulation:
    """Twelve map tasks run on four workers, of which w4 is six times slower."""
    return job(design, (1, 1, 1, 6), maps=12, reducers=1, speculation=speculation)


def random_straggler(seed: int) -> Simulation:
    """Run twelve map tasks on four workers, one of which is up to six times slower."""
    rng = Random(seed)
    durations = rng.sample((1, 1, 1, rng.uniform(1, 6)), 4)
    return job(Master, durations, maps=12, reducers=1, speculation=True, seed=seed)


def lost_output(design: type[Master] = Master) -> Simulation:
    """w1 crashes after it has finished m0, and before the reducers start."""
    return job(design, (1, 1, 1), "1.7 crash w1", maps=6)


def two_finishers(design: type[Master] = Master) -> Simulation:
    """A reduce task on the slow w2 gets a backup, and both attempts finish."""
    return job(design, (1, 2.5), maps=1, speculation=True)


def random_faults(seed: int, design: type[Master] = Master) -> Simulation:
    """Three unequal workers crash and pause on a network that loses messages."""
    network = Link(Uniform(0.001, 0.1), loss=0.02, duplicate=0.05)
    sim = job(design, (0.5, 1, 3), maps=3, speculation=True, seed=seed, network=network)
    nemesis = Nemesis(("crash", "pause"), every=1.5, duration=2.0)
    sim.apply(nemesis.plan(sim.world.rng_for("faults"), ("w1", "w2", "w3"), 0.0, 6.0))
    return sim


def random_lines(rng: Random) -> list[str]:
    """Draw four lines, which may be empty or repeat a word."""
    words = VERSE[0].split()
    return [" ".join(rng.choices(words, k=rng.choice((0, 3, 8, 8)))) for _ in range(4)]


def lost_workers(seed: int) -> Simulation:
    """Workers restart, crash for good or are cut off, in any phase of the job.

    Half of the runs have no backups, which would conceal a failure to recover.
    """
    rng = Random(seed)
    durations = rng.sample((0.5, 0.5, 1, 1, 3, 4), rng.choice((1, 2, 3, 4, 5, 5, 6, 6)))
    maps, reducers = rng.randint(1, 4), rng.randint(1, 3)
    if rng.random() < 0.08:  # Task numbers then have two digits.
        maps, reducers = rng.choice(((12, reducers), (maps, 12)))
    sim = job(
        Master,
        durations,
        maps=maps,
        lines=random_lines(Random(f"lines {seed}")),
        reducers=reducers,
        speculation=seed % 2 == 0,
        seed=seed,
        network=Link(Uniform(0.001, 0.2), loss=0.05, duplicate=0.1),
    )
    survivor, *others = (name for name in sim.kinds if name != "master")
    sim.at(rng.uniform(0.5, 6)).restart(survivor)
    for worker in others[:2]:
        start = rng.uniform(0.5, 6)
        if rng.random() < 0.6:
            sim.at(start).crash(worker)
        else:
            sim.at(start).isolate(worker)
            sim.at(start + log_uniform(rng, 0.5, 20)).heal()
    sim.at(rng.uniform(2, 8)).replay_messages(rng.choice((1, 20)))
    sim.at(8.0).set_link(loss=0.0)  # A large shuffle rarely completes despite loss.
    return sim


def AllJobsFinish(sim: Simulation) -> str | None:
    """After the last fault, the job finishes."""
    finish_plan(sim)
    sim.run(sim.now + 0.1)
    eventually(sim, lambda: not invariants.AllJobsFinish(sim), within=120, every=2)
    return str(sim.violation) if sim.violation else invariants.AllJobsFinish(sim)


@invariant("Every worker sends a word to the same reducer.")
def SameWordSameReducer(rng: Random) -> str | None:
    """Map a line as two processes would, which salt the hashes of strings differently.

    The simulated workers share one process, so no run of a job would show this.
    """
    line = rng.choice(VERSE)
    reducers = rng.randint(2, 5)

    def destinations(worker: str) -> set[tuple[str, int]]:
        with in_process(worker, run_map):
            partitions = enumerate(run_map(line, reducers))
        return {(word, index) for index, pairs in partitions for word, _ in pairs}

    if moved := destinations("w1") - destinations("w2"):
        word, index = min(moved)
        return f"one worker sends “{word}” to r{index}, and another does not"
    return None


SHOWN = (
    Counterexample(
        "tasks are divided in advance",
        StaticShares,
        Master,
        "NearOptimalMakespan",
        SimulationCheck(slow_worker, 18.2, NearOptimalMakespan),
        "The job waits for the slow worker to finish its share.",
        "Dean and Ghemawat 2004, section 3.5",
    ),
    Counterexample(
        "finished map tasks never run again",
        KeepsLostOutput,
        Master,
        "AllJobsFinish",
        SimulationCheck(lost_output, 10.0, invariants.AllJobsFinish),
        "The reducers keep trying to fetch from a worker that has crashed.",
        "Dean and Ghemawat 2004, section 3.3",
    ),
    Counterexample(
        "every attempt's result is accepted",
        AcceptsDuplicates,
        Master,
        "OneCommittedOutput",
        SimulationCheck(two_finishers, 7.0),
        "The original attempt and its backup both add their result to the output.",
        "Dean and Ghemawat 2004, sections 3.3 and 3.6",
    ),
)
