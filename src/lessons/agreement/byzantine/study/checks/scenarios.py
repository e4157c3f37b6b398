"""Scripted attacks, and random runs in which one replica has a twin."""

from collections.abc import Mapping
from dataclasses import replace
from itertools import cycle, permutations, product
from random import Random
from typing import cast

from lessons.agreement.byzantine.bracha import Bracha
from lessons.agreement.byzantine.ledger import LedgerReplica
from lessons.agreement.byzantine.study.checks.invariants import (
    INVARIANTS,
    ByzantineAgreement,
    CommitsAreSafe,
    LedgersMatchReceipts,
    Progress,
    ViewsOnlyAdvance,
    VotesAreBinding,
    VotesFollowNewView,
)
from lessons.agreement.byzantine.study.checks.naive import IgnoresCertificates
from lessons.agreement.byzantine.study.checks.nodes import (
    PAYMENTS,
    Correct,
    Forger,
    Impatient,
    Payer,
    RandomLiar,
    Recycler,
    ScriptedReplica,
    SelectiveSource,
    WatchedReplica,
    Writer,
)
from lessons.check import Changes, Sweep, input_sweep, invariant, with_mixin
from lessons.minimal.byzantine import (
    Certificate,
    Keys,
    NewView,
    Prepare,
    PrePrepare,
    Replica,
    Request,
    ViewChange,
)
from lessons.sim import Constant, Exponential, Link, Nemesis, Simulation, Uniform

Design = type[Replica]
STEADY = Link(Constant(0.01))
F = Replica((), Keys("")).f  # The listing's default.


def names(n: int) -> tuple[str, ...]:
    """Return the identities of n replicas."""
    return tuple(f"r{number}" for number in range(n))


def cluster(
    design: Design = Replica,
    *,
    n: int = 4,
    f: int = F,
    faulty: Mapping[str, Design] | None = None,
    seed: int | str = 1,
    network: Link = STEADY,
    mixin: Design = WatchedReplica,
) -> Simulation:
    """Build n replicas. By default, each message takes 10 ms.

    Args:
        design: The class of the correct replicas.
        n: The number of identities.
        f: The number of faults that the replicas are configured to tolerate.
        faulty: The class of each faulty node. A name such as "r0'" adds a twin, which
            has the keys of r0.
        seed: The random seed.
        network: The link between any two nodes.
        mixin: The instrumentation of the correct replicas.
    """
    sim = Simulation(seed, network=network, invariants=INVARIANTS)
    kinds = dict.fromkeys(names(n), with_mixin(design, mixin)) | dict(faulty or {})
    for name, kind in kinds.items():
        sim.add(name, kind, replicas=names(n), keys=Keys(name.rstrip("'")), f=f)
    return sim


def equivocation(design: Design = Replica, n: int = 3) -> Simulation:
    """The primary proposes "pay Carol" to r2 and r4, and "pay Bob" to the others."""
    sim = cluster(design, n=n, faulty={"r0": ScriptedReplica})
    sim.set_invariants((ByzantineAgreement,))
    for number, name in enumerate(names(n)[1:]):
        payment = "pay Carol" if name in ("r2", "r4") else "pay Bob"
        sim.at(0.01 + 0.03 * number).ask("r0", "support", [name, payment])
    return sim


def two_proposals(design: Design = Replica) -> Simulation:
    """The primary proposes one payment to r1, the other to r2, and both to r3."""
    sim = cluster(design, faulty={"r0": ScriptedReplica})
    for name in ("r1", "r3"):
        sim.at(0.01).ask("r0", "support", [name, "pay Bob"])
    for name in ("r2", "r3"):
        sim.at(0.012).ask("r0", "support", [name, "pay Carol"])
    return sim


def forged_request(design: Design = Replica) -> Simulation:
    """The primary proposes a payment to itself, in Alice's name."""
    sim = cluster(design, faulty={"r0": ScriptedReplica})
    for name in ("r1", "r2", "r3"):
        sim.at(0.01).ask("r0", "forge", [name])
    return sim


