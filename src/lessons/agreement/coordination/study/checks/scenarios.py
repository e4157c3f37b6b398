"""Scripted and randomised scenarios for the coordination service."""

from __future__ import annotations

from dataclasses import replace
from random import Random
from typing import Any

from lessons.agreement.coordination.server import TreeServer
from lessons.agreement.coordination.study import minimal_checks, minimal_scenarios
from lessons.agreement.coordination.study.checks.barriers import (
    passed_together,
    workers,
)
from lessons.agreement.coordination.study.checks.invariants import (
    TREE,
    Audited,
    SessionsSurviveFailover,
)
from lessons.agreement.coordination.study.checks.workload import TreeUser, TreeWorker
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import Limits
from lessons.check import Changes, Sweep, with_mixin
from lessons.sim import Constant, DiskModel, Link, LogNormal, Nemesis, Simulation

SERVERS = ("n1", "n2", "n3")
USERS = ("publisher", "alice", "bob")
TIMEOUTS = (0.11, 0.5, 0.9)  # seconds: so n1 leads first, then n2
NETWORK = Link(LogNormal(0.003, 0.5), loss=0.02, duplicate=0.02)
DISK = DiskModel(sync=0.001)
NEMESIS = Nemesis(every=0.4, duration=0.4)
TRIAL = 2.0  # Virtual seconds with faults.
RECOVERY_TIME = 40.0  # Virtual seconds for the clients to finish afterwards.


def scripted(
    server: type[TreeServer] = TreeServer,
    user: type[TreeUser] = TreeUser,
    users: tuple[str, ...] = USERS,
    names: tuple[str, ...] = SERVERS,
    compact_after: int = 1000,
    **how: Any,
) -> Simulation:
    """Build a deterministic run in which n1 leads and messages take 10 ms.

    Clients read from the second server unless ``home`` is given.
    """
    sim = Simulation(1, network=Link(Constant(0.010)), invariants=TREE)
    steady = RaftConfig(
        heartbeat_interval=0.1,
        pre_vote=False,
        check_quorum=False,
        compact_after=compact_after,
    )
    for name, timeout in zip(names, TIMEOUTS, strict=False):
        options = replace(steady, election_timeout=(timeout, timeout))
        sim.add(name, with_mixin(server, Audited), voters=names, options=options)
    sim.add(users, user, **{"servers": names, "home": names[:2][-1]} | how)
    return sim


def trial(
    seed: int,
    times: int = 1,
    users: tuple[str, ...] = USERS,
    limits: Limits | None = None,
) -> Simulation:
    """Build a run with random faults, one publisher, and readers that campaign."""
    rng = Random(f"tree/{seed}")
    sim = Simulation(seed, network=NETWORK, disk=DISK, invariants=TREE)
    options = RaftConfig(compact_after=rng.choice((20, 1000)))
    sim.add(
        SERVERS,
        with_mixin(TreeServer, Audited),
        voters=SERVERS,
        options=options,
        limits=limits,
    )
    for user in users:
        sim.add(
            user,
            TreeWorker,
            servers=SERVERS,
            times=times,
            publisher=user == "publisher",
            salt=seed,
        )
    sim.inject_random_faults(NEMESIS, TRIAL)
    for user in users:
        begin = TRIAL * rng.random()
        sim.at(begin).isolate(user)
        sim.at(begin + 1.5 * rng.random()).heal()
    return sim


def all_done(sim: Simulation) -> str | None:
    """Check that all clients finish their work after the last fault."""
    while sim.violation is None and sim.now < TRIAL + RECOVERY_TIME and unfinished(sim):
        sim.run(sim.now + 1.0)
    return "; ".join(unfinished(sim)) or None


def unfinished(sim: Simulation) -> list[str]:
    """Describe the clients that have work left."""
    return [
        f"{user.name} has {user.left} things left"
        for user in sim.state.watching("left")
        if user.left
    ]


def long_sessions(seed: int) -> Simulation:
    """Clients keep their sessions while servers, which compact often, restart."""
    rng = Random(seed)
    sim = Simulation(seed, network=Link(LogNormal(0.003, 0.5)), invariants=TREE)
    options = RaftConfig(compact_after=rng.randint(2, 8))
    sim.add(SERVERS, with_mixin(TreeServer, Audited), voters=SERVERS, options=options)
    sim.add(USERS, TreeUser, servers=SERVERS)
    for user in USERS:
        time = rng.uniform(0.5, 1.5)
        sim.at(time).ask(user, "open", [3.0])
        sim.at(time + 0.1).ask(user, "join")
    # One failover is much shorter than a session's timeout, but several may not be.
    for start in (1.0, 4.0):
        sim.at(start + rng.random()).restart(rng.choice(SERVERS))
    return sim


SWEEPS = {
    "users": Sweep(trial, TRIAL, all_done, name="users", aimed=True),
    "barrier": Sweep(workers, 1.0, passed_together, name="barrier"),
    "minimal": minimal_scenarios.MINIMAL_SWEEP,
    "sessions": Sweep(
        long_sessions,
        6.5,
        SessionsSurviveFailover,
        name="sessions",
        work=Changes("wrote"),
    ),
    "minimal_election": minimal_scenarios.ELECTION_SWEEP,
    "minimal_browsing": minimal_checks.BROWSING_SWEEP,
    "minimal_updates": minimal_checks.UPDATE_SWEEP,
    "minimal_tree": minimal_checks.TREE_SWEEP,
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal_browsing"].crashing_before_sync("n1")
LISTING_SWEEPS = {
    "minimal": 15,
    "minimal_election": 25,
    "minimal_browsing": 20,
    "minimal_updates": 5,
    "minimal_tree": 60,
    "minimal_syncs": 3,
}
