"""A lab in which the reader makes requests fail, and drags the sampling threshold."""

from lessons.lab import (
    Axis,
    Board,
    BoardLab,
    Button,
    Challenge,
    Choice,
    IntegerField,
    InvariantStatus,
    Number,
    On,
    Picture,
    Slider,
    Stage,
    Step,
    ask,
    handle,
    setting,
)
from lessons.operations.tracing.study.checks.workload import CHAIN
from lessons.operations.tracing.study.minimal_scenarios import (
    STRATEGIES,
    StoredTracesAreComplete,
    shop,
)
from lessons.operations.tracing.study.view import SpanBar
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

REQUESTS = range(1, 13)


class SamplingBoard(Board):
    """Twelve requests through the minimal shop, which every action runs again."""

    explains_state = True

    def __init__(self, seed: int | str = 1, *, sampling: str = "head") -> None:
        self.seed = seed
        self.sampling = sampling
        self.uses_ids = sampling != "independent"
        self.threshold = 70
        self.failing: list[int] = []
        self._run()

    def ask_fail(self, request: int) -> None:
        """Make a request fail in the database, or succeed again."""
        if request in self.failing:
            self.failing.remove(request)
        else:
            self.failing.append(request)
        self._run()

    def ask_threshold(self, threshold: float) -> None:
        """Set the sampling threshold, to the nearest multiple of five."""
        self.threshold = 5 * round(threshold / 5)
        self._run()

    def _run(self) -> None:
        orders = (
            f"{number / 1000} alice order {int(number in self.failing)}"
            for number in REQUESTS
        )
        sim = shop("; ".join(orders), self.seed, self.sampling, 100 - self.threshold)
        sim.set_invariants(())
        sim.run(3.5)
        self.sent = sum(sim.state[name].sent for name in CHAIN)
        self.spans: dict[tuple[int, str], SpanBar] = {
            (bar.request, name): bar for name in CHAIN for bar in sim.state[name].bars
        }
        self.stored: dict[int, set[str]] = {}
        for bar in sim.state["collector"].bars:
            self.stored.setdefault(bar.request, set()).add(bar.service)

    def digits(self, request: int) -> int:
        """Return the last two digits of a request's trace ID."""
        return int(self.spans[request, CHAIN[0]].trace) % 100

    def blamed(self, request: int) -> str:
        """Return the deepest service in a stored trace, or "" if there is none."""
        return max(self.stored.get(request, ()), key=CHAIN.index, default="")

    def invariants(self) -> list[InvariantStatus]:
        complete = all(len(each) == len(CHAIN) for each in self.stored.values())
        return [InvariantStatus.of(StoredTracesAreComplete, complete)]

    def controls(self) -> list[Button | Slider]:
        return [
            Button(
                name.title(), setting("sampling", name), pressed=name == self.sampling
            )
            for name in ("head", "tail", "independent")
        ]

    def _summary(self) -> str:
        kept = f"IDs from {self.threshold} up" if self.threshold < 100 else "nothing"
        rule = {
            "head": f"The entry service keeps {kept}, before it knows the outcome.",
            "tail": f"The collector sees every span. Besides errors, it keeps {kept}.",
            "independent": f"Each service keeps {100 - self.threshold}% of its spans, "
            f"ignoring the ID.",
        }[self.sampling]
        found = sum(self.blamed(request) == "db" for request in self.failing)
        if self.violates():
            rule += " Traces have gaps."
        return f"{rule} Failures traced to db: {found} of {len(self.failing)}."

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        self._draw_threshold(sketch)
        columns = 3 if stage.width < 600 else 4
        width = stage.width / columns
        height = (stage.height - 116) * columns / len(REQUESTS)
        for request in REQUESTS:
            row, column = divmod(request - 1, columns)
            waterfall = self._waterfall(request, width - 6, height - 6)
            outcome = "succeed" if request in self.failing else "fail"
            shape = On(
                waterfall,
                f"Make request {request} {outcome}",
                key=f"request {request}",
                click=ask("fail", request),
            )
            sketch.put(width * (column + 0.5), 92 + height * (row + 0.5), shape)
        stored = sum(map(len, self.stored.values()))
        totals = f"Spans: {self.sent} sent, {stored} stored (solid bars)"
        sketch.text("totals", stage.width / 2, stage.height - 11, totals, "bold")
        tone = "failed" if self.violates() else "new"
        for request in REQUESTS:
            count = len(self.stored.get(request, ()))
            sketch.phrases.append(f"Request {request}: {count} of 4 spans stored")
        sketch.phrases.append(totals)
        return Picture(sketch, f"Twelve waterfalls. {totals}.", self._summary(), tone)

    def _draw_threshold(self, sketch: Sketch) -> None:
        band = Rect(34, 26, sketch.width - 68, 24)
        ids = Axis(sketch, "x", (band.x, band.right), (0, 100), step=5)
        x = ids(self.threshold)
        title = "Trace IDs, by their last two digits"
        if not self.uses_ids:
            title = "Each span draws its own random number"
        sketch.text("title", band.cx, 12, title, "bold")
        sketch.rect("axis", band, "frame", 0)
        sketch.rect("sample", Rect(x, band.y, band.right - x, 24), "chip new", 0)
        sketch.text("low", 18, band.cy, "00", "muted")
        sketch.text("high", band.right + 16, band.cy, "99", "muted")
        sketch.layer = 1
        for request in REQUESTS if self.uses_ids else ():
            place = ids(self.digits(request) + 0.5)
            sketch.circle(
                f"id {request}",
                place,
                band.cy,
                5,
                self._style(request, request in self.stored),
            )
        shape = handle(str(self.threshold))
        ids.put(self.threshold, 65, shape, "Threshold", ask("threshold"))

    def _style(self, request: int, is_stored: bool) -> str:
        tone = "pending" if request in self.failing else "new"
        return f"solid {tone}" if is_stored else f"chip {tone} dashed"

    def _verdict(self, request: int) -> tuple[str, str]:
        """Return what an engineer learns from a stored trace, and the text's style."""
        if request not in self.failing:
            return f"{len(self.stored.get(request, ()))} of 4 stored", ""
        if request not in self.stored:
            return "error unseen", ""
        if self.blamed(request) == "db":
            return "error in db", ""
        return f"✕ {self.blamed(request)} blamed", "bold failed"

    def _waterfall(self, request: int, width: float, height: float) -> Sketch:
        sketch = Sketch(width, height)
        stored = self.stored.get(request, set())
        tone = "failed" if 0 < len(stored) < len(CHAIN) else ""
        sketch.rect("card", Rect(0, 0, width, height), f"chip {tone}")
        sketch.layer = 1
        title = f"#{request}"
        if self.uses_ids:
            title += f", ID {self.digits(request):02}"
        verdict, style = self._verdict(request)
        sketch.text("title", width / 2, 12, title, "bold")
        sketch.text("verdict", width / 2, height - 11, verdict, style)
        sketch.phrases.append(f"{title}: {verdict}")
        root = self.spans[request, CHAIN[0]]
        left = 56 if width > 165 else 8
        scale = (width - left - 8) / ((root.end or 0) - root.start)
        pitch = (height - 46) / len(CHAIN)
        for row, name in enumerate(CHAIN):
            span = self.spans[request, name]
            length = scale * ((span.end or 0) - span.start)
            bar = Rect(
                left + scale * (span.start - root.start),
                24 + pitch * row,
                length,
                pitch - 3,
            )
            sketch.rect(name, bar, self._style(request, name in stored), 2)
            if width > 165:
                sketch.text(f"{name} label", 6, bar.cy, name, "muted start")
        return sketch


