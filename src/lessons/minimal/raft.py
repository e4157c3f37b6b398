"""Raft: leader election and log replication (Ongaro and Ousterhout, 2014, Figure 2).

Comments cite the sections of that paper. ``lessons.agreement.raft`` adds snapshots,
membership changes, pre-vote, batching, fast reads and the handling of disk errors.
"""

from enum import Enum

from lessons.node import Future, Node, Timer, message


class Role(Enum):
    """The three roles that a server can have (5.1)."""

    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"


@message
class Entry:
    """A command (None for a no-op), and the term in which a leader received it."""

    term: int
    command: str | None


@message
class RequestVote:
    """A candidate asks for a vote, and describes the last entry in its log."""

    term: int
    last_log_index: int
    last_log_term: int


@message
class RequestVoteResponse:
    """A server grants or refuses its vote, and reports its current term."""

    term: int
    granted: bool


@message
class AppendEntries:
    """The leader asks a follower to store ``entries`` after ``prev_log_index``."""

    term: int
    prev_log_index: int
    prev_log_term: int
    entries: tuple[Entry, ...]  # Empty in a heartbeat.
    leader_commit: int


@message
class AppendEntriesResponse:
    """A follower accepts or rejects a request, and reports its current term."""

    term: int
    success: bool
    index: int  # The last index that now matches, or the rejected prev_log_index.


@message
class Propose:
    """A client asks the cluster to apply a command."""

    command: str


@message
class ProposalResult:
    """The command was committed at ``index``, and applying it gave ``result``."""

    index: int
    result: str


@message
class NotLeader:
    """The command had no effect. The client should try ``leader``, if it is known."""

    leader: str | None


