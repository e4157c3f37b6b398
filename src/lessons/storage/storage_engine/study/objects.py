"""The picture of the reader's own LSM tree: the memtable above its tables."""

from __future__ import annotations

from collections.abc import Sequence, Set
from typing import TYPE_CHECKING

from lessons.node.plain_data import counted
from lessons.notebook.picture import Picture, fitted
from lessons.notebook.values import brief, some
from lessons.viz.draw import Chip, Column, Content, Group, Responsive, Row, Text
from lessons.viz.draw.metrics import text_width

if TYPE_CHECKING:
    from lessons.minimal.storage_engine import Entry, LsmTree

MAX_TABLES = 4


def draw_tree(tree: LsmTree) -> Picture:
    """Draw the listing's tree, in the order in which a read searches it."""
    runs = {"Memtable, in memory": sorted(tree.memtable.items())}
    runs |= {f"{t.name}, on disk": t.entries() for t in tree.tables[:MAX_TABLES]}

    def groups(room: float) -> Column:
        newer: set[str] = set()
        shapes = []
        for number, (title, entries) in enumerate(runs.items()):
            row = _entries(entries, newer, room)
            shapes.append(
                Group(title, row, tone="ok" if number else "new", align="start")
            )
            newer.update(dict(entries))
        return Column(shapes, gap=8)

    keys = [key for entries in runs.values() for key, _ in entries]
    notes = []
    if len(set(keys)) < len(keys):
        notes.append(
            "A read searches from the top, so it never reaches a struck entry."
        )
    if (hidden := len(tree.tables) - MAX_TABLES) > 0:
        notes.append(f"Not shown: {counted(hidden, 'older table')}.")
    alt = " ".join(
        f"{title}: {some(map(_text, entries), len(entries)) or 'empty'}."
        for title, entries in runs.items()
    )
    title = f"{type(tree).__name__} with {counted(len(tree.tables), 'table')}"
    return Picture(title, Responsive(groups(580), groups(430)), notes, alt=alt)


def _text(entry: Entry) -> str:
    key, value = entry
    rest = ": tombstone" if value is None else f" = {fitted(brief(value), 90)}"
    return fitted(brief(key), 90) + rest


def _entries(entries: Sequence[Entry], newer: Set[str], room: float) -> Content:
    """Draw the entries that fit in ``room`` pixels, which may span two lines."""
    shapes: list[Content] = []
    for key, value in entries:
        text = _text((key, value))
        room -= text_width(text) + 22
        if room < 0:
            shapes.append(
                Text(f"and {len(entries) - len(shapes):,} more", tone="muted")
            )
            break
        tone = "muted" if key in newer else None
        shapes.append(Chip(text, tone=tone, struck=key in newer, dashed=value is None))
    return Row(shapes or Text("empty", tone="muted"), gap=6)
