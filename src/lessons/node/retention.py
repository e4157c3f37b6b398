"""A clock for deciding when data is old enough to delete.

If the time of day jumps forward, all data suddenly looks old, and correcting the clock
does not undo a deletion. A running node can detect the jump with its monotonic clock,
but a restarted node cannot tell it from a long outage. We therefore treat both alike:
neither counts until the node has run for a grace period without a correction.
"""

from __future__ import annotations

import struct
from contextlib import suppress

from lessons.node.errors import DiskFull
from lessons.node.node import Node
from lessons.node.validation import seconds

WEEK = 7 * 86_400.0
MIN_JUMP = 1.0  # Seconds. A smaller difference may be noise from reading two clocks.
MAX_SAVE_INTERVAL = 3600.0  # Seconds.

# The record has a fixed size, so that it can be overwritten on a full disk.
_RECORD = struct.Struct(">ddd")


class RetentionClock:
    """The time of day, without recent forward jumps and outages.

    Create it in ``start``. Timestamp data with ``node.now`` as usual, and compute its
    age from this clock's ``now``, which is never later. On an empty disk, the clock
    starts at the time of day, and it becomes durable with the node's next sync. It
    therefore cannot protect other nodes' data from a clock that is wrong at the very
    first start.

    Args:
        node: The node whose clocks, timers and disk are used.
        grace: Seconds of running time for which a jump or an outage is ignored. If the
            node timestamps the data itself, the retention period is enough, however
            long its clock stays wrong. For other nodes' timestamps, this is the time
            that an operator has to correct the clock.
        key: The key of the clock's record on the disk.
    """

    def __init__(
        self, node: Node, grace: float = WEEK, key: str = "retention clock"
    ) -> None:
        self.grace = seconds("grace", grace)
        self._node = node
        self._key = key
        record = node.disk.get(key)
        if record is None:
            trusted = pending = node.now
            waited = 0.0
        else:
            trusted, pending, waited = _RECORD.unpack(bytes.fromhex(record))
        # Two offsets from the monotonic clock: the one in use, and the one that will
        # replace it at the end of the grace period.
        self._trusted = trusted - node.monotonic
        self._pending = pending - node.monotonic
        self._pending_since = node.monotonic - waited
        self._update()
        self._write()
        # A node that has restarted may soon do so again, and must still make progress.
        interval = 60.0 if record is None else 1.0
        node.after(interval, self._record_uptime, interval)

    @property
    def now(self) -> float:
        """The time from which to compute ages, in seconds since 1970."""
        return self._node.now - self.lag()

    def lag(self) -> float:
        """Check for a jump, and return the seconds by which this clock is behind."""
        before = self._trusted
        lag = self._update()
        if before - self._trusted >= MIN_JUMP:
            # The time of day was set back, so new data will get early timestamps.
            self._write()
        return lag

    def _update(self) -> float:
        """Follow a backward jump at once and a forward jump later. Return the lag."""
        monotonic = self._node.monotonic
        offset = self._node.now - monotonic
        self._trusted = min(self._trusted, offset)
        self._pending = min(self._pending, offset)
        if self._pending - self._trusted < MIN_JUMP:  # No jump is waiting.
            self._pending = offset
            self._pending_since = monotonic
        if monotonic - self._pending_since >= self.grace:
            self._trusted = self._pending
        return offset - self._trusted

    def _write(self) -> None:
        monotonic = self._node.monotonic
        record = _RECORD.pack(
            monotonic + self._trusted,
            monotonic + self._pending,
            monotonic - self._pending_since,
        )
        with suppress(DiskFull):  # The clock keeps running in memory.
            self._node.disk.put(self._key, record.hex())

    def _record_uptime(self, interval: float) -> None:
        """Save the clock. After a crash, the unsaved time counts as an outage."""
        self._update()
        self._write()
        self._node.disk.sync()
        interval = min(2 * interval, MAX_SAVE_INTERVAL)
        self._node.after(interval, self._record_uptime, interval)
