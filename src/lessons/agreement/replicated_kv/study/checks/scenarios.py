"""Simulated clusters with workloads and faults, and the chapter's sweeps."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from math import inf
from random import Random
from typing import Any

from lessons.agreement.raft import RaftConfig
from lessons.agreement.raft.study.checks.scenarios import (
    DISK,
    NETWORK,
    random_corruption,
    random_faults,
    random_network,
    random_options,
    spare_servers,
)
from lessons.agreement.raft.study.checks.workload import Administrator
from lessons.agreement.replicated_kv.server import KVServer
from lessons.agreement.replicated_kv.study import minimal_scenarios
from lessons.agreement.replicated_kv.study.checks.audit import audited
from lessons.agreement.replicated_kv.study.checks.invariants import STORE, Linearizable
from lessons.agreement.replicated_kv.study.checks.workload import (
    LeaseHolder,
    PipeliningClient,
    RandomClient,
    RegisterClient,
    Watcher,
)
from lessons.agreement.replicated_kv.validation import Limits
from lessons.check import Sweep
from lessons.sim import DiskModel, Link, Nemesis, Network, Simulation

NEMESIS = Nemesis(every=0.3, duration=0.4)
FAULT_PERIOD = 1.5  # Seconds of faults, after which everything is repaired.
RECOVERY_TIMEOUT = 10.0  # Seconds in which all clients must then finish.
USERS = {
    "alice": RandomClient,
    "bob": RandomClient,
    "carol": PipeliningClient,
    "dave": LeaseHolder,
}
STEPS = tuple(f"{user}{number}" for user in USERS for number in range(7))


def kv_run(
    seed: int,
    size: int = 3,
    kind: type[KVServer] = KVServer,
    *,
    steps: int = 10,
    options: RaftConfig | None = None,
    limits: Limits | None = None,
    network: Link = NETWORK,
    nemesis: Nemesis | None = None,
    until: float = 4.0,
) -> Simulation:
    """Build a cluster with two random clients (Alice and Bob) and a watcher (Eve).

    Each client performs ``steps`` operations. The ``nemesis`` injects faults until the
    virtual time ``until``.
    """
    names = tuple(f"n{number}" for number in range(1, size + 1))
    sim = Simulation(seed, network=network, disk=DISK, invariants=STORE)
    sim.add(
        names,
        audited(kind),
        voters=names,
        options=options or RaftConfig(),
        limits=limits or Limits(),
    )
    for user in ("alice", "bob"):
        work = tuple(f"{user[0]}{number}" for number in range(1, steps + 1))
        sim.add(user, RandomClient, servers=names, steps=work, salt=seed)
    sim.add("eve", Watcher, servers=names)
    if nemesis is not None:
        sim.inject_random_faults(nemesis, until)
    return sim


# Random scenarios: the seed determines the settings and the faults.


def random_scenario(
    seed: int,
    size: int = 3,
    kind: type[KVServer] = KVServer,
    users: tuple[str, ...] = (*USERS, "eve", "frank"),
    steps: tuple[str, ...] = STEPS,
    min_voters: int = 1,
    max_idle: float = inf,
) -> Simulation:
    """Build a cluster with random settings, faults and membership changes.

    ``users`` selects the clients. Those in ``USERS`` perform the ``steps`` that start
    with their names, Eve watches all keys, and Frank changes members and leaders,
    keeping at least ``min_voters`` voters. Sessions expire after at most ``max_idle``
    seconds.
    """
    rng = Random(f"{seed}/{size}")
    changes = rng.random() < 0.5  # Membership changes.
    steady = rng.random() < 0.5
    narrow = rng.random() < 0.2  # Low-bandwidth links.
    names = tuple(f"n{number}" for number in range(1, size + 1))
    spares = spare_servers(rng, size) if changes else ()
    network = random_network(rng, names + spares, narrow)
    options = replace(
        random_options(rng, changes, steady, narrow), chunk_size=rng.choice((200, 4096))
    )
    servers = {"options": options, "limits": random_limits(rng, max_idle)}
    sync = 0.001 if narrow else rng.choice((0.001, 0.02))
    disk = DiskModel(sync=sync, keep=0.5, tear=0.25)
    sim = Simulation(
        f"{seed}/{size}", network=Network(network.default), disk=disk, invariants=STORE
    )
    sim.add(names, audited(kind), voters=names, **servers)
    sim.add(spares, audited(kind), **servers)
    client_options = {
        "total_timeout": rng.choice((1.0, 100.0)),
        "pause": rng.choice((0.02, 0.1)),
        "salt": seed,
    }
    _add_clients(sim, names + spares, users, steps, client_options)
    if "frank" in users:
        rules = {"changes": changes, "end": FAULT_PERIOD, "min_voters": min_voters}
        sim.add("frank", Administrator, servers=names + spares, voters=names, **rules)
    for action in random_faults(rng, names + spares, steady, client="alice"):
        if "alice" in users or action.args.get("node") != "alice":
            sim.apply([action])
    sim.apply(random_corruption(rng, names))
    return sim


def hot_key(seed: int, kind: type[KVServer] = KVServer) -> Simulation:
    """Clients share one key, while a server with a drifting clock loses its peers."""
    rng = Random(seed)
    names = ("n1", "n2", "n3")
    sim = Simulation(seed, network=NETWORK, disk=DISK, invariants=STORE)
    options = random_options(rng, changes=False, steady=False, narrow=False)
    options = replace(options, compact_after=1000, max_clock_drift=0.85)
    sim.add(names, audited(kind), voters=names, options=options)
    for user in ("alice", "bob", "carol"):
        steps = tuple(f"{user}{number}" for number in range(14))
        sim.add(
            user,
            RegisterClient,
            servers=names,
            steps=steps,
            salt=seed,
            pause=0.12,
            timeout=0.04,
        )
    alone, *others = rng.sample(names, len(names))
    start = rng.uniform(0.4, 0.7)
    sim.at(start).bridge("alice", [alone], others)
    sim.at(start).drift_clock(alone, rng.choice((0.15, 0.3, 1.0, 2.0)))
    sim.at(FAULT_PERIOD).drift_clock(alone, 1.0)
    sim.at(FAULT_PERIOD).heal()
    return sim


def _add_clients(
    sim: Simulation,
    servers: tuple[str, ...],
    users: tuple[str, ...],
    steps: tuple[str, ...],
    client_options: dict[str, Any],
) -> None:
    """Add the clients that read, write and watch."""
    for user, client_class in USERS.items():
        if user in users:
            work = tuple(step for step in steps if step.startswith(user))
            sim.add(user, client_class, servers=servers, steps=work, **client_options)
    if "eve" in users:
        sim.add("eve", Watcher, servers=servers)


def random_limits(rng: Random, max_idle: float = inf) -> Limits:
    """Choose limits that sometimes expire sessions and compact watches."""
    return replace(
        Limits(),
        events=rng.choice((3, 1000)),
        sessions=rng.choice((5, 1000)),
        in_flight=rng.choice((3, 64)),
        idle=min(rng.choice((1.0, 60.0)), max_idle),
    )


def AllOperationsComplete(sim: Simulation) -> Iterator[str]:
    """Every client finishes its operations soon after the faults are repaired."""
    until = sim.now + RECOVERY_TIMEOUT
    while sim.violation is None and sim.now < until and any(unfinished(sim)):
        sim.run(sim.now + 0.25)
    return unfinished(sim)


def unfinished(sim: Simulation) -> Iterator[str]:
    """Describe the clients that have not finished."""
    for user in USERS:
        node = sim.node(user) if user in sim.state else None
        if isinstance(node, RandomClient) and node.done < len(node.steps):
            yield f"{user} has finished {node.done} of {len(node.steps)} steps"


#: What ``lessons sweep agreement/replicated_kv`` runs.
SWEEPS = {
    name: Sweep(
        random_scenario,
        until=FAULT_PERIOD + 0.25,
        final_checks=(AllOperationsComplete, Linearizable),
        parameters={"size": size},
        operations=("users", "steps"),
        aimed=True,
    )
    for name, size in {"three": 3, "five": 5}.items()
} | {
    "minimal": minimal_scenarios.MINIMAL_SWEEP,
    "minimal_sessions": minimal_scenarios.SESSIONS_SWEEP,
    "minimal_leaders": minimal_scenarios.LEADERS_SWEEP,
    "minimal_inputs": minimal_scenarios.COMMANDS_SWEEP,
    "hot_key": Sweep(hot_key, FAULT_PERIOD, (AllOperationsComplete, Linearizable)),
}
LISTING_SWEEPS = {
    "minimal": 35,
    "minimal_leaders": 15,
    "minimal_sessions": 30,
    "minimal_inputs": 10,
}
