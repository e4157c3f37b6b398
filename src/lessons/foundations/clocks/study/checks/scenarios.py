"""Simulations of clock synchronisation, a chat, gossip and a bank."""

from __future__ import annotations

from collections import Counter

from lessons.check import Delivers, Sweep, log_uniform
from lessons.foundations.clocks import TimeServer
from lessons.foundations.clocks.clock_filter import DRIFT
from lessons.foundations.clocks.study.checks.invariants import (
    ClockCondition,
    CloseToWallClock,
    MoneyConserved,
    MonotonicReadings,
    PostsAreShown,
    SnapshotCompletes,
    StrongClockCondition,
    TimeWithinErrorBound,
    WindowsAgree,
    clock_condition,
)
from lessons.foundations.clocks.study.checks.naive import (
    SynchronisedClockOrder,
    WallClockOrder,
)
from lessons.foundations.clocks.study.checks.random_inputs import INPUT_SWEEP
from lessons.foundations.clocks.study.checks.workload import (
    Branch,
    ClockFactory,
    ClockReader,
    GossipNode,
    HybridOrder,
    LamportOrder,
    MinimalBranch,
    WatchedChat,
    hybrid_clock,
    lamport_clock,
)
from lessons.foundations.clocks.study.minimal_checks import MINIMAL_INPUTS
from lessons.node import Node
from lessons.sim import (
    Action,
    Constant,
    Exponential,
    Link,
    Nemesis,
    Network,
    Simulation,
)

PEOPLE = ("alice", "bob", "carol")
SERVERS = ("s1", "s2", "s3")
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm"), every=1.0, duration=1.0
)
JITTER = Link(Exponential(0.02, minimum=0.002))
CONNECTION = Link(Exponential(0.02, minimum=0.002), reorder=0.0)


def time_clients(seed: int | str, nemesis: Nemesis | None = NEMESIS) -> Simulation:
    """Three clients poll three time servers, one of which is faulty.

    The clients' clocks start wrong, drift, and are stepped during the run. The nemesis
    is active for the first 4 s.
    """
    sim = Simulation(
        seed, network=JITTER, invariants=(TimeWithinErrorBound, MonotonicReadings)
    )
    sim.add(SERVERS, TimeServer)
    sim.add(PEOPLE, ClockReader, servers=SERVERS)
    rng = sim.world.rng_for("clocks")
    sim.at(0.0).step_clock(rng.choice(SERVERS), round(rng.uniform(-2, 2), 3))
    for name in PEOPLE:
        sim.at(0.0).drift_clock(name, 1 / (1 + rng.uniform(-DRIFT, DRIFT)))
        sim.at(0.0).step_clock(name, round(rng.uniform(-500, 500), 3))
        sim.at(0.0).restart(name)  # A client reads the wall clock only at start-up.
        sim.at(rng.uniform(1, 8)).step_clock(name, round(rng.uniform(-5, 5), 3))
    if nemesis is not None:
        sim.inject_random_faults(nemesis, until=4.0)
    return sim


def Synchronised(sim: Simulation) -> list[str]:
    """Liveness: after the faults end, every client's error bound is at most 0.1 s."""
    clients = sim.state.watching("latest")
    late = [
        client
        for client in clients
        if client.latest is None or client.latest - client.earliest > 0.2
    ]
    return [
        f"{client.name} has the interval {client.earliest} to {client.latest} s"
        for client in late
    ]


def chat(
    seed: int | str,
    clock: ClockFactory = LamportOrder,
    writes: tuple[str, ...] = PEOPLE * 3,
) -> Simulation:
    """Three users chat while their clocks are skewed and stepped by up to 2 s."""
    hybrid = [CloseToWallClock] if clock in (hybrid_clock, HybridOrder) else []
    sim = Simulation(seed, network=JITTER, invariants=(ClockCondition, *hybrid))
    sim.add(PEOPLE, WatchedChat, clock=clock, members=PEOPLE)
    rng = sim.world.rng_for("clocks")
    for name in PEOPLE:
        for time in (0.0, rng.uniform(0, 2)):
            sim.at(time).step_clock(name, round(rng.uniform(0, 2), 3))
    for number, name in enumerate(writes):
        sim.at(0.01 + rng.uniform(0, 2)).ask(name, "write", [f"line {number}"])
    return sim


def gossip(seed: int | str) -> Simulation:
    """Four nodes exchange messages, and log the vector timestamp of each event."""
    sim = Simulation(seed, network=Link(Exponential(0.05), loss=0.1, duplicate=0.1))
    sim.add(("a", "b", "c", "d"), GossipNode, rest=0.1)
    return sim


def bank(
    seed: int | str, branch: type[Branch] = Branch, counts: tuple[str, ...] = PEOPLE
) -> Simulation:
    """Three branches transfer coins continuously while ``counts`` take snapshots."""
    sim = Simulation(seed, network=CONNECTION, invariants=(MoneyConserved,))
    sim.add(PEOPLE, branch, rest=0.02)
    rng = sim.world.rng_for("counts")
    for name in counts:
        sim.at(0.1 + rng.uniform(0, 0.1)).ask(name, "count")
    return sim


def SnapshotsComplete(sim: Simulation) -> list[str]:
    """Liveness: every snapshot that was initiated completes."""
    asked = Counter(
        action.args["client"] for action in sim.actions if action.name == "ask"
    )
    if any(len(sim.state[name].counted) < asked[name] for name in asked):
        sim.run(sim.now + 1.0)  # A slow snapshot may yet turn out to be wrong.
    done = {name: len(sim.state[name].counted) for name in asked}
    return [
        f"{name} has {done[name]} of {count} snapshots"
        for name, count in asked.items()
        if done[name] < count
    ]


