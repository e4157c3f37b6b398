"""Scripted and randomised simulations of the search engine."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, cast

from lessons.agreement.replicated_kv import KVServer, Limits
from lessons.check import Sweep, variant
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    script,
)
from lessons.storage.search import (
    IndexSchema,
    IndexWriter,
    SearchMaster,
    SearchServer,
    search,
)
from lessons.storage.search.query.scatter_gather import ScatterGather
from lessons.storage.search.study import minimal_checks
from lessons.storage.search.study.checks.invariants import (
    AcknowledgedWritesVisible,
    DeletesAreFinal,
    MergePreservesResults,
    SegmentsImmutable,
    SnapshotReads,
)
from lessons.storage.search.study.checks.nodes import (
    TEXT,
    IndexNode,
    SearchingClient,
    WritingClient,
)
from lessons.storage.search.study.checks.random_inputs import INPUT_SWEEP
from lessons.storage.search.study.checks.workload import WorkloadClient
from lessons.storage.search.study.experiments import ranking

STORE = ("store",)
DATA = ("s1", "s2", "s3")
FAULT_PERIOD = 3.0  # virtual seconds
RECOVERY_PERIOD = 30.0  # virtual seconds
DISK = DiskModel(sync=0.001, keep=0.5, tear=0.3)


def scripted(
    version: type = IndexNode,
    story: str = "",
    *,
    shards: int = 1,
    schema: IndexSchema = TEXT,
    eager: bool = True,
    in_order: bool = True,
    seed: int | str = 1,
    **world: Any,
) -> Simulation:
    """Build a simulation in which Bob writes and Alice searches.

    ``version`` is a node, writer or coordinator class, and ``story`` is a script.
    """
    sim = Simulation(
        seed,
        network=Link(Constant(0.0002)),
        invariants=[SnapshotReads, DeletesAreFinal],
        **world,
    )
    names = DATA[:shards] if shards > 1 else ("index",)
    if issubclass(version, IndexWriter):
        version = variant(IndexNode, version.__name__, writer_class=version)
    sim.add(
        names,
        version if issubclass(version, IndexNode) else IndexNode,
        schema=schema,
        eager=eager,
    )
    sim.add("bob", WritingClient, shards=names, in_order=in_order)
    coordinator = version if issubclass(version, ScatterGather) else ScatterGather
    sim.add(
        "alice", SearchingClient, shards=names, schema=schema, coordinator=coordinator
    )
    if story:
        sim.apply(script(story))
    return sim


def four_documents(sim: Simulation) -> Simulation:
    """Let Bob write four documents, and replace one while Alice searches."""
    texts = {2: "red rain", 4: "a red fox", 7: "red fox in the snow", 9: "fox in snow"}
    for id, text in texts.items():
        sim.at(id / 100).ask("bob", "index", [id, text])
    sim.at(0.2).ask("bob", "index", [7, "red fox in the rain"])
    sim.at(0.205).ask("alice", "search", ["red fox"])
    return sim


def one_index(seed: int, version: type = IndexWriter) -> Simulation:
    """Interleave writes, searches, refreshes, commits, merges and crashes at random."""
    sim = scripted(version, eager=False, seed=seed, disk=DISK)
    rng = sim.world.rng_for("trial")
    for step in range(1, 31):
        time = step / 100
        id = rng.randrange(5)
        text = " ".join(rng.choices(["red", "fox", "snow"], k=rng.randint(1, 4)))
        operation = rng.choice(
            [("bob", "index", [id, text])] * 2
            + [("bob", "delete", [id]), ("alice", "search", [text])]
        )
        sim.at(time).ask(*operation)
        sim.at(time + 0.0004).ask(
            "index",
            rng.choice(["refresh", "refresh", "commit", "begin_merge", "finish_merge"]),
        )
        if rng.random() < 0.07:
            sim.at(round(time + rng.uniform(0, 0.004), 4)).restart("index")
    return sim


def intact(sim: Simulation) -> str | None:
    """Check that the index has all of Bob's writes and that merging is harmless."""
    writer = cast(IndexNode, sim.node("index")).writer
    for id, text in dict(sim.state["bob"].writes).items():
        if (writer.get(id) or (0, {}))[1].get("text") != text:
            return f"document {id} is {writer.get(id)}, and bob wrote {text!r}"
    return SegmentsImmutable(writer) or MergePreservesResults(writer, 'red "fox snow"')


