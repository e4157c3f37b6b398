"""Scripted and randomised scenarios for the lock service and Redlock."""

from __future__ import annotations

from typing import Any

from lessons.agreement.locks import LockMachine, LockSession, RedlockInstance
from lessons.agreement.locks.study import minimal_scenarios
from lessons.agreement.locks.study.checks.invariants import LOCKING, NoStaleWrites
from lessons.agreement.locks.study.checks.workload import (
    STORAGE,
    ScriptedClient,
    ScriptedLockClient,
    ScriptedRedlockClient,
    SessionWorker,
    StorageService,
    Worker,
)
from lessons.agreement.locks.study.view import WatchedServer
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import Limits
from lessons.check import Changes, Succeeds, Sweep, variant
from lessons.node import Node
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Network,
    Simulation,
    script,
)

SERVERS = ("n1", "n2", "n3")
INSTANCES = ("c1", "c2", "c3", "c4", "c5")
CLIENTS = ("alice", "bob", "carol")
STEADY = Link(Constant(0.010))
NEMESIS = Nemesis(every=0.4, duration=0.4)
CLIENT_NEMESIS = Nemesis(
    ("crash", "pause", "partition", "clock_drift"), every=0.6, duration=0.8
)
TRIAL = 2.0  # Virtual seconds with faults.
RECOVERY_TIME = 40.0  # Virtual seconds for the clients to finish afterwards.


def node_classes(version: Any) -> tuple[type[Node], type[ScriptedClient]]:
    """Return the server and client classes that use the given design."""
    if issubclass(version, RedlockInstance):
        return version, ScriptedRedlockClient
    if issubclass(version, LockMachine):
        return variant(
            WatchedServer, version.__name__, state_machine=version
        ), ScriptedLockClient
    if issubclass(version, LockSession):
        return WatchedServer, variant(
            ScriptedLockClient, version.__name__, session_class=version
        )
    return WatchedServer, version


def scripted(
    version: Any = LockMachine, clients: tuple[str, ...] = CLIENTS, **options: float
) -> Simulation:
    """Build a deterministic run with one lock server, clients and storage.

    n1 leads from 0.1 s, and messages take 10 ms. ``version`` replaces the state
    machine, the session class or the client class.
    """
    server, client = node_classes(version)
    sim = Simulation(1, network=STEADY, invariants=LOCKING)
    sim.add(
        "n1",
        server,
        voters=("n1",),
        options=RaftConfig(election_timeout=(0.1, 0.1), heartbeat_interval=0.05),
    )
    sim.add(clients, client, servers=("n1",), **options)
    sim.add(STORAGE, StorageService)
    return sim


def redlock_scenario(
    instance: type[RedlockInstance] = RedlockInstance,
    storage: type[StorageService] = StorageService,
    instances: tuple[str, ...] = INSTANCES,
) -> Simulation:
    """Build a deterministic run with Redlock instances, Alice, Bob and storage."""
    sim = Simulation(1, network=STEADY, invariants=[NoStaleWrites])
    sim.add(instances, instance, max_ttl=2.0)
    sim.add(CLIENTS[:2], ScriptedRedlockClient, instances=instances)
    sim.add(STORAGE, storage)
    return sim


def pause(storage: type[StorageService] = StorageService) -> Simulation:
    """Build a run in which Alice pauses while she holds a single-instance lock."""
    sim = redlock_scenario(storage=storage, instances=("c1",))
    sim.apply(
        script(
            "0 alice acquire report 1.0; 0.2 pause alice; 0.3 alice write alice; 1.5 "
            "resume alice"
        )
    )
    sim.apply(script("1.05 bob acquire report 1.0; 1.1 bob write bob"))
    return sim


def trial(
    seed: int,
    times: int = 3,
    clients: tuple[str, ...] = CLIENTS,
    limits: Limits | None = None,
) -> Simulation:
    """Build a run with random faults in which each client locks ``times`` times.

    Clock rates range from 0.5 to 1.5, so two clocks differ by at most two thirds.
    """
    network = Link(LogNormal(0.003, 0.5), loss=0.02, duplicate=0.02)
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.001), invariants=LOCKING
    )
    chance = sim.world.rng_for("trial")
    options = RaftConfig(compact_after=chance.choice((20, 1000)))
    sim.add(SERVERS, WatchedServer, voters=SERVERS, options=options, limits=limits)
    sim.add(clients, Worker, servers=SERVERS, times=times, salt=seed, drift=0.7)
    sim.add(STORAGE, StorageService)
    sim.inject_random_faults(NEMESIS, TRIAL)
    sim.apply(CLIENT_NEMESIS.plan(chance, clients, 0.0, TRIAL))
    return sim


def all_served(sim: Simulation) -> str | None:
    """Check that all clients finish their work after the last fault."""
    while sim.now < TRIAL + RECOVERY_TIME and unfinished(sim):
        sim.run(sim.now + 1.0)
    return "; ".join(unfinished(sim)) or None


def unfinished(sim: Simulation) -> list[str]:
    """Describe the clients that have work left."""
    return [
        f"{node.name} has {node.left} reports left"
        for node in sim.state.watching("left")
        if node.left
    ]


def contention(seed: int, worker: type[Worker] = Worker) -> Simulation:
    """Clients that soon give up on a request share one server, and suffer faults."""
    # A write that is held up on its way to storage may outlive its lock.
    erratic = {(name, STORAGE): Link(LogNormal(0.1, 2.0)) for name in CLIENTS}
    network = Network(Link(LogNormal(0.01, 0.8)), erratic)
    sim = Simulation(seed, network=network, invariants=LOCKING)
    sim.add("n1", WatchedServer, voters=("n1",))
    sim.add(CLIENTS, worker, servers=("n1",), times=6, salt=seed, total_timeout=0.5)
    sim.add(STORAGE, StorageService)
    nemesis = Nemesis(("pause", "partition"), every=0.6, duration=0.8)
    sim.apply(nemesis.plan(sim.world.rng_for("faults"), CLIENTS, 0.3, 2 * TRIAL))
    return sim


SWEEPS = {
    "clients": Sweep(
        trial, TRIAL, all_served, operations=("clients",), name="clients", aimed=True
    ),
    "minimal": Sweep(
        minimal_scenarios.busy_lock,
        until=minimal_scenarios.BUSY_PERIOD + 3,
        final_checks=minimal_scenarios.LockIsHandedOver,
        aimed=True,
        work=Succeeds("write"),
        asynchronous=True,
    ),
    "minimal_steps": Sweep(
        minimal_scenarios.random_steps,
        0.5,
        minimal_scenarios.ReadsMatchWrites,
        work=Succeeds("acquire"),
    ),
    "contention": Sweep(
        contention,
        2 * TRIAL,
        all_served,
        name="contention",
        aimed=True,
        work=Changes("report"),
    ),
    "sessions": Sweep(
        contention,
        2 * TRIAL,
        all_served,
        parameters={"worker": SessionWorker},
        name="sessions",
        aimed=True,
        work=Changes("report"),
    ),
}
SWEEPS["minimal_syncs"] = Sweep(
    minimal_scenarios.random_steps,
    5.0,
    (minimal_scenarios.ReadsMatchWrites, minimal_scenarios.FencesSurviveRestart),
    work=Succeeds("acquire"),
).crashing_before_sync("lock", "storage")
LISTING_SWEEPS = {"minimal_steps": 130, "minimal": 30, "minimal_syncs": 8}
