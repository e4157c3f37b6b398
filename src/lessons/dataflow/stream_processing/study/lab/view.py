"""The lab's picture, in which event time runs from left to right, and its narration."""

from __future__ import annotations

from lessons.dataflow.stream_processing.study.lab.model import END
from lessons.dataflow.stream_processing.study.minimal_view import label
from lessons.lab import (
    Axis,
    Button,
    Command,
    Importance,
    MessageStyle,
    Narration,
    On,
    SimulationRun,
    SimulationView,
    Slider,
    Stage,
    ask,
    process_menu,
    say,
)
from lessons.lab.world_state import Message
from lessons.minimal.stream_processing import (
    SINK,
    SOURCES,
    WINDOW,
    Barrier,
    Count,
    Data,
    Record,
    window_start,
)
from lessons.trace import Changed, Faulted, Noted, Sent, TraceEvent
from lessons.viz.draw import Server, Sketch, Space
from lessons.viz.draw.geometry import Rect

COUNTER = "c1"  # It owns the only key. The other counter is not drawn.
CHECKPOINT = ask("checkpoint", client=SINK)
ROLL_BACK = ask("roll_back", client=SINK)
#: The title and the vertical position of each task's lane.
LANES = {
    "s1": ("Source 1", 58),
    "s2": ("Source 2", 132),
    COUNTER: ("Counter", 282),
    SINK: ("Sink", 366),
}
CHANNELS_Y, CHECKPOINT_Y = 198, 426


def span(time: int) -> str:
    """Name the window that contains an event time."""
    second = window_start(time) // 1000
    return f"{second}–{second + 1} s"


def seconds(time: int) -> str:
    """Format an event time."""
    return f"{time / 1000:g} s"


class JobView(SimulationView):
    """Follows the clicks from the partitions to the output.

    Attributes:
        clicks: The event times in each source's partition.
        fired: The latest count with which each window has fired, by its start.
    """

    def __init__(self, run: SimulationRun) -> None:
        super().__init__(run)
        self.fired: dict[int, int] = {}
        self.clicks: dict[str, list[int]] = {name: [] for name in SOURCES}

    def has_output(self, kind: type) -> bool:
        """Return whether a count, or a dropped record, has reached the sink."""
        sink = self.moment[SINK]
        return any(isinstance(item, kind) for item in (*sink.published, *sink.held))

    def clicks_in(self, start: int) -> int:
        """Return the number of clicks that really happened in a window."""
        return sum(
            window_start(it) == start for log in self.clicks.values() for it in log
        )

    def overcounted(self) -> Count | None:
        """Return an open count that exceeds its window's clicks, if there is one."""
        counts = self.moment[COUNTER].counts
        return next((it for it in counts if it.count > self.clicks_in(it.start)), None)

    def has_lost_state(self, name: str) -> bool:
        """Return whether a task has crashed, and has not been restored since."""
        task = self.moment[name]
        return not task.up or task.epoch == 0

    def observe(self, event: TraceEvent) -> Narration | None:
        match event:
            case Noted(facts={"source": source, "stamp": stamp}):
                self.clicks[source].append(stamp)
                self.run.is_stale = True
                return Narration(
                    f"A click from {seconds(stamp)} joins {source}'s partition."
                )
            case Noted(text=text):
                return Narration(text, "pending")
            case Faulted(name="crash" | "restart", args={"node": node}) if node != SINK:
                text = (
                    f"{node} has lost its state. Once it is running, press Roll back."
                )
                return Narration(text, "failed")
            case Faulted() if not event.is_request:
                return self.tell(event, "pending", Importance.NORMAL)
            case Sent(message=Data(item=item)):
                return self._item(event.node, item)
            case Changed(node="c1"):
                return self._counter(event)
            case Changed(
                node="sink", before={"completed": _}, after={"completed": number}
            ):
                text = f"Checkpoint {number} has all its snapshots. One write stores it"
                return Narration(f"{text}, and publishes the output before it.", "ok")
            case Changed(node="sink", before={"epoch": _}, after={"epoch": epoch}):
                number = self.moment[SINK].completed
                text = f"In epoch {epoch}, every task returns to checkpoint {number}, "
                return Narration(f"{text}and the later clicks are replayed.", "pending")
        return None

    def _item(self, sender: str, item: object) -> Narration | None:
        match sender, item:
            case "sink", Barrier(number=number):
                if lost := next(filter(self.has_lost_state, LANES), None):
                    text = f"Checkpoint {number} cannot complete without {lost}'s state"
                    advice = f"Once {lost} is running, press Roll back."
                    return Narration(f"{text}. {advice}", "failed")
                return Narration(
                    f"Barrier {number} tells the sources to save their offsets."
                )
            case "c1", Count(start=start, count=count):
                earlier = self.fired.get(start, count)
                self.fired[start] = count
                if earlier < count <= self.clicks_in(start):
                    text = f"The window {span(start)} now counts {count}, not {earlier}"
                    text += ", because fewer clicks were late in the replay."
                    return Narration(text, "pending", Importance.MAJOR)
                text = f"Both watermarks have reached {seconds(start + WINDOW)}, so "
                text += f"the window {span(start)} fires with a count of {count}."
                return Narration(text, "ok")
            case "c1", Record(time=time):
                text = f"The click from {seconds(time)} is dropped, because the window "
                return Narration(f"{text}{span(time)} has closed.", "failed")
        return None

    def _counter(self, event: Changed) -> Narration | None:
        match event.after:
            case {"buffered": [(source, items)]}:
                text = f"The counter has {source}'s barrier, and waits for the other."
                if items:
                    text = f"This click is behind {source}'s barrier, so it must wait."
                return Narration(text, "pending")
            case {"counts": _} if wrong := self.overcounted():
                text = f"A click is counted again: the window {span(wrong.start)} has "
                text += (
                    f"{self.clicks_in(wrong.start)}, but its count is {wrong.count}."
                )
                return Narration(text, "failed", Importance.MAJOR)
            case {"counts": [_, *_]} if "watermark" not in event.after:
                marks = [self.moment[name].watermark for name in SOURCES]
                text = "The click is counted. The sources' watermarks are "
                text += (
                    f"{' and '.join(map(seconds, marks))}, and the lower one applies."
                )
                return Narration(text)
        return None

    def message_style(self, sent: Sent) -> MessageStyle | None:
        if self.moment[sent.to].liveness == "paused":
            return None  # It would wait on top of the node, and cover its menu.
        match sent.message:
            case Data(item=Barrier()):
                return MessageStyle("barrier", "pending")
            case Data(item=Record(time=time)):
                return MessageStyle(seconds(time), "new")
            case Data(item=Count(count=count)):
                return MessageStyle(f"count {count}", "ok")
        return MessageStyle("", "muted")

    def message_click(self, message: Message) -> tuple[str, Command]:
        return label(message.content), say(
            "Channels are reliable. Pause a task instead."
        )

    def pace(self) -> float:
        flights = self.run.flights.values()
        return 0.02 if any(each.arrives > self.run.now for each in flights) else 0.1

    def controls(self) -> list[Button | Slider]:
        return [
            Button("Checkpoint", CHECKPOINT, kind="primary"),
            Button("Roll back", ROLL_BACK),
            self.speed_slider(),
        ]

    def draw(self, stage: Stage) -> Sketch:
        return JobPicture(self, stage)