class RaftServer(Node):
    """One server. The cluster consists of this node and ``self.peers``."""

    election_timeout = (0.15, 0.3)  # The range of timeouts, in seconds.
    heartbeat_interval = 0.05

    def start(self) -> None:
        # Persistent state. A placeholder at index 0 makes real entries start at 1.
        term, voted_for, log = self.disk.get("state", (0, None, [Entry(0, None)]))
        self.term: int = term
        self.voted_for: str | None = voted_for
        self.log: list[Entry] = log
        # Volatile state, which starts afresh after a crash.
        self.role = Role.FOLLOWER
        self.leader: str | None = None
        self.commit_index = 0
        self.last_applied = 0
        self.applied: list[str] = []
        self.waiting: dict[int, Future[ProposalResult | NotLeader]] = {}
        self.election_timer: Timer | None = None
        self.reset_election_timer()
        self.every(self.heartbeat_interval, self.replicate_to_all)

    def persist(self) -> None:
        """Save the persistent state, before any message that depends on it is sent."""
        self.disk.put("state", (self.term, self.voted_for, self.log))
        self.disk.sync()

    @property
    def last_index(self) -> int:
        """The index of the last entry, or 0 if the log has no real entries."""
        return len(self.log) - 1

    @property
    def majority(self) -> int:
        """The smallest number of servers that is more than half of the cluster."""
        return (len(self.peers) + 1) // 2 + 1

    def update_term(self, term: int) -> None:
        """Become a follower if a message carries a higher term than ours (5.1)."""
        if term <= self.term:
            return
        if self.role is Role.LEADER:
            self.waiting.clear()  # These commands may or may not be committed later.
            self.reset_election_timer()
        self.term = term
        self.voted_for = None
        self.role = Role.FOLLOWER
        self.leader = None
        self.persist()

    def reset_election_timer(self) -> None:
        if self.election_timer:
            self.election_timer.cancel()
        # A random timeout makes it unlikely that two servers time out together (5.2).
        timeout = self.rng.uniform(*self.election_timeout)
        self.election_timer = self.after(timeout, self.start_election)

    def start_election(self) -> None:
        """Become a candidate in a new term, and ask the others for votes (5.2)."""
        self.term += 1
        self.role = Role.CANDIDATE
        self.leader = None
        self.voted_for = self.name
        self.persist()
        self.reset_election_timer()  # If this election fails, we start another.
        self.broadcast(RequestVote(self.term, self.last_index, self.log[-1].term))
        self.votes: set[str] = set()  # A set, because messages can be duplicated.
        self.count_vote(self.name)

    def on_request_vote(self, candidate: str, request: RequestVote) -> None:
        self.update_term(request.term)
        can_vote = request.term == self.term and self.voted_for in (None, candidate)
        granted = can_vote and self.is_up_to_date(request)
        if granted:
            self.voted_for = candidate
            self.persist()
            self.reset_election_timer()
        self.reply(RequestVoteResponse(self.term, granted))

    def on_request_vote_response(self, voter: str, vote: RequestVoteResponse) -> None:
        self.update_term(vote.term)
        if self.role is Role.CANDIDATE and vote.term == self.term and vote.granted:
            self.count_vote(voter)

    def count_vote(self, voter: str) -> None:
        """Record a vote for us, and become the leader once we have a majority."""
        self.votes.add(voter)
        if len(self.votes) >= self.majority:
            self.become_leader()

    def become_leader(self) -> None:
        self.role = Role.LEADER
        self.leader = self.name
        if self.election_timer:
            self.election_timer.cancel()
        self.next_index = dict.fromkeys(self.peers, self.last_index + 1)
        self.match_index = dict.fromkeys(self.peers, 0)
        self.append(None)  # Committing this no-op commits all earlier entries (8).

    def append(self, command: str | None) -> None:
        """Add an entry to the leader's log, and start to replicate it."""
        self.log.append(Entry(self.term, command))
        self.persist()
        self.replicate_to_all()
        self.maybe_commit()  # In a cluster of one, the leader alone is a majority.

    def replicate_to_all(self) -> None:
        """If we are the leader, send every follower an entry or a heartbeat."""
        if self.role is Role.LEADER:
            for follower in self.peers:
                self.replicate(follower)

    def replicate(self, follower: str) -> None:
        """Send the follower its next entry, or a heartbeat if it has them all."""
        index = self.next_index[follower]
        request = AppendEntries(
            term=self.term,
            prev_log_index=index - 1,
            prev_log_term=self.log[index - 1].term,
            entries=tuple(self.log[index : index + 1]),
            leader_commit=self.commit_index,
        )
        self.send(follower, request)

    def on_append_entries(self, leader: str, request: AppendEntries) -> None:
        self.update_term(request.term)
        index = request.prev_log_index
        if request.term < self.term:  # Our term tells the old leader to step down.
            self.reply(AppendEntriesResponse(self.term, False, index))
            return
        self.role = Role.FOLLOWER  # A candidate learns here that it has lost.
        self.leader = leader
        self.reset_election_timer()
        # The consistency check (5.3).
        if index > self.last_index or self.log[index].term != request.prev_log_term:
            self.reply(AppendEntriesResponse(self.term, False, index))
            return
        for entry in request.entries:
            index += 1
            # Truncate only on a conflict. The request may be a delayed duplicate,
            # and we may have acknowledged later entries since it was sent.
            if index > self.last_index or self.log[index].term != entry.term:
                self.log[index:] = [entry]
                self.persist()
        # Our entries after index have not been checked, so they may be stale.
        self.commit_to(min(request.leader_commit, index))
        self.reply(AppendEntriesResponse(self.term, True, index))

    def on_append_entries_response(
        self, follower: str, response: AppendEntriesResponse
    ) -> None:
        self.update_term(response.term)
        if self.role is not Role.LEADER or response.term != self.term:
            return
        if response.index <= self.match_index[follower]:
            return  # We already know that the logs match this far.
        if response.success:
            self.match_index[follower] = response.index
            self.next_index[follower] = response.index + 1
            self.maybe_commit()
            if response.index < self.last_index:
                self.replicate(follower)
        elif response.index == self.next_index[follower] - 1:  # Not a duplicate.
            self.next_index[follower] -= 1
            self.replicate(follower)

    def is_up_to_date(self, request: RequestVote) -> bool:
        """Return whether a candidate's log is as up-to-date as ours (5.4.1)."""
        theirs = (request.last_log_term, request.last_log_index)
        ours = (self.log[-1].term, self.last_index)
        return theirs >= ours  # Compares the terms first, and then the indexes.

    def maybe_commit(self) -> None:
        """Commit the highest index that a majority stores, if that is safe."""
        stored = sorted([self.last_index, *self.match_index.values()], reverse=True)
        index = stored[self.majority - 1]
        # An entry from an earlier term could still be overwritten (5.4.2).
        if self.log[index].term == self.term:
            self.commit_to(index)

    def commit_to(self, index: int) -> None:
        """Advance the commit index, and apply the newly committed entries in order."""
        self.commit_index = max(self.commit_index, index)
        while self.last_applied < self.commit_index:
            self.last_applied += 1
            command = self.log[self.last_applied].command
            if command is None:
                continue
            result = self.apply(command)
            if outcome := self.waiting.pop(self.last_applied, None):
                outcome.set(ProposalResult(self.last_applied, result))

    def apply(self, command: str) -> str:
        """The state machine, which a subclass can replace. It must be deterministic."""
        self.applied.append(command)
        return f"command number {len(self.applied)}"

    def propose(self, command: str) -> Future[ProposalResult | NotLeader]:
        """Submit a command. The future never completes if we are deposed first."""
        outcome: Future[ProposalResult | NotLeader] = Future()
        if self.role is Role.LEADER:
            self.waiting[self.last_index + 1] = outcome
            self.append(command)
        else:
            outcome.set(NotLeader(self.leader))
        return outcome

    async def on_propose(self, client: str, request: Propose) -> None:
        self.reply(await self.propose(request.command))
