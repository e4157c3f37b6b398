"""Pictures of runs: the shard map, and each server's copy of Alice's cart."""

from __future__ import annotations

from typing import Any

from lessons.minimal import sharding as minimal
from lessons.partitioning.sharding.study.minimal_scenarios import CART
from lessons.trace import Changed, Fired, Invoked, Returned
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
)


def items(value: str | None) -> list[str]:
    """Split a cart such as "milk+eggs" into its items."""
    return value.split("+") if value else []


def acknowledged(moment: Moment) -> list[str]:
    """Return the items of the latest acknowledged write."""
    for operation in reversed(moment.operations):
        if operation.args[0] != CART:
            continue
        if operation.name == "put" and operation.outcome == "ok":
            return items(operation.args[1])
    return []


def server(moment: Moment, name: str, shard: minimal.Shard) -> Box:
    """Draw a server's cart. Acknowledged items that the primary lacks are red."""
    held = items(moment[name].values.get(CART))
    on_primary = items(moment[shard.primary].values.get(CART))
    saved = acknowledged(moment)
    retired = name not in (shard.primary, shard.joining)
    writes = [operation for operation in moment.operations if operation.name == "put"]
    # An unfinished write may have replaced the items legitimately.
    settled = bool(writes) and writes[-1].outcome == "ok"
    chips = []
    for item in held:
        if retired and settled and item in saved and item not in on_primary:
            chips.append(Chip(f"{item} lost", tone="failed"))
        elif retired:
            chips.append(Chip(item, tone="muted"))
        else:
            chips.append(Chip(item, tone=None if item in saved else "new"))
    known = moment[name].known
    role = {known.primary: "primary", known.joining: "joining"}.get(name, "no role")
    content = [
        Row(chips, gap=4) if chips else Chip("no cart", tone="muted", dashed=True),
        Text(f"epoch {known.epoch}: {role}", tone="muted"),
    ]
    return Box(f"Server {name}", content, node=name)


def client(moment: Moment, name: str) -> Box:
    """Draw a client and its latest operation."""
    operation = moment.last_operation(name)
    status: Content
    if operation is None:
        status = Text("idle", tone="muted")
    elif operation.returned is None:
        status = Chip("reading" if operation.name == "get" else "writing", tone="new")
    elif operation.outcome != "ok":
        status = Chip("timed out", tone="pending")
    elif operation.name == "put":
        status = Chip(f"saved {operation.args[1]}", tone="ok")
    else:
        stale = moment.violation and items(operation.value) != acknowledged(moment)
        tone = "failed" if stale and operation.args[0] == CART else "ok"
        status = Chip(f"read {operation.value or 'nothing'}", tone=tone)
    return Box(name.title(), status, node=name)


def draw(moment: Moment) -> Content:
    """Draw the map entry of shard B above the servers, and the clients below."""
    shard = moment["config"].shards["B"]
    entry = Chip(f"shard B → {shard.primary}, epoch {shard.epoch}")
    phase = f"migrating to {shard.joining}" if shard.joining else "not migrating"
    manager = Box("Shard map", [entry, Text(phase, tone="muted")], node="config")
    top = Row([Box("Operator", node="operator"), manager], gap=40)
    servers = [
        server(moment, each.name, shard)
        for each in moment.servers
        if each.name != "config"
    ]
    clients = [
        client(moment, each.name) for each in moment.clients if each.name != "operator"
    ]
    gap = 170 if len(clients) <= 2 else 70
    rows = Responsive(
        Column([top, Row(servers, gap=gap), Row(clients, gap=gap)], gap=50),
        Column([top, Row(servers, gap=16), Row(clients, gap=16)], gap=56),
    )
    return [rows, Arrow("config", shard.primary, "primary", tone="muted")]


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case minimal.Request(value=value):
            return f"write {value}" if value else "read"
        case minimal.Record(value=value):
            return value or "nothing"
        case minimal.Replicate(records=records):
            return f"copy {(records[0].value if records else None) or 'nothing'}"
        case minimal.CompareAndSet(new=new):
            return f"set epoch {new.epoch}"
        case minimal.Redirect(shard=shard):
            return f"go to {shard.primary}"
        case minimal.Shard(epoch=epoch):
            return f"epoch {epoch}"
        case minimal.GetMap():
            return "get map"
        case minimal.CurrentMap():
            return "map"
        case minimal.Ack():
            return "ack"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Invoked(args=args):
            return f"starts to write {args[1]}" if args[1:] else "starts to read"
        case Returned(outcome="ok", value=value):
            return f"reads {value}" if value else "completes the operation"
        case Returned():
            return "times out"
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "stops waiting"
        case Changed(after={"shards": shards}):
            return f"maps shard B to {shards['B'].primary} in epoch {shards['B'].epoch}"
        case Changed(after={"values": values}):
            return f"holds {values.get(CART) or 'no cart'}"
        case Changed(after={"known": known}):
            return f"learns of epoch {known.epoch}"
        case Changed():
            return "updates its history"
    return ""


#: The options of ``play`` and of the lab.
VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw)],
}
