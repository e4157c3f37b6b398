"""The instances between the registry and the gateway, and their last minute."""

from collections.abc import Collection, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from lessons.lab import Axis, Button, Menu, On, arrow, ask
from lessons.minimal.service_registry import HEARTBEAT_INTERVAL, TTL
from lessons.viz.draw import Server, Sketch
from lessons.viz.draw.geometry import Point, Rect
from lessons.viz.draw.sketch import arc

HISTORY = 60  # Seconds.
CROSS = "M-4 -4l8 8m0 -8l-8 8"


class Sample(NamedTuple):
    """The system at one second.

    Attributes:
        second: The time.
        health: The true state of each instance.
        leases: The seconds that each listed instance has left.
        cached: The gateway's addresses.
        served: The requests that have succeeded so far.
        lost: Those that have failed.
    """

    second: int
    health: Mapping[str, str]
    leases: Mapping[str, float]
    cached: tuple[str, ...]
    served: int
    lost: int


def draw_system(
    sketch: Sketch,
    area: Rect,
    now: Sample,
    cut: Collection[str],
    revisions: tuple[int, int],
) -> None:
    """Draw a row for each instance: its lease, its true state and its cache entry."""
    registry = area._replace(width=48 + area.width / 12)
    gateway = registry._replace(x=area.right - registry.width)
    boxes = {"Registry": registry, "Gateway": gateway}
    for (title, box), revision in zip(boxes.items(), revisions, strict=True):
        sketch.rect(title, box, "box")
        sketch.text(f"{title} name", box.cx, box.y + 15, title, "bold")
        sketch.text(
            f"{title} at", box.cx, box.y + 33, f"revision {revision}", "muted", 12
        )
        sketch.phrases.append(f"{title}: revision {revision}")
    sketch.layer = 1
    y = area.y + 20
    _draw_link(sketch, "gateway", (registry.right, y), (gateway.x, y), "gateway" in cut)
    for text, edge in (("heartbeats", registry.right), ("requests", gateway.x)):
        sketch.text(text, 0.6 * edge + 0.4 * area.cx, area.y + 50, text, "muted", 12)
    for row, (name, health) in enumerate(now.health.items()):
        y = area.y + 56 + (row + 0.4) * (area.height - 56) / len(now.health)
        _draw_lease(sketch, name, (registry.cx, y), now.leases.get(name))
        _draw_link(sketch, name, (area.cx - 20, y), (registry.right, y), name in cut)
        _draw_instance(sketch, name, (area.cx, y), health)
        entry, tone = "no entry", "muted"
        if name in now.cached:
            entry, tone = (
                ("cached", "ok") if health == "healthy" else ("stale", "failed")
            )
            arrow(sketch, f"{name} requests", (gateway.x, y), (area.cx + 22, y), tone)
            sketch.pill(f"{name} entry", gateway.cx, y, entry, tone)
        else:
            sketch.text(f"{name} no entry", gateway.cx, y, entry, tone, 12)
        sketch.phrases.append(f"{name}: {health}, {entry}")
    sketch.layer = 0


def _draw_link(
    sketch: Sketch, node: str, start: Point, end: Point, is_cut: bool
) -> None:
    """Draw a horizontal link, which passes through the button that cuts it."""
    noun = "watch" if node == "gateway" else "link"
    verb = "Mend" if is_cut else "Cut"
    text, width = (f"{verb} watch", 112) if node == "gateway" else (verb, 54)
    direction = 1 if end[0] > start[0] else -1
    x, y = (start[0] + end[0]) / 2 - 5 * direction, start[1]
    reach = direction * width / 2
    style = "line failed dashed" if is_cut else "line new"
    sketch.line(f"{node} stub", start, (x - reach, y), style)
    if is_cut:
        sketch.path(f"{node} gap", CROSS, "line failed", (x + reach + 8 * direction, y))
    else:
        arrow(sketch, f"{node} link", (x + reach, y), end, "new")
    label = f"{verb} {noun} of {node}"
    sketch.put(
        x, y, Button(text, ask("link", node), label=label, key=node, width=width)
    )


def _draw_lease(sketch: Sketch, name: str, at: Point, left: float | None) -> None:
    text = "no lease" if left is None else f"{left:.0f} s"
    sketch.text(f"{name} left", *at, text, "muted" if left is None else "bold", 12)
    sketch.phrases.append(f"{name}'s lease: {text}")
    if left is not None:
        sketch.circle(f"{name} dial", *at, 23, "frame muted")
    if left:
        tone = "ok" if left > TTL - HEARTBEAT_INTERVAL else "pending"
        sketch.path(
            f"{name} lease", arc(23, 0, left / TTL), f"line thick instant {tone}", at
        )


def _draw_instance(sketch: Sketch, name: str, at: Point, health: str) -> None:
    power = Button("Restart" if health == "crashed" else "Crash", ask("power", name))
    verb = "Regain" if health == "no database" else "Lose"
    menu = Menu(name, (power, Button(f"{verb} the database", ask("database", name))))
    tone = "ok" if health == "healthy" else "failed"
    icon = Server(key=f"{name} icon", tone=tone, down=health == "crashed")
    sketch.put(*at, On(icon, f"Act on {name}", click=menu))
    sketch.text(f"{name} health", at[0], at[1] + 34, f"{name}: {health}", tone)


def draw_history(sketch: Sketch, area: Rect, samples: Sequence[Sample]) -> None:
    """Draw the fate of the requests above each lease, which heartbeats refill."""
    first, last = samples[0], samples[-1]
    x = Axis(
        sketch,
        "x",
        (area.x + 56, area.right - 6),
        (first.second, first.second + HISTORY),
    )
    sketch.text("leases", area.x, area.y + 42, "Time left on each lease", "bold start")
    sketch.text("clock", area.right, area.y, f"now: {last.second} s", "muted end")
    pitch = (area.height - 58) / len(last.health)
    for row, name in enumerate(last.health):
        lane = Rect(x(0), area.y + 54 + row * pitch, HISTORY * x.scale, pitch - 4)
        sketch.rect(f"{name} lane", lane, "band", 0)
        sketch.text(f"{name} label", area.x, lane.cy, name, "muted start", 12)
        data = f"M{lane.x:.0f} {lane.bottom:.0f}"
        for each in samples:
            y = lane.bottom - lane.height * each.leases.get(name, 0) / TTL
            data += f"L{x(each.second):.0f} {y:.0f}"
        sketch.path(f"{name} past", f"{data}V{lane.bottom:.0f}Z", "area new instant")
    title = f"Requests: {last.served} served (•), {last.lost} failed (×)"
    style = "bold start failed" if last.lost else "bold start"
    sketch.text("totals", area.x, area.y, title, style)
    sketch.phrases.append(title)
    for before, each in pairwise(samples):
        at = x(each.second), area.y + 20
        if each.lost > before.lost:
            sketch.path(f"lost {each.second}", CROSS, "line failed", at)
        elif each.served > before.served:
            sketch.circle(f"served {each.second}", *at, 4, "solid ok")
