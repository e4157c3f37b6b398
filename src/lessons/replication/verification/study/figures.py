"""The chapter's figures, which are drawn from runs of the minimal module."""

from collections.abc import Hashable, Sequence

from lessons.minimal.verification import (
    Checker,
    Operation,
    ServerModel,
    State,
    explore,
    is_linearizable,
    shrink,
)
from lessons.replication.verification.study.histories import History, describe
from lessons.sim import observer
from lessons.viz.draw import (
    Animation,
    Arrow,
    Box,
    Chip,
    Column,
    Content,
    Figure,
    Grid,
    Row,
    Span,
    Text,
    Timeline,
)


def architecture() -> Figure:
    """Draw the parts of a test."""
    boxes = [
        [Box("Generator", "requests\nand faults"), Box("System", "or a model\nof it")],
        [Box("Shrinker", "removes\nsteps"), Box("Checker", "knows the\nspecification")],
    ]
    return Figure(
        [
            Grid(boxes, gap=110, row_gap=80),
            Arrow("Generator", "System", "steps", step=1),
            Arrow("System", "Checker", "history", step=2),
            Arrow("Checker", "Shrinker", "failure", step=3, tone="failed"),
            Arrow("Shrinker", "System", "fewer steps", step=4),
        ],
        alt="A generator drives the system, whose history goes to a checker. After a "
        "failure, a shrinker runs the system again with fewer steps.",
        caption="The parts of a test. The numbers match the list below.",
    )


@observer
class WatchedChecker(Checker):
    """Records a sentence and a partial order whenever the search takes a step."""

    def __init__(self, history: History) -> None:
        super().__init__()
        self.history = history
        self.order: list[Operation] = []
        self.frames: list[tuple[str, Content]] = []

    def search(self, remaining: History, value: Hashable) -> list[Operation] | None:
        before = self.order
        placed = [op for op in self.history if op not in (*remaining, *before)]
        self.order = before + placed
        sentence = "Nothing is placed yet, and the register holds 0."
        if placed:
            sentence = f"Place {describe(placed[0])}. The register holds {value}."
        self.frames.append((sentence, self.timeline()))
        found = super().search(remaining, value)
        self.order = before
        if found is None and placed:
            sentence = (
                f"No other candidate is left, so take back {describe(placed[0])}."
            )
            self.frames.append((sentence, self.timeline()))
        return found

    def fits(self, op: Operation, result: Hashable) -> bool:
        fits = super().fits(op, result)
        if not fits:
            sentence = (
                f"The {op.name} returned {op.result}, but here it would get {result}."
            )
            self.frames.append((sentence, self.timeline(refused=op)))
        return fits

    def timeline(self, refused: Operation | None = None) -> Timeline:
        """Draw the history, and number the operations that have been placed."""
        lanes: dict[str, list[Span]] = {}
        for op in self.history:
            text = describe(op)
            tone = "failed" if op is refused else None
            if op in self.order:
                text = f"({self.order.index(op) + 1}) {text}"
                tone = "new"
            span = Span(op.called, op.returned, text, tone=tone)
            lanes.setdefault(op.client.title(), []).append(span)
        return Timeline(lanes)


def search(history: History) -> Figure:
    """Animate the checker's search of a history without pending operations."""
    checker = WatchedChecker(history)
    checker.check(history)
    return Animation(
        checker.frames,
        alt="The checker places operations one by one, and takes them back when a "
        "read does not fit.",
        caption="A search that has to backtrack. The numbers give the order so far.",
    )


def shrinking(steps: Sequence[int], needed: set[int]) -> Figure:
    """Draw each attempt to shrink a run that fails if it has the needed steps."""
    rows: list[list[Content]] = []

    def fails(candidate: list[int]) -> bool:
        failed = needed <= set(candidate)
        tone = "failed" if failed else "muted"
        chips = [
            Chip(n, tone=tone, cue=False) if n in candidate else None for n in steps
        ]
        rows.append([*chips, Text("fails" if failed else "passes", tone=tone)])
        return failed

    fails(list(steps))
    result = shrink(steps, fails)
    return Figure(
        Grid(rows, gap=4, row_gap=3),
        alt=f"In {len(rows) - 1} attempts, {len(steps)} steps shrink to {result}.",
        caption="Each row is one run. The shrinker keeps the last that failed.",
    )


def state_graph(model: ServerModel) -> Figure:
    """Draw the path to a violation, with the other successors of each state on it."""
    path = explore(State(), model.steps, is_linearizable).counterexample or ()

    def chip(step: str, state: State, key: str, on_path: bool) -> Chip:
        if step in ("read", "write"):
            step = describe(state.history[-1])
        tone = "new" if on_path else "muted"
        if not is_linearizable(state):
            tone = "failed"
        text = f"{step}\nmemory {state.memory}\ndisk {state.disk}"
        return Chip(text, key=key, tone=tone)

    state = State()
    parent = "start"
    rows = [Row(chip(parent, state, parent, True))]
    arrows = []
    for depth, taken in enumerate(path, start=1):
        successors = model.steps(state)
        row = []
        for step, successor in successors.items():
            if successor != state:
                key = f"{step} at depth {depth}"
                row.append(chip(step, successor, key, step == taken))
                tone = "new" if step == taken else "muted"
                arrows.append(
                    Arrow(parent, key, tone=tone, dashed=step != taken, bend=0)
                )
        rows.append(Row(row, gap=20, overflow="keep"))
        state = successors[taken]
        parent = f"{taken} at depth {depth}"
    return Figure(
        [Column(rows, gap=40), arrows],
        alt=f"A graph of states, with the path {', '.join(path)} to a violation.",
        caption="The path to the violation, one level of the search per row. The "
        "search also follows the dashed branches. Steps without effect are omitted.",
    )
