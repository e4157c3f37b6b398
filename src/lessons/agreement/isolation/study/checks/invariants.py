"""The chapter's guarantees."""

from collections.abc import Sequence

from lessons.agreement.isolation.study.checks.workload import INITIAL, Committed
from lessons.check import invariant
from lessons.minimal.isolation import Rows
from lessons.sim import Simulation, State


@invariant("An audit that runs during transfers finds the total unchanged.")
def ConsistentSnapshot(state: State) -> str | None:
    """Find a client whose audit has the wrong sum."""
    for client in state.watching("answer"):
        if client.answer not in ("", "sum 200"):
            name = client.name.title()
            return f"{name} found the {client.answer}, but the total is 200"
    return None


def replay(tx: Committed, rows: Rows) -> Rows | None:
    """Run a transaction alone. Return the new rows, or None if a read differs."""
    for step in tx.steps:
        if step.kind == "write":
            rows = rows | step.rows
        elif step.rows != {k: v for k, v in rows.items() if step.low <= k <= step.high}:
            return None
    return rows


def find_order(
    left: Sequence[Committed], rows: Rows, final: Rows | None = None
) -> list[Committed] | None:
    """Search for a serial order with the same reads, and ``final`` rows if given."""
    # Blind writes reach the same state in many orders, so we try each state once.
    tried: set[object] = set()

    def search(waiting: list[int], rows: Rows) -> list[Committed] | None:
        if not waiting:
            return [] if final in (None, rows) else None
        if (state := (tuple(waiting), frozenset(rows.items()))) in tried:
            return None
        tried.add(state)
        for index in waiting:
            if (after := replay(left[index], rows)) is not None:
                rest = search([each for each in waiting if each != index], after)
                if rest is not None:
                    return [left[index], *rest]
        return None

    return search(list(range(len(left))), rows)


def by_timestamp(state: State) -> list[Committed]:
    """Return all committed transactions in timestamp order."""
    committed = [
        tx for client in state.watching("committed") for tx in client.committed
    ]
    return sorted(committed, key=lambda tx: tx.time)


@invariant("The committed transactions have the results of some serial order.")
def Serializable(state: State) -> str | None:
    """Search the serial orders, starting with timestamp order."""
    if find_order(by_timestamp(state), INITIAL) is None:
        return "no serial order of the committed transactions gives these reads"
    return None


def Progress(sim: Simulation) -> str | None:
    """Every transaction ends, and at least one commits."""
    for client in sim.state.watching("committed"):
        if client.status.startswith("began"):
            return f"{client.name.title()} is still waiting"
    return None if by_timestamp(sim.state) else "no transaction has committed"
