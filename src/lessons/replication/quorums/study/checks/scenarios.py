"""Scripted scenarios and randomised sweeps.

In the four-node scenarios, the key "ticket" is replicated on n1, n2 and n3.
"""

from __future__ import annotations

from dataclasses import replace
from random import Random
from typing import Any

from lessons.check import Succeeds, Sweep, variant, with_mixin
from lessons.node import Node
from lessons.replication.quorums import AbdClient, AbdReplica, QuorumNode, QuorumOptions
from lessons.replication.quorums.study.checks.invariants import (
    FailedWritesInvisible,
    Linearizable,
    MonotonicReads,
    NoFalseSiblings,
    NoResurrection,
    QuorumsIntersect,
    ReadsLatestWrite,
    ReplicasEventuallyConverge,
)
from lessons.replication.quorums.study.checks.workload import (
    Operator,
    RandomAbdClient,
    RandomClient,
    ScriptedAbdClient,
    ScriptedClient,
)
from lessons.replication.quorums.study.minimal_scenarios import (
    QuorumSuffices,
    any_busy_register,
    rival_writes,
    unequal_quorums,
    unfinished_writes,
)
from lessons.sim import Constant, Link, LogNormal, Nemesis, Network, Simulation, Uniform

NODES = ("n1", "n2", "n3", "n4")
FAST_REPAIR = QuorumOptions(
    timeout=0.1, period=0.1, failure_timeout=0.35, anti_entropy_interval=0.5
)
SWEEP_OPTIONS = QuorumOptions(
    timeout=0.1, period=0.4, failure_timeout=0.9, anti_entropy_interval=0.5
)
#: Few heartbeats, which keeps diagrams readable.
FEW_HEARTBEATS = QuorumOptions(
    timeout=0.1, period=0.4, failure_timeout=0.45, anti_entropy_interval=60.0
)
#: No node is suspected, and only reads repair replicas.
READ_REPAIR_ONLY = QuorumOptions(
    timeout=0.1, period=60.0, failure_timeout=90.0, anti_entropy_interval=60.0
)
NodeClass = type[QuorumNode]


def four_nodes(
    node_class: NodeClass = QuorumNode,
    options: QuorumOptions = FAST_REPAIR,
    **settings: Any,
) -> Simulation:
    """Build four nodes and two clients. Alice writes "1 ticket" at 0.1 s."""
    sim = Simulation(
        1, network=Link(Constant(0.01)), title="Tickets on four nodes", **settings
    )
    sim.add(NODES, node_class, nodes=NODES, options=options)
    sim.add(
        ("alice", "bob"), ScriptedClient, servers=NODES, timeout=0.5, max_attempts=1
    )
    sim.at(0.1).ask("alice", "write", ["1 ticket"])
    return sim


def partitioned(node_class: NodeClass = QuorumNode) -> Simulation:
    """Alice writes on the side of n3 and n4, then Bob reads from n1 and n2."""
    sim = four_nodes(node_class, FEW_HEARTBEATS)
    sim.at(0.5).partition(["alice", "n3", "n4"], ["bob", "n1", "n2"])
    sim.at(1.0).ask("alice", "write", ["2 tickets", "ticket", "n3"])
    sim.at(1.1).ask("bob", "read", ["ticket", "n1"])
    return sim


def partial_write(
    node_class: NodeClass = QuorumNode, options: QuorumOptions = READ_REPAIR_ONLY
) -> Simulation:
    """Alice's write reaches only n1."""
    sim = four_nodes(node_class, options)
    sim.at(0.5).cut("n1", "n2")
    sim.at(0.5).cut("n1", "n3")
    sim.at(0.6).ask("alice", "write", ["2 tickets", "ticket", "n1"])
    return sim


def non_monotonic_reads(node_class: NodeClass = QuorumNode) -> Simulation:
    """After a partial write, Bob reads from n1 and n2, then Alice from n2 and n3.

    Bob's coordinator, n4, loses its link to n2 before it can repair that replica.
    """
    sim = partial_write(node_class)
    sim.at(0.8).cut("n4", "n3")
    sim.at(1.0).ask("bob", "read", ["ticket", "n4"])
    sim.at(1.025).cut("n4", "n2")
    sim.at(1.3).ask("alice", "read", ["ticket", "n3"])
    return sim


