"""A clock that is corrected gradually, so that it never goes backwards."""

from __future__ import annotations

from lessons.node import LessonsError, check_number
from lessons.node.validation import LARGEST

SLEW = 500e-6  # The maximum slew rate, in seconds per second.
STEP = 0.128  # The step threshold in seconds (RFC 5905, section 11.3).
PANIC = 1000.0  # The panic threshold in seconds.


class CorrectionTooLarge(LessonsError, ValueError):
    """A correction exceeds the panic threshold."""


class SlewedClock:
    """A wall clock derived from a monotonic clock, whose reading is called ``raw``.

    Errors are corrected by slewing: the clock runs up to 500 ppm fast or slow. It is
    stepped only when it is first set, and forwards when it is more than 128 ms behind.
    Unlike NTP it never steps backwards, so a clock that is one second fast needs 2,000
    s to recover.
    """

    def __init__(self) -> None:
        self.is_set = False
        self._since = self._ahead = self._goal = 0.0

    def __repr__(self) -> str:
        state = f"aiming at an offset of {self._goal:g} s" if self.is_set else "not set"
        return f"<{type(self).__name__}, {state}>"

    def read(self, raw: float) -> float:
        """Return the time in seconds, which never decreases as ``raw`` increases."""
        return raw + self.ahead(raw)

    def ahead(self, raw: float) -> float:
        """Return the offset from the raw clock that is currently applied."""
        max_change = SLEW * (raw - self._since)
        error = self._goal - self._ahead
        return self._ahead + max(-max_change, min(max_change, error))

    def correct(self, raw: float, offset: float) -> None:
        """Start steering towards a new offset.

        Args:
            raw: The reading of the monotonic clock, in seconds.
            offset: Seconds by which the true time is ahead of that clock.

        Raises:
            CorrectionTooLarge: If the clock is set, and would have to move by more than
                1,000 s. It is then unchanged.
            ValueError: If a number is not finite, or ``raw`` has decreased.
        """
        check_number("raw", raw, minimum=self._since if self.is_set else -LARGEST)
        check_number("offset", offset)
        current = self.ahead(raw)
        error = offset - current
        if self.is_set and abs(error) > PANIC:
            raise CorrectionTooLarge(
                f"offset is {offset!r} s, which is more than {PANIC:,.0f} s from "
                f"the current offset of {current:.3f} s"
            )
        step = not self.is_set or error > STEP
        self._ahead = offset if step else current
        self._goal = offset
        self._since = raw
        self.is_set = True
