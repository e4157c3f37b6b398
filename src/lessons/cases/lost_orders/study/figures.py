"""The architecture of a log on shared storage."""

from lessons.lab.parts import arrow
from lessons.viz.draw import Disk, Figure, Responsive, Server, Sketch
from lessons.viz.draw.geometry import Rect


def _zones(width: int) -> Sketch:
    sketch = Sketch(width, 350)
    pitch = width / 3
    sketch.layer = 1
    sketch.put(width / 2, 30, Server("Writer"))
    for number, zone in enumerate("abc"):
        middle = (number + 0.5) * pitch
        sketch.layer = 0
        sketch.rect(zone, Rect.centred(middle, 190, pitch - 6, 116), "track muted")
        sketch.layer = 1
        sketch.text(f"zone {zone}", middle, 234, f"zone {zone}", "bold")
        is_behind = zone == "c"
        words = "still writing" if is_behind else "✓ stored"
        sketch.text(f"{zone} has", middle, 214, words, "pending" if is_behind else "ok")
        for disk, side in ((f"{zone}1", -1), (f"{zone}2", 1)):
            x = middle + side * (pitch / 4 - 2)
            icon = Disk(disk, tone="pending" if is_behind else "ok", width=44)
            sketch.put(x, 170, icon)
            start = (width / 2 + (x - width / 2) / 8, 66)
            arrow(sketch, f"to {disk}", start, (x, 138), "new")
    sketch.text("write", width / 2 + 42, 40, "1. log record", "new start")
    x = width / 2 + pitch / 4 + 12
    sketch.put(x, 318, Server("Reader"))
    arrow(sketch, "page", (x, 200), (x, 284), "new")
    sketch.text("read", x - 10, 266, "2. page, as of a position", "new end")
    sketch.phrases.append("A writer, a reader, and two storage nodes in each zone")
    return sketch


def shared_log() -> Figure:
    """Draw a record that is durable on four of six storage nodes."""
    return Figure(
        Responsive(_zones(570), _zones(330)),
        alt="The writer sends a log record to six storage nodes in three zones. The "
        "four in zones a and b have stored it. A reader gets a page from b2 alone.",
        caption="(1) A record goes to all six nodes, and four commit it without "
        "waiting for zone c. (2) A read needs only one node that has the record.",
    )