SWEEPS = {
    "ntp": Sweep(time_clients, until=8.0, final_checks=Synchronised, aimed=True),
    "chat": Sweep(chat, until=3.0, operations=("writes",), work=Delivers("Post")),
    "hybrid": Sweep(
        chat,
        until=3.0,
        parameters={"clock": HybridOrder},
        operations=("writes",),
        work=Delivers("Post"),
    ),
    "gossip": Sweep(
        gossip, until=0.5, final_checks=StrongClockCondition, work=Delivers("Rumour")
    ),
    "bank": Sweep(
        bank, until=0.6, final_checks=SnapshotsComplete, operations=("counts",)
    ),
    "inputs": INPUT_SWEEP,
}


def chat_room(
    seed: int | str = 1,
    *,
    clock: ClockFactory = WallClockOrder,
    skew: float = 0.6,
    request_delay: float = 0.045,
) -> Simulation:
    """Three chat windows, and a time server if the clock needs one.

    Args:
        seed: The seed of the simulation.
        clock: Creates the clock by which each node orders messages.
        skew: Seconds by which Bob's wall clock is ahead.
        request_delay: Seconds that Bob's requests take to reach the time server. All
            other messages take 5 ms.
    """
    slow = {("bob", "clock"): Link(Constant(request_delay))}
    network = Network(Link(Constant(0.005)), slow)
    sim = Simulation(seed, network=network, invariants=(ClockCondition,))
    if clock is SynchronisedClockOrder:
        sim.add("clock", TimeServer)
    sim.add(PEOPLE, WatchedChat, clock=clock, members=PEOPLE)
    sim.world.machine("bob").clock.step(skew)
    return sim


def conversation(apart: float) -> list[Action]:
    """Alice asks, Bob replies and Alice asks again, ``apart`` seconds apart."""
    lines = [("alice", "Hire Eve?"), ("bob", "Yes!"), ("alice", "Fire Carl?")]
    actions = []
    for number, (name, text) in enumerate(lines):
        request = {"client": name, "operation": "write", "args": [text]}
        actions.append(Action(round(1.0 + apart * number, 6), "ask", request))
    return actions


def hiring_chat(clock: ClockFactory, apart: float = 0.4) -> Simulation:
    """The ``conversation``, while Bob's wall clock is 0.6 s fast."""
    sim = chat_room(clock=clock)
    sim.set_invariants([clock_condition(after_delivery=True)])
    sim.apply(conversation(apart))
    return sim


def audit(branch: type[Node] = MinimalBranch) -> Simulation:
    """Carol starts a snapshot just before Alice sends Bob 10 coins."""
    link = Link(Constant(0.02), reorder=0.0)
    sim = Simulation(1, network=link, invariants=(MoneyConserved,))
    sim.add(PEOPLE, branch)
    sim.at(0.01).ask("carol", "snapshot")
    sim.at(0.02).ask("alice", "pay", ["bob", 10])
    return sim


def busy_audit(
    seed: int | str, branch: type[MinimalBranch] = MinimalBranch, *, fifo: bool = True
) -> Simulation:
    """The minimal branches make 30 transfers, while two of them start the snapshot."""
    link = CONNECTION if fifo else JITTER
    sim = Simulation(seed, network=link, invariants=(MoneyConserved,))
    sim.add(PEOPLE, branch)
    rng = sim.world.rng_for("transfers")
    for _ in range(30):
        payer, payee = rng.sample(PEOPLE, 2)
        sim.at(rng.uniform(0.01, 0.2)).ask(payer, "pay", [payee, rng.randint(1, 20)])
    for name in rng.sample(PEOPLE, 2):
        sim.at(rng.uniform(0.05, 0.15)).ask(name, "snapshot")
    return sim


def any_audit(seed: int | str) -> Simulation:
    """Two to four branches pay small or large sums, and any may start the snapshot."""
    sim = Simulation(seed, network=CONNECTION, invariants=(MoneyConserved,))
    rng = sim.world.rng_for("transfers")
    names = (*PEOPLE, "dave")[: rng.randint(2, 4)]
    sim.add(names, MinimalBranch)
    amounts = rng.choice((range(1, 21), (50, 100)))  # These can empty an account.
    for _ in range(round(log_uniform(rng, 4, 50))):
        payer, payee = rng.sample(names, 2)
        sim.at(rng.uniform(0.01, 0.2)).ask(payer, "pay", [payee, rng.choice(amounts)])
    for name in rng.choices(names, k=rng.randint(1, 3)):
        sim.at(rng.uniform(0.02, 0.2)).ask(name, "snapshot")
    return sim


def lossy_chat(seed: int | str) -> Simulation:
    """The chat with minimal Lamport clocks, in which posts are slow or lost."""
    sim = chat(seed, lamport_clock)
    sim.at(0.0).set_link(loss=0.2, latency=Exponential(0.2))
    return sim


SWEEPS |= {
    "minimal_lamport": Sweep(lossy_chat, 3.0, WindowsAgree, work=Delivers("Post")),
    "minimal_hybrid": Sweep(
        chat, 3.0, (WindowsAgree, PostsAreShown), parameters={"clock": hybrid_clock}
    ),
    "minimal_bank": Sweep(
        any_audit, 10.0, SnapshotCompletes, work=Delivers("Transfer"), asynchronous=True
    ),
    "minimal_inputs": MINIMAL_INPUTS,
}
LISTING_SWEEPS = {
    "minimal_lamport": 70,
    "minimal_hybrid": 70,
    "minimal_bank": 120,
    "minimal_inputs": 300,
}
