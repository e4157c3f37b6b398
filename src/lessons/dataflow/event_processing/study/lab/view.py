"""The lab's picture of three queues and the goodput, and its narration."""

from __future__ import annotations

from itertools import pairwise

from lessons.dataflow.event_processing.study.lab.model import (
    BUFFER,
    HISTORY,
    LOAD,
    MAX_CAPACITY,
    MAX_RATE,
    MAX_WAIT,
    SPEED,
    TIMEOUT,
    Event,
)
from lessons.lab import (
    Axis,
    Button,
    Command,
    Importance,
    MessageStyle,
    Narration,
    SimulationRun,
    SimulationView,
    Slider,
    Stage,
    arrow,
    ask,
    handle,
)
from lessons.trace import Changed, Faulted, Sent, TraceEvent
from lessons.viz.draw import Person, Server, Sketch, Tone
from lessons.viz.draw.geometry import Rect

STAGES = ("server", "transform", "sink")
# The vertical positions of the picture's rows, in pixels.
LOAD_Y, QUEUE_Y, STAGES_Y, SPEED_Y, PLOT_Y = 40, 136, 250, 328, 436
BAR_UNIT = 6  # Pixels for one reply per second.
SLOT_HEIGHT = 44


class PipelineView(SimulationView):
    """Follows the queues and the rates.

    Attributes:
        adjusted_at: When the load or the sink's speed last changed, in seconds.
        peak_load: The highest load so far.
    """

    def __init__(self, run: SimulationRun) -> None:
        super().__init__(run)
        self.adjusted_at = 0.0
        self.peak_load = LOAD
        self._shed_before = 0

    @property
    def is_normal(self) -> bool:
        """Whether the sink is at least as fast, and the load as low, as at first."""
        return bool(
            self.moment["client"].rate <= LOAD and self.moment["sink"].speed >= SPEED
        )

    @property
    def capacity(self) -> int:
        """The capacity of the source's queue."""
        ((_, _, capacity),) = self.moment["server"].levels
        return int(capacity)

    def replies(self, seconds: int) -> tuple[int, int]:
        """Count the replies of the last seconds, and those that came in time."""
        recent = self.moment["client"].history[-seconds:]
        return sum(total for _, total, _ in recent), sum(good for _, _, good in recent)

    def observe(self, event: TraceEvent) -> Narration | None:
        match event:
            case Faulted(name="crash"):
                text = "The minimal pipeline does not tolerate crashes: start again."
                return Narration(text, "failed", Importance.MAJOR)
            case Faulted() if not event.is_request:
                return super().observe(event)
            case Changed(before={"rate": _} | {"speed": _}):
                self.adjusted_at = event.time
                load = self.moment["client"].rate
                speed = self.moment["sink"].speed
                self.peak_load = max(self.peak_load, load)
                verdict = "which is enough unless clients retry"
                if load > speed:
                    verdict = "so queues must grow"
                return Narration(
                    f"The load is {load} a second and the speed {speed}, {verdict}."
                )
            case Changed(before={"expires": expired}):
                limit = "however long they wait" if expired else f"for {MAX_WAIT:g} s"
                return Narration(f"The source now keeps requests {limit}.")
            case Changed(node="server", before={"levels": [(_, _, before)]}) if (
                before != self.capacity
            ):
                slots = self.capacity + 2 * BUFFER + 1
                wait = slots / self.moment["sink"].speed
                return Narration(
                    f"A full pipeline has {slots} requests, which take {wait:.1f} s."
                )
            case Changed(before={"history": _}):
                shed = self.moment["server"].shed - self._shed_before
                self._shed_before += shed
                return Narration(*self._diagnosis(shed), Importance.MINOR)
        return None

    def _diagnosis(self, shed: int) -> tuple[str, str]:
        _, replies, timely = self.moment["client"].history[-1]
        queued = sum(len(self.moment[name].queued) for name in STAGES)
        if replies and not timely:
            text = (
                f"Every reply takes over {TIMEOUT:g} s, with {queued} requests queued"
            )
            return f"{text}. The clients time out, and retry.", "failed"
        if shed > 0:
            return "To limit the wait, the source sheds the excess requests.", "pending"
        if self.moment["server"].queued:
            text = "The later buffers are full, so the source has to wait for credit."
            return text, "pending"
        if queued > 1:
            return (
                "The buffers fill from the sink backwards, as credit runs out.",
                "new",
            )
        return "There is no backlog, so each request passes straight through.", "ok"

    def message_style(self, sent: Sent) -> MessageStyle | None:
        return None

    def pace(self) -> float:
        return 1.5

    def controls(self) -> list[Button | Slider]:
        text = f"Expire requests after {MAX_WAIT:g} s"
        if self.moment["server"].expires:
            text = "Stop expiring requests"
        return [Button(text, ask("expire", client="server"))]

    def draw(self, stage: Stage) -> Sketch:
        return PipelinePicture(self, stage)


