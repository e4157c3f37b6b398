"""Scenarios and invariants for the minimal servers and their aggregator."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from random import Random
from typing import Any, Self, cast

from lessons.check import invariant, log_uniform, with_mixin
from lessons.minimal import sketches as minimal
from lessons.sim import Link, Nemesis, Simulation, State, Uniform, observer

SERVERS = ("s1", "s2", "s3")
VISITORS = ("alice", "bob", "carol", *(f"u{number}" for number in range(1, 58)))


class DistinctCount:
    """A naive summary: counts distinct items exactly, and merges by adding counts."""

    def __init__(self) -> None:
        self.items: set[str] = set()
        self.cells = [0]

    def add(self, item: str) -> None:
        """Count the item if it is new to this server."""
        self.items.add(item)
        self.cells = [len(self.items)]

    def count(self) -> int:
        """Return the count."""
        return self.cells[0]

    def merge(self, other: Self) -> None:
        """Add the other count."""
        self.cells = [self.count() + other.count()]


@observer
class WatchedServer(minimal.Server):
    """A server that exposes its events and its sketch to pictures and invariants."""

    watched = ("incarnation", "items", "cells")
    items: tuple[Any, ...] = ()

    def add(self, item: Any) -> None:
        """Add an event to the sketch, and record it independently."""
        super().add(item)
        self.items += (item,)

    @property
    def cells(self) -> tuple[int, ...]:
        """The server's sketch."""
        return tuple(self.sketch.cells)


class WebServer(WatchedServer):
    """A server that receives one of its ``visits`` every 20 ms."""

    def __init__(self, empty: Any, visits: Sequence[Any]) -> None:
        super().__init__(empty)
        self.visits = visits

    def start(self) -> None:
        """Start serving. After a restart, the same visitors come again."""
        super().start()
        self.spawn(self.serve())

    async def serve(self) -> None:
        """Add each visit to the sketch."""
        for item in self.visits:
            await self.sleep(0.02)
            self.add(item)

    def ask_repeat(self, times: int) -> None:
        """Receive the first visit many more times, all at once."""
        for _ in range(times):
            self.add(self.visits[0])


@observer
class WatchedAggregator(minimal.Aggregator):
    """An aggregator that exposes its merged sketch to pictures and invariants."""

    watched = ("cells", "received")

    def start(self) -> None:
        """Start with no reports."""
        super().start()
        self.cells = tuple(self.empty.cells)
        self.received: tuple[tuple[str, int, int], ...] = ()

    def on_report(self, server: str, report: minimal.Report) -> None:
        """Handle the report, and record independently that it arrived."""
        super().on_report(server, report)
        receipt = (server, report.incarnation, report.added)
        self.received = tuple(sorted({*self.received, receipt}))
        self.cells = tuple(self.merged().cells)


class History:
    """The base of invariants that compare the aggregator with a single sketch."""

    def __init__(self, empty: Any) -> None:
        self.empty = empty
        self.name = type(self).__name__
        self.events: dict[tuple[str, int], tuple[Any, ...]] = {}

    def observe(self, state: State) -> None:
        """Record the events of each server's current incarnation."""
        for server in state.watching("items"):
            self.events[server.name, server.incarnation] = server.items

    def reported(self, state: State) -> list[Any]:
        """Return each event that a received report covers, once."""
        self.observe(state)
        longest: dict[tuple[str, int], tuple[Any, ...]] = {}
        for aggregator in state.watching("received"):
            for server, incarnation, added in aggregator.received:  # They are sorted.
                longest[server, incarnation] = self.events[server, incarnation][:added]
        return [item for items in longest.values() for item in items]

    def compare(self, state: State, items: list[Any]) -> Iterator[tuple[int, int]]:
        """Pair the aggregator's cells with those of one sketch of the items."""
        single = deepcopy(self.empty)
        for item in items:
            single.add(item)
        for aggregator in state.watching("received"):
            yield from zip(aggregator.cells, single.cells, strict=True)


@invariant("The merged summary never exceeds a single summary of all the events.")
class NoDoubleCounting(History):
    """Compares the aggregator with all events, whether reported or not."""

    def __call__(self, state: State) -> str | None:
        self.observe(state)
        items = [item for items in self.events.values() for item in items]
        for merged, single in self.compare(state, items):
            if merged > single:
                return f"the aggregator counts {merged} instead of {single}"
        return None


