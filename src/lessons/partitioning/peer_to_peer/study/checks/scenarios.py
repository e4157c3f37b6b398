"""Simulated networks of peers, and the chapter's sweeps."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from lessons.check import Delivers, Sweep, with_mixin
from lessons.partitioning.peer_to_peer import Peer, PeerOptions, id_of, nearest
from lessons.partitioning.peer_to_peer.study import minimal_checks, minimal_scenarios
from lessons.partitioning.peer_to_peer.study.checks.common import (
    STEADY,
    UNEVEN,
    addresses,
)
from lessons.partitioning.peer_to_peer.study.checks.invariants import (
    INVARIANTS,
    ExpiredValueIsGone,
    FindsClosest,
    TtlRespected,
    ValueAvailable,
)
from lessons.partitioning.peer_to_peer.study.checks.workload import (
    EphemeralPort,
    Publisher,
    WatchedPeer,
)
from lessons.sim import Link, LogNormal, Nemesis, Simulation

#: These names have IDs with distinct 4-bit prefixes, which keeps their tree shallow.
PEOPLE = (
    "ann",
    "bob",
    "cat",
    "dan",
    "fay",
    "kim",
    "lea",
    "max",
    "ned",
    "pam",
    "sue",
    "val",
)
SMALL = PeerOptions(k=2, alpha=1, timeout=0.1)
#: Republishes every 8 seconds instead of every hour.
FAST_UPKEEP = PeerOptions(k=4, timeout=0.05, interval=8.0, fanout=3)


def settle(
    sim: Simulation,
    names: Sequence[str],
    options: PeerOptions,
    peer_class: type[Peer] = Peer,
    **mixins: Any,
) -> None:
    """Add peers that have already met each other, each in a random order.

    ``mixins`` replaces ``WatchedPeer`` for the peers that it names.
    """
    rng = sim.world.rng_for("meetings")
    for name in names:
        met = tuple(rng.sample(names, len(names)))
        sim.add(
            name,
            with_mixin(peer_class, mixins.get(name, WatchedPeer)),
            options=options,
            met=met,
        )


def settled(
    names: Sequence[str] = PEOPLE,
    options: PeerOptions = SMALL,
    peer_class: type[Peer] = Peer,
    **mixins: Any,
) -> Simulation:
    """Build a converged network with a message delay of 10 ms."""
    sim = Simulation(1, network=STEADY, invariants=INVARIANTS)
    settle(sim, names, options, peer_class, **mixins)
    return sim


def joins(seed: int, count: int = 8, k: int = 2) -> Simulation:
    """Build a run in which peers join one per second, through a random earlier peer."""
    sim = Simulation(seed, network=UNEVEN, invariants=INVARIANTS)
    names = addresses(count, seed)
    rng = sim.world.rng_for("joins")
    sim.add(names, WatchedPeer, options=PeerOptions(k=k))
    for number in range(1, count):
        sim.at(number).ask(names[number], "join", [rng.choice(names[:number])])
    return sim


def churn(seed: int, retention: float | None = None) -> Simulation:
    """Build a run in which half of a value's replicas depart and two peers join.

    Meanwhile the network partitions, peers pause, and messages are lost and duplicated.
    With a ``retention`` in seconds, values are republished at that interval. The
    value expires a second later unless its publisher renews it, and a second value,
    which nobody renews, expires after the ``retention``.
    """
    sim = Simulation(seed, network=UNEVEN, invariants=INVARIANTS)
    options = replace(FAST_UPKEEP, interval=retention or FAST_UPKEEP.interval)
    names = addresses(9, seed)
    rng = sim.world.rng_for("churn")
    old = names[2:]
    crashes, leaves = rng.sample(nearest(old, id_of("song"), FAST_UPKEEP.k), 2)
    staying = [name for name in old if name not in (crashes, leaves)]
    settle(sim, old, options, Peer, **{staying[0]: Publisher})
    sim.add(names[:2], WatchedPeer, options=options, bootstrap=(crashes, staying[0]))
    for name in names[:2]:
        sim.at(0.0).crash(name)
        sim.at(0.5 + rng.random()).restart(name)
    if retention is None:
        sim.at(0.1).ask(staying[0], "store")
    else:
        sim.at(0.1).ask(staying[0], "keep_stored", [retention + 1])
        sim.at(0.5).ask(staying[0], "store_briefly", [retention])
    sim.at(0.5 + rng.random()).crash(crashes)
    sim.at(0.5 + rng.random()).ask(leaves, "leave")
    nemesis = Nemesis(
        ("partition", "one_way", "pause", "storm"), every=0.4, duration=0.6
    )
    sim.apply(nemesis.plan(rng, staying, 0.5, 2.5))
    return sim


def floods(seed: int) -> Simulation:
    """Build a run with four concurrent floods, and direct messages between them.

    A tenth of all messages are lost or duplicated, and peers crash and pause.
    """
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.01, 1.0), loss=0.1, duplicate=0.1),
        invariants=INVARIANTS,
    )
    names = addresses(8, seed)
    settle(sim, names, PeerOptions(k=2, timeout=0.1, fanout=3))
    for limit in range(1, 5):
        sim.at(0.05 * limit).ask(names[limit], "flood", [limit])
        sim.at(0.06 * limit).ask(names[limit], "write", [names[0]])
    sim.inject_random_faults(Nemesis(("crash", "pause"), every=0.1, duration=0.1), 0.5)
    return sim


def turnover(seed: int) -> Simulation:
    """Most peers crash, with time to republish in between, as Eve forges pings."""
    sim = Simulation(seed, network=UNEVEN, invariants=INVARIANTS)
    names = addresses(5, seed)
    rng = sim.world.rng_for("turnover")
    settle(sim, names, replace(FAST_UPKEEP, k=2))
    sim.add("eve", EphemeralPort)
    sim.at(0.1).ask(rng.choice(names), "store")
    for number, name in enumerate(rng.sample(names, 3)):
        time = 1 + 2.5 * number * FAST_UPKEEP.interval + rng.random()
        sim.at(time).crash(name)
        sim.at(time * rng.random()).ask("eve", "claim", rng.sample(names, 2))
    return sim


SWEEPS = {
    "joins": Sweep(joins, 8.0, FindsClosest, name="joins"),
    "churn": Sweep(
        churn,
        14.0,
        (FindsClosest, ValueAvailable, ExpiredValueIsGone),
        name="churn",
        aimed=True,
    ),
    "floods": Sweep(
        floods,
        1.0,
        TtlRespected,
        name="floods",
        aimed=True,
        work=Delivers("FloodMessage"),
    ),
    "turnover": Sweep(turnover, 55.0, ValueAvailable, name="turnover"),
    "minimal": Sweep(minimal_scenarios.turnover, 3.5, ValueAvailable, name="minimal"),
    "minimal_lookups": minimal_checks.LOOKUP_SWEEP,
    "minimal_joins": minimal_checks.JOIN_SWEEP,
}
LISTING_SWEEPS = {"minimal": 30, "minimal_lookups": 60, "minimal_joins": 12}
