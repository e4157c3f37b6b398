"""A write-ahead log: after ``sync`` returns, the appended records survive any crash.

::

    log = WriteAheadLog(disk)
    log.append(b"from = 90")
    log.sync()                       # The record is now durable.
    log.checkpoint(b"90, 110")       # This state replaces all records so far.

Each record has a log sequence number (LSN). Records are stored in *segments*, files
named after their first LSN. The *checkpoint file* holds the latest checkpoint.

Only a checkpoint frees space, and writing one needs space. ``append`` therefore raises
DiskFull while there is still room for a checkpoint. The owner should respond by
checkpointing its state, without the rejected change, and then trying again.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import zip_longest
from struct import Struct
from sys import maxsize

from lessons.node import Corrupt, Disk, DiskFull, Ownership, SyncFailed, check_int
from lessons.storage.storage_engine.log_format import (
    MAX_RECORD_SIZE,
    decode_frame,
    encode_frame,
    recover,
)
from lessons.storage.storage_engine.validation import (
    check_data,
    check_file,
    check_flag,
)

SEGMENT_SIZE = 4 * 2**20
MAX_SEGMENT_SIZE = 2**31  # A frame stores its synced offset in 32 bits.
_LSN_DIGITS = 16  # In a segment's name.
_LSN = Struct("<Q")


def with_headroom(reserve: int) -> int:
    """Return a reserve, in bytes, enlarged to leave room for logging deletions."""
    return reserve + reserve // 4


class WriteAheadLog:
    """A durable sequence of records. Opening it truncates any torn tail.

    Args:
        disk: The disk that holds the log.
        name: The name of the checkpoint file, and the prefix of the other files.
        segment_size: The size in bytes after which a new segment is started.
        read_only: Whether to leave the disk unchanged, even during recovery.

    Attributes:
        state: The state saved by the latest checkpoint, or empty if there is none.
        checkpoint_lsn: The last record that this state includes.
        last_lsn: The last record appended. LSNs start at 1.
        durable_lsn: The last record known to be durable.
        unsynced_bytes: The number of bytes that a power failure could lose.
        ownership: Ends when the log is opened again for writing. This object then
            raises Superseded.

    Raises:
        Corrupt: The files are damaged in a way that a crash cannot explain.
    """

    recover = staticmethod(recover)

    def __init__(
        self,
        disk: Disk,
        name: str = "log",
        *,
        segment_size: int = SEGMENT_SIZE,
        read_only: bool = False,
    ) -> None:
        check_file(disk, name)
        check_int("segment_size", segment_size, 1, MAX_SEGMENT_SIZE)
        check_flag("read_only", read_only)
        self.name = name
        self._disk = disk
        # A reader changes nothing, so it does not take the files from their writer.
        self.ownership = Ownership(self if read_only else disk, name)
        self._segment_size = segment_size
        self._read_only = read_only
        self._temp_file = f"{name}.new"
        self._sync_error: SyncFailed | None = None
        self.state, self.checkpoint_lsn = self._read_checkpoint()
        self.last_lsn = self.checkpoint_lsn
        self.durable_lsn = self.checkpoint_lsn
        self.unsynced_bytes = 0
        self._segments = self._list_segments()  # The first LSN of each.
        self._record_bytes: dict[int, int] = {}  # By segment.
        self._active_file = ""  # The last segment. Both offsets refer to it.
        self._offset = 0
        self._synced_offset = 0
        self._recover()

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.name!r}>"

    @property
    def size(self) -> int:
        """The bytes of the saved state and of the records that are still on disk."""
        return len(self.state) + sum(self._record_bytes.values())

    # Recovery and reading

    def _read_checkpoint(self) -> tuple[bytes, int]:
        """Return the state and the LSN in the checkpoint file."""
        if self.name not in self._disk.files():
            return b"", 0
        frame = decode_frame(self._disk.read(self.name), 0)
        if frame is None or frame[0] is None:
            raise Corrupt(self.name, 0, "the checkpoint fails its checksum")
        record = frame[0]
        (lsn,) = _LSN.unpack_from(record)
        return record[_LSN.size :], lsn

    def _list_segments(self) -> list[int]:
        prefix = f"{self.name}."
        files = [file for file in self._disk.files() if file.startswith(prefix)]
        suffixes = [file.removeprefix(prefix) for file in files]
        return sorted(
            int(suffix)
            for suffix in suffixes
            if suffix.isdecimal() and len(suffix) == _LSN_DIGITS
        )

    def _segment_file(self, first_lsn: int) -> str:
        return f"{self.name}.{first_lsn:0{_LSN_DIGITS}}"

    def _read_segment(self, first_lsn: int) -> tuple[list[bytes], int]:
        file = self._segment_file(first_lsn)
        return self.recover(self._disk.read(file), file)

    def _recover(self) -> None:
        """Clean up after an interrupted checkpoint, and find the end of the log."""
        if self._temp_file in self._disk.files():
            self._remove(self._temp_file)
        next_lsn = self.checkpoint_lsn + 1
        while len(self._segments) > 1 and self._segments[1] <= next_lsn:
            self._remove_oldest_segment()
        if self._segments and self._segments[0] > next_lsn:
            reason = f"the records before it are missing, starting at {next_lsn:,}"
            raise Corrupt(self._segment_file(self._segments[0]), 0, reason)
        for first, following in zip_longest(self._segments, self._segments[1:]):
            records, self._offset = self._read_segment(first)
            self._active_file = self._segment_file(first)
            self._record_bytes[first] = sum(map(len, records))
            self.last_lsn = first + len(records) - 1
            if following is not None and following != self.last_lsn + 1:
                reason = "it was synced before the next segment was started"
                raise Corrupt(self._active_file, self._offset, reason)
        if self._segments and not self._read_only:
            self._truncate_tail(self._active_file)
        # A checkpoint can include records that were never synced themselves.
        self.last_lsn = max(self.last_lsn, self.checkpoint_lsn)
        self.durable_lsn = self.last_lsn
        self._remove_obsolete_segments()

    def _truncate_tail(self, file: str) -> None:
        """Durably remove the torn tail, so that none of its frames can reappear."""
        self._disk.truncate(file, self._offset)
        self._sync_disk()

    def records(self) -> Iterator[tuple[int, bytes]]:
        """Yield the LSN and contents of each record after the checkpoint, in order."""
        self.ownership.check()
        for first in list(self._segments):
            records, _ = self._read_segment(first)
            for lsn, record in enumerate(records, first):
                if lsn > self.checkpoint_lsn:
                    yield lsn, record

    def verify(self) -> None:
        """Read all files again, and raise Corrupt if one is damaged."""
        self._read_checkpoint()
        list(self.records())

    # Writing

    def append(self, record: bytes, reserve: int | None = None) -> int:
        """Append a record and return its LSN. It is durable after the next ``sync``.

        Args:
            record: At most 1 GiB.
            reserve: The bytes of disk space that must remain free. The default
                allows for a checkpoint as large as the whole log, plus headroom. Pass
                ``log.size`` for a deletion, so that it can use the headroom.

        Raises:
            DiskFull: The record and the reserve do not fit. Nothing was appended.
            SyncFailed: A sync has failed, now or earlier.
        """
        check_data("record", record, MAX_RECORD_SIZE)
        self._check_writable()
        if reserve is None:
            reserve = with_headroom(self.size + len(record))
        if self._needs_new_segment():
            self._start_segment()
        frame = encode_frame(record, self._offset, self._synced_offset)
        self._disk.write(self._active_file, self._offset, frame, reserve)
        self._offset += len(frame)
        self.unsynced_bytes += len(frame)
        segment = self._segments[-1]
        self._record_bytes[segment] = self._record_bytes.get(segment, 0) + len(record)
        self.last_lsn += 1
        return self.last_lsn

    def _needs_new_segment(self) -> bool:
        if not self._segments:
            return True
        # The successor of a segment without records would have the same name.
        has_records = self._segments[-1] <= self.last_lsn
        return has_records and self._offset >= self._segment_size

    def _start_segment(self) -> None:
        # Sync first, or a crash could keep the new segment and lose the old one's end.
        self.sync()
        self._segments.append(self.last_lsn + 1)
        self._active_file = self._segment_file(self.last_lsn + 1)
        self._offset = 0
        self._synced_offset = 0

    def sync(self) -> None:
        """Make all appended records durable.

        Raises:
            SyncFailed: The log rejects all further writes, and must be reopened.
        """
        self._check_writable()
        if self.unsynced_bytes:
            self._sync_disk()
            self._append_sync_marker()

    def _append_sync_marker(self) -> None:
        if not self._segments:
            return
        marker = encode_frame(None, self._offset, self._synced_offset)
        with suppress(DiskFull):  # The marker only helps to detect corruption.
            self._disk.write(self._active_file, self._offset, marker)
            self._offset += len(marker)

    def close(self) -> None:
        """Sync the records and a final marker, so that damage to any is detected."""
        if not self.ownership.is_current:
            return
        self.sync()
        if self._offset == self._synced_offset:
            # After recovery or a checkpoint, the last record may have no marker.
            self._append_sync_marker()
        if self._offset > self._synced_offset:
            self._sync_disk()

    def _sync_disk(self) -> None:
        try:
            self._disk.sync()
        except SyncFailed as error:
            # A retry could succeed although the data was dropped, so never retry.
            self._sync_error = error
            raise
        self.unsynced_bytes = 0
        self._synced_offset = self._offset
        self.durable_lsn = self.last_lsn

    def _check_writable(self) -> None:
        self.ownership.check()
        if self._read_only:
            raise ValueError(f"{self.name} was opened read-only")
        if self._sync_error is not None:
            raise self._sync_error

    # Checkpoints

    def checkpoint(self, state: bytes, lsn: int | None = None) -> None:
        """Durably save ``state``, and delete the segments that it makes obsolete.

        Args:
            state: The result of applying the records up to ``lsn``.
            lsn: The last record that ``state`` includes. The default is ``last_lsn``.

        Raises:
            DiskFull: The state does not fit. Nothing has changed.
            SyncFailed: A sync has failed, now or earlier.
            ValueError: ``lsn`` is before the previous checkpoint or after the end.
        """
        check_data("state", state, maxsize)
        if lsn is None:
            lsn = self.last_lsn
        check_int("lsn", lsn, self.checkpoint_lsn, self.last_lsn)
        self._check_writable()
        self._write_checkpoint(encode_frame(_LSN.pack(lsn) + state, 0, 0))
        self.state = state
        self.checkpoint_lsn = lsn
        self._remove_obsolete_segments()

    def _write_checkpoint(self, content: bytes) -> None:
        """Replace the checkpoint file atomically: write, sync, rename, sync."""
        self._disk.write(self._temp_file, 0, content)
        self._sync_disk()
        self._disk.rename(self._temp_file, self.name)
        self._sync_disk()

    def _remove_obsolete_segments(self) -> None:
        last_lsns = [first - 1 for first in self._segments[1:]] + [self.last_lsn]
        for last_lsn in last_lsns:
            if self._segments and last_lsn <= self.checkpoint_lsn:
                self._remove_oldest_segment()

    def _remove_oldest_segment(self) -> None:
        first = self._segments.pop(0)
        self._record_bytes.pop(first, None)
        self._remove(self._segment_file(first))

    def _remove(self, file: str) -> None:
        if not self._read_only:
            self._disk.remove(file)
