"""Handle Accept.

Vote for the request's value, unless that would break a promise.

- `request` has a `ballot` and a `value`.
- `self.promised` is the highest ballot promised, and `self.vote` is the latest
  `Vote(ballot, value)` or `None`. `self.save(promised, vote)` sets both, and syncs
  them.
- `self.broadcast(Accepted(vote), self.learners)` announces a vote.
- `self.reply(Reject(promised))` tells a refused proposer which ballot to exceed.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.paxos import (
    Accept,
    Accepted,
    Prepare,
    Vote,
)

FUNCTION = ListingFunction("agreement/paxos", "Acceptor.on_accept")
LEVEL = 2
MINUTES = 15
HINTS = [
    "A promise only rules out lower ballots. The request's ballot may also be higher,"
    " if its `Prepare` was lost.",
    "After a vote in ballot 5, may the acceptor still vote in ballot 3? A vote has to"
    " raise the promise too.",
]


def on_accept(self, sender: str, request: Accept) -> None: ...


stub = on_accept
solution = FUNCTION.original()
BUGS = {
    "rejects the promised ballot": FUNCTION.changed("ballot < self", "ballot <= self"),
    "breaks its promise": FUNCTION.changed("request.ballot < self.promised", "False"),
    "tells only the proposer": FUNCTION.changed("self.learners", "[sender]"),
}
SUBTLE_BUGS = {
    "a vote is not a promise": FUNCTION.changed(
        "save(request.ballot,", "save(self.promised,"
    ),
    "does not save the vote": FUNCTION.changed(
        "self.save(request.ballot, vote)",
        "self.promised, self.vote = request.ballot, vote",
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    acceptor = FUNCTION.class_with(attempt)
    promised = rng.randint(2, 99)
    learners = ["l1", "l2"]

    def expect(ballot: int, vote: Vote | None) -> None:
        run = Scripted(acceptor, ["p1", *learners], learners=learners)
        run.send(Prepare(promised), "p1")
        request = Accept(ballot, "Alice")
        run.send(request, "p1")
        given = f"an acceptor that has promised ballot {promised} receives `{request}`"
        expect_equal(run.node.vote, vote, given=f"`self.vote` after {given}")
        expect_equal(
            {name: run.received(name) for name in learners},
            {name: [Accepted(vote)] if vote else [] for name in learners},
            given=f"the messages to the learners after {given}",
        )

    def the_promised_ballot_or_a_higher_one_gets_a_vote() -> None:
        for ballot in (promised, promised + rng.randint(1, 9)):
            expect(ballot, Vote(ballot, "Alice"))

    def a_lower_ballot_gets_no_vote() -> None:
        expect(promised - 1, None)

    yield the_promised_ballot_or_a_higher_one_gets_a_vote
    yield a_lower_ballot_gets_no_vote
