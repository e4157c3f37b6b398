"""A lab in which the reader drags an alert's threshold, and the time of a crash."""

from random import Random
from typing import cast

from lessons.lab import (
    CORRECT,
    Axis,
    Board,
    BoardLab,
    Button,
    Challenge,
    Chart,
    Choice,
    IntegerField,
    InvariantStatus,
    Number,
    Picture,
    Slider,
    Stage,
    Step,
    ask,
    handle,
    invariants_of,
)
from lessons.operations.monitoring.study.checks.naive import KeepsLastSample
from lessons.operations.monitoring.study.minimal_scenarios import (
    Engineer,
    RecordedMonitor,
    cluster,
)
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

SECONDS = 1800
INCIDENTS = (range(420, 660), range(1140, 1500))
SPIKES = (180, 840, 870, 1650)


def _error_percent(second: int, rng: Random) -> float:
    if second in SPIKES:
        return rng.randint(43, 46) / 10
    if any(second in incident for incident in INCIDENTS):
        return rng.randint(34, 42) / 10
    return rng.randint(4, 26) / 10


class AlertBoard(Board):
    """Half an hour of the minimal monitor, which every action runs again."""

    explains_state = True

    def __init__(
        self, seed: int | str = 1, *, design: type[RecordedMonitor] = RecordedMonitor
    ) -> None:
        rng = Random(seed)
        self.errors = {
            second: _error_percent(second, rng) for second in range(0, SECONDS + 1, 30)
        }
        self.design = design
        self.threshold = 3.0
        self.for_duration = 0
        self.crash = SECONDS
        self._run()

    def ask_threshold(self, percent: float) -> None:
        """Set the error ratio above which the rule's condition is true."""
        self.threshold = round(percent, 1)
        self._run()

    def ask_for_duration(self, seconds: int) -> None:
        """Set how long the condition must hold."""
        self.for_duration = seconds
        self._run()

    def ask_outage(self, minute: float) -> None:
        """Crash host b at this minute. At 30, it never crashes."""
        self.crash = 60 * max(1, round(minute))
        self._run()
        self.moved_crash = True

    def _run(self) -> None:
        self.moved_crash = False
        # The hosts have one metric, "load", which here carries the error ratio.
        errors = " ".join(map(str, self.errors.values()))
        sim = cluster(
            f"0 a load {errors}; 0 b load 0; {self.crash} crash b",
            monitor=self.design,
            for_duration=self.for_duration,
            threshold=self.threshold,
        )
        sim.continue_after_violations()
        sim.run(SECONDS - 1)
        self.pages: dict[str, list[int]] = {"a": [], "b": []}
        for time, notification in cast(Engineer, sim.node("alice")).inbox:
            for alert in notification.alerts:
                if alert.firing:
                    self.pages[dict(alert.labels)["instance"]].append(round(time))
        self.delays: list[int] = []  # Of the first page during each incident.
        self.needless = list(self.pages["a"])
        for incident in INCIDENTS:
            if during := [time for time in self.pages["a"] if time in incident]:
                self.delays.append(during[0] - incident.start)
                self.needless.remove(during[0])
        self.verdicts = invariants_of(sim)

    @property
    def unnoticed(self) -> int:
        """The seconds for which host b is down before Alice is paged about it."""
        later = (time for time in self.pages["b"] if time >= self.crash)
        return min(later, default=SECONDS) - self.crash

    def invariants(self) -> list[InvariantStatus]:
        return self.verdicts

    def controls(self) -> list[Button | Slider]:
        return [
            Slider(
                "For",
                (0, 30, 60, 120, 180, 300),
                self.for_duration,
                ask("for_duration"),
                format="{:g} s",
            )
        ]

    def _summary(self) -> str:
        if (self.moved_crash or self.violates()) and self.crash < SECONDS:
            text = f"Host b crashes in minute {self.crash // 60}."
            if self.pages["b"]:
                return (
                    f"{text} Its scrapes record up = 0, so Alice is paged "
                    f"{self.pages['b'][0] - self.crash} s later."
                )
            return f"{text} No rule sees up = 0, so nobody is paged."
        text = f"The rule is errors > {self.threshold:g}% for {self.for_duration} s."
        if self.threshold < min(self.errors.values()):
            return f"{text} The alert never resolves, so no incident pages again."
        if any(time in incident for time in self.needless for incident in INCIDENTS):
            return f"{text} The alert flaps during an incident, and pages Alice again."
        if self.needless:
            return f"{text} Mere fluctuations satisfy it, and page Alice needlessly."
        if len(self.delays) < len(INCIDENTS):
            return f"{text} An incident is too low or too short to satisfy it."
        return (
            f"{text} Spikes end while pending; real pages take up to "
            f"{max(self.delays)} s."
        )

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        area = Rect(36, 30, stage.width - 76, stage.height - 220)
        chart = Chart(sketch, "errors", area, (0, SECONDS), (0, 5), steps=(1, 0.1))
        chart.axes("Error ratio of a, in % (shaded: incident)")
        for incident in INCIDENTS:
            chart.band(incident.start, incident.stop, "pending")
        chart.curve("samples", self.errors.items(), "line muted")
        level = [(0, self.threshold), (SECONDS, self.threshold)]
        chart.curve("threshold", level, "line new dashed")
        sketch.layer = 1
        for second, percent in self.errors.items():
            if percent > self.threshold:
                sketch.circle(
                    f"above {second}", *chart.at(second, percent), 3, "solid new"
                )
        chart.y.put(self.threshold, area.right, handle(), "Threshold", ask("threshold"))
        self._draw_host(chart, stage.height - 122)
        self._draw_pages(chart, stage.height - 54)
        score = (
            f"Incidents paged: {len(self.delays)} of 2. Needless: {len(self.needless)}"
        )
        sketch.text("score", stage.width / 2, stage.height - 14, score, "bold")
        sketch.phrases += [
            f"An error ratio, with threshold {self.threshold:g}%",
            score,
        ]
        tone = "failed" if self.violates() else "new"
        return self.picture(sketch, self._summary(), tone)

    def _draw_host(self, chart: Chart, y: float) -> None:
        sketch = chart.sketch
        x, _ = chart.at(self.crash)
        title = "Host b"
        tone = ""
        if self.crash < SECONDS:
            tone = "pending" if self.pages["b"] else "failed"
            title += f": users suffer unnoticed for {self.unnoticed / 60:.0f} min"
            end, _ = chart.at(self.crash + self.unnoticed)
            sketch.rect("outage", Rect(x, y - 13, end - x, 26), f"chip {tone}", 2)
            sketch.phrases.append(title)
        sketch.text("host", chart.area.x, y - 27, title, f"bold start {tone}")
        sketch.line("up", (chart.area.x, y), (x, y), "line ok")
        sketch.line("down", (x, y), (chart.area.right, y), "line failed dashed")
        sketch.layer = 2
        minutes = Axis(sketch, "x", (chart.area.x, chart.area.right), (0, SECONDS / 60))
        minutes.put(
            self.crash / 60, y, handle("crash"), "Time of the crash", ask("outage")
        )

    def _draw_pages(self, chart: Chart, y: float) -> None:
        sketch = chart.sketch
        sketch.text(
            "pager",
            chart.area.x,
            y - 27,
            "Alice's pages, by host (✗: needless)",
            "bold start",
        )
        sketch.line("pages", (chart.area.x, y), (chart.area.right, y))
        sketch.layer = 3
        for host, times in self.pages.items():
            for time in times:
                is_needless = host == "a" and time in self.needless
                text, tone = ("✗", "failed") if is_needless else (host, "ok")
                x, _ = chart.at(time)
                sketch.pill(f"page {host} {time}", x, y, text, tone, filled=True)


