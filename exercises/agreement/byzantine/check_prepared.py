"""Decide whether a slot is prepared.

This method is called whenever a proposal or a Prepare arrives for a slot. Once
`self.quorum` replicas have accepted the same proposal as we have, keep the certificate
and send Commit. Do so once in each view.

- `self.accepted` maps a slot to its proposal in this view, if we have one. A proposal's
  `subject` is its `(view, slot, request)`.
- `self.prepares[subject]` maps backups, including this one, to their verified Prepares.
  The primary sends none, because its proposal is its vote.
- `self.prepared` maps a slot to its latest `Certificate(proposal, prepares)` from any
  view, where `prepares` is a tuple.
- `self.announce(Commit(*subject), self.on_commit)` signs and sends a Commit.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.byzantine import (
    CAPACITY,
    Commit,
    Keys,
    Prepare,
    PrePrepare,
    Request,
)

FUNCTION = ListingFunction("agreement/byzantine", "Replica.check_prepared")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Votes can arrive before the proposal. When you have both, add one for the "
    "primary.",
    "A certificate from an earlier view must not stop you. Return early only if the "
    "slot's certificate is for this very proposal.",
]


def check_prepared(self, slot: int) -> None: ...


stub = check_prepared
solution = FUNCTION.original()
BUGS = {
    "does not count the primary": FUNCTION.changed("1 + len", "len"),
    "counts the primary twice": FUNCTION.changed("1 + len", "2 + len"),
    "commits again with every vote": FUNCTION.changed("slot in self.prepared", "False"),
    "keeps an old view's certificate": FUNCTION.changed(
        " and self.prepared[slot].proposal == proposal", ""
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    slot = rng.randrange(CAPACITY)
    request = Keys("alice").sign(Request(1, "x"))

    def backup(size: int) -> Scripted:
        names = [f"n{number}" for number in range(size)]
        *others, name = names
        kind = FUNCTION.class_with(attempt)
        return Scripted(kind, others, name, replicas=names, keys=Keys(name))

    def vote(run: Scripted, view: int) -> None:
        """Deliver an early Prepare, the proposal, and then the other Prepares."""
        node = run.node
        primary = node.primary(view)
        early, *late = [name for name in node.peers if name != primary]
        run.send(Keys(early).sign(Prepare(view, slot, request)), early)
        for count, signer in enumerate([primary, *late], start=3):
            kind = PrePrepare if signer == primary else Prepare
            run.send(Keys(signer).sign(kind(view, slot, request)), signer)
            commits = sum(each.view == view for each in run.received(early, Commit))
            proof = node.prepared.get(slot)
            kept = proof is not None and proof.proposal.view == view
            is_due = count >= node.quorum
            given = (
                f"in view {view}, the primary and {count - 1} backups have accepted "
                f"a proposal, and a quorum is {node.quorum}"
            )
            expect_equal(
                {"Commits sent": commits, "has this view's certificate": kept},
                {"Commits sent": int(is_due), "has this view's certificate": is_due},
                given=given,
            )
        given = "whether other replicas would accept the certificate"
        expect_equal(node.valid_certificate(proof), True, given=given)

    def a_quorum_leads_to_a_certificate_and_one_commit() -> None:
        vote(backup(4), view=0)
        vote(backup(rng.randint(5, 7)), view=0)

    def a_slot_is_prepared_again_in_a_new_view() -> None:
        run = backup(4)
        vote(run, view=0)
        run.node.view = 1
        run.node.accepted = {}
        vote(run, view=1)

    yield a_quorum_leads_to_a_certificate_and_one_commit
    yield a_slot_is_prepared_again_in_a_new_view
