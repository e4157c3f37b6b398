"""Single-decree Paxos: several nodes agree on one value (Lamport 1998, 2001).

The set of acceptors is fixed, and a node whose disk is full simply stops.
``lessons.agreement.paxos`` adds a replicated log (Multi-Paxos) and Ben-Or's randomised
algorithm.
"""

from collections.abc import Iterable, Sequence

from lessons.node import Node, message


@message
class Vote:
    """A value, and the ballot in which an acceptor accepted it."""

    ballot: int
    value: str


@message
class Prepare:
    """Phase 1a: ask an acceptor to stop voting in ballots lower than this one."""

    ballot: int


@message
class Promise:
    """Phase 1b: the acceptor agrees, and reports its latest vote, if it has one."""

    ballot: int
    vote: Vote | None


@message
class Accept:
    """Phase 2a: ask an acceptor to vote for a value."""

    ballot: int
    value: str


@message
class Accepted:
    """Phase 2b: the acceptor tells the learners about its vote."""

    vote: Vote


@message
class Reject:
    """The acceptor refuses a request, because it has already promised this ballot."""

    promised: int


class Acceptor(Node):
    """Remembers one promise and one vote, and reports its votes to ``learners``."""

    def __init__(self, learners: Sequence[str]) -> None:
        self.learners = learners

    def start(self) -> None:
        """Recover the promise and the vote. Ballots are numbered from 1."""
        self.promised: int
        self.vote: Vote | None
        self.promised, self.vote = self.disk.get("state", (0, None))

    def save(self, promised: int, vote: Vote | None) -> None:
        """Make the new state durable, before any other node hears about it."""
        self.disk.put("state", (promised, vote))
        self.disk.sync()
        self.promised = promised
        self.vote = vote

    def on_prepare(self, sender: str, request: Prepare) -> None:
        """Promise a ballot if it is the highest so far."""
        if request.ballot <= self.promised:
            self.reply(Reject(self.promised))
            return
        self.save(request.ballot, self.vote)
        self.reply(Promise(request.ballot, self.vote))

    def on_accept(self, sender: str, request: Accept) -> None:
        """Vote for a value, unless that would break a promise."""
        if request.ballot < self.promised:
            self.reply(Reject(self.promised))
            return
        vote = Vote(request.ballot, request.value)
        # A vote is also a promise, even if this ballot's Prepare never arrived.
        self.save(request.ballot, vote)
        self.broadcast(Accepted(vote), self.learners)


class Learner(Node):
    """Decides on a value once a majority has voted for it in the same ballot."""

    def __init__(self, acceptors: Sequence[str]) -> None:
        self.acceptors = acceptors
        self.majority = len(acceptors) // 2 + 1

    def start(self) -> None:
        """Start without any knowledge of the votes."""
        self.voters: dict[Vote, set[str]] = {}
        self.decision: str | None = None

    def on_accepted(self, sender: str, accepted: Accepted) -> None:
        """Count a vote. The set ensures that duplicates count only once."""
        voters = self.voters.setdefault(accepted.vote, set())
        voters.add(sender)
        if len(voters) >= self.majority and self.decision is None:
            self.decision = accepted.vote.value


def select_value(reported: Iterable[Vote | None], own_value: str) -> str:
    """Return the value of the highest-ballot vote, or ``own_value`` if none exists."""
    votes = [vote for vote in reported if vote is not None]
    if not votes:
        return own_value
    return max(votes, key=lambda vote: vote.ballot).value


class Proposer(Learner):
    """Runs ballots until it learns that a value has been chosen.

    Args:
        acceptors: Names of the acceptors.
        proposers: Names of all proposers, in the same order on every node.
        timeout: Seconds to wait before starting another ballot.
        backoff: The longest random time, in seconds, that is added to the timeout.
    """

    def __init__(
        self,
        acceptors: Sequence[str],
        proposers: Sequence[str],
        timeout: float = 0.1,
        backoff: float = 0.1,
    ) -> None:
        super().__init__(acceptors)
        self.proposers = proposers
        self.timeout = timeout
        self.backoff = backoff

    def start(self) -> None:
        """Start with no ballot in progress."""
        super().start()
        self.value = ""
        self.ballot = 0
        self.highest_seen = 0
        self.promises: dict[str, Vote | None] = {}

    def prepare(self) -> None:
        """Start phase 1 of a new ballot."""
        ballot = max(self.disk.get("ballot", 0), self.highest_seen) + 1
        # The proposers own the ballot numbers in turn, so no two share a ballot.
        while self.proposers[(ballot - 1) % len(self.proposers)] != self.name:
            ballot += 1
        self.disk.put("ballot", ballot)  # Never reuse a ballot, even after a crash.
        self.disk.sync()
        self.ballot = ballot
        self.promises = {}
        self.broadcast(Prepare(ballot), self.acceptors)

    def on_promise(self, sender: str, promise: Promise) -> None:
        """Collect promises for the current ballot until there is a majority."""
        if promise.ballot != self.ballot or len(self.promises) >= self.majority:
            return  # The promise is for an old ballot, or phase 2 has already begun.
        self.promises[sender] = promise.vote
        if len(self.promises) == self.majority:
            self.send_accept()

    def send_accept(self) -> None:
        """Start phase 2. This happens at most once in each ballot."""
        value = select_value(self.promises.values(), self.value)
        self.broadcast(Accept(self.ballot, value), self.acceptors)

    def on_reject(self, sender: str, reject: Reject) -> None:
        """Remember which ballot the next attempt must exceed."""
        self.highest_seen = max(self.highest_seen, reject.promised)

    async def propose(self, value: str) -> str:
        """Propose ``value``, and return the chosen value, which may be another."""
        self.value = value
        while self.decision is None:
            self.prepare()
            await self.sleep(self.timeout + self.rng.uniform(0, self.backoff))
        return self.decision