FAILURES = [("fail", [request]) for request in (2, 7, 9)]
CHALLENGES = (
    Challenge(
        "Cause a failure that leaves no trace.",
        situation="The shop uses head sampling, and all twelve requests succeed.",
        hint="Compare each trace ID with the threshold.",
        explanation="Head sampling decides before the request runs, so it drops a "
        "failure as readily as a success.",
        goal=lambda board: board.uses_ids and set(board.failing) - set(board.stored),
        near_misses=[
            (lambda board: not board.uses_ids, "Go back to head sampling."),
            (
                lambda board: board.failing and board.sampling == "tail",
                "Tail sampling keeps every failure. Go back to head sampling.",
            ),
            (
                lambda board: board.failing and board.sampling == "head",
                "That trace was kept. Try an ID below the threshold.",
            ),
        ],
        solution=[
            Step(
                "Click the request with the lowest ID.",
                lambda board: ask("fail", min(REQUESTS, key=board.digits)),
            )
        ],
        setup=[],
    ),
    Challenge(
        "Store the three failures, and nothing else.",
        situation="Requests 2, 7 and 9 fail in the database.",
        hint="Who can decide after a request has ended?",
        explanation="Tail sampling keeps every error, but all 48 spans cross the "
        "network so that 12 can be stored.",
        goal=lambda board: set(board.stored) == set(board.failing) == {2, 7, 9},
        near_misses=[
            (
                lambda board: board.sampling == "head" and board.threshold != 70,
                "An ID says nothing about failure. Try another strategy.",
            )
        ],
        solution=[
            Step("Choose tail sampling.", setting("sampling", "tail")),
            Step("Drag the threshold to 100.", ask("threshold", 100)),
        ],
    ),
    Challenge(
        "Get the wrong service blamed for a failure.",
        situation="Each service samples independently. "
        "Requests 2, 7 and 9 fail in the database.",
        hint="An engineer blames the deepest failed span that was stored.",
        explanation="The database dropped its span while a caller kept its own, so "
        "the trace seems to end at the caller.",
        goal=lambda board: any(
            board.blamed(each) not in ("", "db") for each in board.failing
        ),
        solution=[Step("Drag the threshold to 60.", ask("threshold", 60))],
        setup=[*FAILURES, ("threshold", [0])],
        parameters={"sampling": "independent"},
        correct={"sampling": "head"},
        comparison="With one decision per trace, it is stored whole or not at all.",
    ),
)

LAB = BoardLab(
    "operations/tracing",
    SamplingBoard,
    title="Choose which traces to store.",
    caption="Three of twelve requests fail. Only the solid spans are stored.",
    instructions="Drag the threshold. Click a request to make it fail or succeed.",
    opening=FAILURES,
    challenges=CHALLENGES,
    asks={
        "fail": {"request": IntegerField(1, 12)},
        "threshold": {"threshold": Number(0, 100, 5)},
    },
    alternatives=("head", "tail"),
    parameters={"sampling": Choice(STRATEGIES, help="Where the decision is made.")},
)