def timed_out_write(node_class: NodeClass = QuorumNode) -> Simulation:
    """Alice's write times out, but reaches all replicas after the network heals."""
    sim = partial_write(
        node_class,
        QuorumOptions(
            timeout=0.1, period=0.4, failure_timeout=90.0, anti_entropy_interval=60.0
        ),
    )
    sim.at(0.9).heal()
    sim.at(1.3).ask("bob", "read", ["ticket", "n2"])
    return sim


def alternating_writes(node_class: NodeClass = QuorumNode) -> Simulation:
    """Alice and Bob write alternately, each with the context of their last reply."""
    sim = four_nodes(node_class, READ_REPAIR_ONLY)
    sim.at(0.2).ask("bob", "read")
    for number, client_name in enumerate(("alice", "bob") * 3):
        value = f"{client_name[0].upper()}{number // 2 + 1}"  # A1, B1, A2, ...
        sim.at(0.5 + number / 10).ask(client_name, "write", [value, "ticket", "n1"])
    sim.at(1.2).ask("bob", "read")
    return sim


def with_replaceable_disk(node_class: NodeClass) -> NodeClass:
    """Return a subclass whose disk a scenario can erase."""

    def ask_replace_disk(node: QuorumNode) -> None:
        """Erase the disk."""
        for key in node.disk.keys():  # noqa: SIM118 (a disk is not iterable)
            node.disk.delete(key)
        node.disk.sync()

    return variant(node_class, ask_replace_disk=ask_replace_disk)


def replaced_disk(node_class: NodeClass = QuorumNode) -> Simulation:
    """n1 loses its disk, and then coordinates a write without a context."""
    sim = four_nodes(with_replaceable_disk(node_class), READ_REPAIR_ONLY)
    sim.add("carol", ScriptedClient, servers=("n1",), timeout=0.5, max_attempts=1)
    sim.at(0.5).ask("n1", "replace_disk")
    sim.at(0.5).restart("n1")
    sim.at(0.7).ask("carol", "write", ["3 tickets"])
    sim.at(1.0).ask("bob", "read", ["ticket", "n2"])
    return sim


def long_outage(node_class: NodeClass = QuorumNode) -> Simulation:
    """Alice deletes the ticket while n3 is isolated for over the grace period."""
    sim = four_nodes(
        node_class,
        QuorumOptions(
            timeout=0.1,
            period=0.1,
            failure_timeout=0.35,
            anti_entropy_interval=0.5,
            tombstone_grace=0.5,
        ),
    )
    sim.at(0.5).isolate("n3")
    sim.at(1.0).ask("alice", "write", [None, "ticket", "n1"])
    sim.at(2.5).heal()
    sim.at(4.0).ask("bob", "read", ["ticket", "n1"])
    return sim


NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm", "full_disk", "failed_sync"),
    every=0.5,
    duration=0.4,
)
KEYS = ("ticket", "cart", "seat")


def random_faults(
    seed: int,
    node_class: NodeClass = QuorumNode,
    options: QuorumOptions = SWEEP_OPTIONS,
    rounds: int = 8,
    fault_duration: float = 2.0,
) -> Simulation:
    """Three clients use five nodes, with faults for ``fault_duration`` seconds."""
    nodes = (*NODES, "n5")
    sim = Simulation(
        seed, network=Link(Uniform(0.001, 0.02), loss=0.02, duplicate=0.02)
    )
    sim.add(nodes, node_class, nodes=nodes, options=options)
    sim.add(
        ("alice", "bob", "carol"), RandomClient, servers=nodes, keys=KEYS, rounds=rounds
    )
    sim.inject_random_faults(NEMESIS, until=fault_duration)
    return sim


