"""Scenarios: distinct visitors on five servers, and gossiped click counts."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any, ClassVar

from lessons.check import Changes, Sweep, invariant
from lessons.minimal import sketches as minimal
from lessons.node import DiskFull, Node, message
from lessons.replication.sketches import (
    BloomFilter,
    CountMinSketch,
    HyperLogLog,
    PerNode,
    SketchGossip,
)
from lessons.replication.sketches.study.checks.random_inputs import (
    INPUT_SWEEP,
    MINIMAL_ACCURACY,
    MINIMAL_INPUTS,
)
from lessons.replication.sketches.study.minimal_scenarios import (
    AllReported,
    any_sketch,
    unreliable,
)
from lessons.sim import Link, Nemesis, Simulation, State, Uniform

SERVERS = ("s1", "s2", "s3", "s4", "s5")
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm"), every=0.25, duration=0.3
)


# Counting distinct visitors


@message
class Visits:
    """A batch of visitors for one server."""

    names: tuple[str, ...]

    def __str__(self) -> str:
        return f"Visits({len(self.names)} people)"


@message
class SketchReport:
    """A server's serialised HyperLogLog and Bloom filter."""

    counter: bytes
    filter: bytes

    def __str__(self) -> str:
        return f"SketchReport({len(self.counter):,} + {len(self.filter):,} bytes)"


