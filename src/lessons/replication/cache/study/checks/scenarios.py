"""Scenarios and sweeps for the cache chapter."""

from __future__ import annotations

from random import Random

from lessons.check import Changes, Sweep, with_mixin
from lessons.replication.cache import (
    CacheConfig,
    CacheServer,
    LoadingCache,
    SingleFlight,
)
from lessons.replication.cache.cache import POLICIES
from lessons.replication.cache.study import minimal_scenarios
from lessons.replication.cache.study.checks.invariants import (
    AllReadsComplete,
    BoundedStaleness,
    NoStaleReads,
    SingleLoad,
)
from lessons.replication.cache.study.checks.random_inputs import (
    INPUT_SWEEP,
    MINIMAL_INPUTS,
)
from lessons.replication.cache.study.checks.workload import (
    DATABASE,
    Customer,
    PriceDatabase,
    Shop,
    WatchedCache,
)
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform, script

CACHES = ("c1", "c2")
GUTTER = ("spare",)


def price_change(
    version: type[CacheServer] = CacheServer, pace: float = 0.03
) -> Simulation:
    """Alice misses the cache, and Bob changes the price while she loads it."""
    sim = Simulation(1, network=Link(Constant(0.005)), invariants=(NoStaleReads,))
    sim.add(DATABASE, PriceDatabase, pace=pace)
    sim.add("cache", with_mixin(version, WatchedCache))
    sim.add(("alice", "bob", "carol"), Customer, caches=("cache",))
    sim.apply(script("1.0 alice read; 1.02 bob write; 1.3 carol read"))
    return sim


def shop(
    loading: type[LoadingCache] = LoadingCache,
    flights: type[SingleFlight] = SingleFlight,
) -> Simulation:
    """One process with a local cache. A database query takes 0.2 seconds."""
    sim = Simulation(1, network=Link(Constant(0.005)), invariants=(NoStaleReads,))
    sim.add(DATABASE, PriceDatabase, pace=0.2)
    sim.add("shop", Shop, loading=loading, flights=flights)
    return sim


def write_during_load(version: type[LoadingCache] = LoadingCache) -> Simulation:
    """The price is written during a load, and then a second reader arrives."""
    sim = shop(version)
    sim.apply(script("1.0 shop read; 1.05 shop write; 1.1 shop read"))
    return sim


def loader_cancelled(version: type[SingleFlight] = SingleFlight) -> Simulation:
    """Five tasks read one price, and the task that loads it is cancelled."""
    sim = shop(flights=version)
    sim.set_invariants([SingleLoad])
    sim.apply(script("1.0 shop read price 5; 1.1 shop cancel"))
    return sim


NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm"), every=0.5, duration=0.5
)


def random_faults(
    seed: int | str,
    version: type[CacheServer] = CacheServer,
    keys: tuple[str, ...] = tuple("abcabcabca"),
) -> Simulation:
    """Three clients use two servers and a gutter server, with 3 seconds of faults."""
    sim = Simulation(
        seed,
        network=Link(Uniform(0.001, 0.02), loss=0.02, duplicate=0.05),
        invariants=(NoStaleReads,),
    )
    sim.add(DATABASE, PriceDatabase, pace=0.02)
    policy = sim.world.rng_for("policy").choice(sorted(POLICIES))
    named = {"prices": CacheConfig(500, policy)}
    sim.add((*CACHES, *GUTTER), version, lease=0.5, caches=named)
    options = {"ttl": 2.0, "gutter": GUTTER, "replication_factor": 2, "cache": "prices"}
    sim.add(("alice", "bob", "carol"), Customer, caches=CACHES, keys=keys, **options)
    sim.inject_random_faults(NEMESIS, until=3.0)
    return sim


def cancelled_reads(seed: int) -> Simulation:
    """Tasks of one process read a price, and the oldest are cancelled at random."""
    sim = shop()
    sim.set_invariants((NoStaleReads, SingleLoad))
    rng = Random(seed)
    for _ in range(3):
        time = rng.uniform(0.1, 0.5)
        sim.at(time).ask("shop", "read", ["price", rng.randint(2, 4)])
        sim.at(time + rng.uniform(0.01, 0.3)).ask("shop", "cancel")
    return sim


def local_writes(seed: int) -> Simulation:
    """Tasks of one process read and write a price at random times."""
    sim = shop()
    rng = Random(seed)
    for action in ("read", "read", "write") * 3:
        sim.at(rng.uniform(0.1, 1.5)).ask("shop", action)
    return sim


#: What ``lessons sweep replication/cache`` runs.
SWEEPS = {
    "caches": Sweep(
        random_faults,
        until=6.0,
        final_checks=BoundedStaleness,
        operations=("keys",),
        aimed=True,
        work=Changes("completed"),
    ),
    "minimal": Sweep(
        minimal_scenarios.busy_shop,
        until=4.0,
        final_checks=minimal_scenarios.BoundedStaleness,
        aimed=True,
        asynchronous=True,
        work=Changes("completed"),
    ),
    "minimal_races": Sweep(
        minimal_scenarios.racing_writes,
        5.0,
        (
            minimal_scenarios.BoundedStaleness,
            minimal_scenarios.WriteCompletes,
            minimal_scenarios.LoadIsTakenOver,
            minimal_scenarios.CompletedWritesAreStored,
        ),
    ),
    "minimal_deletes": Sweep(
        minimal_scenarios.lost_deletes,
        25.0,
        (minimal_scenarios.BoundedStaleness, minimal_scenarios.ReadsReturn),
        work=Changes("completed"),
    ),
    "minimal_keys": Sweep(
        minimal_scenarios.several_keys,
        4.0,
        (minimal_scenarios.OneQueryPerKey, minimal_scenarios.ReadsReturnLastWrite),
        work=Changes("completed"),
    ),
    "minimal_inputs": MINIMAL_INPUTS,
    "cancellations": Sweep(
        cancelled_reads, 3.0, AllReadsComplete, work=Changes("completed")
    ),
    "readers": Sweep(minimal_scenarios.random_reads, 3.0, work=Changes("completed")),
    "inputs": INPUT_SWEEP,
    "local_writes": Sweep(local_writes, 3.0, work=Changes("completed")),
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal"].crashing_before_sync("*")
#: The sweeps that test an edit of the listing, and how many seeds each gets.
LISTING_SWEEPS = {
    "minimal_races": 60,
    "readers": 25,
    "minimal_inputs": 200,
    "minimal": 25,
    "minimal_deletes": 50,
    "minimal_keys": 10,
    "minimal_syncs": 4,
}
