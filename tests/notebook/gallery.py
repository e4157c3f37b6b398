"""Objects of every kind that can be drawn, in any size."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any
from xml.etree import ElementTree

from lessons.agreement.raft import Raft, RaftConfig
from lessons.agreement.raft.log import Entry, EntryType, Log
from lessons.agreement.raft.study.checks.workload import CommandWriter
from lessons.agreement.replicated_kv import KVClient
from lessons.foundations.merkle_trees import KeyTree, MerkleTree
from lessons.minimal import crdts, hash_ring, merkle_trees, raft, sketches
from lessons.minimal.storage_engine import LsmTree
from lessons.node import Client
from lessons.partitioning.hash_ring import HashRing
from lessons.replication import crdts as full
from lessons.replication.sketches import BloomFilter
from lessons.sim import Simulation
from lessons.simulated import simulate
from lessons.viz.draw import Figure
from lessons.viz.draw.render import NARROW, WIDE, lay_out
from lessons.viz.draw.sheet import Primitive

SERVERS = ("n1", "n2", "n3")


def words(count: int) -> list[str]:
    return ["milk", "eggs", "tea", *(f"item {n}" for n in range(3, count))][:count]


def names(count: int) -> list[str]:
    return [f"n{number + 1}" for number in range(min(count, 100))]


def filled(subject: Any, count: int, add: Callable[[Any, str], object]) -> Any:
    for word in words(count):
        add(subject, word)
    return subject


def ring(nodes: Any, vnodes: int = 4) -> hash_ring.Ring:
    result = hash_ring.Ring()
    for node in nodes:
        result.add_node(node, vnodes)
    return result


def or_set(count: int, replica: str = "alice") -> crdts.ORSet:
    entries = [crdts.Entry(w, replica, n) for n, w in enumerate(words(count), 1)]
    return crdts.ORSet(frozenset(entries), {replica: count} if count else {})


def started(nodes: Any, kind: type, until: float = 0, **settings: Any) -> Simulation:
    sim = Simulation(seed=1)
    sim.add(nodes, kind, **settings)
    sim.run(until)
    return sim


def long_logs(count: int) -> Simulation:
    sim = started(names(max(1, count)), raft.RaftServer)
    entries = [raft.Entry(1, word) for word in words(count)]
    for number, name in enumerate(sim.kinds):
        sim.node(name).log += entries[: count // (number + 1)]
    return sim


def two_leaders() -> Simulation:
    """Cut off the leader, n2, and give it an entry that it cannot commit."""
    sim = started(SERVERS, raft.RaftServer, 1)
    sim.add("alice", Client)
    sim.faults.partition(["n2", "alice"], ["n1", "n3"])
    sim.node("alice").send("n2", raft.Propose("x=1"))
    sim.run(until=2)
    return sim


def compacted() -> Simulation:
    sim = started(SERVERS, Raft, voters=SERVERS, options=RaftConfig(compact_after=8))
    sim.add("alice", CommandWriter, servers=SERVERS, commands=tuple(words(18)))
    sim.at(0.4).pause("n3")
    sim.run(until=4)
    return sim


def readme_cluster() -> Any:
    cluster = simulate("replicated_kv", KVClient)
    cluster.run(cluster.node.put("colour", "blue"))
    cluster.crash("leader")
    cluster.run(cluster.node.get("colour"))
    return cluster


def lsm_tree(count: int) -> LsmTree:
    disk = started("alice", Client).node("alice").disk
    tree = LsmTree(disk, memtable_size=max(2, count // 8), max_tables=10)
    filled(tree, count, lambda tree, key: tree.write({key: "1"}, sync=False))
    tree.write(dict.fromkeys(words(count)[:1]))
    return tree


def replicas(count: int) -> Simulation:
    return started(names(count), crdts.Replica, initial=or_set(min(count, 20)))


#: Each function takes the number of entries. There are at most 100 nodes.
SIZED: dict[str, Callable[[int], Any]] = {
    "ring": lambda n: ring(names(n), max(4, n // 100)),
    "full ring": lambda n: HashRing([f"cache-{x}.example.org" for x in names(n or 1)]),
    "counter": lambda n: crdts.PNCounter(crdts.GCounter(dict.fromkeys(names(n), 2))),
    "register": lambda n: crdts.LWWRegister().write("alice", "W" * n),
    "set": or_set,
    "tombstones": lambda n: crdts.TombstoneSet(or_set(n).entries).remove("tea"),
    "full set": lambda n: filled(full.ORSet(), n, lambda s, w: s.add("bob", w)),
    "timed set": lambda n: filled(
        full.LWWElementSet(), n, lambda s, w: s.add("bob", w, 7)
    ),
    "logs": long_logs,
    "server": lambda n: long_logs(n).node("n1"),
    "log": lambda n: Log([Entry(2, EntryType.COMMAND, w) for w in words(n)], n, 1),
    "buckets": lambda n: filled(
        merkle_trees.BucketTree(n.bit_length()), n, lambda t, w: t.put(w, "1")
    ),
    "key tree": lambda n: KeyTree(versions=dict.fromkeys(words(n), "1")),
    "merkle tree": lambda n: MerkleTree(map(str.encode, words(n))),
    "bloom": lambda n: filled(sketches.BloomFilter(8 * n, 3), n, lambda b, w: b.add(w)),
    "full bloom": lambda n: filled(BloomFilter(n or 1), n, BloomFilter.add),
    "lsm tree": lsm_tree,
    "simulation": replicas,
    "node": lambda n: replicas(n or 1).node("n1"),
}


def marks(figure: Figure, narrow: bool = False) -> list[Primitive]:
    """Return the rectangles, paths and texts of a figure."""
    (layout,) = lay_out(figure._frames, narrow)
    return list(layout.primitives.values())


def labels(figure: Figure, narrow: bool = False) -> list[str]:
    return [mark[5] for mark in marks(figure, narrow) if mark[0] == "t"]


def struck(figure: Figure) -> list[str]:
    """Return the texts that are struck out, except for the sample in a legend."""
    return [m[5] for m in marks(figure) if "struck" in m[2] and m[5] != "x"]


def assert_fits(figure: Figure) -> None:
    """Check that a figure is valid SVG, and fills about one screen at most."""
    for narrow, width, height in [(False, WIDE, 768), (True, NARROW, 1000)]:
        (layout,) = lay_out(figure._frames, narrow)
        assert layout.extent.width <= width + 12 and layout.extent.height <= height
    ElementTree.fromstring(figure.svg())
    assert len(figure.alt) < 3000
    assert not re.search(r" at 0x", figure.alt + figure.svg())
