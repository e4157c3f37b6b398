"""Instrumented nodes, naive variants and scenarios for the minimal file system."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from random import Random
from string import ascii_lowercase
from typing import ClassVar
from zlib import crc32

from lessons.check import Sweep, invariant, with_mixin
from lessons.check.observing import last_observed, request_in_hand
from lessons.minimal.file_system import (
    CHUNK_SIZE,
    TIMEOUT,
    Apply,
    Chunk,
    ChunkServer,
    Data,
    FileClient,
    Master,
    PushData,
    Read,
    Replica,
    Write,
)
from lessons.node import message
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Network,
    Simulation,
    State,
    observer,
    script,
)
from lessons.storage.file_system.study.checks.common import ClientsFinish
from lessons.storage.file_system.study.checks.invariants import (
    NoStaleReads,
    OnePrimaryPerVersion,
    ReadsMatchWrites,
    ReplicasAreIdentical,
)

PATH = "/log"
SERVERS = ("c1", "c2", "c3", "c4")
MAX_FILE_SIZE = 3 * CHUNK_SIZE  # For scripts and labs, so that the picture fits.


@message
class Appended:
    """The reply in the record append exercise: an offset, or -1 for a full chunk."""

    start: int


def as_text(data: bytes) -> str:
    """Decode bytes for display, with a dot for each zero."""
    return data.decode(errors="replace").replace("\0", "·")


@observer
class WatchedMaster(Master):
    """A master that shows its metadata to figures and invariants."""

    watched: ClassVar[tuple[str, ...]] = ("chunks", "versions")

    @property
    def versions(self) -> dict[int, int]:
        """The confirmed version of each chunk."""
        return {chunk.handle: chunk.version for chunk in self.chunks.values()}


@observer
class WatchedServer(ChunkServer):
    """A chunkserver with the fields that the full package's invariants read."""

    watched: ClassVar[tuple[str, ...]] = (
        "replicas",
        "checksums",
        "primary_for",
        "served",
    )

    def start(self) -> None:
        self.replicas: dict[int, Replica] = {}
        self.checksums: dict[int, tuple[int, int, int]] = {}
        self.primary_for: dict[int, int] = {}
        self.served = (0, 0, 0)
        for handle in sorted(last_observed(self, "replicas", self.replicas)):
            self.record(handle, self.load(handle))
        super().start()

    def record(self, handle: int, replica: Replica) -> None:
        """Update the watched fields of one replica."""
        self.replicas[handle] = replica
        self.checksums[handle] = (replica.version, replica.serial, crc32(replica.data))

    def save(self, handle: int, replica: Replica) -> None:
        """Save a replica, and show it."""
        super().save(handle, replica)
        self.record(handle, replica)

    async def replicate(self, write: Write) -> bool:
        """Record that we act as the primary."""
        self.primary_for[write.chunk.handle] = write.chunk.version
        return await super().replicate(write)

    def reply(self, message: object) -> None:
        """Record the version from which a read is served."""
        _, request = request_in_hand(self)
        if isinstance(request, Read) and isinstance(message, Data):
            count, _, _ = self.served
            version = self.load(request.handle).version
            self.served = (count + 1, request.handle, version)
        super().reply(message)


class User(FileClient):
    """A client that follows a script or a lab, and records its operations."""

    async def ask_write(self, offset: int = 0, text: str = "new") -> None:
        """Write text at an offset. The file is limited to three chunks."""
        operation = self.begin("write", offset, text)
        offset = max(offset, 0)
        room = max(MAX_FILE_SIZE - offset, 0)
        await self.write(PATH, offset, str(text).encode()[:room])
        operation.ok()

    async def ask_read(self, offset: int = 0, length: int = 4) -> None:
        """Read a byte range."""
        operation = self.begin("read", offset, length)
        data = await self.read(PATH, offset, min(length, MAX_FILE_SIZE))
        operation.ok(as_text(data))


@observer
class AuditedUser(User):
    """A user that shows its finished reads and its progress with writes."""

    watched: ClassVar[tuple[str, ...]] = ("writes", "last_read")

    def start(self) -> None:
        self.writes = (0, 0)  # Started and finished.
        self.last_read = b""
        super().start()

    async def write(self, path: str, offset: int, data: bytes) -> None:
        """Count the write."""
        started, finished = self.writes
        self.writes = (started + 1, finished)
        await super().write(path, offset, data)
        started, finished = self.writes
        self.writes = (started, finished + 1)

    async def read(self, path: str, offset: int, length: int) -> bytes:
        """Remember the result."""
        self.last_read = await super().read(path, offset, length)
        return self.last_read


@invariant("Once all writes have finished, all clients read the same bytes.")
def ReadersAgree(state: State) -> str | None:
    """Judge a scenario in which all clients read one range after the last write."""
    clients = list(state.watching("last_read"))
    if any(started != finished for started, finished in (c.writes for c in clients)):
        return None
    results = sorted({as_text(c.last_read) for c in clients if c.last_read})
    return f"the readers see {' and '.join(results)}" if len(results) > 1 else None


class NoPrimaryClient(FileClient):
    """Sends each write to every replica itself, and waits for all of them."""

    async def send_write(self, chunk: Chunk, start: int, data: bytes) -> None:
        data_id = self.rng.getrandbits(63)
        await self.gather(chunk.servers, PushData(data_id, data, ()), timeout=TIMEOUT)
        mutation = Apply(Write(chunk, data_id, start), serial=0)
        await self.gather(chunk.servers, mutation, timeout=TIMEOUT)


