"""The properties of atomic commit, and of the bank that is built on it."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any, ClassVar

from lessons.check import Model, linearizable
from lessons.projects.commit.messages import (
    INITIAL_BALANCE,
    PARTICIPANTS,
    Change,
    Decision,
    Outcome,
    Status,
    Transact,
    Vote,
)
from lessons.projects.observe import (
    describe,
    history,
    oversized_disks,
    sent,
    unfinished,
)
from lessons.projects.project import safety
from lessons.projects.testbed import ADVERSARY
from lessons.trace import Sent, Trace

CALM = 4.0
MAX_BYTES = 1000
INSPECTION = 3.0  # When the tester looks for participants that are blocked.


class Bank(Model):
    """All accounts as one object. A transaction returns the new balances."""

    operations: ClassVar[Mapping[str, int]] = {"transact": 1}
    initial = ()

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Any:
        balances = dict(state)
        for account, amount in args[0]:
            balances[account] = balances.get(account, INITIAL_BALANCE) + amount
        result = tuple(balances[account] for account, _ in args[0])
        return (tuple(sorted(balances.items())), result) if min(result) >= 0 else None


def _transactions(trace: Trace) -> dict[str, tuple[Change, ...]]:
    return {request.id: request.changes for _, request in sent(trace, Transact)}


def announcements(trace: Trace) -> Iterator[tuple[Sent, str, bool]]:
    """Yield each message that states a decision, its transaction and the decision."""
    for event in trace.only(Sent):
        match event.message:
            case Decision(id, commit) | Outcome(id, commit):
                yield event, id, commit


@safety
def Agreement(trace: Trace) -> Iterator[str]:
    """All Decision and Outcome messages of a transaction say the same."""
    first: dict[str, tuple[Sent, bool]] = {}
    for event, id, commit in announcements(trace):
        earlier, expected = first.setdefault(id, (event, commit))
        if commit != expected:
            yield (
                f"{earlier.node} sent {earlier.message} at {earlier.time:.3f} s, but "
                f"{event.node} sent {event.message} at {event.time:.3f} s"
            )


@safety
def Validity(trace: Trace) -> Iterator[str]:
    """A transaction commits only after all of its participants have voted yes."""
    transactions = _transactions(trace)
    voted: dict[tuple[str, str], int] = {}
    for event, vote in sent(trace, Vote):
        if vote.yes:
            voted.setdefault((vote.id, event.node), event.index)
    for event, id, commit in announcements(trace):
        for change in transactions[id] if commit else ():
            if voted.get((id, change.participant), event.index) >= event.index:
                yield f"{id} committed without a yes from {change.participant}"


@safety
def StrictSerializability(trace: Trace) -> Iterator[str]:
    """Committed transactions appear to run one at a time, and overdraw no account."""
    operations = [replace(each, args=each.args[1:]) for each in history(trace)]
    result = linearizable(operations, Bank())
    if result.holds is False:
        yield "\n".join(["no serial order gives these balances.", *result.notes])


def _statuses(trace: Trace, start: float, end: float) -> dict[str, Status]:
    return {
        event.node: status
        for event, status in sent(trace, Status)
        if event.to == ADVERSARY and start < event.time < end
    }


def Termination(trace: Trace) -> Iterator[str]:
    """At the end, every client has its outcome and no participant is in doubt."""
    yield from unfinished(trace)
    statuses = _statuses(trace, CALM, trace.end)
    for name in PARTICIPANTS:
        if name not in statuses:
            yield f"{name} did not answer Inspect"
        elif statuses[name].in_doubt:
            yield f"{name} is still in doubt about {', '.join(statuses[name].in_doubt)}"


def Atomicity(trace: Trace) -> Iterator[str]:
    """The final balances include each committed transaction once, and no other."""
    committed = {outcome.id for _, outcome in sent(trace, Outcome) if outcome.committed}
    totals: dict[str, Counter[str]] = defaultdict(Counter)
    for id, changes in _transactions(trace).items():
        for change in changes:
            totals[change.participant][change.account] += change.amount * (
                id in committed
            )
    for name, status in _statuses(trace, CALM, trace.end).items():
        # The receipts come first, because they identify the transaction.
        for account in sorted(totals[name], key=lambda each: "receipt" not in each):
            actual = status.balances.get(account, INITIAL_BALANCE)
            expected = INITIAL_BALANCE + totals[name][account]
            if actual != expected:
                yield f"{account!r} at {name} is {actual}, but should be {expected}"


def NoNeedlessAborts(trace: Trace) -> Iterator[str]:
    """Without faults, conflicts or a lack of funds, a transaction commits."""
    for operation in history(trace):
        if operation.called > CALM and operation.outcome == "fail":
            yield f"{describe(operation)} was aborted"


def NoNeedlessBlocking(trace: Trace) -> Iterator[str]:
    """Without the coordinator, a participant stays in doubt only if all others do."""
    statuses = _statuses(trace, INSPECTION, INSPECTION + 0.1)
    for id, changes in _transactions(trace).items():
        names = {change.participant for change in changes} & set(statuses)
        blocked = {name for name in names if id in statuses[name].in_doubt}
        if blocked and blocked != names:
            yield (
                f"{min(blocked)} is still in doubt about {id}, although "
                f"{min(names - blocked)} could have told it the decision"
            )


def BoundedDisk(trace: Trace) -> Iterator[str]:
    """At the end, a node stores at most 1,000 bytes, however many transactions ran."""
    return oversized_disks(trace, MAX_BYTES)
