"""A simulated disk, on which a crash can lose or tear the writes that were not synced.

The crash model follows Pillai et al. 2014, "All File Systems Are Not Created Equal".
Each unsynced write is kept or lost independently, so a later write can survive an
earlier one, and a write to a file can be torn. The key-value table behaves like a store
with checksums: a torn put is lost entirely.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf
from random import Random
from typing import Any, Protocol

from lessons.node import DiskFull, SyncFailed
from lessons.node.disk import Contents, Store
from lessons.node.validation import LARGEST, convert_numbers, in_range, seconds


@dataclass(frozen=True)
class DiskModel:
    """The behaviour of the disks in a simulation.

    Attributes:
        sync: The duration of one sync in seconds.
        keep: The probability that an unsynced write survives a crash.
        tear: The probability that a surviving unsynced write to a file is cut short.
        capacity: The size of each disk in bytes, or None for no limit.
        fail_stop: Whether a node whose sync has failed is stopped even if it catches
            the error, as over TCP. Turn it off only to show why that is necessary.

    Raises:
        BadDelay: If ``sync`` is negative or not a finite number.
        ValueError: If a probability or the capacity is out of range.
    """

    sync: float = 0.0
    keep: float = 0.5
    tear: float = 0.25
    capacity: int | None = None
    fail_stop: bool = True

    def __post_init__(self) -> None:
        convert_numbers(self, "sync", "keep", "tear", "capacity")
        seconds("sync", self.sync)
        for name in ("keep", "tear"):
            if not in_range(getattr(self, name), 0, 1):
                raise ValueError(
                    f"{name} is {getattr(self, name)!r}: it must be a probability from "
                    "0 to 1"
                )
        if self.capacity is not None and not in_range(self.capacity, 0, LARGEST):
            raise ValueError(
                f"capacity is {self.capacity!r}: it must be 0 bytes or more, or None"
            )


class _Write:
    """A modification that is issued at ``made_at`` and durable from ``durable_at``."""

    __slots__ = ("args", "durable_at", "made_at", "name")

    def __init__(self, name: str, args: tuple[Any, ...], made_at: float) -> None:
        self.name = name
        self.args = args
        self.made_at = made_at
        self.durable_at = inf

    def apply(self, contents: Contents) -> None:
        getattr(contents, self.name)(*self.args)


def _is_possible(write: _Write, fate: str | None) -> bool:
    return fate in (None, "kept", "lost") or (fate == "torn" and write.name == "write")


class Time(Protocol):
    """The source of time for a simulated disk."""

    def time(self) -> float:
        """Return the current virtual time in seconds."""

    def spend(self, seconds: float) -> float:
        """Block the process for ``seconds`` more and return when it will be free."""


class SimDisk(Store):
    """The simulator's implementation of ``Disk``. It survives its node's crashes.

    Args:
        owner: The name of the node.
        model: The disk's speed, capacity and crash behaviour.
        rng: The generator that decides what a crash does to unsynced writes.
        time: The source of virtual time.
    """

    def __init__(self, owner: str, model: DiskModel, rng: Random, time: Time) -> None:
        super().__init__(owner, model.capacity)
        self.model = model
        self.rng = rng
        self._time = time
        self._durable = Contents()
        self._pending: deque[_Write] = deque()
        self.slowness = 1.0
        self.failing = False  # the next sync fails
        self._sees_lost_writes = False  # the process sees writes lost by a failed sync
        self.failure: SyncFailed | None = None  # set while the node is being stopped
        self.off = False  # the node is down, so writes are ignored
        self.writes = 0  # the number of modifications so far
        self.errors = 0  # the number of failed syncs and refused writes

    def reserve(self, growth: int, spare: int = 0) -> None:
        """See ``Store.reserve``."""
        try:
            super().reserve(growth, spare)
        except DiskFull:
            self.errors += 1
            raise

    def sync(self) -> None:
        """See ``Disk.sync``. The writes become durable only when the sync completes."""
        if self.failure is not None:
            raise self.failure
        done = self._time.spend(self.model.sync * self.slowness)
        if self.failing:
            self._fail()
        for write in self._pending:
            if write.durable_at > done:
                write.durable_at = done
        self._apply_synced()

    def _fail(self) -> None:
        """Lose the unsynced writes, but leave them visible to the process."""
        self.failing = False
        self._sees_lost_writes = True
        self._pending = deque(
            write for write in self._pending if write.durable_at < inf
        )
        self.errors += 1
        error = SyncFailed(self.owner)
        self.on_sync_failure(error)
        raise error

    def corrupt(self, name: str, offset: int) -> None:
        """Flip the lowest bit of a durable byte, if the byte exists.

        The process sees the corruption unless it has since changed that byte.
        """
        self._apply_synced()
        kept = self._durable.files.get(name, bytearray())
        seen = self.seen.files.get(name, bytearray())
        if offset < len(kept):
            if seen[offset : offset + 1] == kept[offset : offset + 1]:
                seen[offset] ^= 1
            kept[offset] ^= 1

    def crash(self, fates: Sequence[str] | None = None) -> dict[str, int]:
        """Keep, lose or tear each write that is not yet durable.

        Args:
            fates: "kept", "lost" or "torn" for each such write, in order, or one of
                these for all of them. By default the outcomes are random.

        Returns:
            The number of writes with each outcome.

        Raises:
            ValueError: If ``fates`` does not have one valid outcome for each write.
                Only a write to a file can be torn.
        """
        unsynced = self._unsynced()
        if isinstance(fates, str) and fates in ("kept", "lost", "torn"):
            fates = [fates] * len(unsynced)
        given: Sequence[str | None] = [None] * len(unsynced) if fates is None else fates
        if len(given) != len(unsynced) or not all(map(_is_possible, unsynced, given)):
            names = ", ".join(write.name for write in unsynced) or "nothing"
            raise ValueError(
                f"writes is {fates!r}: give one outcome for each of {names}: kept, "
                "lost or (for a file write) torn"
            )
        counts = {"kept": 0, "lost": 0, "torn": 0}
        for write, fate in zip(unsynced, given, strict=True):
            counts[self._crash_write(write, fate)] += 1
        self._pending.clear()
        self.failing = self._sees_lost_writes = False
        self.failure = None
        self.seen = Contents()
        self.seen.table = dict(self._durable.table)
        self.seen.files = {
            name: bytearray(data) for name, data in self._durable.files.items()
        }
        return counts

    def possible_fates(self) -> list[tuple[str, ...]]:
        """Return the outcomes that a crash could have for each non-durable write."""
        keep = self.model.keep
        tear = self.model.tear
        chances = {"lost": 1 - keep, "kept": keep * (1 - tear), "torn": keep * tear}
        of_file = tuple(fate for fate, chance in chances.items() if chance)
        of_table = ("lost",) * (keep < 1) + ("kept",) * (keep > 0)
        return [
            of_file if write.name == "write" else of_table for write in self._unsynced()
        ]

    @property
    def limit(self) -> int | None:
        """The capacity in bytes set by a fault, or None if the model's applies."""
        return None if self.capacity == self.model.capacity else self.capacity

    @property
    def needs_sync(self) -> bool:
        """Whether there is a write for which no sync has even been started."""
        return any(write.durable_at == inf for write in self._pending)

    def contents(self) -> tuple[Any, ...]:
        """Return all the state that determines the disk's future behaviour."""
        pending = tuple(self.in_doubt())
        seen = (self.seen.table, self.seen.files) if self._sees_lost_writes else ()
        return (
            self._durable.table,
            self._durable.files,
            pending,
            self.capacity,
            self.failing,
            seen,
        )

    def in_doubt(self) -> list[tuple[str, tuple[Any, ...]]]:
        """Return the operation and arguments of each write that a crash could lose."""
        return [(write.name, write.args) for write in self._unsynced()]

    def _unsynced(self) -> list[_Write]:
        """Return the non-durable writes, except those queued behind a running sync."""
        self._apply_synced()
        return [write for write in self._pending if write.made_at <= self._time.time()]

    def _apply_synced(self) -> None:
        """Apply the writes whose sync has completed to the durable contents."""
        now = self._time.time()
        while self._pending and self._pending[0].durable_at <= now:
            self._pending.popleft().apply(self._durable)

    def _crash_write(self, write: _Write, given: str | None) -> str:
        """Apply a crash to one write and return the outcome, random unless given."""
        fate = given or self._random_fate(write)
        if fate == "torn":
            name, offset, data = write.args
            self._durable.write(
                name, offset, data[: int(self.rng.random() * len(data))]
            )
        elif fate == "kept":
            write.apply(self._durable)
        return fate

    def _random_fate(self, write: _Write) -> str:
        if self.rng.random() >= self.model.keep:
            return "lost"
        return (
            "torn"
            if write.name == "write" and self.rng.random() < self.model.tear
            else "kept"
        )

    def change(self, name: str, *args: Any) -> None:
        """See ``Store.change``. The modification is not durable until a sync."""
        if self.off:
            return
        if self.failure is not None:
            raise self.failure
        write = _Write(name, args, self._time.spend(0.0))
        write.apply(self.seen)
        self.writes += 1
        self._pending.append(write)