def abd_partial_write(node_class: type[AbdClient] = AbdClient) -> Simulation:
    """After a partial write, Bob reads from n1 and n2, then Carol from n2 and n3."""
    sim = Simulation(1, network=Link(Constant(0.01)), title="A register on three nodes")
    sim.add(NODES[:3], AbdReplica)
    kind: type[Node] = with_mixin(node_class, ScriptedAbdClient)
    sim.add(("alice", "bob", "carol"), kind, replicas=NODES[:3], timeout=0.1)
    sim.at(0.1).ask("alice", "write", ["1"])
    sim.at(0.5).ask("alice", "write", ["2"])
    sim.at(0.515).cut("alice", "n2")
    sim.at(0.515).cut("alice", "n3")
    sim.at(0.6).cut("bob", "n3")
    sim.at(0.7).ask("bob", "read")
    sim.at(0.8).cut("carol", "n1")
    sim.at(0.9).ask("carol", "read")
    return sim


def register(seed: int, node_class: type[AbdClient] = RandomAbdClient) -> Simulation:
    """Three clients use an ABD register on three replicas, with random faults."""
    sim = Simulation(
        seed, network=Link(Uniform(0.001, 0.02), loss=0.02, duplicate=0.02)
    )
    sim.add(NODES[:3], AbdReplica)
    sim.add(("alice", "bob", "carol"), node_class, replicas=NODES[:3], timeout=0.2)
    sim.inject_random_faults(NEMESIS, until=3.0)
    return sim


def decommission(node_class: NodeClass = QuorumNode) -> Simulation:
    """n3 misses a write and is then replaced by n4. No read triggers a repair."""
    sim = four_nodes(
        node_class,
        QuorumOptions(
            timeout=0.1, period=1.2, failure_timeout=90.0, anti_entropy_interval=60.0
        ),
    )
    sim.add(
        "operator", Operator, servers=("n1", "n2", "n4"), plans=(("n1", "n2", "n4"),)
    )
    sim.at(0.5).isolate("n3")
    sim.at(0.6).ask("alice", "write", ["2 tickets", "ticket", "n1"])
    sim.at(0.75).heal()
    return sim


def membership_change(seed: int, node_class: NodeClass = QuorumNode) -> Simulation:
    """n5 joins and n1 leaves, while three clients work and random faults occur."""
    nodes = (*NODES, "n5")
    sim = Simulation(
        seed, network=Link(Uniform(0.001, 0.02), loss=0.02, duplicate=0.02)
    )
    sim.add(nodes, node_class, nodes=NODES, options=SWEEP_OPTIONS)
    sim.add(
        ("alice", "bob", "carol"),
        RandomClient,
        servers=nodes,
        keys=(*KEYS, "row", "hall"),
        rounds=8,
    )
    sim.add("operator", Operator, servers=nodes[1:], plans=(nodes, nodes[1:]))
    sim.inject_random_faults(NEMESIS, until=2.0)
    return sim


STORE_INVARIANTS = (
    QuorumsIntersect,
    ReadsLatestWrite,
    MonotonicReads,
    NoResurrection,
    NoFalseSiblings,
    FailedWritesInvisible,
    ReplicasEventuallyConverge,
)


def hot_key(seed: int) -> Simulation:
    """Two clients read a key that a third keeps writing, over very uneven links."""
    nodes = NODES[:3]
    uneven = Link(LogNormal(0.003, 1.5), loss=0.4)
    links = {(a, b): uneven for a in nodes for b in nodes if a != b}
    sim = Simulation(seed, network=Network(Link(Constant(0.001)), links))
    sim.add(nodes, QuorumNode, nodes=nodes, options=READ_REPAIR_ONLY)
    clients = ("alice", "bob", "carol")
    sim.add(clients, ScriptedClient, servers=nodes, timeout=0.3, max_attempts=1)
    rng = sim.world.rng_for("requests")
    for number in range(1, 7):
        time = 0.15 * number
        sim.at(time).ask("alice", "write", [str(number), "ticket", rng.choice(nodes)])
        for reader in clients[1:] * 4:
            request = ["ticket", rng.choice(nodes)]
            sim.at(time + 0.1 * rng.random()).ask(reader, "read", request)
    nemesis = Nemesis(("partition", "one_way"), every=0.1, duration=0.1)
    sim.inject_random_faults(nemesis, until=1.0)
    return sim


