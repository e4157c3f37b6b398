"""Simulations of the object store: scripted ones, and a sweep with random faults."""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from typing import Any

from lessons.check import Succeeds, Sweep, variant
from lessons.node import Client
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    script,
)
from lessons.storage.object_store import (
    DiskEntry,
    MetadataServer,
    ObjectClient,
    ObjectGateway,
    ObjectSettings,
    RepairService,
)
from lessons.storage.object_store.study import minimal_checks
from lessons.storage.object_store.study.checks.invariants import (
    FINAL_CHECKS,
    INVARIANTS,
    DisksMatchMetadata,
    succeeded,
)
from lessons.storage.object_store.study.checks.large_objects import (
    PART_SIZE,
    LargeObjectUser,
    ShortUploadExpiry,
    SmallPayloadGateway,
)
from lessons.storage.object_store.study.checks.part_copies import (
    COPIER,
    PartCopier,
    PartCopiesAreCorrect,
)
from lessons.storage.object_store.study.checks.workload import (
    GATEWAY,
    METADATA,
    REPAIR,
    FaultyStorageNode,
    ObjectUser,
)
from lessons.storage.object_store.study.minimal_scenarios import CONTENTION_SWEEP, SWEEP
from lessons.storage.object_store.study.view import WatchedDisk, WatchedMetadata

STEADY = Link(Constant(0.005))
FAULT_DURATION = 2.0  # Virtual seconds.


def settings_of(disks: int = 6, **options: Any) -> ObjectSettings:
    """Return settings with short timeouts and disks d1, d2, ... in three zones."""
    entries = tuple(
        DiskEntry(f"d{index + 1}", "abc"[index % 3]) for index in range(disks)
    )
    return ObjectSettings(entries, **{"timeout": 0.05, **options})


def add_store(
    sim: Simulation,
    settings: ObjectSettings,
    version: Any = ObjectGateway,
    shown: bool = False,
) -> None:
    """Add all servers. ``version`` replaces the gateway or the repair service."""
    for name, correct in ((GATEWAY, ObjectGateway), (REPAIR, RepairService)):
        sim.add(
            name,
            version if issubclass(version, correct) else correct,
            settings=settings,
        )
    sim.add(METADATA, WatchedMetadata if shown else MetadataServer)
    sim.add(
        [disk.name for disk in settings.disks],
        WatchedDisk if shown else FaultyStorageNode,
    )


def scripted(version: Any, events: str, **options: Any) -> Simulation:
    """Build a store with one bucket and a script of events. A message takes 5 ms."""
    sim = Simulation(1, network=STEADY, invariants=INVARIANTS)
    sim.add(["alice", "bob"] if "bob" in events else "alice", ObjectUser)
    add_store(sim, settings_of(**options), version, shown=True)
    sim.apply(script(f"0.01 alice bucket; {events}"))
    return sim


class SimulatedStore:
    """A store for synchronous code: each call runs the simulation until it returns.

    Args:
        seed: Seeds the simulation.
        sim: A simulation that already has its servers, to use instead.
        options: The arguments of ``settings_of``.
    """

    def __init__(
        self, seed: int = 1, sim: Simulation | None = None, **options: Any
    ) -> None:
        self.sim = sim or Simulation(seed, network=STEADY)
        if sim is None:
            add_store(self.sim, settings_of(**options))
        self.sim.add("caller", Client)
        self.sim.run(self.sim.now + 0.001)

    def __call__(self, operation: str, /, **arguments: Any) -> Any:
        """Send one request and return its result, or raise ObjectError."""
        return self.run(lambda client: client.request(operation, **arguments))

    def run(self, work: Callable[[ObjectClient], Coroutine[Any, Any, Any]]) -> Any:
        """Run ``work`` with a client and return its result, or raise ObjectError."""
        client = ObjectClient(self.sim.node("caller"), GATEWAY)
        return self.sim.complete("caller", work(client), timeout=3600.0)


def trial(seed: int, version: Any = ObjectGateway, max_damaged: int = 2) -> Simulation:
    """Build a run with two clients, damaged disks, crashes and partitions."""
    network = Link(LogNormal(0.003, 0.5), loss=0.01, duplicate=0.02)
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.001), invariants=INVARIANTS
    )
    rng = sim.world.rng_for("trial")
    # Six disks leave no substitute, so a write during an outage misses a fragment.
    # The code then has to survive that and one damaged disk.
    disk_count, damages = (6, ["decay"]) if seed % 3 == 1 else (7, ["decay", "wipe"])
    damages = damages[:max_damaged]
    settings = settings_of(disk_count, period=0.8, max_missing=2 - len(damages))
    disks = [disk.name for disk in settings.disks]
    add_store(sim, settings, version)
    clients = ["alice", "bob"]
    sim.add(clients, ObjectUser, timeout=0.5, attempts=3)
    sim.at(0.01).ask("alice", "bucket")
    if seed % 4 == 0:
        sim.at(0.15).ask("alice", "versioning")
    for number in range(8):
        key = rng.choice(("a/1", "b", "b"))
        content = f"v{number + 1}"
        common = [("put", [key, content]), ("create", [key, content]), ("get", [key])]
        operation, args = rng.choice(
            [*common, *common, ("delete", [key]), ("list", [])]
        )
        # Bursts make operations overlap with each other and with the repair service.
        time = rng.choice((0.2, 0.75, 1.6)) + 0.1 * rng.random()
        sim.at(round(time, 3)).ask(rng.choice(clients), operation, args)
    for disk, damage in zip(rng.sample(disks, len(damages)), damages, strict=True):
        sim.at(round(FAULT_DURATION * rng.random(), 3)).ask(disk, damage)
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.4, duration=0.2)
    servers = (GATEWAY, METADATA, REPAIR, *disks)
    sim.apply(nemesis.plan(rng, servers, 0.2, FAULT_DURATION))
    sim.at(FAULT_DURATION + 0.2).ask("alice", "get", ["b"])
    return sim


