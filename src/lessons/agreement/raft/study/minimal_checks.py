"""Runs of the minimal server with restarts during elections, or with few servers."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from random import Random

from lessons.agreement.raft.study.checks.invariants import servers
from lessons.agreement.raft.study.checks.observation import watched
from lessons.agreement.raft.study.minimal_scenarios import (
    PATIENCE,
    SWEEP_INVARIANTS,
    Writer,
    applied_lists,
    server_names,
)
from lessons.check import Delivers, Sweep, invariant
from lessons.check.sweeps.early_sends import last_messages
from lessons.check.sweeps.liveness import eventually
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


def small_cluster(seed: int) -> Simulation:
    """Build one or two servers and a client, without any faults."""
    names = server_names(1 + seed % 2)
    network = Link(Uniform(0.001, 0.01))
    sim = Simulation(seed, network=network, invariants=SWEEP_INVARIANTS)
    sim.add(names, watched(RaftServer))
    sim.add("alice", Writer, servers=names)
    return sim


def AnyCommandIsApplied(sim: Simulation) -> str | None:
    """If nothing fails, every server applies a command that a client keeps sending."""

    def is_applied(command: str) -> bool:
        sim.faults.ask("alice", "propose", [command])
        return all(command in each for each in applied_lists(sim))

    for command in ("a", ""):
        if not eventually(sim, partial(is_applied, command), PATIENCE, every=0.2):
            size = len(servers(sim.state))
            return f"in a cluster of {size}, a server has not applied “{command}”"
    return None


SMALL_SWEEP = Sweep(small_cluster, 2 * TIMEOUT, AnyCommandIsApplied)
SYNC_SWEEP = Sweep(
    restarting_voters, 6.5 * TIMEOUT, Persistence, work=Delivers("RequestVoteResponse")
).crashing_before_sync("n?")