class NoPrimaryServer(ChunkServer):
    """Applies writes in the order in which they arrive."""

    def on_apply(self, sender: str, mutation: Apply) -> None:
        serial = self.load(mutation.write.chunk.handle).serial + 1
        super().on_apply(sender, replace(mutation, serial=serial))


class NoLeaseServer(ChunkServer):
    """Serves a replica until the master says that it is stale."""

    def is_current(self, handle: int) -> bool:
        return self.load(handle).version >= self.current_versions.get(handle, 0)


INVARIANTS = (ReplicasAreIdentical, OnePrimaryPerVersion, NoStaleReads)
NEAREST = {"alice": "c1", "bob": "c3"}


def cluster(
    seed: int | str = 1,
    *,
    design: type[ChunkServer] = ChunkServer,
    servers: Sequence[str] = SERVERS,
    readers_agree: bool = False,
) -> Simulation:
    """Build a cluster in which Alice is near c1, and Bob is near c2 and c3.

    Args:
        seed: Seeds the simulation.
        design: The class of the chunkservers.
        servers: Their names.
        readers_agree: Whether to check ``ReadersAgree`` instead of the invariants
            on the servers, so that the run continues until clients notice.
    """
    far = [("alice", "c2"), ("alice", "c3"), ("bob", "c1")]
    network = Network(Link(Constant(0.004)), dict.fromkeys(far, Link(Constant(0.01))))
    invariants = (ReadersAgree,) if readers_agree else INVARIANTS
    sim = Simulation(
        seed, network=network, disk=DiskModel(keep=0.0), invariants=invariants
    )
    sim.add("master", WatchedMaster, servers=tuple(servers))
    sim.add(servers, with_mixin(design, WatchedServer))
    client = NoPrimaryClient if issubclass(design, NoPrimaryServer) else FileClient
    for name, nearest in NEAREST.items():
        sim.add(name, with_mixin(client, AuditedUser), nearest=nearest)
    return sim


def two_writers(design: type[ChunkServer] = ChunkServer) -> Simulation:
    """Alice and Bob write to the same bytes at once, and then read them."""
    sim = cluster(design=design, servers=SERVERS[:3], readers_agree=True)
    sim.apply(
        script(
            "0.01 alice write 0 AAAA; 0.01 bob write 0 BBBB; "
            "0.08 alice read; 0.09 bob read"
        )
    )
    return sim


def primary_crashes(design: type[ChunkServer] = ChunkServer) -> Simulation:
    """The primary crashes when its second mutation has reached c2 but not c3."""
    sim = cluster(design=design, servers=SERVERS[:3])
    sim.apply(
        script(
            "0.01 alice write 0 old; 0.1 alice write 0 new; "
            "0.125 cut c1 c3; 0.134 crash c1"
        )
    )
    return sim


def long_pause(design: type[ChunkServer] = ChunkServer) -> Simulation:
    """Alice overwrites a chunk while c3 is paused, and Bob then reads from c3."""
    sim = cluster(design=design, servers=SERVERS[:3])
    sim.apply(
        script(
            "0.01 alice write 0 old; 0.08 bob read 0 3; 0.12 pause c3; "
            "0.15 alice write 0 new; 0.9 bob read 0 3; 0.92 resume c3"
        )
    )
    return sim


class RandomClient(FileClient):
    """Writes to a shared file, and compares its own file with a ``bytearray``."""

    watched: ClassVar[tuple[str, ...]] = ("mismatch", "left")

    def start(self) -> None:
        self.left = 6
        self.mismatch = ""
        super().start()

    async def session(self) -> None:
        """Read the private file back after each write."""
        model = bytearray(MAX_FILE_SIZE)
        while self.left:
            offset = self.rng.randrange(len(model))
            longest = self.rng.choice((6, 6, len(model)))
            size = min(self.rng.randint(1, longest), len(model) - offset)
            data = bytes(self.rng.choices(ascii_lowercase.encode() + bytes(6), k=size))
            operation = self.begin("write", offset, as_text(data))
            await self.write("/shared", 0, data)
            await self.write(self.name, offset, data)
            operation.ok()
            model[offset : offset + size] = data
            await self.sleep(0.3 * self.rng.random())
            start = self.rng.choice((0, offset))
            end = self.rng.choice((offset + size, len(model)))
            operation = self.begin("read", start, end - start)
            await self.read("/shared", 0, CHUNK_SIZE)
            found = as_text(await self.read(self.name, start, end - start))
            operation.ok(found)
            if found != (expected := as_text(bytes(model[start:end]))):
                self.mismatch = f"offset {start} reads “{found}”, not “{expected}”"
            self.left -= 1


def trial(seed: int | str, design: type[ChunkServer] = ChunkServer) -> Simulation:
    """Build a run with two random clients and two seconds of random faults."""
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.003, 0.8), loss=0.01),
        disk=DiskModel(keep=0.0),
        invariants=(*INVARIANTS, ReadsMatchWrites),
    )
    rng = Random(f"nearest/{seed}")
    servers = SERVERS[: rng.choice((2, 3, 4, 4))]
    sim.add("master", WatchedMaster, servers=servers)
    sim.add(servers, with_mixin(design, WatchedServer))
    for name in NEAREST:
        sim.add(name, RandomClient, nearest=rng.choice(servers))
    kinds = ("crash", "pause", "partition", "one_way")
    sim.inject_random_faults(Nemesis(kinds, every=0.5, duration=0.8), 2.0)
    return sim


SWEEP = Sweep(trial, 2.0, ClientsFinish, name="minimal", aimed=True, asynchronous=True)
