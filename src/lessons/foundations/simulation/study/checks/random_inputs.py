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
    """Also change the inside of each value in memory, which must not reach the disk."""
    disk = minimal.Disk()
    # For each key, the synced number, followed by those that were written since.
    survivors = {"x": [0], "y": [0]}
    steps = []
    for number, step in enumerate(rng.choices(["x", "y", "sync", "crash"], k=8), 1):
        if step in survivors:
            steps.append(f"put {step} = [[{number}]]")
            value = [[number]]
            disk.put(step, value)
            value[0].clear()
            survivors[step].append(number)
        else:
            steps.append(step)
            getattr(disk, step)()
        for key, numbers in survivors.items():
            disk.get(key, [[0]])[0].clear()
            stored = disk.get(key, [[0]])
            allowed = numbers if step == "crash" else numbers[-1:]
            if stored not in [[[each]] for each in allowed]:
                yield (
                    f"after {', '.join(steps)}, with changes only to objects in "
                    f"memory in between, get({key!r}, [[0]]) returns {stored}"
                )
                return
            if step not in survivors:
                numbers[:] = stored[0]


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


@invariant("A restarted node has its own synced data, and none of its attributes.")
def OnlyDiskSurvives(rng: Random) -> Iterator[str]:
    """Count each node's starts, both in memory and on disk."""
    sim = minimal.Simulator(0)
    counts: dict[str, tuple[int, int]] = {}

    class Starter(Node):
        starts = 0

        def start(self) -> None:
            self.starts += 1
            self.disk.put("starts", self.disk.get("starts", 0) + 1)
            self.disk.sync()
            counts[self.name] = (self.starts, self.disk.get("starts"))

    restarts = rng.choices("ab", k=rng.randint(1, 4))
    for name in "ab":
        sim.add(name, Starter)
    for time, name in enumerate(restarts, 1):
        sim.events.schedule(time, sim.crash, name)
        sim.events.schedule(time + 0.5, sim.start, name)
    sim.run(until=10)
    for name, (memory, disk) in counts.items():
        if (memory, disk) != (1, starts := 1 + restarts.count(name)):
            yield f"start {starts} is number {memory} in memory, and {disk} on disk"


@invariant("A run checks the invariants after every event, up to its end time.")
def EveryEventIsChecked(rng: Random) -> Iterator[str]:
    """Let one event break an invariant, and the next event repair it."""
    sim = minimal.Simulator(0)
    happened: list[int] = []
    times = sorted(rng.choices(range(1, 6), k=8))
    for time in times:
        sim.events.schedule(time, happened.append, time)
    bad, until = rng.randint(1, 8), rng.randint(1, 5) + 0.5
    found = sim.run(until, [lambda nodes: True, lambda nodes: len(happened) != bad])
    if bool(found) != (times[bad - 1] < until):
        yield (
            f"with events at {times}, a run until {until} s "
            f"{'reports' if found else 'misses'} a violation after event number {bad}"
        )


@invariant("The same seed always gives the same run.")
def Determinism(rng: Random) -> Iterator[str]:
    """Compare the traces of two runs."""
    seed = rng.randrange(1000)
    first, second = (minimal.scenario(seed) for _ in range(2))
    first.run(until=30)
    second.run(until=30)
    if not first.trace:
        yield f"scenario({seed}) leaves no trace to compare"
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
    OnlyDiskSurvives,
    EveryEventIsChecked,
    Determinism,
    NoFailingSeed,
    ScenarioCompletes,
    SweepsFindBugs,
)
