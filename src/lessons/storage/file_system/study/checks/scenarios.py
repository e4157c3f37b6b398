"""Simulations of the file system: scripted ones, and sweeps with random faults."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from math import inf
from random import Random
from typing import Any, cast

from lessons.check import Sweep, with_mixin
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Network,
    Simulation,
)
from lessons.storage.file_system.chunkserver import ChunkServer
from lessons.storage.file_system.client import FileClient
from lessons.storage.file_system.master import Master
from lessons.storage.file_system.study import minimal_checks, minimal_scenarios
from lessons.storage.file_system.study.checks import naive
from lessons.storage.file_system.study.checks.common import (
    FAULT_DURATION,
    ClientsFinish,
)
from lessons.storage.file_system.study.checks.invariants import (
    INVARIANTS,
    AuditedChunkServer,
    AuditedMaster,
    DisplayedChunkServer,
    ReplicationIsRestored,
)
from lessons.storage.file_system.study.checks.random_inputs import INPUT_SWEEP
from lessons.storage.file_system.study.checks.workload import (
    DeletingClient,
    FileUser,
    ModelCheckingClient,
)
from lessons.trace import Changed

RACKS = {"c1": "east", "c2": "west", "c3": "north"}
FIVE_SERVERS = RACKS | {"c4": "east", "c5": "west"}
MASTERS = ("m1", "m2", "m3")
CLIENTS = ("alice", "bob")
NETWORK = Link(LogNormal(0.002, 0.5), loss=0.01, duplicate=0.02)
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "bridge", "storm", "slow_disk"),
    every=0.6,
    duration=0.5,
)


def scripted(
    files: type[FileClient] = FileClient,
    disks: type[ChunkServer] = ChunkServer,
    master: type[Master] = Master,
    racks: Mapping[str, str] = RACKS,
    users: tuple[str, ...] = CLIENTS,
    seed: int = 1,
    **options: Any,
) -> Simulation:
    """Build a deterministic cluster whose clients follow a script.

    A message takes 5 ms, but 8 ms from Alice to c2 and c3, and 12 ms from Bob to c1.
    """
    far = {("alice", "c2"): 0.008, ("alice", "c3"): 0.008, ("bob", "c1"): 0.012}
    links = {link: Link(Constant(delay)) for link, delay in far.items()}
    sim = Simulation(
        seed, network=Network(Link(Constant(0.005)), links), invariants=INVARIANTS
    )
    sim.add("master", with_mixin(master, AuditedMaster), **options)
    for name, rack in racks.items():
        sim.add(
            name, with_mixin(disks, DisplayedChunkServer), master="master", rack=rack
        )
    sim.add(users, FileUser, files=files)
    return sim


def trial(
    seed: int | str,
    times: int = 6,
    users: tuple[str, ...] = CLIENTS,
    masters: tuple[str, ...] = ("master",),
    trash_retention: int | None = None,
) -> Simulation:
    """Build a run in which clients check their files against a model, under faults.

    With a ``trash_retention`` in milliseconds, a further client deletes a file.
    """
    rng = Random(f"files/{seed}")
    sim = Simulation(
        seed, network=NETWORK, disk=DiskModel(sync=0.0005), invariants=INVARIANTS
    )
    options = {} if trash_retention is None else {"trash_retention": trash_retention}
    sim.add(masters, with_mixin(Master, AuditedMaster), masters=masters, **options)
    if options:
        sim.add("dave", DeletingClient, master=masters, total_timeout=inf)
    for name, rack in FIVE_SERVERS.items():
        sim.add(
            name, with_mixin(ChunkServer, AuditedChunkServer), master=masters, rack=rack
        )
    for user in users:
        sim.add(user, ModelCheckingClient, master=masters, times=times, salt=seed)
    sim.inject_random_faults(NEMESIS, FAULT_DURATION)
    sim.at(FAULT_DURATION * rng.random()).corrupt_disk(
        rng.choice([*FIVE_SERVERS]), "chunk.3", rng.randrange(200)
    )
    return sim


FINAL_CHECKS = (ClientsFinish, ReplicationIsRestored)


def shared_file(seed: int) -> Simulation:
    """Bob reads a file that Alice overwrites, while chunk servers are cut off."""
    sim = scripted(seed=seed)
    rng = sim.world.rng_for("requests")
    for number in range(5):
        sim.at(0.6 + 0.5 * number).ask("alice", "write", ["/a", 0, number])
    for _ in range(20):
        sim.at(rng.uniform(0.8, FAULT_DURATION)).ask("bob", "read")
    nemesis = Nemesis(("pause", "partition"), every=0.6, duration=1.2)
    sim.apply(nemesis.plan(rng, tuple(RACKS), 0.7, FAULT_DURATION))
    return sim


def changed_replication(seed: int) -> Simulation:
    """One replica decays, and soon afterwards Alice changes the replication factor."""
    sim = scripted(seed=seed)
    rng = sim.world.rng_for("requests")
    sim.at(0.6).ask("alice", "write")
    time = rng.uniform(1.0, 2.0)
    sim.at(time).corrupt_disk(rng.choice([*RACKS]), "chunk.3", rng.randrange(32))
    sim.at(time + 0.1 * rng.random()).ask(
        "alice", "set_replication", ["/a", rng.randint(1, 2)]
    )
    return sim


def file_is_readable(sim: Simulation) -> str | None:
    """Check that Bob can read the file after the last fault."""
    bob = cast(FileUser, sim.node("bob"))
    return None if sim.complete("bob", bob.client.read("/a")) else "the file is empty"


def random_renames(seed: int) -> Simulation:
    """Two clients create and rename directories whose paths often overlap."""
    sim = scripted(seed=seed)
    rng = Random(seed)
    paths = ("/a", "/b", "/a/a", "/a/b", "/b/a", "/a/b/a")
    for path in paths[:2]:
        sim.at(0.1).ask("alice", "mkdir", [path])
    for user in ("alice", "bob") * 3:
        sim.at(rng.uniform(0.2, 0.4)).ask(user, "mkdir", [rng.choice(paths)])
        sim.at(rng.uniform(0.2, 0.4)).ask(user, "rename", rng.sample(paths, 2))
    return sim


def overlapping_writes(seed: int, files: type[FileClient] = FileClient) -> Simulation:
    """Two clients write to the first bytes of one file at nearly the same time."""
    sim = scripted(files, chunk_server_for(files), seed=seed)
    rng = Random(seed)
    sim.at(0.6).ask("alice", "write", ["/a", 0, "...."])
    for user, text in (("alice", "AA"), ("bob", "BB")):
        sim.at(rng.uniform(1.0, 1.01)).ask(
            user, "write", ["/a", rng.randrange(3), text]
        )
    return sim


def chunk_server_for(files: type[FileClient]) -> type[ChunkServer]:
    """Return the class of chunkserver that speaks a client's protocol."""
    has_primary = files is not naive.NoPrimaryClient
    return ChunkServer if has_primary else naive.NoPrimaryChunkServer


