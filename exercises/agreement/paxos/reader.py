"""Read the decision.

A node that was down has missed the Accepted messages. It could call `propose` to find
out who has the seat, but if the seat is free, that would book it. Complete `Reader`,
whose `read` never introduces a value of its own.

- Return None if a majority reports that it has not voted.
- Otherwise return the chosen value. A reported vote may not have been chosen yet, and a
  later ballot must never choose something other than your result.
- Keep trying if messages are lost or a ballot is rejected.
- `read` may be called again later, and must then notice a new decision.

The reader is one of the `proposers`, and is among the acceptors' learners. You may
override any method of `Proposer`.
"""

from collections.abc import Callable, Iterator
from random import Random

from lessons.agreement.paxos.study.checks.invariants import chosen_votes
from lessons.agreement.paxos.study.checks.workload import WatchedVoter
from lessons.classroom import expect_equal
from lessons.minimal.paxos import Proposer, Vote, select_value
from lessons.sim import Constant, Link, Simulation

LEVEL = 3
MINUTES = 30
HINTS = [
    "Start from `propose`, and decide in `send_accept` whether phase 2 is needed.",
    "As with read repair, the reader must finish the work of an unfinished ballot.",
]

ACCEPTORS = ("a1", "a2", "a3")


class Reader(Proposer):
    async def read(self) -> str | None: ...


class FinishingReader(Proposer):
    found_no_votes = False

    async def read(self) -> str | None:
        self.found_no_votes = False
        while self.decision is None and not self.found_no_votes:
            self.prepare()
            await self.sleep(self.timeout + self.rng.uniform(0, self.backoff))
        return self.decision

    def send_accept(self) -> None:
        if any(vote is not None for vote in self.promises.values()):
            super().send_accept()
        else:
            self.found_no_votes = True


class SkipsPhaseTwo(FinishingReader):
    def send_accept(self) -> None:
        self.decision = select_value(self.promises.values(), "") or None
        self.found_no_votes = True


class ProposesPlaceholder(Proposer):
    async def read(self) -> str | None:
        return await self.propose("") or None


class TriesOnce(FinishingReader):
    async def read(self) -> str | None:
        self.prepare()
        await self.sleep(self.timeout)
        return self.decision


stub = Reader
solution = FinishingReader
BUGS = {
    "returns a vote without phase 2": SkipsPhaseTwo,
    "proposes a placeholder": ProposesPlaceholder,
    "tries only once": TriesOnce,
}


class PreparedAcceptor(WatchedVoter):
    def ask_vote(self, ballot: int, value: str) -> None:
        self.save(ballot, Vote(ballot, value))


def build(attempt: type[Reader], results: list[str | None]) -> Simulation:
    async def ask_read(self: Reader) -> None:
        results.append(await self.read())

    sim = Simulation(1, network=Link(Constant(0.01)))
    sim.add(ACCEPTORS, PreparedAcceptor, learners=["reader"])
    driven = type("Reader", (attempt,), {"ask_read": ask_read})
    sim.add("reader", driven, acceptors=ACCEPTORS, proposers=["writer", "reader"])
    return sim


def chosen(sim: Simulation) -> list[str]:
    votes = chosen_votes([sim.state[name].votes for name in ACCEPTORS])
    return sorted({vote.value for vote in votes})


def samples(attempt: type[Reader], rng: Random) -> Iterator[Callable[[], None]]:
    value = f"customer {rng.randrange(10_000)}"
    ballot = 2 * rng.randint(50, 99) + 1
    voter, other, third = rng.sample(ACCEPTORS, 3)

    def a_free_seat_stays_free_until_it_is_booked() -> None:
        results: list[str | None] = []
        sim = build(attempt, results)
        sim.at(0.1).ask("reader", "read")
        sim.run(until=2.0)
        outcome = {"results": results, "chosen": chosen(sim)}
        expected = {"results": [None], "chosen": []}
        expect_equal(outcome, expected, given="no votes", trace=sim.trace)
        for name in (voter, other):
            sim.at(2.1).ask(name, "vote", [ballot, value])
        sim.at(2.2).ask("reader", "read")
        trace = sim.run(until=5.0)
        given = f"a read, then two votes for {value!r}, then another read"
        expect_equal(results, [None, value], given=given, trace=trace)

    def an_unfinished_ballot_is_completed() -> None:
        results: list[str | None] = []
        sim = build(attempt, results)
        sim.at(0.01).ask(voter, "vote", [ballot, value])
        sim.at(0.02).crash(third)
        sim.at(0.05).isolate("reader")
        sim.at(0.1).ask("reader", "read")
        sim.at(0.5).heal()
        trace = sim.run(until=5.0)
        outcome = {"results": results, "chosen": chosen(sim)}
        given = f"only {voter} voted for {value!r}, {third} is down, messages are lost"
        expected = {"results": [value], "chosen": [value]}
        expect_equal(outcome, expected, given=given, trace=trace)

    yield a_free_seat_stays_free_until_it_is_booked
    yield an_unfinished_ballot_is_completed
