"""The file system's guarantees, and the instrumented nodes that let us check them."""

from __future__ import annotations

from collections import Counter
from typing import ClassVar, NamedTuple
from zlib import crc32

from lessons.check import invariant
from lessons.sim import Simulation, State, observer
from lessons.storage.file_system.chunks import (
    FILE_PREFIX,
    MISSING,
    Replica,
    ReplicaState,
)
from lessons.storage.file_system.chunkserver import ChunkServer
from lessons.storage.file_system.inodes import ROOT
from lessons.storage.file_system.master import Master
from lessons.storage.file_system.messages import UNUSABLE, ChunkData, ReadChunk

REPAIR_TIMEOUT = 30.0  # Virtual seconds.
GFS = "Ghemawat et al. 2003"


class ReplicaSummary(NamedTuple):
    """The checksum and first bytes of a replica's data in a given state."""

    state: ReplicaState
    checksum: int
    preview: str


def chunk_name(state: State, handle: int) -> str:
    """Name a chunk as the pictures do: by its file and index, if those are watched."""
    for master in state.watching("chunks"):
        for name, chunk in master.chunks.items():
            if chunk.handle == handle:
                return str(name)
    return f"chunk {handle}"


def preview(data: bytes) -> str:
    """Return the first bytes as text, with dots for unprintable ones."""
    text = "".join(chr(byte) if 32 <= byte < 127 else "." for byte in data[:8])
    return text or "empty"


@observer
class AuditedChunkServer(ChunkServer):
    """A chunkserver that exposes its state to the invariants.

    Attributes:
        served: The number of reads served, and the chunk and version of the last.
    """

    watched: ClassVar[tuple[str, ...]] = ("checksums", "primary_for", "served")

    def start(self) -> None:
        self.served = (0, 0, 0)
        self.summaries: dict[int, ReplicaSummary] = {}
        super().start()

    @property
    def checksums(self) -> dict[int, tuple[int, int, int]]:
        """The version, serial number and data checksum of each usable replica."""
        checksums = {}
        for chunk, state in self.store.states.items():
            if state.serial == UNUSABLE:
                continue
            if chunk not in self.summaries or self.summaries[chunk].state != state:
                data = Replica.decode(self.disk.read(f"{FILE_PREFIX}{chunk}")).data
                self.summaries[chunk] = ReplicaSummary(
                    state, crc32(data), preview(data)
                )
            checksums[chunk] = (*state, self.summaries[chunk].checksum)
        return checksums

    @property
    def primary_for(self) -> dict[int, int]:
        """The version of each chunk for which this server is the primary."""
        return {chunk: lease.version for chunk, lease in self.primary_leases.items()}

    def read(self, request: ReadChunk) -> ChunkData:
        """Record the version from which the read is served."""
        data = super().read(request)
        count, _, _ = self.served
        version = self.store.states[request.chunk].version
        self.served = (count + 1, request.chunk, version)
        return data


@observer
class DisplayedChunkServer(AuditedChunkServer):
    """An audited chunkserver that also shows its replicas in figures."""

    watched = ("replicas", "checksums", "previews", "primary_for", "served")

    @property
    def previews(self) -> dict[str, tuple[str, int]]:
        """A label for each replica, and a colour derived from its contents."""
        return {
            f"chunk {chunk}": (
                f"{self.summaries[chunk].preview} (version {version})",
                (checksum >> 12) % 8,
            )
            for chunk, (version, _, checksum) in self.checksums.items()
        }


@observer
class AuditedMaster(Master):
    """A master that exposes defects in its directory tree."""

    watched = ("versions", "misplaced")

    def start(self) -> None:
        self.audited_index = -1
        self.audit: tuple[int, ...] = ()
        super().start()

    @property
    def misplaced(self) -> tuple[int, ...]:
        """The inodes without exactly one name, or unreachable from the root."""
        if self.audited_index != self.last_applied:
            inodes = self.machine.inodes
            links = Counter([ROOT, *self.machine.trash])
            for inode in inodes.values():
                links.update((inode.names or {}).values())
            self.audited_index = self.last_applied
            self.audit = tuple(
                number
                for number in inodes
                if links[number] != 1 or not self.reaches_root(number)
            )
        return self.audit

    def reaches_root(self, number: int) -> bool:
        """Return whether an inode's ancestors lead to the root or the trash."""
        for _ in self.machine.inodes:
            if number == ROOT or number in self.machine.trash:
                return True
            number = self.machine.inodes[number].parent
        return number == ROOT


