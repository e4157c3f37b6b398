"""Nodes that expose their state, and pictures of training runs."""

from __future__ import annotations

from math import fsum
from typing import Any

from lessons.dataflow.machine_learning import (
    ParameterServer,
    RingCoordinator,
    RingWorker,
)
from lessons.dataflow.machine_learning.parameter_server import (
    GradientPush,
    WeightsOffer,
)
from lessons.dataflow.machine_learning.ring_training import (
    RingChunk,
    RingConfiguration,
    RingHeartbeat,
)
from lessons.dataflow.machine_learning.study.checks.invariants import reference
from lessons.dataflow.machine_learning.study.checks.workload import SCALING
from lessons.dataflow.machine_learning.study.minimal_scenarios import (
    FEW,
    FULL_BATCH,
    MANY,
    MINI_BATCHES,
)
from lessons.minimal import machine_learning as minimal
from lessons.node import Node
from lessons.sim import observer
from lessons.trace import Changed
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
    Box,
    Chip,
    Column,
    Content,
    Grid,
    Moment,
    Plot,
    Row,
    Scene,
    Series,
    Text,
)


class Stepping(Node):
    """A mixin for nodes that hold weights."""

    state: Any

    @property
    def step(self) -> int:
        """The number of completed steps."""
        return int(self.state.step)

    @property
    def saved(self) -> str:
        """The fitted line, in the units of the original data."""
        return "{:.4f} + {:.4f} x".format(*SCALING.unscaled(self.state.weights))


@observer
class WatchedCoordinator(Stepping, RingCoordinator):
    """A coordinator that shows its checkpoint."""

    watched = ("step", "saved")


@observer
class WatchedServer(Stepping, ParameterServer):
    """A server that records its greatest staleness, and the line after each step."""

    watched = ("step", "saved", "oldest")
    oldest = 0
    path: tuple[tuple[float, ...], ...] = ()  # time, intercept, slope

    def take_step(self, pushes: list[GradientPush]) -> None:
        self.oldest = max(self.oldest, *(self.step - push.basis for push in pushes))
        super().take_step(pushes)
        self.path += ((self.now, *SCALING.unscaled(self.state.weights)),)


@observer
class WatchedMember(Stepping, RingWorker):
    """A ring worker that reports any chunk from another generation or step."""

    watched = ("activity", "step", "generation", "stale_chunk")
    stale_chunk = ""

    async def exchange(self, chunk: RingChunk) -> RingChunk:
        received = await super().exchange(chunk)
        if (received.generation, received.step) != (chunk.generation, chunk.step):
            self.stale_chunk = f"a chunk of generation {received.generation}"
        return received


def equation(weights: minimal.Vector) -> str:
    """Format weights as the equation of a line."""
    return "y = {:.2f} + {:.2f}x".format(*weights)


def single_machine(plan: Any) -> list[minimal.Vector]:
    """Return the weights after each step on one machine."""
    return [state.weights for state in reference(plan)]


def draw_fit(moment: Moment) -> Content:
    """Draw the data, the server's line and the line that one machine ends with."""
    server_weights = moment["server"].saved
    correct = single_machine(FULL_BATCH)[-1]
    tone = "failed" if moment.violation else "new"

    def ends(weights: minimal.Vector) -> list[tuple[float, float]]:
        return [(x, weights[0] + weights[1] * x) for x in (-1.5, 1.5)]

    series = [
        Series("two workers", ends(server_weights), tone=tone),
        Series("one machine", ends(correct), tone="ok"),
        Series("30 rows of w1", MANY, kind="points", tone="muted"),
        Series("6 rows of w2", FEW, kind="points", tone=2),
    ]
    plot = Plot(
        series,
        x_label="x",
        y_label="y",
        x_range=(-1.5, 1.5),
        y_range=(-1, 11),
        width=440,
        height=220,
    )
    result = [
        Text(f"after step {moment['server'].step}"),
        Chip(equation(server_weights), tone=tone),
    ]
    expected = [
        Text(f"after step {FULL_BATCH.steps}"),
        Chip(equation(correct), tone="ok"),
    ]
    return Row(
        [
            plot,
            Column([Box("Two workers", result), Box("One machine", expected)], gap=14),
        ],
        gap=24,
    )


