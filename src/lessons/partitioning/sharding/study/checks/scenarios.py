"""Random and scripted scenarios in which shards move while clients use them."""

from __future__ import annotations

from random import Random

from lessons.check import Succeeds, Sweep, input_sweep
from lessons.partitioning.hash_ring import Member
from lessons.partitioning.sharding import (
    Shard,
    ShardConfigServer,
    ShardMap,
    ShardServer,
    initial_shard_map,
)
from lessons.partitioning.sharding.study import minimal_scenarios
from lessons.partitioning.sharding.study.checks import progress
from lessons.partitioning.sharding.study.checks.invariants import (
    FullCoverage,
    Linearizable,
    NoLostWrites,
)
from lessons.partitioning.sharding.study.checks.random_inputs import INPUT_SWEEP
from lessons.partitioning.sharding.study.checks.rejoin import (
    CaughtUp,
    WithinBudget,
    returning,
)
from lessons.partitioning.sharding.study.checks.workload import (
    Planner,
    PreloadedConfigServer,
    WorkloadClient,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Exponential,
    Link,
    Nemesis,
    Network,
    Simulation,
    Uniform,
)

SERVERS = ("s1", "s2", "s3", "s4")
CLIENTS = ("alice", "bob", "carol")
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm"), every=0.4, duration=0.4
)
STEPS = tuple(f"{name}{number}" for name in CLIENTS for number in range(6))
CHANGES = tuple(f"change {number}" for number in range(10))


def shop(
    seed: int | str,
    kind: type[ShardServer] = ShardServer,
    steps: tuple[str, ...] = STEPS,
    changes: tuple[str, ...] = CHANGES,
    nemesis: Nemesis | None = NEMESIS,
) -> Simulation:
    """Run three clients while shards are moved, split and merged at random.

    Four servers hold three shards with two replicas each. Faults last for 2 s.
    """
    network = Link(Exponential(0.01, minimum=0.002), loss=0.01, duplicate=0.02)
    sim = Simulation(seed, network=network, disk=DiskModel(sync=0.001, keep=0.5))
    sim.set_invariants([NoLostWrites(sim)])
    sim.add("config", ShardConfigServer)
    sim.add(SERVERS, kind, config_server="config")
    shards = initial_shard_map(map(Member, SERVERS), 3, replication_factor=2)
    sim.add(
        "planner",
        Planner,
        config_server="config",
        shards=shards,
        servers=SERVERS,
        steps=changes,
        salt=seed,
    )
    for name in CLIENTS:
        work = tuple(step for step in steps if step.startswith(name))
        sim.add(
            name,
            WorkloadClient,
            config_server="config",
            steps=work,
            salt=seed,
            pause=0.3,
        )
    if nemesis is not None:
        sim.inject_random_faults(nemesis, until=2.0)
    return sim


def Served(sim: Simulation) -> list[str]:
    """Every client finishes within 8 s. The run is extended only until they have."""
    users = [
        user
        for user in (sim.node(each.name) for each in sim.state.watching("latest_reads"))
        if isinstance(user, WorkloadClient)
    ]
    while (
        (late := [user for user in users if user.done < len(user.steps)])
        and sim.now < 8.0
        and not sim.violation
    ):
        sim.run(until=sim.now + 0.25)
    return [
        f"{user.name} has done {user.done} of {len(user.steps)} steps" for user in late
    ]


class HotKeyClient(WorkloadClient):
    """Uses a single key, so that any stale read is likely to be noticed."""

    async def random_operation(self, rng: Random, text: str) -> None:
        """Write if this is Alice, and otherwise read."""
        if self.name == "alice":
            await self.ask_put(CART, text)
        else:
            await self.ask_get(CART)


def hot_key(seed: int) -> Simulation:
    """Three clients share one key, and one of them is cut off with a server."""
    sim = Simulation(seed, network=Link(Exponential(0.01, minimum=0.002)))
    sim.set_invariants([NoLostWrites(sim)])
    shards = initial_shard_map(map(Member, SERVERS[:2]), 1, replication_factor=2)
    sim.add("config", PreloadedConfigServer, shards=shards)
    sim.add(SERVERS[:2], ShardServer, config_server="config")
    for name in CLIENTS:
        steps = tuple(f"{name}{number}" for number in range(20))
        sim.add(name, HotKeyClient, config_server="config", steps=steps, pause=0.4)
    rng = sim.world.rng_for("faults")
    sim.at(rng.random()).partition([rng.choice(SERVERS[:2]), rng.choice(CLIENTS)])
    sim.at(rng.uniform(1.0, 5.0)).heal()
    return sim


