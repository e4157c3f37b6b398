"""Scripted runs and randomised sweeps."""

from random import Random
from typing import Any

from lessons.agreement.paxos import BenOr, MultiPaxosServer
from lessons.agreement.paxos.study.checks.invariants import (
    AllDelivered,
    BitAgreement,
    ConsensusAgreement,
    ConsensusValidity,
    LastingAgreement,
    OneValuePerBallot,
    PromisesAreKept,
    Termination,
    TotalOrder,
    outcomes,
)
from lessons.agreement.paxos.study.checks.workload import (
    CUSTOMERS,
    AnsweringProposer,
    BusyClient,
    EagerProposer,
    ExploredAcceptor,
    ScriptedClient,
    ScriptedServer,
    WatchedAcceptor,
    WatchedProposer,
)
from lessons.check import Sweep, log_uniform, variant, with_mixin
from lessons.minimal.paxos import Acceptor, Proposer, Vote
from lessons.sim import Constant, DiskModel, Link, Nemesis, Simulation, Uniform

ACCEPTORS = ("a1", "a2", "a3")
PROPOSERS = ("p1", "p2")
SERVERS = ("s1", "s2", "s3")
TIMEOUT = Proposer(ACCEPTORS, PROPOSERS).timeout
PHASE = 0.015  # Seconds for one round trip of a planned ballot.
LONGEST_OUTAGE = 60.0  # Seconds.
INVARIANTS = (ConsensusAgreement, ConsensusValidity)
SWEEP_INVARIANTS = (LastingAgreement, ConsensusValidity)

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


def random_acceptors(rng: Random) -> tuple[str, ...]:
    """Draw the names of three to five acceptors."""
    return (*ACCEPTORS, "a4", "a5")[: rng.choice((3, 3, 4, 5, 5))]


def contention(seed: int, design: Design = Proposer) -> Simulation:
    """Three proposers compete, with 20% message loss and crashes of any node."""
    rng = Random(seed)
    network = Link(Uniform(0.001, 0.05), loss=0.2, duplicate=0.05)
    sim = Simulation(seed, network=network, invariants=SWEEP_INVARIANTS)
    proposers = (*PROPOSERS, "p3")
    acceptors = random_acceptors(rng)
    add_nodes(sim, design, EagerProposer, proposers, proposers, acceptors=acceptors)
    outage = log_uniform(rng, 0.005, 0.1)
    sim.inject_random_faults(Nemesis(("crash",), every=0.05, duration=outage), 0.6)
    return sim


def changing_quorums(seed: int) -> Simulation:
    """Each phase of each ballot reaches other acceptors."""
    rng = Random(seed)
    acceptors = random_acceptors(rng)
    sim = Simulation(
        seed,
        network=Link(Uniform(0.0048, 0.0052), duplicate=rng.choice((0.0, 0.0, 0.3))),
        disk=DiskModel(keep=0.0),
        invariants=SWEEP_INVARIANTS,
    )
    # A retry would disturb the ballots that we plan.
    options: dict[str, Any] = {"acceptors": acceptors, "timeout": 3 * TIMEOUT}
    # In a third of the runs, one proposer's value is the empty string.
    blank = sim.world.rng_for("values").choice((*PROPOSERS, *[None] * 4))
    customers = {name: "" if name == blank else CUSTOMERS[name] for name in PROPOSERS}
    driver = variant(AnsweringProposer, customers=customers)
    add_nodes(sim, Proposer, driver, PROPOSERS, PROPOSERS, **options)
    end = plan_ballots(sim, rng, acceptors)
    for proposer in PROPOSERS:
        sim.at(end).pause(proposer)
    return sim


