"""The chapter's guarantees. Faulty nodes watch no fields, and so are not judged."""

from lessons.agreement.byzantine.ledger import LedgerReplica
from lessons.agreement.byzantine.study.checks.nodes import PAYMENTS, Writer
from lessons.check import invariant
from lessons.minimal.byzantine import NULL, Keys, Request
from lessons.sim import Simulation, State

RECOVERY_SECONDS = 40


@invariant("No two correct replicas execute different requests in the same slot.")
class ByzantineAgreement:
    """Remembers the first execution in each slot, even across crashes."""

    def __init__(self) -> None:
        self.first: dict[int, tuple[str, Request]] = {}

    def __call__(self, state: State) -> str | None:
        for node in state.watching("log"):
            for slot, request in enumerate(node.log):
                other, earlier = self.first.setdefault(slot, (node.name, request))
                if request != earlier:
                    return (
                        f"{other} executed “{earlier.operation}” in slot {slot}, "
                        f"but {node.name} executed “{request.operation}”"
                    )
        return None


@invariant("Correct replicas prepare at most one request per view and slot.")
class UniquePrepared:
    """Remembers the first prepared request in each view and slot."""

    def __init__(self) -> None:
        self.first: dict[tuple[int, int], Request] = {}

    def __call__(self, state: State) -> str | None:
        for node in state.watching("certified"):
            for view, slot, request in node.certified:
                earlier = self.first.setdefault((view, slot), request)
                if request != earlier:
                    return (
                        f"“{earlier.operation}” and “{request.operation}” were both "
                        f"prepared in view {view}, slot {slot}"
                    )
        return None


@invariant("A correct replica executes only null or a request that a client signed.")
class RequestValidity:
    """Checks the signature of each executed request once."""

    def __init__(self) -> None:
        self.valid = {NULL}

    def __call__(self, state: State) -> str | None:
        for node in state.watching("log"):
            for request in node.log:
                if request in self.valid:
                    continue
                if request.signer in replica_names(state) or not Keys("").verify(
                    request
                ):
                    return f"{node.name} executed the forged “{request.operation}”"
                self.valid.add(request)
        return None


def replica_names(state: State) -> set[str]:
    """Return the names of the replicas, which are r0, r1 and so on."""
    return {name for name in state if name[1:].isdigit()}


INVARIANTS = (ByzantineAgreement, UniquePrepared, RequestValidity)


def Totality(sim: Simulation) -> str | None:
    """Check that all correct members have delivered the same value, or none has."""
    values = {node.name: node.delivered for node in sim.state.watching("delivered")}
    if len(set(values.values())) > 1:
        return f"the members delivered {values}"
    return None


def Progress(sim: Simulation) -> str | None:
    """At least f + 1 = 2 correct replicas execute each of the payments."""
    for operation, request in PAYMENTS.items():
        count = sum(request in node.log for node in sim.state.watching("log"))
        if count < 2:
            return f"only {count} correct replicas executed “{operation}”"
    return None


def LedgersMatchReceipts(sim: Simulation) -> str | None:
    """Run on until every client has finished, and every ledger agrees with them."""
    for _ in range(RECOVERY_SECONDS):
        if ledger_problem(sim) is None or sim.violation:
            return None
        sim.run(sim.now + 1.0)
    return ledger_problem(sim)


def ledger_problem(sim: Simulation) -> str | None:
    """Describe an unfinished client, or a ledger that differs from the receipts."""
    receipts: list[tuple[int, str]] = []
    for client in sim.state.watching("receipts"):
        if len(client.receipts) < Writer.OPERATIONS:
            return f"{client.name} has not finished"
        receipts += client.receipts
    for node in sim.state.watching("log"):
        replica = sim.node(node.name)
        assert isinstance(replica, LedgerReplica)
        ledger = [request.operation for request in replica.ledger]
        if list(enumerate(ledger)) != sorted(receipts):
            return f"{node.name} has {ledger}, but the receipts are {sorted(receipts)}"
    return None
