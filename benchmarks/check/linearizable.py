"""Linearizability checker: throughput on register, store and queue histories."""

from __future__ import annotations

import heapq
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from random import Random
from typing import Any

from benchmarks.report import Report, Row, rounded
from benchmarks.timing import Implementation, Work, time_all
from lessons.check import linearizable
from lessons.check.consistency.models import CASRegister, KeyValue, Model, Queue
from lessons.trace import Operation

WORKLOAD = (
    "Each client issues operations one at a time, and each takes about 1 s on "
    "average. An operation takes effect at a random time between its invocation and "
    "its response. In a broken history, 1 read in 50 returns the value from two "
    "writes earlier."
)
STALE = 0.02
Pick = Callable[[Random, int], tuple[str, tuple[Any, ...]]]


def on_register(rng: Random, number: int) -> tuple[str, tuple[Any, ...]]:
    """Draw a read, write or compare-and-set on five values, as in tests of etcd."""
    name = rng.choice(("read", "write", "cas"))
    return name, tuple(
        rng.randrange(5) for _ in range({"read": 0, "write": 1, "cas": 2}[name])
    )


def on_store(rng: Random, number: int) -> tuple[str, tuple[Any, ...]]:
    """Draw an operation on one of ten keys: 50% appends, 5% puts and 45% gets."""
    key, text, kind = f"{rng.randrange(10)}", f"x {number} y", rng.random()
    return (
        ("append", (key, text))
        if kind < 0.5
        else ("put", (key, text))
        if kind < 0.55
        else ("get", (key,))
    )


def on_queue(rng: Random, number: int) -> tuple[str, tuple[Any, ...]]:
    """Draw an enqueue or a dequeue with equal probability."""
    return ("enqueue", (number,)) if rng.random() < 0.5 else ("dequeue", ())


@dataclass(frozen=True)
class Kind:
    """The parameters of a set of histories.

    ``lost`` is the fraction of operations whose reply is lost.
    """

    title: str
    model: Model
    pick: Pick
    clients: int
    operations: int
    histories: int
    lost: float = 0.0


KINDS = (
    Kind("register", CASRegister(), on_register, 5, 170, 50, lost=0.08),
    Kind("store, 10 clients", KeyValue(missing=""), on_store, 10, 340, 10),
    Kind("store, 50 clients", KeyValue(missing=""), on_store, 50, 1_700, 5),
    Kind("queue", Queue(), on_queue, 5, 200, 10),
    Kind("register, long", CASRegister(), on_register, 5, 20_000, 1),
)


def intervals(kind: Kind, rng: Random) -> list[tuple[float, str, float, float]]:
    """Return each operation's linearization point, client, start and end, in order."""
    ready = [(rng.random(), f"c{number}") for number in range(kind.clients)]
    heapq.heapify(ready)
    found = []
    for _ in range(kind.operations):
        called, client = heapq.heappop(ready)
        returned = called + 0.05 + rng.expovariate(1)
        found.append((rng.uniform(called, returned), client, called, returned))
        heapq.heappush(ready, (returned + rng.expovariate(4), client))
    return sorted(found)


def history(kind: Kind, seed: int, stale: float) -> list[Operation]:
    """Generate a history in which a fraction ``stale`` of the reads are stale."""
    rng, model = Random(f"{kind.title}/{seed}"), kind.model
    states: dict[Any, list[Any]] = {}
    made = []
    for number, (_, client, called, returned) in enumerate(intervals(kind, rng)):
        name, args = kind.pick(rng, number)
        known = states.setdefault(model.key(name, args), [model.initial])
        old = name in model.readers and rng.random() < stale
        after, answer = model.apply(
            known[-3:][0] if old else known[-1], name, args
        ) or (None, None)
        operation = Operation(
            client, number, name, args, called, returned, "ok", answer
        )
        if name not in model.readers:
            known.append(after)
        made.append(
            replace(operation, outcome="unknown")
            if rng.random() < kind.lost
            else operation
        )
    return sorted(made, key=lambda operation: operation.called)


def checking(kind: Kind, stale: float) -> Work:
    """Prepare to check all the histories of one kind."""
    histories = [history(kind, seed, stale) for seed in range(kind.histories)]
    verdicts: list[bool | None] = []

    def count() -> int:
        assert None not in verdicts, f"{kind.title}: a history was not decided"
        return len(verdicts)

    return Work(
        lambda: verdicts.extend(
            linearizable(each, kind.model).holds for each in histories
        ),
        count,
    )


def seconds(kinds: Sequence[Kind], repetitions: int) -> dict[tuple[Kind, float], float]:
    """Return the processor seconds per history, by kind and fraction of stale reads."""
    runs = [
        (kind, stale)
        for kind in kinds
        for stale in ((0.0, STALE) if kind.model.readers else (0.0,))
    ]
    implementations = [
        Implementation(kind.title, partial(checking, kind, stale))
        for kind, stale in runs
    ]
    # The histories differ in size on purpose.
    timings = time_all(implementations, repetitions, tolerance=1.0)
    return {run: 1 / timing.median for run, timing in zip(runs, timings, strict=True)}


def measure(repetitions: int, long: bool, kinds: Sequence[Kind] = KINDS) -> Report:
    spent = seconds(kinds, repetitions)
    rows: list[Row] = [
        {
            "history": kind.title + (", broken" if stale else ""),
            "clients": kind.clients,
            "operations": kind.operations,
            "seconds": rounded(each),
            "histories per second": rounded(1 / each),
            "operations per second": rounded(kind.operations / each),
        }
        for (kind, stale), each in spent.items()
    ]
    return Report(
        name="linearizable",
        title="checking histories for linearizability",
        workload=WORKLOAD,
        unit="mean seconds of processor time per history",
        rows=rows,
        conclusion=(
            "We know of no comparable Python package. The time depends mainly on the "
            "number of possible orders rather than on the length. The search never "
            "backtracks over a valid read, uses later reads to rule out orders of "
            "writes, and checks each key separately."
        ),
        repetitions=repetitions,
    )
