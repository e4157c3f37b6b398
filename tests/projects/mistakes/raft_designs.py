"""Correct designs, each aimed at an assumption of Raft's referee or scripts."""


def overriding(methods: str) -> dict[str, str]:
    """Return the change that overrides some of the reference solution's methods."""
    subclass = f"class Design(Raft):{methods}\nclass RaftServer(Design):"
    return {"class RaftServer(Raft):": subclass}


def answering(method: str) -> dict[str, str]:
    """Return the changes that answer peers with ``method(sender, response)``."""
    responses = (
        "RequestVoteResponse(",
        "AppendEntriesResponse(self.term, False, 0",
        "AppendEntriesResponse(self.term, False, self",
        "AppendEntriesResponse(self.term, True, matched",
        "AppendEntriesResponse(self.term, True, index",
    )
    return {f"reply({each}": f"{method}(sender, {each}" for each in responses}


INBOX = """
    def start(self):
        super().start()
        self.inbox = []
        self.every(0.06, self._drain)

    def _drain(self):
        while self.inbox:
            handle, sender, message = self.inbox.pop(0)
            handle(self, sender, message)
"""
QUEUED = """
    def on_{0}(self, sender, message):
        self.inbox.append((Raft.on_{0}, sender, message))
"""
REQUESTS = ("request_vote", "append_entries", "install_snapshot")
RESPONSES = ("request_vote_response", "append_entries_response")
OUTBOX = """
    def start(self):
        super().start()
        self.outbox = []
        self.every(0.05, self._flush)

    def _queue(self, to, message):
        self.outbox.append((to, message))

    def _flush(self):
        while self.outbox:
            self.send(*self.outbox.pop(0))
"""
QUEUES_REQUESTS = {
    "self.broadcast(": "for peer in self.peers: self._queue(peer, ",
    "self.send(peer, request)": "self._queue(peer, request)",
    "self.send(\n": "self._queue(\n",
    **overriding(OUTBOX),
}
LATE_CANVASS = """
    def _canvass(self, request):
        def ask():
            if self.role == "candidate" and self.term == request.term:
                self.broadcast(request)
        self.after(0.08, ask)
        self.after(0.16, ask)
"""
EARLY_REQUESTS = """
    def start(self):
        super().start()
        self.early = []

    def on_append_entries(self, sender, request):
        super().on_append_entries(sender, request)
        self.early = [each for each in (*self.early, request) if each.term == self.term]
        for each in sorted(self.early, key=lambda each: each.prev_log_index):
            if self._matches(each.prev_log_index, each.prev_log_term):
                self.early.remove(each)
                for index, entry in enumerate(each.entries, each.prev_log_index + 1):
                    if not self._matches(index, entry.term):
                        self.log[index - self.base.index - 1 :] = [entry]
                        self._persist()
"""
LEASES = """
    def _become_leader(self):
        super()._become_leader()
        self._renew(self.term)

    def _renew(self, term):
        if self.role == "leader" and self.term == term:
            self.log.append(Entry(term, None))
            self._persist()
            self.after(0.2, lambda: self._renew(term))
"""
CHECK_QUORUM = """
    def _become_leader(self):
        self.heard = dict.fromkeys(self.peers, self.monotonic)
        super()._become_leader()

    def on_append_entries_response(self, sender, response):
        if self.role == "leader":
            self.heard[sender] = self.monotonic
        super().on_append_entries_response(sender, response)

    def _replicate(self):
        active = sum(self.monotonic < time + 0.4 for time in self.heard.values())
        if self._is_majority(active + 1):
            return super()._replicate()
        self.role, self.leader = "follower", None
        self._reset_election_timer()
"""
BACKGROUND_SYNC = """
    def start(self):
        super().start()
        self.unsynced = []
        self.every(0.03, lambda: self.unsynced and self._persist())

    def _persist(self):
        super()._persist()
        self.unsynced = []
"""
SAVED_COMMIT = """
    def start(self):
        super().start()
        self._commit(self.disk.get("commit", 0))

    def _commit(self, index):
        if index > self.commit_index:
            self.disk.put("commit", index)
        super()._commit(index)

    def on_install_snapshot(self, sender, request):
        is_known = self._matches(request.last_index, request.last_term)
        if is_known and request.term >= self.term:
            self._observe_term(request.term)
            self._commit(request.last_index)
        super().on_install_snapshot(sender, request)
"""
PROBES = """
    def _become_leader(self):
        self.answered = set()
        self.log.append(Entry(self.term, None))
        self._persist()
        super()._become_leader()

    def on_append_entries_response(self, sender, response):
        if self.role == "leader":
            self.answered.add(sender)
        super().on_append_entries_response(sender, response)

    def _replicate_to(self, peer):
        if peer in self.answered:
            self.answered.remove(peer)
            return super()._replicate_to(peer)
        self.send(peer, AppendEntries(self.term, 0, 0, (), 0))
"""
ONE_IN_FLIGHT = """
    def _become_leader(self):
        self.heard = dict.fromkeys(self.peers, self.monotonic)
        self.calls = {{}}
        super()._become_leader()

    def _replicate(self):
        active = sum(self.monotonic < time + {lease} for time in self.heard.values())
        if self._is_majority(active + 1):
            return super()._replicate()
        self.role, self.leader = "follower", None
        self._reset_election_timer()

    def _offer(self, peer, request):
        if peer in self.calls and not self.calls[peer].done:
            self.send(peer, AppendEntries(self.term, 0, 0, (), 0))
        else:
            self.calls[peer] = self.spawn(self._call(peer, request))

    async def _call(self, peer, request):
        with suppress(TimedOut):
            response = await self.call(peer, request, {timeout})
            self.on_append_entries_response(peer, response)

    def on_append_entries_response(self, sender, response):
        if self.role == "leader":
            self.heard[sender] = self.monotonic
        super().on_append_entries_response(sender, response)
"""
POLL = """
@message
class Poll:
    term: int
    log: tuple[int, int]
    granted: bool | None = None  # None in the question.


"""
PRE_VOTE = """
    def start(self):
        super().start()
        self.backers, self.polls = set(), []
        self.every({tick}, self._read_polls)

    def _end(self):
        return self._term_at(self._last_index()), self._last_index()

    def _start_election(self):
        self.role, self.leader, self.backers = "follower", None, {{self.name}}
        self._reset_election_timer()
        self.broadcast(Poll(self.term, self._end()))

    def on_poll(self, sender, poll):
        self.polls.append((sender, poll))

    def _read_polls(self):
        while self.polls:
            sender, poll = self.polls.pop(0)
            self._observe_term(poll.term)
            is_open = self.leader is None and poll.term == self.term
            if poll.granted is None:
                granted = is_open and poll.log >= self._end()
                self.send(sender, Poll(self.term, poll.log, granted))
            elif poll.granted and is_open and self.backers:
                self.backers.add(sender)
                if self._is_majority(len(self.backers)):
                    self.backers = set()
                    super()._start_election()
"""