def lone_certificate(design: Design = Replica) -> Simulation:
    """Only r3 prepares "pay Bob", and the others then change view without it."""
    sim = cluster(design)
    sim.add("alice", Payer)
    for sender, receiver in (("r0", "r1"), ("r3", "r0"), ("r3", "r1"), ("r3", "r2")):
        sim.at(0.005).cut(sender, receiver)
    sim.at(0.01).ask("alice", "submit", ["pay Bob", ["r0"]])
    sim.at(0.1).heal()
    sim.at(0.1).isolate("r3")
    sim.at(0.11).ask("alice", "submit", ["pay Carol"])
    return sim


def uninformed_primary(design: Design = Replica) -> Simulation:
    """r1 misses "pay Bob", and becomes the primary when r0 crashes."""
    sim = cluster(design)
    sim.add("alice", Payer)
    sim.at(0.005).isolate("r1")
    sim.at(0.01).ask("alice", "submit", ["pay Bob"])
    sim.at(0.1).crash("r0")
    sim.at(0.1).heal()
    sim.at(0.11).ask("alice", "submit", ["pay Carol"])
    return sim


def lying_new_primary(design: Design = Replica) -> Simulation:
    """r3 misses "pay Bob", and the next primary pretends that slot 0 is free."""
    sim = cluster(design, faulty={"r1": IgnoresCertificates})
    sim.add("alice", Payer)
    sim.at(0.005).isolate("r3")
    sim.at(0.01).ask("alice", "submit", ["pay Bob"])
    sim.at(0.1).heal()
    sim.at(0.11).ask("alice", "submit", ["pay Carol", ["r1", "r2", "r3"]])
    return sim


def selective_broadcast(design: type[Bracha] = Bracha) -> Simulation:
    """A faulty source helps r1 to deliver, and abandons r2 and r3."""
    sim = Simulation(1, network=STEADY)
    sim.add("r0", SelectiveSource, members=names(4), source="r0")
    sim.add(names(4)[1:], design, members=names(4), source="r0")
    sim.at(0.01).ask("r0", "broadcast", ["pay Bob"])
    return sim


def slow_network(seed: int, design: Design = Replica) -> Simulation:
    """The first primary has a twin, and delays are long enough to cause timeouts."""
    sim = cluster(
        design,
        faulty={"r0": design, "r0'": design},
        seed=seed,
        network=Link(Exponential(0.08), reorder=0.0),
    )
    return with_payments(sim, Random(seed))


