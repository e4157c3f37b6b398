"""Scenarios and sweeps: a packing list on a phone, a laptop and a tablet."""

from __future__ import annotations

from random import Random
from typing import Any

from lessons.check import Delivers, Succeeds, Sweep
from lessons.node import Node
from lessons.replication.data_sync import (
    Device,
    SyncLimits,
    SyncPlan,
    SyncStore,
    last_writer_wins,
)
from lessons.replication.data_sync.study import minimal_checks
from lessons.replication.data_sync.study.checks.invariants import (
    CheckpointIsSafe,
    Convergence,
    NoLostEdits,
    NoResurrection,
    NoSpuriousVersions,
    Quiescence,
)
from lessons.replication.data_sync.study.checks.workload import (
    Editors,
    UserDevice,
    user_device,
)
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform

DEVICES = ("laptop", "phone", "tablet")
MANUAL = SyncPlan()
OFTEN = SyncPlan(pull=0.5)
LAST = {"": last_writer_wins}
Version = type[Device] | type[SyncStore]


def household(
    version: Version = Device, plan: SyncPlan = MANUAL, seed: int = 1, **options: Any
) -> Simulation:
    """Three devices that synchronise on request or according to ``plan``."""
    sim = Simulation(
        seed, network=Link(Constant(0.02)), title="A packing list on three devices"
    )
    kind: type[Node] = user_device(version)
    sim.add(DEVICES, kind, plan=plan, bits=1, **options)
    return sim


def old_beats_new(version: Version = Device) -> Simulation:
    """The tablet edits a value, and then the others synchronise the old one."""
    sim = household(version, resolvers=LAST)
    sim.at(0.1).ask("phone", "write", ["tent", "2 persons"])
    sim.at(0.2).ask("laptop", "pull", ["phone"])
    sim.at(0.4).ask("tablet", "pull", ["phone"])
    sim.at(1.0).ask("tablet", "write", ["tent", "4 persons"])
    sim.at(1.5).ask("phone", "pull", ["laptop"])
    sim.at(2.0).ask("phone", "pull", ["tablet"])
    sim.at(2.3).ask("tablet", "pull", ["phone"])
    sim.at(2.6).ask("laptop", "pull", ["phone"])
    return sim


def delete_while_offline(
    version: Version = Device, grace: float = 3600.0
) -> Simulation:
    """The phone deletes a key while the tablet is offline."""
    sim = household(version, grace=grace)
    sim.at(0.1).ask("laptop", "write", ["milk", "2 bottles"])
    sim.at(0.2).ask("phone", "pull", ["laptop"])
    sim.at(0.4).ask("tablet", "pull", ["laptop"])
    sim.at(0.7).ask("phone", "delete", ["milk"])
    sim.at(0.8).ask("laptop", "pull", ["phone"])
    sim.at(2.5).ask("phone", "pull", ["tablet"])
    sim.at(2.8).ask("tablet", "pull", ["phone"])
    sim.at(3.1).ask("laptop", "pull", ["phone"])
    return sim


def away_for_long(version: Version = Device) -> Simulation:
    """Like ``delete_while_offline``, with tombstones collected after a second."""
    return delete_while_offline(version, grace=1.0)


def corrected(version: Version = Device) -> Simulation:
    """The phone overwrites the laptop's value, and then all synchronise."""
    sim = household(version)
    sim.at(0.1).ask("laptop", "write", ["tent", "2 persons"])
    sim.at(0.3).ask("phone", "pull", ["laptop"])
    sim.at(0.6).ask("phone", "write", ["tent", "4 persons"])
    sim.at(0.9).ask("laptop", "pull", ["phone"])
    sim.at(1.2).ask("tablet", "pull", ["phone"])
    return sim


def restored(version: Version = Device) -> Simulation:
    """The laptop rewrites a deleted key, and is then restored from a backup."""
    sim = household(version)
    sim.at(0.1).ask("laptop", "write", ["milk", "1 bottle"])
    sim.at(0.3).ask("phone", "pull", ["laptop"])
    sim.at(0.6).ask("phone", "delete", ["milk"])
    sim.at(0.9).ask("laptop", "pull", ["phone"])
    sim.at(1.2).ask("laptop", "write", ["milk", "2 bottles"])
    sim.at(1.4).ask("laptop", "backup")
    sim.at(1.5).ask("laptop", "restore")
    sim.at(1.8).ask("laptop", "pull", ["phone"])
    sim.at(2.2).ask("phone", "pull", ["laptop"])
    sim.at(2.6).ask("tablet", "pull", ["phone"])
    return sim


