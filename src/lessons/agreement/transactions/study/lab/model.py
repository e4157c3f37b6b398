"""One transfer under the reader's faults, and a sentence about how it ends.

Times are in milliseconds. The listing's timeouts are scaled down, so that recovery fits
in the picture.
"""

from collections import Counter
from collections.abc import Collection, Mapping
from typing import NamedTuple

from lessons.agreement.transactions.study.checks.workload import BANKS, COORDINATOR
from lessons.agreement.transactions.study.minimal_scenarios import (
    INQUIRY_INTERVAL,
    TIMEOUT,
    two_banks,
)
from lessons.agreement.transactions.study.view import label
from lessons.lab import invariants_of
from lessons.minimal.transactions import ABORTED, COMMITTED, PREPARED
from lessons.node import Node
from lessons.trace import Changed, Sent

HOP = 10  # The delay of a message.
START = 10  # When the coordinator receives Alice's request.
END = 165  # A crash or restart at this time does not happen.
NAMES = {"bank1": "bank 1", COORDINATOR: "the coordinator", "bank2": "bank 2"}

MessageId = tuple[str, str, int]  # The sender, the receiver and a number on that link.


class Outage(NamedTuple):
    """When a node crashes, and when it restarts."""

    crash: int = END
    restart: int = END


class Transmission(NamedTuple):
    """A message between the coordinator and a bank."""

    sender: str
    to: str
    number: int
    text: str
    time: int
    lost: bool


class TransferRun:
    """Runs a transfer of 10 from bank 1 to bank 2, and keeps what the picture needs.

    Attributes:
        logs: For each node, its successive log records with their times. The empty
            string means that it has none.
        told: The outcome that Alice received, or "".
    """

    def __init__(
        self,
        design: type[Node],
        outages: Mapping[str, Outage],
        lost: Collection[MessageId],
    ) -> None:
        self.outages = dict(outages)
        sim = two_banks(
            "0 alice transfer",
            design,
            timeout=0.52 * TIMEOUT,
            inquiry_interval=0.24 * INQUIRY_INTERVAL,
        )
        sim.continue_after_violations()
        for node, outage in outages.items():
            sim.at(outage.crash / 1000).crash(node)
            sim.at(outage.restart / 1000).restart(node)
        for identity in sorted(lost):
            for time in range(START, END, HOP):  # One of these finds it in flight.
                sim.at((time + 0.5) / 1000).drop(*identity)
        trace = sim.run(until=(END - 0.1) / 1000)
        self.violation = trace.violation
        self.verdicts = invariants_of(sim)
        self.balances = {bank: sim.state[bank].values["alice"] for bank in BANKS}
        self.told = trace.history()[0].value or ""
        self.messages: list[Transmission] = []
        counts: Counter[tuple[str, str]] = Counter()
        for sent in trace.only(Sent):
            counts[sent.node, sent.to] += 1
            identity = (sent.node, sent.to, counts[sent.node, sent.to])
            time = round(sent.time * 1000)
            if sent.node in NAMES and sent.to in NAMES and time + HOP < END:
                text = label(sent.message)
                self.messages.append(
                    Transmission(*identity, text, time, identity in lost)
                )
        self.logs = {node: [(0, "")] for node in NAMES}
        for change in trace.only(Changed):
            self._record(change)

    def _record(self, change: Changed) -> None:
        if "states" in change.after:
            record = "".join(change.after["states"].values())
        elif "on_disk" in change.after:
            record = COMMITTED if change.after["on_disk"] else ""
        else:
            return
        if record != self.state(change.node):
            self.logs[change.node].append((round(change.time * 1000), record))

    def state(self, node: str) -> str:
        """Return a node's log record at the end."""
        return self.logs[node][-1][1]

    def banks_that_are(self, state: str) -> list[str]:
        """Return the banks that end in a state."""
        return [bank for bank in BANKS if self.state(bank) == state]

    def has_logged(self, node: str, state: str) -> bool:
        """Return whether a node ever had a record."""
        return any(record == state for _, record in self.logs[node])

    def is_down(self, node: str, time: int = END - 1) -> bool:
        """Return whether a node is down at some time, by default at the end."""
        return self.outages[node].crash <= time < self.outages[node].restart

    def explain(self) -> tuple[str, str]:
        """Return a sentence that says how the transfer ends and why, and its tone."""
        if self.violation:
            return self._explain_violation(self.violation.reason), "failed"
        if waiting := self.banks_that_are(PREPARED):
            who = "Both banks are" if waiting[1:] else f"Bank {waiting[0][-1]} is"
            down = [node for node in (COORDINATOR, *waiting) if self.is_down(node)]
            why = f"{NAMES[down[0]]} is down" if down else "no decision has arrived yet"
            return f"{who} still in doubt and locked, because {why}.", "pending"
        if self.banks_that_are(COMMITTED):
            return self._explain_commit(), "ok"
        if self.told == COMMITTED:
            return "Both banks abort, but Alice was told of a commit.", "failed"
        if self.told == ABORTED:
            return "A vote is missing, so the coordinator times out and aborts.", "new"
        text = (
            "The coordinator crashes before its commit point, so the transfer aborts."
        )
        return text, "new"

    def _explain_violation(self, reason: str) -> str:
        aborted = self.banks_that_are(ABORTED)
        if not aborted:
            return f"{reason}."
        name = NAMES[aborted[0]]
        cause = f"The commit does not reach {name} in time, so it aborts on its own"
        if not self.has_logged(COORDINATOR, COMMITTED):
            cause = f"The crash erases the unlogged commit, so {name} is told to abort"
        return f"{cause}. The total is {sum(self.balances.values())}."

    def _explain_commit(self) -> str:
        time, last = max((self.logs[bank][-1][0], bank) for bank in BANKS)
        delay = time - (START + 3 * HOP)
        if delay > 0:
            return (
                f"The commit record is on disk, so the coordinator repeats the commit, "
                f"and {NAMES[last]} applies it {delay} ms late."
            )
        if sum(each.text == "commit" for each in self.messages) > len(BANKS):
            return (
                "Both banks commit. The coordinator has no record of every ack, so it "
                "repeats the commit, which is harmless."
            )
        return "Both votes arrive, and so do both commits. The transfer succeeds."
