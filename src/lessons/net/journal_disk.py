"""A disk that keeps its contents in memory and logs every change to one journal.

With a single journal, one flush makes many changes durable, and a crash leaves a prefix
of the writes, which is more than ``Disk`` promises. When most of the journal is
obsolete, it is compacted by rewriting it from the current contents.

Compaction needs free space, and so do the records for a deletion or a restart. Some
space is therefore reserved, so that a node can still do these things on a full disk.
"""

from __future__ import annotations

import gc
import json
import os
import weakref
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from struct import Struct
from types import ModuleType
from typing import Any

from lessons.net.disk_reserve import Reserve, free_space
from lessons.net.errors import StorageFailed, StorageLocked
from lessons.net.journal import Journal, JournalFull
from lessons.net.value_codec import Values
from lessons.node import DiskFull
from lessons.node.compact_json import compact
from lessons.node.disk import Store

try:
    import fcntl

    _fcntl: ModuleType | None = fcntl
except ImportError:  # not available on Windows
    _fcntl = None

_WRITE = Struct(">QH")
# The operations other than put and write, all of which can free space.
_CHANGES = (
    "delete",
    "truncate",
    "rename",
    "remove",
)
LOCK = "lock"
# Compact only when at least this many bytes of the journal are obsolete.
MIN_GARBAGE = 1024 * 1024