def AnyMajorityDecides(sim: Simulation) -> str | None:
    """A proposer decides with the help of any majority of the acceptors.

    We take the majority that knows least about the outcome so far, because it is the
    most likely to contradict that outcome. The others answer only after the decision.
    """
    rng = sim.world.rng_for("last ballot")
    sim.run(sim.now + log_uniform(rng, 0.01, LONGEST_OUTAGE))
    acceptors = [node.name for node in sim.state.watching("votes")]
    known = outcomes(sim.state)
    for name in rng.choice(((), acceptors)):
        sim.faults.restart(name)

    def support(name: str) -> int:
        acceptor: Any = sim.node(name)
        vote: Vote = acceptor.vote or Vote(0, "")
        return vote.ballot if vote.value in known or not known else -vote.ballot

    stragglers = sorted(acceptors, key=support)[len(acceptors) // 2 + 1 :]
    for name in stragglers:
        sim.faults.pause(name)
    loser = min(PROPOSERS, key=lambda name: bool(known & {*sim.state[name].inputs}))
    sim.faults.heal()
    sim.faults.resume(loser)
    if sim.state[loser].decision is not None:
        sim.faults.restart(loser)
    sim.faults.ask(loser, "propose")
    sim.at(sim.now + 0.001).replay_messages(rng.choice((1, 20)), loser)
    if rng.random() < 0.3:  # Old requests arrive between the two phases.
        for name in sorted({*acceptors} - {*stragglers}):
            sim.at(sim.now + PHASE / 2).restart(name)
            sim.at(sim.now + PHASE * 0.6).replay_messages(5, name)
    sim.run(sim.now + 5.0)
    if sim.state[loser].decision is None:
        return f"{loser} has not decided"
    for name in stragglers:
        sim.faults.resume(name)
    sim.run(sim.now + 2 * PHASE)
    return None


def random_phases(rng: Random, ballots: int) -> list[tuple[int, int]]:
    """Return each ballot's number with phase 1 and 2. Its successor may overtake it."""
    phases: list[tuple[int, int]] = []
    overtaken = rng.choice((ballots - 2, rng.randrange(ballots - 1), None, None))
    for number in range(ballots):
        phases += [(number, 1), (number, 2)]
    if overtaken is not None:
        position = phases.index((overtaken, 2))
        phases.insert(position + rng.choice((1, 2, 2)), phases.pop(position))
    return phases


def plan_first_turn(sim: Simulation, rng: Random) -> list[str]:
    """Draw the proposers' order. If p2 goes first, ballot 1 has reached no acceptor."""
    order = rng.sample(PROPOSERS, 2)
    if order[0] == "p2":
        sim.at(0.0).isolate("p1")
        sim.at(0.001).ask("p1", "propose")
    return order


def plan_ballots(sim: Simulation, rng: Random, acceptors: tuple[str, ...]) -> float:
    """Let the proposers take turns, and return the time at which they have finished.

    A proposer is paused between its phases. Early ballots get few votes, and most
    phases avoid the acceptors that the previous ones reached, so that quorums barely
    overlap. Each seed has its own rates of restarts and of repeated messages.
    """
    majority = len(acceptors) // 2 + 1
    restarts, replays = rng.choice(((0.0, 0.0), (0.0, 0.0), (0.0, 0.8), (0.7, 0.0)))
    ballots = rng.choice((2, 2, 3, 3, 4, 4))
    failures = ballots - rng.choice((0, 1, 1, 2))
    phases = random_phases(rng, ballots)
    skips_prepare = rng.random() < (0.1 if phases == sorted(phases) else 0.6)
    surplus = rng.choice(((0,), (0,), (0,), (0, -1), (0, 2)))  # Over a majority.
    proposers = plan_first_turn(sim, rng)
    reached: list[str] = []
    voters: list[str] = []
    time = PHASE
    for number, phase in phases:
        proposer = proposers[number % 2]
        for name in (proposer, *acceptors) if phase == 1 else acceptors:
            if rng.random() < restarts:
                sim.at(time).restart(name)
        order = rng.sample(acceptors, len(acceptors))
        if rng.random() < 0.85:
            avoided = reached if phase == 2 and skips_prepare else voters
            order.sort(key=avoided.count)
        if phase == 1:
            reached = order[: majority + rng.choice(surplus)]
        elif phases.index((number, 2)) > 2 * number + 1:
            reached = order  # It was overtaken, so promises alone have to stop it.
        else:
            reached = order[: majority - (number < failures)]
            voters = voters + reached * (number + 1)  # Recent votes weigh more.
        sim.at(time).heal()
        sim.at(time).partition([proposer, *reached])
        if phase == 1:
            sim.at(time).ask(proposer, "propose")
            if rng.random() < replays:
                sim.at(time + 0.001).replay_messages(20, proposer)
            sim.at(time + PHASE / 2).pause(proposer)
        else:
            sim.at(time).resume(proposer)
        time += PHASE
    return time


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
    "minimal": Sweep(
        contention, until=10.0, final_checks=Termination, aimed=True, asynchronous=True
    ),
    "minimal_quorums": Sweep(
        changing_quorums,
        until=0.2,
        final_checks=(AnyMajorityDecides, PromisesAreKept, OneValuePerBallot),
    ),
    "multi_paxos": Sweep(busy_log, until=8.0, final_checks=AllDelivered, aimed=True),
    "ben_or": Sweep(coin_flips, until=20.0, final_checks=Termination),
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal_quorums"].crashing_before_sync("a?", "p?")
LISTING_SWEEPS = {"minimal_quorums": 130, "minimal": 15, "minimal_syncs": 12}
