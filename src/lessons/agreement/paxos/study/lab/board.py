"""Paxos on a network that delivers a message only when the reader clicks it."""

from __future__ import annotations

from typing import Literal, cast

from lessons.agreement.paxos.study.checks.invariants import outcomes
from lessons.agreement.paxos.study.checks.scenarios import ACCEPTORS, Design, cluster
from lessons.agreement.paxos.study.lab.view import PaxosPicture, name_of
from lessons.agreement.paxos.study.view import label
from lessons.lab import (
    Button,
    HeldMessage,
    Picture,
    Slider,
    Stage,
    SteppedBoard,
    ask,
)
from lessons.minimal.paxos import Accepted, Acceptor, Prepare, Proposer, Reject
from lessons.node.plain_data import counted

LINK_CAPACITY = 4  # A link that has more messages loses its oldest.
STEP = 0.02  # Seconds; long enough for a Reject to arrive.


class PaxosBoard(SteppedBoard):
    """Two proposers that never time out, and three acceptors.

    Attributes:
        ballots: The ballots that have been started.
        promises: Every ballot that each acceptor has promised.
        votes: Every vote of each acceptor, by ballot.
        broken: The acceptor and the ballot of each vote that broke a promise.
    """

    def __init__(self, seed: int | str = 1, *, design: Design = Proposer) -> None:
        super().__init__(cluster(design, seed, timeout=1e6))
        self.ballots: set[int] = set()
        self.promises: dict[str, set[int]] = {name: set() for name in ACCEPTORS}
        self.votes: dict[str, dict[int, str]] = {name: {} for name in ACCEPTORS}
        self.broken: set[tuple[str, int]] = set()

    def holds(self, message: HeldMessage) -> bool:
        return not isinstance(message.content, Reject)

    @property
    def chosen(self) -> set[str]:
        """The values that have been chosen."""
        return outcomes(self.sim.state)

    def link(self, *ends: str) -> list[HeldMessage]:
        """Return the messages between two nodes, oldest first."""
        return [each for each in self.held if {each.sender, each.to} == set(ends)]

    def _step(self) -> None:
        self.advance(STEP)
        self.held = [
            each
            for each in self.held
            if each in self.link(each.sender, each.to)[-LINK_CAPACITY:]
        ]
        for name in ACCEPTORS:
            node = cast(Acceptor, self.sim.node(name))
            self.promises[name].add(node.promised)
            if node.vote and node.vote.ballot not in self.votes[name]:
                self.votes[name][node.vote.ballot] = node.vote.value
                if node.vote.ballot < max(self.promises[name]):
                    self.broken.add((name, node.vote.ballot))

    def ask_propose(self, proposer: Literal["p1", "p2"]) -> None:
        """Start a new ballot."""
        self.sim.faults.ask(proposer, "propose")
        self._step()
        state = self.sim.state[proposer]
        if state.decision:
            self.tell(
                f"{proposer} has learned {state.decision}, so it needs no ballot."
            )
        else:
            self.ballots.add(state.ballot)
            needed = counted(
                cast(Proposer, self.sim.node(proposer)).majority, "promise"
            )
            self.tell(f"{proposer} starts ballot {state.ballot}, and needs {needed}.")

    def ask_restart(self, acceptor: Literal["a1", "a2", "a3"]) -> None:
        """Crash an acceptor and restart it."""
        before = self.sim.state[acceptor].promised
        self.sim.faults.restart(acceptor)
        self._step()
        if self.sim.state[acceptor].promised < before:
            self.tell(f"{acceptor} restarts, and forgets promise {before}.", "failed")
        else:
            self.tell(f"{acceptor} restarts with the same promise and vote.", "ok")

    def ask_deliver_oldest(self) -> None:
        """Deliver the message that has waited longest."""
        if self.held:
            self.ask_deliver(name_of(self.held[0]))
        else:
            self.tell("No message is waiting. Start a new ballot.")

    def ask_deliver(self, name: str = "Prepare 1 from p1 to a1") -> None:
        """Deliver one message."""
        message = next((each for each in self.held if name_of(each) == name), None)
        if message is None:
            self.tell("That message is not in the network.", "pending")
            return
        before = self.chosen
        self.release(message)
        self._step()
        if message.to in ACCEPTORS:
            self._tell_acceptor(message)
        else:
            self.tell(f"{message.to} {self._proposers_reaction(message)}.")
        for value in self.chosen - before:
            outcome = f"That makes a majority: {value} is chosen."
            if before:
                outcome = f"{value} is chosen too, for {min(before)}'s seat."
            text = f"{self.caption} {outcome}"
            self.tell(text, "failed" if before else "ok")

    def _tell_acceptor(self, message: HeldMessage) -> None:
        name = message.to
        node = cast(Acceptor, self.sim.node(name))
        request = message.content
        is_prepare = isinstance(request, Prepare)
        has_voted = node.vote and node.vote.ballot == request.ballot
        if request.ballot < node.promised or (is_prepare and has_voted):
            why = f"it has already promised ballot {node.promised}"
            self.tell(f"{name} rejects {label(request)}, because {why}.", "pending")
        elif is_prepare:
            vote = f"its vote for {node.vote.value}" if node.vote else "no vote"
            self.tell(f"{name} promises ballot {request.ballot}, and reports {vote}.")
        else:
            vote = f"{request.value} in ballot {request.ballot}"
            self.tell(f"{name} knows of no higher ballot, so it votes for {vote}.")

    def _proposers_reaction(self, message: HeldMessage) -> str:
        node = cast(Proposer, self.sim.node(message.to))
        if isinstance(message.content, Accepted):
            if node.decision:
                return f"has seen a majority in one ballot, and learned {node.decision}"
            return "counts one vote in that ballot, and needs two to learn the value"
        if message.content.ballot != node.ballot:
            return f"ignores this promise, because it has begun ballot {node.ballot}"
        if message.sender not in node.promises:
            return "ignores this promise, because it already has a majority"
        if len(node.promises) < node.majority:
            return "has one promise, and needs another for a majority"
        votes = [f"{v.value} in ballot {v.ballot}" for v in node.promises.values() if v]
        sent = label(self.held[-1].content) if self.held else "nothing"
        reports = " and ".join(votes) or "no votes"
        return f"has a majority of promises, reporting {reports}. It sends {sent}"

    def controls(self) -> list[Button | Slider]:
        return [Button("Deliver oldest", ask("deliver_oldest"))]

    def draw(self, stage: Stage) -> Picture:
        return self.picture(PaxosPicture(self, stage).draw())