def something_is_done(sim: Simulation) -> str | None:
    """Check that at least one operation of a scripted client has succeeded."""
    results = (each.after.get("last_result") for each in sim.trace.only(Changed))
    return None if "done" in results else "no operation succeeds"


SWEEPS = {
    "files": Sweep(trial, FAULT_DURATION, FINAL_CHECKS, name="files", aimed=True),
    "replicated_master": Sweep(
        partial(trial, masters=MASTERS),
        FAULT_DURATION,
        FINAL_CHECKS,
        name="replicated_master",
        aimed=True,
    ),
    "minimal": minimal_scenarios.SWEEP,
    "minimal_races": minimal_checks.RACE_SWEEP,
    "minimal_phases": minimal_checks.PHASES_SWEEP,
    "minimal_losses": minimal_checks.LOSS_SWEEP,
    "minimal_delays": minimal_checks.DELAY_SWEEP,
    "minimal_catch_up": minimal_checks.CATCH_UP_SWEEP,
    "shared_file": Sweep(
        shared_file, FAULT_DURATION + 0.5, file_is_readable, aimed=True
    ),
    "replication": Sweep(
        changed_replication, FAULT_DURATION, (ReplicationIsRestored, file_is_readable)
    ),
    "inputs": INPUT_SWEEP,
    "renames": Sweep(random_renames, 0.6, work=something_is_done),
    "overlaps": Sweep(overlapping_writes, 1.3, work=something_is_done),
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal_phases"].crashing_before_sync("c?", "master")
LISTING_SWEEPS = {
    "minimal_races": 11,
    "minimal_phases": 56,
    "minimal_losses": 10,
    "minimal_delays": 5,
    "minimal": 14,
    "minimal_syncs": 4,
    "minimal_catch_up": 25,
}
