"""Ways to keep a database's log. A disk's name begins with its zone: a, b or c."""

import json
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from lessons.minimal import object_store
from lessons.minimal.storage_engine import Batch, WriteAheadLog
from lessons.node import MemoryDisk

Table = dict[str, str]


def replay(base: Table, log: Iterable[Batch]) -> Table:
    """Return a table with some changes applied. A value of None deletes its row."""
    rows: Batch = dict(base)
    for batch in log:
        rows.update(batch)
    return {key: value for key, value in rows.items() if value is not None}


class OneDisk:
    """Appends the log to each of its disks, and waits for ``quorum`` of them."""

    names: Sequence[str] = ("a1",)
    quorum = 1
    has_backups = False

    def __init__(self) -> None:
        self.disks = {name: MemoryDisk() for name in self.names}

    def store(self, name: str, position: int, batch: Batch) -> None:
        """Write a record to one disk. Each disk receives the records in order."""
        WriteAheadLog(self.disks[name], "log").append(batch)

    def recover(self) -> list[Batch]:
        """Return the longest log among the disks that still exist."""
        logs = [WriteAheadLog(disk, "log").recover() for disk in self.disks.values()]
        return max(logs, key=len, default=[])


class Replicas(OneDisk):
    """Has a copy in each zone, and waits for a majority."""

    names = ("a1", "b1", "c1")
    quorum = 2


class ErasureCode(OneDisk):
    """Stores each record as six fragments, of which any four suffice to read it."""

    names = ("a1", "a2", "b1", "b2", "c1", "c2")
    quorum = 6  # With fewer, an acknowledged record might not survive a zone.

    def store(self, name: str, position: int, batch: Batch) -> None:
        fragments = object_store.encode(json.dumps(batch).encode())
        self.disks[name].append(str(position), fragments[self.names.index(name)])

    def recover(self) -> list[Batch]:
        log: list[Batch] = []
        while True:
            found = {
                self.names.index(name): fragment
                for name, disk in self.disks.items()
                if (fragment := disk.read(str(len(log))))
            }
            if len(found) < object_store.K:
                return log
            padded = object_store.decode(found, size=sum(map(len, found.values())))
            log.append(json.loads(padded.rstrip(b"\0")))


class SharedLog(OneDisk):
    """Has two storage nodes in each zone, which build the rows from the log."""

    names = ("a1", "a2", "b1", "b2", "c1", "c2")
    quorum = 4

    def read(self, name: str, key: str, position: int) -> str | None:
        """Ask one storage node for a row, as it was after ``position`` records."""
        log = WriteAheadLog(self.disks[name], "log").recover()
        if len(log) < position:
            raise LookupError(f"{name} has only {len(log)} records: ask another node")
        return replay({}, log[:position]).get(key)


class Change(NamedTuple):
    """A record of the log, and the time at which it was committed."""

    time: float
    batch: Batch


class Archive:
    """Base backups and the log, kept in another region."""

    def __init__(self) -> None:
        self.bases: dict[float, Table] = {}  # By the time at which each was taken.
        self.log: list[Change] = []

    def restore(self, before: float) -> Table:
        """Return the table as it was just before a time, or {} if that is too old."""
        usable = [time for time in self.bases if time < before]
        if not usable:
            return {}
        taken = max(usable)
        later = [change.batch for change in self.log if taken < change.time < before]
        return replay(self.bases[taken], later)

    def expire(self, oldest: float) -> None:
        """Delete everything that is needed only to restore times before ``oldest``."""
        first = max((time for time in self.bases if time <= oldest), default=0)
        self.bases = {time: base for time, base in self.bases.items() if time >= first}
        self.log = [change for change in self.log if change.time > first]


class DiskWithBackups(OneDisk):
    """Also copies its bases and its log to an `Archive`."""

    has_backups = True


class ReplicasWithBackups(Replicas):
    """Needs its `Archive` only for the orders that no replica has."""

    has_backups = True