def lost_disk(seed: int) -> Simulation:
    """Clients write without reading, and one node loses its disk in a quiet moment."""
    sim = four_nodes(with_replaceable_disk(QuorumNode), SWEEP_OPTIONS)
    rng = Random(seed)
    victim = rng.choice(NODES)
    for number in range(2, 10):
        client = rng.choice(("alice", "bob"))
        coordinator = rng.choice((victim, victim, rng.choice(NODES)))
        request = [str(number), rng.choice(KEYS), coordinator]
        sim.at(0.2 * number).ask(client, "write", request)
    time = 0.2 * rng.randrange(2, 10) - 0.01
    sim.at(time).ask(victim, "replace_disk")
    sim.at(time).restart(victim)
    for key in KEYS:
        sim.at(2.2).ask("bob", "read", [key, rng.choice(NODES)])
    return sim


def random_departure(seed: int) -> Simulation:
    """One node misses writes, and one leaves. No anti-entropy hides a bad handover."""
    rng = Random(seed)
    sim = four_nodes(options=replace(READ_REPAIR_ONLY, period=1.2))
    staying = tuple(sorted(rng.sample(NODES, 3)))
    sim.add("operator", Operator, servers=staying, plans=(staying,))
    away, *present = rng.sample(NODES, len(NODES))
    sim.at(0.3).isolate(away)
    for key in KEYS:
        sim.at(rng.uniform(0.3, 0.6)).ask(
            "bob", "write", [key, key, rng.choice(present)]
        )
    sim.at(0.75).heal()
    return sim


def long_partition(seed: int) -> Simulation:
    """Write and delete one key in a partition that outlasts the tombstones' grace."""
    rng = Random(seed)
    options = replace(SWEEP_OPTIONS, period=0.1, failure_timeout=0.35)
    sim = four_nodes(options=replace(options, tombstone_grace=0.5))
    sim.at(0.3).partition(["alice", *rng.sample(NODES, rng.randint(2, 3))])
    sim.at(2.0).heal()
    for number in range(2, 5):
        value = rng.choice((str(number), None))
        request = [value, "ticket", rng.choice(NODES)]
        sim.at(rng.uniform(0.3, 1.5)).ask("alice", "write", request)
    for time in (rng.uniform(1.0, 2.0), 3.0):
        sim.at(time).ask("bob", "read", ["ticket", rng.choice(NODES)])
    return sim


#: The sweeps that ``lessons sweep replication/quorums`` runs.
SWEEPS = {
    "minimal": Sweep(
        any_busy_register, 10.0, Linearizable, aimed=True, asynchronous=True
    ),
    "minimal_unequal": Sweep(
        unequal_quorums, 7.0, Linearizable, work=Succeeds("write")
    ),
    "minimal_unfinished": Sweep(unfinished_writes, 5.0, QuorumSuffices),
    "minimal_rivals": Sweep(rival_writes, 4.0, work=Succeeds("write")),
    "store": Sweep(
        random_faults,
        until=6.0,
        final_checks=STORE_INVARIANTS,
        aimed=True,
        work=Succeeds("put"),
    ),
    "register": Sweep(register, until=6.0, final_checks=(Linearizable,), aimed=True),
    "membership": Sweep(
        membership_change,
        until=6.0,
        final_checks=STORE_INVARIANTS,
        aimed=True,
        work=Succeeds("put"),
    ),
    "hot_key": Sweep(
        hot_key,
        2.5,
        (ReadsLatestWrite, MonotonicReads),
        aimed=True,
        work=Succeeds("put"),
    ),
    "lost_disk": Sweep(lost_disk, 2.5, ReadsLatestWrite, work=Succeeds("put")),
    "departure": Sweep(
        random_departure, 6.0, ReplicasEventuallyConverge, work=Succeeds("put")
    ),
    "partition": Sweep(long_partition, 3.5, STORE_INVARIANTS, work=Succeeds("put")),
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal_unequal"].crashing_before_sync("*")
#: The sweeps that test an edit of the listing, and how many seeds each gets.
LISTING_SWEEPS = {
    "minimal_unfinished": 15,
    "minimal": 10,
    "minimal_unequal": 50,
    "minimal_rivals": 25,
    "minimal_syncs": 6,
}
