"""Pictures of the minimal job."""

from __future__ import annotations

import re
from typing import Any

from lessons.dataflow.stream_processing.study.minimal_scenarios import (
    TUNNEL,
    tunnel_logs,
)
from lessons.minimal.stream_processing import (
    COUNTERS,
    SINK,
    SOURCES,
    Barrier,
    Count,
    Data,
    Record,
    Restore,
    Snapshot,
    Watermark,
)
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
    Span,
    Text,
    Timeline,
)


def second(moment: Moment, start: int, clicks: list[tuple[float, Record]]) -> Box:
    """Draw the clicks that arrived in one second, and the count that was fired."""
    dots = [
        Chip(tone="pending" if arrival * 1000 > click.time + 1 else "new")
        for arrival, click in clicks
    ]
    rows = [dots[at : at + 7] for at in range(0, len(dots), 7)]
    verdict: Content = Text("counting", tone="muted")
    for result in (*moment[SINK].fields.get("published", ()), *held(moment)):
        if result.start == start and result.count == 20:
            verdict = Chip("20", tone="ok")
        elif result.start == start:
            verdict = Chip(f"{result.count}, should be 20", tone="failed")
    title = f"Arrived from {start // 1000} to {start // 1000 + 1} s"
    return Box(title, [verdict, Grid(rows, gap=2) if rows else None], width=214)


def held(moment: Moment) -> tuple[Any, ...]:
    """Return the output that the sink has not published yet."""
    return tuple(moment[SINK].fields.get("held", ()))


def draw_tunnel(moment: Moment) -> Content:
    """Draw the two phones' connections above the clicks of each second."""
    begin, end = TUNNEL.start / 1000, TUNNEL.stop / 1000
    lanes = {
        "Phone 1": [Span(0, 3, "online", tone="new")],
        "Phone 2": [
            Span(0, begin, "online", tone="new"),
            Span(begin, end, "in a tunnel", tone="pending"),
            Span(end, 3, tone="new"),
        ],
    }
    read = [
        entry
        for name, log in zip(SOURCES, tunnel_logs(), strict=True)
        for entry in log[: moment[name].fields.get("offset", 0)]
    ]
    read.sort(key=lambda entry: entry[0])
    boxes = [
        second(moment, 1000 * n, [entry for entry in read if int(entry[0]) == n])
        for n in range(3)
    ]
    legend = [
        Chip("click sent at once", tone="new"),
        Chip("click delayed by the tunnel", tone="pending"),
    ]
    timeline = Timeline(lanes, axis="seconds", numbers=True)
    return Column([timeline, Row(boxes, gap=8, align="start"), Row(legend)])


def miscount(moment: Moment, invariant: str) -> dict[str, Chip]:
    """Draw the wrong count that an invariant has reported, by its window's name.

    A trace holds neither the input nor the snapshots, so we read the message.
    """
    if moment.violation and moment.violates(invariant):
        pattern = r"(\w+ \d+–\d+ s)\D+(\d+)\D+(\d+)$"
        if found := re.search(pattern, moment.violation.reason):
            window, count, correct = found.groups()
            text = f"{window}: {count}\nshould be {correct}"
            return {window: Chip(text, tone="failed")}
    return {}


def output_chips(
    items: tuple[Any, ...], tone: str | None, wrong: dict[str, Chip] | None = None
) -> Content:
    """Draw the last three counts, marking duplicates and the ``wrong`` windows."""
    counts = [item for item in items if isinstance(item, Count)]
    chips = []
    for position, it in enumerate(counts):
        window = f"{it.key} {it.start // 1000}–{it.start // 1000 + 1} s"
        if wrong and window in wrong:
            chips.append(wrong[window])
        elif it in counts[:position]:
            chips.append(Chip(f"{window}: {it.count}\nduplicate", tone="failed"))
        else:
            chips.append(Chip(f"{window}: {it.count}", tone=tone))
    return chips[-3:]


def task_box(moment: Moment, name: str) -> Box:
    """Draw a source or a counter."""
    fields = moment[name].fields
    content: list[Content] = [Text(f"watermark {fields.get('watermark', 0)}")]
    if name in SOURCES:
        content.append(Text(f"offset {fields.get('offset', 0)}"))
        return Box(f"Source {name[1]}", content, node=name)
    content.append(output_chips(fields.get("counts", ()), "new"))
    for source, waiting in fields.get("buffered", ()):
        text = f"barrier from source {source[1]}\n{len(waiting)} items behind it"
        content.append(Chip(text, tone="pending"))
    return Box(f"Counter {name[1]}", content, node=name)


def draw_job(moment: Moment) -> Content:
    """Draw the job graph."""
    fields = moment[SINK].fields
    published = fields.get("published", ())
    dropped = sum(isinstance(item, Record) for item in published)
    wrong = miscount(moment, "ResultsMatchBatchJob")
    content: list[Content] = [
        Text(f"epoch {fields.get('epoch', 0)}"),
        Text(f"checkpoint {fields.get('completed', 0)}"),
        list(miscount(moment, "CheckpointsAreConsistent").values()),
        Text("held back", tone="muted") if held(moment) else None,
        output_chips(held(moment), "pending"),
        Text("published", tone="muted"),
        output_chips(published, None if moment.violation else "ok", wrong),
        Text(f"{dropped} dropped", tone="failed" if dropped else "muted"),
    ]
    sink = Box("Sink", content, node=SINK, tone="failed" if moment.violation else None)
    stages = [[task_box(moment, n) for n in names] for names in (SOURCES, COUNTERS)]
    graph = Responsive(
        Row([*(Column(boxes, gap=30) for boxes in stages), sink], gap=80),
        Column([*(Row(b, gap=8, overflow="keep") for b in stages), sink], gap=50),
    )
    edges = [(source, counter) for source in SOURCES for counter in COUNTERS]
    edges += [(counter, SINK) for counter in COUNTERS]
    return [graph, [Arrow(*edge, tone="muted", bend=0) for edge in edges]]


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case Data(item=Record(key=key, time=time)):
            return f"{key} {time}"
        case Data(item=Count(key=key, count=count)):
            return f"{key}: {count}"
        case Data(item=Watermark(time=time)):
            return f"watermark {time}"
        case Data(item=Barrier(number=number)):
            return f"barrier {number}"
        case Data(item=Snapshot()):
            return "snapshot"
        case Restore(epoch=epoch):
            return f"restore, epoch {epoch}"
    return "restored"


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name) if "poll" in name:
            return "looks for new records"
        case Changed(after={"epoch": epoch}):
            return f"is in epoch {epoch}"
        case Changed(after={"completed": number}):
            return f"completes checkpoint {number}"
        case Changed(after={"published": _}):
            return "publishes a result"
        case Changed(after={"held": _}):
            return "holds a result back"
        case Changed(after={"buffered": buffered}):
            return "waits for the other barrier" if buffered else "has both barriers"
        case Changed(after={"offset": offset}):
            return f"reads up to offset {offset}"
        case Changed(after={"watermark": watermark}):
            return f"raises its watermark to {watermark}"
        case Changed():
            return "counts a click"
    return ""


def barriers_only(message: object) -> str | None:
    """Colour barriers, and hide the many other messages that would cover them."""
    is_barrier = isinstance(message, Data) and isinstance(message.item, Barrier)
    return "pending" if is_barrier else None


STYLE = Style(label=label, narrate=narrate)
TUNNEL_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_tunnel)]}
JOB_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_job, messages=barriers_only)],
}