def ring_worker(moment: Moment, rank: int) -> Box:
    """Draw a worker, and how many contributions each of its three chunks contains."""
    node = moment[f"w{rank + 1}"]
    counts = [1, 1, 1]
    for round in range(node.rounds):
        counts[(rank - round - 1) % 3] = min(round + 2, 3)
    chips = [
        Chip(
            f"{name}: {count} of 3",
            tone="ok" if count == 3 else "pending",
            cue=False,
        )
        for name, count in zip("ABC", counts, strict=True)
    ]
    expected = single_machine(MINI_BATCHES)[node.step]
    line: Content = Text(equation(node.saved))
    is_wrong = equation(expected) != equation(node.saved)
    if is_wrong:
        line = [
            Text(equation(node.saved), tone="failed"),
            Text("should be", tone="failed", bold=True),
            Text(equation(expected)),
        ]
    elif moment.violates("AllStepsTaken"):
        line = [line, Chip("waits for ever", tone="failed")]
    return Box(
        f"{node.name}: step {node.step}",
        [Column(chips, gap=3), line],
        node=node.name,
        tone="failed" if is_wrong else None,
    )


def loss(weights: minimal.Vector) -> float:
    """Return a line's mean loss on all rows."""
    intercept, slope = weights
    data = MINI_BATCHES.data
    return fsum((intercept + slope * x - y) ** 2 / 2 for x, y in data) / len(data)


def draw_ring(moment: Moment) -> Content:
    """Draw a ring of three, beside the loss of w1 and that of a single machine."""
    first, second, third = (ring_worker(moment, rank) for rank in range(3))
    ring = Column([first, Row([third, second], gap=60)], gap=44)
    links = [Arrow(f"w{n}", f"w{n % 3 + 1}", tone="muted") for n in (1, 2, 3)]
    expected = list(enumerate(map(loss, single_machine(MINI_BATCHES))))
    series = [
        Series("one machine", expected, tone="muted"),
        Series(
            "w1 now", [(moment["w1"].step, loss(moment["w1"].saved))], kind="points"
        ),
    ]
    plot = Plot(
        series,
        x_label="step",
        y_label="loss",
        x_range=(0, 12),
        y_range=(0, 12),
        width=230,
    )
    return [Row([ring, plot], gap=24), links]


def chunk_table(vectors: list[list[int]], rounds: int) -> Content:
    """Draw every worker's chunks after some rounds of a ring all-reduce."""
    n = len(vectors)
    totals = [sum(column) for column in zip(*vectors, strict=True)]
    held = [list(vector) for vector in vectors]
    for round in range(rounds):
        sent = [held[rank][(rank - round) % n] for rank in range(n)]
        for rank in range(n):
            index = (rank - round - 1) % n
            own = held[rank][index] if round < n - 1 else 0
            held[rank][index] = sent[rank - 1] + own
    rows: list[list[Content]] = [[None, *"ABC"[:n]]]
    for rank, values in enumerate(held):
        row: list[Content] = [f"w{rank + 1}"]
        for index, value in enumerate(values):
            changed = "new" if value != vectors[rank][index] else None
            tone = "ok" if value == totals[index] else changed
            row.append(Chip(str(value), tone=tone, cue=False, width=42))
        rows.append(row)
    return Grid(rows, gap=4)


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case WeightsOffer(step) | minimal.Compute(step):
            return f"weights for step {step + 1}"
        case GradientPush() | minimal.Gradient():
            return "gradient"
        case RingChunk(generation, _, round, values):
            kind = "resend" if values is None else "chunk"
            return f"{kind} {round + 1}, gen. {generation}"
        case minimal.Chunk(_, round):
            return f"round {round + 1}"
        case minimal.Ack():
            return "Ack"
        case RingConfiguration(generation):
            return f"generation {generation}"
        case RingHeartbeat():
            return "heartbeat"
    return ""


def narrate(event: object) -> str:
    """Describe an event of the minimal implementation."""
    match event:
        case Changed(after={"saved": weights}):
            return f"now has {equation(weights)}"
        case Changed(after={"activity": step}):
            return f"has computed its gradient for step {step}" if step else "is ready"
        case Changed(after={"rounds": rounds}):
            return f"has completed round {rounds}"
    return ""


def hide_background(message: object) -> str | None:
    """Hide acknowledgements and heartbeats."""
    return None if isinstance(message, minimal.Ack | RingHeartbeat) else "new"


STYLE = Style(label=label, narrate=narrate)
FIT_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_fit, messages=False)]}
RING_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_ring, messages=hide_background)],
}
