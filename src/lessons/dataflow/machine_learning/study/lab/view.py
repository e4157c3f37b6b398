"""The lab's picture: the rows with their shard boundaries, and a ring of workers."""

from lessons.dataflow.machine_learning.study.lab.model import (
    CHUNKS,
    OWNED,
    PLAN,
    ROUNDS,
    ROWS,
    WORKERS,
    Ring,
)
from lessons.dataflow.machine_learning.study.view import equation
from lessons.lab import (
    Axis,
    Button,
    Stage,
    arrow,
    ask,
    handle,
)
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

MARGIN = 20


class RingPicture:
    """Draws the data above the ring. Each worker has its own colour and number."""

    def __init__(self, ring: Ring, stage: Stage) -> None:
        self.ring = ring
        self.sketch = Sketch(stage.width, stage.height)
        width = 152 if stage.narrow else 230
        inset = width / 2 + (2 if stage.narrow else stage.width * 0.1)
        bottom = stage.height - 98
        centres = (
            (stage.width / 2, 174),
            (stage.width - inset, bottom),
            (inset, bottom),
        )
        self.boxes = [Rect.centred(x, y, width, 108) for x, y in centres]

    def draw(self) -> Sketch:
        """Return the whole picture."""
        self._rows()
        for rank in range(len(WORKERS)):
            self._worker(rank)
            self._link(rank)
        text = f"One machine gets {equation(self.ring.expected.weights)}"
        self.sketch.text("expected", self.sketch.width / 2, 106, text, "muted")
        for row, line in enumerate(("sum a, sum b:", "gradients for", "y = a + bx")):
            x = self.boxes[0].x - 52
            self.sketch.text(f"key {row}", x, 160 + 16 * row, line, "muted", 12)
        return self.sketch

    def _rows(self) -> None:
        sketch = self.sketch
        axis = Axis(sketch, "x", (MARGIN, sketch.width - MARGIN), (0, ROWS))
        for row, (_, y) in enumerate(PLAN.data):
            rank = sum(row >= cut for cut in self.ring.cuts)
            height = 8 + 4.5 * y
            sketch.rect(
                f"row {row}",
                Rect(axis(row) + 1, 62 - height, axis.scale - 2, height),
                f"level c{rank}",
                2,
            )
        sketch.text("data", MARGIN, 12, f"{ROWS} training rows", "muted start")
        for index, cut in enumerate(self.ring.cuts):
            x = axis(cut)
            sketch.line(f"cut {index}", (x, 22), (x, 66), "line heavy")
            label = f"End of {WORKERS[index]}'s shard"
            axis.put(cut, 79, handle(str(cut)), label, ask("cut", index))

    def _worker(self, rank: int) -> None:
        sketch = self.sketch
        name = WORKERS[rank]
        box = self.boxes[rank]
        sketch.rect(name, box, f"frame c{rank}", 10)
        sketch.text(
            f"{name} title",
            box.cx,
            box.y + 12,
            f"{name}: {self.ring.sizes[rank]} rows",
            f"bold c{rank}",
        )
        top = box.y + (22 if self.ring.is_sharded else 33)
        for index, held in enumerate(self.ring.held[rank]):
            if self.ring.is_sharded and index == 0:
                continue  # Sharded workers send no count.
            y = top + 21 * index
            text = f"{CHUNKS[index]}: {held.value:.3g}"
            style = "bold ok" if len(held.ranks) == len(WORKERS) else ""
            sketch.text(f"{name} {index}", box.x + 6, y, text, f"start {style}")
            sketch.phrases.append(f"{name} has {text}, from {len(held.ranks)} of 3")
            for source in range(len(WORKERS)):
                key = f"{name} {index} from {source}"
                cell = Rect.centred(box.right - 52 + 19 * source, y, 17, 17)
                is_included = source in held.ranks
                sketch.rect(
                    key, cell, f"solid c{source}" if is_included else "frame dashed", 3
                )
                if is_included:
                    sketch.text(f"{key} text", cell.cx, y, str(source + 1), "inverse")
        text, tone = self._status(rank)
        sketch.text(f"{name} line", box.cx, box.bottom - 12, text, tone)
        sketch.phrases.append(f"{name}: {text}")

    def _status(self, rank: int) -> tuple[str, str]:
        state = self.ring.states[rank]
        sign, tone = ("✕", "failed") if self.ring.is_wrong() else ("✓", "ok")
        if not state.weights:
            return "stores no weight", "muted"
        if self.ring.is_sharded:
            text = f"stores {OWNED[rank]} = {state.weights[0]:.2f}"
            return (f"{sign} {text}", f"bold {tone}") if state.step else (text, "bold")
        if state.step:
            return f"{sign} {equation(state.weights)}", tone
        return f"has {self.ring.sent[rank - 1]} of {ROUNDS} messages", "muted"

    def _link(self, rank: int) -> None:
        top, right, left = self.boxes
        start, end = (
            ((top.right - 20, top.bottom), (right.cx, right.y)),
            ((right.x, right.bottom - 10), (left.right, left.bottom - 10)),
            ((left.cx, left.y), (top.x + 20, top.bottom)),
        )[rank]
        waiting = self.ring.waiting[rank]
        arrow(self.sketch, f"link {rank}", start, end, "new" if waiting else "muted", 3)
        is_done = self.ring.sent[rank] == self.ring.messages[rank]
        text = "all sent" if is_done else "waits"
        if waiting:
            text = f"send {CHUNKS[waiting[0]]}"
        button = Button(
            f"{WORKERS[rank]}: {text}",
            ask("send", WORKERS[rank]),
            kind="primary" if waiting else "plain",
            key=f"send {rank}",
            width=126,
        )
        y = right.bottom + 20 if rank == 1 else (start[1] + end[1]) / 2
        x = (start[0] + end[0]) / 2
        self.sketch.layer = 1
        self.sketch.rect(f"gap {rank}", Rect.centred(x, y, 126, 32), "paper", 8)
        self.sketch.put(x, y, button)
        self.sketch.layer = 0