def cluster(
    seed: int = 1,
    data: tuple[str, ...] = DATA,
    server: type[SearchServer] = SearchServer,
    limits: Limits | None = None,
    **world: Any,
) -> Simulation:
    """Build a cluster with a one-node store, a master and data servers."""
    sim = Simulation(seed, invariants=[AcknowledgedWritesVisible], **world)
    sim.add(STORE, KVServer, voters=STORE, limits=limits)
    sim.add("master", SearchMaster, store=STORE, data=data, period=0.3)
    sim.add(data, server, config_server="master", timeout=0.2)
    return sim


def replicas(
    seed: int,
    server: type[SearchServer] = SearchServer,
    limits: Limits | None = None,
    **client: Any,
) -> Simulation:
    """Run two replicated shards under crashes, pauses and partitions.

    ``limits`` are those of the store, and ``client`` has options for Alice.
    """
    sim = cluster(
        seed,
        server=server,
        limits=limits,
        network=Link(LogNormal(0.003, 0.5), loss=0.02, duplicate=0.02),
        disk=DISK,
    )
    rng = sim.world.rng_for("trial")
    schema = replace(
        TEXT,
        shards=2,
        replication_factor=rng.randint(2, 3),
        history=rng.choice([0, 100]),
    )
    sim.add(
        "alice",
        WorkloadClient,
        schema=replace(schema, refresh=0.2, commit=0.5, merge_factor=2),
        **client,
    )
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.5, duration=0.5)
    sim.apply(nemesis.plan(rng, ("master", *DATA), 0.6, FAULT_PERIOD))
    sim.at(FAULT_PERIOD).set_link(loss=0.0)
    return sim


def heals(sim: Simulation) -> str | None:
    """Run until the client is done and the replicas agree, or report what is wrong."""
    while True:
        problem = unhealthy(sim) if sim.state["alice"].done else "alice is not done"
        if not problem or sim.now >= FAULT_PERIOD + RECOVERY_PERIOD:
            return problem or AcknowledgedWritesVisible(sim.state)
        if sim.violation:
            return str(sim.violation)
        sim.run(sim.now + 0.5)


def unhealthy(sim: Simulation) -> str | None:
    """Report a shard whose replicas are missing, different or damaged."""
    cluster_state = cast(SearchMaster, sim.node("master")).cluster_state
    for entry, shard in (
        (index, each)
        for index in cluster_state.indexes
        for each in cluster_state.shards(index)
    ):
        replicas = [
            cast(SearchServer, sim.node(name)).replicas.get(shard.name)
            for name in shard.members
        ]
        writers = [replica.writer for replica in replicas if replica]
        if len(writers) != entry.schema.replication_factor:
            return f"{shard} has {len(writers)} replicas"
        if any(
            _contents(writer) != _contents(writers[0]) or SegmentsImmutable(writer)
            for writer in writers
        ):
            return f"the replicas of {shard} differ"
    return None if cluster_state.indexes else "the master knows of no index"


def _contents(writer: IndexWriter) -> object:
    with writer.searcher() as searcher:
        hits = search([searcher], "*").hits
        return (
            writer.versions,
            hits,
            [ranking([searcher], hit.document["text"]) for hit in hits[:1]],
        )


def reordered_writes(seed: int) -> Simulation:
    """Writes and deletes overtake each other on their way to an index that restarts."""
    sim = scripted(in_order=False, seed=seed, disk=DISK)
    sim.at(0.0).set_link(latency=LogNormal(0.01, 1.0))
    rng = sim.world.rng_for("trial")
    for step in range(1, 11):
        operation = rng.choice(("index", "delete"))
        sim.at(step / 100).ask("bob", operation, [rng.randrange(3)])
    sim.at(rng.uniform(0.02, 0.1)).restart("index")
    return sim


SWEEPS = {
    "index": Sweep(one_index, 1.0, intact, name="index"),
    "replicas": Sweep(replicas, FAULT_PERIOD + 0.5, heals, name="replicas", aimed=True),
    "reordered": Sweep(reordered_writes, 3.0, intact, name="reordered"),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "inputs": INPUT_SWEEP,
}
LISTING_SWEEPS = {"minimal": 50}
