"""Pictures of the users' shares, the workers' resources and past attempts."""

from __future__ import annotations

from typing import Any

from lessons.dataflow.compute.resources import fits
from lessons.dataflow.compute.study.view import on_message
from lessons.dataflow.compute.tasks import TaskAttempt
from lessons.minimal import scheduler as minimal
from lessons.node.plain_data import counted
from lessons.operations.scheduler import JobScheduler, dominant_share
from lessons.operations.scheduler.client import SchedulerAnswer, SchedulerRequest
from lessons.operations.scheduler.drf import added
from lessons.operations.scheduler.study.checks.invariants import runs_of
from lessons.operations.scheduler.study.checks.observation import Board, board_of
from lessons.sim import observer
from lessons.trace import Changed, Fired
from lessons.viz import Style
from lessons.viz.draw import (
    At,
    Box,
    Canvas,
    Chip,
    Column,
    Content,
    Line,
    Moment,
    Row,
    Scene,
    Text,
)

TONES = {"alice": 0, "bob": 1}


@observer
class WatchedBook:
    """A mixin that watches counts, so that invariants run whenever they change."""

    watched: tuple[str, ...] = ("tasks",)

    @property
    def tasks(self: Any) -> str:
        """How many tasks run, and how many runs and attempts there were."""
        counts = len(self.tracker.running), len(runs_of(self)), self.tracker.begun
        return "{} running, {} runs, {} attempts".format(*counts) + (
            "" if self.active else ", standby"
        )


@observer
class WatchedPool(WatchedBook):
    """A mixin that also watches the allocation of resources."""

    watched = ("tasks", "board")

    @property
    def board(self) -> Board:
        """The workers and tasks."""
        return board_of(self)


@observer
class WatchedBars(WatchedBook):
    """A mixin that also watches the start and end of each attempt."""

    watched = ("tasks", "bars")
    past: tuple[tuple[Any, ...], ...] = ()
    latest = 0.0

    def ended(self: Any, attempt: TaskAttempt, text: str) -> None:
        self.latest = self.monotonic
        self.past += (bar(attempt, self.latest),)
        JobScheduler.ended(self, attempt, text)

    @property
    def bars(self: Any) -> list[tuple[Any, ...]]:
        """Each attempt. A running one extends to the latest report."""
        running = self.tracker.running.values()
        latest = max([self.latest, *(each.heard for each in running)])
        return sorted(
            [
                *self.past,
                *(bar(each, max(latest, each.began + 0.2)) for each in running),
            ]
        )


def bar(attempt: TaskAttempt, end: float) -> tuple[Any, ...]:
    """An attempt as a bar in its owner's colour."""
    name, tone = attempt.spec.id.rpartition("/")[2], TONES[attempt.spec.owner]
    return (
        attempt.worker,
        round(attempt.began, 1),
        round(end, 1),
        name,
        tone,
        attempt.end not in ("", "succeeded"),
    )


def words(message: Any) -> str:
    """Return a short label for a message."""
    match message:
        case minimal.Heartbeat():
            return "heartbeat"
        case minimal.Assignments():
            return "assignments"
        case minimal.Task():
            return "a task"
        case SchedulerRequest(verb):
            return verb.replace("run_now", "run now")
        case SchedulerAnswer():
            return "done"
    text = on_message(message)
    if len(text) < 30:
        return text
    return "heartbeat" if text.startswith("heartbeat") else "assignments"


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"board": Board(running=running)}):
            return f"has {counted(len(running), 'task')} running"
        case Changed(after={"running": tuple(attempts)}):
            return f"is executing {counted(len(attempts), 'task')}"
        case Changed(after={"tasks": _}):
            return "updates its list of tasks"
        case Changed():
            return "updates its state"
        case Fired():
            return "handles a timer"
    return ""


def rectangle(left: float, right: float, tone: Any) -> list[Content]:
    """Draw one block of a bar."""
    corners = [(left, 0), (right, 0), (right, 16), (left, 16)]
    return [
        Line(corners, tone=tone, filled=True),
        Line([*corners, (left, 0)], tone=tone),
    ]


