"""The lab's pairs of transactions, and sentences about their executions."""

from collections.abc import Sequence
from typing import NamedTuple

from lessons.agreement.isolation.study.schedules import Dependency, Execution, Outcome

STEPS = 4  # In each transaction, including its begin and its commit.
ROWS = 2 * STEPS
OTHER = {"alice": "bob", "bob": "alice"}


class Program(NamedTuple):
    """A transaction's purpose, and the steps between its begin and its commit."""

    purpose: str
    steps: tuple[str, str]


PROGRAMS = {
    "Deposit": {
        "alice": Program("deposits 10", ("read 1", "add 1 10")),
        "bob": Program("deposits 20", ("read 1", "add 1 20")),
    },
    "Audit": {
        "alice": Program("adds up #1 and #2", ("read 1", "read 2")),
        "bob": Program("moves 10 to #2", ("write 1 90", "write 2 110")),
    },
    "Withdraw": {
        "alice": Program("empties #1 if total is 200", ("scan 1 2", "empty 1")),
        "bob": Program("empties #2 if total is 200", ("scan 1 2", "empty 2")),
    },
    "Insert": {
        "alice": Program("opens #3 if none exists", ("scan 3 4", "open 3")),
        "bob": Program("opens #4 if none exists", ("scan 3 4", "open 4")),
    },
}


def interleave(pair: str, alice_rows: Sequence[int]) -> str:
    """Return the schedule in which Alice's steps are in the given rows."""
    steps = {
        client: iter(("begin", *program.steps, "commit"))
        for client, program in PROGRAMS[pair].items()
    }
    clients = ["alice" if row in alice_rows else "bob" for row in range(ROWS)]
    return "; ".join(f"{client} {next(steps[client])}" for client in clients)


def loss(pair: str, result: Execution) -> str:
    """Say what an execution has cost the bank or its customers, if anything."""
    if len(result.committed) < 2:
        return ""
    final = {key: values[-1] for key, values in result.versions.items()}
    reads = [*result.accesses("read", 1), *result.accesses("read", 2)]
    seen = sum(value or 0 for _, value in reads)
    match pair:
        case "Deposit" if final.get(1) != 130:
            return f"#1 holds {final.get(1)}, not 130"
        case "Audit" if seen != 200:
            return f"Alice finds {seen}, not 200"
        case "Withdraw" if not any(final.values()):
            return "both accounts are empty"
        case "Insert" if final.get(3) and final.get(4):
            return "two accounts are opened"
    return ""


def fates(pair: str, result: Execution) -> dict[str, tuple[str, str]]:
    """Return a remark and a tone for each client who is aborted or harmed."""
    if not loss(pair, result):
        aborted = (client for client in OTHER if client not in result.committed)
        return dict.fromkeys(aborted, ("can retry", "pending"))
    if pair == "Deposit":
        missing = 130 - (result.versions.get(1, [0])[-1] or 0)
        return {"alice" if missing == 10 else "bob": (f"loses {missing}", "failed")}
    misled = ["alice"] if pair == "Audit" else list(OTHER)
    return dict.fromkeys(misled, ("is misled", "failed"))


def one_each_way(result: Execution) -> list[Dependency]:
    """Return the first dependency in each direction that has any."""
    edges = {edge.before.client: edge for edge in reversed(result.dependencies)}
    return [edges[client] for client in sorted(edges)]


def explain(result: Execution) -> tuple[str, str]:
    """Return a sentence that says how an execution ended and why, and its tone."""
    edges = one_each_way(result)
    if len(edges) == 2:
        reasons = ", and ".join(edge.reason for edge in edges)
        return f"{reasons}. Each must precede the other.", "failed"
    if not result.serializable:
        return "No serial order gives these reads.", "failed"
    for outcome in result.outcomes:
        if outcome.status == "aborted":
            return _explain_abort(outcome, result), "pending"
    for outcome in result.outcomes:
        step = f"{outcome.client.title()}'s {outcome.name}"
        holder = OTHER[outcome.client].title()
        if outcome.status == "blocked":
            return f"{step} waits for ever.", "failed"
        if outcome.waited:
            return f"{step} waits until {holder} commits and releases the lock.", "ok"
    if not edges:
        return "Neither depends on the other, so both serial orders fit.", "ok"
    first = edges[0].before.client.title()
    return f"{edges[0].reason}, so the result is as if {first} had run first.", "ok"


def _explain_abort(aborted: Outcome, result: Execution) -> str:
    name = aborted.client.title()
    other = OTHER[aborted.client].title()
    if aborted.verb != "commit":
        return (
            f"{name}'s {aborted.name} conflicts with {other}'s lock. {name} began "
            "later, so wait-die aborts that transaction."
        )
    changed = [key for key, values in result.versions.items() if len(values) > 1]
    own = [each.step for each in result.outcomes if each.client == aborted.client]
    for step in filter(None, reversed(own)):
        for key in changed:
            if step.low <= key <= step.high:
                use = "also wrote" if step.kind == "write" else "had read"
                return (
                    f"{name} is aborted: after {name}'s snapshot, {other} committed "
                    f"a write of #{key}, which {name} {use}."
                )
    return f"{name} is aborted, because a shard voted no."
