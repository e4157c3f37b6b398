"""The lab's histories, which are drawn by hand or produced by the minimal store."""

from dataclasses import replace
from itertools import combinations

from lessons.check import linearizable, sequentially_consistent
from lessons.minimal.consistency_models import SessionClient
from lessons.replication.consistency_models.study.checks.scenarios import (
    RARELY,
    cluster,
)
from lessons.replication.consistency_models.study.histories import (
    MODELS,
    STORE,
    History,
    verdicts,
)
from lessons.replication.consistency_models.study.view import describe
from lessons.sim import Constant, Link, Network
from lessons.trace import Changed, Operation

END = 24  # The length of the timeline, in ticks.
SHORTEST = 5  # The ticks that a round trip takes, and that a label needs.
TICK = 0.02  # Seconds.
LAGS = {"f1": 2.5, "f2": 13.5}  # Ticks.
REPLICAS = ("leader", *LAGS)
NO_TOKENS = "no session tokens"
LIVE = "Our store"


def _history(*rows: tuple[str, str, str, int, int]) -> tuple[Operation, ...]:
    """Build operations from their client, name, key, value and start."""
    history = []
    for number, (client, name, key, value, start) in enumerate(rows):
        op = Operation(
            client, number, name, (key,), start, start + SHORTEST, "ok", value
        )
        history.append(
            replace(op, args=(key, value), value=None) if name == "put" else op
        )
    return tuple(history)


EXAMPLES = {
    "Stale read": _history(
        ("alice", "put", "x", 1, 1),
        ("bob", "get", "x", 0, 9),
        ("carol", "get", "x", 1, 17),
    ),
    "Two writes": _history(
        ("alice", "put", "x", 1, 0),
        ("bob", "put", "x", 2, 7),
        ("carol", "get", "x", 2, 10),
        ("carol", "get", "x", 1, 18),
    ),
    "Two keys": _history(
        ("alice", "put", "x", 1, 0),
        ("bob", "put", "y", 1, 2),
        ("alice", "get", "y", 1, 9),
        ("bob", "get", "x", 1, 11),
        ("carol", "get", "y", 1, 10),
        ("carol", "get", "x", 1, 18),
    ),
    LIVE: _history(
        ("alice", "put", "x", 1, 0),
        ("bob", "get", "x", 0, 5),
        ("bob", "get", "x", 0, 14),
    ),
}


def end_of(op: Operation) -> float:
    """Return the tick at which an operation's bar ends."""
    return END if op.returned is None else min(op.returned, END)


def run_store(
    plan: History, sources: dict[int, str], client: type[SessionClient]
) -> tuple[list[Operation], dict[str, float]]:
    """Invoke the planned operations on the store, reading from the given replicas.

    Returns:
        The history, and the tick at which each replica received the write.
    """
    lags = {("leader", name): Link(Constant(lag * TICK)) for name, lag in LAGS.items()}
    network = Network(Link(Constant(SHORTEST * TICK / 2)), lags)
    sim = cluster(client, network=network, fetch_interval=RARELY)
    sim.set_invariants(())
    for op in plan:
        args = op.args if op.name == "put" else (*op.args, sources[op.op])
        sim.at(op.called * TICK).ask(op.client, op.name, args)
    trace = sim.run(until=3.0)
    recorded = sorted(trace.history(), key=lambda op: op.client)
    history = []
    for planned, op in zip(plan, recorded, strict=False):
        returned = round(op.returned / TICK, 2) if op.returned else None
        called = round(op.called / TICK, 2)
        history.append(replace(op, op=planned.op, called=called, returned=returned))
    changes = [event for event in trace.only(Changed) if event.after.get("log")]
    return history, {event.node: event.time / TICK for event in changes}


def linearization_points(history: History) -> dict[Operation, float]:
    """Return an instant within each operation, in a legal order, if there is one."""
    order = linearizable(history, STORE).order
    points = {}
    for place, op in enumerate(order):
        earliest = max(each.called for each in order[: place + 1])
        latest = min(map(end_of, order[place:]))
        points[op] = earliest + (latest - earliest) * (place + 1) / (len(order) + 1)
    return points


def refuting_reads(history: History) -> list[Operation]:
    """Return a minimal set of reads that violates the weakest model that fails."""
    for check in reversed(MODELS.values()):
        if check(history) is False:
            kept = list(history)
            for read in (op for op in history if op.name == "get"):
                fewer = [op for op in kept if op is not read]
                if check(fewer) is False:
                    kept = fewer
            return [op for op in kept if op.name == "get"]
    return []


def name_of(op: Operation) -> str:
    """Name an operation, as in "Bob's get x→0"."""
    return f"{op.client.title()}'s {describe(op)}"


def explain(history: History) -> tuple[str, str]:
    """Return a sentence about the strongest model that holds, and its tone."""
    holds = verdicts(history)
    if holds["linearizable"]:
        order = ", ".join(map(describe, linearization_points(history)))
        return f"A legal order fits within the bars: {order}.", "ok"
    for first, second in combinations(sequentially_consistent(history, STORE).order, 2):
        if end_of(second) < first.called:
            return (
                f"A legal order exists, but it puts {name_of(first)} before "
                f"{name_of(second)}, which had already ended.",
                "pending",
            )
    reads = " and ".join(map(name_of, refuting_reads(history)))
    if holds["causal"]:
        return (
            f"Each client has a legal order, but no single one explains {reads}.",
            "pending",
        )
    if holds["PRAM"]:
        return f"No order that puts causes before effects explains {reads}.", "failed"
    return f"No order that keeps each client's own order explains {reads}.", "failed"
