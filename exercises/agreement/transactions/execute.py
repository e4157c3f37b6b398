"""Coordinate a transaction.

`changes` maps each participating bank to an amount. Commit if all of them vote yes in
time, and otherwise abort. Return `COMMITTED` or `ABORTED`.

- Increment `self.count`, and use the ID `f"T{self.incarnation}.{self.count}"`.
- `await self.gather(banks, Prepare(tx, changes), timeout=self.timeout)` returns a
  dictionary of each bank's vote, which has a field `yes`, or raises `TimedOut`.
- `self.commit(tx, banks)` logs and announces a commit, given a tuple of banks.
  `self.broadcast(Decision(tx, ABORTED), to=banks)` announces an abort.
- An inquiry about a transaction without a commit record is answered with "abort",
  unless its ID is in the set `self.voting`.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.transactions import (
    ABORTED,
    COMMITTED,
    Decision,
    Inquiry,
    Prepare,
    Vote,
)

FUNCTION = ListingFunction("agreement/transactions", "Coordinator.execute")
LEVEL = 2
MINUTES = 15
HINTS = [
    "A timeout counts as a no vote, because nothing has committed yet.",
    "A bank can inquire while you wait for another's vote. Keep the ID in "
    "`self.voting` for exactly that time, even if the wait ends in a timeout.",
]


async def execute(self, changes: dict[str, int]) -> str: ...


stub = execute
solution = FUNCTION.original()
BUGS = {
    "one yes is enough": FUNCTION.changed("= all(", "= any("),
    "commits after a timeout": FUNCTION.changed(
        "unanimous = False", "unanimous = True"
    ),
    "never answers inquiries": FUNCTION.changed("self.voting.remove(tx)", "pass"),
}
SUBTLE_BUGS = {
    "reuses IDs after a restart": FUNCTION.changed("{self.incarnation}", "1"),
    "does not log the commit": FUNCTION.changed(
        "self.commit(tx, participants)",
        "self.broadcast(Decision(tx, COMMITTED), to=participants)",
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    amount = rng.randint(1, 999)
    changes = {"a": -amount, "b": amount}

    def expect(votes: dict[str, bool], outcome: str, story: str) -> None:
        run = Scripted(FUNCTION.class_with(attempt), changes, "coordinator")
        returned = run.spawn(run.node.execute(dict(changes)))
        waiting = dict(votes)
        for bank in list(votes) * 2:  # An attempt may ask them in turn, in any order.
            if bank in waiting and run.received(bank, Prepare):
                run.answer(bank, Prepare, Vote(waiting.pop(bank)))
        run.wait(1.0)
        expect_equal(next(iter(returned), "no result"), outcome, given=story)
        asked = [bank for bank in changes if run.received(bank, Prepare)]
        if outcome == COMMITTED or not asked:
            given = f"the banks that are asked to prepare `{changes}`"
            expect_equal(asked, list(changes), given=given)
        tx = run.received(asked[0], Prepare)[0].tx
        if outcome == ABORTED:  # Announcing an abort only saves time.
            given = f"the answer to an inquiry, a second after {story}"
            expect_equal(run.send(Inquiry(tx), "a"), Decision(tx, outcome), given=given)
        told = set(run.received("a", Decision))
        given = f"the decisions that bank a gets after {story}"
        expect_equal(told, {Decision(tx, outcome)}, given=given)

    def two_yes_votes_commit() -> None:
        expect({"a": True, "b": True}, COMMITTED, "banks a and b vote yes")

    def a_no_vote_aborts() -> None:
        expect({"a": True, "b": False}, ABORTED, "bank a votes yes, and b votes no")

    def a_missing_vote_aborts() -> None:
        expect({"a": True}, ABORTED, "bank a votes yes, and b stays silent")

    yield two_yes_votes_commit
    yield a_no_vote_aborts
    yield a_missing_vote_aborts
