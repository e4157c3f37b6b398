"""Elections of the minimal server, during which its machines restart."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random

from lessons.agreement.raft.study.checks.observation import watched
from lessons.agreement.raft.study.minimal_scenarios import (
    SWEEP_INVARIANTS,
    server_names,
)
from lessons.check import Delivers, Sweep, invariant
from lessons.check.sweeps.early_sends import last_messages
from lessons.minimal.raft import (
    AppendEntriesResponse,
    RaftServer,
    RequestVote,
    RequestVoteResponse,
)
from lessons.sim import Link, Simulation, Uniform

TIMEOUT = max(RaftServer.election_timeout)


def restarting_voters(seed: int) -> Simulation:
    """Messages are slow, so that a server often restarts before its replies arrive."""
    rng = Random(seed)
    names = server_names(3)
    network = Link(Uniform(0.0, TIMEOUT / 4), loss=0.2)
    sim = Simulation(seed, network=network, invariants=SWEEP_INVARIANTS)
    sim.add(names, watched(RaftServer))
    for _ in range(10):
        sim.at(TIMEOUT * rng.uniform(0.5, 6.0)).restart(rng.choice(names))
    return sim


@invariant(
    "A server's term never decreases, and its vote in a term never changes.",
    cite="Raft, Figure 2, persistent state",
)
def Persistence(sim: Simulation) -> Iterator[str]:
    """Compare the state after a crash with what the server had told the others."""
    kinds = (RequestVote, RequestVoteResponse, AppendEntriesResponse)
    for sent, _, recovered in last_messages(sim, *kinds):
        said = sent.message
        term = recovered["term"]
        is_vote = isinstance(said, RequestVoteResponse) and said.granted
        if term < said.term:
            yield f"{sent.node} announces term {said.term}, but restarts in term {term}"
        elif is_vote and term == said.term and recovered["voted_for"] != sent.to:
            yield (
                f"{sent.node} votes for {sent.to} in term {term}, but restarts without "
                "that vote"
            )


SYNC_SWEEP = Sweep(
    restarting_voters, 6.5 * TIMEOUT, Persistence, work=Delivers("RequestVoteResponse")
).crashing_before_sync("n?")
