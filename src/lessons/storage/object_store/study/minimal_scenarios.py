"""Scenarios and naive designs for the minimal store."""

from __future__ import annotations

from collections.abc import Awaitable
from functools import cache
from random import Random
from typing import Any, get_args
from zlib import crc32

from lessons.check import Succeeds, Sweep, log_uniform, variant, with_mixin
from lessons.minimal import object_store as minimal
from lessons.minimal.object_store import Commit, Lookup, Outcome, encode
from lessons.node import TimedOut
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    Uniform,
    observer,
    script,
)
from lessons.storage.object_store.study.checks import invariants
from lessons.storage.object_store.study.checks.invariants import (
    FragmentsAreStored,
    ObjectsAreIntact,
    OperationsAreLinearizable,
)
from lessons.storage.object_store.study.checks.observation import DISKS
from lessons.storage.object_store.study.checks.workload import Content, body_of

KEY = "report"
CONTENTS = {body_of(content): content for content in get_args(Content)}


class InPlaceClient(minimal.StoreClient):
    """Names the files after the key, so that a put overwrites the old fragments."""

    def new_file(self, epoch: int) -> str:
        """Return the same name every time. Our scenarios have only one key."""
        return f"0-{KEY}"  # The same name for every version of the object.


class UnfencedMetadata(minimal.MetadataServer):
    """Accepts a commit from any epoch."""

    def on_commit(self, sender: str, request: Commit) -> None:
        current = self.records.get(request.key)
        unchanged = request.expected == current
        if unchanged:
            self.disk.put("records", self.records | {request.key: request.record})
            self.disk.sync()
        self.reply(Outcome(unchanged))


DESIGNS: dict[str, type] = {
    "correct": minimal.StoreClient,
    "overwrites in place": InPlaceClient,
    "no epoch check": UnfencedMetadata,
}


@cache
def versions_by_checksum() -> dict[int, str]:
    """Return the version to which each possible fragment belongs."""
    return {
        crc32(fragment): content
        for body, content in CONTENTS.items()
        for fragment in encode(body)
    }


@observer
class WatchedDisk(minimal.StorageNode):
    """Shows its fragments, and damages them on request."""

    watched = ("fragments",)

    @property
    def fragments(self) -> tuple[str, ...]:
        """The version in each file that is not empty, or "corrupt"."""
        contents = [self.disk.read(file) for file in self.disk.files()]
        known = versions_by_checksum()
        return tuple(sorted(known.get(crc32(c), "corrupt") for c in contents if c))

    def ask_corrupt(self) -> None:
        """Change the first byte of every fragment."""
        for file in self.disk.files():
            if first := self.disk.read(file, 0, 1):
                self.disk.write(file, 0, bytes([(first[0] + 1) % 256]))
        self.disk.sync()

    def ask_wipe(self) -> None:
        """Empty every file."""
        for file in self.disk.files():
            self.disk.truncate(file, 0)
        self.disk.sync()


@observer
class WatchedMetadata(minimal.MetadataServer):
    """Shows the epoch, and the version to which the key refers."""

    watched = ("epoch", "current")

    @property
    def current(self) -> str:
        """The committed version, or "" if there is none."""
        record = self.records.get(KEY)
        return versions_by_checksum().get(record.checksums[0], "") if record else ""


@observer
class WatchedClient(minimal.StoreClient):
    """Puts and gets the report on request, and records a history."""

    watched = ("status",)
    status = ("idle", "muted")  # A text and its tone.
    pending: tuple[str, Commit] | None = None

    async def _record(self, work: Awaitable[Any], name: str, *args: str) -> None:
        operation = self.begin(name, KEY, *args)
        self.status = (" ".join((name, *args)), "pending")
        try:
            result = await work
        except TimedOut:
            operation.unknown("timeout")
            self.status = (f"{name} timed out", "pending")
        except minimal.TooFewFragments:
            operation.fail("too few fragments")
            self.status = ("get failed", "failed")
        else:
            if name == "get":
                value = CONTENTS.get(result, "a mixture") if result else "nothing"
                tone = "failed" if value == "a mixture" else "ok"
                self.status = (f"got {value}", tone)
            else:
                value = "ok" if result else "exists"
                self.status = (f"stored {args[0]}" if result else "key exists", "ok")
            operation.ok(value)

    async def ask_put(self, content: Content = "v2") -> None:
        """Store a version of the report."""
        await self._record(self.put(KEY, body_of(content)), "put", content)

    async def ask_create(self, content: Content = "v2") -> None:
        """Store a version unless the report exists."""
        work = self.put(KEY, body_of(content), if_absent=True)
        await self._record(work, "create", content)

    async def ask_get(self) -> None:
        """Read the report."""
        await self._record(self.get(KEY), "get")

    async def ask_upload(self, content: Content = "v2") -> None:
        """Perform a put up to its commit, and stall there."""
        try:
            seen = await self.call("metadata", Lookup(KEY), self.timeout)
            record = await self.upload(body_of(content), seen.epoch)
        except TimedOut:
            self.status = ("upload timed out", "pending")
            return
        self.pending = (content, Commit(KEY, seen.epoch, seen.records.get(KEY), record))
        self.status = (f"{content}, epoch {seen.epoch}", "pending")

    async def ask_commit(self) -> None:
        """Send the commit of the stalled put."""
        if self.pending is None:
            self.status = ("nothing to commit", "muted")
            return
        content, commit = self.pending
        self.pending = None
        try:
            outcome = await self.call("metadata", commit, self.timeout)
        except TimedOut:
            self.status = ("commit timed out", "pending")
            return
        self.status = (f"stored {content}", "ok")
        if not outcome.committed:
            self.status = ("commit rejected", "pending")


