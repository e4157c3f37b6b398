"""Pictures of runs: the logs, the clients' operations and the verdicts."""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from lessons.minimal.consistency_models import (
    Append,
    Fetch,
    Get,
    Put,
    Result,
)
from lessons.replication.consistency_models.study.histories import verdicts
from lessons.trace import Changed, Fired, Invoked, Operation, Returned
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
    Box,
    Chip,
    Column,
    Content,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
    Tone,
)

SHOWN = 3  # How many operations or log entries fit in a box.


@lru_cache(maxsize=256)
def verdict_chips(history: tuple[Operation, ...]) -> Row:
    """Draw whether the history satisfies each of the four models."""
    chips = []
    for model, holds in verdicts(history).items():
        if holds is None:
            chips.append(Chip(f"{model}: undecided", tone="pending"))
        elif holds:
            chips.append(Chip(model, tone="ok"))
        else:
            chips.append(Chip(f"not {model}", tone="failed"))
    return Row(chips, gap=8, overflow="wrap")


def describe(operation: Operation) -> str:
    """Format an operation as the text does, for example "get x→1"."""
    key = operation.args[0]
    if operation.name == "put":
        return f"put {key}={operation.args[1]}"
    return f"get {key}→{operation.value if operation.outcome == 'ok' else '?'}"


def title(node: str) -> str:
    """Return the heading of a replica's box, such as "Follower 1"."""
    if node.startswith("leader"):
        return node.replace("-", " ").title()
    return f"Follower {node.removeprefix('f').upper()}"


def log_of(moment: Moment, node: str) -> Any:
    """Return a replica's log, which is empty before the replica has started."""
    return moment[node].fields.get("log", ())


def draw_comment(moment: Moment) -> Content:
    """Draw three logs above the two pages that Bob has loaded."""
    replicas = []
    for node in ("f1", "leader", "f2"):
        entries: list[Content] = [
            Chip(entry.key, tone="new" if entry.key == "comment" else None, width=76)
            for entry in log_of(moment, node)
        ]
        replicas.append(Box(title(node), Column(entries, gap=4), node=node))
    pages = []
    arrows = []
    reads = [op for op in moment.operations if op.name == "get" and op.outcome == "ok"]
    for number, (heading, node) in enumerate((("First load", "f1"), ("Reload", "f2"))):
        content: Content = Text("not loaded", tone="muted")
        if number < len(reads):
            comment = reads[number].value
            tone: Tone = "ok" if comment else "failed"
            content = Chip(comment or "No comments", tone=tone)
            arrows.append(Arrow(node, heading, tone=tone))
        pages.append(Box(heading, content))
    bob = Box("Bob's screen", Row(pages, gap=12, overflow="keep"), node="bob")
    logs = Responsive(
        Row(replicas, gap=110, align="start"),
        Row(replicas, gap=8, align="start", overflow="keep"),
    )
    return [Column([Box("Alice", node="alice"), logs, bob], gap=36), arrows]


def stale_read(moment: Moment) -> Operation | None:
    """Return the read that has just violated a session guarantee, if there is one."""
    violation = moment.violation
    if violation and violation.invariant in ("MonotonicReads", "ReadYourWrites"):
        reads = [op for op in moment.operations if op.name == "get"]
        return max(reads, key=lambda read: read.returned or 0)
    return None


def client_box(moment: Moment, client: str) -> Box:
    """Draw a client's last operations, numbered in the order of all invocations."""
    lines = []
    for number, operation in enumerate(moment.operations, start=1):
        if operation.client == client:
            text = f"{number}. {describe(operation)}"
            if operation.returned is not None and operation.outcome != "ok":
                text += "\ntimed out"
            tone: Tone = None if operation.outcome == "ok" else "pending"
            if operation == stale_read(moment):
                tone = "failed"
            lines.append(Chip(text, tone=tone))
    token = moment[client].fields.get("token", 0)
    content = [*lines[-SHOWN:], Text(f"token {token}", tone="muted")]
    return Box(client.title(), Column(content, gap=4), node=client)


def replica_box(moment: Moment, node: str) -> Box:
    """Draw the end of a replica's log, and how far it is behind its leader."""
    log = log_of(moment, node)
    leader = moment[node].fields.get("leader", node)
    leader_log = log_of(moment, leader)
    behind = len(leader_log) - len(log)
    violated = moment.violation.invariant if moment.violation else None
    entries: list[Content] = []
    for index, entry in enumerate(log):
        differs = index >= len(leader_log) or entry != leader_log[index]
        tone: Tone = "failed" if differs and violated == "LogPrefix" else None
        entries.append(Chip(f"{entry.key}={entry.value}", tone=tone))
    if violated == "Convergence":
        entries += [
            Chip(f"lacks {entry.key}={entry.value}", tone="failed", dashed=True)
            for entry in leader_log[len(log) :]
        ]
    if len(entries) > SHOWN:
        entries = [Text("…", tone="muted"), *entries[-SHOWN:]]
    content = Column(entries or [Text("empty", tone="muted")], gap=4)
    if behind > 0:
        return Box(title(node), content, node=node, badge=f"{behind} behind")
    return Box(title(node), content, node=node)


def draw_store(moment: Moment) -> Content:
    """Draw the clients' operations above the replicas' logs."""
    clients = [client_box(moment, name) for name in ("alice", "bob")]
    if moment.last_operation("carol"):
        clients.append(client_box(moment, "carol"))
    replicas = [replica_box(moment, name) for name in ("f1", "leader", "f2")]
    rows = [Row(boxes, gap=20, overflow="wrap") for boxes in (clients, replicas)]
    return Column(rows, gap=40)


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case Put():
            return f"put {message.key}"
        case Get():
            return f"get {message.key}"
        case Result():
            return str(message.value)
        case Append():
            return ", ".join(entry.key for entry in message.entries[:SHOWN])
        case Fetch():
            return "fetch"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Invoked(name=name, args=args):
            return f"starts to {'read' if name == 'get' else 'write'} {args[0]}"
        case Returned(outcome="ok", value=value):
            return "completes the write" if value is None else f"reads {value}"
        case Returned():
            return "times out"
        case Fired(name=name):
            if name.startswith("ask"):
                return "gets a request"
            return "asks for missing entries" if name == "fetch" else "stops waiting"
        case Changed(after={"log": log}):
            return f"is at log position {len(log)}"
        case Changed(after=after):
            return "completes an operation" if after.get("latest") else "is ready"
    return ""


def message_tone(message: object) -> Tone:
    """Hide the periodic fetches, and draw replies in grey."""
    if isinstance(message, Fetch):
        return None
    return "muted" if isinstance(message, Result) else "new"


def comment_tone(message: object) -> Tone:
    """Show only the requests, and the comment on its way to the followers."""
    if isinstance(message, Append):
        return "new" if message.entries[0].key == "comment" else None
    return "new" if isinstance(message, Put | Get) else None


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the opening, and for the wrong designs.
COMMENT_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_comment, messages=comment_tone)],
}
VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_store, messages=message_tone)],
}