CHALLENGES = (
    Challenge(
        "Get Alice paged during both incidents.",
        situation="Tired of being woken, Alice has raised the threshold to 4.8%.",
        hint="Drag the threshold below the curve in the shaded periods.",
        explanation="The brief spikes are higher than the incidents, so no "
        "threshold alone can separate them.",
        goal=lambda board: len(board.delays) == 2,
        solution=[Step("Drag the threshold to 3%.", ask("threshold", 3))],
        setup=[("threshold", [4.8])],
    ),
    Challenge(
        "Page within 90 s of each incident, and never needlessly.",
        situation="The rule fires on the first sample above 3%.",
        hint="Spikes and incidents differ in length.",
        explanation="“For” now outlasts the spikes, but every real page is "
        "late by the same amount.",
        goal=lambda board: (
            len(board.delays) == 2 and max(board.delays) <= 90 and not board.needless
        ),
        near_misses=[
            (
                lambda board: board.for_duration > 60,
                "That waits too long: the for duration adds to every delay.",
            ),
            (
                lambda board: board.for_duration == 30,
                "One spike lasts for two samples, which are 30 s apart.",
            ),
        ],
        solution=[Step("Set the for duration to 60 s.", ask("for_duration", 60))],
    ),
    Challenge(
        "Leave host b's users without service for ten minutes, and Alice unaware.",
        situation="Alice is on call. "
        "When a scrape fails, this monitor reuses the host's last samples.",
        hint="A crashed host cannot report a problem.",
        explanation="The last sample of b looks healthy for ever. Missing data must "
        "be a signal of its own.",
        goal=lambda board: board.unnoticed >= 600,
        near_misses=[
            (
                lambda board: SECONDS - 600 < board.crash < SECONDS,
                "The run ends less than ten minutes later. Crash b earlier.",
            )
        ],
        solution=[Step("Drag the crash to minute 15.", ask("outage", 15))],
        setup=[("for_duration", [60])],
        parameters={"design": "keeps the last sample"},
        correct={"design": CORRECT},
        comparison="Each failed scrape records up = 0, so an alert pages Alice.",
    ),
)

LAB = BoardLab(
    "operations/monitoring",
    AlertBoard,
    title="Page only for real problems.",
    caption="The rule catches both incidents, but also three brief spikes.",
    instructions="Drag the threshold or the crash. “For” is how long the errors must "
    "stay high.",
    challenges=CHALLENGES,
    asks={
        "threshold": {"percent": Number(0, 5, 0.1)},
        "for_duration": {"seconds": IntegerField(0, 300, 30)},
        "outage": {"minute": Number(0, 30, 1)},
    },
    parameters={
        "design": Choice(
            {CORRECT: RecordedMonitor, "keeps the last sample": KeepsLastSample}
        )
    },
)