class ManualRepair(minimal.RepairService):
    """Runs a round only on request."""

    async def session(self) -> None:
        """Wait for requests."""

    async def ask_round(self) -> None:
        """Repair fragments and collect garbage, once."""
        await self.run_round()


def cluster(
    seed: int | str = 1,
    *,
    design: str | type = "correct",
    network: Link | None = None,
    repair: type[minimal.RepairService] = ManualRepair,
) -> Simulation:
    """Build the store and two clients. By default, a message takes 10 ms."""
    sim = Simulation(
        seed,
        network=network or Link(Constant(0.01)),
        disk=DiskModel(keep=0.0),  # A crash loses everything that was not synced.
        invariants=(ObjectsAreIntact, FragmentsAreStored),
    )
    client: type[minimal.StoreClient] = WatchedClient
    metadata: type[minimal.MetadataServer] = WatchedMetadata
    kind = DESIGNS[design] if isinstance(design, str) else design
    if issubclass(kind, minimal.StoreClient) and kind is not minimal.StoreClient:
        client = with_mixin(kind, WatchedClient)
    if issubclass(kind, minimal.MetadataServer):
        metadata = with_mixin(kind, WatchedMetadata)
    sim.add(DISKS, WatchedDisk)
    sim.add("metadata", metadata)
    sim.add(("alice", "bob"), client, disks=DISKS)
    sim.add("repair", repair, disks=DISKS)
    return sim


def scripted(events: str, design: str | type = "correct") -> Simulation:
    """Alice stores v1 of the report, and then these events happen."""
    sim = cluster(design=design)
    sim.apply(script(f"0.01 alice put v1; {events}"))
    return sim


def interrupted_put(design: str | type) -> Simulation:
    """Only three fragments of v2 reach their disks, and Alice crashes."""
    sim = scripted(
        "0.1 alice put v2; 0.115 cut alice d4; 0.115 cut alice d5; "
        "0.115 cut alice d6; 0.125 crash alice; 0.15 bob get",
        design,
    )
    sim.set_invariants((ObjectsAreIntact,))
    return sim


def stalled_put(design: str | type) -> Simulation:
    """A round of garbage collection runs between Alice's upload and her commit."""
    return scripted("0.1 alice upload v2; 0.17 repair round; 0.25 alice commit", design)


def busy_store(seed: int, design: str | type = "correct") -> Simulation:
    """Two clients, two damaged disks, lost messages, crashes, pauses and partitions."""
    network = Link(Uniform(0.001, 0.02), loss=0.01)
    sim = cluster(seed, design=design, network=network, repair=minimal.RepairService)
    rng = sim.world.rng_for("workload")
    busy = log_uniform(rng, 0.1, 0.8)  # In a short period, most operations overlap.
    first = rng.uniform(0.01, 0.81 - busy)
    for number in range(1, rng.randint(4, 10)):
        operation = rng.choice(("put", "put", "create", "get", "get"))
        args = [] if operation == "get" else [f"v{number}"]
        time = round(first + rng.uniform(0, busy), 3)
        sim.at(time).ask(rng.choice(("alice", "bob")), operation, args)
    for disk, damage in zip(rng.sample(DISKS, 2), ("wipe", "corrupt"), strict=True):
        sim.at(round(rng.uniform(0.1, 0.8), 3)).ask(disk, damage)
    nemesis = Nemesis(
        ("crash", "pause", "partition"), 0.25, log_uniform(rng, 0.01, 0.6)
    )
    sim.apply(nemesis.plan(rng, tuple(sim.kinds), 0.0, 0.95))
    sim.at(1.0).ask("bob", "get")
    return sim


def DisksMatchMetadata(sim: Simulation) -> str | None:
    """The repair service restores every fragment, and removes every orphan."""
    end = sim.now + 5 + 5 * minimal.RepairService.period
    while sim.now < end and not sim.violation and invariants.DisksMatchMetadata(sim):
        sim.run(sim.now + 0.3)
    return invariants.DisksMatchMetadata(sim)


SWEEP = Sweep(
    busy_store,
    1.2,
    (DisksMatchMetadata, OperationsAreLinearizable),
    name="minimal",
    aimed=True,
    asynchronous=True,
    work=Succeeds("get"),
)


def contention(seed: int) -> Simulation:
    """Let operations and frequent rounds overlap, on a network with uneven delays."""
    rng = Random(seed)
    repair = variant(minimal.RepairService, period=log_uniform(rng, 0.02, 0.1))
    sim = cluster(seed, network=Link(LogNormal(0.002, 1.3)), repair=repair)
    time = 0.01
    for number in range(1, 10):
        # A conditional put has work to do only while the key is absent.
        writes = "create" if rng.random() < 1.7 / number else "put"
        sim.at(time).ask(rng.choice(("alice", "bob")), writes, [f"v{number}"])
        time += log_uniform(rng, 0.002, 0.1)
    for _ in range(3):
        sim.at(rng.uniform(0.01, 0.5)).ask(rng.choice(("alice", "bob")), "get")
    for _ in range(rng.choice((0, 15))):
        sim.at(rng.uniform(0.01, 0.5)).restart("metadata")
    return sim


CONTENTION_SWEEP = Sweep(
    contention, 0.6, OperationsAreLinearizable, work=Succeeds("put")
)
