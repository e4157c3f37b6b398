"""A lab in which the reader shapes the load, and sees how the autoscaler responds."""

from itertools import groupby, pairwise
from typing import NamedTuple

from lessons.lab import (
    CORRECT,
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
    setting,
)
from lessons.minimal import autoscaling as minimal
from lessons.operations.autoscaling.study.checks.invariants import NoOscillation
from lessons.operations.autoscaling.study.checks.naive import RatioOnly
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

SECONDS = 900
PHASES = (range(60), range(60, 480), range(480, 540), range(540, SECONDS))


class Sample(NamedTuple):
    """One second of a run."""

    load: int
    requested: int
    ready: int
    is_losing: bool


class LoadBoard(Board):
    """Fifteen minutes of the minimal fleet, which every action runs again."""

    explains_state = True

    def __init__(
        self,
        seed: int | str = 1,
        *,
        design: type[minimal.Autoscaler] = minimal.Autoscaler,
        window: int = 300,
    ) -> None:
        self.design = design
        self.window = window
        self.unsafe_setting = "" if window else "no window"
        self.loads = [2] * len(PHASES)
        self.target = 50
        self.interval = 15
        self._run()

    def ask_load(self, phase: int, load: float) -> None:
        """Set the load of one phase, in units of work per second."""
        self.loads[phase] = max(1, round(load))
        self._run()

    def ask_target(self, percent: int) -> None:
        """Set the target utilization."""
        self.target = percent
        self._run()

    def ask_interval(self, seconds: int) -> None:
        """Set the control interval."""
        self.interval = seconds
        self._run()

    def _run(self) -> None:
        # Start at the target, so that the count responds only to the load.
        ready = minimal.ratio_formula(self.loads[0], 100, self.target)
        fleet = minimal.Fleet(ready, load=self.loads[0])
        scaler = self.design(self.target, self.window)
        self.samples: list[Sample] = []
        for phase, load in zip(PHASES, self.loads, strict=True):
            for second in phase:
                if second % self.interval == 0:
                    fleet.resize(scaler.decide(fleet.observation(), second))
                lost = fleet.lost
                fleet.tick(load)
                sample = Sample(load, fleet.count, fleet.ready, fleet.lost > lost)
                self.samples.append(sample)
        self.fleet = fleet
        self.peak = max(each.requested for each in self.samples)

    @property
    def reversals(self) -> int:
        """The most times that the count changes direction under one constant load."""
        most = 0
        for _, samples in groupby(self.samples, lambda each: each.load):
            counts = [each.requested for each in samples]
            rises = [new > old for old, new in pairwise(counts) if new != old]
            most = max(most, sum(old != new for old, new in pairwise(rises)))
        return most

    @property
    def needed(self) -> int:
        """The instances that keep the highest load at the target."""
        return minimal.ratio_formula(max(self.loads), 100, self.target)

    @property
    def is_wasteful(self) -> bool:
        """Whether the count oscillates, and peaks at over twice what is needed."""
        return self.reversals > 1 and self.peak > 2 * self.needed

    def invariants(self) -> list[InvariantStatus]:
        return [InvariantStatus.of(NoOscillation, self.reversals <= 1)]

    def controls(self) -> list[Button | Slider]:
        return [
            Slider(
                "Target",
                (10, 25, 40, 50, 70, 90),
                self.target,
                ask("target"),
                format="{:g}%",
            ),
            Slider(
                "Interval",
                (5, 15, 30, 60, 90, 120),
                self.interval,
                ask("interval"),
                format="{:g} s",
            ),
            Slider(
                "Window",
                (0, 60, 120, 300, 600),
                self.window,
                setting("window"),
                argument="value",
                format="{:g} s",
            ),
        ]

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        self._draw_load(sketch)
        self._draw_fleet(sketch)
        totals = (
            f"Cost: {self.fleet.cost // 60} instance-min. Timed out: "
            f"{self.fleet.lost:.0f}"
        )
        sketch.text("totals", stage.width / 2, stage.height - 12, totals, "bold")
        sketch.phrases += [f"The replica count peaks at {self.peak}", totals]
        text = (
            f"The highest load needs {self.needed} instances; the count peaks at "
            f"{self.peak}."
        )
        if self.reversals > 1:
            text += " It oscillates, because the metrics are out of date."
        elif self.fleet.lost:
            text += " Work times out, because new instances take 60 s to start."
        else:
            text += " The ready instances keep the queue short, so nothing times out."
        return Picture(
            sketch, f"{text} {totals}.", text, "failed" if self.reversals > 1 else "new"
        )

    def _draw_load(self, sketch: Sketch) -> None:
        chart = Chart(
            sketch, "load", Rect(36, 28, sketch.width - 48, 150), (0, SECONDS), (0, 10)
        )
        chart.axes("Load (shaded: work times out)")
        for is_losing, group in groupby(
            range(SECONDS), lambda at: self.samples[at].is_losing
        ):
            if is_losing:
                seconds = list(group)
                chart.band(seconds[0], seconds[-1] + 1, "failed")
        chart.curve("work", enumerate(each.load for each in self.samples), "line new")
        sketch.layer = 1
        for number, phase in enumerate(PHASES[1:], start=1):
            load = self.loads[number]
            label = f"Load from minute {phase.start // 60}"
            x = chart.x((phase.start + phase.stop) / 2)
            chart.y.put(load, x, handle(), label, ask("load", number))

    def _draw_fleet(self, sketch: Sketch) -> None:
        area = Rect(36, 232, sketch.width - 48, sketch.height - 282)
        chart = Chart(
            sketch, "fleet", area, (0, SECONDS), (0, 20 * (self.peak // 20 + 1))
        )
        chart.axes("Instances: requested (dashed), ready")
        requested = (each.requested for each in self.samples)
        chart.curve("requested", enumerate(requested), "line pending dashed")
        chart.curve("ready", enumerate(each.ready for each in self.samples), "line ok")
        if self.is_wasteful:
            text = f"✕ You pay for {self.peak}, but need {self.needed}"
            sketch.layer = 2
            sketch.pill("waste", area.right - 122, area.y + 12, text, "failed", True)


NAIVE = {"design": "ratio formula", "window": 0}
STEP = [2, 6, 6, 6]
SPIKE = [2, 2, 8, 2]
LAG = 90  # An instance takes 60 s to start, and the metric is an average over 30 s.


def _only_interval_changed(board: LoadBoard) -> bool:
    return (board.loads, board.target, board.window) == (STEP, 50, 0)


CHALLENGES = (
    Challenge(
        "Make the count oscillate, and pay for over twice the instances that you need.",
        situation="This autoscaler uses the plain ratio formula, without a window.",
        hint="Raise the load, and leave it high for several minutes.",
        explanation="The CPU stays high while instances start, so the formula "
        "corrects the same shortage again and again.",
        goal=lambda board: board.is_wasteful,
        solution=[Step("Drag the first load up to 6.", ask("load", 1, 6))],
        setup=[],
        parameters=NAIVE,
        correct={"design": CORRECT, "window": 300},
        comparison="Pending instances count as idle, and the window delays each "
        "scale-down until the average has caught up.",
    ),
    Challenge(
        "Stop the repeated corrections by changing only the interval.",
        situation="The load triples, and the ratio formula decides every 15 s.",
        hint="How long does an action take to show in the metrics?",
        explanation="Each action now shows before the next decision. The price is a "
        "later response, so more work times out.",
        goal=lambda board: (
            board.reversals <= 1
            and board.interval >= LAG
            and _only_interval_changed(board)
        ),
        near_misses=[
            (
                lambda board: board.interval < 15,
                "That repeats the same correction even more often.",
            ),
            (
                lambda board: (
                    15 < board.interval < LAG and _only_interval_changed(board)
                ),
                "Look at the peak: it still decides again before its last action "
                "shows in the metrics.",
            ),
            (
                lambda board: board.reversals <= 1,
                "It is stable, but you changed more than the interval.",
            ),
        ],
        solution=[Step("Set the interval to 90 s.", ask("interval", 90))],
        setup=[("load", [phase, 6]) for phase in (1, 2, 3)],
        parameters=NAIVE,
    ),
    Challenge(
        "Tune the autoscaler so that this spike causes no timeout.",
        situation="The load quadruples for a minute. This is the finished autoscaler.",
        hint="The spike is over before any new instance is ready.",
        explanation="Only instances that are already running can absorb a spike, and "
        "we pay for them all the time.",
        goal=lambda board: board.loads == SPIKE and not board.fleet.lost,
        near_misses=[
            (
                lambda board: board.loads != SPIKE,
                "The customers choose the load. Undo, and tune the autoscaler.",
            ),
            (
                lambda board: board.interval < 15,
                "Deciding sooner does not make an instance start faster.",
            ),
        ],
        solution=[Step("Lower the target to 25%.", ask("target", 25))],
        setup=[("load", [2, 8])],
    ),
)

LAB = BoardLab(
    "operations/autoscaling",
    LoadBoard,
    title="Raise the load.",
    caption="The load triples for seven minutes, and the fleet follows it late.",
    instructions="Drag the load or a slider. Each change runs all 15 minutes again.",
    opening=[("load", [1, 6])],
    challenges=CHALLENGES,
    asks={
        "load": {"phase": IntegerField(1, 3), "load": Number(0, 10, 1)},
        "target": {"percent": IntegerField(10, 90)},
        "interval": {"seconds": IntegerField(5, 120)},
    },
    parameters={
        "design": Choice({CORRECT: minimal.Autoscaler, "ratio formula": RatioOnly}),
        "window": IntegerField(0, 600, 60, "s", help="The stabilization window."),
    },
)
