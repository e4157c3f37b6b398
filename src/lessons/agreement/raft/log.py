"""The in-memory Raft log, whose prefix may have been replaced by a snapshot."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable
from enum import StrEnum
from itertools import accumulate
from json.encoder import encode_basestring_ascii

from lessons.node import ImmutableList, message

MAX_CHARACTER_SIZE = 12  # Bytes of JSON for one character: an escaped surrogate pair.


class EntryType(StrEnum):
    """The type of a log entry."""

    COMMAND = "command"  # A command for the state machine.
    NOOP = "noop"  # The first entry of a leader's term (section 8).
    MEMBERS = "members"  # A cluster configuration, effective once appended.


@message
class Entry:
    """A log entry: the term in which a leader created it, its type and its payload."""

    term: int
    kind: EntryType
    data: str = ""

    def __str__(self) -> str:
        return f"{self.term}:{self.data or self.kind}"


def json_size(text: str) -> int:
    """Return the size of ``text`` in bytes when encoded for the network or disk."""
    return len(encode_basestring_ascii(text))


def exceeds_size(text: str, max_bytes: int) -> bool:
    """Return whether ``text`` is larger than ``max_bytes`` when encoded."""
    upper_bound = MAX_CHARACTER_SIZE * len(text) + 2  # Avoids encoding short texts.
    return upper_bound > max_bytes and json_size(text) > max_bytes


class Log:
    """The entries from index ``base + 1`` to ``last_index``. Indexes start at 1.

    Attributes:
        entries: The entries that have not been compacted.
        base: The index of the last entry in the snapshot, or 0 if there is none.
        base_term: The term of that entry.
        last_index: The index of the last entry, or ``base`` if there are no entries.
    """

    def __init__(
        self, entries: Iterable[Entry] = (), base: int = 0, base_term: int = 0
    ) -> None:
        self.entries = ImmutableList(entries)
        self.base = base
        self.base_term = base_term
        self.last_index = base + len(self.entries)

    def __repr__(self) -> str:
        snapshot = f", snapshot to {self.base}" if self.base else ""
        return f"<Log to index {self.last_index} of term {self.last_term}{snapshot}>"

    @property
    def last_term(self) -> int:
        """The term of the last entry."""
        return self.entries[-1].term if self.entries else self.base_term

    def term_at(self, index: int) -> int | None:
        """Return the term at ``index``, or None if it is compacted or past the end."""
        if self.base < index <= self.last_index:
            return self.entries[index - self.base - 1].term
        return self.base_term if index == self.base else None

    def entry(self, index: int) -> Entry:
        """Return the entry at ``index``, or raise IndexError if it is unavailable."""
        if not self.base < index <= self.last_index:
            raise IndexError(f"index is {index!r}: {self._describe_range()}")
        return self.entries[index - self.base - 1]

    def between(self, first: int, last: int) -> tuple[Entry, ...]:
        """Return entries ``first`` to ``last`` inclusive, or raise IndexError."""
        if not self.base < first <= last <= self.last_index:
            raise IndexError(f"entries {first!r} to {last!r}: {self._describe_range()}")
        return self.entries[first - self.base - 1 : last - self.base]

    def _describe_range(self) -> str:
        return f"the log has entries {self.base + 1} to {self.last_index}"

    def since(self, index: int, max_entries: int) -> tuple[Entry, ...]:
        """Return up to ``max_entries`` entries, starting at ``index``."""
        start = index - self.base - 1
        return self.entries[start : start + max_entries]

    def batch(self, index: int, max_entries: int, max_bytes: int) -> tuple[Entry, ...]:
        """Return a batch starting at ``index``. Its first entry may be of any size."""
        entries = self.since(index, max_entries)
        characters = sum([len(entry.data) + 1 for entry in entries])
        if MAX_CHARACTER_SIZE * characters <= max_bytes:
            return entries
        totals = list(accumulate(json_size(entry.data) for entry in entries))
        return entries[: max(1, bisect_right(totals, max_bytes))]

    def is_up_to_date(self, last_index: int, last_term: int) -> bool:
        """Return whether another log is at least as up-to-date as this one (5.4.1)."""
        return (last_term, last_index) >= (self.last_term, self.last_index)

    def matches(self, index: int, term: int) -> bool:
        """Return whether the entry at ``index`` has ``term``: the consistency check.

        Compacted entries are committed, so they match those of any current leader.
        """
        return index < self.base or self.term_at(index) == term

    def find_conflict(
        self, prev_log_index: int, entries: tuple[Entry, ...]
    ) -> tuple[int, tuple[Entry, ...]]:
        """Find the first of the leader's entries that is missing here or conflicts.

        Only a conflict may truncate the log (Figure 2, AppendEntries, steps 3 and 4).
        A delayed request may end before entries that we have already acknowledged.

        Returns:
            The index of that entry, and the leader's entries from there onwards.
        """
        for offset, entry in enumerate(entries):
            index = prev_log_index + 1 + offset
            if not self.matches(index, entry.term):
                return index, entries[offset:]
        return prev_log_index + 1 + len(entries), ()

    def put(self, index: int, entries: tuple[Entry, ...]) -> None:
        """Replace everything from ``index`` onwards with ``entries``."""
        self.entries = self.entries.until(index - self.base - 1) + entries
        self.last_index = self.base + len(self.entries)

    def latest(self, kind: EntryType, index: int) -> tuple[int, str]:
        """Find the last entry of type ``kind`` at or before ``index``.

        Returns:
            Its index and payload, or ``(base, "")`` if there is no such entry.
        """
        entries = self.entries[: max(0, index - self.base)]
        for distance, entry in enumerate(reversed(entries)):
            if entry.kind is kind:
                return self.base + len(entries) - distance, entry.data
        return self.base, ""

    def after(self, index: int, term: int) -> Log:
        """Return the log that remains after a snapshot ending at ``index``.

        Later entries survive only if this log contains the snapshot's last entry
        (Figure 13, steps 6 and 7).
        """
        kept = self.entries[index - self.base :] if self.term_at(index) == term else ()
        return Log(kept, index, term)

    def end_of_term(self, term: int, index: int) -> int:
        """Search back from ``index`` for an entry whose term is at most ``term``.

        Returns:
            The index of that entry. The search stops at the snapshot.
        """
        index = min(index, self.last_index)
        while index > self.base and self.entries[index - self.base - 1].term > term:
            index -= 1
        return index
