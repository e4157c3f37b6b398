"""A small, deterministic counterexample for each naive design."""

from __future__ import annotations

from collections.abc import Callable
from random import Random

from lessons.check import Counterexample, PropertyCheck, SimulationCheck, variant
from lessons.sim import Simulation, script
from lessons.storage.file_system.chunk_ranges import ChunkRange, split_range
from lessons.storage.file_system.chunkserver import ChunkServer
from lessons.storage.file_system.client import FileClient
from lessons.storage.file_system.master import Master
from lessons.storage.file_system.namespace import Namespace
from lessons.storage.file_system.placement import (
    ChunkReplicas,
    ServerSpace,
    plan_repairs,
)
from lessons.storage.file_system.study.checks import naive
from lessons.storage.file_system.study.checks.invariants import ReplicationIsRestored
from lessons.storage.file_system.study.checks.scenarios import (
    chunk_server_for,
    scripted,
)
from lessons.storage.file_system.study.checks.workload import ModelCheckingClient
from lessons.storage.file_system.study.minimal_naive import SHOWN

# Scenarios


def two_writers(files: type[FileClient]) -> Simulation:
    """Alice and Bob write to the same offset. Only c1 is nearer to Alice."""
    sim = scripted(files, chunk_server_for(files))
    sim.apply(
        script(
            "0.6 alice write /a 0 ....; "
            "1.0 alice write /a 0 AAAA; 1.0 bob write /a 0 BBBB"
        )
    )
    sim.apply(script("1.1 alice read /a; 1.13 alice read /a"))
    return sim


def truncate_then_extend(files: type[FileClient]) -> Simulation:
    """Write eight bytes, truncate the file to two, and write one byte at offset 6."""
    sim = scripted(users=())
    steps = (("write", 0, b"ABCDEFGH"), ("truncate", 2, b""), ("write", 6, b"x"))
    sim.add("alice", ModelCheckingClient, files=files, steps=steps)
    return sim


def long_pause(disks: type[ChunkServer]) -> Simulation:
    """The chunk gets a new version while c1 is paused with Bob's reads in its queue."""
    sim = scripted(disks=disks)
    sim.apply(script("0.6 alice write /a 0 old; 1.0 pause c1"))
    for number in range(8):
        sim.at(1.01 + number / 50).ask("bob", "read", ["/a"])
    sim.apply(script("1.6 alice write /a 0 new; 2.4 resume c1"))
    return sim


def delete_during_outage(master: type[Master]) -> Simulation:
    """A file is deleted and purged while c3 is down."""
    sim = scripted(master=master, trash_retention=200)
    sim.apply(
        script(
            "0.6 alice write /a 0 text; 1.0 crash c3; "
            "1.1 alice delete /a; 2.5 restart c3"
        )
    )
    return sim


def corrupt_surplus_replica(master: type[Master]) -> Simulation:
    """The replication factor drops to one just as one of two replicas is corrupted."""
    sim = scripted(master=master, racks={"c1": "east", "c2": "west"})
    sim.apply(
        script(
            "0.6 alice write /a 0 text; "
            "1.51 alice set_replication /a 1; 1.55 corrupt_disk c2 chunk.3 30"
        )
    )
    return sim


def rename_into_itself(namespace: type[Namespace]) -> Simulation:
    """Rename a directory into itself, as in ``mv /a /a/b``."""
    sim = scripted(master=variant(Master, namespace_class=namespace))
    sim.apply(script("0.1 alice mkdir /a; 0.2 alice rename /a /a/b"))
    return sim


# Properties


def RangesCoverRequest(
    split: Callable[[int, int, int], list[ChunkRange]],
) -> str | None:
    """The ranges cover each byte once and in order, and none is empty."""
    for offset in range(9):
        for length in range(9):
            parts = split(offset, length, 4)
            found = [
                4 * part.chunk + part.start + at
                for part in parts
                for at in range(part.size)
            ]
            if found != [*range(offset, offset + length)] or any(
                part.size < 1 for part in parts
            ):
                return f"{length} bytes at offset {offset} are split into {parts}"
    return None


def RepairsDoNotStarve(plan: Callable[..., list[object]]) -> str | None:
    """A chunk that cannot be repaired does not block the repair of others."""
    servers = {name: ServerSpace(name, 10) for name in ("c1", "c2", "c3")}
    chunks = {3: ChunkReplicas(3, ()), 4: ChunkReplicas(3, ("c1", "c2"))}
    return None if plan(chunks, servers, Random(1)) else "chunk 4 waits for chunk 3"


COUNTEREXAMPLES = (
    Counterexample(
        "no primary",
        naive.NoPrimaryClient,
        FileClient,
        "ReplicasAreIdentical",
        SimulationCheck(two_writers, 1.155),
        "Alice and Bob write to the same offset. Every replica acknowledges both "
        "writes, but they apply them in different orders.",
        "Ghemawat et al. 2003, section 3.1",
    ),
    Counterexample(
        "off by one at a chunk boundary",
        naive.inclusive_end,
        split_range,
        "RangesCoverRequest",
        PropertyCheck(RangesCoverRequest),
        "With 4-byte chunks, a read of 8 bytes at offset 0 asks for a third chunk, "
        "which does not exist.",
        "a common mistake",
    ),
    Counterexample(
        "truncated bytes reappear",
        naive.TruncatesMetadataOnly,
        FileClient,
        "ReadsMatchWrites",
        SimulationCheck(truncate_then_extend, 2.0),
        "Alice writes 8 bytes, truncates the file to 2, and writes at offset 6. The "
        "gap contains the old bytes instead of zeros.",
        "juicedata/juicefs#677",
    ),
    Counterexample(
        "stale read after a pause",
        naive.IgnoresLeaseExpiry,
        ChunkServer,
        "NoStaleReads",
        SimulationCheck(long_pause, 2.65),
        "The chunk is overwritten while c1 is paused. When c1 resumes, it serves the "
        "waiting reads from its stale replica.",
        "Ghemawat et al. 2003, section 2.7.1",
    ),
    Counterexample(
        "orphaned chunk is never collected",
        naive.KeepsOrphanedChunks,
        Master,
        "ReplicationIsRestored",
        SimulationCheck(delete_during_outage, 3.0, ReplicationIsRestored),
        "A file is deleted while c3 is down. After c3 restarts, the master never "
        "tells it to delete its replica.",
        "Ghemawat et al. 2003, section 4.4",
    ),
    Counterexample(
        "last good replica is deleted",
        naive.DeletesWithoutVerifying,
        Master,
        "ReplicationIsRestored",
        SimulationCheck(corrupt_surplus_replica, 4.0, ReplicationIsRestored),
        "One of two replicas is surplus. The master deletes the intact one, because "
        "it has not checked that the other is readable.",
        "seaweedfs/seaweedfs#9943",
    ),
    Counterexample(
        "directory renamed into itself",
        naive.AllowsRenameCycles,
        Namespace,
        "NamespaceIsATree",
        SimulationCheck(rename_into_itself, 0.5),
        "Alice renames /a to /a/b, which makes the whole subtree unreachable.",
        "dCache/dcache#7559",
    ),
    Counterexample(
        "one repair blocks all others",
        naive.most_urgent_only,
        plan_repairs,
        "RepairsDoNotStarve",
        PropertyCheck(RepairsDoNotStarve),
        "All replicas of the most urgent chunk are offline, and every other repair "
        "waits for it.",
        "a common mistake",
    ),
    *SHOWN,
)