@invariant("The merged sketch equals a single sketch of all the reported events.")
class MergeEqualsUnion(History):
    """Compares the aggregator with the events that its reports cover."""

    def __call__(self, state: State) -> str | None:
        for merged, single in self.compare(state, self.reported(state)):
            if merged != single:
                return f"a merged cell holds {merged} instead of {single}"
        return None


def website(
    empty: Any,
    visits: Sequence[Sequence[Any]],
    checks: Sequence[Callable[[Any], Callable[[State], str | None]]],
    *,
    aggregator: type[WatchedAggregator] = WatchedAggregator,
    seed: int = 1,
    network: Link | None = None,
) -> Simulation:
    """Return three servers with these visits, and an aggregator."""
    sim = Simulation(
        seed,
        network=network or Link(Uniform(0.01, 0.06)),
        invariants=[check(empty) for check in checks],
    )
    for name, items in zip(SERVERS, visits, strict=True):
        sim.add(name, WebServer, empty=empty, visits=items)
    sim.add("aggregator", aggregator, empty=empty)
    return sim


def twelve_visitors(empty: Any) -> Simulation:
    """Visitors A to L come, and half of them use two servers."""
    return website(empty, ["ABCDEF", "EFGHIJ", "IJKLAB"], [NoDoubleCounting])


def shared_registers(design: type[minimal.HyperLogLog]) -> Simulation:
    """Eighteen visitors use three servers, so some have a register in common."""
    return website(design(4), ["ABCDEF", "GHIJKL", "MNOPQR"], [MergeEqualsUnion])


def overtaken_report(design: type[minimal.Aggregator]) -> Simulation:
    """The first report of s1 arrives after its second."""
    dashboard = cast(type[WatchedAggregator], with_mixin(design, WatchedAggregator))
    visits = ["ABCDEFGHIJKL", "A", "B"]
    sim = website(
        minimal.HyperLogLog(4), visits, [MergeEqualsUnion], aggregator=dashboard
    )
    sim.at(0.205).delay("s1", "aggregator", 1, 0.28)
    return sim


def unreliable(
    seed: int, empty: Any, aggregator: type[WatchedAggregator] = WatchedAggregator
) -> Simulation:
    """Nodes crash, and reports are lost, duplicated and reordered."""
    rng = Random(seed)
    numeric = isinstance(empty, minimal.DDSketch)
    pool: Sequence[Any] = range(1, 100) if numeric else VISITORS
    sim = website(
        empty,
        [rng.choices(pool, k=rng.randint(1, 25)) for _ in SERVERS],
        [MergeEqualsUnion],
        aggregator=aggregator,
        seed=seed,
        network=Link(Uniform(0.01, 0.5), loss=0.1, duplicate=0.2),
    )
    nemesis = Nemesis(("crash",), every=0.4, duration=log_uniform(rng, 0.01, 0.5))
    sim.inject_random_faults(nemesis, 0.8)
    return sim


def any_sketch(seed: int) -> Simulation:
    """Aggregate one of the four sketches, which the seed picks, under faults."""
    sketches = (
        minimal.BloomFilter(16, 2),
        minimal.CountMinSketch(8, 2),
        minimal.HyperLogLog(4),
        minimal.DDSketch(0.1, 100),
    )
    sim = unreliable(seed, sketches[seed % len(sketches)])
    rng = sim.world.rng_for("burst")
    if rng.random() < 0.1:  # Rare and late, because large counts are slow to check.
        sim.at(1.15).ask(rng.choice(SERVERS), "repeat", [rng.randint(100, 500)])
    return sim


def AllReported(sim: Simulation) -> str | None:
    """The aggregator learns of every event that a running server has recorded."""
    for _ in range(20):
        received = sim.state["aggregator"].received
        behind = [
            server.name
            for server in sim.state.watching("items")
            if (server.name, server.incarnation, len(server.items)) not in received
        ]
        if not behind or sim.violation:
            return None
        sim.run(sim.now + 0.5)
    return f"it lacks some events of {behind[0]}"
