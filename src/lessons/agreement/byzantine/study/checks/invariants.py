"""The chapter's guarantees. Faulty nodes watch no fields, and so are not judged."""

from collections.abc import Iterator

from lessons.agreement.byzantine.ledger import LedgerReplica
from lessons.agreement.byzantine.study.checks.nodes import PAYMENTS, Writer
from lessons.check import invariant
from lessons.minimal.byzantine import (
    NULL,
    Commit,
    Keys,
    NewView,
    Prepare,
    Request,
    Signed,
    ViewChange,
)
from lessons.sim import Simulation, State
from lessons.trace import Changed, Sent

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


def statements(sim: Simulation) -> dict[Signed, float]:
    """Return the correct replicas' votes and reports, and when each was sent."""
    correct = {node.name for node in sim.state.values() if "log" in node}
    first: dict[Signed, float] = {}
    for event in sim.trace.only(Sent):
        message = event.message
        if (
            isinstance(message, Prepare | Commit | ViewChange)
            and event.node in correct
            and message.signer == event.node
        ):
            first.setdefault(message, event.time)
    return first


@invariant("A correct replica never returns to a view that it has left.")
def ViewsOnlyAdvance(sim: Simulation) -> Iterator[str]:
    """It would have forgotten its votes in that view, and could contradict them."""
    if not sim.state.watching("view"):
        return
    for change in sim.trace.only(Changed):
        before, after = change.before, change.after
        if "view" in before and after["view"] < before["view"]:
            yield f"{change.node} returns from view {before['view']} to {after['view']}"
        elif before.get("active") and "view" not in after:
            yield f"{change.node} leaves its view, and waits for the same one to begin"


@invariant("A correct replica votes once per view and slot, and reports its Commits.")
def VotesAreBinding(sim: Simulation) -> Iterator[str]:
    """Check two premises of Theorem 4. A random run rarely exploits a broken one."""
    said = statements(sim)
    accepted: dict[tuple[str, int, int], Request] = {}
    for vote in said:
        if isinstance(vote, Prepare):
            first = accepted.setdefault(
                (vote.signer, vote.view, vote.slot), vote.request
            )
            if first != vote.request:
                yield (
                    f"{vote.signer} votes for both “{first.operation}” and "
                    f"“{vote.request.operation}” in view {vote.view}, slot {vote.slot}"
                )
    commits = [each for each in said if isinstance(each, Commit)]
    for report in (each for each in said if isinstance(each, ViewChange)):
        views = {each.proposal.slot: each.proposal.view for each in report.certificates}
        for vote in commits:
            is_missing = views.get(vote.slot, -1) < vote.view < report.view
            if vote.signer == report.signer and is_missing:
                yield (
                    f"{vote.signer} sends a Commit for “{vote.request.operation}” in "
                    f"view {vote.view}, which its report for view {report.view} omits"
                )


@invariant("A correct replica votes only in a view that has begun.")
def VotesFollowNewView(sim: Simulation) -> Iterator[str]:
    """An earlier vote would bypass the reports, on which Theorem 4 depends."""
    correct = {node.name for node in sim.state.values() if "log" in node}
    begun = {0}
    for event in sim.trace.only(Sent):
        match event.message:
            case NewView(view=view):
                begun.add(view)
            case Prepare(view=view) if event.node in correct and view not in begun:
                yield f"{event.node} votes in view {view} before any NewView for it"
                return


@invariant("A request is executed only once no view change can replace it.")
def CommitsAreSafe(sim: Simulation) -> Iterator[str]:
    """Require 2f + 1 Commits in one view, and no later vote for another request."""
    said = statements(sim)
    correct = [node.name for node in sim.state.values() if "log" in node]
    faulty = len(replica_names(sim.state)) - len(correct)
    needed = 2 * max(faulty, 1) + 1 - faulty
    for event in sim.trace.only(Changed):
        for slot, request in enumerate(event.after.get("log", ())):
            views = [
                vote.view
                for vote, time in said.items()
                if isinstance(vote, Commit)
                and (vote.slot, vote.request) == (slot, request)
                and time <= event.time
            ]
            decisive = [view for view in views if views.count(view) >= needed]
            executed = f"{event.node} executes “{request.operation}” in slot {slot}"
            if not decisive:
                yield f"{executed} before {needed} correct replicas commit in one view"
                return
            for vote in (each for each in said if isinstance(each, Prepare)):
                is_later = vote.view > min(decisive)
                if is_later and vote.slot == slot and vote.request != request:
                    yield (
                        f"{executed}, but {vote.signer} accepts "
                        f"“{vote.request.operation}” there in view {vote.view}"
                    )


def Totality(sim: Simulation) -> str | None:
    """Check that all correct members have delivered the same value, or none has."""
    values = {node.name: node.delivered for node in sim.state.watching("delivered")}
    if len(set(values.values())) > 1:
        return f"the members delivered {values}"
    return None


def Progress(sim: Simulation) -> str | None:
    """At least two correct replicas execute each of the payments."""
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
