"""Pictures of runs: balances, locks, and the coordinator's memory and log."""

from __future__ import annotations

from typing import Any

from lessons.agreement.transactions import messages
from lessons.agreement.transactions.server import ReadValue, ValueIs
from lessons.agreement.transactions.study.checks.invariants import DOUBT
from lessons.agreement.transactions.study.checks.workload import (
    COORDINATOR,
)
from lessons.agreement.transactions.study.minimal_scenarios import Outcome, Transfer
from lessons.agreement.transactions.three_phase_commit import PreCommit
from lessons.minimal import transactions as minimal
from lessons.trace import Changed, Faulted, Fired, Started
from lessons.viz import Style
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Grid,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)

CLIENTS = ("alice", "bob")
LABELS: dict[type, str] = {
    Transfer: "transfer",
    minimal.Prepare: "prepare",
    minimal.Ack: "ack",
    minimal.Inquiry: "outcome?",
    ReadValue: "read",
    PreCommit: "pre-commit",
    messages.BeginTransaction: "begin",
    messages.CommitTransaction: "commit request",
    messages.AbortTransaction: "abort request",
    messages.PrepareWork: "prepare",
    messages.ValidateReads: "validate",
    messages.CommitWork: "commit",
    messages.AbortWork: "abort",
    messages.AskDecision: "outcome?",
    messages.AskWork: "state?",
}


def label(message: Any) -> str:
    """Return the text on a message in flight."""
    match message:
        case minimal.Vote(yes=yes):
            return "yes" if yes else "no"
        case minimal.Decision(outcome=outcome):
            return "commit" if outcome == minimal.COMMITTED else "abort"
        case Outcome(outcome=outcome):
            return outcome
        case messages.WorkIs(state=state) | messages.Decision(state=state):
            return state
        case ValueIs(value=value, locked=locked):
            return "locked" if locked else str(value)
    return LABELS.get(type(message), "")


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "runs a timer"
        case Changed(after={"states": states}):
            if not states:
                return "has no transactions"
            return f"logs the transaction as {list(states.values())[-1]}"
        case Changed(after={"on_disk": commits}) if commits:
            return "has a commit record on disk"
        case Changed(after={"in_memory": memory}):
            if "commit" in memory.values():
                return "has decided to commit"
            return "is collecting votes" if memory else "has no open transaction"
        case Changed(after={"phase": phase}):
            return f"is {phase}"
        case Changed():
            return "updates its state"
    return ""


def bank(moment: Moment, name: str) -> Box:
    """Draw a bank's balance, its lock, and its in-doubt or latest transaction."""
    node = moment[name]
    states = node.fields.get("states", {})
    in_doubt = [tx for tx, state in states.items() if state in DOUBT]
    status: Content = Text("no transaction", tone="muted")
    lock = Text("unlocked", tone="muted")
    if in_doubt and moment.violates("Termination"):
        status = Chip(states[in_doubt[0]], tone="failed")
        lock = Text("still locked", tone="failed", bold=True)
    elif in_doubt:
        status = Chip(states[in_doubt[0]], tone="pending")
        lock = Text("locked", tone="pending", bold=True)
    elif states:
        state = list(states.values())[-1]
        if state == minimal.COMMITTED:
            status = Chip(state, tone="ok")
        else:
            status = Chip(state, tone="failed" if moment.violation else None)
    balance = Text(f"balance {balance_of(moment, name)}", bold=True)
    return Box(f"Bank {name[-1]}", [balance, status, lock], node=name)


def bank_names(moment: Moment) -> list[str]:
    """Return the names of the banks."""
    return [name for name in moment.nodes if name.startswith("bank")]


def balance_of(moment: Moment, name: str) -> int:
    """Return a bank's committed balance."""
    return sum(moment[name].fields.get("values", {}).values())


def total(moment: Moment) -> Chip:
    """Draw the sum of the balances. It is red if money has vanished or appeared."""
    amount = sum(balance_of(moment, name) for name in bank_names(moment))
    if any(moment[name].fields.get("locks") for name in bank_names(moment)):
        return Chip(f"total {amount}, transfer unfinished", tone="pending")
    opening = 100 * len(bank_names(moment))
    if moment.violation and amount != opening:
        return Chip(f"total {amount}, should be {opening}", tone="failed")
    return Chip(f"total {amount}")


def has_forgotten_commit(moment: Moment) -> bool:
    """Return whether the coordinator decided to commit, but never logged that."""
    changes = [event.after for event in moment.events if isinstance(event, Changed)]
    decided = any("commit" in each.get("in_memory", {}).values() for each in changes)
    return decided and not any(each.get("on_disk") for each in changes)


def coordinator(moment: Moment) -> Box:
    """Draw the coordinator's memory above its disk."""
    node = moment[COORDINATOR]
    if "in_memory" not in node.fields:  # A coordinator of the full package.
        return Box("Coordinator", node.fields.get("phase"), node=COORDINATOR)
    memory: Content = Text("empty", tone="muted")
    disk: Content = Text("empty", tone="muted")
    # For an instant after a restart, the fields still have their values from before.
    event = moment.event
    restarting = isinstance(event, Started) or (
        isinstance(event, Faulted) and event.name == "restart"
    )
    erased = not node.up or (restarting and event.node == COORDINATOR)
    if node.in_memory and not erased:
        memory = Chip(list(node.in_memory.values())[-1], tone="new")
    elif has_forgotten_commit(moment):
        memory = Chip("commit", tone="failed", struck=True)
    if node.on_disk:
        disk = Chip("commit", tone="ok")
    rows = Grid([[Text("memory"), memory], [Text("disk"), disk]], gap=6)
    return Box("Coordinator", rows, node=COORDINATOR)


def client(moment: Moment, name: str) -> Box:
    """Draw what a client has been told."""
    operation = moment.last_operation(name)
    if operation is None:
        text = "idle"
    elif operation.returned is None:
        text = "waiting"
    elif operation.outcome == "ok":
        text = f"was told:\n{operation.value}"
    else:
        text = "transfer not\nconfirmed"
    return Box(name.title(), Text(text), node=name)


def draw_banks(moment: Moment) -> Content:
    """Draw the clients and the coordinator above the banks and their total."""
    clients = [client(moment, name) for name in CLIENTS if name in moment.nodes]
    top = [Column(clients, gap=10), coordinator(moment)]
    banks = [bank(moment, name) for name in bank_names(moment)]

    def arrange(gap: int) -> Column:
        bottom = [
            Row(banks, gap=gap if len(banks) < 3 else gap // 4, overflow="keep"),
            total(moment),
        ]
        rows = [Row(top, gap=gap, overflow="keep"), Column(bottom, gap=18)]
        return Column(rows, gap=62)

    return Responsive(arrange(200), arrange(36))


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the banks.
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_banks)]}
