"""Simulated clusters, scripted runs and random runs."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from random import Random

from lessons.check import Succeeds, Sweep, log_uniform, variant, with_mixin
from lessons.minimal.consistency_models import (
    Follower,
    Leader,
    SessionClient,
)
from lessons.replication.consistency_models import (
    ReadPolicy,
    Shard,
    ShardFollower,
    ShardLeader,
)
from lessons.replication.consistency_models.study.checks.invariants import (
    AllAnswered,
    AtMostOnce,
    Causal,
    Convergence,
    Linearizable,
    LogPrefix,
    MonotonicReads,
    ReadYourWrites,
    Sequential,
)
from lessons.replication.consistency_models.study.checks.workload import (
    CLIENTS,
    WatchedClient,
    WatchedFollower,
    WatchedLeader,
    WatchedShardedClient,
    add_workload,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Network,
    Simulation,
    Uniform,
    script,
)

FOLLOWERS = ("f1", "f2")
SHARD_A = Shard("A", "leader-a", ("a1", "a2"), end_key="y")
SHARD_B = Shard("B", "leader-b", ("b1", "b2"), first_key="y")
INVARIANTS = (LogPrefix, MonotonicReads, ReadYourWrites)
FAST = Link(Constant(0.01))
RARELY = 25 * Follower("leader").fetch_interval
FAULTS = Nemesis(("crash", "pause", "partition"), every=0.25, duration=0.15)
#: Bob reads Alice's x and writes y. Carol reads y, and then x from the slow follower.
REPLY = script(
    "0.01 alice put x 1; 0.08 bob get x f1; 0.13 bob put y 1; "
    "0.2 carol get y f1; 0.25 carol get x f2"
)


def cluster(
    client: type[SessionClient] = SessionClient,
    *,
    leader: type[Leader] = Leader,
    follower: type[Follower] = Follower,
    seed: int = 1,
    network: Network | None = None,
    **options: float,
) -> Simulation:
    """Build the minimal store with the followers f1 and f2, and three clients.

    By default, the leader's messages take 100 ms to reach f1 and 300 ms to reach f2.
    All other messages take 10 ms. Any ``options`` are passed on to the followers.
    """
    lags = {
        ("leader", "f1"): Link(Constant(0.1)),
        ("leader", "f2"): Link(Constant(0.3)),
    }
    sim = Simulation(
        seed,
        network=network or Network(FAST, lags),
        disk=DiskModel(keep=0.0),  # A crash loses everything that was not synced.
        invariants=INVARIANTS,
    )
    sim.add("leader", with_mixin(leader, WatchedLeader), followers=FOLLOWERS)
    follower_class = with_mixin(follower, WatchedFollower)
    sim.add(FOLLOWERS, follower_class, leader="leader", **options)
    sim.add(CLIENTS, with_mixin(client, WatchedClient), leader="leader")
    return sim


def sharded_cluster(
    seed: int | str = 1,
    *,
    reads: ReadPolicy = ReadPolicy.SESSION,
    shards: int = 2,
    leader: type[ShardLeader] = ShardLeader,
    network: Network | None = None,
) -> Simulation:
    """Build the full store. With two shards, A holds the key x and B holds y.

    By default, a leader's messages take 400 ms to reach its second follower. All other
    messages take 10 ms.
    """
    layout = (SHARD_A, SHARD_B) if shards == 2 else (replace(SHARD_A, end_key=None),)
    lags = {(s.leader, s.followers[1]): Link(Constant(0.4)) for s in layout}
    sim = Simulation(
        seed, network=network or Network(FAST, lags), invariants=(LogPrefix,)
    )
    for shard in layout:
        sim.add(
            shard.leader, variant(leader, watched=WatchedLeader.watched), shard=shard
        )
        sim.add(
            shard.followers,
            variant(ShardFollower, watched=WatchedFollower.watched),
            shard=shard,
        )
    sim.add(CLIENTS, WatchedShardedClient, shards=layout, policy=reads)
    return sim


def vanishing_comment(client: type[SessionClient] = SessionClient) -> Simulation:
    """Bob reads Alice's comment from f1, and then reloads from f2, which is behind."""
    sim = cluster(client, fetch_interval=RARELY)
    sim.set_invariants((MonotonicReads,))
    sim.at(0.01).ask("alice", "put", ["title", "Holiday"])
    sim.at(0.05).ask("alice", "put", ["photo", "beach.jpg"])
    sim.at(0.4).ask("alice", "put", ["comment", "Sunny here!"])
    sim.at(0.53).ask("bob", "get", ["comment", "f1"])
    sim.at(0.6).ask("bob", "get", ["comment", "f2"])
    return sim


def own_write(client: type[SessionClient] = SessionClient) -> Simulation:
    """Alice writes, and at once reads from the slow follower."""
    sim = cluster(client)
    sim.apply(script("0.01 alice put x 1; 0.05 alice get x f2"))
    return sim


def overtaken_entry(follower: type[Follower] = Follower) -> Simulation:
    """The first of two entries is lost on its way to f1, and the second arrives."""
    sim = cluster(follower=follower)
    sim.at(0.01).cut("leader", "f1")
    sim.at(0.02).ask("alice", "put", ["x", 1])
    sim.at(0.14).heal()
    sim.at(0.15).ask("alice", "put", ["x", 2])
    return sim


def power_cut(leader: type[Leader] = Leader) -> Simulation:
    """The leader restarts after its followers have received an entry."""
    sim = cluster(leader=leader)
    sim.apply(script("0.01 alice put x 1; 0.4 crash leader; 0.5 restart leader"))
    return sim