MINIMAL_CHECKS = (
    Linearizable,
    progress.EveryMigrationFinishes,
    progress.NewRequestsAreAnswered,
)


def rival_writes(seed: int) -> Simulation:
    """In each move, two writes race. Reads follow before and after the cutover."""
    sim = minimal_scenarios.cluster(seed)
    sim.set_invariants([minimal_scenarios.NoLostWrites])
    sim.at(0.0).set_link(latency=Uniform(0.001, 0.02))
    for start, (source, target) in enumerate((("s1", "s2"), ("s2", "s1")) * 2):
        sim.at(start).cut(source, "config")
        sim.at(start).ask("operator", "move", [target])
        for name in ("alice", "bob"):
            sim.at(start + 0.2).ask(name, "write", [f"{name} {start}"])
            sim.at(start + 0.85).ask(name, "read")
        sim.at(start + 0.35).ask("bob", "read")
        sim.at(start + 0.45).heal()
    return sim


def quiet_move(seed: int) -> Simulation:
    """Alice keeps her old map during a move, so she tells no server about it."""
    sim = minimal_scenarios.cluster(seed)
    sim.at(0.01).ask("alice", "write", ["milk"])
    sim.at(0.1).ask("operator", "move", ["s2"])
    sim.at(Random(seed).uniform(0.2, 0.5)).ask("alice", "read")
    return sim


def repeated_values(seed: int) -> Simulation:
    """The cart is either empty or holds milk, and its source may miss the cutover."""
    sim = minimal_scenarios.cluster(seed)
    rng = sim.world.rng_for("values")
    if rng.random() < 0.8:
        sim.at(0.05).cut("config", "s1")
    sim.at(0.1).ask("operator", "move", ["s2"])
    for time, name in ((0.01, "alice"), (0.3, "bob"), (0.4, "alice")):
        sim.at(time).ask(name, "write", [rng.choice(("", "milk"))])
    sim.at(0.5).ask("bob", "read")
    return sim


SWEEPS = {
    "shop": Sweep(
        shop,
        until=2.5,
        final_checks=(
            Served,
            FullCoverage,
            Linearizable,
            progress.MigrationsFinish,
            progress.RequestsAreAnswered,
        ),
        operations=("steps", "changes"),
        aimed=True,
    ),
    "returning": Sweep(
        returning,
        until=2.1,
        final_checks=(Served, CaughtUp, WithinBudget, Linearizable),
        operations=("steps",),
        aimed=True,
    ),
    "minimal": Sweep(
        minimal_scenarios.busy_store, 4.0, MINIMAL_CHECKS, aimed=True, asynchronous=True
    ),
    "hot_key": Sweep(hot_key, 5.5, Linearizable, work=Succeeds("put")),
    "minimal_links": Sweep(
        minimal_scenarios.broken_links, 3.0, MINIMAL_CHECKS, aimed=True
    ),
    "inputs": INPUT_SWEEP,
    "minimal_races": Sweep(
        minimal_scenarios.racing_moves, 4.0, MINIMAL_CHECKS, aimed=True
    ),
    "minimal_returns": Sweep(minimal_scenarios.interrupted_moves, 2.1, MINIMAL_CHECKS),
    "minimal_hot": Sweep(minimal_scenarios.hot_cart, 1.2, Linearizable),
    "minimal_rivals": Sweep(rival_writes, 4.0, Linearizable),
    "minimal_power": Sweep(minimal_scenarios.power_cuts, 10.0, Linearizable),
    "minimal_stalls": Sweep(minimal_scenarios.stalled_move, 31.0, MINIMAL_CHECKS),
    "minimal_values": Sweep(repeated_values, 0.8, work=Succeeds("put")),
    "minimal_inputs": input_sweep(minimal_scenarios.FullCoverage),
}
SWEEPS["minimal_syncs"] = Sweep(quiet_move, 1.0, MINIMAL_CHECKS).crashing_before_sync(
    "s?", "config"
)
LISTING_SWEEPS = {
    "minimal_inputs": 10,
    "minimal_returns": 8,
    "minimal_races": 4,
    "minimal": 5,
    "minimal_links": 3,
    "minimal_stalls": 12,
    "minimal_hot": 20,
    "minimal_power": 24,
    "minimal_rivals": 5,
    "minimal_syncs": 5,
    "minimal_values": 16,
}


