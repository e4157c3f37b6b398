"""Scripted runs and randomised sweeps."""

from random import Random
from typing import Any

from lessons.agreement.paxos import BenOr, MultiPaxosServer
from lessons.agreement.paxos.study.checks.invariants import (
    AllDelivered,
    BitAgreement,
    ConsensusAgreement,
    ConsensusValidity,
    Termination,
    TotalOrder,
)
from lessons.agreement.paxos.study.checks.workload import (
    BusyClient,
    EagerProposer,
    ExploredAcceptor,
    ScriptedClient,
    ScriptedServer,
    WatchedAcceptor,
    WatchedProposer,
)
from lessons.check import Sweep, with_mixin
from lessons.minimal.paxos import Acceptor, Proposer
from lessons.sim import Constant, DiskModel, Link, Nemesis, Simulation, Uniform, script

ACCEPTORS = ("a1", "a2", "a3")
PROPOSERS = ("p1", "p2")
SERVERS = ("s1", "s2", "s3")
TIMEOUT = Proposer(ACCEPTORS, PROPOSERS).timeout
BALLOT_TIMES = tuple(0.01 + 0.03 * number for number in range(1, 8))
INVARIANTS = (ConsensusAgreement, ConsensusValidity)

#: A version of one of the two roles. The other role keeps its correct version.
Design = type[Acceptor] | type[Proposer]


def add_nodes(
    sim: Simulation,
    design: Design,
    driver: type[Proposer],
    proposers: tuple[str, ...],
    learners: tuple[str, ...],
    watcher: type[Acceptor] = WatchedAcceptor,
    acceptors: tuple[str, ...] = ACCEPTORS,
    **timing: Any,
) -> None:
    """Add acceptors and proposers, with the mixins ``watcher`` and ``driver``."""
    acceptor = design if issubclass(design, Acceptor) else Acceptor
    proposer = design if issubclass(design, Proposer) else Proposer
    sim.add(acceptors, with_mixin(acceptor, watcher), learners=learners)
    driven = with_mixin(proposer, driver)
    sim.add(proposers, driven, acceptors=acceptors, proposers=proposers, **timing)


def cluster(
    design: Design = Proposer,
    seed: int | str = 1,
    *,
    latency: float = 0.01,
    timeout: float = TIMEOUT,
    backoff: float = 0.0,
    watcher: type[Acceptor] = WatchedAcceptor,
) -> Simulation:
    """Build the acceptors a1 to a3, Alice's proposer p1 and Bob's proposer p2."""
    sim = Simulation(
        seed,
        network=Link(Constant(latency)),
        disk=DiskModel(keep=0.0),
        invariants=INVARIANTS,
    )
    timing: dict[str, Any] = {"timeout": timeout, "backoff": backoff}
    add_nodes(sim, design, WatchedProposer, PROPOSERS, PROPOSERS, watcher, **timing)
    return sim


def last_seat(
    design: Design = Proposer, watcher: type[Acceptor] = WatchedAcceptor
) -> Simulation:
    """Alice books through a1 and a2. Bob then books through a2 and a3."""
    sim = cluster(design, watcher=watcher)
    for proposer, acceptor in (("p1", "a3"), ("p2", "a1")):
        sim.at(0.0).cut(proposer, acceptor)
        sim.at(0.0).cut(acceptor, proposer)
    sim.at(0.01).ask("p1", "propose")
    sim.at(0.06).ask("p2", "propose")
    return sim


def overtaken(design: Design = Proposer) -> Simulation:
    """Ballot 2's Prepare overtakes ballot 1's Accept, and two acceptors restart."""
    sim = cluster(design)
    sim.at(0.01).ask("p1", "propose")
    for acceptor in ACCEPTORS:
        sim.at(0.035).delay("p1", acceptor, 2, 0.03)
    sim.at(0.05).ask("p2", "propose")
    sim.at(0.065).restart("a1")
    sim.at(0.065).restart("a2")
    return sim


def stale_promise(design: Design = Proposer) -> Simulation:
    """Only a1 promises ballot 1, Bob is chosen in 2, and only a3 promises 3."""
    sim = cluster(design)
    for sender, receiver in (("p1", "a2"), ("p1", "a3"), ("a2", "p1"), ("p2", "a3")):
        sim.at(0.0).cut(sender, receiver)
    sim.at(0.01).ask("p1", "propose")
    sim.at(0.05).ask("p2", "propose")
    sim.at(0.1).heal()
    sim.at(0.105).cut("p1", "a1")
    sim.at(0.105).cut("p1", "a2")
    sim.at(0.125).heal()
    return sim