def reply_before_question(leader: type[ShardLeader] = ShardLeader) -> Simulation:
    """Carol reads a write on shard B that depends on a write on shard A."""
    sim = sharded_cluster(leader=leader)
    sim.apply(REPLY)
    return sim


def partitioned(replica: str) -> Simulation:
    """Bob and f2 are cut off. Alice writes, and Bob then reads from replica."""
    sim = cluster()
    sim.at(0.01).partition(["bob", "f2"])
    sim.at(0.1).ask("alice", "put", ["x", 1])
    sim.at(0.2).ask("bob", "get", ["x", replica])
    return sim


def random_network(*, faults: bool) -> Network:
    """Return a network on which replication takes up to 300 ms, and may lose data."""
    loss = 0.03 if faults else 0.0
    fast = Link(Uniform(0.001, 0.01), loss=loss, duplicate=loss)
    slow = replace(fast, latency=Uniform(0.01, 0.3))
    lags = {("leader", name): slow for name in FOLLOWERS}
    for shard in (SHARD_A, SHARD_B):
        lags |= {(shard.leader, name): slow for name in shard.followers}
    return Network(fast, lags)


def busy_cluster(
    seed: int, client: type[SessionClient] = SessionClient, *, faults: bool = False
) -> Simulation:
    """Three clients use the minimal store at random, reading from its followers."""
    sim = cluster(client, seed=seed, network=random_network(faults=faults))
    add_workload(sim, FOLLOWERS)
    if faults:
        sim.inject_random_faults(FAULTS, until=1.0)
    return sim


def late_duplicates(seed: int) -> Simulation:
    """No message is lost, but old ones arrive again. The leader serves reads too."""
    sim = cluster(seed=seed, network=random_network(faults=False))
    add_workload(sim, ("leader", *FOLLOWERS))
    for time in (0.3, 0.6):
        sim.at(time).replay_messages(20)
    return sim


def long_outages(seed: int) -> Simulation:
    """Faults may outlast a client's timeout, and old messages arrive again."""
    sim = cluster(seed=seed, network=random_network(faults=True))
    rng = Random(seed)
    add_workload(sim, rng.choice((FOLLOWERS, ("leader", *FOLLOWERS))))
    outage = log_uniform(rng, 0.02, 3.0)
    sim.inject_random_faults(replace(FAULTS, duration=outage), until=1.0 + outage)
    if rng.random() < 0.5:  # A follower that clients can still reach falls behind.
        sim.at(rng.uniform(0, 0.5)).cut("leader", rng.choice(FOLLOWERS))
        sim.at(1.0 + outage).heal()
    sim.at(rng.uniform(0.3, 1.5)).replay_messages(20)
    return sim


def long_sessions(seed: int) -> Simulation:
    """Clients write the same few values again and again, and sometimes restart."""
    rng = Random(seed)
    sim = cluster(seed=seed, network=Network(Link(Uniform(0.001, 0.01))))
    sim.set_invariants((LogPrefix,))  # The others tell writes apart by their values.
    clients = rng.sample(CLIENTS, rng.randint(1, 2))
    keys = rng.choice(("x", "xy"))
    for step in range(1, round(log_uniform(rng, 5, 40))):
        time, client = step / 10, rng.choice(clients)
        if rng.random() < 0.2:
            # A new session starts with a write, so it sees all that the old one saw.
            sim.at(time - 0.001).restart(rng.choice((client, *FOLLOWERS)))
        sim.at(time).ask(client, "put", [rng.choice(keys), rng.choice((0, 1, ""))])
        if rng.random() < 0.2:
            sim.at(time + 0.025).replay_messages(20)
        replica = rng.choice(("leader", *FOLLOWERS))
        sim.at(time + 0.05).ask(client, "get", [rng.choice(keys), replica])
    sim.at(4.5).replay_messages(100)
    return sim


def busy_shards(
    seed: int,
    reads: ReadPolicy = ReadPolicy.SESSION,
    *,
    faults: bool = False,
    leader: type[ShardLeader] = ShardLeader,
) -> Simulation:
    """Three clients use two shards at random."""
    network = random_network(faults=faults)
    sim = sharded_cluster(seed, reads=reads, leader=leader, network=network)
    sim.set_invariants(INVARIANTS)
    add_workload(sim, FOLLOWERS)
    if faults:
        sim.inject_random_faults(FAULTS, until=1.0)
    return sim


SWEEPS = {
    "minimal": Sweep(
        long_outages,
        10.0,
        (Sequential, AtMostOnce, Convergence),
        aimed=True,
        asynchronous=True,
        work=Succeeds("put"),
    ),
    "minimal_duplicates": Sweep(
        late_duplicates, 6.0, (Sequential, AllAnswered, Convergence)
    ),
    "minimal_sessions": Sweep(
        long_sessions, 6.0, (Sequential, AtMostOnce, Convergence), work=Succeeds("put")
    ),
    "session": Sweep(
        partial(busy_shards, faults=True),
        10.0,
        (Causal, Convergence),
        aimed=True,
        work=Succeeds("put"),
    ),
    "leader": Sweep(
        partial(busy_shards, reads=ReadPolicy.LEADER, faults=True),
        10.0,
        (Linearizable, Convergence),
        aimed=True,
        work=Succeeds("put"),
    ),
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal"].crashing_before_sync("*")
#: The sweeps that test an edit of the listing, and how many seeds each gets.
LISTING_SWEEPS = {
    "minimal_duplicates": 20,
    "minimal": 40,
    "minimal_sessions": 18,
    "minimal_syncs": 5,
}