def two_servers(
    kind: type[ShardServer], *members: str, config_server: float = 0.01
) -> Simulation:
    """Build a deterministic cluster in which ``members`` hold shard 40-80.

    Server s1 holds the other shards. Messages take 10 ms, or ``config_server`` seconds
    between a server and the configuration server. A crash loses all unsynced writes.
    """
    ways = {
        way: Link(Constant(config_server))
        for name in ("s1", "s2")
        for way in [(name, "config"), ("config", name)]
    }
    sim = Simulation(
        1,
        network=Network(Link(Constant(0.01)), ways),
        disk=DiskModel(sync=0.001, keep=0.0),
    )
    sim.set_invariants([NoLostWrites(sim)])
    shards = (
        Shard("", "40", ("s1",), 1),
        Shard("40", "80", members, 1),
        Shard("80", "", ("s1",), 1),
    )
    sim.add(
        "config",
        PreloadedConfigServer,
        shards=ShardMap(shards, replication_factor=len(members)),
    )
    sim.add(("s1", "s2"), kind, config_server="config")
    sim.add(("alice", "bob"), WorkloadClient, config_server="config")
    return sim


CART = "Alice's cart"  # in shard 40-80


def write_during_move(kind: type[ShardServer]) -> Simulation:
    """Alice adds eggs while her shard moves from s1 to s2, and then Bob reads."""
    sim = two_servers(kind, "s1")
    sim.at(0.050).ask("alice", "put", [CART, "milk"])
    sim.at(0.100).ask("config", "move", ["40-80", "s1", "s2"])
    sim.at(0.110).ask("alice", "put", [CART, "milk, eggs"])
    sim.at(0.300).ask("bob", "get", [CART])
    return sim


def write_before_cutover(kind: type[ShardServer]) -> Simulation:
    """Alice adds eggs between the backfill and a slow cutover, and then s1 crashes."""
    sim = two_servers(kind, "s1", config_server=0.030)
    sim.at(0.080).ask("alice", "put", [CART, "milk"])
    sim.at(0.130).ask("config", "move", ["40-80", "", "s2"])
    sim.at(0.200).ask("alice", "put", [CART, "milk, eggs"])
    sim.at(0.290).crash("s1")
    sim.at(1.500).ask("bob", "get", [CART])
    return sim


def deposed_primary(kind: type[ShardServer]) -> Simulation:
    """A partition hides a failover from s1 and Bob, and then Bob reads from s1."""
    sim = two_servers(kind, "s1", "s2")
    sim.at(0.050).ask("alice", "put", [CART, "milk"])
    sim.at(0.300).partition(["s1", "bob"], ["s2", "config", "alice"])
    sim.at(0.900).ask("alice", "get", [CART])
    sim.at(2.200).ask("alice", "put", [CART, "milk, eggs"])
    sim.at(2.500).heal()
    sim.at(2.501).ask("bob", "get", [CART])
    return sim


def lost_cutover_reply(kind: type[ShardServer]) -> Simulation:
    """The shard moves to s2, but s1 never learns that the cutover succeeded."""
    sim = two_servers(kind, "s1")
    sim.at(0.050).ask("alice", "put", [CART, "milk"])
    sim.at(0.100).ask("config", "move", ["40-80", "s1", "s2"])
    sim.at(0.125).cut("config", "s1")
    sim.at(0.200).cut("alice", "s1")
    sim.at(0.900).ask("alice", "get", [CART])
    sim.at(2.200).ask("alice", "put", [CART, "milk, eggs"])
    sim.at(2.500).ask("bob", "get", [CART])
    return sim
