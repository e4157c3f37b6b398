"""One commit of the minimal module, with the faults that the reader has placed."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from lessons.lab import InvariantStatus
from lessons.minimal.distributed_sql import Outcome, Prepare, Propose, Vote
from lessons.sim import script
from lessons.storage.distributed_sql.study.minimal_scenarios import (
    TOTAL,
    CommitsAreAtomic,
    IndexMatchesTable,
    NothingStaysPrepared,
    TotalIsConstant,
    bank,
    still_prepared,
)
from lessons.storage.distributed_sql.study.minimal_view import label
from lessons.trace import Changed, Sent, TraceEvent

# The lab's times are milliseconds since the prepare requests were sent.
ORIGIN = 0.1  # That moment, in the simulation's seconds.
DELAY = 10
RESUME = 125
LAST_FAULT = 75
LAST_QUERY = 95
SPAN = 180
HOME = "s1"
MAX_EVENTS = 2000  # After the first second, since edited code may never fall silent.


class Statement(NamedTuple):
    """Alice's transaction, the other shard that it writes, and Carol's query."""

    description: str
    script: str
    other: str
    query: str
    query_text: str


STATEMENTS = {
    "transfer": Statement(
        "Alice moves 10 from account 1 to 3",
        "0.04 n1 transfer 1 3",
        "s2",
        "audit",
        "Carol's audit",
    ),
    "owner": Statement(
        "Alice gives account 1 to Bob",
        "0.06 n1 give 1 bob",
        "s3",
        "find bob",
        "Carol lists Bob's accounts",
    ),
}


@dataclass(frozen=True)
class Plan:
    """The reader's choices. ``lost`` has the names of the messages to drop."""

    statement: str = "transfer"
    fault: str = "crash"
    fault_at: int = 25
    query_at: int = 35
    lost: frozenset[str] = frozenset()


def time_of(event: TraceEvent) -> int:
    """Return the lab's time of an event."""
    return round(1000 * (event.time - ORIGIN))


def name_of(sent: Sent) -> str:
    """Return a name that identifies one of n1's messages in every run."""
    return f"{type(sent.message).__name__} to {sent.to}"


