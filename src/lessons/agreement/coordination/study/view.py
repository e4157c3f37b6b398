"""Pictures of the tree, its clients and their watches."""

from __future__ import annotations

from posixpath import basename, dirname
from typing import Any

from lessons.agreement.coordination.paths import DIGITS
from lessons.minimal.coordination import READY, Read, Response
from lessons.trace import Changed, Fired
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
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

VERSION_TONES = {"v1": "pending", "v2": "new"}


def short(path: str) -> str:
    """Return a znode's name, without the leading zeros of a sequence number."""
    name = basename(path)
    digits = name[-DIGITS:]
    if len(digits) == DIGITS and digits.isdigit():
        return f"{name[:-DIGITS]}{int(digits)}"
    return name or "/"


def setting(path: str, value: str) -> Chip:
    """Draw a setting, coloured by its version."""
    tone = VERSION_TONES.get(value)
    return Chip(f"{short(path)} = {value}", tone=tone, cue=False)


def draw_config(moment: Moment) -> Content:
    """Draw /config at Alice's server, her notification queue and her copy."""
    data = {path: value for path, value, _ in moment["n2"].grown.nodes}
    ready = Chip("ready", tone="ok")
    if READY not in data:
        ready = Chip("ready", tone="muted", struck=True)
    paths = [path for path in ("/config/a", "/config/b") if path in data]
    znodes = Row([ready, *(setting(path, data[path]) for path in paths)], gap=6)
    server = Box("Alice's server", Group("/config", znodes), node="n2")

    alice = moment["alice"]
    queue = [Chip(f"{short(path)} changed", tone="pending") for path in alice.queue]
    values = [setting(path, value) for path, value in alice.values]
    tone = None
    if alice.settings:
        tone = "failed" if moment.violation else "ok"
    overtaken = ""
    if queue and alice.values:
        path, value = alice.values[-1]
        overtaken = f"↓ {short(path)} = {value} has overtaken it"
    parts = [
        Text("undelivered notifications", tone="muted"),
        queue or Chip("none", tone="muted"),
        Text(
            overtaken or "↓ results skip the queue", tone="failed" if queue else "muted"
        ),
        Box("Configuration", Row(values or [Chip("empty")], gap=6), tone=tone),
    ]
    boxes = [server, Box("Alice", parts, node="alice")]
    return Responsive(Row(boxes, gap=190), Column(boxes, gap=70))


def client_box(moment: Moment, client: Any) -> Box:
    """Draw a client with its leadership, configuration and latest result."""
    parts: list[Content] = []
    violated = moment.violation.invariant if moment.violation else ""
    if client.leads and client.up:
        tone = "failed" if violated == "OneLeader" else "ok"
        parts += [Chip("leads", tone=tone), Text(f"epoch {client.leads}")]
    if client.settings:
        mixed = len(set(client.settings.split(", "))) > 1
        parts.append(Chip(client.settings, tone="failed" if mixed else None))
        if mixed:
            parts.append(Text("mixed versions", tone="failed", bold=True))
    elif violated == "ReadYourWrites" and client.given < client.wrote:
        parts += [f"wrote at zxid {client.wrote}", f"read at zxid {client.given}"]
        for path, value in client.values:
            parts.append(Chip(f"{short(path)} = {value}", tone="failed"))
    elif client.values:
        parts += ["has read", *(setting(*each) for each in client.values)]
    idle = "waiting" if client.watching else "idle"
    return Box(client.name.title(), parts or Text(idle, tone="muted"), node=client.name)


def draw_tree(moment: Moment) -> Content:
    """Draw the newest copy of the tree, and an arrow for each watch."""
    trees = [server.grown for server in moment.servers if "grown" in server.fields]
    nodes = max(trees, key=lambda tree: tree.revision).nodes if trees else ()
    clients = [client for client in moment.clients if "watching" in client.fields]
    owners = {client.session_id: client.name.title() for client in clients}
    parents = {dirname(path) for path, _, _ in nodes}
    children: dict[str, list[Content]] = {}
    drawn = set()
    for path, data, owner in sorted(nodes):
        if path in parents:
            continue
        text = f"{short(path)} = {data!s}" if data else short(path)
        if owner:
            text = f"{short(path)} ({owners.get(owner, 'old session')})"
        chip = Chip(text, key=path, tone="new" if owner else None, dashed=bool(owner))
        children.setdefault(dirname(path), []).append(chip)
        drawn.add(path)
    groups = [Group(path, Row(chips, gap=8)) for path, chips in children.items()]
    arrows = [
        Arrow(client.name, path, "watch", tone="pending", dashed=True)
        for client in clients
        for path in client.watching
        if client.up and path in drawn
    ]
    tree = Row(groups or [Text("The tree is empty.", tone="muted")], gap=12)
    boxes = Row(
        [client_box(moment, client) for client in clients], gap=16, align="start"
    )
    return [Column([tree, boxes], gap=60), arrows]


def label(message: object) -> str:
    """Return the text on a message."""
    match message:
        case Read(command=command) if command.path:
            return f"{command.operation} {short(command.path)}"
        case Read(command=command):
            return command.operation
        case Response(notifications=paths, result=result):
            parts = [f"{short(path)} changed" for path in paths]
            if isinstance(result, tuple):
                parts.append(" ".join(map(short, result)) or "no children")
            elif result is not None:
                parts.append(short(result) if result else "exists")
            return ", ".join(parts) or "nothing"
    return type(message).__name__


def client_traffic(message: object) -> str | None:
    """Colour requests and responses, and hide replication and heartbeats."""
    return {Read: "new", Response: "ok"}.get(type(message))


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired():
            return "runs a scheduled task"
        case Changed(after={"grown": tree}):
            return f"has applied the writes up to zxid {tree.revision}"
        case Changed(after={"settings": str(settings)}):
            return f"starts with the configuration {settings}"
        case Changed(after={"leads": int(epoch)}):
            return f"is elected, with epoch {epoch}"
        case Changed(after={"queue": [path, *_]}):
            return f"queues the notification about {short(path)}"
        case Changed(after={"values": [*_, (path, value)]}):
            return f"has read {short(path)} = {value}"
        case Changed(after={"watching": [*_, path]}):
            return f"watches {short(path)}"
        case Changed():
            return "updates its session"
    return ""


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for a configuration update and for an election.
CONFIG_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_config, messages=client_traffic)],
}
TREE_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_tree, messages=False)],
}
