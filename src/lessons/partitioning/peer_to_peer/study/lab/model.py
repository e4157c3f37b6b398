"""One search for a song, after the churn that the reader has chosen."""

from dataclasses import dataclass
from itertools import count
from typing import Any

from lessons.minimal.peer_to_peer import FindValue, Reply, id_of
from lessons.partitioning.peer_to_peer.study.minimal_scenarios import (
    KEY,
    NAMES,
    network,
)
from lessons.partitioning.peer_to_peer.study.view import prefix
from lessons.trace import Sent

SLOTS = 16  # The identifiers of four bits.
HOUR = "hour"


def slot_of(text: str) -> int:
    """Return the first four bits of an identifier, as a number."""
    return int(prefix(text), 2)


@dataclass(frozen=True)
class Plan:
    """Where the song is stored, and what happens before a peer searches for it.

    Attributes:
        churn: The peers that crash, in order, with ``HOUR`` for a round of maintenance.
    """

    slot: int = slot_of(KEY)
    searcher: str = "ann"
    churn: tuple[str, ...] = ()
    sybils: int = 0


class Search:
    """Runs a plan.

    Attributes:
        original: The peers at which the song was first stored.
        holders: The honest running peers that have it now.
        replies: Each peer that was asked, in order, with its reply if it sent one.
    """

    def __init__(self, plan: Plan) -> None:
        self.plan = plan
        keys = (f"{KEY}{number or ''}" for number in count())
        key = next(each for each in keys if slot_of(each) == plan.slot)
        sim = network(sybils=plan.sybils, key=key)
        sim.set_invariants(())
        sim.run(until=0.01)
        peers: dict[str, Any] = {name: sim.node(name) for name in NAMES}
        self.original: list[str] = sim.complete("ann", peers["ann"].put(key, "la"))
        sim.run(until=1.2)
        for step in plan.churn:
            if step == HOUR:
                sim.run(sim.now + peers[plan.searcher].interval)
            else:
                sim.faults.crash(step)
                del peers[step]
        self.holders = [name for name in peers if id_of(key) in peers[name].values]
        self.contacts: list[str] = peers[plan.searcher].table.contacts()
        self.found = bool(sim.complete(plan.searcher, peers[plan.searcher].get(key)))
        sends = sim.trace.only(Sent)
        answers = {sent.answers: sent.message for sent in sends}
        self.replies: dict[str, Reply | None] = {
            sent.to: answers.get(sent.index)
            for sent in sends
            if isinstance(sent.message, FindValue)
        }

    def title(self, name: str) -> str:
        """Return a peer's name. Eve's are numbered, in the order of the requests."""
        if name in NAMES:
            return name.title()
        asked = [peer for peer in self.replies if peer not in NAMES]
        return f"Eve {asked.index(name) + 1}" if name in asked else "Eve"

    def subtrees(self) -> list[range]:
        """Return the identifiers left to search, at first and after each request.

        They form the smallest subtree with the key and a peer that has been reached.
        """
        key = self.plan.slot
        distances = [slot_of(self.plan.searcher) ^ key]
        for name, reply in self.replies.items():
            distances.append(
                min(distances[-1], slot_of(name) ^ key if reply else SLOTS)
            )
        sizes = (2 ** distance.bit_length() for distance in distances)
        return [range(key - key % size, key - key % size + size) for size in sizes]
