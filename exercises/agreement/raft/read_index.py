"""Add linearizable reads to the minimal server.

Write the coroutine `read`, which returns a copy of `self.applied` without appending to
the log. The result must include every command that was committed before the call. If
the server cannot be sure of that, it must return None within 0.2 seconds. An
established leader that can reach a majority must return the list.

You will need a request and a response of your own, declared with `@message`, and a
handler (`on_confirm` for a class `Confirm`) that calls `self.reply`.
`await self.gather(self.peers, request, first=n, timeout=0.1)` returns a dictionary of
the first n replies by sender, or raises `TimedOut`. Import `message` and `TimedOut`
from `lessons.node`, and `Role` from `lessons.minimal.raft`.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.agreement.raft.study.minimal_scenarios import scripted, server_names
from lessons.check import with_mixin
from lessons.classroom import CheckFailed
from lessons.classroom.expect import is_equal
from lessons.minimal.raft import RaftServer, Role
from lessons.node import TimedOut, message
from lessons.sim import Simulation

LEVEL = 3
MINUTES = 40
HINTS = [
    "Follow the three steps under *Linearizable reads*. Here, entries are applied as "
    "soon as they are committed, so there is nothing to wait for in the last step.",
    "A new leader's commit index may be too low until the entry at that index is from "
    "its own term.",
    "Ask the peers for their terms. You need `self.majority - 1` replies, and none "
    "may be higher than the term in which the read began.",
]


class ReadingServer(RaftServer):
    async def read(self) -> list[str] | None: ...


class ReadIndexServer(RaftServer):
    @message
    class Confirm:
        """Ask a server for its current term."""

    @message
    class CurrentTerm:
        term: int

    def on_confirm(self, leader: str, request: Confirm) -> None:
        self.reply(self.CurrentTerm(self.term))

    async def read(self) -> list[str] | None:
        term = self.term
        if self.role is not Role.LEADER or self.log[self.commit_index].term != term:
            return None
        try:
            replies = await self.gather(
                self.peers, self.Confirm(), first=self.majority - 1, timeout=0.1
            )
        except TimedOut:
            return None
        if any(reply.term > term for reply in replies.values()):
            return None
        return list(self.applied)


def mistaken(
    needed: Callable[[int], int],
    checks_commit: bool = True,
    checks_terms: bool = True,
    keeps_term: bool = True,
) -> type[RaftServer]:
    """Return a server that awaits ``needed(size)`` replies, and may skip a check."""

    class Mistaken(ReadIndexServer):
        async def read(self) -> list[str] | None:
            term = self.term
            is_new = checks_commit and self.log[self.commit_index].term != term
            if self.role is not Role.LEADER or is_new:
                return None
            first = needed(len(self.peers) + 1)
            try:
                replies = await self.gather(self.peers, self.Confirm(), first, 0.1)
            except TimedOut:
                return None
            if not keeps_term:
                term = self.term
            if checks_terms and any(each.term > term for each in replies.values()):
                return None
            return list(self.applied)

    return Mistaken


stub = ReadingServer
solution = ReadIndexServer
BUGS = {
    "reads locally": mistaken(lambda size: 0),
    "half of the servers suffice": mistaken(lambda size: (size - 1) // 2),
    "waits for every server": mistaken(lambda size: size - 1),
    "reads before the no-op": mistaken(lambda size: size // 2, checks_commit=False),
    "ignores higher terms": mistaken(lambda size: size // 2, checks_terms=False),
    "reads its term after waiting": mistaken(lambda size: size // 2, keeps_term=False),
}


class Recording:
    """Lets a script start a read, and keeps its result."""

    read: Any
    result: object = "no result after 0.2 seconds"

    async def ask_read(self) -> None:
        self.result = await self.read()


def cluster(
    attempt: type[RaftServer], size: int, commands: list[str], holders: int
) -> Simulation:
    """Elect n1 at 0.034 s. The first ``holders`` servers store the commands."""
    log = " ".join(f"1{command}" for command in commands)
    logs = dict.fromkeys(server_names(holders), log)
    sim = scripted(with_mixin(attempt, Recording), size, logs=logs, term=1)
    sim.at(0.01).ask("n1", "time_out")
    return sim


def expect(sim: Simulation, at: float, given: str, *allowed: list[str] | None) -> None:
    """Read from n1 at time ``at``, and compare the result with those allowed."""
    sim.at(at).ask("n1", "read")
    sim.run(until=at - 0.001)
    server: Any = sim.node("n1")
    length = len(server.log)
    trace = sim.run(until=at + 0.21)
    expected = " or ".join(map(repr, allowed))
    if not any(is_equal(server.result, each) for each in allowed):
        actual = repr(server.result)
        raise CheckFailed(given=given, expected=expected, actual=actual, trace=trace)
    if server.role is Role.LEADER and len(server.log) != length:
        raise CheckFailed(given=given, expected="no new entry", actual="a longer log")


def propose_z(sim: Simulation, leader: str, at: float) -> None:
    """Let Alice send the command z to a leader at time ``at``."""
    sim.run(until=at)
    alice: Any = sim.node("alice")
    alice.target = leader
    sim.at(at).ask("alice", "propose", ["z"])


def deposed(
    attempt: type[RaftServer], size: int, commands: list[str], healed: float
) -> Simulation:
    """Keep n1 in a minority until ``healed``, while a new leader commits z."""
    sim = cluster(attempt, size, commands, size)
    successor = server_names(size)[size // 2]
    sim.at(0.06).partition(server_names(size // 2))
    sim.at(0.06).ask(successor, "time_out")
    propose_z(sim, successor, 0.11)
    sim.at(healed).heal()
    return sim


def samples(attempt: type[RaftServer], rng: Random) -> Iterator[Callable[[], None]]:
    commands = rng.sample("abcdefghijklmnopqrstuvw", rng.randint(3, 5))

    def a_bare_majority_is_enough() -> None:
        for size in (3, 4, 5):
            sim = cluster(attempt, size, commands, size)
            for name in server_names(size)[size // 2 + 1 :]:
                sim.at(0.06).crash(name)
            expect(sim, 0.07, f"{size // 2 + 1} of {size} servers are up", commands)

    def half_or_fewer_are_not_enough() -> None:
        for size in (3, 4, 5):
            sim = cluster(attempt, size, commands, size)
            sim.at(0.06).partition(server_names(size // 2))
            expect(sim, 0.07, f"n1's side has {size // 2} of {size} servers", None)

    def a_deposed_leader_does_not_return_stale_data() -> None:
        # Healing at any point between two heartbeats lets n1 hear of the new term
        # before, during or after the read.
        for step in range(10):
            healed = round(0.16 + 0.01 * (step + rng.random()), 3)
            sim = deposed(attempt, 3, commands, healed)
            given = "n2 has committed z in a later term, and n1 has just reconnected"
            expect(sim, healed + 0.002, given, None, [*commands, "z"])

    def a_new_leader_waits_until_it_knows_what_is_committed() -> None:
        sim = cluster(attempt, 3, commands, 2)
        sim.at(0.005).crash("n2")
        given = f"n1 has just been elected, and its predecessor committed {commands}"
        expect(sim, 0.04, given, None, commands)

    def one_reply_from_a_later_term_is_enough_to_refuse() -> None:
        sim = deposed(attempt, 5, commands, 0.16)
        given = "n3 has committed z in a later term, of which n1 and n2 have not heard"
        expect(sim, 0.162, given, None, [*commands, "z"])

    def a_follower_does_not_return_stale_data() -> None:
        sim = cluster(attempt, 3, commands, 3)
        sim.at(0.06).ask("n2", "time_out")
        sim.at(0.3).cut("n2", "n1")
        propose_z(sim, "n2", 0.3)
        given = "n1 follows n2, but has not heard that n2 has committed z"
        expect(sim, 0.36, given, None, [*commands, "z"])

    yield a_bare_majority_is_enough
    yield half_or_fewer_are_not_enough
    yield a_deposed_leader_does_not_return_stale_data
    yield a_new_leader_waits_until_it_knows_what_is_committed
    yield one_reply_from_a_later_term_is_enough_to_refuse
    yield a_follower_does_not_return_stale_data