@invariant(
    "Replicas with the same version and serial number contain the same bytes.",
    cite=f"{GFS}, section 3.1",
)
def ReplicasAreIdentical(state: State) -> str | None:
    """Compare the checksums of all replicas."""
    seen: dict[tuple[int, int, int], tuple[int, str]] = {}
    for server in state.watching("checksums"):
        for chunk, (version, serial, checksum) in server.checksums.items():
            key = (chunk, version, serial)
            expected, other = seen.setdefault(key, (checksum, server.name))
            if checksum != expected:
                return (
                    f"{chunk_name(state, chunk)} differs between {other} and "
                    f"{server.name} at serial {serial}"
                )
    return None


@invariant("A file's only writer reads back exactly what it has written.")
def ReadsMatchWrites(state: State) -> str | None:
    """Report any client whose file differs from its model."""
    for client in state.watching("mismatch"):
        if client.mismatch:
            return f"{client.name}: {client.mismatch}"
    return None


@invariant("No read is served from a stale replica.", cite=f"{GFS}, section 4.5")
class NoStaleReads:
    """Compares each new read with the latest version that any master has applied."""

    def __init__(self) -> None:
        self.checked: dict[str, int] = {}

    def __call__(self, state: State) -> str | None:
        for server in state.watching("served"):
            count, chunk, version = server.served
            if count == self.checked.get(server.name, 0):
                continue
            for master in state.watching("versions"):
                if version < master.versions.get(chunk, 0):
                    return (
                        f"{server.name} served version {version} of "
                        f"{chunk_name(state, chunk)}, "
                        f"but the current version is {master.versions[chunk]}"
                    )
            self.checked[server.name] = count
        return None


@invariant(
    "Each version of a chunk has at most one primary.", cite=f"{GFS}, section 3.1"
)
class OnePrimaryPerVersion:
    """Remembers the primary of every version."""

    def __init__(self) -> None:
        self.primaries: dict[tuple[int, int], str] = {}

    def __call__(self, state: State) -> str | None:
        for server in state.watching("primary_for"):
            for chunk, version in server.primary_for.items():
                first = self.primaries.setdefault((chunk, version), server.name)
                if first != server.name:
                    return (
                        f"{first} and {server.name} are both primary for "
                        f"version {version} of chunk {chunk}"
                    )
        return None


@invariant("Every file and directory has one parent and is reachable from the root.")
def NamespaceIsATree(state: State) -> str | None:
    """Report any master with misplaced inodes."""
    for master in state.watching("misplaced"):
        if master.misplaced:
            return f"inodes {list(master.misplaced)} are unreachable or linked twice"
    return None


INVARIANTS = (
    ReplicasAreIdentical,
    ReadsMatchWrites,
    NoStaleReads,
    OnePrimaryPerVersion,
    NamespaceIsATree,
)


@invariant(
    "After the last fault, every chunk regains its replicas and garbage is collected.",
    cite=f"{GFS}, sections 4.3 and 4.4",
)
def ReplicationIsRestored(sim: Simulation, only_reachable: bool = False) -> str | None:
    """Continue the run until the repairs are complete, or time out."""
    deadline = sim.now + REPAIR_TIMEOUT
    while problem := replication_problem(sim, only_reachable):
        if sim.violation or sim.now >= deadline:
            break
        sim.run(sim.now + 1.0)
    return problem


def replication_problem(sim: Simulation, only_reachable: bool = False) -> str | None:
    """Describe the first chunk that is wrongly replicated or orphaned, if any.

    With ``only_reachable``, a server that is cut off from the master counts as dead.
    """
    nodes = [sim.node(name) for name in sim.kinds]
    masters = [node for node in nodes if isinstance(node, Master)]
    master = max(masters, key=lambda it: (it.last_applied, it.leader == it.name))
    servers = [node for node in nodes if isinstance(node, ChunkServer)]
    if only_reachable:
        cuts = sim.world.traffic.cuts
        servers = [each for each in servers if (master.name, each.name) not in cuts]
    all_racks = {server.rack or server.name for server in servers}
    chunks = master.chunks()
    for chunk, (target_count, _) in chunks.items():
        current = (master.machine.version_of(chunk), 0)
        holders = [
            server
            for server in servers
            if server.store.states.get(chunk, MISSING) >= current
        ]
        racks = {server.rack or server.name for server in holders}
        too_close = len(racks) < min(target_count, len(all_racks))
        if len(holders) != min(target_count, len(servers)) or too_close:
            return (
                f"chunk {chunk} has {len(holders)} replicas in {len(racks)} racks, "
                f"but its replication factor is {target_count}"
            )
    for server in servers:
        for chunk in server.store.states:
            if chunk not in chunks:
                return f"{server.name} stores chunk {chunk}, which belongs to no file"
    return None
