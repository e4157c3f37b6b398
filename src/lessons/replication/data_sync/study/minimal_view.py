"""Pictures of the minimal replica: a timeline per device, and the devices' records."""

from __future__ import annotations

from typing import Any

from lessons.minimal.data_sync import Changes, GetChanges, Version
from lessons.replication.data_sync.study.minimal_scenarios import Card
from lessons.trace import Changed, Fired
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
    Box,
    Chip,
    Column,
    Content,
    Grid,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)


def text(version: Version) -> str:
    """Return a version's value, or a word for a tombstone."""
    return "tombstone" if version.value is None else version.value or "“”"


def card_box(card: Card, source: Card | None, failure: str) -> Box:
    """Draw a state. ``failure`` is "lost", "resurrected" or empty."""
    content: list[Content] = []
    for version in card.siblings:
        if failure:
            struck = failure == "lost"
            content.append(Chip(text(version), tone="failed", struck=struck, cue=False))
        elif version.value is None:
            content.append(Chip("tombstone", tone="muted"))
        else:
            content.append(Chip(version.value, tone=None if card.source else "new"))
    stamp = ", ".join(f"{version.timestamp:.0f}" for version in card.siblings)
    is_restamped = card.source and any(v.timestamp == card.time for v in card.siblings)
    if failure:
        content.append(Text(failure, tone="failed", bold=True))
    if not card.siblings:
        content.append(Text(f"{card.key} erased", tone="muted"))
    elif is_restamped and source:
        old = source.siblings[0].timestamp
        content.append(
            Text(f"restamped\n{old:.0f} → {stamp}", tone="pending", bold=True)
        )
    else:
        content.append(Text(f"ts {stamp}", tone="muted"))
    wide = Row(content, gap=6, overflow="keep")
    return Box("", Responsive(wide, Column(content, gap=2)), key=f"at {card.time}")


def draw_records(moment: Moment) -> Content:
    """Draw the records that each device holds, and its place in the others' feeds."""
    boxes = []
    for node in moment.servers:
        lines: list[Content] = []
        for key, entry in sorted(node.fields.get("entries", {}).items()):
            chips = [
                Chip(text(version), tone="muted" if version.value is None else None)
                for version in entry.record.siblings
            ]
            lines.append(Row([Text(f"#{entry.sequence} {key}"), *chips], gap=6))
        if not lines:
            lines.append(Text("no records", tone="muted"))
        for peer, sequence in sorted(node.fields.get("checkpoints", {}).items()):
            lines.append(Text(f"pulled {peer} up to #{sequence}", tone="muted"))
        boxes.append(Box(node.name.title(), Column(lines, gap=4), node=node.name))
    return Row(boxes)


def draw_timelines(moment: Moment) -> Content:
    """Draw a column for each device, and a row for each edit or pull.

    Random runs have several keys and overlapping pulls, so their devices keep no cards.
    Draw their current records instead.
    """
    if any(node.fields and "cards" not in node.fields for node in moment.servers):
        return draw_records(moment)
    cards = {node.name: node.fields.get("cards", ()) for node in moment.servers}
    steps = [(card, name) for name in cards for card in cards[name]]
    steps.sort(key=lambda step: step[0].time)
    failures = {}
    if steps and moment.violates("NoLostEdits"):
        _, device = steps[-1]
        failures = {card.time: "lost" for card in cards[device][-2:-1]}
    elif steps and moment.violation:
        failures[steps[-1][0].time] = "resurrected"
    rows: list[list[Content]] = [[Box(name.title(), node=name) for name in cards]]
    arrows = []
    latest: dict[str, Card] = {}
    for card, name in steps:
        box = card_box(card, latest.get(card.source), failures.get(card.time, ""))
        rows.append([box if column == name else None for column in cards])
        if card.source:
            arrows.append(Arrow(f"at {latest[card.source].time}", f"at {card.time}"))
        above = f"at {latest[name].time}" if name in latest else name
        arrows.append(
            Arrow(above, f"at {card.time}", tone="muted", dashed=True, heads=0)
        )
        latest[name] = card
    wide = Grid(rows, gap=48, row_gap=8)
    return [Responsive(wide, Grid(rows, gap=8, row_gap=16)), arrows]


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case GetChanges(since=since):
            return f"changes since {since}?"
        case Changes(records=records):
            return ", ".join(records) or "no changes"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name) if name.startswith("ask_"):
            return f"is asked to {name.removeprefix('ask_')}"
        case Changed(after={"entries": entries}):
            records = [
                f"{key} = {' or '.join(map(text, entry.record.siblings))}"
                for key, entry in sorted(entries.items())
            ]
            return f"holds {'; '.join(records) or 'nothing'}"
        case Changed():
            return "has finished the pull"
    return ""


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the timelines.
TIMELINE_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_timelines, messages=False)],
}
