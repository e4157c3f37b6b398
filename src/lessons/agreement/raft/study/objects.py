"""The picture of the reader's own Raft servers, which needs no observer."""

from __future__ import annotations

from collections.abc import Callable, Sequence, Sized
from dataclasses import dataclass
from operator import index as as_integer
from typing import Any

from lessons.agreement.raft.log import Entry, EntryType, Log
from lessons.agreement.raft.study.disc import SMALL, server_disc
from lessons.node.plain_data import counted
from lessons.notebook.nodes import STATUS_TONES, Member, Nodes, mention
from lessons.notebook.picture import Picture, fitted
from lessons.notebook.values import brief
from lessons.viz.draw import Content, Responsive, Sketch
from lessons.viz.draw.geometry import Rect
from lessons.viz.draw.metrics import text_width
from lessons.viz.draw.render import NARROW, WIDE
from lessons.viz.draw.tones import tone_class

MAX_SERVERS = 9
MAX_COLUMNS = 12
COMMAND_WIDTH = 124
ENTRY_HEIGHT = 40
BREAK_WIDTH = 18  # Of the dots between columns that are not consecutive.


@dataclass
class LogRow:
    """What is drawn of one server, from either the listing or the full package.

    Attributes:
        name: The server's name, or "" for a log on its own.
        status: "up", "paused", "down" or "not started".
        entries: The entries after the snapshot.
        base: The index of the snapshot's last entry, or 0.
        role: The role, or "" if the server has no state in memory.
        term: The current term.
        commit: The commit index.
        votes: For a candidate, the numbers of its votes and of all voters.
    """

    name: str
    status: str
    entries: Sequence[Any] = ()
    base: int = 0
    role: str = ""
    term: int = 0
    commit: int = 0
    votes: tuple[int, int] | None = None

    @classmethod
    def of(cls, member: Member) -> LogRow:
        """Read a server's fields."""
        server = member.node
        if server is None:
            return cls(member.name, member.status)
        log = server.log
        entries, base = (
            (log.entries, log.base) if isinstance(log, Log) else (log[1:], 0)
        )
        state = (brief(server.role), server.term, server.commit_index)
        row = cls(member.name, member.status, list(entries), base, *state)
        if row.role == "candidate" and isinstance(log, Log):
            row.votes = (len(server.votes_received), len(server.voters))
        elif row.role == "candidate":
            # A reader's own election may count its votes elsewhere.
            votes = getattr(server, "votes", None)
            if isinstance(votes, Sized):
                row.votes = (len(votes), len(server.peers) + 1)
        return row

    @property
    def last(self) -> int:
        """The index of the last entry."""
        return self.base + len(self.entries)

    def at(self, index: int) -> Any:
        """Return an entry, or None if it is in the snapshot or after the end."""
        is_there = self.base < index <= self.last
        return self.entries[index - self.base - 1] if is_there else None

    def facts(self) -> list[str]:
        """Return the phrases that describe the server."""
        facts = [self.status] * (self.status != "up")
        if self.role:
            facts += [f"{self.role}, term {self.term}", f"commit index {self.commit:,}"]
        return facts + [f"snapshot to {self.base:,}"] * bool(self.base)


def draw_servers(nodes: Nodes, first: int | None = None) -> Picture:
    """Draw the servers' logs, from index ``first`` if it is given."""
    return draw_commands(nodes, brief, first)


def draw_commands(
    nodes: Nodes, describe: Callable[[Any], str], first: int | None
) -> Picture:
    """Draw the servers' logs, with ``describe(command)`` in each entry."""
    rows = list(map(LogRow.of, nodes.members))
    ranked = sorted(rows, key=lambda row: (row.role != "leader", row.status == "up"))
    hidden = [row.name for row in ranked[MAX_SERVERS:]]
    notes = mention("Not shown", [m for m in nodes.members if m.name in hidden])
    logs = Logs([row for row in rows if row.name not in hidden], describe, first)
    content = [logs.shapes(), _legend() if logs.last else None]
    return Picture(nodes.title, content, notes + nodes.notes, alt=logs.spoken())


def draw_log(log: Log, first: int | None = None) -> Picture:
    """Draw a log of the full package, which does not know its commit index."""
    logs = Logs([LogRow("", "up", list(log.entries), log.base)], brief, first)
    title = f"Log with {counted(len(log.entries), 'entry', 'entries')}"
    return Picture(title, logs.shapes(), alt=logs.spoken())


