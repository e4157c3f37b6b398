"""Scripted and randomised scenarios with regions at realistic distances."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from lessons.agreement.multi_region import (
    ActiveRegion,
    RegionConfig,
    RegionNode,
    RegionSession,
)
from lessons.agreement.multi_region.study import minimal_checks, minimal_scenarios
from lessons.agreement.multi_region.study.checks import invariants
from lessons.agreement.multi_region.study.checks.invariants import (
    NotOversold,
    OnePrimary,
    lost,
    regions_of,
)
from lessons.agreement.multi_region.study.checks.progress import WritesResume
from lessons.agreement.multi_region.study.checks.random_inputs import INPUT_SWEEP
from lessons.agreement.multi_region.study.checks.workload import (
    QuietStore,
    RegionUser,
    TicketSeller,
    WatchedRegion,
)
from lessons.agreement.multi_region.study.datacenters import globe
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import Limits
from lessons.check import Changes, Succeeds, Sweep, variant, with_mixin
from lessons.sim import DiskModel, Link, Nemesis, Simulation, Uniform, script

REGIONS = ("east", "west", "europe")
STORES = ("s1", "s2", "s3")
HOMES = {"alice": "east", "bob": "west", "carol": "europe"}
# Virtual seconds during which faults are injected.
TRIAL = 7.0
FAULTS = ("crash", "pause", "partition", "one_way", "bridge")


def scripted(
    version: Any = RegionNode,
    users: tuple[str, ...] = ("alice",),
    lag: float = 0.0,
    does: dict[str, Any] | None = None,
    seed: int | str = 1,
    **settings: Any,
) -> Simulation:
    """Build regions, clients and a one-server store in europe, with constant delays.

    Args:
        version: The class of the regions or of the sessions.
        users: The clients' names.
        lag: Seconds by which replication is delayed.
        does: Arguments of ``RegionUser`` that set the workload.
        seed: The simulation's seed.
        **settings: Fields of ``RegionConfig``.
    """
    rules = RegionConfig(**{"regions": REGIONS, **settings})
    homes = (
        {name: name for name in rules.regions}
        | {name: HOMES[name] for name in users}
        | {"store": "europe"}
    )
    region, session = (
        (RegionNode, version)
        if issubclass(version, RegionSession)
        else (version, RegionSession)
    )
    mixin = variant(WatchedRegion, "Coat", lag=lag)
    sim = Simulation(seed, network=globe(homes), invariants=[OnePrimary])
    sim.add(rules.regions, with_mixin(region, mixin), servers=("store",), rules=rules)
    sim.add(
        "store",
        QuietStore,
        voters=("store",),
        options=RaftConfig(election_timeout=(0.3, 0.3), heartbeat_interval=0.25),
    )
    for name in users:
        user = variant(RegionUser, session_class=session)
        sim.add(name, user, rules=rules, home=HOMES[name], **(does or {}))
    return sim


def maintenance(
    version: type = RegionNode, sync_replicas: int = 0, pace: float = 8.0
) -> Simulation:
    """Partition east and Alice for 43 s, while clients write every ``pace`` seconds."""
    sim = scripted(
        version,
        ("alice", "bob"),
        does={"pace": pace, "end": 63.0},
        sync_replicas=sync_replicas,
    )
    sim.at(19.9).partition(["east", "alice"])
    sim.at(62.9).heal()
    return sim


def tickets(version: type[ActiveRegion] = ActiveRegion) -> Simulation:
    """Two regions are asked for the last ticket at the same moment."""
    shares = {"east": 1, "europe": 1}
    sim = Simulation(
        1, network=globe({name: name for name in shares}), invariants=[NotOversold]
    )
    sim.add(shares, with_mixin(version, TicketSeller), shares=shares)
    sim.apply(script("0.1 east sell; 0.6 east sell; 0.6 europe sell"))
    return sim


def trial(
    seed: int,
    version: type[RegionNode] = RegionNode,
    users: tuple[str, ...] = ("alice", "carol"),
    limits: Limits | None = None,
    **user_options: Any,
) -> Simulation:
    """Build three regions with clients that write, read and promote, under faults."""
    # In one run of four, clocks drift beyond the bound that OnePrimary assumes.
    excess_drift = seed % 4 == 3
    network = Link(Uniform(0.02, 0.09), loss=0.02, duplicate=0.02)
    sim = Simulation(
        seed,
        network=network,
        disk=DiskModel(sync=0.001),
        invariants=[] if excess_drift else [OnePrimary],
    )
    rng = sim.world.rng_for("trial")
    sync_replicas = rng.choice((0, 1, 1))
    retention = rng.choice((2, 200))
    stores = STORES[: rng.choice((1, 1, 3))]
    rules = RegionConfig(
        REGIONS,
        sync_replicas,
        lease=1.5,
        timeout=0.3,
        cooldown=rng.choice((0, 1)),
        retention=retention,
    )
    sim.add(REGIONS, version, servers=stores, rules=rules)
    options = RaftConfig(election_timeout=(0.5, 0.8), heartbeat_interval=0.25)
    sim.add(stores, QuietStore, voters=stores, options=options, limits=limits)
    for name in users:
        sim.add(
            name,
            RegionUser,
            rules=rules,
            home=HOMES[name],
            pace=0.25,
            begin=2.0,
            end=TRIAL + 1,
            reads=True,
            **user_options,
        )
        when = rng.uniform(2, 2 * TRIAL)
        sim.at(when).ask(name, "promote", [rng.choice(REGIONS)])
    _add_faults(sim, rng, stores, excess_drift)
    return sim


def _add_faults(
    sim: Simulation, rng: Random, stores: Sequence[str], excess_drift: bool
) -> None:
    """Schedule faults. With ``excess_drift``, clocks drift beyond the assumed bound."""
    for name in (*REGIONS, *stores):
        sim.at(0).drift_clock(
            name, rng.uniform(0.3, 2.0) if excess_drift else rng.uniform(0.96, 1.04)
        )
        sim.at(TRIAL).drift_clock(name, 1.0)
    sim.apply(
        Nemesis(FAULTS, every=1.2, duration=2.0).plan(
            rng, (*REGIONS, *stores[1:]), 1.5, TRIAL
        )
    )


def converges(sim: Simulation) -> str | None:
    """Check that logs converge under one primary and lost writes were set aside."""

    def settled() -> bool:
        regions = regions_of(sim)
        busy = any(user.occupied for user in sim.state.watching("occupied"))
        return (
            not busy
            and len({each.log.last for each in regions})
            == sum(each.accepting for each in regions)
            == 1
        )

    while not settled() and not sim.violation:
        if sim.now > TRIAL + 40:
            return "the regions do not converge"
        sim.run(sim.now + 0.5)
    aside = [entry for region in regions_of(sim) for entry in region.aside]
    for write in (each.value for each in lost(sim)):
        if not any(
            entry.key == write.key and entry.position >= write.position
            for entry in aside
        ):
            return f"{write} is lost and was not set aside"
    return None


FINAL_CHECKS = (
    converges,
    invariants.AcknowledgedWritesSurvive,
    invariants.ReadYourWrites,
    invariants.MonotonicReads,
    WritesResume,
)


def overlapping_outages(seed: int) -> Simulation:
    """A region is down for several leases, and may return during a partition."""
    rng = Random(seed)
    does = {"pace": 0.5, "end": 12.0}
    sim = scripted(
        users=("alice", "bob"), does=does, seed=seed, lease=2.0, sync_replicas=0
    )
    region = rng.choice(REGIONS[:2])
    sim.at(rng.uniform(1, 3)).crash(region)
    sim.at(rng.uniform(3, 10)).restart(region)
    sim.at(rng.uniform(1, 8)).partition([region, rng.choice(("alice", "bob"))])
    sim.at(12.0).heal()
    return sim


def lagging_follower(seed: int) -> Simulation:
    """One follower falls behind for a random time, and then the primary crashes."""
    rng = Random(seed)
    crash = rng.uniform(4, 7)
    sim = scripted(does={"end": crash}, seed=seed, lease=4.0, sync_replicas=0)
    sim.at(rng.uniform(2, crash)).cut("east", rng.choice(REGIONS[1:]))
    sim.at(crash).crash("east")
    return sim


SWEEPS = {
    "regions": Sweep(
        trial,
        TRIAL + 1,
        FINAL_CHECKS,
        operations=("users",),
        name="regions",
        aimed=True,
    ),
    "minimal": Sweep(
        minimal_scenarios.busy_regions,
        12.0,
        (*minimal_scenarios.SESSION_CHECKS, WritesResume),
        aimed=True,
        asynchronous=True,
    ),
    "inputs": INPUT_SWEEP,
    "outages": Sweep(overlapping_outages, 13.0, (converges, WritesResume)),
    "lagging": Sweep(
        lagging_follower, 14.0, (invariants.LossBoundedByLag, WritesResume)
    ),
    "failovers": Sweep(
        minimal_scenarios.failovers,
        12.5,
        (*minimal_scenarios.SESSION_CHECKS, WritesResume),
    ),
    "wrong_clocks": Sweep(
        minimal_scenarios.wrong_clocks,
        12.5,
        minimal_scenarios.SESSION_CHECKS,
        work=Succeeds("write"),
    ),
    "takeovers": Sweep(minimal_scenarios.rival_takeovers, 4.0, work=Changes("epoch")),
    "minimal_values": minimal_checks.VALUE_SWEEP,
}
SWEEPS["minimal_syncs"] = Sweep(
    minimal_scenarios.failovers,
    5.0,
    minimal_scenarios.AcknowledgementsAreDurable,
    work=Succeeds("write"),
).crashing_before_sync("*")
LISTING_SWEEPS = {
    "minimal": 12,
    "failovers": 18,
    "wrong_clocks": 15,
    "takeovers": 8,
    "minimal_syncs": 6,
    "minimal_values": 4,
}