def duel(seed: int = 1, backoff: float = 0.0, design: Design = Proposer) -> Simulation:
    """Messages take 30 ms, and two proposers retry every 100 ms, 50 ms apart."""
    sim = cluster(design, seed, latency=0.03, backoff=backoff)
    sim.at(0.0).ask("p1", "propose")
    sim.at(0.05).ask("p2", "propose")
    return sim


def two_ballots(design: Design = Proposer) -> Simulation:
    """Build the system for the explorer: two proposers, and no learners."""
    sim = Simulation(1, invariants=INVARIANTS)
    add_nodes(sim, design, EagerProposer, PROPOSERS, (), ExploredAcceptor)
    return sim


def contention(seed: int, design: Design = Proposer) -> Simulation:
    """Three proposers compete, with 20% message loss and crashes of any node."""
    network = Link(Uniform(0.001, 0.05), loss=0.2, duplicate=0.05)
    sim = Simulation(seed, network=network, invariants=INVARIANTS)
    proposers = (*PROPOSERS, "p3")
    add_nodes(sim, design, EagerProposer, proposers, proposers)
    sim.inject_random_faults(Nemesis(("crash",), every=0.05, duration=0.02), until=0.6)
    return sim


#: Races that random faults rarely produce.
RACES = (
    # Promises for ballot 1 reach p1 in ballot 3, after Bob has been chosen.
    "0.01 p1 propose; 0.025 delay a1 p1 1 0.085; 0.025 delay a2 p1 1 0.085;"
    "0.03 p2 propose; 0.065 drop a1 p1 2; 0.065 drop a2 p1 2",
    # a3 misses ballot 2's Prepare, votes in it, and then receives ballot 1's Accept.
    "0.01 p1 propose; 0.035 drop p1 a1 2; 0.035 drop p1 a2 2; 0.035 delay p1 a3 2 0.05;"
    "0.04 p2 propose; 0.045 drop p2 a3 1; 0.065 drop p2 a1 2; 0.075 isolate a2",
    # Ballot 3 hears of one vote for Alice, and of a later one that chose Bob.
    "0.01 p1 propose; 0.035 drop p1 a2 2; 0.035 drop p1 a3 2; 0.045 cut p2 a1;"
    "0.05 p2 propose; 0.085 isolate a3",
    # Alice has one vote in ballot 1 and another in 3, but Bob is chosen in 4.
    "0.01 p1 propose; 0.035 cut p1 a2; 0.035 drop p1 a3 2; 0.05 p2 propose;"
    "0.055 drop p2 a1 1; 0.075 drop p2 a1 2; 0.075 cut p2 a3; 0.075 cut a3 p2;"
    "0.135 drop p1 a1 4; 0.2 heal",
)


def changing_quorums(seed: int) -> Simulation:
    """Each phase of each ballot reaches other acceptors. A minority then stays down.

    The first seeds run ``RACES`` instead.
    """
    if seed in range(len(RACES)):
        sim = cluster()
        sim.apply(script(RACES[seed]))
        return sim
    rng = Random(seed)
    acceptors = (*ACCEPTORS, "a4")[: rng.choice((3, 3, 3, 4))]
    sim = Simulation(
        seed,
        network=Link(Constant(0.005), duplicate=0.1),
        disk=DiskModel(keep=0.0),
        invariants=INVARIANTS,
    )
    add_nodes(sim, Proposer, WatchedProposer, PROPOSERS, PROPOSERS, acceptors=acceptors)
    if rng.random() < 0.2:  # Each proposer reaches about half of the acceptors.
        sim.at(0.0).partition(["p1", "a1", "a2"])
        for proposer in PROPOSERS:
            sim.at(0.001).ask(proposer, "propose")
    if rng.random() < 0.5:
        plan_random_ballots(sim, rng, acceptors)
    else:
        plan_rival_ballots(sim, rng, acceptors)
    sim.at(0.25).heal()
    sim.at(0.25).crash(rng.choice(acceptors))
    for proposer in PROPOSERS:
        sim.at(0.25).restart(proposer)
        sim.at(0.26).ask(proposer, "propose")
    return sim


def plan_random_ballots(
    sim: Simulation, rng: Random, acceptors: tuple[str, ...]
) -> None:
    """Draw the proposer and the acceptors of each phase independently."""
    for start in BALLOT_TIMES:
        proposer = rng.choice(PROPOSERS)
        if rng.random() < 0.5:
            sim.at(start - 0.002).restart(rng.choice((proposer, *acceptors)))
        voters = rng.sample(acceptors, rng.choice((1, 1, 2)))
        plan_ballot(sim, start, proposer, rng.sample(acceptors, 2), voters)
        if rng.random() < 0.3:
            sim.at(start + 0.022).heal()
            sim.at(start + 0.022).replay_messages(6)


