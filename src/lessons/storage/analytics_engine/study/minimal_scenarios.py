"""Simulations of the minimal engine, and a row-by-row reference to check it against."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random
from typing import Any, ClassVar

from lessons.check import Sweep, invariant, log_uniform, variant
from lessons.minimal.analytics_engine import (
    Batch,
    Between,
    Coordinator,
    Output,
    Query,
    Worker,
    row_groups,
)
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform, observer
from lessons.storage.analytics_engine.study.checks.invariants import (
    TaskOutputsCountOnce,
)

SIX_FLIGHTS: Batch = {
    "month": [6, 6, 6, 7, 7, 8],
    "origin": ["JFK", "JFK", "LGA", "EWR", "JFK", "JFK"],
    "dest": ["ATL", "MIA", "ATL", "ATL", "MIA", "MIA"],
    "delay": [10, 0, 20, 60, 5, 25],
}
COLUMNS: Batch = {
    "month": list(range(1, 7)),
    "dest": ["ATL", "BOS", "MIA", "ORD"],
    "delay": list(range(-5, 10)),
}
RELIABLE = Link(Constant(0.005), reorder=0.0)
FUNCTIONS: dict[str, Callable[[list[Any]], Any]] = {
    "count": len,
    "sum": sum,
    "max": max,
    "avg": lambda values: sum(values) / len(values),
    "count distinct": lambda values: len(set(values)),
}


class AcceptsDuplicates(Coordinator):
    """Assumes that each task produces exactly one output."""

    def is_new(self, output: Output) -> bool:
        """Return whether to accept this output."""
        return output.stage == self.stage


@observer
class WatchedCoordinator(Coordinator):
    """Submits a query when it starts, and shows its state to the invariants."""

    watched = ("outputs", "result", "expected")

    def __init__(self, workers: list[str], table: Batch, query: Query) -> None:
        super().__init__(workers)
        self.table = table
        self.query = query
        self.expected = row_by_row(table, query)

    def start(self) -> None:
        super().start()
        self.submit(self.query)

    @property
    def outputs(self) -> dict[int, tuple[int, ...]]:
        """The tasks of the current stage whose outputs were accepted."""
        return {self.stage: tuple(output.index for output in self.accepted)}


def row_by_row(table: Batch, query: Query) -> dict[Any, Any]:
    """Evaluate a query without row groups, batches or partial states."""
    groups: dict[Any, list[Any]] = {}
    for values in zip(*table.values(), strict=True):
        row = dict(zip(table, values, strict=True))
        if all(each.low <= row[each.column] <= each.high for each in query.where):
            groups.setdefault(row[query.key], []).append(row[query.column])
    return {key: FUNCTIONS[query.aggregate](groups[key]) for key in sorted(groups)}


def QueryFinishes(sim: Simulation) -> str | None:
    """The query finishes."""
    if sim.state["coordinator"].result is None:
        return "the coordinator has no result"
    return None


@invariant("A query returns the result that a single machine computes.")
def MatchesSingleNode(sim: Simulation) -> str | None:
    """Check the result, if the query has finished."""
    node = sim.state["coordinator"]
    if node.result is not None and node.result != node.expected:
        return f"the result is {node.result} instead of {node.expected}"
    return None


def cluster(
    table: Batch,
    query: Query,
    *,
    workers: int = 3,
    size: int = 2,
    design: type[Coordinator] = Coordinator,
    worker: type[Worker] = Worker,
    observer: type[WatchedCoordinator] = WatchedCoordinator,
    seed: int = 1,
    network: Link = RELIABLE,
    checked: bool = True,
) -> Simulation:
    """Build a cluster that runs one query, on row groups of ``size`` rows."""
    names = [f"w{number + 1}" for number in range(workers)]
    invariants = [TaskOutputsCountOnce] if checked else []
    sim = Simulation(seed, network=network, invariants=invariants)
    sim.add(names, worker, table=row_groups(table, size))
    observed = variant(design, mixins=[observer])
    sim.add("coordinator", observed, workers=names, table=table, query=query)
    return sim


def slow_worker(design: type[Coordinator]) -> Any:
    """Count the six flights while w1 is paused and w3 is down; return the result."""
    query = Query("dest", "count", "delay")
    sim = cluster(SIX_FLIGHTS, query, design=design, checked=False)
    sim.at(0.001).pause("w1")
    sim.at(0.001).crash("w3")
    sim.at(0.15).resume("w1")
    sim.run(until=1.0)
    return sim.state["coordinator"].result


class BusyCoordinator(WatchedCoordinator):
    """Submits the next query as soon as it has the right answer to the previous one."""

    later: ClassVar[Sequence[Query]]
    submitted = 0

    def on_output(self, sender: str, output: Output) -> None:
        super().on_output(sender, output)
        if self.result == self.expected and self.submitted < len(self.later):
            query = self.later[self.submitted]
            self.submitted += 1
            self.expected = row_by_row(self.table, query)
            self.submit(query)


def random_query(rng: Random) -> Query:
    """Draw a query with up to three predicates, which may share a column."""
    where = []
    for column in rng.choices(list(COLUMNS), k=rng.choice((0, 1, 1, 2, 3))):
        low, *_, high = sorted(rng.choices(COLUMNS[column], k=rng.randint(2, 4)))
        where.append(Between(column, low, high))
    key = rng.choice(list(COLUMNS))
    aggregate = rng.choice(list(FUNCTIONS))
    column = "delay" if aggregate in ("sum", "avg") else rng.choice(("delay", "dest"))
    return Query(key, aggregate, column, tuple(where))


def trial(seed: int, design: type[Coordinator] = Coordinator) -> Simulation:
    """Run random queries on a random table, while workers and the network fail."""
    rng = Random(seed)
    rows = rng.randrange(40)
    table = {name: rng.choices(values, k=rows) for name, values in COLUMNS.items()}
    table[rng.choice(list(table))].sort()
    first, *later = (random_query(rng) for _ in range(rng.randint(1, 3)))
    workers = rng.randint(1, 5)
    sim = cluster(
        table,
        first,
        workers=workers,
        size=rng.randint(1, 8),
        design=design,
        observer=variant(BusyCoordinator, later=later),
        seed=seed,
        network=Link(Uniform(0.001, 0.12), 0.1, 0.1),
    )
    victim = f"w{rng.randint(1, workers)}"
    sim.at(rng.uniform(0.001, 0.3)).crash(victim)
    if workers == 1 or rng.random() < 0.5:
        sim.at(0.3 + log_uniform(rng, 0.01, 5.0)).restart(victim)
    faults = Nemesis(("pause", "partition"), 0.2, log_uniform(rng, 0.03, 1.0))
    sim.inject_random_faults(faults, until=1.0)
    return sim


SWEEP = Sweep(
    trial, 120.0, (MatchesSingleNode, QueryFinishes), aimed=True, asynchronous=True
)
