"""The minimal store's erasure code and its keys, checked on objects of any size."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from random import Random

from lessons.check import Succeeds, Sweep, input_sweep, invariant
from lessons.check.sweeps.liveness import finish_plan
from lessons.minimal.object_store import (
    MetadataServer,
    StoreClient,
    TooFewFragments,
    decode,
    encode,
)
from lessons.node import TimedOut
from lessons.sim import Constant, DiskModel, Link, Simulation
from lessons.storage.object_store.study.checks import invariants
from lessons.storage.object_store.study.checks.observation import DISKS
from lessons.storage.object_store.study.minimal_scenarios import (
    ManualRepair,
    WatchedDisk,
)


def random_object(rng: Random) -> bytes:
    """Draw a few bytes, perhaps none, and perhaps with zeros that resemble padding."""
    return rng.randbytes(rng.randrange(14)) + bytes(rng.choice((0, 0, 2)))


@invariant("Any four intact fragments suffice to decode an object.")
def ObjectsAreIntact(rng: Random) -> Iterator[str]:
    """Decode fragments that arrive in any order. Too few must give no wrong answer."""
    data = random_object(rng)
    fragments = encode(data)
    for count in (3, 4, 4, 5, 6):
        kept = rng.sample(range(len(fragments)), count)
        try:
            if (found := decode({i: fragments[i] for i in kept}, len(data))) != data:
                yield f"the fragments {kept} of {data!r} give {found!r}"
        except TooFewFragments:
            if count >= 4:
                yield f"the fragments {kept} cannot be decoded"


class Owner(StoreClient):
    """Puts and gets several keys, one operation at a time."""

    async def ask_put(self, key: str, if_absent: bool) -> None:
        """Store a random object."""
        data = random_object(self.rng)
        self.begin("put", key, data, if_absent).ok(await self.put(key, data, if_absent))

    async def ask_get(self, key: str) -> None:
        """Read an object."""
        operation = self.begin("get", key)
        try:
            operation.ok(await self.get(key))
        except (TimedOut, TooFewFragments) as error:
            operation.fail(type(error).__name__)

    async def session(self) -> None:
        """Perform a random operation every second."""
        while True:
            await self.sleep(1.0 - self.now % 1.0 + 0.01)
            key = self.rng.choice(("a", "ab", "b"))
            if self.rng.random() < 0.5:
                await self.ask_get(key)
            else:
                with suppress(TimedOut):
                    await self.ask_put(key, self.rng.random() < 0.3)


class AgeingDisk(WatchedDisk):
    """Can also lose whole files."""

    def ask_lose(self) -> None:
        """Remove every file that is not empty."""
        for file in self.disk.files():
            if self.disk.read(file):
                self.disk.remove(file)
        self.disk.sync()


def ageing_disks(seed: int) -> Simulation:
    """Between operations, damage two disks or repair them, and restart any server."""
    rng = Random(seed)
    sim = Simulation(seed, network=Link(Constant(0.005)), disk=DiskModel(keep=0.0))
    sim.add(DISKS, AgeingDisk)
    sim.add("metadata", MetadataServer)
    sim.add("repair", ManualRepair, disks=DISKS)
    sim.add("alice", Owner, disks=DISKS)
    damaged = rng.sample(DISKS, 2)
    for second in range(1, 12):
        sim.at(second + 0.3).restart(rng.choice(("metadata", rng.choice(DISKS))))
        if rng.random() < 0.4:
            sim.at(second + 0.4).ask("repair", "round")
        damage = rng.choice(("wipe", "corrupt", "lose"))
        sim.at(second + 0.9).ask(rng.choice(damaged), damage)
    for disk in damaged:
        sim.at(rng.randint(8, 12) + 0.95).isolate(disk)
    return sim


@invariant("A get returns its key's latest object, even with two disks damaged.")
def OperationsAreLinearizable(sim: Simulation) -> Iterator[str]:
    """Compare a history in which no operations overlap with a dictionary."""
    stored: dict[str, bytes] = {}
    for each in sim.history():
        key = each.args[0]
        if each.name == "get":
            if each.returned and each.value != stored.get(key):
                yield f"a get of {key} gives {each.value!r}, not {stored.get(key)!r}"
        elif each.outcome == "ok":
            _, data, if_absent = each.args
            if each.value != (not if_absent or key not in stored):
                yield f"a put of {key} with if_absent={if_absent} returns {each.value}"
            if each.value:
                stored[key] = data


def DisksMatchMetadata(sim: Simulation) -> str | None:
    """The repair service restores every fragment, and removes every orphan."""
    finish_plan(sim, settle=0.01)
    sim.faults.crash("alice")
    sim.faults.heal()
    for _ in range(20):
        sim.faults.ask("repair", "round")
        sim.run(sim.now + 1.0)
        if sim.violation or not invariants.DisksMatchMetadata(sim):
            return None
    return f"after 20 rounds, {invariants.DisksMatchMetadata(sim)}"


CODE_SWEEP = input_sweep(ObjectsAreIntact)
KEY_SWEEP = Sweep(
    ageing_disks,
    12.9,
    (OperationsAreLinearizable, DisksMatchMetadata),
    work=Succeeds("put"),
)
