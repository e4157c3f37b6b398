"""A region's replicated log, kept in the storage engine and compacted by key."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from itertools import takewhile

from lessons.node import Disk, RequestId, batches, check_text, message
from lessons.storage.storage_engine import Engine, EngineOptions, WriteBatch

#: An epoch and a log index. An epoch has one primary, so this identifies a history.
Position = tuple[int, int]
START: Position = (0, 0)
MAX_KEY_LENGTH = 1024  # Characters of a key or of a session's name.
MAX_VALUE_LENGTH = 65_536  # Characters. Any entry fits in a message.

OPTIONS = EngineOptions(memtable_size=1 << 20)
LOG = b"log/"  # The prefix of the entries' rows.
ENDS = b"ends"


def check_texts(**texts: str | None) -> None:
    """Raise ValueError for a string that is too long. A ``value`` may be None."""
    for name, text in texts.items():
        if name != "value":
            check_text(name, text, MAX_KEY_LENGTH)
        elif text is not None:
            check_text(name, text, MAX_VALUE_LENGTH)


@message
class RegionEntry:
    """A write, or a deletion if ``value`` is None. An empty key starts an epoch."""

    epoch: int
    index: int
    key: str
    value: str | None
    id: RequestId | None = None

    @property
    def position(self) -> Position:
        """The entry's epoch and index."""
        return self.epoch, self.index


def _encode(entry: RegionEntry) -> bytes:
    row = {
        "epoch": entry.epoch,
        "index": entry.index,
        "key": entry.key,
        "value": entry.value,
        "id": entry.id and [entry.id.session, entry.id.timestamp],
    }
    return json.dumps(row).encode()


def _decode(data: bytes) -> RegionEntry:
    row = json.loads(data)
    id = row.pop("id")
    return RegionEntry(**row, id=RequestId(*id) if id else None)


def _entry_row(index: int) -> bytes:
    return LOG + b"%019d" % index


def _pointer_row(kind: str, name: str) -> bytes:
    return json.dumps([kind, name]).encode()


def _pointer_rows(entry: RegionEntry) -> list[bytes]:
    """Return the rows that point to the entry while it is the latest of its kind."""
    rows = [_pointer_row("key", entry.key)]
    if entry.id is not None:
        rows.append(_pointer_row("session", entry.id.session))
    return rows


class RegionLog:
    """A durable log that is also the database, like a compacted Kafka topic.

    It keeps the last ``retention`` entries, the latest entry of each key (even a
    deletion), and the latest entry of each session, to recognise duplicate requests.

    Args:
        disk: The disk that holds the log.
        name: The prefix of its files' names.
        retention: The number of recent entries that are exempt from compaction.

    Attributes:
        ends: The index of the last entry of each epoch, oldest epoch first.
    """

    def __init__(self, disk: Disk, name: str, retention: int) -> None:
        self.engine = Engine(disk, name, OPTIONS)
        self.retention = retention
        saved = self.engine.get(ENDS)
        self.ends: dict[int, int] = dict(json.loads(saved) if saved else [START])

    def __repr__(self) -> str:
        epoch, index = self.last
        return f"<{type(self).__name__} to index {index} of epoch {epoch}>"

    @property
    def last(self) -> Position:
        """The last position. Of two logs, the more up-to-date has the greater one."""
        return next(reversed(self.ends.items()))

    def has(self, position: Position) -> bool:
        """Return whether the history up to ``position`` is a prefix of this log's."""
        epoch, index = position
        return epoch in self.ends and index <= self.ends[epoch]

    def find(self, key: str) -> RegionEntry | None:
        """Return the latest write or deletion of a key."""
        return self._follow(_pointer_row("key", key))

    def latest_of(self, session: str) -> RegionEntry | None:
        """Return the latest entry that a session wrote."""
        return self._follow(_pointer_row("session", session))

    def _follow(self, pointer: bytes) -> RegionEntry | None:
        row = self.engine.get(pointer)
        data = self.engine.get(row) if row else None
        return _decode(data) if data else None

    def entries(self, after: int = 0) -> Iterator[RegionEntry]:
        """Iterate over the retained entries whose index is above ``after``."""
        rows = self.engine.scan(_entry_row(after + 1), LOG + b":")
        return (_decode(data) for _, data in rows)

    def page(self, after: int) -> tuple[RegionEntry, ...]:
        """Return as many of ``entries(after)`` as belong in one message."""
        return next(batches(self.entries(after)), ())

    def since(self, position: Position) -> tuple[RegionEntry, ...]:
        """Return a page of the consecutive entries that follow ``position``.

        It is empty if the position is from another history or has been compacted.
        """
        if not self.has(position):
            return ()
        _, index = position
        numbered = enumerate(self.page(index), index + 1)
        consecutive = takewhile(lambda pair: pair[0] == pair[1].index, numbered)
        return tuple(entry for _, entry in consecutive)

    def append(
        self, entries: Sequence[RegionEntry], ends: dict[int, int] | None = None
    ) -> None:
        """Append entries atomically and durably, and compact older ones.

        Args:
            entries: The entries that come next.
            ends: The source's ``ends``, if this completes a copy of a compacted log.

        Raises:
            DiskFull: Nothing has changed.
        """
        ends = ends or self.ends | {entry.epoch: entry.index for entry in entries}
        batch = WriteBatch()
        _, previous = self.last
        for entry in entries:
            self._stage(batch, entry, previous)
            previous = entry.index
        batch.put(ENDS, json.dumps(list(ends.items())).encode())
        self.engine.write(batch)
        self.ends = ends

    def _stage(self, batch: WriteBatch, entry: RegionEntry, previous: int) -> None:
        """Add an entry to the batch, and delete the entries that it makes obsolete."""

        def get(row: bytes) -> bytes | None:
            return batch.rows[row] if row in batch.rows else self.engine.get(row)

        horizon = entry.index - self.retention
        leaving = range(max(previous - self.retention, 0), min(horizon, previous))
        candidates: list[bytes | None] = [_entry_row(index + 1) for index in leaving]
        batch.put(_entry_row(entry.index), _encode(entry))
        for pointer in _pointer_rows(entry):
            candidates.append(get(pointer))
            batch.put(pointer, _entry_row(entry.index))
        for row in filter(None, candidates):
            if data := get(row):
                old = _decode(data)
                if old.index <= horizon and row not in map(get, _pointer_rows(old)):
                    batch.delete(row)

    def missing_in(self, other: RegionLog) -> tuple[RegionEntry, ...]:
        """Return the retained writes that are not part of the other log's history."""
        common = max(
            min(end, other.ends[epoch])
            for epoch, end in self.ends.items()
            if epoch in other.ends
        )
        return tuple(entry for entry in self.entries(common) if entry.key)
