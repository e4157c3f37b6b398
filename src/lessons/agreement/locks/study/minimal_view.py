"""The picture of the minimal lock: a timeline of leases above the four nodes."""

from __future__ import annotations

from itertools import chain
from math import ceil

from lessons.trace import Changed, Faulted
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Moment,
    Responsive,
    Row,
    Sketch,
    Text,
)
from lessons.viz.draw.geometry import Rect
from lessons.viz.draw.metrics import text_width

CLIENTS = ("alice", "bob")
TONES = {"working": "new", "paused": "pending dashed"}
#: The vertical position of each lane of the timeline.
LANES = {"Lease": 14, "Alice": 54, "Bob": 90}
AXIS_Y = 130
LEFT = 50


def activity(name: str, working: set[str], paused: set[str]) -> str:
    """Return the label of a client's bar."""
    if name in paused:
        return "paused"
    return "working" if name in working else ""


def label_changes(moment: Moment) -> dict[str, dict[float, str]]:
    """Return, for each lane, the label that begins at each time ("" for a gap).

    The extra lane "both" has a label while the critical sections overlap.
    """
    lanes: dict[str, dict[float, str]] = {lane: {} for lane in [*LANES, "both"]}
    holder = ""
    working: set[str] = set()
    paused: set[str] = set()
    for event in moment.events:
        match event:
            case Changed(after={"holder": name}):
                holder = name or ""
            case Changed(after={"working": None}):
                working.discard(event.node)
            case Changed(after={"working": _}):
                working.add(event.node)
            case Faulted(effect=effect):
                paused.update(effect.get("pause", ()))
                paused.difference_update(effect.get("resume", ()))
                for name in effect.get("crash", ()):
                    paused.discard(name)
                    working.discard(name)
            case _:
                continue
        labels = [holder.title(), *(activity(c, working, paused) for c in CLIENTS)]
        labels.append("overlap" if len(working) > 1 else "")
        for changes, label in zip(lanes.values(), labels, strict=True):
            if label != next(reversed(changes.values()), ""):
                changes[event.time] = label
    return lanes


def timeline(moment: Moment, width: float) -> Sketch:
    """Draw the server's leases, each client's critical section, and their overlap."""
    labels = label_changes(moment)
    # Rounding gives fewer distinct pictures, and so a smaller page.
    now = max([round(moment.time, 1), *chain(*labels.values())])
    end = max(2.2, ceil(now - 0.2))
    scale = (width - LEFT - 14) / max(end, now)
    sketch = Sketch(width, AXIS_Y + 24)
    sketch.line("axis", (LEFT, AXIS_Y), (width - 14, AXIS_Y))
    for second in range(0, int(end) + 1, ceil(end / 6)):
        x = LEFT + second * scale
        sketch.line(f"tick {second}", (x, AXIS_Y), (x, AXIS_Y + 4))
        sketch.text(f"second {second}", x, AXIS_Y + 15, f"{second} s", "muted")
    for lane, y in LANES.items():
        sketch.text(lane, 0, y, lane, "bold start")
    for lane, changes in labels.items():
        stops = [*changes, now][1:]
        for (start, label), stop in zip(changes.items(), stops, strict=True):
            if label:
                length = max(3, (stop - start) * scale)
                draw_period(sketch, lane, label, LEFT + start * scale, length)
                sketch.phrases.append(f"{lane}: {label} from {start:.1f} s")
    return sketch


def draw_period(sketch: Sketch, lane: str, label: str, x: float, width: float) -> None:
    """Draw a bar in its lane, or the overlap as a band behind both clients' bars."""
    key = f"{lane} {len(sketch.phrases)}"
    if lane == "both":
        sketch.layer = 0
        top = LANES["Alice"] - 20
        bottom = LANES["Bob"] + 18  # The label goes below, as it may be wider.
        sketch.rect(key, Rect(x, top, width, bottom - top), "track failed", 0)
        sketch.text(f"{key} text", x + width / 2, AXIS_Y - 12, label, "bold failed")
        return
    sketch.layer = 1
    y = LANES[lane]
    sketch.rect(key, Rect(x, y - 13, width, 26), f"chip {TONES.get(label, 'ok')}")
    if text_width(label) + 4 <= width:
        sketch.text(f"{key} text", x + width / 2, y, label)


def document(moment: Moment, *, tokens: bool) -> Content:
    """Draw the contents of the storage service."""
    storage = moment["storage"]
    if moment.violates("NoStaleWrites"):
        chips = [Chip(storage.value, tone="failed")]
        if storage.overwritten:
            chips.insert(0, Chip(storage.overwritten, struck=True))
        return [Row(chips, gap=4), Text("stale write", tone="failed", bold=True)]
    content: list[Content] = [Chip(storage.value or "empty")]
    if tokens:
        content.append(Text(f"highest token {storage.highest}", tone="muted"))
    if storage.last_rejected:
        content.append(Text(f"rejected token {storage.last_rejected}", bold=True))
    return content


def draw_leases(moment: Moment, *, tokens: bool = True) -> Content:
    """Draw the timeline, the clients, the lock server and the storage service."""
    violated = moment.violation.invariant if moment.violation else ""
    holder = moment["lock"].holder

    def client(name: str) -> Box:
        token = moment[name].working
        text = f"token {token}" if tokens else "working"
        if token and violated == "LeaseSafety" and name != holder:
            ended = Text("lease ended", tone="failed", bold=True)
            return Box(name.title(), [Chip(text, tone="failed"), ended], node=name)
        status = Chip(text, tone="new") if token else Text("idle", tone="muted")
        return Box(name.title(), status, node=name)

    lease: Content = Text("free", tone="muted")
    if violated == "MonotonicTokens":
        reused = Text(f"token {moment['lock'].token} again", tone="failed", bold=True)
        lease = [Chip(holder.title(), tone="failed"), reused]
    elif holder:
        lease = Chip(holder.title(), tone="ok")
    server = Box("Lock server", lease, node="lock")
    storage = Box("Storage", document(moment, tokens=tokens), node="storage")
    alice, bob = map(client, CLIENTS)
    nodes = Responsive(
        Row([server, Column([alice, bob], gap=20), storage], gap=110),
        Column([Row([alice, bob], gap=60), Row([server, storage], gap=20)], gap=44),
    )
    times = Responsive(timeline(moment, 560), timeline(moment, 310))
    return Column([times, nodes], gap=34)