class Logs:
    """Draws logs side by side. If they are long, it keeps the columns that matter."""

    def __init__(
        self, rows: list[LogRow], describe: Callable[[Any], str], first: int | None
    ) -> None:
        self.rows = rows
        self.describe = describe
        self.last = max(row.last for row in rows)
        self.oldest = max(1, min((row.base for row in rows if row.last), default=1))
        if first is None:
            self.wanted = self._by_importance()
        elif 1 <= as_integer(first) <= max(1, self.last):
            self.wanted = list(range(first, self.last + 1)[:MAX_COLUMNS])
        else:
            raise ValueError(f"first is {first}: the indexes are 1 to {self.last}")

    def _by_importance(self) -> list[int]:
        """Rank the end, the first conflict, and where each log and its commits end."""
        terms: dict[int, int] = {}
        conflicts = (
            index
            for row in self.rows
            for index, entry in enumerate(row.entries, row.base + 1)
            if terms.setdefault(index, entry.term) != entry.term
        )
        wanted = [self.last, min(conflicts, default=0)]
        wanted += sorted((row.commit for row in self.rows), reverse=True)
        wanted += [row.last for row in self.rows] + [row.base for row in self.rows]
        wanted += range(self.last, self.last - MAX_COLUMNS, -1)
        return [i for i in dict.fromkeys(wanted) if self.oldest <= i <= self.last]

    def _text(self, entry: Any) -> str:
        if not isinstance(entry, Entry):
            return "no-op" if entry.command is None else self.describe(entry.command)
        if entry.kind is EntryType.COMMAND:
            return self.describe(entry.data)
        return "no-op" if entry.kind is EntryType.NOOP else "config"

    def _columns(self, left: float, right: float) -> dict[int, Rect]:
        """Return the place of each index that fits between two margins."""
        widths: dict[int, float] = {}
        columns: dict[int, Rect] = {}
        for wanted in self.wanted:
            texts = ["term 1"]
            for row in self.rows:
                if entry := row.at(wanted):
                    command = fitted(self._text(entry), COMMAND_WIDTH)
                    texts += [command, f"term {entry.term}"]
                elif wanted <= row.base:
                    texts.append("snapshot")
            widths[wanted] = max(text_width(text, bold=True) for text in texts) + 14
            x = left
            trial = {}
            for index in sorted(widths):
                x += BREAK_WIDTH * (index > self.oldest and index - 1 not in widths)
                trial[index] = Rect(x, 0, widths[index], ENTRY_HEIGHT)
                x += widths[index] + 4
            if x > right + 4:
                break
            columns = trial
        return columns

    def shapes(self) -> Content:
        """Return the table, with the servers beside their logs or else above them."""
        return Responsive(self._table(narrow=False), self._table(narrow=True))

    def _table(self, narrow: bool) -> Sketch:
        headings = list(map(_phone_heading if narrow else _heading, self.rows))
        widest = max(heading.width for heading in headings)
        left = 0 if narrow else max(46, widest + 12)
        columns = self._columns(left, NARROW if narrow else WIDE)
        width = max([widest, left + 70, *(rect.right for rect in columns.values())])
        sketch = Sketch(width, 0)
        if columns and not narrow:
            sketch.text("index", left - 12, 8, "index", "muted end")
        for index, rect in columns.items():
            sketch.text(f"index {index}", rect.cx, 8, f"{index:,}", "muted")
            if index > self.oldest and index - 1 not in columns:
                sketch.text(f"break {index}", rect.x - 11, 8, "…", "muted")
        y = 22.0
        for number, (row, heading) in enumerate(zip(self.rows, headings, strict=True)):
            sketch.put(heading.width / 2, y + heading.height / 2, heading)
            top = y + (
                heading.height if narrow else (heading.height - ENTRY_HEIGHT) / 2
            )
            y += heading.height + (10 if narrow else 4)
            if row.role or not row.name:
                self._log(sketch, number, columns, top)
                if not columns:
                    sketch.text(f"{number}", left, top + 20, "empty log", "muted start")
                y += ENTRY_HEIGHT * narrow
        shown = sum(index >= self.oldest for index in columns)
        if hidden := self.last - self.oldest + 1 - shown:
            more = counted(hidden, "more index", "more indexes")
            note = f"For {more}, use draw(…, first=n)."
            sketch.width = max(width, left + text_width(note))
            sketch.text("hidden", left, y + 6, note, "muted start")
            y += 22
        sketch.height = y - 2
        sketch.phrases.append(self.spoken().removesuffix("."))
        return sketch

    def _log(
        self, sketch: Sketch, number: int, columns: dict[int, Rect], y: float
    ) -> None:
        row = self.rows[number]
        compacted = [rect for index, rect in columns.items() if index <= row.base]
        if compacted:
            rect = Rect.around(compacted)._replace(y=y)
            lines = ("snapshot", f"to {row.base:,}")
            _cell(sketch, f"snapshot {number}", rect, lines, "chip heavy", "muted")
        for index, column in columns.items():
            key = f"{number} {index}"
            rect = column._replace(y=y)
            if entry := row.at(index):
                outline = "chip heavy" if index <= row.commit else "frame dashed"
                lines = (fitted(self._text(entry), COMMAND_WIDTH), f"term {entry.term}")
                tone = tone_class(entry.term)
                _cell(sketch, key, rect, lines, outline if row.name else "chip", tone)
                if index > self.oldest and index - 1 not in columns:
                    sketch.text(f"{key} break", rect.x - 11, rect.cy, "…", "muted")
            elif index > row.last:
                sketch.rect(key, rect, "band")
        later = [rect for index, rect in columns.items() if index > row.last]
        if later and row.last and row.last not in columns:
            lines = ("ends at", f"{row.last:,}")
            rect = later[0]._replace(y=y)
            _cell(sketch, f"end {number}", rect, lines, "clear", "muted")

    def spoken(self) -> str:
        """Describe each server and the end of its log."""
        sentences = []
        for row in self.rows:
            facts = row.facts()
            if entry := row.at(row.last):
                last = f"{self._text(entry)} of term {entry.term}"
                facts.append(f"last entry {last} at index {row.last:,}")
            sentences.append(f"{row.name or 'The log'}: {', '.join(facts) or 'empty'}.")
        return " ".join(sentences)