def crash_during_sync(version: Version = Device) -> Simulation:
    """The phone crashes between listing a change and fetching it."""
    sim = household(version)
    sim.at(0.8).ask("laptop", "write", ["rope", "30 m"])
    sim.at(1.0).ask("phone", "pull", ["laptop"])
    sim.at(1.05).crash("phone")
    sim.at(1.2).restart("phone")
    sim.at(1.5).ask("phone", "pull", ["laptop"])
    return sim


def concurrent_writes(version: Version = Device) -> Simulation:
    """Two devices write concurrently, and all poll twice a second."""
    sim = household(version, OFTEN, resolvers=LAST)
    sim.at(0.1).ask("phone", "write", ["tent", "2 persons"])
    sim.at(0.1).ask("laptop", "write", ["tent", "4 persons"])
    return sim


NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm"), every=0.4, duration=0.4
)
KEYS = tuple("abcabcab")


def random_faults(
    seed: int, version: type[Device] = Device, keys: tuple[str, ...] = KEYS
) -> Simulation:
    """Two users edit three devices with short grace periods, under random faults."""
    sim = Simulation(
        seed, network=Link(Uniform(0.001, 0.02), loss=0.05, duplicate=0.05)
    )
    sim.add(
        DEVICES,
        version,
        plan=SyncPlan(pull=0.7, push=2, retry_interval=0.5),
        grace=1.0,
        timeout=0.1,
    )
    sim.add(("alice", "bob"), Editors, devices=DEVICES, keys=keys)
    sim.inject_random_faults(NEMESIS, until=3.0)
    return sim


class Unwatched(UserDevice):
    """Watches only its edits, because watching the store slows down sweeps."""

    watched = ("status", "edits")


def crowded(seed: int) -> Simulation:
    """Devices with low limits are edited faster than they synchronise."""
    sim = Simulation(
        seed, network=Link(Uniform(0.001, 0.02), loss=0.05, duplicate=0.05)
    )
    limits = SyncLimits(conflicts=2, versions=3, unsent=3)
    rng = Random(f"crowded/{seed}")
    sim.add(
        DEVICES, Unwatched, plan=SyncPlan(pull=1.1), timeout=0.1, bits=1, limits=limits
    )
    for number in range(1, 15):
        sim.at(number / 8).ask(
            rng.choice(DEVICES), "write", [rng.choice("abcd"), str(number)]
        )
    sim.inject_random_faults(
        Nemesis(("partition", "one_way", "storm"), every=0.4, duration=0.4), until=1.5
    )
    return sim


def converges_soon(sim: Simulation) -> list[str]:
    """Run until ``Convergence`` holds, or until second 10."""
    while (
        (differences := list(Convergence(sim))) and sim.now < 10.0 and not sim.violation
    ):
        sim.run(until=sim.now + 1.1)
    return differences


ALL = (
    NoLostEdits,
    NoResurrection,
    NoSpuriousVersions,
    CheckpointIsSafe,
    Convergence,
    Quiescence,
)


def resolved_conflicts(seed: int) -> Simulation:
    """Devices write one key at random times, and resolve conflicts automatically."""
    sim = household(Device, OFTEN, resolvers=LAST)
    rng = Random(seed)
    for number in range(4):
        request = ["tent", f"{number} persons"]
        sim.at(rng.uniform(0.1, 1.0)).ask(rng.choice(DEVICES), "write", request)
    return sim


#: What ``lessons sweep replication/data_sync`` runs.
SWEEPS = {
    "devices": Sweep(
        random_faults,
        until=8.0,
        final_checks=ALL,
        operations=("keys",),
        aimed=True,
        work=Succeeds("edit"),
    ),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "minimal_backlog": minimal_checks.BACKLOG_SWEEP,
    "limits": Sweep(
        crowded,
        until=2.5,
        final_checks=(
            converges_soon,
            NoLostEdits,
            NoSpuriousVersions,
            CheckpointIsSafe,
        ),
        aimed=True,
    ),
    "resolvers": Sweep(
        resolved_conflicts, 4.0, (Convergence, Quiescence), work=Delivers("VersionList")
    ),
}
LISTING_SWEEPS = {"minimal": 80, "minimal_backlog": 4}
