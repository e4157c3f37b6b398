"""Pictures of runs: the server's queue and the minimal pipeline."""

from __future__ import annotations

from itertools import pairwise
from typing import Any

from lessons.dataflow.event_processing.study.checks.workload import (
    ServerReply,
    ServerRequest,
)
from lessons.dataflow.event_processing.study.overload import (
    FIRST,
    RETRY,
    SERVICE_TIME,
    TIMED_OUT,
)
from lessons.minimal.event_processing import Grant, Item
from lessons.trace import Changed, TraceEvent
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
    Box,
    Chip,
    Column,
    Content,
    Moment,
    Plot,
    Responsive,
    Row,
    Scene,
    Series,
    Text,
    Tone,
)


def tile(state: str) -> Chip:
    """Draw one queued request."""
    if state == TIMED_OUT:
        return Chip("×", tone="muted")
    if state == RETRY:
        return Chip("r", tone="pending", cue=False)
    return Chip("", tone="new")


def rates(moment: Moment) -> Plot:
    """Plot the offered load, throughput and goodput of each completed second."""
    history = moment["client"].history
    end = max(8, len(history))
    top = max([40, *(offered for offered, _, _ in history)])

    def column(index: int) -> list[tuple[int, int]]:
        return [(second, row[index]) for second, row in enumerate(history, 1)]

    series = [
        Series("goodput", column(2), tone="ok"),
        Series("offered load", column(0), tone="failed"),
        Series("throughput", column(1), tone="new"),
    ]
    outline: list[tuple[float, float]] = []
    for start, stop in moment["server"].slowdowns:
        right = min(stop, max(start, len(history)))
        outline += [(start, 0), (start, top), (right, top), (right, 0)]
    series.append(Series("slow period", outline, kind="area", tone="muted"))
    return Plot(
        series,
        x_label="time (s)",
        y_label="requests per second",
        x_range=(0, end),
        y_range=(0, top),
        height=120,
    )


def draw_overload(moment: Moment) -> Content:
    """Draw the server, its queue as tiles, and the rates so far."""
    server = moment["server"]
    speed = f"{1 / server.work:.3g} per second" if server.work else "no delay"
    status = [Chip(speed, tone="pending" if server.work > SERVICE_TIME else None)]
    if history := moment["client"].history:
        _, throughput, goodput = history[-1]
        tone: Tone = "ok" if goodput == throughput else "pending"
        if not goodput:
            tone = "failed"
        status.append(Chip(f"{goodput} of {throughput} in time", tone=tone))
    tiles = [tile(state) for state in server.requests]

    def queue(columns: int) -> Box:
        rows = [
            Row(tiles[start : start + columns], gap=2, overflow="keep")
            for start in range(0, len(tiles), columns)
        ]
        return Box(
            f"Queue: {len(tiles)} waiting, oldest first",
            Column(rows or [Text("empty", tone="muted")], gap=2, align="start"),
            key="queue",
            align="start",
        )

    names = {FIRST: "first attempt", RETRY: "retry", TIMED_OUT: "timed out"}
    legend = [Row([tile(state), Text(name)], gap=4) for state, name in names.items()]
    top = Responsive(
        Row([Box("Server", status, node="server"), queue(18)], gap=36),
        Column([Box("Server", Row(status), node="server"), queue(11)], gap=24),
    )
    return [
        Column([top, Row(legend, gap=12), rates(moment)], gap=10),
        Arrow("queue", "server"),
    ]


def slots(events: tuple[int, ...], capacity: int) -> Row:
    """Draw a buffer, with the oldest event on the right."""
    free = [Chip("", dashed=True, width=30) for _ in range(capacity - len(events))]
    used = [
        Chip(event, tone="new" if index < capacity else "failed", width=30)
        for index, event in enumerate(events)
    ]
    return Row([free, used[::-1]], gap=4)


def draw_pipeline(moment: Moment) -> Content:
    """Draw the stages of the minimal pipeline."""
    is_stuck = moment.violates("AcceptedEventsAreDelivered")
    boxes = []
    for node in moment.servers:
        ((_, _, capacity),) = node.levels
        content: list[Content] = [slots(node.queued, capacity)]
        if node.name == "archive":
            content.append(Chip(f"total stored: {len(node.has)}", tone="ok"))
            if is_stuck:
                missing = sorted(set(moment["source"].accepted) - set(node.has))
                events = ", ".join(map(str, missing))
                content.append(Chip(f"never arrived:\n{events}", tone="failed"))
        elif node.credit > 0:
            content.append(Chip(f"credit {node.credit}"))
        else:
            content.append(Chip("no credit", tone="failed" if is_stuck else "pending"))
        if node.name == "source":
            tone: Tone = "failed" if node.rejected else "muted"
            content.append(Text(f"rejected {node.rejected}", tone=tone))
        boxes.append(Box(node.name.title(), content, node=node.name))
    return [
        Responsive(Row(boxes, gap=120), Column(boxes, gap=50)),
        *(Arrow(a.name, b.name, tone="muted") for a, b in pairwise(moment.servers)),
    ]


def label(message: Any) -> str:
    """Return the text on a message in flight."""
    match message:
        case ServerRequest(number, attempt):
            return f"{'retry' if attempt else 'request'} {number}"
        case ServerReply(number=number):
            return f"reply {number}"
        case Item(event=event):
            return f"event {event}"
        case Grant(limit=limit):
            return f"limit {limit}"
    return ""


def narrate(event: TraceEvent) -> str:
    """Describe a change of state, or return "" for the player's own description."""
    if not isinstance(event, Changed):
        return ""
    match event.after:
        case {"history": (*_, (_, throughput, goodput))}:
            return f"got {throughput} replies in the last second, {goodput} in time"
        case {"work": work, "slowdowns": (_, *_)} if work <= SERVICE_TIME:
            return "is back at full speed"
        case {"work": work}:
            return f"takes {work} s per request"
        case {"requests": requests}:
            return f"has {len(requests)} queued"
        case {"has": (*_, last)}:
            return f"has stored {last}"
        case {"rejected": rejected} if rejected:
            return f"has rejected {rejected} so far"
        case {"queued": queued} if queued:
            return f"has queued: {', '.join(map(str, queued))}"
        case {"levels": levels}:
            return f"has {sum(level for _, level, _ in levels)} queued"
        case {"credit": credit}:
            return f"has credit {credit}"
        case {"accepted": (*_, last)}:
            return f"records that {last} is accepted"
    return "is ready"


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the server and the minimal pipeline.
OVERLOAD_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_overload, messages=False)],
}
PIPELINE_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [
        Scene(
            draw_pipeline,
            messages=lambda message: "new" if isinstance(message, Item) else "muted",
        )
    ],
}
