"""The chapter's guarantees. Each returns a description of a violation, or None."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator

from lessons.check import invariant
from lessons.check.sweeps.work import sent
from lessons.minimal.paxos import Accept, Accepted, Promise, Vote
from lessons.sim import Simulation, State


def chosen_votes(histories: Collection[Iterable[Vote]]) -> list[Vote]:
    """Return, in ballot order, the votes that a majority of acceptors has ever cast."""
    counts = Counter(vote for history in histories for vote in set(history))
    chosen = [vote for vote, count in counts.items() if 2 * count > len(histories)]
    return sorted(chosen, key=lambda vote: (vote.ballot, vote.value))


def decisions(state: State) -> set[str]:
    """Return the values that running learners have decided."""
    return {node.decision for node in state.watching("decision")} - {None}


def outcomes(state: State) -> set[str]:
    """Return the values that have been chosen or learned. Crashed acceptors count."""
    histories = [node.votes for node in state.values() if "votes" in node]
    return {vote.value for vote in chosen_votes(histories)} | decisions(state)


@invariant("At most one value is ever chosen or learned.")
def ConsensusAgreement(state: State) -> str | None:
    """Examine every vote ever cast, including those that were later replaced."""
    return disagreement(outcomes(state))


@invariant("At most one value is ever chosen or learned.")
class LastingAgreement:
    """Also remembers the outcomes that the nodes have since forgotten in a crash.

    The explorer uses ``ConsensusAgreement``, because this memory would add states.
    """

    name = "ConsensusAgreement"

    def __init__(self) -> None:
        self.values: set[str] = set()

    def __call__(self, state: State) -> str | None:
        """Compare the present outcomes with all earlier ones."""
        self.values |= outcomes(state)
        for node in state.values():
            if "returned_values" in node:
                self.values.update(node.returned_values)
        return disagreement(self.values)


def disagreement(values: set[str]) -> str | None:
    """Name two of the values, if there is more than one."""
    if len(values) < 2:
        return None
    first, second, *_ = sorted(map(str, values))
    return f"both “{first}” and “{second}” have been chosen or learned"


@invariant("A value that is chosen or learned was proposed.")
def ConsensusValidity(state: State) -> str | None:
    """Compare the outcome with the proposers' inputs."""
    proposers = [node for node in state.values() if "inputs" in node]
    invented = outcomes(state).difference(*(node.inputs for node in proposers))
    return f"“{min(invented)}” was never proposed" if invented else None


@invariant("An acceptor never votes in a ballot below one that it has promised.")
def PromisesAreKept(sim: Simulation) -> Iterator[str]:
    """Check a premise of the proof, which fails far more often than its conclusion."""
    promised: Counter[str] = Counter()
    announced: set[tuple[str, Vote]] = set()
    for event in sent(sim, Promise, Accepted):
        name = event.node
        match event.message:
            case Promise(ballot=ballot):
                promised[name] = max(promised[name], ballot)
            case Accepted(vote=vote) if (name, vote) not in announced:
                announced.add((name, vote))
                if vote.ballot < promised[name]:
                    yield (
                        f"{name} promised ballot {promised[name]}, and then voted in "
                        f"ballot {vote.ballot}"
                    )


@invariant("A ballot never has two values.")
def OneValuePerBallot(sim: Simulation) -> Iterator[str]:
    """Check the premise that makes the vote with the highest ballot unambiguous."""
    values: dict[int, str] = {}
    for event in sent(sim, Accept):
        ballot, value = event.message.ballot, event.message.value
        if (first := values.setdefault(ballot, value)) != value:
            yield f"ballot {ballot} asked for votes for both “{first}” and “{value}”"


@invariant("Only one customer is given the seat.")
def NoDoubleBooking(state: State) -> str | None:
    """Check agreement as the customers see it, from the learners' decisions alone."""
    holders = sorted(decisions(state))
    return f"{' and '.join(holders)} both have a ticket" if len(holders) > 1 else None


def Termination(sim: Simulation) -> str | None:
    """While a majority is running, every running node eventually decides."""
    for node in sim.state.watching("decision"):
        if node.decision is None:
            return f"{node.name} has not decided"
    return None


@invariant("No two nodes decide on different bits.")
def BitAgreement(state: State) -> str | None:
    """Compare the decisions of Ben-Or's nodes, including those that have crashed."""
    bits = {node.decision for node in state.values() if "decision" in node}
    return "both 0 and 1 have been decided" if bits >= {0, 1} else None


@invariant("Of any two delivered sequences, one is a prefix of the other.")
class TotalOrder:
    """Compares each server with the longest sequence that any server has delivered."""

    def __init__(self) -> None:
        self.longest: list[str] = []

    def __call__(self, state: State) -> str | None:
        """Return the first difference, if there is one."""
        for node in state.watching("delivered"):
            for delivered, expected in zip(node.delivered, self.longest, strict=False):
                if delivered != expected:
                    return (
                        f"{node.name} delivered “{delivered}” in place of “{expected}”"
                    )
            self.longest.extend(node.delivered[len(self.longest) :])
        return None


def AllDelivered(sim: Simulation) -> str | None:
    """Check that each server has each command once, where its client was told."""
    history = sim.history()
    for operation in history:
        if operation.outcome != "ok":
            return f"“{operation.args[0]}” was never acknowledged"
    expected = sorted((operation.value, operation.args[0]) for operation in history)
    for node in sim.state.watching("delivered"):
        if list(enumerate(node.delivered)) != expected:
            return f"{node.name} did not deliver exactly the acknowledged commands"
    return None
