"""The chapter's guarantees. Each returns a description of a violation, or None."""

from __future__ import annotations

from lessons.check import invariant
from lessons.node import message
from lessons.replication.consistency_models.study.histories import MODELS
from lessons.replication.consistency_models.study.view import title
from lessons.sim import Simulation, State


@message
class Completed:
    """A client's successful "put" or "get", and how many it has completed."""

    number: int
    name: str
    key: str
    value: int | str


@invariant("Each follower's log is a prefix of its leader's.")
def LogPrefix(state: State) -> str | None:
    """Compare each running follower with its leader."""
    for follower in state.watching("leader"):
        log = follower.log
        if log and log != state[follower.leader].log[: len(log)]:
            return f"the log of {title(follower.name)} is not a prefix of its leader's"
    return None


def position_of(state: State, operation: Completed) -> int:
    """Return the position of the operation's value in its leader's log, or 0."""
    for node in state.values():
        if "log" in node and "leader" not in node:
            for position, entry in enumerate(node.log, start=1):
                if (entry.key, entry.value) == (operation.key, operation.value):
                    return position
    return 0


class SessionInvariant:
    """Compares each read with the same client's earlier operations on that key.

    It assumes that no value is written to a key twice.
    """

    earlier: str  # The name of the operations that a read must not fall behind.
    verb: str

    def __init__(self) -> None:
        self.checked: dict[str, Completed] = {}
        self.newest: dict[tuple[str, str], int] = {}

    def __call__(self, state: State) -> str | None:
        """Check the operations that have just completed."""
        for client in state.watching("latest"):
            latest = client.latest
            if latest is None or latest == self.checked.get(client.name):
                continue
            self.checked[client.name] = latest
            position = position_of(state, latest)
            newest = self.newest.get((client.name, latest.key), 0)
            if latest.name == "get" and position < newest:
                return (
                    f"{client.name.title()} had already {self.verb} a newer value "
                    f"of “{latest.key}”"
                )
            if latest.name == self.earlier:
                self.newest[client.name, latest.key] = position
        return None


@invariant("A client never reads an older value than it has read before.")
class MonotonicReads(SessionInvariant):
    """Compares a read with the client's earlier reads of the same key."""

    earlier = "get"
    verb = "read"


@invariant("A client never reads an older value than it has written.")
class ReadYourWrites(SessionInvariant):
    """Compares a read with the client's acknowledged writes to the same key."""

    earlier = "put"
    verb = "written"


def check_history(sim: Simulation, model: str) -> str | None:
    """Report a history that violates the model, or that its checker cannot decide."""
    holds = MODELS[model](sim.history())
    if holds is None:
        return f"could not decide whether the history is {model}"
    return None if holds else f"the history is not {model}"


@invariant("The history is linearizable.")
def Linearizable(sim: Simulation) -> str | None:
    """Check the history of a finished run."""
    return check_history(sim, "linearizable")


@invariant("The history is sequentially consistent.")
def Sequential(sim: Simulation) -> str | None:
    """Check the history of a finished run."""
    return check_history(sim, "sequential")


@invariant("The history is causally consistent.")
def Causal(sim: Simulation) -> str | None:
    """Check the history of a finished run."""
    return check_history(sim, "causal")


@invariant("A write takes effect at most once, however often it arrives.")
def AtMostOnce(sim: Simulation) -> str | None:
    """Compare the length of the minimal leader's log with the number of writes."""
    writes = sum(operation.name == "put" for operation in sim.history())
    if (entries := len(sim.state["leader"].log)) > writes:
        return f"the log has {entries} entries for {writes} writes"
    return None


def Convergence(sim: Simulation) -> str | None:
    """Every follower catches up, once writes and faults have stopped."""
    for follower in sim.state.watching("leader"):
        if follower.log != sim.state[follower.leader].log:
            return f"{title(follower.name)} has not caught up with its leader"
    return None


def AllAnswered(sim: Simulation) -> str | None:
    """Every operation gets an answer if no message is lost."""
    for op in sim.history():
        if op.outcome != "ok":
            return f"{op.client.title()}'s {op.name} at {op.called:.2f} s got none"
    return None
