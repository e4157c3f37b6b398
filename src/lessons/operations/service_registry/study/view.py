"""Pictures of runs: the instances, the registry's leases and the gateway's cache."""

from __future__ import annotations

import re
from typing import Any

from lessons.minimal.service_registry import TTL
from lessons.trace import Changed, Fired
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
    Bar,
    Box,
    Chip,
    Column,
    Content,
    Grid,
    Group,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)


def draw_registry(moment: Moment, node: Any, names: list[str], narrow: bool) -> Box:
    """Draw a registry's list, with the time left on each lease if it is known."""
    ages = node.fields.get("ages")
    registered = {
        name for change in moment.changes for name in change.after.get("listed", ())
    }
    rows: list[list[Content]] = []
    for name in names:
        if name not in node.listed:
            tone = "failed" if name in registered else "muted"
            rows.append([Text(name, tone="muted"), Text("not listed", tone=tone)])
        elif ages is None:
            rows.append([Text(name), Text("listed", tone="ok")])
        else:
            left = max(0, TTL - ages[name])
            tone = "ok" if left > TTL / 2 else "pending"
            text = "" if narrow else f"{ages[name]} s ago"
            rows.append([Text(name), Bar(left, TTL, text, tone=tone, width=64)])
    content: list[Content] = [Grid(rows, gap=4)]
    if ages:
        silent = sum(age >= TTL / 2 for age in ages.values())
        content.append(Text(f"{silent} of {len(ages)} silent", tone="muted"))
    if node.mode != "ready":
        content.append(Chip(node.mode, tone="pending"))
    live = {name for name in names if moment[name].up}
    is_wrong = moment.violates("ListsConverge") and set(node.listed) != live
    outline = "failed" if is_wrong else None
    return Box(node.name.title(), content, node=node.name, tone=outline)


def draw_gateway(moment: Moment) -> Box:
    """Draw the gateway's cache, and the number of requests that have failed."""
    gateway = moment["gateway"]
    content: list[Content] = [Text("cache", tone="muted")]
    dead = {node.name for node in moment.servers if node.liveness == "down"}
    listed = [
        Text(f"{name}: dead", tone="failed") if name in dead else Text(name)
        for name in gateway.listed
    ]
    content.append(Column(listed, gap=2))
    broken = not gateway.listed and bool(moment.violation or gateway.lost)
    if broken:
        content.append(Chip("empty", tone="failed"))
    has_gap = moment.violates("WatchHasNoGaps")
    if has_gap:
        lists = [node.listed for node in moment.servers if "mode" in node.fields]
        missing = {name for listed in lists for name in listed} - set(gateway.listed)
        content += [
            Chip(f"{name}\nis missing", tone="failed") for name in sorted(missing)
        ]
    if gateway.lost:
        content.append(Text(f"errors: {gateway.lost}", tone="failed"))
    tone = "failed" if broken or has_gap else None
    return Box("Gateway", content, node="gateway", tone=tone)


def draw(moment: Moment) -> Content:
    """Draw the instances above the registries and the gateway."""
    shops = [node for node in moment.servers if node.name.startswith("shop-")]
    registries = [node for node in moment.servers if "mode" in node.fields]
    names = [node.name for node in shops]
    first = registries[0].name
    cut = [name for name in names if not moment.connected(name, first)]
    boxes = [Box(n.name, node=n.name, tone="ok" if n.up else None) for n in shops]

    def lower(narrow: bool) -> Row:
        lists = [draw_registry(moment, node, names, narrow) for node in registries]
        gap = 34 if narrow or len(lists) > 1 else 170
        return Row([Row(lists, gap=8), draw_gateway(moment)], gap=gap, align="start")

    instances = Group("Instances", Row(boxes, gap=8, overflow="wrap"))
    shapes: list[Content] = [
        Column([instances, Responsive(lower(False), lower(True))], gap=64)
    ]
    if len(registries) > 1:
        return shapes
    gateway = moment["gateway"]
    failing = not gateway.listed and bool(moment.violation or gateway.lost)
    heartbeats = f"{len(cut)} cut off" if cut else "heartbeats"
    requests = "requests fail" if failing else "requests"
    return [
        shapes,
        Arrow("Instances", first, heartbeats, lost=bool(cut)),
        Arrow(first, "gateway", lost=not moment.connected(first, "gateway")),
        Arrow("gateway", "Instances", requests, lost=failing),
    ]


def label(message: object) -> str:
    """Return a message's class name as words."""
    name = type(message).__name__
    words = re.sub(r"(?<!^)(?=[A-Z])", " ", name).lower()
    return {"Buy": "request", "Sold": "response"}.get(name, words)


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"listed": listed}):
            return f"lists {len(listed)} of the instances"
        case Changed(after={"mode": mode}):
            return f"is {mode}"
        case Changed(after={"lost": lost}):
            return f"counts failed request number {lost}"
        case Changed(after={"has_database": connected}):
            return "is healthy" if connected else "loses its database"
        case Changed():
            return "updates its leases"
        case Fired(name="evict_expired"):
            return "checks its leases"
        case Fired():
            return "handles a timer"
    return ""


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the minimal registry.
VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw, messages=False, partitions=False)],
}
