"""Hybrid logical clocks (Kulkarni et al. 2014).

A timestamp has 64 bits. It respects causality, like a Lamport timestamp, and stays
close to physical time.
"""

from __future__ import annotations

from lessons.foundations.clocks.validation import check_bits
from lessons.node import LessonsError

COUNTER_BITS = 16  # The low bits of a timestamp.
MAX_OFFSET_MS = 500  # The default bound on clock skew.


class TooFarAhead(LessonsError, ValueError):
    """A received timestamp is so far in the future that a clock must be wrong."""

    def __init__(self, timestamp: int, time: int, max_offset_ms: int) -> None:
        ahead = physical_time(timestamp) - time
        super().__init__(
            f"timestamp is {ahead} ms ahead of our clock ({time} ms), "
            f"but the limit is {max_offset_ms} ms"
        )


class HybridClock:
    """A hybrid logical clock with timestamps of the form ``time << 16 | counter``.

    ``time`` is the greatest physical time seen so far, in milliseconds since 1970, and
    the counter orders events that share it.

    Args:
        max_offset_ms: How far a received timestamp may be ahead of the local clock.
        last: The last timestamp issued before a restart.
    """

    def __init__(self, max_offset_ms: int = MAX_OFFSET_MS, last: int = 0) -> None:
        check_bits("max_offset_ms", max_offset_ms, 64 - COUNTER_BITS)
        check_bits("last", last, 64)
        self.max_offset_ms = max_offset_ms
        self.last = last

    def __repr__(self) -> str:
        time, counter = divmod(self.last, 1 << COUNTER_BITS)
        return f"<{type(self).__name__} at {time} ms, counter {counter}>"

    def tick(self, time: int) -> int:
        """Return a timestamp for a local event at physical ``time``, in ms."""
        self.last = max(first_timestamp(time), self.last + 1)
        return self.last

    def receive(self, timestamp: int, time: int) -> int:
        """Return a timestamp for receiving a message, greater than the message's.

        Args:
            timestamp: The message's timestamp.
            time: The local physical time in milliseconds.

        Raises:
            TooFarAhead: If the timestamp is more than ``max_offset_ms`` ahead.
            ValueError: If an argument is invalid. Neither error changes the clock.
        """
        check_bits("timestamp", timestamp, 64)
        first = first_timestamp(time)
        if physical_time(timestamp) > time + self.max_offset_ms:
            raise TooFarAhead(timestamp, time, self.max_offset_ms)
        self.last = max(first, self.last + 1, timestamp + 1)
        return self.last


def physical_time(timestamp: int) -> int:
    """Return the physical part of a timestamp, in milliseconds since 1970."""
    return timestamp >> COUNTER_BITS


def first_timestamp(time: int) -> int:
    """Return the smallest timestamp of a millisecond.

    Raises:
        ValueError: If ``time`` is not an unsigned 48-bit integer.
    """
    check_bits("time", time, 64 - COUNTER_BITS)
    return time << COUNTER_BITS
