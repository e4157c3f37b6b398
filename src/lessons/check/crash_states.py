"""Enumerate the disk states that a power failure could leave at any point of a run.

>>> disk = RecordingDisk()
>>> disk.put("balance", 10)
>>> disk.sync()
>>> sorted({crash.disk().get("balance", 0) for crash in crashes(disk.record)})
[0, 10]

Pillai et al. (2014) found crash-consistency bugs in real applications this way. Each
unsynced change is independently kept, lost or, for a file write, torn in the middle.
The number of states triples with every change between two syncs, so keep that number
small.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, field
from itertools import product
from typing import Any

from lessons.node import MemoryDisk
from lessons.node.disk import Contents

# The name of a ``Disk`` operation and its arguments.
Change = tuple[str, tuple[Any, ...]]
_DESCRIPTIONS = {
    "write": "write to",
    "truncate": "truncation of",
    "rename": "rename of",
    "remove": "removal of",
}


def describe(change: Change) -> str:
    """Describe a change briefly, as in "write to log"."""
    name, args = change
    return f"{_DESCRIPTIONS.get(name, name)} {args[0]}"


class RecordingDisk(MemoryDisk):
    """An in-memory disk that records its operations.

    Attributes:
        record: The changes in order, with None for each sync.
    """

    def __init__(self, owner: str = "this process") -> None:
        super().__init__(owner)
        self.record: list[Change | None] = []

    def change(self, name: str, *args: Any) -> None:
        self.record.append((name, args))
        super().change(name, *args)

    def sync(self) -> None:
        self.record.append(None)

    def cut_power(self) -> None:
        """Lose every change since the last sync, on a disk that started empty."""
        while self.record and self.record[-1] is not None:
            self.record.pop()
        synced = [change for change in self.record if change is not None]
        self.seen = contents_after(Contents(), synced, ["kept"] * len(synced))


@dataclass(frozen=True)
class Crash:
    """One possible result of a power failure.

    Attributes:
        steps: The number of recorded operations that ran before the failure.
        fates: Each unsynced change, preceded by "kept", "lost" or "torn".
        contents: The surviving contents of the disk.
    """

    steps: int
    fates: tuple[tuple[str, Change], ...]
    contents: Contents = field(repr=False)

    def disk(self) -> MemoryDisk:
        """Return a new, writable disk with the surviving contents."""
        disk = MemoryDisk()
        disk.seen = deepcopy(self.contents)
        return disk

    def __str__(self) -> str:
        parts = (f"{describe(change)} {fate}" for fate, change in self.fates)
        return ", ".join(parts) or "no unsynced changes"


def crashes(
    record: Sequence[Change | None], initial: Contents | None = None
) -> Iterator[Crash]:
    """Yield every distinct crash state at each point of a record, earliest first.

    Args:
        record: The operations of a ``RecordingDisk``.
        initial: The durable contents before them, if the disk was not empty.
    """
    durable = initial or Contents()
    unsynced = list[Change]()
    for steps, change in enumerate([*record, None]):
        seen: set[str] = set()  # The states already yielded at this point.
        for fates in product(("kept", "lost", "torn"), repeat=len(unsynced)):
            contents = contents_after(durable, unsynced, fates)
            found = repr(
                (sorted(contents.table.items()), sorted(contents.files.items()))
            )
            if found not in seen:
                seen.add(found)
                yield Crash(steps, tuple(zip(fates, unsynced, strict=True)), contents)
        if change is not None:
            unsynced.append(change)
        else:
            durable = contents_after(durable, unsynced, ["kept"] * len(unsynced))
            unsynced.clear()


def contents_after(
    durable: Contents, unsynced: Sequence[Change], fates: Sequence[str]
) -> Contents:
    """Return the disk contents after keeping, losing or tearing each change."""
    contents = Contents()
    contents.table = dict(durable.table)
    contents.files = {name: bytearray(data) for name, data in durable.files.items()}
    for (name, args), fate in zip(unsynced, fates, strict=True):
        if fate == "torn" and name == "write":
            args = (*args[:2], args[2][: len(args[2]) // 2])
        if fate != "lost":
            getattr(contents, name)(*args)
    return contents
