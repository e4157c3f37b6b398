"""Scenes for the opening and the lab, and the picture of the page's experiment."""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from typing import Any

from lessons.minimal import sketches as minimal
from lessons.replication.sketches.study.minimal_scenarios import SERVERS
from lessons.trace import Changed, Fired, Trace, Violated
from lessons.viz import Style
from lessons.viz.draw import (
    Bar,
    Box,
    Chip,
    Column,
    Content,
    Figure,
    Grid,
    Moment,
    Row,
    Scene,
    Text,
    Tone,
)

MAX_COLUMNS = 8  # Of a count-min sketch. More would not fit on a phone.


def in_rows(cells: Sequence[Any], length: int) -> list[Sequence[Any]]:
    """Split cells into rows of this length."""
    return [cells[start : start + length] for start in range(0, len(cells), length)]


def summary(cells: Sequence[int]) -> Content:
    """Draw a plain count, or 16 registers as a square."""
    if len(cells) == 1:
        return Text(f"count: {cells[0]}", bold=True)
    lines = [" ".join(map(str, row)) for row in in_rows(cells, 4)]
    return Column(
        [Text("registers", tone="muted"), Text("\n".join(lines), mono=True)], gap=0
    )


def reported(moment: Moment) -> set[str]:
    """Return the visitors whom the reports that have arrived describe."""
    received = moment["aggregator"].received
    return {item for name, _, added in received for item in moment[name].items[:added]}


def wrong_registers(moment: Moment) -> Content:
    """Draw the merged registers, and mark those that the reports do not justify."""
    aggregator = moment["aggregator"]
    union = minimal.HyperLogLog(4)
    for item in reported(moment):
        union.add(item)
    cells: list[Content] = []
    for actual, expected in zip(aggregator.cells, union.cells, strict=True):
        if actual == expected:
            cells.append(Text(actual, mono=True))
        else:
            cells.append(Chip(f"{actual}, not {expected}", tone="failed"))
    senders = sorted({server[1] for server, _, _ in aggregator.received})
    heading = Text(f"registers from servers {', '.join(senders)}", tone="muted")
    return Column([heading, Grid(in_rows(cells, 4), gap=8, row_gap=2)], gap=4)


def draw_visitors(moment: Moment) -> Content:
    """Draw each server's visitors, and the aggregator's answer beside the truth."""
    all_items = [item for name in SERVERS for item in moment[name].items]
    servers = []
    for name in SERVERS:
        chips = [
            Chip(
                item,
                tone="pending" if all_items.count(item) > 1 else None,
                width=22,
                height=22,
            )
            for item in moment[name].items
        ]
        content = [Grid(in_rows(chips, 3), gap=2), summary(moment[name].cells)]
        servers.append(Box(f"Server {name[1]}", content, node=name))
    cells = moment["aggregator"].cells
    merged = None
    answer = cells[0]
    if len(cells) > 1:
        sketch = minimal.HyperLogLog(4)
        sketch.cells = list(cells)
        answer = round(sketch.count())
        merged = wrong_registers(moment) if moment.violation else summary(cells)
    # A report that is still on its way is not the fault of the merge.
    truth = len(reported(moment) if merged and moment.violation else set(all_items))
    tone: Tone = "failed" if moment.violation else "new"
    verdict = ""
    if moment.violation:
        # Wrong registers can also give an estimate that is below the truth.
        verdict = " (too high)" if merged is None else " (bad merge)"
    bars = [
        Text(f"true count: {truth}", align="start"),
        Bar(truth, 18, tone="muted", width=160),
        Text(f"answer: {answer}{verdict}", tone=tone, bold=True, align="start"),
        Bar(answer, 18, tone=tone, width=160),
    ]
    result = Row([merged, Column(bars, gap=3, align="start")], overflow="stack")
    aggregator = Box("Aggregator", result, node="aggregator")
    return Column([Row(servers, gap=8, overflow="keep"), aggregator], gap=28)


def counters(
    cells: Sequence[int], width: int, marked: Sequence[int], tone: Tone = "new"
) -> Grid:
    """Draw a count-min sketch, or only the marked counters of a wide one."""
    chips = [
        Chip(f"[{count}]", tone=tone) if position in marked else Chip(count)
        for position, count in enumerate(cells)
    ]
    if width > MAX_COLUMNS:
        return Grid([f"column {at % width + 1} of {width}", chips[at]] for at in marked)
    return Grid(in_rows(chips, width), gap=2, align="stretch")


def incarnations(moment: Moment) -> dict[tuple[str, int], dict[str, Any]]:
    """Return the last watched fields of each incarnation of each server so far."""
    latest: dict[str, dict[str, Any]] = {}
    sources = {}
    for change in moment.changes:
        fields = latest[change.node] = {**latest.get(change.node, {}), **change.after}
        if "items" in fields and "incarnation" in fields:
            sources[change.node, fields["incarnation"]] = fields
    return dict(sorted(sources.items()))


def picture(
    trace: Trace, time: float, empty: minimal.CountMinSketch, item: str
) -> Figure:
    """Draw every copy of ``empty`` at ``time`` (in seconds), and look up ``item``."""
    moment = Moment.at(trace, time)
    aggregator = moment["aggregator"]
    received = {(name, number): added for name, number, added in aggregator.received}
    marked = empty.positions(item)
    union = deepcopy(empty)
    boxes = []
    sentences = [f"Count-min sketches, and their counters for “{item}”"]
    for (name, number), fields in incarnations(moment).items():
        added = received.get((name, number), 0)
        for each in fields["items"][:added]:
            union.add(each)
        node = moment[name]
        has_crashed = number != node.incarnation or node.liveness == "down"
        title = f"{name}, incarnation {number}{' (crashed)' if has_crashed else ''}"
        status = f"{added} of {len(fields['items'])} events reported"
        note = Text(status, tone="pending" if added < len(fields["items"]) else None)
        grid = counters(fields["cells"], empty.width, marked)
        boxes.append(Box(title, [grid, note], dashed=has_crashed))
        sentences.append(f"{title}: {[fields['cells'][at] for at in marked]}, {status}")
    values = [aggregator.cells[at] for at in marked]
    answer = f"min({', '.join(map(str, values))}) = {min(values)}"
    tone: Tone = "new"
    expected = min(union.cells[at] for at in marked)
    if min(values) != expected:
        answer += f", but should be {expected}"
        tone = "failed"
    title = "Aggregator (crashed)" if aggregator.liveness == "down" else "Aggregator"
    grid = counters(aggregator.cells, empty.width, marked, tone)
    total = Box(title, [grid, Text(answer, bold=True)], dashed=not aggregator.up)
    rows = [Row(pair, overflow="stack") for pair in in_rows(boxes, 2)]
    return Figure(
        Column([*rows, Text("↓ add up the latest report from each"), Row(total)]),
        alt=". ".join([*sentences, f"{title}: {answer}."]),
        caption=f"The sketches at {time:g} s. Brackets mark the counters for “{item}”.",
    )


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"items": items}):
            return f"records visitor {items[-1]}" if items else "has no visitors yet"
        case Changed(after={"received": received}):
            return "merges its latest reports" if received else "has no reports yet"
        case Violated(invariant="NoDoubleCounting"):
            return "The total is too high."
        case Fired(name="report"):
            return "is due to report"
        case Fired():
            return "gets a request"
    return ""


STYLE = Style(label=lambda message: "report", narrate=narrate)
#: The options of ``play`` for the opening and for the wrong designs.
VISITORS_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_visitors)]}
