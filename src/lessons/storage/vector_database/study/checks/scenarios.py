"""Scripted and randomised simulations of a sharded collection."""

from __future__ import annotations

from typing import cast

from lessons.check import Sweep
from lessons.partitioning.hash_ring import Member
from lessons.partitioning.sharding import ShardConfigServer, initial_shard_map
from lessons.partitioning.sharding.study.checks.workload import (
    Planner,
    PreloadedConfigServer,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Exponential,
    Link,
    Nemesis,
    Simulation,
    script,
)
from lessons.storage.vector_database import VectorClient, VectorIndexSpec, VectorServer
from lessons.storage.vector_database.model import KINDS
from lessons.storage.vector_database.study import minimal_checks
from lessons.storage.vector_database.study.checks.invariants import (
    MatchesSingleNode,
    NoStaleResults,
)
from lessons.storage.vector_database.study.checks.random_inputs import (
    GRAPH_SWEEP,
    INPUT_SWEEP,
)
from lessons.storage.vector_database.study.checks.workload import WorkloadClient

SERVERS = ("s1", "s2", "s3")
FAULTS_END = 0.8  # Virtual seconds.
DEADLINE = 20.0  # The client must have finished by this time.
FILL = (
    "0.03 alice put 1 1 1; 0.035 alice put 2 2 2; 0.04 alice put 3 3 3; "
    "0.045 alice put 4 4 4; 0.052 alice search 0 0 2"
)


def scripted(version: type, events: str) -> Simulation:
    """Let Alice store four points in two unreplicated shards, then run ``events``.

    ``version`` is the server or client class under test.
    """
    sim = Simulation(1, network=Link(Constant(0.002)))
    sim.add(
        "config",
        PreloadedConfigServer,
        shards=initial_shard_map(map(Member, SERVERS[:2]), 2, replication_factor=1),
    )
    server = version if issubclass(version, VectorServer) else VectorServer
    sim.add(SERVERS[:2], server, config_server="config", timeout=1.0)
    sim.add(
        "alice",
        WorkloadClient,
        client=version if issubclass(version, VectorClient) else VectorClient,
        timeout=0.03,
    )
    sim.apply(script(f"{FILL}; {events}"))
    return sim


def trial(seed: int, server: type[VectorServer] = VectorServer) -> Simulation:
    """Run a random workload while shards are rebalanced and servers fail."""
    network = Link(Exponential(0.008, minimum=0.002), loss=0.01, duplicate=0.02)
    sim = Simulation(seed, network=network, disk=DiskModel(sync=0.001, keep=0.5))
    rng = sim.world.rng_for("trial")
    index = VectorIndexSpec(
        rng.choice(KINDS), nlist=2, subvectors=2, codebook_size=2, m=2
    )
    sim.add("config", ShardConfigServer)
    sim.add(SERVERS, server, config_server="config")
    shards = initial_shard_map(map(Member, SERVERS), 2, replication_factor=2)
    sim.add(
        "planner",
        Planner,
        config_server="config",
        shards=shards,
        servers=SERVERS,
        steps=("a", "b", "c"),
        salt=seed,
    )
    sim.add(
        "alice", WorkloadClient, steps=15, index=None if index.kind == "flat" else index
    )
    sim.apply(
        Nemesis(("crash", "pause", "partition"), every=0.3, duration=0.3).plan(
            rng, SERVERS, 0.1, FAULTS_END
        )
    )
    return sim


def AllShardsRecover(sim: Simulation) -> str | None:
    """Every shard answers searches again after the faults have ended."""
    client = cast(WorkloadClient, sim.node("alice"))
    while not client.done and sim.now < DEADLINE:
        sim.run(sim.now + 0.2)
    return None if client.done else "alice never received a reply from every shard"


SWEEPS = {
    "shards": Sweep(
        trial,
        FAULTS_END,
        (AllShardsRecover, NoStaleResults, MatchesSingleNode),
        aimed=True,
    ),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "inputs": INPUT_SWEEP,
    "graphs": GRAPH_SWEEP,
    "minimal_recall": minimal_checks.RECALL_SWEEP,
}
LISTING_SWEEPS = {"minimal": 400, "minimal_recall": 5}