class PipelinePicture(Sketch):
    """A loop from the clients, through the queue and the stages, and back to them."""

    def __init__(self, view: PipelineView, stage: Stage) -> None:
        super().__init__(stage.width, stage.height)
        self.view = view
        self.moment = view.moment
        self.left = 18 if stage.narrow else 40
        self.right = self.width - self.left - 22
        self.slot = (self.right - self.left) / MAX_CAPACITY
        self._clients()
        self._entrance()
        first, last = self.left + 22, self.right - 16
        places = dict(zip(STAGES, (first, (first + last) / 2, last), strict=True))
        for name, x in places.items():
            title = "Source" if name == "server" else name.title()
            self.put(x, STAGES_Y, Server(key=name, down=not self.moment[name].up))
            self.text(f"{name} title", x, STAGES_Y + 33, title, "bold")
        for upstream, name in pairwise(STAGES):
            self._link(upstream, name, places[upstream], places[name])
        self.text(
            "speed", self.right, SPEED_Y - 24, "Sink's speed, per second", "muted end"
        )
        speed = ask("speed", client="sink")
        rail = self._rail("speed", self.width * 0.4, self.right, SPEED_Y, MAX_RATE)
        self._handle(rail, self.moment["sink"].speed, SPEED_Y, "Sink's speed", speed)
        self._plot()

    def _title(self, key: str, y: float, text: str) -> None:
        self.text(f"{key} title", self.left, y, text, "bold start")

    def _rail(
        self, key: str, left: float, right: float, y: float, maximum: int
    ) -> Axis:
        self.line(f"{key} rail", (left, y), (right, y), "rule thick faint")
        return Axis(self, "x", (left, right), (0, maximum), key=f"{key} rail")

    def _handle(
        self, rail: Axis, value: int, y: float, name: str, drag: Command
    ) -> None:
        self.layer = 1
        rail.put(value, y, handle(str(value)), name, drag)
        self.layer = 0

    def _clients(self) -> None:
        """Draw the clients, what they send, and the replies that return to them."""
        clients = self.moment["client"]
        self._title("load", LOAD_Y - 26, "Load: new requests per second")
        rail = self._rail("load", self.left, self.width * 0.55, LOAD_Y, MAX_RATE)
        self._handle(rail, clients.rate, LOAD_Y, "Load", ask("load", client="client"))
        offered, replies, timely = clients.history[-1] if clients.history else (0, 0, 0)
        is_late = replies > timely
        tone: Tone = "failed" if is_late else "ok"
        for index in range(3):
            person = Person(key=f"client {index}", tone=tone, width=22, height=28)
            self.put(self.right - 12 - 24 * index, LOAD_Y, person)
        state = "Clients time out" if is_late else "Clients"
        self.text("clients", self.right + 14, LOAD_Y - 26, state, f"bold end {tone}")
        edge = self.width - 8
        route = f"M{self.right + 2} {STAGES_Y}H{edge}V{LOAD_Y}"
        self.path("replies", route, f"line {tone} {'dashed' * is_late}")
        arrow(self, "reply", (edge, LOAD_Y), (self.right + 2, LOAD_Y), f"{tone}")
        # The width of this arrow shows how the retries multiply the load.
        half = min(1 + offered, 22)
        outline = f"M{-half} 0H{half}v36h6L0 50L{-half - 6} 36h6z"
        self.path("offered", outline, "area new", (self.right - 24, LOAD_Y + 18))
        text = f"{offered} per second, including retries (r)"
        self.text("offered text", self.right - 54, LOAD_Y + 32, text, "new end", 12)
        self.phrases.append(f"{state}: {text}")

    def _entrance(self) -> None:
        capacity = self.view.capacity
        self._title(
            "queue",
            QUEUE_Y - 38,
            f"Queue and its capacity ({self.moment['server'].shed} shed)",
        )
        pipe = Rect(self.left - 3, QUEUE_Y - 26, self.right - self.left + 4, 52)
        self.rect("pipe", pipe, "band")
        self._queue("server", self.left, QUEUE_Y, capacity, self.slot)
        if capacity < MAX_CAPACITY - 1:
            tail = self.left + capacity * self.slot
            arrow(self, "enter", (self.right - 8, QUEUE_Y), (tail, QUEUE_Y), "new")
        y = QUEUE_Y + 40
        rail = self._rail("capacity", self.left, self.right, y, MAX_CAPACITY)
        self._handle(rail, capacity, y, "Capacity", ask("capacity", client="server"))
        self.path("exit", f"M{pipe.x} {QUEUE_Y}H4V{STAGES_Y}", "line new")
        arrow(self, "leave", (4, STAGES_Y), (self.left + 3, STAGES_Y), "new")
        for row, text in enumerate(
            ("Fill: time waited", f"×: timed out ({TIMEOUT:g} s)")
        ):
            self.text(text, self.left, SPEED_Y - 14 + 17 * row, text, "muted start", 12)

    def _link(self, upstream: str, name: str, start: float, end: float) -> None:
        """Draw a stage's buffer, and the credit that it has granted."""
        head = end - 20 - self.slot
        self._queue(name, head, STAGES_Y, BUFFER, -self.slot)
        credit = self.moment[upstream].credit
        text, tone = (
            (f"credit {credit}", "ok") if credit > 0 else ("no credit", "pending")
        )
        tail = (end - 22 - BUFFER * self.slot, STAGES_Y)
        arrow(
            self,
            f"{name} input",
            (start + 20, STAGES_Y),
            tail,
            "new" if credit > 0 else "pending dotted",
        )
        y = STAGES_Y - 31
        self.line(f"{name} grants", (end - 8, y + 11), (end - 8, y), f"line {tone}")
        arrow(self, f"{name} grant", (end - 8, y), (start + 8, y), f"{tone} dashed")
        self.text(f"{name} credit", (start + end) / 2, y - 12, text, tone)

    def _queue(
        self, name: str, head: float, y: float, capacity: int, step: float
    ) -> None:
        events: tuple[Event, ...] = self.moment[name].queued
        for index in range(max(capacity, len(events))):
            box = Rect(
                head + index * step, y - SLOT_HEIGHT / 2, self.slot - 2, SLOT_HEIGHT
            )
            if index < len(events):
                self._request(f"{name} request {index}", box, events[index])
            else:
                self.rect(f"{name} slot {index}", box, "frame faded", 4)
        self.phrases.append(f"{name}: {len(events)} of {capacity} slots are used")

    def _request(self, key: str, box: Rect, event: Event) -> None:
        """Draw a request, which fills up as its client's timeout approaches."""
        arrived, request = event
        waited = (self.moment.time - arrived) / TIMEOUT
        mark, tone = ("r", "pending") if request.attempt else ("", "new")
        if waited > 1:
            mark, tone = "×", "failed"
        self.rect(key, box, f"box {tone}", 4)
        height = box.height * min(waited, 1)
        fill = Rect(box.x, box.bottom - height, box.width, height)
        self.layer = 1
        self.rect(f"{key} age", fill, f"level faded {tone} instant", 4)
        self.text(f"{key} mark", box.cx, box.y + 10, mark, "bold")
        self.layer = 0

    def _plot(self) -> None:
        replies, timely = self.view.replies(1)
        title = (
            f"Replies per second: {timely} in time, {replies - timely} late (dashed)"
        )
        self._title("plot", PLOT_Y - 74, title)
        self.phrases.append(title)
        step = (self.right - self.left) / HISTORY
        self.line("axis", (self.left, PLOT_Y), (self.right, PLOT_Y))
        for second, (_, total, good) in enumerate(self.moment["client"].history):
            x = self.left + second * step
            for style, low, high in (
                ("level ok", 0, good),
                ("chip failed dashed", good, total),
            ):
                top = min(high, MAX_RATE)
                if top > low:
                    bar = Rect(
                        x, PLOT_Y - top * BAR_UNIT, step - 3, (top - low) * BAR_UNIT
                    )
                    self.rect(f"{style} {second}", bar, f"{style} instant", 2)