def one_in_flight(lease: float, timeout: float) -> dict[str, str]:
    """Return a leader that awaits each answer, and resigns without a majority."""
    return {
        "from typing": "from contextlib import suppress\nfrom typing",
        "Node, Timer": "Node, TimedOut, Timer",
        "self.send(peer, request)": "self._offer(peer, request)",
        **overriding(ONE_IN_FLIGHT.format(lease=lease, timeout=timeout)),
    }


def pre_vote(tick: float) -> dict[str, str]:
    """Return a pre-vote whose one class of message is read on a tick."""
    methods = PRE_VOTE.format(tick=tick)
    return {"class Raft(Node):": f"{POLL}class Raft(Node):", **overriding(methods)}


MATCHED = "matched = previous + len(request.entries)"

DESIGNS = {
    "reads all its messages on a tick": answering("send")
    | overriding(INBOX + "".join(map(QUEUED.format, REQUESTS + RESPONSES))),
    "answers requests at once, and reads responses on a tick": overriding(
        INBOX + "".join(map(QUEUED.format, RESPONSES))
    ),
    "answers requests at once, and sends its own on a tick": QUEUES_REQUESTS,
    "asks for votes a little after it stands, and asks again": {
        "self.broadcast(": "self._canvass(",
        **overriding(LATE_CANVASS),
    },
    "keeps a request that came too early until the gap is filled": overriding(
        EARLY_REQUESTS
    ),
    "appends a no-op regularly": overriding(LEASES),
    "resigns without a majority, and counts its leader as its vote": {
        "self.leader = sender": (
            "self.leader = sender; self.voted_for = self.voted_for or sender"
        ),
        **overriding(CHECK_QUORUM),
    },
    "syncs in the background, and acknowledges only what is synced": {
        "self._persist()\n                break": (
            "self.unsynced.append(previous + offset); break"
        ),
        "True, matched)": "True, min([matched, *self.unsynced]))",
        "        index = request.last_index": (
            "        if self.unsynced: self._persist()\n"
            "        index = request.last_index"
        ),
        **overriding(BACKGROUND_SYNC),
    },
    "saves its commit index, and trusts a log that ends in the leader's term": {
        MATCHED: MATCHED + "\n        end = self._last_index()\n"
        "        if self._term_at(end) == self.term: matched = end",
        **overriding(SAVED_COMMIT),
    },
    "sends a silent follower only heartbeats at index 0": overriding(PROBES),
    "sends all its messages on a tick": QUEUES_REQUESTS | answering("_queue"),
    "keeps one request in flight, and checks its quorum": one_in_flight(0.25, 0.3),
    "reads its pre-votes on a tick": pre_vote(0.05),
}
