"""A log-structured merge-tree (LSM tree) that survives power failures.

It has a write-ahead log, a memtable, SSTables, a manifest and full compaction. It
must be the only user of its disk, and must be reopened after any disk error.
``lessons.storage.storage_engine`` adds block indexes, Bloom filters, levels, snapshots
and group commit.
"""

import heapq
import json
from bisect import bisect_left
from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import Any
from zlib import crc32

from lessons.node import Corrupt, Disk

# A value of None is a tombstone: it records that the key was deleted.
Entry = tuple[str, str | None]
Batch = dict[str, str | None]


def encode_record(content: object) -> bytes:
    """Return a 4-byte checksum, a 4-byte length, and ``content`` as JSON."""
    payload = json.dumps(content).encode()
    # The checksum covers the length too, so a run of zeros is not a valid record.
    body = len(payload).to_bytes(4, "big") + payload
    return crc32(body).to_bytes(4, "big") + body


def decode_record(data: bytes, start: int = 0) -> tuple[Any, int] | None:
    """Return the content and end offset of a record, or None if it is invalid."""
    checksum = int.from_bytes(data[start : start + 4], "big")
    length = int.from_bytes(data[start + 4 : start + 8], "big")
    end = start + 8 + length
    if end > len(data) or crc32(data[start + 4 : end]) != checksum:
        return None
    return json.loads(data[start + 8 : end]), end


class WriteAheadLog:
    """An append-only file with one record for each batch of writes."""

    def __init__(self, disk: Disk, name: str) -> None:
        self.disk = disk
        self.name = name

    def append(self, batch: Batch, sync: bool = True) -> None:
        """Add a batch. With ``sync``, it is durable when this method returns."""
        self.disk.append(self.name, encode_record(batch))
        if sync:
            self.disk.sync()

    def recover(self) -> list[Batch]:
        """Return the batches before the first invalid record, and drop the rest."""
        data = self.disk.read(self.name)
        batches = []
        offset = 0
        while record := decode_record(data, offset):
            batch, offset = record
            batches.append(batch)
        # Remove the tail durably before anything is appended. Otherwise a later
        # recovery could find a discarded record behind the new ones.
        self.disk.truncate(self.name, offset)
        self.disk.sync()
        return batches


def read_file(disk: Disk, name: str) -> Any:
    """Return the content of a file that was synced as a single record."""
    record = decode_record(disk.read(name))
    if record is None:
        raise Corrupt(name, 0, "the record is invalid")
    content, _ = record
    return content


class SSTable:
    """An immutable file of entries, sorted by key."""

    def __init__(self, disk: Disk, name: str) -> None:
        self.disk = disk
        self.name = name

    def write(self, entries: Iterable[Entry]) -> None:
        """Create the file from sorted entries. It is durable after the next sync."""
        self.disk.write(self.name, 0, encode_record(list(entries)))

    def entries(self) -> list[Entry]:
        """Return all entries in key order."""
        return [(key, value) for key, value in read_file(self.disk, self.name)]

    def find(self, key: str) -> Entry | None:
        """Return the entry for ``key``, which may be a tombstone, if there is one."""
        entries = self.entries()
        index = bisect_left(entries, key, key=key_of)
        if index < len(entries) and key_of(entries[index]) == key:
            return entries[index]
        return None


def key_of(entry: Entry) -> str:
    """Return the key of an entry."""
    key, _ = entry
    return key


class LsmTree:
    """An ordered key-value store. Opening it performs crash recovery.

    Args:
        disk: The disk that holds its files.
        memtable_size: The memtable is flushed after this many puts and deletes.
        max_tables: A flush that leaves more SSTables than this starts a compaction.
    """

    def __init__(self, disk: Disk, memtable_size: int = 4, max_tables: int = 3) -> None:
        self.disk = disk
        self.memtable_size = memtable_size
        self.max_tables = max_tables
        manifest: dict[str, Any] = {"tables": [], "log": "1.log", "last_file": 1}
        if "MANIFEST" in disk.files():
            manifest = read_file(disk, "MANIFEST")
        self.last_file: int = manifest["last_file"]
        # The newest SSTable comes first.
        self.tables = [SSTable(disk, name) for name in manifest["tables"]]
        self.log = WriteAheadLog(disk, manifest["log"])
        self.memtable: Batch = {}
        self.logged = 0  # Overwrites count too, because they make the log longer.
        for batch in self.log.recover():
            self.memtable.update(batch)
            self.logged += len(batch)
        self.remove_unused_files()

    def write(self, batch: Batch, sync: bool = True) -> None:
        """Apply all the writes in ``batch`` atomically. None deletes a key."""
        self.log.append(batch, sync)
        self.memtable.update(batch)
        self.logged += len(batch)
        if self.logged >= self.memtable_size:
            self.flush()

    def flush(self) -> None:
        """Move the memtable into a new SSTable, and start an empty log."""
        if not self.memtable:
            return
        table = SSTable(self.disk, self.new_file_name("sst"))
        table.write(sorted(self.memtable.items()))
        self.tables.insert(0, table)
        self.log = WriteAheadLog(self.disk, self.new_file_name("log"))
        self.memtable = {}
        self.logged = 0
        self.save_manifest()
        self.remove_unused_files()
        if len(self.tables) > self.max_tables:
            self.compact()

    def new_file_name(self, extension: str) -> str:
        """Return a name that no current file has, such as "2.sst"."""
        self.last_file += 1
        return f"{self.last_file}.{extension}"

    def save_manifest(self) -> None:
        """Switch to the current SSTables and log, atomically and durably."""
        names = [table.name for table in self.tables]
        manifest = {"tables": names, "log": self.log.name, "last_file": self.last_file}
        self.disk.write("MANIFEST.tmp", 0, encode_record(manifest))
        self.disk.sync()  # The new files must be durable before the switch.
        self.disk.rename("MANIFEST.tmp", "MANIFEST")
        self.disk.sync()  # The switch must be durable before old files are removed.

    def remove_unused_files(self) -> None:
        """Remove replaced files, and any that a crash left half-written."""
        used = {"MANIFEST", self.log.name, *(table.name for table in self.tables)}
        for name in self.disk.files():
            if name not in used:
                self.disk.remove(name)

    def get(self, key: str) -> str | None:
        """Return the value of ``key``, or None if it is absent or deleted."""
        if key in self.memtable:
            return self.memtable[key]
        for table in self.tables:
            if entry := table.find(key):
                _, value = entry
                return value  # Stop even at a tombstone: it hides older values.
        return None

    def scan(self) -> Iterator[tuple[str, str]]:
        """Return all keys and their values, in key order."""
        runs = [table.entries() for table in self.tables]
        return merge_live([sorted(self.memtable.items()), *runs])

    def compact(self) -> None:
        """Replace all SSTables with one that holds only the live entries."""
        merged = SSTable(self.disk, self.new_file_name("sst"))
        # Tombstones can be dropped only because no older SSTable will remain.
        merged.write(merge_live([table.entries() for table in self.tables]))
        self.tables = [merged]
        self.save_manifest()
        self.remove_unused_files()


def merge_live(runs: list[list[Entry]]) -> Iterator[tuple[str, str]]:
    """Merge sorted runs, given newest first, without old values or deleted keys."""
    # For equal keys, heapq.merge keeps the order of the runs, so the newest is first.
    for _, versions in groupby(heapq.merge(*runs, key=key_of), key=key_of):
        key, value = next(versions)
        if value is not None:
            yield key, value
