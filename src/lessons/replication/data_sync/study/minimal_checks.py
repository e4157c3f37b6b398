"""Random use of the minimal replicas, judged by what their users wrote and read."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from itertools import product
from math import inf
from random import Random
from typing import ClassVar, cast

from lessons.check import Changes, Sweep, invariant, log_uniform, variant
from lessons.check.sweeps.liveness import eventually
from lessons.minimal.data_sync import Record, Replica
from lessons.node import DiskFailed
from lessons.replication.data_sync.study.minimal_invariants import CheckpointIsSafe
from lessons.replication.data_sync.study.minimal_scenarios import (
    DEVICES,
    INVARIANTS,
    WatchedReplica,
)
from lessons.sim import Link, Nemesis, Simulation, Uniform

KEYS = ("tent", "rope", "kit/key/ring")


class UsedReplica(WatchedReplica):
    """Records its user's edits outside the device, where no crash can undo them."""

    written: ClassVar[dict[str, set[str]]]  # By key, for all devices together.
    replaced: ClassVar[set[str]]
    battery = inf  # The number of records that it can still receive.

    def ask_write(self, key: str = "tent", value: str = "4 persons") -> None:
        self.replaced.update(self.read(key))
        super().ask_write(key, value)
        self.written[key].add(value)

    def ask_delete(self, key: str = "tent") -> None:
        self.replaced.update(self.read(key))
        super().ask_delete(key)

    def ask_fail(self, records: int) -> None:
        """Crash in the middle of a pull, after receiving this many more records."""
        self.battery = records

    def receive(self, key: str, theirs: Record) -> None:
        self.battery -= 1
        if self.battery < 0:
            raise DiskFailed("the battery is empty")
        super().receive(key, theirs)


def busy_devices(seed: int, design: type[Replica] = Replica) -> Simulation:
    """Draw two to four devices with wrong clocks, their edits, and faults."""
    rng = Random(f"edits/{seed}")
    network = Link(Uniform(0.001, 0.1), loss=0.05, duplicate=0.05)
    sim = Simulation(seed, network=network, invariants=(*INVARIANTS, CheckpointIsSafe))
    names = (*DEVICES, "watch")[: rng.randint(2, 4)]
    used = variant(
        design, mixins=[UsedReplica], written=defaultdict(set), replaced=set()
    )
    for name in names:
        sim.add(name, used, interval=log_uniform(rng, 0.25, 1.0))
    keys = KEYS[: rng.randint(1, 3)]
    for number in range(rng.randint(3, 20)):
        at = sim.at(rng.randint(1, 15) / 5)  # So some edits have equal timestamps.
        if rng.random() < 0.3:
            at.ask(rng.choice(names), "delete", [rng.choice(keys)])
        else:
            value = f"edit {number}" if number else ""
            at.ask(rng.choice(names), "write", [rng.choice(keys), value])
    kinds = ("crash", "partition", "clock_step")
    sim.inject_random_faults(Nemesis(kinds, 0.5, log_uniform(rng, 0.02, 3.0)), 3.5)
    if rng.random() < 0.5:
        name, time = rng.choice(names), rng.uniform(0.2, 2.5)
        sim.at(time).ask(name, "fail", [rng.randint(0, 2)])
        sim.at(time + 1.0).restart(name)
    if rng.random() < 0.3:  # As if a device had been offline for a long time.
        sim.at(rng.uniform(0.2, 3.0)).step_clock(
            rng.choice(names), log_uniform(rng, 1, 1e8)
        )
    return sim


class Importer(WatchedReplica):
    """A device whose user can write many keys at once."""

    def ask_import(self, count: int) -> None:
        """Write ``count`` different keys."""
        for number in range(count):
            self.write(f"item {number}", "1")


def backlog(seed: int) -> Simulation:
    """The phone writes up to 300 keys between two of the laptop's pulls."""
    sim = Simulation(seed, invariants=(CheckpointIsSafe,))
    sim.add(DEVICES[:2], Importer, interval=0.5)
    count = round(log_uniform(sim.world.rng_for("keys"), 20, 300))
    sim.at(0.1).ask("phone", "import", [count])
    return sim


def running(sim: Simulation) -> list[UsedReplica]:
    """Return the devices that are up."""
    return [
        cast(UsedReplica, sim.node(name)) for name in sim.kinds if sim.state[name].up
    ]


@invariant("An acknowledged write exists on some device until a user replaces it.")
def NoLostEdits(sim: Simulation) -> Iterator[str]:
    """Read every key on every device, unless one is down."""
    devices = running(sim)
    if len(devices) == len(sim.kinds):
        for key, written in devices[0].written.items():
            found = {value for device in devices for value in device.read(key)}
            for value in sorted(written - devices[0].replaced - found):
                yield f"no device has “{value}”, although no user replaced it"


def Convergence(sim: Simulation) -> str | None:
    """All devices come to hold the same records, without any replaced value."""

    def differences() -> Iterator[str]:
        devices = running(sim)
        for key, device in product(KEYS, devices):
            current = sorted(device.written[key] - device.replaced)
            if Counter(found := device.read(key)) != Counter(current):
                yield f"the {device.name} reads {found} from “{key}”, not {current}"
            if device.record(key) != devices[0].record(key):
                yield f"the {device.name} and the {devices[0].name} differ on “{key}”"

    eventually(sim, lambda: not any(differences()), within=30.0, every=0.5)
    return next(differences(), None)


def Quiescence(sim: Simulation) -> str | None:
    """Once the devices agree, their change feeds stop growing."""
    for _ in range(5):
        before = [device.sequence for device in running(sim)]
        sim.run(sim.now + 1.2)
        if before == [device.sequence for device in running(sim)]:
            return None
    return "they keep saving records"


MINIMAL_SWEEP = Sweep(
    busy_devices,
    3.6,
    (NoLostEdits, Convergence, Quiescence),
    aimed=True,
    asynchronous=True,
)
BACKLOG_SWEEP = Sweep(backlog, 1.2, work=Changes("checkpoints"))