class CommitRun:
    """Runs a plan to its end, and answers the questions of the picture and the goals.

    Attributes:
        messages: The messages of the commit protocol.
        state: The final state of the nodes.
    """

    def __init__(self, design: type, plan: Plan) -> None:
        self.plan = plan
        self.statement = STATEMENTS[plan.statement]
        self.other = self.statement.other
        self.sim = sim = bank(design)
        sim.set_invariants([])  # The reader should see the consequences too.
        steps = [
            self.statement.script,
            f"{ORIGIN + plan.fault_at / 1000} {plan.fault} n1",
            f"{ORIGIN + (plan.query_at + 1) / 1000} n2 {self.statement.query}",
        ]
        if plan.fault == "pause":
            steps.append(f"{ORIGIN + RESUME / 1000} resume n1")
        sim.apply(script("; ".join(steps)))
        if plan.lost:
            self._lose_messages()
        sim.run(1.0)
        is_busy = all(sim.step() for _ in range(MAX_EVENTS))
        self.is_waiting = is_busy and bool(still_prepared(sim))
        self.is_stuck = not is_busy and bool(still_prepared(sim))
        self.trace = sim.trace
        self.state = sim.state
        self.messages = [
            sent
            for sent in self.trace.only(Sent)
            if isinstance(sent.message, Prepare | Vote | Propose | Outcome)
        ]

    def _lose_messages(self) -> None:
        for now in range(2, SPAN, DELAY):  # Each message is in flight at one of these.
            trace = self.sim.run(ORIGIN + now / 1000)
            for shard in (HOME, self.other):
                link = [x for x in trace.only(Sent) if (x.node, x.to) == ("n1", shard)]
                if link and self.is_lost(link[-1]) and time_of(link[-1]) > now - DELAY:
                    self.sim.faults.drop("n1", shard, len(link))

    def is_lost(self, sent: Sent) -> bool:
        """Return whether the reader has dropped a message."""
        return sent.node == "n1" and name_of(sent) in self.plan.lost

    def changes(self, node: str, field: str) -> list[int]:
        """Return the times at which a field changed during the commit."""
        events = [x for x in self.trace.only(Changed) if x.node == node]
        return [time_of(x) for x in events if field in x.after and time_of(x) > 0]

    def has_sent(self, node: str, text: str) -> bool:
        """Return whether a node sent a message with this label that was not dropped."""
        kept = [sent for sent in self.messages if not self.is_lost(sent)]
        return any(sent.node == node and label(sent.message) == text for sent in kept)

    def ending(self, shard: str) -> str:
        """Return "committed", "aborted", "blocked" or "never prepared"."""
        if self.state[shard].prepared:
            return "blocked"
        for commit_time in self.state[shard].ended.values():
            return "aborted" if commit_time is None else "committed"
        return "never prepared"

    @property
    def rolled_forward(self) -> bool:
        """Whether the other shard learned of a commit by asking the home shard."""
        has_asked = self.has_sent(self.other, "abort?")
        return has_asked and self.ending(self.other) == "committed"

    @property
    def refused(self) -> bool:
        """Whether n1 proposed a commit, and was told of an abort."""
        return self.has_sent("n1", "commit?") and self.state["n1"].answer == "aborted"

    def invariants(self) -> list[InvariantStatus]:
        """Return the verdict on each invariant that the run has decided."""
        verdicts = [
            InvariantStatus.of(CommitsAreAtomic, not CommitsAreAtomic(self.state)),
            InvariantStatus.of(IndexMatchesTable, not IndexMatchesTable(self.state)),
            InvariantStatus.of(NothingStaysPrepared, not self.is_stuck),
        ]
        return verdicts[:-1] if self.is_waiting else verdicts

    def story(self) -> tuple[str, str]:
        """Return a sentence that explains the outcome, and its tone."""
        other = self.other
        if problem := CommitsAreAtomic(self.state):
            reason = "a shard acted on an outcome that s1 had not recorded"
            return f"{problem}, because {reason}.", "failed"
        if self.is_stuck:
            return "n1's outcome never arrives, so the writes stay prepared.", "failed"
        if self.is_waiting:
            return f"A write is still prepared after {self.sim.now:.0f} s.", "pending"
        if self.rolled_forward:
            return (
                f"{other} is not told in time, and proposes an abort. But s1 has "
                f"recorded the commit, so {other} commits too."
            ), "ok"
        if self.refused:
            return (
                "n1 wakes up and proposes its commit. s1 has already recorded an "
                "abort, so n1 must report that."
            ), "pending"
        if self.ending(HOME) == "committed":
            return f"s1 records the commit, and n1 tells {other} in time.", "ok"
        if self.ending(HOME) == self.ending(other) == "never prepared":
            return "No shard receives the writes, so nothing changes.", "pending"
        return (
            "No commit reaches s1 before the timeout, so the transaction aborts, and "
            "its prepared writes are discarded."
        ), "pending"

    def query_story(self) -> str:
        """Explain Carol's result, and how long it took."""
        answer = self.state["n2"].answer
        if answer == "timed out":
            return "Carol's query waits for a prepared write, and times out."
        if TotalIsConstant(self.state):
            return f"Carol gets “{answer}”, not {TOTAL}: she sees half of a transfer."
        took = self.changes("n2", "answer")[-1] - self.plan.query_at - 1
        arrives = self.plan.query_at + 3 * DELAY
        reason = "none of the keys that she reads is still prepared"
        for shard in (HOME, self.other):
            is_read = shard == self.other or self.statement.query == "audit"
            if is_read and any(time > arrives for time in self.changes(shard, "ended")):
                reason = f"her read waits at {shard} for the outcome"
        return f"Carol gets “{answer}” after {took} ms: {reason}."
