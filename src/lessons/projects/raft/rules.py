"""Scripts for the rules whose traps sequences seldom reach."""

from string import ascii_lowercase

from lessons.projects.raft.logs import state_after
from lessons.projects.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Entry,
    InstallSnapshot,
    RequestVote,
    RequestVoteResponse,
)
from lessons.projects.raft.script import LONGEST_TIMEOUT, RaftScript
from lessons.projects.script import require


def KeepTime(script: RaftScript) -> None:
    """Elections and heartbeats repeat, at about the specified intervals.

    n1 hears from nobody for a second. It is then elected, and its followers answer it
    for another second.
    """
    advice = "Are its timers in seconds, and is each cancelled before it is replaced?"
    script.begin()
    script.wait(1.0)
    terms = len({packet.message.term for packet in script.recent(RequestVote)})
    require(terms <= 10, f"n1 started {terms} elections within a second. {advice}")
    script.elect()
    start = answered = len(script.packets)
    for request in script.requests():
        script.acknowledge(request)
    end = script.sim.now + 1.0
    while script.sim.now < end:
        script.wait(0.01)
        packets = script.packets[answered:]
        answered += len(packets)
        for packet in packets:
            require(
                not isinstance(packet.message, RequestVote),
                "n1 started an election although it is the leader",
            )
            if isinstance(packet.message, AppendEntries):
                script.acknowledge(packet)
        heartbeats = sum(packet.to == "n2" for packet in script.packets[start:])
        violation = f"n1 sent n2 more than 50 messages within a second. {advice}"
        require(heartbeats <= 50, violation)
    require(
        heartbeats >= 5,
        f"after its first AppendEntries, n1 sent n2 {heartbeats} more within a second. "
        "Does its heartbeat timer repeat, and is it set in seconds, not milliseconds?",
    )


def GrantFreeVotes(script: RaftScript) -> None:
    """A server without a leader votes for the first eligible candidate of a new term.

    n1 hears from no leader. n2 asks for its vote in term 10, and later n3 in term 20.
    """
    script.begin()
    for candidate, term in (("n2", 10), ("n3", 20)):
        script.wait(LONGEST_TIMEOUT)  # Until then, it may turn candidates away.
        request = RequestVote(term, 0, 0)
        require(
            script.call(candidate, "n1", request, RequestVoteResponse).granted,
            f"n1 refused {candidate}, although it has not voted in term {term} and "
            "their logs are equal (both are empty)",
        )


def WaitForMajority(script: RaftScript) -> None:
    """A leader commits an entry only when a majority has acknowledged that entry.

    n1 leads five servers. n2 acknowledges a twice, and n3 acknowledges it after n1 has
    appended b.
    """
    script.begin(5)
    script.elect()
    script.submit("a")
    first = script.offer("n2", "a")
    second = script.offer("n3", "a")
    script.submit("b")
    script.acknowledge(first)
    script.acknowledge(first)
    require(script.position() == 0, "n1 applied a, which only 2 of 5 servers have")
    script.acknowledge(second)
    require(script.position() <= 1, "n1 applied b, which no follower has acknowledged")


def OnlyLeadersAppend(script: RaftScript) -> None:
    """A server that is not the leader does not add a submitted command to its log.

    n1 follows n2, and its log is empty. Before and after Alice submits x to n1, n2
    sends it a heartbeat that follows entry 1.
    """

    def has_entry() -> bool:
        heartbeat = AppendEntries(1, 1, 1, (), 0)
        return script.call("n2", "n1", heartbeat, AppendEntriesResponse).success

    script.begin()
    script.fill("n2", 1, "")
    if not has_entry():  # Otherwise, the broken rule is ConsistencyCheck.
        script.submit("x")
        require(not has_entry(), "the follower n1 has appended Alice's x to its log")


def CommitOwnTermOnly(script: RaftScript) -> None:
    """A leader counts replicas only for entries of its own term (Figure 8).

    n1 is elected with uncommitted entries of term 1. n3 receives those, but no entry
    of n1's own term.
    """
    # With a long log, a leader that adds a no-op may send old entries without it.
    for commands in ("ab", ascii_lowercase):
        script.begin()
        script.fill("n2", 1, commands)
        term = script.elect()
        for _ in range(len(commands) + 2):
            request = script.expect(AppendEntries, "n1", "n3")
            if request.message.prev_log_index == 0:
                if all(entry.term < term for entry in request.message.entries):
                    script.acknowledge(request)
                break
            script.answer(request, AppendEntriesResponse(term, False, 1))
        require(
            script.position() == 0,
            f"n1 applied an entry of term 1, but no follower has one of term {term}",
        )


def ForgetOldAcknowledgements(script: RaftScript) -> None:
    """A leader counts only the acknowledgements of its current term.

    n1 leads five servers, and n2 stores its entries. n5 overwrites them at n1, which is
    then elected again. n2's acknowledgement arrives before that election, or after it.
    """
    for is_late in (False, True):
        script.begin(5)
        old_term = script.elect()
        script.submit("abc")
        old = script.offer("n2", "c")
        if not is_late:
            script.acknowledge(old)
        script.fill("n5", old_term + 1, "x")
        term = script.elect()
        script.submit("yz")
        new = script.offer("n3", "z")
        if is_late:
            script.acknowledge(old)
        script.acknowledge(new)
        require(
            script.position() == 0,
            f"n1 committed entries that only n1 and n3 have acknowledged in term "
            f"{term}. n2's acknowledgement is from term {old_term}",
        )


def SnapshotsKeepTheVote(script: RaftScript) -> None:
    """A server that takes or receives a snapshot still remembers its term and vote.

    n1 votes for n2, which sends it a snapshot or enough entries for one. n1 then
    restarts, and n3 asks for its vote in the same term.
    """
    log = tuple(Entry(1, command) for command in "abcd")
    term = 10  # Later than any election that n1 starts while it waits.
    request = RequestVote(term, len(log), 1)

    def votes_for(candidate: str) -> bool:
        script.send(candidate, "n1", request)
        vote = script.watch(RequestVoteResponse, "n1", candidate)
        return vote is not None and vote.message.granted

    for update in (
        InstallSnapshot(term, len(log), 1, state_after(log)),
        AppendEntries(term, 0, 0, log, len(log)),
    ):
        script.begin(max_log_entries=3)
        script.wait(LONGEST_TIMEOUT)  # Until then, it may turn candidates away.
        has_voted = votes_for("n2")
        script.call("n2", "n1", update, AppendEntriesResponse)
        script.position()
        script.restart("n1")
        require(
            not (has_voted and votes_for("n3")),
            f"n1 voted for both n2 and n3 in term {term}",
        )
