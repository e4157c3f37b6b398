"""Lamport clocks: a cause has a smaller timestamp than its effect (Lamport 1978)."""

from __future__ import annotations

from typing import NamedTuple

from lessons.foundations.clocks.validation import check_bits


class LamportTimestamp(NamedTuple):
    """A counter value and a process name, which breaks ties to give a total order."""

    number: int
    name: str


class LamportClock:
    """The logical clock of one process.

    Args:
        name: The process's unique name.
        number: The last counter value used before a restart.
    """

    def __init__(self, name: str, number: int = 0) -> None:
        check_bits("number", number, 63)
        self.name = name
        self.number = number

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r}, {self.number})"

    def tick(self) -> LamportTimestamp:
        """Return the timestamp of a local event, such as sending a message."""
        self.number += 1
        return LamportTimestamp(self.number, self.name)

    def receive(self, timestamp: LamportTimestamp) -> LamportTimestamp:
        """Return a timestamp for receiving a message, greater than the message's.

        Raises:
            ValueError: Unless ``timestamp`` is a pair of an unsigned 63-bit integer and
                a name. The clock is then unchanged.
        """
        if not isinstance(timestamp, tuple) or len(timestamp) != 2:
            raise ValueError(
                f"timestamp is {timestamp!r}: it must be a number and a name"
            )
        number, _ = timestamp
        check_bits("timestamp", number, 63)
        self.number = max(self.number, number)
        return self.tick()