def plan_rival_ballots(
    sim: Simulation, rng: Random, acceptors: tuple[str, ...]
) -> None:
    """The proposers take turns, and each one avoids an acceptor that has just voted.

    Acceptors then often replace a vote, and may restart after every ballot.
    """
    restarts = rng.choice((0.0, 0.7))
    voters = list(acceptors)
    for number, start in enumerate(BALLOT_TIMES):
        proposer = PROPOSERS[number % 2]
        sim.at(start - 0.002).restart(proposer)  # It forgets any decision.
        for acceptor in acceptors:
            if rng.random() < restarts:
                sim.at(start - 0.002).restart(acceptor)
        avoided = rng.choice(voters)
        quorum = [acceptor for acceptor in acceptors if acceptor != avoided]
        size = 1 if rng.random() < 1 - number / 4 else len(quorum)
        voters = rng.sample(quorum, size)
        plan_ballot(sim, start, proposer, quorum, voters)


def plan_ballot(
    sim: Simulation, start: float, proposer: str, quorum: list[str], voters: list[str]
) -> None:
    """Let a ballot's Prepare reach only ``quorum``, and its Accept only ``voters``."""
    sim.at(start).ask(proposer, "propose")
    for time, reached in ((start - 0.001, quorum), (start + 0.007, voters)):
        sim.at(time).heal()
        for acceptor in sorted(sim.kinds.keys() - {*PROPOSERS, *reached}):
            sim.at(time).cut(proposer, acceptor)


def log_cluster(design: type[MultiPaxosServer] = MultiPaxosServer) -> Simulation:
    """Build three Multi-Paxos servers, led by s1 until another is told to campaign."""
    sim = Simulation(1, network=Link(Constant(0.01)), invariants=(TotalOrder,))
    server = with_mixin(design, ScriptedServer)
    sim.add(SERVERS, server, servers=SERVERS, election_timeout=100.0)
    sim.add(("alice", "bob"), ScriptedClient, servers=SERVERS)
    sim.at(0.01).ask("s1", "campaign")
    return sim


def lagging_leader(design: type[MultiPaxosServer] = MultiPaxosServer) -> Simulation:
    """The server s3 misses Alice's command, and then becomes the leader."""
    sim = log_cluster(design)
    sim.at(0.05).isolate("s3")
    sim.at(0.1).ask("alice", "submit", ["book 7 for Alice"])
    sim.at(0.9).crash("s1")
    sim.at(0.95).heal()
    sim.at(1.0).ask("s3", "campaign")
    sim.at(1.1).ask("bob", "submit", ["book 7 for Bob"])
    return sim


def busy_log(
    seed: int, design: type[MultiPaxosServer] = MultiPaxosServer
) -> Simulation:
    """Three clients submit commands during crashes, partitions and full disks."""
    network = Link(Uniform(0.001, 0.03), loss=0.05, duplicate=0.02)
    sim = Simulation(seed, network=network, invariants=(TotalOrder,))
    sim.add(SERVERS, design, servers=SERVERS)
    sim.add(("alice", "bob", "carol"), BusyClient, servers=SERVERS)
    faults = ("crash", "pause", "partition", "one_way", "full_disk")
    sim.inject_random_faults(Nemesis(faults, every=0.25, duration=0.4), until=2.0)
    return sim


def coin_flips(seed: int) -> Simulation:
    """Five of Ben-Or's nodes have random inputs, and two crash at random times."""
    rng = Random(seed)
    network = Link(Uniform(0.001, 0.02), duplicate=0.05)
    sim = Simulation(seed, network=network, invariants=(BitAgreement,))
    nodes = [f"n{number}" for number in range(1, 6)]
    for name in nodes:
        sim.add(name, BenOr, nodes=nodes, bit=rng.randint(0, 1))
    for name in rng.sample(nodes, 2):
        sim.at(rng.uniform(0.0, 0.1)).crash(name)
    return sim


SWEEPS = {
    "minimal": Sweep(contention, until=20.0, final_checks=Termination, aimed=True),
    "minimal_quorums": Sweep(changing_quorums, until=5.0, final_checks=Termination),
    "multi_paxos": Sweep(busy_log, until=8.0, final_checks=AllDelivered, aimed=True),
    "ben_or": Sweep(coin_flips, until=20.0, final_checks=Termination),
}
LISTING_SWEEPS = {"minimal_quorums": 150, "minimal": 40}
