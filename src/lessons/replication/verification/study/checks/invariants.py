"""Checks of the server, and of the tools that check it."""

from itertools import permutations

from lessons.check import invariant
from lessons.minimal import verification as minimal
from lessons.minimal.verification import Checker, ServerModel, register
from lessons.replication.verification.study.histories import History, convert, describe
from lessons.sim import Simulation, State


def no_write_is_lost(sim: Simulation) -> bool:
    """Check that the server ends with the last acknowledged value, or a later one."""
    writes = [op for op in sim.trace.history() if op.name == "write"]
    acknowledged = [op.args[0] for op in writes if op.outcome == "ok"]
    return bool(acknowledged) and sim.state["server"].memory >= max(acknowledged)


@invariant("The history is linearizable.")
def Linearizable(sim: Simulation) -> bool:
    """Apply the minimal checker to a finished run."""
    return Checker().check(convert(sim.history())) is not None


@invariant("Bob never reads a lower value than before.")
def MonotonicReads(state: State) -> str | None:
    """Compare each client's last two reads. The values written only ever increase."""
    for client in state.watching("seen"):
        if list(client.seen) != sorted(client.seen):
            return f"{client.name.title()} read {client.seen[0]}, then {client.seen[1]}"
    return None


def is_valid_order(order: History) -> bool:
    """Check one order. A pending operation that comes last is as good as omitted."""
    value: object = 0
    for position, op in enumerate(order):
        if any(later.returned < op.called for later in order[position:]):
            return False
        value, result = register(value, op)
        if not op.pending and result != op.result:
            return False
    return True


def ExactVerdict(checker: type[Checker], history: History) -> str | None:
    """A checker agrees with the definition, which tries every permutation."""
    expected = any(is_valid_order(order) for order in permutations(history))
    if (checker().check(history) is not None) == expected:
        return None
    verdict = "rejects a linearizable" if expected else "accepts a non-linearizable"
    return f"it {verdict} history: {spell_out(history)}"


def spell_out(history: History) -> str:
    """List the operations with their times."""
    parts = []
    for op in history:
        end = "onwards, pending" if op.pending else f"to {op.returned:g}"
        parts.append(f"{describe(op)} from time {op.called:g} {end}")
    return "; ".join(parts)


def FindsKnownBug(model: type[ServerModel]) -> str | None:
    """Exploring a model of the faulty server finds its bug."""
    result = minimal.explore(minimal.State(), model().steps, minimal.is_linearizable)
    if result.counterexample is None:
        return f"all {result.states} states pass, although the server has a bug"
    return None
