"""Pictures of replicas, and of the merge that one of them has just performed."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from lessons.minimal.crdts import (
    Entry,
    Gossip,
    LWWRegister,
    ORSet,
    PNCounter,
    TombstoneSet,
)
from lessons.replication.crdts.causal_broadcast import Operation
from lessons.replication.crdts.study.checks.audit import (
    SPECIFICATIONS,
    format_value,
    updates_in,
)
from lessons.replication.crdts.study.merge_table import (
    entry_text,
    in_order,
    merge_table,
    register_text,
    vector_text,
)
from lessons.trace import Changed, Fired, Trace
from lessons.viz import Mark, Style
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Group,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)
from lessons.viz.draw.moment import NodeState


def resurrected(moment: Moment, node: NodeState) -> set[Any]:
    """Return the elements that a replica shows although they should be removed."""
    if moment.violation is None or not isinstance(node.value, set):
        return set()
    logs = {each.name: each.log for each in moment.servers}
    _, allowed = SPECIFICATIONS[node.of](updates_in(logs, node.seen))
    return set(node.value - allowed)


def entry_chips(entries: Iterable[Entry], *, struck: bool = False) -> list[Chip]:
    """Draw the entries of a set with their dots."""
    tone = "muted" if struck else None
    return [Chip(entry_text(e), tone=tone, struck=struck) for e in in_order(entries)]


def contents(moment: Moment, node: NodeState) -> Content:
    """Draw a minimal replica's state, or else the value and the version vector."""
    state = node.fields.get("crdt")
    empty = Text("empty", tone="muted")
    match state:
        case ORSet():
            context = Text(f"context {vector_text(state.context)}", tone="muted")
            return [entry_chips(state.entries) or empty, context]
        case TombstoneSet():
            live = entry_chips(state.added - state.removed)
            return live + entry_chips(state.removed, struck=True) or empty
        case PNCounter():
            halves = {"P": state.positive, "N": state.negative}
            lines = [f"{k} {vector_text(half.counts)}" for k, half in halves.items()]
            return [Chip(state.value, width=48), Text("\n".join(lines), tone="muted")]
        case LWWRegister():
            return Chip(register_text(state))
    if isinstance(node.value, set):
        wrong = resurrected(moment, node)
        chips = [
            Chip(element, tone="failed" if element in wrong else None, width=64)
            for element in sorted(node.value)
        ]
        warning = Text("it came back", tone="failed", bold=True) if wrong else None
        return [chips or empty, warning]
    shown = Chip(value_text(node.value), tone="failed" if moment.violation else None)
    return [shown, Text(f"seen {vector_text(node.seen)}", tone="muted")]


def value_text(value: Any) -> str:
    """Format a value, with one line for each key of a map."""
    if isinstance(value, dict):
        lines = [f"{key}: {format_value(inner)}" for key, inner in value.items()]
        return "\n".join(lines) or "empty"
    return "0" if value == 0 and value is not False else format_value(value)


def latest_merge(moment: Moment) -> Content:
    """Explain the most recent merge that changed a minimal replica."""
    merged = [node for node in moment.servers if node.fields.get("last_merge")]
    if not merged:
        return None
    node = max(merged, key=lambda each: each.last_merge.time)
    record = node.last_merge
    names = (node.name.title(), record.sender.title())
    table = merge_table(
        record.local, record.remote, names, wrong=resurrected(moment, node)
    )
    return Group(f"Latest merge, at {names[0]}", table)


def draw_replicas(moment: Moment) -> Content:
    """Draw the replicas side by side, above their latest merge."""
    count = len(moment.servers)
    has_lists = count <= 2 and isinstance(moment.servers[0].value, set)
    height = 172 if has_lists else 140

    def replicas(width: int, gap: int) -> Row:
        boxes = [
            Box(
                node.name.title(),
                contents(moment, node),
                node=node.name,
                width=width,
                height=height,
            )
            for node in moment.servers
        ]
        return Row(boxes, gap=gap, align="start", overflow="wrap")

    wide = replicas(150, 200) if count <= 2 else replicas(130, 90 if count == 3 else 24)
    narrow = replicas(120, 70) if count <= 2 else replicas(96, 12)
    return Column([Responsive(wide, narrow), latest_merge(moment)], gap=12)


def label(message: object) -> str:
    """Return the text on a message in flight."""
    if isinstance(message, Gossip):
        return format_value(message.state.value)
    if isinstance(message, Operation):
        match message.body:
            case ("insert", int(index), str(text)):
                return f"insert {text} at {index}"
            case ("add", element):
                return f"add {element}"
            case ("remove", _):
                return "remove"
    names = {"Merge": "state", "Merged": "ack"}
    return names.get(type(message).__name__, type(message).__name__.lower())


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"of": _}):
            return "loads its state"
        case Changed(after={"log": [*_, update]}):
            return f"applies “{update}”"
        case Changed(after={"value": value}):
            return f"merges, and now has {value_text(value)}"
        case Changed():
            return "updates its metadata, and keeps its value"
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "contacts a peer"
    return ""


def marks_at(trace: Trace, texts: Mapping[float, str]) -> list[Mark]:
    """Attach each text to the last event up to the given time, in seconds."""
    return [
        Mark(max(event.index for event in trace.events if event.time <= time), text)
        for time, text in texts.items()
    ]


#: The options of ``play`` for any run of this chapter.
VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw_replicas)],
}
