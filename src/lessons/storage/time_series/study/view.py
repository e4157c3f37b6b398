"""Draws the samples that each server holds as a curve."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from math import cos, pi, sin
from typing import Any

from lessons.node import ErrorReply
from lessons.sim import observer
from lessons.storage.time_series import SeriesServer
from lessons.storage.time_series.cluster import messages
from lessons.storage.time_series.model.labels import NAME
from lessons.storage.time_series.model.samples import FOREVER
from lessons.storage.time_series.model.selectors import Matcher
from lessons.trace import Changed
from lessons.viz import Style
from lessons.viz.draw import (
    At,
    Box,
    Canvas,
    Chip,
    Column,
    Content,
    Line,
    Moment,
    NodeState,
    Responsive,
    Row,
    Scene,
    Shape,
    Text,
)
from lessons.viz.draw.geometry import Rect
from lessons.viz.draw.sheet import Block, Context, Pen
from lessons.viz.draw.tones import tone_class

# milliseconds
INTERVAL = 15_000
MINUTE = 60_000
HOUR = 3_600_000
#: The first and last timestamps of each run of samples that are 15 s apart.
Runs = tuple[tuple[int, int], ...]


def load(time: int) -> float:
    """Return a host's load at a timestamp. It climbs from minute 31 to minute 37."""
    ripple = (0, 4, 7, 8, 6, 3, 1)[time // INTERVAL % 7]
    climb = min(max(time - 31 * MINUTE, 0), 6 * MINUTE) // 5000
    return (10 + ripple + climb) / 10


def runs_of(times: Iterable[int]) -> Runs:
    """Summarise timestamps, so that a trace need not list every one."""
    runs: list[tuple[int, int]] = []
    for time in sorted(set(times)):
        first = time
        if runs and runs[-1][1] == time - INTERVAL:
            first, _ = runs.pop()
        runs.append((first, time))
    return tuple(runs)


def times_of(runs: Runs) -> set[int]:
    """Return the timestamps that ``runs_of`` summarised."""
    return {time for first, last in runs for time in range(first, last + 1, INTERVAL)}


@observer
class WatchedSeriesServer(SeriesServer):
    """A server that shows which samples it has."""

    watched = ("samples", "buffered")
    _version = (-1, -1)
    _samples: Runs = ()

    @property
    def samples(self) -> Runs:
        """The timestamps of the stored load samples."""
        version = (self.store.head.size, self.store.written)
        if version != self._version:
            found = self.store.fetch([Matcher(NAME, "=", "load")], -FOREVER, FOREVER)
            self._samples = runs_of(time for each in found.values() for time in each)
            self._version = version
        return self._samples

    @property
    def buffered(self) -> Runs:
        """The timestamps that a naive store has not yet written to its log."""
        return runs_of(
            time
            for record in getattr(self.store, "waiting", ())
            for _, samples in record["samples"]
            for time, _ in samples
        )


@dataclass(frozen=True)
class Dot(Shape):
    """A solid green dot, which stands for a sample on disk."""

    def measure(self, context: Context) -> Block:
        def paint(pen: Pen, rect: Rect) -> None:
            inner = pen.child(None, "dot")._replace(layer=pen.layer + 1)
            inner.rect("", rect, f"level {tone_class('ok')}", 4)

        return Block(8, 8, paint)


def _ring(x: float, y: float) -> Line:
    angles = [step * pi / 4 for step in range(9)]
    points = [(round(x + 3 * cos(a), 1), round(y + 3 * sin(a), 1)) for a in angles]
    return Line(points, tone="pending")


def _cross(x: float, y: float) -> list[Line]:
    return [Line([(x - 3, y - d), (x + 3, y + d)], tone="failed") for d in (-3, 3)]


def _legend() -> Content:
    entries = {
        "on disk": Dot(),
        "only in memory": Canvas(_ring(4, 4)),
        "missing": Canvas(_cross(4, 4)),
    }
    rows = [Row([mark, text], gap=5) for text, mark in entries.items()]
    return Row(rows, gap=12, overflow="wrap")


def _curve(
    moment: Moment,
    server: NodeState,
    axis: dict[int, str],
    size: tuple[int, int],
    loads: tuple[float, float],
) -> Canvas:
    """Plot a server's samples, and mark the acknowledged ones that it lacks."""
    width, height = size
    start = min(axis)
    end = max(axis)
    low, high = loads

    def x_of(time: int) -> float:
        return round(10 + (width - 20) * (time - start) / (end - start), 1)

    shapes: list[Content] = [Line([(0, height), (width, height)], tone="muted")]
    for time, text in axis.items():
        shapes.append(At(x_of(time), height + 11, Text(text, tone="muted")))
    buffered = times_of(server.fields.get("buffered", ()))
    held = times_of(server.fields.get("samples", ()))
    if server.liveness == "down":
        held -= buffered
    for time in sorted(held | times_of(moment["host"].fields.get("samples", ()))):
        if not start <= time <= end:
            continue
        x = x_of(time)
        level = min((load(time) - low) / (high - low), 1)
        y = round(height - 8 - (height - 14) * level, 1)
        if time not in held:
            shapes.append(_cross(x, y))
        else:
            shapes.append(_ring(x, y) if time in buffered else At(x, y, Dot()))
    return Canvas(shapes, width=width, height=height + 20)


def _host(moment: Moment) -> Box:
    host = moment["host"].fields
    count = Text(f"{host.get('acknowledged', 0)} acknowledged")
    lost = host.get("lost") and Chip(f"{host['lost']} lost", tone="failed")
    return Box("Host", [count, lost or None], node="host")


def draw_power_cut(moment: Moment) -> Content:
    """Draw minutes 28 to 37 of the load, as one database holds them."""
    axis = {minute * MINUTE: str(minute) for minute in (28, 31, 34, 37)}
    curves = [
        _curve(moment, moment["db"], axis, (width, 120), (0, 10))
        for width in (420, 286)
    ]
    content = [Responsive(*curves), Text("minute", tone="muted")]
    database = Box("Database: load of the host", content, node="db")
    return Column([Row([_host(moment), database], gap=14), _legend()])


def draw_replicas(moment: Moment) -> Content:
    """Draw the latest two minutes of the load on each replica."""
    newest = max(times_of(moment["host"].fields.get("samples", ())), default=0)
    end = max(-(-newest // 30_000) * 30_000, 2 * MINUTE)
    axis = {time: f"{time // 1000} s" for time in range(end, end - 120_001, -30_000)}
    replicas = [
        Box(
            f"Replica {server.name}",
            _curve(moment, server, axis, (264, 36), (1, 2)),
            node=server.name,
        )
        for server in moment.servers
    ]
    nodes = Row([_host(moment), Column(replicas, gap=16)], gap=90)
    return Column([nodes, _legend()])


def _says(event: Any) -> str:
    if not isinstance(event, Changed):
        return ""
    if event.after.get("lost"):
        return f"finds that {event.after['lost']} acknowledged samples are missing"
    if "acknowledged" in event.after:
        return f"has {event.after['acknowledged']} acknowledged samples"
    if "samples" in event.after:
        return f"holds {len(times_of(event.after['samples']))} samples"
    return "empties its buffer" if "buffered" in event.after else ""


WORDS = {
    messages.WriteSamples: "write",
    messages.SamplesStored: "ack",
    messages.FetchSamples: "read",
    messages.SamplesFound: "samples",
    ErrorReply: "error",
    messages.UpdateMetadata: "update",
    messages.ReadMetadata: "read",
    messages.MetadataFound: "metadata",
    messages.SeriesDigests: "hashes",
    messages.SeriesDiffer: "differences",
    messages.RepairSamples: "repair",
}
STYLE = Style(label=lambda message: WORDS[type(message)], narrate=_says)
#: The options of ``play`` for runs with several replicas.
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_replicas)]}
