"""The lab's picture: a schedule with steps to drag, and its dependency graph."""

from lessons.agreement.isolation.study.checks.scenarios import Design
from lessons.agreement.isolation.study.lab.model import (
    OTHER,
    PROGRAMS,
    ROWS,
    fates,
    loss,
    one_each_way,
)
from lessons.agreement.isolation.study.schedules import LEVELS, Execution
from lessons.lab import GRIP, Axis, Button, Stage, ask, card, setting
from lessons.viz.draw import Arrow, Chip, Content, Person, Sketch, Space
from lessons.viz.draw.geometry import Rect

TAB_SHARES = (0.34, 0.22, 0.24, 0.2)


class SchedulePicture:
    """Draws the execution of one pair of transactions under one design."""

    def __init__(
        self, pair: str, design: Design, result: Execution, stage: Stage
    ) -> None:
        self.pair = pair
        self.design = design
        self.result = result
        self.stage = stage
        self.sketch = Sketch(stage.width, stage.height)
        self.arrows: list[Arrow] = []
        self.tone = "new" if result.serializable else "failed"
        self.area = Rect(16, 100, stage.width * 0.58, 376)
        if stage.narrow:
            self.area = Rect(4, 82, stage.width - 8, 264)
        pixels = (self.area.y, self.area.bottom)
        self.y = Axis(self.sketch, "down", pixels, (-0.5, ROWS - 0.5))

    def draw(self) -> Content:
        """Return the whole picture."""
        self._tabs()
        for client in OTHER:
            self._column(client)
        for edge in one_each_way(self.result):
            ends = (f"step {edge.before.row + 1}", f"step {edge.after.row + 1}")
            self.arrows.append(Arrow(*ends, tone=self.tone, bend=0))
        width = self.stage.width
        if self.stage.narrow:
            self._verdict(width / 2, 362)
            self._graph(width / 2, 424)
        else:
            self._side_panel(self.area.right + 30, width - 12)
        return [self.sketch, self.arrows]

    def _tabs(self) -> None:
        x = self.area.x
        for (level, design), share in zip(LEVELS.items(), TAB_SHARES, strict=True):
            width = share * self.area.width
            tab = Button(
                level.capitalize(),
                setting("level", level),
                pressed=design is self.design,
                width=width - 2,
            )
            self.sketch.put(x + width / 2, 22, tab)
            x += width

    def _column(self, client: str) -> None:
        area = self.area
        width = area.width * (0.44 if self.stage.narrow else 0.38)
        side = -1 if client == "alice" else 1
        x = area.cx + side * (area.width - width) / 2
        purpose = PROGRAMS[self.pair][client].purpose
        self.sketch.layer = 0
        self.sketch.text(client, x, area.y - 30, client.title(), "bold", 15)
        self.sketch.text(f"{client} purpose", x, area.y - 12, purpose, "muted")
        self.sketch.line(f"{client} rail", (x, area.y), (x, area.bottom))
        self.sketch.layer = 1
        steps = [each for each in self.result.outcomes if each.client == client]
        for index, outcome in enumerate(steps):
            y = self.y(outcome.row)
            step = card(
                outcome.text, width, self.y.scale * 0.82, outcome.tone or "", GRIP
            )
            label = f"{client.title()}: {outcome.text}"
            move = ask("move", client, index)
            self.y.put(outcome.row, x, step, label, move, key=f"{client} {index}")
            port = Space(2, 2, key=f"step {outcome.row + 1}")
            self.sketch.put(x - side * width / 2, y, port)
            if outcome.waited:
                lag = f"waits for {OTHER[client].title()}"
                # The other column is empty in this row, and no arrow crosses it.
                beside = 2 * area.cx - x
                self.sketch.pill(f"wait {outcome.row}", beside, y, lag, "pending")

    def _graph(self, x: float, y: float) -> None:
        for client, offset in (("alice", -100), ("bob", 100)):
            fate, tone = fates(self.pair, self.result).get(client, ("", None))
            name = f"{client.title()} {fate}".strip()
            person = Person(name, key=client, tone=tone)
            self.sketch.phrases += [name] * bool(fate)
            self.sketch.put(x + offset, y, person)
        for edge in one_each_way(self.result):
            ends = (edge.before.client, edge.after.client)
            bend = 14 if self.stage.narrow else 28
            self.arrows.append(Arrow(*ends, edge.label, tone=self.tone, bend=bend))

    def _verdict(self, x: float, y: float) -> None:
        edges = one_each_way(self.result)
        order = self.result.committed
        if edges:
            order = [edges[0].before.client, edges[0].after.client]
        text = "✓ Serial order: " + ", then ".join(map(str.title, order))
        if len(order) == 1:
            text = f"✓ Serializable: only {order[0].title()} commits"
        if self.result.serializable:
            self.sketch.pill("verdict", x, y, text, "ok")
        else:
            text = f"✕ A cycle: {loss(self.pair, self.result) or 'not serializable'}"
            self.sketch.pill("verdict", x, y, text, "failed", filled=True)
        self.sketch.phrases.append(text)
        self.sketch.phrases += [
            f"{each.client.title()}: {each.text}" for each in self.result.outcomes
        ]

    def _side_panel(self, left: float, right: float) -> None:
        sketch = self.sketch
        middle = (left + right) / 2
        sketch.text("graph", middle, 22, "Dependency graph", "bold", 15)
        sketch.text("legend", middle, 44, "An arrow means “must precede”.", "muted")
        self._graph(middle, 130)
        for number, edge in enumerate(one_each_way(self.result)):
            reason = f"{edge.kind}: {edge.reason}"
            sketch.text(f"reason {number}", middle, 216 + 22 * number, reason)
        self._verdict(middle, 276)
        sketch.text("values", middle, 340, "Committed values, oldest first", "bold", 15)
        for row, (key, values) in enumerate(self.result.versions.items()):
            y = 380 + 44 * row
            sketch.text(f"key {key}", middle - 100, y, f"#{key}", "bold")
            for column, value in enumerate(values):
                is_old = column < len(values) - 1
                text = "absent" if value is None else value
                chip = Chip(text, tone="muted" if is_old else "new", width=58)
                sketch.put(middle - 48 + 64 * column, y, chip)
