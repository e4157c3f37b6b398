"""Zone maps, across which the reader drags the range of a query."""

from __future__ import annotations

from math import isfinite
from typing import Literal, cast, get_args

from lessons.lab import (
    CORRECT,
    Axis,
    Board,
    BoardLab,
    Button,
    Challenge,
    Choice,
    InvariantStatus,
    Menu,
    Picture,
    Slider,
    Stage,
    Step,
    ask,
    handle,
    put_card,
    refuse_unless,
)
from lessons.minimal.analytics_engine import (
    Batch,
    Between,
    Coordinator,
    Output,
    Query,
    decode,
    may_match,
    row_groups,
    select,
)
from lessons.storage.analytics_engine.study.minimal_scenarios import (
    AcceptsDuplicates,
    MatchesSingleNode,
    cluster,
)
from lessons.trace import Sent
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

WorkerName = Literal["w1", "w2", "w3"]
Health = Literal["healthy", "slow", "crashed"]
Order = Literal["month", "dest"]
WORKERS = get_args(WorkerName)
TONES = {"healthy": "", "slow": "pending", "crashed": "failed"}
DESTINATIONS = ("ATL", "BOS", "DEN", "LAX", "MIA", "ORD")
FLIGHTS = [{"month": n // 2 + 1, "dest": DESTINATIONS[n % 6]} for n in range(24)]
GROUP_SIZE = 4
NAIVE = "accepts duplicates"


class ScanBoard(Board):
    """Counts the flights in a range of months again after each change."""

    explains_state = True

    def __init__(self, seed: int = 1, *, design: type = Coordinator) -> None:
        self.design = design
        self.low = 2
        self.high = 7
        self.health = dict.fromkeys(WORKERS, "healthy")
        self.ask_sort("month")

    def _run(self) -> None:
        self.where = Between("month", self.low, self.high)
        query = Query("dest", "count", "month", (self.where,))
        sim = cluster(
            self.table, query, size=GROUP_SIZE, design=self.design, checked=False
        )
        for name, health in self.health.items():
            if health == "crashed":
                sim.at(0.001).crash(name)
            elif health == "slow":
                sim.at(0.001).pause(name)
                sim.at(0.15).resume(name)
        self.outputs: dict[str, list[int]] = {name: [] for name in WORKERS}
        for sent in sim.run(1.0).only(Sent):
            if isinstance(sent.message, Output) and sent.message.stage == 1:
                self.outputs[sent.node].append(sent.message.index)
        coordinator = sim.state["coordinator"]
        self.expected = sum(coordinator.expected.values())
        result = coordinator.result
        self.count = None if result is None else sum(result.values())
        self.is_wrong = self.count not in (None, self.expected)
        self.read = sum(may_match(group, self.where) for group in self.groups)
        overlap = f"Months {self.low} to {self.high} overlap"
        if self.low == self.high:
            overlap = f"Month {self.low} overlaps"
        self.caption = (
            f"{overlap} {self.read} of the 6 zone maps, so the scan decodes "
            f"{self.read * GROUP_SIZE} rows to find {self.expected}."
        )
        if self.count is None:
            self.caption = "No worker is left, so the query never finishes."
        elif self.is_wrong:
            self.caption = (
                "The coordinator merges both outputs of a repeated task, so it reports "
                f"{self.count} flights instead of {self.expected}."
            )

    def ask_sort(self, column: Order = "dest") -> None:
        """Store the table in the order of a column."""
        self.order = column
        rows = sorted(FLIGHTS, key=lambda flight: cast(str, flight[column]))
        self.table: Batch = {name: [row[name] for row in rows] for name in rows[0]}
        self.groups = row_groups(self.table, GROUP_SIZE)
        self._run()

    def ask_after(self, month: float = 6) -> None:
        """Start the range at the end of this month."""
        refuse_unless(isfinite(month), "month", month, "a finite number")
        self.low = min(max(round(month) + 1, 1), 12)
        self.high = max(self.low, self.high)
        self._run()

    def ask_until(self, month: float = 7) -> None:
        """End the range with this month."""
        refuse_unless(isfinite(month), "month", month, "a finite number")
        self.high = min(max(round(month), 1), 12)
        self.low = min(self.low, self.high)
        self._run()

    def ask_worker(self, worker: WorkerName = "w1", health: Health = "slow") -> None:
        """Choose how a worker behaves. A slow one replies after the first timeout."""
        self.health[worker] = health
        self._run()
        outputs = sum(map(len, self.outputs.values()))
        if self.count == self.expected:
            self.caption = (
                "Tasks that time out go to the next worker. The 3 scan tasks produce "
                f"{outputs} outputs, and the coordinator counts each flight once."
            )

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        axis = Rect(54, 44, stage.width - 126, 262)
        months = Axis(sketch, "x", (axis.x, axis.right), (0, 12))
        left = months(self.low - 1)
        band = Rect(left, axis.y, months(self.high) - left, axis.height)
        sketch.rect("range", band, "chip new dashed", 0)
        sketch.layer = 1
        sketch.text("axis", 4, 56, "month", "bold start")
        for month in range(1, 13):
            sketch.text(f"month {month}", months(month - 0.5), 56, str(month), size=12)
        for number in range(len(self.groups)):
            self._draw_group(sketch, axis, number)
        first = handle(f"from {self.low}")
        months.put(self.low - 1, 28, first, "First month", ask("after"))
        last = handle(f"to {self.high}")
        months.put(self.high, 320, last, "Last month", ask("until"))
        self._draw_workers(sketch)
        tone = "ok" if self.count == self.expected else "failed"
        answer = "No answer" if self.count is None else f"{self.count} flights"
        put_card(
            sketch,
            "Result",
            Rect.centred(stage.width / 2, 438, 240, 44),
            [answer, f"on one machine: {self.expected}"],
            tone,
        )
        return Picture(sketch, "The zone maps of six row groups.", self.caption, tone)

    def _draw_workers(self, sketch: Sketch) -> None:
        width = sketch.width / len(WORKERS)
        for column, (name, health) in enumerate(self.health.items()):
            choices = [
                Button(each.title(), ask("worker", name, each)) for each in TONES
            ]
            tasks = ", ".join(map(str, self.outputs[name]))
            rect = Rect.centred(width * (column + 0.5), 378, width - 8, 56)
            put_card(
                sketch,
                name,
                rect,
                [f"{name}: {health}", f"ran task {tasks}" if tasks else "ran nothing"],
                TONES[health],
                click=Menu(name, tuple(choices)),
            )

    def _draw_group(self, sketch: Sketch, axis: Rect, number: int) -> None:
        group = self.groups[number]
        chunk = group["month"]
        step = axis.width / 12
        y = 88 + 39 * number
        months = decode(chunk)
        matches = select({"month": months}, [self.where])
        is_read = may_match(group, self.where)
        text = f"{len(matches)} of 4 rows" if is_read else "skipped"
        bar = Rect(
            axis.x + step * (chunk.low - 1),
            y - 15,
            step * (chunk.high - chunk.low + 1),
            30,
        )
        sketch.layer = 1
        sketch.rect(
            f"zone {number}", bar, "chip ok" if is_read else "chip muted dashed"
        )
        sketch.text(f"task {number}", 4, y, f"task {number % len(WORKERS)}", "start")
        sketch.text(f"read {number}", axis.right + 5, y, text, "start", 12)
        sketch.phrases.append(f"months {chunk.low} to {chunk.high}: {text}")
        sketch.layer = 2
        for row, month in enumerate(months):
            x = axis.x + step * (month - 0.5)
            style = "solid new" if row in matches else "chip muted"
            sketch.circle(f"row {number} {row}", x, y - 6 + 12 * (row % 2), 5, style)

    def controls(self) -> list[Button | Slider]:
        return [
            Button(f"Sort by {name}", ask("sort", name), pressed=name == self.order)
            for name in get_args(Order)
        ]

    def invariants(self) -> list[InvariantStatus]:
        return [InvariantStatus.of(MatchesSingleNode, not self.is_wrong)]


def _repeats_an_empty_task(board: ScanBoard) -> bool:
    """Whether a task ran twice, but has no flight in the range."""
    ran = [task for tasks in board.outputs.values() for task in tasks]
    with_flights = {
        row // GROUP_SIZE % len(WORKERS) for row in select(board.table, [board.where])
    }
    return any(ran.count(task) > 1 for task in set(ran) - with_flights)


CHALLENGES = (
    Challenge(
        "Count the flights of two months by reading only one row group.",
        situation="Each bar is the zone map of a row group, and each dot is a flight.",
        hint="A row group is read if the range touches any part of its bar.",
        explanation="The other five zone maps lie outside the range, so their row "
        "groups are never decoded.",
        goal=lambda board: board.high - board.low == 1 and board.read == 1,
        solution=[
            Step("Drag the start to month 5.", ask("after", 4)),
            Step("Drag the end to month 6.", ask("until", 6)),
        ],
        near_misses=[
            (
                lambda board: board.high - board.low == 1,
                "These two months are in different row groups.",
            )
        ],
    ),
    Challenge(
        "Make a query for one month read the whole table.",
        situation="Every month has just two flights.",
        hint="A zone map knows only the minimum and the maximum.",
        explanation="Sorted by destination, every row group spans most of the year. "
        "Zone maps help only if the filter follows the order of the rows.",
        goal=lambda board: board.low == board.high and board.read == len(board.groups),
        solution=[
            Step("Drag the start to month 7.", ask("after", 6)),
            Step("Sort by destination.", ask("sort", "dest")),
        ],
    ),
    Challenge(
        "Make the engine count some flights twice.",
        situation="This coordinator accepts every output of the current stage.",
        hint="One task must run twice, while another keeps the stage open.",
        explanation="A slow worker's task was retried, and both outputs arrived while "
        "the stage was still waiting for another task.",
        goal=lambda board: board.is_wrong,
        solution=[
            Step("Make w1 slow.", ask("worker", "w1", "slow")),
            Step("Crash w3.", ask("worker", "w3", "crashed")),
        ],
        near_misses=[
            (
                _repeats_an_empty_task,
                "A task ran twice, but it has no flights to count. Widen the range.",
            ),
            (
                lambda board: list(board.health.values()).count("healthy") < 2,
                "Keep w2 healthy, so that it repeats a slow w1's task, and crash w3.",
            ),
            (
                lambda board: "slow" in board.health.values(),
                "The stage ended before the second output came. Crash the healthy "
                "worker that ran only one task.",
            ),
            (
                lambda board: "crashed" in board.health.values(),
                "A crashed worker sends no output, but a slow one sends it late.",
            ),
        ],
        parameters={"design": NAIVE},
        correct={"design": CORRECT},
        comparison="The task still runs twice, but only its first output counts.",
    ),
)

LAB = BoardLab(
    "storage/analytics_engine",
    ScanBoard,
    title="Drag a query across the table. How much must it read?",
    caption="The query reads the four row groups whose zone maps overlap its range.",
    instructions="Drag either end of the range of months. Click a worker to slow it "
    "down or crash it.",
    challenges=CHALLENGES,
    parameters={
        "design": Choice(
            {CORRECT: Coordinator, NAIVE: AcceptsDuplicates},
            help="The listing, or a naive design.",
        )
    },
)