def unfinished(moment: Moment, board: Board, user: str) -> Content:
    """Mark a user's pending tasks, once it is clear that they will never run."""
    needs = [dict(task.needs) for task in board.pending if task.owner == user]
    if not needs or not moment.violates("AllTasksFinish"):
        return None
    capacities = [dict(capacity) for _, capacity in board.workers]
    runnable = sum(any(fits(need, has) for has in capacities) for need in needs)
    if runnable:
        return Chip(f"{runnable} runnable, but never started", tone="failed")
    return Chip("too large for any worker", tone="pending")


def replaced_results(moment: Moment) -> Content:
    """Draw each task whose accepted result has been replaced by another."""
    if not moment.violates("OneResultPerTask"):
        return None
    first: dict[str, int] = {}
    for event in moment.events:
        if isinstance(event, Changed):
            first = dict(event.after.get("accepted", ())) | first
    boxes = []
    for task, attempt in moment["master"].fields.get("accepted", ()):
        if attempt != first[task]:
            old = Chip(f"attempt {first[task]}", struck=True)
            new = Chip(f"replaced by attempt {attempt}", tone="failed")
            boxes.append(Box(f"Result of task {task}", Row([old, new])))
    return boxes


def user_box(moment: Moment, board: Board, user: str) -> Box:
    """Draw a user's running tasks against the number that half a cluster could run."""
    total = added(dict(capacity) for _, capacity in board.workers)
    running = [task for task in board.running if task.owner == user]
    pending = [task for task in board.pending if task.owner == user]
    size = dominant_share(dict(pending[0].needs), total) if pending else 0
    alone = int(0.5 / size + 1e-9) if size else 0
    unit = 240 / max(18, len(running), alone)
    shapes: list[Content] = [
        rectangle(unit * n, unit * (n + 1), TONES[user]) for n in range(len(running))
    ]
    failed = f"{user.title()} holds" in str(moment.violation or "")
    if failed:
        for missing in range(len(running), alone):
            shapes.append(rectangle(unit * missing, unit * (missing + 1), "failed"))
            shapes.append(
                Line([(unit * missing, 16), (unit * (missing + 1), 0)], tone="failed")
            )
    if alone and len({task.owner for task in board.pending}) == board.batches == 2:
        tone = "failed" if failed else None
        label = Text(f"alone on half the cluster: {alone}", tone=tone)
        shapes.append(Line([(unit * alone, 0), (unit * alone, 22)], tone=tone))
        shapes.append(At(max(95, min(140, unit * alone)), 30, label))
    return Box(
        f"{user.title()}: {len(running)} running, {len(pending)} pending",
        [
            Canvas(shapes, width=244, height=18),
            unfinished(moment, board, user),
        ],
        node=user,
        tone="failed" if failed else None,
    )


def worker_box(board: Board, worker: str) -> Box:
    """Draw a bar for each resource of a worker, with a block for each task."""
    capacity = dict(dict(board.workers).get(worker, ()))
    tasks = [task for task in board.running if task.worker == worker]
    tasks.sort(key=lambda task: task.owner)
    bars: list[Content] = []
    for name, amount in capacity.items():
        outline = [(0, 0), (244, 0), (244, 16), (0, 16), (0, 0)]
        shapes: list[Content] = [Line(outline, tone="muted")]
        held = dict.fromkeys(TONES, 0.0)
        used = 0.0
        for task in tasks:
            need = dict(task.needs).get(name, 0)
            left, right = 244 * used / amount, 244 * (used + need) / amount
            shapes.append(rectangle(left, right, TONES[task.owner]))
            held[task.owner] += need
            used += need
        parts = ", ".join(f"{user.title()} {held[user]:g}" for user in held)
        unit = "GB" if name == "memory" else name
        label = Text(f"{unit}: {parts}, free {amount - used:g}")
        bars.append(Column([label, Canvas(shapes)], gap=3))
    return Box(
        f"Worker {worker}", Row(bars, gap=8) if bars else "not registered", node=worker
    )


def draw_cluster(moment: Moment) -> Content:
    """Draw the users above the workers."""
    board = moment["master"].fields.get("board") or Board((), (), (), 0)
    workers = [name for name in moment.nodes if name.startswith("w")]
    users = Row([user_box(moment, board, user) for user in TONES], gap=8)
    boxes = [worker_box(board, worker) for worker in workers]
    return Column([users, boxes, replaced_results(moment)], gap=8)


STYLE = Style(label=words, narrate=narrate)
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_cluster, messages=False)]}
