"""Pictures of runs: the database row, the cache entry and the clients."""

from __future__ import annotations

from math import ceil
from typing import Any

from lessons.minimal.cache import (
    Delete,
    Deleted,
    Get,
    Miss,
    Query,
    Record,
    Set,
    Update,
)
from lessons.trace import Changed, Delivered, Fired
from lessons.viz import Style
from lessons.viz.draw import (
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


def database(moment: Moment) -> Box:
    """Draw the row, and the replies that have been read but not yet sent."""
    node = moment["database"]
    is_stampede = moment.violates("SingleLoad")
    tone = "failed" if is_stampede else "pending"
    replies = [
        Chip(f"{value} for {client.title()}", tone=tone)
        for client, value in node.replies
    ]
    row = f"price = {node.price}" if node.price else "no price"
    content = [
        Chip(row, tone="new" if node.price else None, width=120, height=44),
        Text(f"queries: {node.queries}", tone="muted"),
        *replies,
    ]
    return Box("Database", content, node="database", width=146)


def cache(moment: Moment) -> Box:
    """Draw the entry, which is red if it differs from the row, and the lease."""
    entry = moment["cache"].entry
    lease = moment["cache"].lease
    content: list[Content] = [Chip("empty", dashed=True, width=120, height=44)]
    if entry and entry.expires > moment.time:
        stale = entry.text != moment["database"].price
        text = f"price = {entry.text}"
        content = [
            Chip(text, tone="failed" if stale else "new", width=120, height=44),
            Text(f"expires in {ceil(entry.expires - moment.time)} s", tone="muted"),
        ]
        if stale:
            content.append(Text("stale", tone="failed", bold=True))
    if lease and lease.expires > moment.time:
        content.append(Chip(f"lease: {lease.text.title()}", tone="pending"))
    return Box("Cache", content, node="cache", width=146)


def status(moment: Moment, name: str) -> Content:
    """Draw a client's latest operation. A read that missed a write is red."""
    client = moment[name]
    if client.status == "idle":
        return Text("idle", tone="muted")
    if not client.status.startswith(("read ", "wrote ")):
        return Chip(client.status, tone="pending")
    latest = client.completed[-1]
    stale = latest.kind == "read" and any(
        other.kind == "write"
        and other.done
        and other.ended < latest.begun
        and other.version > latest.version
        for node in moment.clients
        for other in node.completed
    )
    return Chip(client.status, tone="failed" if stale else "ok")


def latest_steps(moment: Moment) -> Content:
    """Draw the order in which the latest steps of loads and writes took effect."""
    executed: list[Delivered] = []
    updates: dict[str, Delivered] = {}
    for event in moment.events:
        match event:
            case Delivered(message=Query() | Set() | Delete()):
                executed.append(event)
            case Delivered(message=Update(value=value)):
                updates[value] = event  # A slow database applies it later.
            case Changed(after={"price": price}) if price in updates:
                executed.append(updates.pop(price))
    steps = [Chip(f"{each.sender.title()}\n{label(each.message)}") for each in executed]
    return (
        [Text("Order of execution", tone="muted"), Row(steps[-4:], gap=4)]
        if steps
        else None
    )


def draw_shop(moment: Moment) -> Content:
    """Draw the database and the cache above the clients."""
    servers = [database(moment), cache(moment)]
    clients = [
        Box(node.name.title(), status(moment, node.name), node=node.name)
        for node in moment.clients
    ]
    nodes = Responsive(
        Column([Row(servers, gap=110, align="start"), Row(clients, gap=70)], gap=56),
        Column([Row(servers, gap=12, align="start"), Row(clients, gap=4)], gap=70),
    )
    return [nodes, latest_steps(moment)]


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case Get() | Query() | Delete() | Deleted():
            return type(message).__name__
        case Miss(token=None):
            return "Miss: retry"
        case Miss(token=token):
            return "Miss + lease" if token else "Miss"
        case Set(record=record):
            return f"Set {record.value}"
        case Update(value=value):
            return f"Update {value}"
        case Record(value=value):
            return f"price {value}"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "stops waiting"
        case Changed(after={"status": text}):
            return f"status: {text}"
        case Changed(after={"price": price}):
            return f"holds the price {price}" if price else "holds no price"
        case Changed(after={"entry": entry}):
            return f"caches the price {entry.text}" if entry else "is empty"
        case Changed(after={"lease": lease}):
            if lease is None:
                return "revokes the lease"
            return f"grants a lease to {lease.text.title()}"
        case Changed(after={"queries": queries}):
            return f"starts query {queries}"
        case Changed(after={"loads": _}):
            return "finishes a query"
    return ""


#: The options of ``play`` for the runs of the minimal cache.
VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw_shop)],
}