class JobPicture(Sketch):
    """One lane for each task, and one column for each window."""

    def __init__(self, view: JobView, stage: Stage) -> None:
        super().__init__(stage.width, stage.height)
        self.view = view
        self.moment = view.moment
        self.left = 62 if stage.narrow else 150
        self.x = Axis(self, "x", (self.left, self.width - 6), (0, END), step=100)
        for name, (title, y) in LANES.items():
            menu = process_menu(self.moment[name], title)
            icon = Server(name, node=name, width=40)
            self.put(self.left / 2, y - 6, On(icon, title, key=name, click=menu))
            if self.moment[name].liveness == "paused":
                self.pill(f"{name} paused", self.left / 2, y + 27, "paused", "pending")
            else:
                self.text(f"{name} title", self.left / 2, y + 25, title, "bold")
        for start in range(0, END, WINDOW):
            self.text(
                f"window {start}", self.x(start + WINDOW // 2), 15, span(start), "bold"
            )
            self._window(start)
            self._result(start)
        for number, name in enumerate(SOURCES):
            self._partition(name, number + 1)
            self._channel(name, CHANNELS_Y + 30 * number)
        for name in (*SOURCES, COUNTER):
            if not view.has_lost_state(name):
                self._watermark(name)
        self._checkpoint()

    def _cell(self, name: str, start: int) -> Rect:
        _, y = LANES[name]
        return Rect(self.x(start) + 1, y - 27, WINDOW * self.x.scale - 2, 54)

    def _partition(self, name: str, number: int) -> None:
        _, y = LANES[name]
        clicks = self.view.clicks[name]
        for start in range(0, END, WINDOW):
            cell = self._cell(name, start)
            self.rect(f"{name} {start}", cell, "box new")
            if start not in map(window_start, clicks):
                self.text(f"{name} {start} add", cell.cx, y, "+", "new", 18)
        self.layer = 1
        for offset, time in enumerate(clicks):
            style = "solid new" if offset < self.moment[name].offset else "chip dashed"
            self.circle(
                f"{name} click {offset}",
                self.x(time),
                y + 16 * (offset % 3 - 1),
                7,
                style,
            )
        self.layer = 0
        key = f"partition {number}"
        area = Space(END * self.x.scale, 54, key=key)
        click = ask("click", number, client="phones")
        track = self.x.track
        # The keyboard adds the clicks of a cycle, which includes late ones.
        following = (max(clicks[-1:], default=0) + 1100) % END
        self.put(
            self.x(END // 2),
            y,
            On(
                area, f"Add a click to {key}", click=click, track=track, value=following
            ),
        )
        self.phrases.append(f"{key}: {', '.join(map(seconds, clicks))}")

    def _watermark(self, name: str) -> None:
        _, y = LANES[name]
        time = self.moment[name].watermark
        x = self.x(time)
        side = "end" if time > END / 2 else "start"
        text = f"watermark {seconds(time)}"
        self.line(f"{name} mark", (x, y - 27), (x, y + 28), "line thick ok")
        self.text(f"{name} mark text", x, y + 37, text, f"ok {side}")
        self.phrases.append(f"{name}: {text}")

    def _channel(self, name: str, y: float) -> None:
        pipe = Rect(self.left, y - 13, END * self.x.scale, 26)
        self.rect(f"{name} channel", pipe, "band", 13)
        self.text(
            f"{name} channel text",
            pipe.right - 10,
            y,
            f"input from {name}",
            "muted end",
        )
        items = dict(self.moment[COUNTER].buffered).get(name)
        if items is None:
            return
        self.rect(f"{name} barrier", Rect(pipe.x, pipe.y, 56, 26), "solid pending", 2)
        self.text(
            f"{name} barrier text", pipe.x + 28, y, "barrier", "bold pending inverse"
        )
        waiting = sum(isinstance(item, Record) for item in items)
        step = min(18, (pipe.width - 170) / max(1, waiting))
        for index in range(waiting):
            self.circle(
                f"{name} waiting {index}", pipe.x + 70 + index * step, y, 7, "solid new"
            )
        self.phrases.append(f"{waiting} clicks wait behind the barrier from {name}")

    def _window(self, start: int) -> None:
        counter = self.moment[COUNTER]
        cell = self._cell(COUNTER, start)
        count = sum(each.count for each in counter.counts if each.start == start)
        is_closed = start + WINDOW <= counter.watermark
        text = "closed" if is_closed else str(count)
        if self.view.has_lost_state(COUNTER):
            is_closed = True
            text = "lost"
        style = "band" if is_closed else "frame"
        if not is_closed and count > (clicks := self.view.clicks_in(start)):
            text, style = f"{count}, not {clicks}", "chip failed"
        self.rect(f"open {start}", cell, style)
        self.text(
            f"count {start}",
            cell.cx,
            cell.cy,
            text,
            "muted" if is_closed else "bold halo",
            16 if cell.width > 100 else 13,
        )
        self.phrases.append(f"window {span(start)}: {text}")

    def _result(self, start: int) -> None:
        sink = self.moment[SINK]
        cell = self._cell(SINK, start)
        output = (*sink.published, *sink.held)
        counts = [it for it in output if isinstance(it, Count) and it.start == start]
        lost = [
            it
            for it in output
            if isinstance(it, Record) and window_start(it.time) == start
        ]
        state, style = "", "band"
        if len(counts) > 1:
            state, style = "twice", "chip failed"
        elif counts and counts[0].count > self.view.clicks_in(start):
            state, style = "too high", "chip failed"
        elif counts and counts[0] in sink.published:
            state, style = "published", "chip ok"
        elif counts:
            state, style = "held back", "chip pending dashed"
        values = ", ".join(str(each.count) for each in counts)
        self.rect(f"result {start}", cell, style)
        self.text(f"result {start} value", cell.cx, cell.cy - 9, values, "bold", 16)
        self.text(f"result {start} state", cell.cx, cell.cy + 12, state)
        if counts:
            self.phrases.append(f"result {span(start)}: {values}, {state}")
        if lost:
            self.text(
                f"lost {start}",
                cell.cx,
                cell.bottom + 10,
                f"{len(lost)} dropped",
                "bold failed",
            )

    def _checkpoint(self) -> None:
        sink = self.moment[SINK]
        text = "No checkpoint yet"
        if saved := dict(sink.saved):
            offsets = " + ".join(str(saved[name].offset) for name in SOURCES)
            total = sum(each.count for each in saved[COUNTER].counts)
            contents = f"offsets {offsets}; open counts {total}"
            text = f"Checkpoint {sink.completed}: {contents}"
        violation = self.moment.violation
        is_wrong = violation and violation.invariant == "CheckpointsAreConsistent"
        self.pill(
            "checkpoint",
            self.width / 2,
            CHECKPOINT_Y,
            text,
            "failed" if is_wrong else "muted",
        )
        self.phrases.append(text)
