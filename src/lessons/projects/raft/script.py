"""One Raft server, n1, whose peers and client are played by a script."""

from types import ModuleType
from typing import Any
from weakref import WeakKeyDictionary

from lessons.projects.observe import noted
from lessons.projects.raft import messages
from lessons.projects.raft.logs import span
from lessons.projects.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Entry,
    RequestVote,
    RequestVoteResponse,
    Submit,
)
from lessons.projects.script import REPLY_TIME, NoProgress, Packet, Peer, Script, User

LONGEST_TIMEOUT = 0.65  # Seconds: longer than any election timeout that is allowed.
# Finding one takes a run of its own, so each is remembered.
_CUSTOM_REPLIES: WeakKeyDictionary[ModuleType, dict[str, Any]] = WeakKeyDictionary()


def is_custom(packet: Packet[Any]) -> bool:
    """Return whether a message is of the student's own design."""
    return type(packet.message).__module__ != messages.__name__


class RaftScript(Script):
    """The steps of Raft's scripts. Each character of ``commands`` is one command."""

    def begin(
        self, size: int = 3, max_log_entries: int | None = None, real: str = "n1"
    ) -> None:
        """Start a new cluster, in which only one server runs the solution."""
        self.reset()
        self.names = [f"n{number}" for number in range(1, size + 1)]
        for name in self.names:
            if name == real:
                server = self.solution.RaftServer
                self.sim.add(name, server, max_log_entries=max_log_entries)
            else:
                self.sim.add(name, Peer)
        self.sim.add("alice", User)

    def position(self) -> int:
        """Give n1 time to apply commands, and return how many it has applied."""
        self.wait(0.11)
        changes = list(noted(self.sim.trace, "applies", "restores"))
        return changes[-1].facts["state"].position if changes else 0

    # n1 as a follower

    def fill(self, leader: str, term: int, commands: str) -> None:
        """Give n1 a whole log, which it has to accept."""
        entries = tuple(Entry(term, command) for command in commands)
        request = AppendEntries(term, 0, 0, entries, 0)
        if not self.call(leader, "n1", request, AppendEntriesResponse).success:
            raise NoProgress(f"n1 did not accept {leader}'s log in term {term}")

    # n1 as a candidate and as the leader

    def campaign(self) -> list[Packet[RequestVote]]:
        """Wait for n1's next election, and return its request to each peer."""
        term = self.current_term()
        position = len(self.packets)
        deadline = self.sim.now + 2
        requests: dict[str, Packet[RequestVote]] = {}

        def has_news() -> bool:
            return position < len(self.packets)

        while len(requests) < len(self.names) - 1:
            if self.sim.now > deadline or not self.wait(2, has_news):
                raise NoProgress(
                    "n1 heard from no leader for 2 s, but did not send RequestVote for "
                    f"a new term to all peers. {self._timer_advice()}"
                )
            packet = self.packets[position]
            position += 1
            if isinstance(packet.message, RequestVote) and packet.message.term > term:
                requests[packet.to] = packet
            elif packet.sender == "n1" and is_custom(packet):
                self._answer_custom(packet)
        return [requests[name] for name in sorted(requests)]

    def _timer_advice(self) -> str:
        sent = [packet for packet in self.packets if packet.sender == "n1"]
        if sent and is_custom(sent[-1]):
            return (
                f"Its {type(sent[-1].message).__name__} got no answer that let it "
                "stand. Would your server, without a leader, grant it within 100 ms?"
            )
        if any(isinstance(packet.message, RequestVote) for packet in sent):
            return "Is its election timer still running?"
        return "Is its election timer running, and set in seconds, not milliseconds?"

    def may_lose(self, packet: Packet[Any]) -> bool:
        return packet.to != "alice" and super().may_lose(
            packet
        )  # Nobody repeats those.

    def current_term(self) -> int:
        """Return the term that n1 is in."""
        standard = [each.message for each in self.packets if not is_custom(each)]
        return max((getattr(each, "term", 0) for each in standard), default=0)

    def _answer_custom(self, request: Packet[Any]) -> None:
        """Answer a message such as a pre-vote as a leaderless server would."""
        known = _CUSTOM_REPLIES.setdefault(self.solution, {})
        key = repr((self.names, self.current_term(), request.to, request.message))
        if key not in known:
            aside = RaftScript(self.solution)
            aside.begin(len(self.names), real=request.to)
            aside.wait(LONGEST_TIMEOUT)
            aside.send("n1", request.to, RequestVote(self.current_term(), 0, 0))
            aside.wait(LONGEST_TIMEOUT)
            aside.send("n1", request.to, request.message)
            aside.wait(REPLY_TIME)
            sent = list(filter(is_custom, aside.recent(object, request.to)))
            # That server may meanwhile ask all its peers the same question.
            questions = [each.message for each in sent if each.to != "n1"]
            replies = [each.message for each in sent if each.message not in questions]
            known[key] = replies[0] if replies else None
        if known[key] is not None:
            self.answer(request, known[key])

    def elect(self) -> int:
        """Make n1 the leader, and return its term."""
        requests = self.campaign()
        term = requests[0].message.term
        for request in requests:
            self.answer(request, RequestVoteResponse(term, True))
        if self.watch(AppendEntries, "n1", within=1.0):
            return term
        sent = [each.message for each in self.packets]
        if any(isinstance(each, AppendEntries) and each.term == term for each in sent):
            raise NoProgress(
                "n1's first heartbeats got no answer, and it did not repeat them "
                "within 1 s. Does it wait for an answer without a timeout? Does its "
                "heartbeat timer repeat, and is it set in seconds?"
            )
        raise NoProgress("n1 received every vote, but sent no AppendEntries within 1 s")

    def submit(self, commands: str) -> None:
        """Let Alice submit commands to n1."""
        for command in commands:
            self.send("alice", "n1", Submit(command))

    def requests(self) -> list[Packet[AppendEntries]]:
        """Return every AppendEntries that n1 has sent in its current term."""
        term = self.current_term()
        sent = [p for p in self.packets if isinstance(p.message, AppendEntries)]
        return [p for p in sent if p.sender == "n1" and p.message.term == term]

    def offer(self, follower: str, command: str) -> Packet[AppendEntries]:
        """Acknowledge n1's requests to a follower until one has the command.

        n1 may be waiting for an answer to any of them, and may resign unless it hears
        from a majority. So n4 answers too, if it can without storing an entry.
        """
        answered = 0
        for _ in range(20):
            requests = self.requests()
            for request in reversed(requests):
                commands = [entry.command for entry in request.message.entries]
                if request.to == follower and command in commands:
                    return request
            for request in requests[answered:]:
                is_empty = span(request.message) == (0, 0)
                if request.to == follower or (request.to == "n4" and is_empty):
                    self.acknowledge(request)
            answered = len(requests)
            self.expect(AppendEntries, "n1", follower)
        raise NoProgress(f"n1 did not send the command {command!r} to {follower}")

    def acknowledge(self, request: Packet[AppendEntries]) -> None:
        """Tell n1 that the receiver of a request has stored its entries."""
        sent = request.message
        index = sent.prev_log_index + len(sent.entries)
        self.answer(request, AppendEntriesResponse(sent.term, True, index))