def _cell(
    sketch: Sketch,
    key: str,
    rect: Rect,
    lines: tuple[str, str],
    outline: str,
    tone: str,
) -> None:
    upper, lower = lines
    sketch.rect(key, rect, f"{outline} {tone}")
    style = tone if upper == "no-op" else f"bold {tone}"
    sketch.text(f"{key} upper", rect.cx, rect.cy - 8, upper, style)
    sketch.text(f"{key} lower", rect.cx, rect.cy + 9, lower, tone)


def _phone_heading(row: LogRow) -> Sketch:
    """Write a server's name and facts on as few lines as possible."""
    lines = row.facts()
    if row.name:
        lines[0] = f"{fitted(row.name, 110)}: {lines[0]}"
    sketch = Sketch(0, 0)
    x, y = 0.0, 11.0
    for number, line in enumerate(lines):
        width = text_width(line, bold=not number)
        if number and x + width > NARROW:
            x, y = 0, y + 17
        sketch.text(f"line {number}", x, y, line, _style(row, number))
        sketch.width = max(sketch.width, x + width)
        x += width + 12
    sketch.height = y + 12
    return sketch


def _style(row: LogRow, line: int) -> str:
    tone = row.term if row.status == "up" else STATUS_TONES.get(row.status)
    return "muted start" if line else f"bold start {tone_class(tone)}"


def _heading(row: LogRow) -> Sketch:
    """Draw a server's disc, beside its facts."""
    is_inside = text_width(row.name, 14, bold=True) < 1.4 * SMALL
    lines = row.facts()
    if not is_inside:
        lines[0] = f"{fitted(row.name, 110)}: {lines[0]}"
    left = 2 * SMALL + 10 if row.name else 0
    crown = 16 if row.role == "leader" else 0
    height = max(2 * SMALL if row.name else ENTRY_HEIGHT, 17 * len(lines))
    sketch = Sketch(left, height + 2 * crown)
    middle = crown + height / 2
    for number, line in enumerate(lines):
        y = middle + 17 * (number - (len(lines) - 1) / 2)
        sketch.text(f"line {number}", left, y, line, _style(row, number))
        sketch.width = max(sketch.width, left + text_width(line, bold=not number))
    if row.name:
        role = "crashed" if row.status == "down" else row.role
        term = row.term if row.role else None
        disc = server_disc(row.name * is_inside, role, term, votes=row.votes)
        sketch.put(SMALL, middle, disc)
    return sketch


def _legend() -> Sketch:
    sketch = Sketch(285, 16)
    keys = [
        (0, "c1 chip heavy", "known to be committed"),
        (190, "c1 frame dashed", "only stored"),
    ]
    for x, style, text in keys:
        sketch.rect(style, Rect(x, 1, 18, 14), style, 4)
        sketch.text(text, x + 24, 8, text, "muted start")
    return sketch
