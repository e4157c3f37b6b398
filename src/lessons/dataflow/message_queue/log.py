"""A partition's log: segment files, a sparse index and recovery (Kreps 2011)."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import pairwise
from zlib import crc32

from lessons.dataflow.message_queue.records import (
    BadBatch,
    Checksum,
    RecordBatch,
    decode_batches,
    encode_batch,
)
from lessons.dataflow.message_queue.topics import TopicSettings
from lessons.node import Disk, DiskFull, Ownership

# Bytes between index entries.
INDEX_INTERVAL = 4096


class LeaderEpochCache:
    """The first offset of each leader epoch, used to detect divergence (KIP-101)."""

    def __init__(self) -> None:
        self.starts: list[tuple[int, int]] = []

    @property
    def latest(self) -> int:
        """The latest epoch, or -1 if there is none."""
        return self.starts[-1][0] if self.starts else -1

    def assign(self, epoch: int, offset: int) -> None:
        """Record that ``epoch`` starts at ``offset``, and drop conflicting entries."""
        if epoch != self.latest or offset < self.starts[-1][1]:
            self.starts = [
                (old, start)
                for old, start in self.starts
                if old < epoch and start < offset
            ]
            self.starts.append((epoch, offset))

    def end_of(self, epoch: int, end: int) -> tuple[int, int] | None:
        """Return the latest epoch not exceeding ``epoch``, and its end offset.

        ``end`` is the log end offset. The result is None for an epoch newer than all
        known ones. An epoch older than all ends where the first known one starts.
        """
        if epoch > self.latest:
            return None
        known = [old for old, _ in self.starts if old <= epoch]
        decide = [*(start for _, start in self.starts), end]
        return (known[-1] if known else epoch), decide[len(known)]


@dataclass
class Segment:
    """One file of the log.

    Attributes:
        file: The file name.
        base: The first offset.
        size: The length in bytes.
        index: Sparse pairs of an offset and its byte position.
        first_time: The first record's timestamp, in milliseconds.
        newest: The largest timestamp, in milliseconds.
    """

    file: str
    base: int
    size: int = 0
    index: list[tuple[int, int]] = field(default_factory=list)
    first_time: int = 0
    newest: int = 0

    def add(self, batch: RecordBatch, size: int) -> None:
        """Index a batch that has extended the file to ``size`` bytes."""
        if not self.index or self.size - self.index[-1][1] >= INDEX_INTERVAL:
            self.index.append((batch.first, self.size))
        for record in batch.records:
            if record.time > self.newest:
                self.first_time = self.first_time or record.time
                self.newest = record.time
        self.size = size


class PartitionLog:
    """An append-only log of record batches, recovered from disk on creation.

    Attributes:
        end: The log end offset, which the next record will get.
        synced_end: An offset up to which the log was once durable. A log that ends
            earlier has been corrupted, and must be repaired from another replica.
    """

    def __init__(
        self,
        disk: Disk,
        name: str,
        settings: TopicSettings | None = None,
        checksum: Checksum = crc32,
    ) -> None:
        self._disk = disk
        self._ownership = Ownership(disk, f"the log of {name}")
        self.name = name
        self.settings = settings or TopicSettings()
        self.checksum = checksum
        self.recover()

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.name!r}>"

    @property
    def disk(self) -> Disk:
        """The disk. Raises Superseded once the log has been opened again."""
        self._ownership.check()
        return self._disk

    @property
    def start(self) -> int:
        """The log start offset: the first offset that retention has not deleted."""
        return self.segments[0].base

    @property
    def intact(self) -> bool:
        """Whether the log still contains everything that was synced."""
        return self.end >= self.synced_end

    def recover(self) -> None:
        """Read all segments, and discard everything from the first bad batch on."""
        self.segments: list[Segment] = []
        self.end = 0
        self.synced_end = int(self.disk.get(f"{self.name}/synced", 0))
        self.epochs = LeaderEpochCache()
        intact = True
        for file in [
            file for file in self.disk.files() if file.startswith(f"{self.name}/")
        ]:
            base = file.removeprefix(f"{self.name}/")
            if intact and base.isdecimal() and int(base) >= self.end:
                intact = self.load(Segment(file, int(base)))
            else:
                # The file follows a gap or is left over from a compaction.
                self.disk.remove(file)
        if not self.segments:
            self.begin_segment()

    def load(self, segment: Segment) -> bool:
        """Index a segment. If it has a bad batch, truncate it and return False."""
        self.segments.append(segment)
        self.end = segment.base
        try:
            for batch, size in decode_batches(
                self.disk.read(segment.file), self.checksum
            ):
                self.index_batch(batch, size)
        except BadBatch:
            self.disk.truncate(segment.file, segment.size)
            return False
        return True

    def index_batch(self, batch: RecordBatch, size: int) -> None:
        """Update the in-memory state for a batch at the end of the last segment."""
        self.segments[-1].add(batch, size)
        if batch.epoch > self.epochs.latest:
            self.epochs.assign(batch.epoch, batch.first)
        self.end = batch.last + 1

    # Writing

    def append(self, batch: RecordBatch, epoch: int) -> RecordBatch:
        """Append a batch as the leader of ``epoch``, and return it with its offsets."""
        batch = batch.at(self.end, epoch)
        self.append_replicated(batch)
        return batch

    def append_replicated(self, batch: RecordBatch) -> None:
        """Append a batch that already has offsets. Compaction may have left a gap."""
        last = self.segments[-1]
        age = batch.records[0].time - last.first_time if batch.records else 0
        if last.size and (
            last.size >= self.settings.segment_bytes or age >= self.settings.segment_ms
        ):
            self.begin_segment()
            last = self.segments[-1]
        data = encode_batch(batch, self.checksum)
        self.disk.append(last.file, data)
        self.index_batch(batch, last.size + len(data))

    def begin_segment(self) -> None:
        """Start a new segment, after making all earlier ones durable."""
        self.sync()
        self.segments.append(Segment(f"{self.name}/{self.end:020}", self.end))
        self.disk.append(self.segments[-1].file, b"")

    def sync(self) -> None:
        """Make the log durable. ``synced_end`` follows with the next sync."""
        self.disk.sync()
        if self.end > self.synced_end:
            with suppress(DiskFull):  # The previous value is still a lower bound.
                self.store_synced_end(self.end)

    def store_synced_end(self, end: int) -> None:
        """Store the offset that the log must reach after recovery."""
        self.disk.put(f"{self.name}/synced", end)
        self.synced_end = end

    def truncate(self, end: int) -> None:
        """Remove the batch that contains offset ``end``, and all later ones."""
        # Recover first, in case an earlier batch is corrupt.
        self.recover()
        end = next((batch.first for batch in self.batches(end)), self.end)
        if end < self.end:
            self.store_synced_end(min(self.synced_end, end))
            # Otherwise, after a crash, the truncation would look like corruption.
            self.disk.sync()
            while len(self.segments) > 1 and self.segments[-1].base >= end:
                self.disk.remove(self.segments.pop().file)
                # Remove segments from the end, so that a crash leaves no gap.
                self.disk.sync()
            last = self.segments[-1]
            kept = (size for batch, size in self.scan(last) if batch.last < end)
            self.disk.truncate(last.file, max(kept, default=0))
            # The truncation must be durable before any later append.
            self.disk.sync()
        self.recover()

    def reset(self, start: int) -> None:
        """Discard the whole log and continue at offset ``start``."""
        self.store_synced_end(0)
        self.disk.sync()
        for segment in self.segments:
            self.disk.remove(segment.file)
        self.disk.append(f"{self.name}/{start:020}", b"")
        self.recover()

    # Reading

    def scan(
        self, segment: Segment, offset: int = 0
    ) -> Iterator[tuple[RecordBatch, int]]:
        """Yield a segment's batches from ``offset`` on, with their end positions."""
        first = max(0, bisect_right(segment.index, (offset, segment.size)) - 1)
        for start, end in pairwise(
            [*(position for _, position in segment.index[first:]), segment.size]
        ):
            for batch, size in decode_batches(
                self.disk.read(segment.file, start, end - start), self.checksum
            ):
                if batch.last >= offset:
                    yield batch, start + size

    def batches(self, offset: int = 0) -> Iterator[RecordBatch]:
        """Lazily read the batches from ``offset`` on. Raises BadBatch if corrupt."""
        first = bisect_right(self.segments, offset, key=lambda each: each.base) - 1
        return (
            batch
            for segment in self.segments[max(0, first) :]
            for batch, _ in self.scan(segment, offset)
        )

    def at_time(self, time: int) -> int:
        """Return the first offset with a timestamp of at least ``time``, or the end."""
        late = (
            batch
            for segment in self.segments
            if segment.newest >= time
            for batch, _ in self.scan(segment)
        )
        return next(
            (
                record.offset
                for batch in late
                for record in batch.records
                if record.time >= time
            ),
            self.end,
        )