def random_lies(seed: int, design: Design = Replica) -> Simulation:
    """One of the first two primaries lies at random, or both if there are seven."""
    rng = Random(seed)
    n = rng.choice((4, 4, 5, 5, 5, 6, 7))
    liars = rng.sample(names(2), (n - 1) // 3)
    sim = cluster(
        design,
        n=n,
        f=max(F, len(liars)),
        faulty=dict.fromkeys(liars, RandomLiar),
        seed=seed,
        network=Link(Exponential(rng.choice((0.02, 0.08))), reorder=0.0),
    )
    return with_payments(sim, rng)


def two_camps(seed: int) -> Simulation:
    """Faulty replicas back one payment to half of the others, and one to the rest."""
    rng = Random(seed)
    n = 4 + seed % 5
    f = (n - 1) // 3
    sim = cluster(n=n, f=f, faulty=dict.fromkeys(names(f), ScriptedReplica), seed=seed)
    sim.set_invariants((ByzantineAgreement,))
    for name, payment in zip(rng.sample(names(n)[f:], n - f), cycle(PAYMENTS)):
        for liar in names(f):
            sim.at(rng.uniform(0.01, 0.03)).ask(liar, "support", [name, payment])
    return sim


def with_payments(sim: Simulation, rng: Random) -> Simulation:
    """Add Alice, whose payments reach each replica in a random order."""
    replicas = list(sim.kinds)
    sim.add("alice", Payer)
    for name in replicas:
        for payment in PAYMENTS:
            sim.at(rng.uniform(0.01, 0.1)).ask("alice", "submit", [payment, [name]])
    return sim


def busy_ledger(seed: int, twin: bool = False) -> Simulation:
    """Two clients append, despite lost messages, crashes and partitions."""
    faulty = dict.fromkeys(("r0", "r0'"), LedgerReplica) if twin else {}
    network = Link(Uniform(0.001, 0.02), loss=0.05, duplicate=0.02)
    sim = cluster(
        LedgerReplica, faulty=faulty, seed=seed, network=network, mixin=Correct
    )
    for name in ("alice", "bob"):
        sim.add(name, Writer, replicas=names(4), keys=Keys(name))
    nemesis = Nemesis(("crash", "partition"), every=0.3, duration=0.2)
    sim.inject_random_faults(nemesis, until=1.0)
    return sim


def changing_network(seed: int, design: Design = Replica) -> Simulation:
    """Random links fail during one payment, and one replica fails during the next.

    Either it is isolated, or it becomes the primary and hides what has been prepared.
    """
    rng = Random(seed)
    faulty = rng.choice(({}, {"r1": IgnoresCertificates}))
    sim = cluster(design, faulty=faulty, seed=seed)
    sim.add("alice", Payer)
    unlucky = rng.choice(names(4))
    end = rng.randrange(2)  # It has trouble either with sending or with receiving.
    for link in permutations(names(4), 2):
        if link[end] == unlucky or rng.random() < 0.15:
            sim.at(0.005).cut(*link)
    sim.at(0.01).ask("alice", "submit", ["pay Bob", ["r0"]])
    sim.at(0.1).heal()
    if not faulty:
        sim.at(0.1).isolate(rng.choice((unlucky, rng.choice(names(4)))))
    sim.at(0.11).ask("alice", "submit", ["pay Carol", names(4)[1:]])
    return sim


def interrupted_views(seed: int) -> Simulation:
    """In each of four views, all but a few replicas miss one phase and what follows.

    The primaries prefer different payments, and each one misses a replica's report.
    """
    rng = Random(seed)
    faulty = rng.choice(({}, {}, {rng.choice(("r2", "r3")): Recycler}))
    sim = cluster(seed=seed, mixin=Impatient, faulty=faulty)
    sim.add("alice", Payer)
    lucky: list[str] = []
    for view, primary in enumerate(names(4)):
        start = 0.02 + 0.05 * view
        backups = [name for name in names(4) if name != primary]
        sim.at(start - 0.002).heal()
        payment = list(PAYMENTS)[(view + (rng.random() < 0.2)) % 2]
        sim.at(start).ask("alice", "submit", [payment, [primary]])
        if view:
            informed = [name for name in lucky if name in backups and view % 2]
            missed = rng.choice(informed or backups)
            sim.at(start).cut(missed, primary)
            for name in names(4):
                sim.at(start).ask(name, "time_out", [view])
            sim.at(start + 0.005).heal()
            if informed and rng.random() < 0.7:  # It keeps its old certificate.
                sim.at(start + 0.005).isolate(missed)
            if rng.random() < 0.4:  # Messages of earlier views arrive after all.
                sim.at(start + 0.006).replay_messages(30, rng.choice(backups))
        if view < 3:  # The Prepares or the Commits are on their way.
            time = start + (0.025 if rng.random() < (0.7, 0.2, 0.5)[view] else 0.035)
            lucky = rng.sample(names(4), rng.choice((0, 1, 1, 1, 1, 2)))
            for sender, receiver in permutations(names(4), 2):
                if receiver not in lucky:
                    sim.at(time).cut(sender, receiver)
    return sim


def forgeries(seed: int) -> Simulation:
    """One replica forges votes, and also reports if it becomes the second primary."""
    rng = Random(seed)
    forger = rng.choice(("r0", "r1", "r1"))
    network = Link(Uniform(0.005, 0.01), reorder=0.0)
    sim = cluster(faulty={forger: Forger}, seed=seed, network=network)
    sim.add("alice", Payer)
    correct = [name for name in names(4) if name != forger]
    victim = rng.choice(correct)
    if rng.random() < 0.3:
        for name in correct:
            sim.at(0.001).ask(forger, "deceive", [name, True])
    else:
        sim.at(0.001).ask(forger, "deceive", [victim])
    sim.at(0.02).ask("alice", "submit", ["pay Bob"])
    if forger == "r1":  # The victim hears no Commits.
        for name in correct:
            if name != victim:
                sim.at(0.04).cut(name, victim)
        sim.at(0.1).heal()
    else:
        sim.at(0.1).crash(forger)
    # The first correct replica never times out for this request, so it has to join in.
    sim.at(0.11).ask("alice", "submit", ["pay Carol", [forger, *correct[1:]]])
    if rng.random() < 0.3:
        sim.at(rng.uniform(0.0, 0.1)).ask(forger, "depose", [rng.randint(1, 20)])
    return sim


@invariant("A view begins only when its own primary has signed a NewView.")
def PrimaryBeginsView(rng: Random) -> str | None:
    """Let a backup present genuine reports, which could disrupt every view."""
    sim = cluster()
    sim.run(0.01)
    view = rng.randint(1, 8)
    primary = cast(Replica, sim.node("r0")).primary(view)
    backups = [name for name in names(4) if name != primary]
    forger, victim = rng.sample(backups, 2)
    reports = tuple(Keys(name).sign(ViewChange(view, ())) for name in backups)
    node = sim.node(forger)
    offer = Keys(forger).sign(NewView(view, reports, ()))
    for signer in (forger, primary):
        node.after(0.0, node.send, victim, replace(offer, signer=signer))
    sim.run(0.025)
    if sim.state[victim].view == view and sim.state[victim].active:
        return f"{victim} begins view {view} on the word of {forger}, a backup"
    return None


def ReplaysDoNotBlockViews(rng: Random) -> str | None:
    """A replica joins the others' view, even if their old reports are replayed."""
    sim = cluster()
    sim.run(0.01)
    old, view = sorted(rng.sample(range(1, 9), 2))
    victim, *others = rng.sample(names(4), 4)
    node = sim.node(others[0])
    for step, (name, number) in enumerate(product(others, (view, old))):
        report = Keys(name).sign(ViewChange(number, ()))
        node.after(step / 1000, node.send, victim, report)
    sim.run(0.029)
    if (reached := sim.state[victim].view) < view:
        return f"{victim} stays in view {reached} after three reports for view {view}"
    return None


def certificate(leader: str, view: int, request: Request) -> Certificate:
    """Return a certificate for slot 0 that all four replicas have signed."""
    vote = Prepare(view, 0, request)
    votes = tuple(Keys(name).sign(vote) for name in names(4) if name != leader)
    return Certificate(Keys(leader).sign(PrePrepare(view, 0, request)), votes)


@invariant("Only votes that match a certificate's proposal count towards it.")
def CertificatesMatch(rng: Random) -> str | None:
    """Try to outrank a genuine certificate, with votes that differ in one field."""
    sim = cluster()
    sim.run(0.01)
    primary = cast(Replica, sim.node("r0")).primary
    old, prepared, claimed = sorted(rng.sample(range(8), 3))
    view = claimed + 4  # The same faulty replica leads both views.
    forger = primary(view)
    right, wrong = rng.sample(list(PAYMENTS.values()), 2)
    field, vote = rng.choice(
        [
            ("view", Prepare(old, 0, wrong)),
            ("slot", Prepare(claimed, 1, wrong)),
            ("request", Prepare(claimed, 0, right)),
        ]
    )
    backups = rng.sample([name for name in names(4) if name != forger], 3)
    votes = tuple(
        Keys(name).sign(vote) for name in backups if name != primary(vote.view)
    )
    forged = replace(certificate(forger, claimed, wrong), prepares=votes)
    held = dict.fromkeys(backups[:2], certificate(primary(prepared), prepared, right))
    held[forger] = forged
    reports = tuple(Keys(name).sign(ViewChange(view, (held[name],))) for name in held)
    proposal = Keys(forger).sign(PrePrepare(view, 0, wrong))
    offer = Keys(forger).sign(NewView(view, reports, (proposal,)))
    victim = backups[-1]
    node = sim.node(forger)
    node.after(0.0, node.send, victim, offer)
    sim.run(0.025)
    if (victim, wrong.operation) in sim.state[victim].received:
        return (
            f"{victim} accepts “{wrong.operation}” in place of the prepared "
            f"“{right.operation}”, on the evidence of votes for another {field}"
        )
    return None


@invariant("A correct replica executes only null or a request that a client signed.")
def UnsignedRequestsAreRefused(rng: Random) -> str | None:
    """Let the primary invent a request that may share some fields with null."""
    sim = cluster(faulty={"r0": ScriptedReplica})
    sim.run(0.01)
    forged = Request(rng.randrange(2), "pay r0", signer=rng.choice(("", "alice")))
    primary = cast(ScriptedReplica, sim.node("r0"))
    for name in primary.peers:
        primary.after(0.0, primary.support, name, forged)
    sim.run(0.1)
    for node in sim.state.watching("log"):
        if forged in node.log:
            return f"{node.name} executes the unsigned “pay r0”, number {forged.number}"
    return None


def SimilarRequestsAreExecuted(rng: Random) -> str | None:
    """Requests are executed even if they share a client, a number or an operation."""
    sim = cluster()
    sim.add("alice", Payer)
    sim.run(0.01)
    requests = [
        Keys(client).sign(Request(number, rng.choice(list(PAYMENTS))))
        for client in ("alice", "bob")
        for number in range(1, rng.randint(2, 3))
    ]
    gateway = sim.node("alice")
    for request in requests:
        gateway.after(0.0, gateway.broadcast, request)
    sim.run(2.0)
    for request in requests:
        if sum(request in node.log for node in sim.state.watching("log")) < 2:
            return f"request {request.number} of {request.signer.title()} is left out"
    return None


PREMISES = (VotesAreBinding, CommitsAreSafe, VotesFollowNewView, ViewsOnlyAdvance)
SWEEPS = {
    "minimal": Sweep(slow_network, 120.0, (*PREMISES, Progress), asynchronous=True),
    "ledger": Sweep(
        busy_ledger, until=1.5, final_checks=LedgersMatchReceipts, aimed=True
    ),
    "twins": Sweep(
        busy_ledger,
        until=1.5,
        final_checks=LedgersMatchReceipts,
        parameters={"twin": True},
        aimed=True,
    ),
    "lies": Sweep(random_lies, until=120.0, final_checks=Progress),
    "forgeries": Sweep(forgeries, until=120.0, final_checks=Progress),
    "camps": Sweep(two_camps, until=0.1, work=Changes("received")),
    "partitions": Sweep(changing_network, until=1.0, work=Changes("log")),
    "views": Sweep(interrupted_views, 0.22, PREMISES, work=Changes("certified")),
    "offers": input_sweep(
        PrimaryBeginsView,
        CertificatesMatch,
        ReplaysDoNotBlockViews,
        UnsignedRequestsAreRefused,
        SimilarRequestsAreExecuted,
    ),
}
LISTING_SWEEPS = {
    "camps": 10,
    "forgeries": 20,
    "minimal": 12,
    "lies": 25,
    "partitions": 15,
    "views": 35,
    "offers": 12,
}
