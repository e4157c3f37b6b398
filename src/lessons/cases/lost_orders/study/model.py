"""A day of orders, a disaster, and the recovery. Times are in hours."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from math import inf
from random import Random
from typing import NamedTuple

from lessons.cases.lost_orders import designs
from lessons.cases.lost_orders.designs import Archive, Change, OneDisk, Table, replay
from lessons.node import require

DAY = 24
BASE_INTERVAL = 4
#: The milliseconds that a write to each zone takes, unless its disk stalls.
LATENCY = {"a": 1, "b": 2, "c": 3}
STALL = 50
STALL_CHANCE = 0.02
DELETE = "Mistaken DELETE"
DISASTERS = ("Dead disk", "Lost zone", "Zone and a disk", "Lost region", DELETE)
REPAIRS = ("Restore in place", "Copy rows back")
DESIGNS: dict[str, type[OneDisk]] = {
    "Three replicas": designs.Replicas,
    "Erasure code": designs.ErasureCode,
    "Shared log": designs.SharedLog,
    "Disk + backups": designs.DiskWithBackups,
    "Replicas + backups": designs.ReplicasWithBackups,
}


@dataclass(frozen=True)
class Day:
    """The conditions of a run.

    Attributes:
        disaster: One of `DISASTERS`.
        strikes: When it happens.
        interval: How often the log is copied to the archive.
        retention: How far back the archive must be able to restore.
        unnoticed: How long the shop carries on after a mistaken DELETE.
        repair: One of `REPAIRS`, for a mistaken DELETE.
    """

    disaster: str = "Lost zone"
    strikes: float = 15
    interval: float = 2
    retention: float = 12
    unnoticed: float = 3
    repair: str = REPAIRS[0]


class Recovery(NamedTuple):
    """What a disaster has left.

    Attributes:
        orders: Whether each order survived, by its time.
        store: The design, with its remaining disks.
        archive: Its backups, if it has any.
        space: The size of its disks and backups, as a multiple of that of the orders.
    """

    orders: Mapping[float, bool]
    store: OneDisk
    archive: Archive | None
    space: float

    @property
    def lost(self) -> int:
        """The number of acknowledged orders that are gone."""
        return sum(not is_kept for is_kept in self.orders.values())


def destroyed(disaster: str, names: Sequence[str]) -> Sequence[str]:
    """Return the disks that a disaster destroys. It strikes the nearest zone first."""
    names = sorted(names)
    in_zone = sum(name[0] == names[0][0] for name in names)
    counts = (1, in_zone, in_zone + 1, len(names), 0)
    return names[: dict(zip(DISASTERS, counts, strict=True))[disaster]]


def acknowledgements(store: OneDisk, rng: Random) -> list[tuple[int, str]]:
    """Return the delays and names of the disks that form one write's quorum."""
    for name in store.names:
        require(name[:1] in LATENCY, "a disk", name, "in zone a, b or c")
    count = len(store.names)
    require(1 <= store.quorum <= count, "quorum", store.quorum, f"from 1 to {count}")
    delays = [
        (LATENCY[name[0]] + STALL * (rng.random() < STALL_CHANCE), name)
        for name in store.names
    ]
    return sorted(delays)[: store.quorum]


def write(store: OneDisk, log: Sequence[Change], rng: Random) -> None:
    """Store a log, stopping at the moment when its last record is acknowledged."""
    quorum = [name for _, name in acknowledgements(store, rng)]
    for position, change in enumerate(log):
        for name in quorum if position == len(log) - 1 else store.names:
            store.store(name, position, change.batch)


def orders_until(end: float, rng: Random) -> list[Change]:
    """Return one order for each half hour."""
    times = [(slot + rng.uniform(0.3, 0.7)) / 2 for slot in range(int(2 * end))]
    return [
        Change(time, {f"order {number}": f"{rng.randint(2, 9)} hats"})
        for number, time in enumerate(times)
    ]


def archived(log: Sequence[Change], day: Day, now: float) -> Archive:
    """Return the archive as the regular jobs have left it just before ``now``."""
    archive = Archive()
    for time in range(0, DAY, BASE_INTERVAL):
        if time < now:
            archive.bases[time] = replay({}, (c.batch for c in log if c.time <= time))
    copied = (now - 1e-9) // day.interval * day.interval
    if day.disaster == DELETE:
        copied = now  # The disk is intact, so the operator copies the rest.
    archive.log = [change for change in log if change.time <= copied]
    archive.expire(now - day.retention)
    return archive


def survive(design: str, day: Day, seed: int | str = 1) -> Recovery:
    """Run a day on one of the `DESIGNS`. The seed decides orders and stalls."""
    rng = Random(seed)
    is_mistake = day.disaster == DELETE
    now = min(DAY, day.strikes + day.unnoticed * is_mistake)
    orders = orders_until(now, rng)
    log = list(orders)
    if is_mistake:
        keys = [key for each in orders if each.time < day.strikes for key in each.batch]
        log.insert(len(keys), Change(day.strikes, dict.fromkeys(keys)))
    store = DESIGNS[design]()
    write(store, log, rng)
    for name in destroyed(day.disaster, store.names):
        store.disks.pop(name, None)
    table = replay({}, store.recover())
    archive = archived(log, day, now) if store.has_backups else None
    copies = space(design)
    if archive:
        rows = len(archive.log) + sum(map(len, archive.bases.values()))
        copies += rows / len(orders)
        table = _repaired(table, archive, day)
    kept = {each.time: each.batch.items() <= table.items() for each in orders}
    return Recovery(kept, store, archive, copies)


def _repaired(table: Table, archive: Archive, day: Day) -> Table:
    if day.disaster != DELETE:
        return archive.restore(before=inf) | table
    restored = archive.restore(before=day.strikes)
    return restored | table if day.repair == "Copy rows back" else restored or table


@cache
def space(design: str) -> float:
    """Return the bytes on disk per byte of data, for a record of 2,000 bytes."""
    store = DESIGNS[design]()
    for name in store.names:
        store.store(name, 0, {"order": "x" * 2000})
    disks = store.disks.values()
    return sum(len(disk.read(file)) for disk in disks for file in disk.files()) / 2000