class LoadBalancer(Node):
    """Sends ``visitors`` visitors to two or three servers each, within a second."""

    watched = ("arrived",)

    def __init__(self, servers: tuple[str, ...], visitors: int) -> None:
        self.servers = servers
        self.visitors = visitors

    def start(self) -> None:
        """Start with no visitors."""
        self.arrived = 0
        self.served_by: dict[str, list[str]] = {}
        self.every(0.2, self.open)

    def open(self) -> None:
        """Admit a fifth of the visitors, plus half as many returning ones."""
        if self.arrived < self.visitors:
            back = self.rng.sample(
                sorted(self.served_by), min(self.arrived, self.visitors // 10)
            )
            new = [
                f"u{number}"
                for number in range(
                    self.arrived + 1, self.arrived + self.visitors // 5 + 1
                )
            ]
            self.served_by |= {
                name: self.rng.sample(self.servers, self.rng.choice((2, 3)))
                for name in new
            }
            self.arrived += len(new)
            for server in self.servers:
                self.send(
                    server,
                    Visits(
                        tuple(
                            name
                            for name in new + back
                            if server in self.served_by[name]
                        )
                    ),
                )


class Aggregator(Node):
    """Merges the servers' sketches, and shows the number of distinct visitors."""

    watched = ("shown",)

    def __init__(self, visitors: int, p: int) -> None:
        self.visitors = visitors
        self.p = p

    def start(self) -> None:
        """Start with empty sketches."""
        self.shown = 0
        self.counter = HyperLogLog(self.p)
        self.filter = BloomFilter(self.visitors, 0.1)

    def on_sketch_report(self, server: str, report: SketchReport) -> None:
        """Merge a server's sketches."""
        if self.counter.merge(HyperLogLog.unpack(report.counter)):
            self.shown = self.counter.value
        self.filter.merge(BloomFilter.unpack(report.filter))


class Server(Node):
    """Serves visitors, and reports to the aggregator every 0.2 seconds."""

    watched = ("served",)
    aggregator: ClassVar[type[Aggregator]] = Aggregator

    def __init__(self, visitors: int, p: int) -> None:
        self.visitors = visitors
        self.p = p

    def start(self) -> None:
        """Start the periodic reports."""
        self.served = 0
        self.every(0.2, self.report)

    def on_visits(self, balancer: str, visits: Visits) -> None:
        """Record each visitor."""
        self.served += len(visits.names)
        for name in visits.names:
            self.remember(name)

    def remember(self, name: str) -> None:
        """Record one visitor."""

    def report(self) -> None:
        """Send a report to the aggregator."""


class MergesSketches(Server):
    """Records visitors in sketches, and reports their full state each time."""

    def start(self) -> None:
        """Start with empty sketches."""
        self.counter = HyperLogLog(self.p)
        self.filter = BloomFilter(self.visitors, 0.1)
        super().start()

    def remember(self, name: str) -> None:
        self.counter.add(name)
        self.filter.add(name)

    def report(self) -> None:
        self.send("aggregator", SketchReport(self.counter.pack(), self.filter.pack()))


def error_bound(error: float) -> Callable[[State], str | None]:
    """Return an invariant for the aggregator, given the sketch's standard error."""
    # A restarted load balancer admits the same visitors again.
    arrived = 0

    @invariant("The estimate exceeds the true count by at most three standard errors.")
    def WithinErrorBound(state: State) -> str | None:
        nonlocal arrived
        shown = state["aggregator"].shown
        arrived = max(arrived, state["balancer"].arrived)
        return (
            f"{arrived} visitors came, but the aggregator shows {shown}"
            if shown > arrived * (1 + 3 * error)
            else None
        )

    return WithinErrorBound


def shop(
    version: Any = MergesSketches,
    seed: int = 1,
    *,
    visitors: int = 1000,
    p: int = 14,
    **link: float,
) -> Simulation:
    """A load balancer, five servers of class ``version``, and their aggregator."""
    sim = Simulation(
        seed,
        network=Link(Uniform(0.002, 0.01), **link),
        invariants=(error_bound(HyperLogLog(p).error),),
    )
    sim.add("balancer", LoadBalancer, servers=SERVERS, visitors=visitors)
    sim.add(SERVERS, version, visitors=visitors, p=p)
    sim.add("aggregator", version.aggregator, visitors=visitors, p=p)
    return sim


def duplicates_and_restart(version: Any = MergesSketches) -> Simulation:
    """One round of reports is duplicated, and later a server restarts."""
    sim = shop(version)
    sim.at(0.595).set_link(duplicate=1.0)
    sim.at(0.605).set_link()
    sim.at(0.85).restart("s3")
    return sim


# Counting clicks by gossip


class Clicks(SketchGossip):
    """A replica whose user clicks ``clicks`` times, up to ``rest`` seconds apart."""

    watched = ("shown", "made")

    def __init__(
        self, empty: PerNode, clicks: int = 3, rest: float = 0.3, period: float = 0.1
    ) -> None:
        super().__init__(empty, period)
        self.clicks = clicks
        self.rest = rest

    def start(self) -> None:
        """Recover from disk, and resume clicking."""
        self.shown = 0
        super().start()
        self.spawn(self.work())

    async def work(self) -> None:
        """Record the user's clicks at random intervals."""
        while self.made < self.clicks:
            await self.sleep(self.rest * self.rng.random())
            with suppress(DiskFull):  # The click was not counted, so it is repeated.
                self.do("add", (self.rng.choice(("tea", "jam")),))

    @property
    def made(self) -> int:
        """The clicks of this replica's own user."""
        return self.seen.get(self.name, 0)

    def persist(self, state: Any, *more: Any) -> None:
        """Persist the state, and update the displayed total."""
        super().persist(state, *more)
        self.shown = state.sum().total

    def restore(self, record: dict[str, Any]) -> None:
        """Recover the state and the displayed total."""
        super().restore(record)
        self.shown = self.state.sum().total


@invariant("No replica shows more clicks than were made.")
class NoDoubleCounting:
    """Compares the displayed totals with the clicks made so far."""

    def __init__(self) -> None:
        self.made: dict[str, int] = {}

    def __call__(self, state: State) -> str | None:
        replicas = state.watching("made")
        self.made |= {node.name: node.made for node in replicas}
        total = sum(self.made.values())
        return next(
            (
                f"{total} clicks, and {each.name} shows {each.shown}"
                for each in replicas
                if each.shown > total
            ),
            None,
        )


def clicks(
    version: Callable[[CountMinSketch], PerNode] = PerNode,
    seed: int = 1,
    period: float = 0.2,
) -> Simulation:
    """Three replicas gossip a count-min sketch, wrapped in ``version``."""
    sim = Simulation(
        seed,
        network=Link(Uniform(0.005, 0.05), loss=0.1, duplicate=0.1),
        invariants=(NoDoubleCounting,),
    )
    sim.add(
        ("alice", "bob", "carol"),
        Clicks,
        empty=version(CountMinSketch(0.5, 0.4)),
        period=period,
    )
    return sim


def AllCounted(sim: Simulation) -> Iterator[str]:
    """Within five seconds of the last fault, every replica shows every click."""
    until = sim.now + 5
    while sim.violation is None and sim.now < until and any(behind(sim)):
        sim.run(sim.now + 0.25)
    return behind(sim)


def behind(sim: Simulation) -> Iterator[str]:
    """The replicas that do not show every click, or are still clicking."""
    nodes = [sim.state[name] for name in ("alice", "bob", "carol")]
    total = sum(node.made for node in nodes)
    return (
        f"{each.name} shows {each.shown} of {total}"
        for each in nodes
        if each.shown != total or each.made < 3
    )


def trial(seed: int) -> Simulation:
    """Clicks in a network with faults for a second."""
    sim = clicks(PerNode, seed, period=0.25)
    sim.inject_random_faults(NEMESIS, 1.0)
    return sim


def minimal_trial(seed: int) -> Simulation:
    """Aggregate the minimal HyperLogLog despite crashes and an unreliable network."""
    return unreliable(seed, minimal.HyperLogLog(4))


SWEEPS = {
    "minimal": Sweep(minimal_trial, until=1.2, aimed=True, work=Changes("received")),
    "minimal_kinds": Sweep(any_sketch, 1.2, AllReported, aimed=True, asynchronous=True),
    "minimal_inputs": MINIMAL_INPUTS,
    "minimal_accuracy": MINIMAL_ACCURACY,
    "clicks": Sweep(trial, until=1.5, final_checks=AllCounted, aimed=True),
    "inputs": INPUT_SWEEP,
}
#: The sweeps that test an edit of the listing, and how many seeds each gets.
LISTING_SWEEPS = {"minimal_inputs": 200, "minimal_accuracy": 10, "minimal_kinds": 90}
