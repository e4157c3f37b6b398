"""Checks of the minimal simulator itself, on random inputs."""

from collections.abc import Iterator
from functools import partial
from random import Random

from lessons.check import invariant
from lessons.foundations.simulation.study.minimal_naive import NoDeduplication, NoSync
from lessons.minimal import simulation as minimal
from lessons.node import Node


@invariant("Events run at their times, in order of time.")
def EventsRunInOrder(rng: Random) -> Iterator[str]:
    """Schedule two batches, so that the second starts from a later time."""
    events = minimal.EventQueue()
    times: list[float] = []
    for _ in range(2):
        times.clear()
        delays = rng.choices([1, 2, 3], k=4)
        due = [events.now + delay for delay in delays]
        for delay in delays:
            events.schedule(delay, lambda: times.append(events.now))
        for _ in delays:
            events.step()
        if times != sorted(due):
            yield f"events scheduled for the times {due} ran at {times}"


@invariant("A disk returns the last write, and a crash undoes only unsynced ones.")
def DiskKeepsWrites(rng: Random) -> Iterator[str]:
    """Also change each value in memory, which must not affect the disk."""
    disk = minimal.Disk()
    survivors = [0]  # The synced value, followed by those that were written since.
    steps = []
    for number, step in enumerate(rng.choices(["put", "sync", "crash"], k=6), 1):
        steps.append(f"put [{number}]" if step == "put" else step)
        if step == "put":
            value = [number]
            disk.put("x", value)
            value.clear()
            survivors.append(number)
        else:
            getattr(disk, step)()
        disk.get("x", []).clear()
        stored = disk.get("x", [0])
        allowed = survivors if step == "crash" else survivors[-1:]
        if stored not in [[each] for each in allowed]:
            yield f"after {', '.join(steps)}, a key that held [0] holds {stored}"
        if step != "put":
            survivors = list(stored)


@invariant("A timer fires when it is due, unless its node has crashed.")
def TimersEndInCrashes(rng: Random) -> Iterator[str]:
    """Restart a node that sets a timer whenever it starts."""
    sim = minimal.Simulator(0)
    fired: list[float] = []
    delay = rng.choice([1, 3, 5])

    class Sleeper(Node):
        def start(self) -> None:
            self.after(delay, lambda: fired.append(sim.events.now))

    sim.add("node", Sleeper)
    sim.events.schedule(2, sim.crash, "node")
    sim.events.schedule(4, sim.start, "node")
    sim.run(until=10)
    if fired != ([delay, 4 + delay] if delay < 2 else [4 + delay]):
        yield (
            f"a node sets a timer for {delay} s at each start, and is down from 2 s "
            f"to 4 s, but its timers fire at {fired}"
        )


@invariant("The same seed always gives the same run.")
def Determinism(rng: Random) -> Iterator[str]:
    """Compare the traces of two runs."""
    seed = rng.randrange(1000)
    first, second = (minimal.scenario(seed) for _ in range(2))
    first.run(until=30)
    second.run(until=30)
    if first.trace != second.trace:
        yield f"two runs of scenario({seed}) have different traces"


@invariant("The listing's own invariants hold in its own simulator.")
def NoFailingSeed(rng: Random) -> Iterator[str]:
    """Sweep a few seeds."""
    for seed in minimal.failing_seeds(rng.sample(range(1000), 3)):
        yield f"failing_seeds([{seed}]) reports a violation"


def ScenarioCompletes(rng: Random) -> Iterator[str]:
    """Every addition is acknowledged in the listing's own simulator."""
    seed = rng.randrange(1000)
    sim = minimal.scenario(seed)
    sim.run(until=30)
    for name, process in sim.processes.items():
        node = process.node
        if not isinstance(node, minimal.CounterClient):
            continue
        if node.acknowledged < node.additions:
            yield f"{name} is still waiting after 30 s of scenario({seed})"


def SweepsFindBugs(rng: Random) -> Iterator[str]:
    """The listing's seed sweep exposes a counter that is wrong."""
    first = rng.randrange(1000)
    for design, crash in ((NoDeduplication, False), (NoSync, True)):
        fails = partial(minimal.failing_seeds, counter=design, crash=crash)
        if not any(fails([seed]) for seed in range(first, first + 500)):
            yield f"{design.__name__} passes the 500 seeds from {first}"


CHECKS = (
    EventsRunInOrder,
    DiskKeepsWrites,
    TimersEndInCrashes,
    Determinism,
    NoFailingSeed,
    ScenarioCompletes,
    SweepsFindBugs,
)
