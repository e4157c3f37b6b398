"""Engine servers whose state is recorded, and the scenes that draw that state."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import pairwise
from typing import Any, ClassVar

from lessons.node import ErrorReply
from lessons.sim import observer
from lessons.storage.storage_engine import WriteBatch
from lessons.storage.storage_engine.levels import Levels
from lessons.storage.storage_engine.server import (
    EngineServer,
    ReadRow,
    RowRead,
    RowsWritten,
    WriteRows,
)
from lessons.storage.storage_engine.study.key_axis import (
    TOMBSTONE,
)
from lessons.trace import Changed, Fired, Invoked, Returned, Sent
from lessons.viz import Style
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Group,
    Moment,
    Responsive,
    Row,
    Text,
    Tone,
)

#: Keys and their values as text. None is a tombstone.
Entries = Mapping[str, str | None]


def as_text(rows: Iterable[tuple[bytes, bytes | None]]) -> dict[str, str | None]:
    """Decode keys and values in such a way that any byte is accepted."""
    return {
        key.decode("latin-1"): None if value is None else value.decode("latin-1")
        for key, value in rows
    }


def describe(entries: Entries) -> str:
    """Return a short label such as ``x=1, y=2``, with a cross for a tombstone."""
    return ", ".join(
        f"{key} {TOMBSTONE}" if value is None else f"{key}={value}"
        for key, value in entries.items()
    )


class OpenEngine(EngineServer):
    """An engine server that records its contents, for the invariants to check."""

    watched: ClassVar[tuple[str, ...]] = ("rows",)
    _scanned_at: tuple[int, Levels] | None = None
    _rows: Entries

    @property
    def rows(self) -> Entries:
        """All keys and values. They are read again after a write or a compaction."""
        version = (self.engine.last_sequence, self.engine.tree.levels)
        if version != self._scanned_at:
            self._rows = as_text(self.engine.scan())
            self._scanned_at = version
        return self._rows


@observer
class WatchedEngine(OpenEngine):
    """An engine server that also records its log, for drawing."""

    watched: ClassVar[tuple[str, ...]] = ("rows", "records", "synced")

    @property
    def records(self) -> tuple[Entries, ...]:
        """The batches in the log that have not been flushed yet."""
        return tuple(
            as_text(WriteBatch.unpack(record).rows.items())
            for _, record in self.engine.log.records()
        )

    @property
    def synced(self) -> int:
        """How many of those batches have been synced."""
        return max(0, self.engine.log.durable_lsn - self.engine.log.checkpoint_lsn)


def draw_transfer(moment: Moment) -> Content:
    """Draw where each log record is: in the page cache, on the disk, or lost."""
    db = moment["db"]
    alice = moment["alice"]
    batches = [
        {key: value for key, value in after.items() if before.get(key) != value}
        for before, after in pairwise(alice.states)
    ]
    cached: list[Content] = []
    stored: list[Content] = []
    for number, batch in enumerate(batches):
        label = describe(batch).replace(", ", "\n")
        if batch in db.records[: db.synced]:
            stored.append(_record(number, label, "ok"))
        elif batch in db.records and db.up:
            cached.append(_record(number, label, "pending"))
        elif batch in db.records:
            stored.append(_record(number, f"{label}?", "pending"))
        elif number < alice.acked:
            stored.append(_record(number, f"{label}\nlost", "failed"))
    erased = None
    if db.liveness == "down" or moment.violation:
        erased = Text("erased by the power failure", tone="failed")
    noun = "write" if alice.acked == 1 else "writes"
    acknowledged = Text(f"{alice.acked} {noun}\nacknowledged", tone="ok")
    processes = [
        Box("Alice", acknowledged, node="alice"),
        Box("Database", _balances(moment), node="db"),
    ]
    running = Group("Processes", Row(processes, gap=110, overflow="keep"))
    cache = Group("Page cache (in memory)", [Row(cached), erased], tone="pending")
    disk = Group("Log file on the disk", Row(stored), tone="ok")
    return Responsive(
        wide=Row([running, Column([cache, disk], gap=3)], overflow="keep"),
        narrow=Column([running, cache, disk], gap=3),
    )


def _record(number: int, label: str, tone: Tone) -> Chip:
    return Chip(label, key=f"record {number}", tone=tone, width=84, height=42)


def _balances(moment: Moment) -> Content:
    db = moment["db"]
    if not db.up or not db.rows:
        return Text("no data", tone="muted")
    total = sum(map(int, db.rows.values()))
    tone: Tone = "failed" if moment.violation else None
    return [describe(db.rows).replace(", ", "\n"), Chip(f"total {total}", tone=tone)]


def message_label(message: Any) -> str:
    """Return the text on a message in flight."""
    match message:
        case WriteRows():
            return describe(as_text(message.rows))
        case RowsWritten():
            return "ack"
        case ReadRow():
            return f"get {message.key.decode('latin-1')}"
        case RowRead(value=None):
            return "not found"
        case RowRead(value=bytes() as value):
            return value.decode("latin-1")
        case ErrorReply():
            return "error"
    return ""


def narrate(event: Any) -> str:
    """Return the player's sentence for an event, or "" to use the default."""
    match event:
        case Sent(message=WriteRows()):
            return f"sends the write {message_label(event.message)}"
        case Sent(message=RowsWritten()):
            return "acknowledges the write"
        case Sent(message=RowRead()):
            return f"replies: {message_label(event.message)}"
        case Invoked(name="WriteRows"):
            return "starts a write"
        case Invoked():
            return "starts a read"
        case Returned():
            return "completes the request"
        case Fired(name="group_commit"):
            return "finishes the waiting writes"
        case Fired(name="compaction_step"):
            return "does any compaction work that is due"
        case Changed():
            return _narrate_change(event)
    return ""


def _narrate_change(event: Changed) -> str:
    if not event.before:
        return "is ready" if "acked" in event.after else "has opened its files"
    if event.after.keys() >= {"rows", "records", "synced"}:
        return "has recovered from its files"
    sentences = {
        "synced": "has synced its log",
        "records": "appends a record to its log",
        "acked": "receives the acknowledgement",
        "states": "waits for the acknowledgement",
        "final_reads": "receives the value",
    }
    changed = (text for field, text in sentences.items() if field in event.after)
    return next(changed, "updates its state")


STYLE = Style(label=message_label, narrate=narrate)
