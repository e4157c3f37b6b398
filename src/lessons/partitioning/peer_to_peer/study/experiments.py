"""Measurements of search cost, and of availability under churn."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection, Mapping, Sequence
from operator import methodcaller
from random import Random
from typing import Any

from lessons.node.validation import require
from lessons.partitioning.peer_to_peer import (
    NodeLookup,
    PeerOptions,
    id_of,
    nearest,
)
from lessons.partitioning.peer_to_peer.messages import FindValue
from lessons.partitioning.peer_to_peer.node_id import BITS
from lessons.partitioning.peer_to_peer.study.checks.common import STEADY, addresses
from lessons.partitioning.peer_to_peer.study.checks.invariants import perform
from lessons.partitioning.peer_to_peer.study.checks.naive import FloodingNode, Query
from lessons.partitioning.peer_to_peer.study.checks.scenarios import settled
from lessons.sim import Simulation
from lessons.trace.events import Sent

Graph = Mapping[str, Sequence[str]]


def random_graph(names: Sequence[str], seed: int = 1) -> Graph:
    """Return a 4-regular graph made of two random cycles through 5 or more peers."""
    require(len(names) >= 5, "the number of peers", len(names), "5 or more")
    rng = Random(seed)
    while True:
        graph: dict[str, list[str]] = {name: [] for name in names}
        for circle in (rng.sample(names, len(names)) for _ in range(2)):
            for index, name in enumerate(circle):
                graph[name] += [circle[index - 1], circle[(index + 1) % len(circle)]]
        if all(len(set(neighbours)) == 4 for neighbours in graph.values()):
            return graph


def flooded(
    graph: Graph, holder: str, limit: int, invariants: Sequence[Any] = ()
) -> Simulation:
    """Return a finished run in which the first peer of ``graph`` floods a query."""
    sim = Simulation(1, network=STEADY, invariants=invariants)
    for name, neighbours in graph.items():
        sim.add(name, FloodingNode, neighbours=neighbours, holder=holder)
    sim.at(0.0).ask(next(iter(graph)), "find", ["song", limit])
    sim.run()
    return sim


def cost(sim: Simulation, kind: type, origin: str) -> list[int]:
    """Count the messages of a type, and their receivers other than ``origin``."""
    receivers = [
        event.to for event in sim.trace.only(Sent) if isinstance(event.message, kind)
    ]
    return [len(receivers), len(set(receivers) - {origin})]


def searches(count: int, seed: int) -> list[list[object]]:
    """Compare flooding with lookups, as rows of method, requests, peers and success."""
    names = addresses(count, seed)
    initiator = names[0]
    holder = nearest(names, id_of("song"), 1)[0]
    rows: list[list[object]] = []
    for limit in (3, 5):
        sim = flooded(random_graph(names, seed), holder, limit)
        rows.append(
            [
                f"flood with TTL {limit}",
                *cost(sim, Query, initiator),
                sim.state[initiator].outcome == "found",
            ]
        )
    for key, method in (
        ("song", "Kademlia lookup"),
        ("tune", "Kademlia lookup of a missing key"),
    ):
        sim = settled(names, PeerOptions(k=8))
        perform(sim, holder, methodcaller("put", "song", "la"))
        value = perform(sim, initiator, methodcaller("get", key))
        rows.append([method, *cost(sim, FindValue, initiator), value is not None])
    return rows


class IdealNetwork:
    """A converged network that is too large to simulate message by message.

    Each bucket holds ``k`` random peers of its range, which are chosen on first use.
    """

    def __init__(self, names: Collection[str], k: int) -> None:
        self.names = sorted(names, key=id_of)
        self.k = k
        self.ids = [id_of(name) for name in self.names]
        self._tables: dict[str, list[str]] = {}

    def _subtree(self, id: int, height: int) -> range:
        first = id >> height << height
        return range(
            bisect_left(self.ids, first), bisect_left(self.ids, first + (1 << height))
        )

    def contacts(self, name: str) -> list[str]:
        """Return the addresses in a peer's routing table."""
        if name not in self._tables:
            id = id_of(name)
            height = BITS
            rng = Random(name)
            table = self._tables[name] = []
            while len(self._subtree(id, height)) > 1:
                height -= 1
                indices = self._subtree(id ^ (1 << height), height)
                table += [
                    self.names[index]
                    for index in rng.sample(indices, min(self.k, len(indices)))
                ]
        return self._tables[name]

    def lookup(
        self, name: str, target: int, failed: Collection[str] = ()
    ) -> NodeLookup:
        """Run a peer's lookup, in which the peers in ``failed`` do not answer."""
        lookup = NodeLookup(target, self.contacts(name), self.k, own=name)
        lookup.run(
            lambda asked: (
                None
                if asked in failed
                else nearest(self.contacts(asked), target, self.k)
            )
        )
        return lookup


def found_after(
    share: float, k: int, seed: int, count: int = 300, keys: int = 150
) -> float:
    """Return the fraction of keys found just after a ``share`` of the peers fail."""
    network = IdealNetwork(addresses(count, seed), k)
    rng = Random(seed)
    found = 0
    for _ in range(keys):
        initiator, *failed = rng.sample(network.names, 1 + round(share * count))
        target = rng.getrandbits(BITS)
        met = {initiator, *network.lookup(initiator, target, set(failed)).result}
        found += not met.isdisjoint(nearest(network.names, target, k))
    return found / keys