class JournalDisk(Store):
    """A durable ``Disk`` whose contents fit in memory.

    ``sync`` does not block. It calls ``asked``, and the caller must then call ``flush``
    and hold back the node's later messages until that returns.

    Args:
        owner: The name of the node, for error messages.
        folder: The data directory. It is created if necessary, and locked.
        values: The codec for the table's values, such as ``MessageRegistry.values``.
        asked: Called by ``sync`` if there are unsynced writes.
        capacity: The size of the disk in bytes, or None for no limit.

    Raises:
        StorageLocked: If another process is using the directory.
        StorageFailed: If the journal is damaged or cannot be decoded.
        DiskFull: If there is no space to record the start.
    """

    def __init__(
        self,
        owner: str,
        folder: Path,
        values: Values,
        asked: Callable[[], None],
        capacity: int | None = None,
    ) -> None:
        super().__init__(owner, capacity)
        self._values = values
        self._on_sync = asked
        self.lives = 0  # the number of times this directory has been opened
        self.unsynced = False
        folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        self._resources = ExitStack()
        weakref.finalize(self, self._resources.close).atexit = False
        try:
            lock = locked(folder)
        except StorageLocked:
            gc.collect()  # The holder may be a disk that nothing refers to any more.
            lock = locked(folder)
        self._resources.callback(os.close, lock)
        self._journal = Journal(folder)
        self._resources.callback(self._journal.close)
        self.folder = folder
        self._reserve = Reserve(folder)
        self._live_size = 0  # the journal's size when it last held no obsolete records
        self._incompressible_size = (
            0  # its size when compaction was last found not to help
        )
        self._reserve_used = False
        self._put_sizes: dict[str, int] = {}  # the record size of each key's value
        try:
            for payload in self._journal.read():
                self._replay(payload)
            self._record_start()
        except BaseException:
            self.close()
            raise

    def _record_start(self) -> None:
        self.lives += 1
        self._record(self._start_record(), freeing=True)
        self._journal.sync()
        self._reserve.keep(self._journal.size)
        self._live_size = min(self._journal.size, self._snapshot_size())

    def change(self, name: str, *args: Any) -> None:
        """See ``Store.change``. The journal is written before memory is updated."""
        payload = self._payload(name, args)
        self._record(payload, name in _CHANGES)
        self._apply(name, args, len(payload))
        self.unsynced = True

    def _apply(self, name: str, args: Sequence[Any], record_size: int) -> None:
        getattr(self.seen, name)(*args)
        if name == "put":
            self._put_sizes[args[0]] = record_size
        elif name == "delete":
            self._put_sizes.pop(args[0], None)

    def reserve(self, growth: int, spare: int = 0) -> None:
        """See ``Store.reserve``. Also checks ``spare`` against the real disk."""
        super().reserve(growth, spare)
        if (
            spare
            and self._free() < growth + spare
            and not (self._rewrite() and self._free() >= growth + spare)
        ):
            raise DiskFull(self.owner, growth, int(max(0, self._free())))

    def _free(self) -> float:
        return free_space(self.folder, self._journal.size)

    def _record(self, payload: bytes, freeing: bool) -> None:
        """Append a record. If full, compact, or use the reserve if ``freeing``."""
        try:
            self._journal.append(payload)
        except JournalFull as full:
            if not self._rewrite():
                self._reserve_used = freeing and self._reserve.release()
                if not self._reserve_used:
                    raise DiskFull(self.owner, full.wanted, 0) from None
            self._record(payload, freeing)

    def sync(self) -> None:
        """See ``Disk.sync``. Requests a flush if there are unsynced writes."""
        if self.unsynced:
            self.unsynced = False
            self._on_sync()

    def flush(self) -> None:
        """Make all earlier writes durable. Safe to call from another thread.

        Raises:
            StorageFailed: If the journal cannot be synced.
        """
        self._journal.sync()

    def maintain(self) -> None:
        """Compact the journal if most of it is obsolete."""
        if self._reserve_used:
            self._reserve_used = False
            self._rewrite()
        garbage = self._journal.size - self._live_size
        if garbage < max(MIN_GARBAGE, self._live_size):
            return
        live_size = self._snapshot_size()
        if live_size > self._journal.size // 2:
            # The growth is live data, so compaction would not help. Measure it again
            # once the journal has grown by half.
            self._live_size = max(live_size, self._journal.size * 3 // 4)
            return
        self._replace([*self._snapshot()])

    def _rewrite(self) -> bool:
        """Compact the journal if that frees space, and return whether it did."""
        if self._journal.size != self._incompressible_size:
            records = [*self._snapshot()]
            if sum(map(len, records)) < self._journal.size * 7 // 8:
                self._reserve.release()
                if self._replace(records):
                    return True
            self._incompressible_size = self._journal.size
        return False

    def _replace(self, records: list[bytes]) -> bool:
        """Replace the journal with these records. Return False if they do not fit."""
        try:
            self._journal.replace(records)
            self._live_size = self._journal.size
            return True
        except JournalFull:
            return False  # the old journal is still valid
        finally:
            self._reserve.keep(self._journal.size)

    def close(self) -> None:
        """Close the journal and unlock the directory."""
        self._resources.close()

    # Record format: a type letter, followed by the change

    def _payload(self, name: str, args: tuple[Any, ...]) -> bytes:
        if name == "write":
            file, offset, data = args
            encoded_name: bytes = file.encode()
            return b"".join(
                (b"w", _WRITE.pack(offset, len(encoded_name)), encoded_name, data)
            )
        if name == "put":
            key, value = args
            return b"j" + compact([name, key, self._values.encode(value)]).encode()
        return b"j" + compact([name, *args]).encode()

    def _start_record(self) -> bytes:
        return b"j" + compact(["life", self.lives]).encode()

    def _replay(self, payload: bytes) -> None:
        try:
            if payload[:1] == b"w":
                offset, length = _WRITE.unpack_from(payload, 1)
                start = 1 + _WRITE.size
                self.seen.write(
                    payload[start : start + length].decode(),
                    offset,
                    payload[start + length :],
                )
                return
            name, *args = json.loads(payload[1:])
            if name == "life":
                (self.lives,) = args
            elif name == "put":
                key, value = args
                self._apply(name, (key, self._values.decode(value)), len(payload))
            elif name in _CHANGES:
                self._apply(name, args, len(payload))
            else:
                raise ValueError(f"unknown operation {name!r}")
        except (ValueError, TypeError, AttributeError) as error:
            raise StorageFailed(
                f"the disk of {self.owner} has a record that this version of the code "
                f"can't read: {error}"
            ) from error

    def _snapshot_size(self) -> int:
        """Return the size of ``_snapshot``, without pausing the node to encode it."""
        files = sum(
            len(self._payload("write", (name, 0, b""))) + len(data)
            for name, data in self.seen.files.items()
        )
        return len(self._start_record()) + sum(self._put_sizes.values()) + files

    def _snapshot(self) -> Iterator[bytes]:
        """Yield the records that recreate the current contents."""
        yield self._start_record()
        yield from (
            self._payload("put", (key, value)) for key, value in self.seen.table.items()
        )
        yield from (
            self._payload("write", (name, 0, bytes(data)))
            for name, data in self.seen.files.items()
        )


def locked(folder: Path) -> int:
    """Lock a directory and return the lock's descriptor, or raise StorageLocked."""
    handle = os.open(folder / LOCK, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        if _fcntl is not None:
            _fcntl.flock(handle, _fcntl.LOCK_EX | _fcntl.LOCK_NB)
    except OSError:
        os.close(handle)
        raise StorageLocked(
            f"{folder} is in use by another process, or by a disk that is still open "
            "in this one: stop that process, close that disk (or `del` the store that "
            "uses it), or choose another folder"
        ) from None
    return handle