def large_objects(seed: int) -> Simulation:
    """Build a run with faults in which Alice uploads in parts, and Bob in chunks.

    Meanwhile, Carol copies an object in parts. With an odd seed, she aborts the copy.
    """
    network = Link(LogNormal(0.003, 0.5), loss=0.01, duplicate=0.02)
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.001), invariants=INVARIANTS
    )
    rng = sim.world.rng_for("large_objects")
    settings = settings_of(period=0.8, min_part=PART_SIZE)
    disks = [disk.name for disk in settings.disks]
    sim.add(GATEWAY, SmallPayloadGateway, settings=settings)
    sim.add(REPAIR, ShortUploadExpiry, settings=settings)
    sim.add(METADATA, MetadataServer)
    sim.add(disks, FaultyStorageNode)
    sim.add("alice", LargeObjectUser, part_size=PART_SIZE)
    sim.add("bob", LargeObjectUser, part_size=settings.max_body)
    sim.add(COPIER, PartCopier)
    sim.at(0.2).ask(COPIER, "copy", [seed % 2 == 1])
    sim.at(0.01).ask("alice", "bucket")
    if seed % 4 == 0:
        sim.at(0.15).ask("alice", "versioning")
    # The second put and the get overlap, so an object may be replaced during a read.
    first, second = rng.sample(("alice", "bob"), 2)
    sim.at(0.2).ask(first, "put", ["b", "v1"])
    overlap = rng.uniform(0.4, 1.2)
    sim.at(overlap).ask(second, "put", ["b", "v2"])
    sim.at(overlap + 0.3 * rng.random()).ask(first, "get", ["b"])
    sim.at(FAULT_DURATION * rng.random()).ask(rng.choice(disks), "decay")
    # The gateway holds incomplete bodies in memory, so it is the likeliest victim.
    sim.at(rng.choice((0.2, overlap)) + 0.1 * rng.random()).restart(GATEWAY)
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.4, duration=0.2)
    servers = (GATEWAY, METADATA, REPAIR, *disks)
    sim.apply(nemesis.plan(rng, servers, 0.2, FAULT_DURATION))
    return sim


def can_be_read(sim: Simulation) -> str | None:
    """Read the object once the faults have ended. A get may fail, so try three."""
    before = len(succeeded(sim, "get"))
    for _ in range(3):
        sim.at(sim.now).ask("bob", "get", ["b"])
        sim.run(sim.now + 0.7)
        if sim.violation or len(succeeded(sim, "get")) > before:
            return None
    return "the object cannot be read"


def becomes_clean(sim: Simulation) -> str | None:
    """Continue the run until the repair service has restored the disks."""
    deadline = sim.now + 20
    while sim.now < deadline and not sim.violation and DisksMatchMetadata(sim):
        sim.run(sim.now + 0.5)
    return DisksMatchMetadata(sim)


def ageing_bucket(seed: int) -> Simulation:
    """Use awkward keys in a versioned bucket, while weeks pass and disks fill up."""
    sim = Simulation(seed, network=STEADY, invariants=INVARIANTS)
    settings = settings_of(period=0.6)
    add_store(sim, settings, variant(RepairService, clock_grace=0))
    sim.add("alice", ObjectUser)
    sim.apply(script("0.01 alice bucket; 0.07 alice versioning"))
    rng = sim.world.rng_for("requests")
    keys = rng.sample(("a", "a/", "a/1", "a//1", "a/../b", "b", "./b"), 3)
    for number in range(1, 7):
        time = 0.25 * number
        sim.at(time).ask("alice", "put", [rng.choice(keys), f"v{number}"])
        sim.at(time + 0.1).ask("alice", "get", [rng.choice(keys)])
        seconds = 86_400 * rng.choice((0, 1, 20))
        for server in (GATEWAY, REPAIR):
            sim.at(time + 0.2).step_clock(server, seconds)
    sim.at(1.8).ask("alice", "list", [rng.randint(1, 2)])
    disks = [disk.name for disk in settings.disks]
    nemesis = Nemesis(("full_disk",), every=0.6, duration=0.3)
    sim.apply(nemesis.plan(rng, disks, 0.2, FAULT_DURATION))
    return sim


SWEEPS = {
    "objects": Sweep(
        trial,
        FAULT_DURATION + 0.6,
        (becomes_clean, *FINAL_CHECKS),
        name="objects",
        aimed=True,
        work=Succeeds("put"),
    ),
    "large_objects": Sweep(
        large_objects,
        FAULT_DURATION,
        (PartCopiesAreCorrect, can_be_read, becomes_clean, *FINAL_CHECKS),
        aimed=True,
    ),
    "minimal": SWEEP,
    "ageing": Sweep(
        ageing_bucket,
        FAULT_DURATION + 0.2,
        FINAL_CHECKS,
        aimed=True,
        work=Succeeds("put"),
    ),
    "minimal_keys": minimal_checks.KEY_SWEEP,
    "minimal_code": minimal_checks.CODE_SWEEP,
    "minimal_races": CONTENTION_SWEEP,
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal_races"].crashing_before_sync("*")
LISTING_SWEEPS = {
    "minimal": 45,
    "minimal_races": 15,
    "minimal_keys": 15,
    "minimal_code": 60,
    "minimal_syncs": 3,
}
