"""Pictures of runs: a lane for each worker, and a bar for each attempt."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from math import ceil
from typing import Any

from lessons.dataflow.compute import JobTracker, TaskGraph, list_schedule
from lessons.dataflow.compute.messages import (
    CancelTask,
    FetchPartition,
    GetTaskStatus,
    PartitionChunk,
    SubmitTasks,
    TasksAccepted,
    TaskStatus,
    WorkerAssignments,
    WorkerHeartbeat,
)
from lessons.dataflow.compute.tasks import TaskAttempt
from lessons.minimal.compute import Assignment, Fetch, Heartbeat, Partition
from lessons.node import ErrorReply
from lessons.trace import Changed, Fired
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
    Box,
    Chip,
    Column,
    Content,
    Figure,
    Moment,
    Responsive,
    Row,
    Scene,
    Span,
    Text,
    Timeline,
)
from lessons.viz.draw.metrics import text_width
from lessons.viz.draw.tones import Tone

MAP, REDUCE, BACKUP = 5, 1, 4  # Tones.
#: Worker, start, end, label, tone, and whether the attempt was abandoned.
AttemptBar = tuple[str, float, float, str, int, bool]
Lanes = dict[str, list[Span]]


class Tallied:
    """A mixin that watches a master's task counts, so changes trigger invariants."""

    watched: tuple[str, ...] = ("tasks",)
    tracker: JobTracker

    @property
    def tasks(self) -> str:
        """How many tasks are in each state, and how many attempts there were."""
        states = Counter(task.state for task in self.tracker.tasks.values())
        return ", ".join(
            [
                *(f"{states[state]} {state}" for state in sorted(states)),
                f"{self.tracker.begun} attempts",
            ]
        )


class Charted(Tallied):
    """A mixin that also watches a master's attempts, as bars."""

    watched = ("tasks", "bars")
    since: float

    @property
    def bars(self) -> tuple[AttemptBar, ...]:
        """All attempts. Those that are still running extend to the latest report."""
        attempts = sorted(attempts_of(self), key=lambda each: each.worker)
        latest = max((each.heard for each in attempts), default=0.0)
        return tuple(
            bar(each, self.since, each.heard if each.end else latest)
            for each in attempts
        )


def attempts_of(master: Any) -> list[TaskAttempt]:
    """All attempts that a master has begun."""
    return [
        attempt for task in master.tracker.tasks.values() for attempt in task.attempts
    ]


def bar(attempt: TaskAttempt, zero: float, end: float) -> AttemptBar:
    """Return an attempt's bar. A speculative attempt has a + after its name."""
    tone = REDUCE if attempt.spec.reads else MAP
    if attempt.speculative:
        tone = BACKUP
    times = round(attempt.began - zero, 1), round(end - zero, 1)
    return (
        attempt.worker,
        *times,
        attempt.spec.id + "+" * attempt.speculative,
        tone,
        attempt.end not in ("", "done"),
    )


def on_message(message: Any) -> str:
    """Return the label of one of the full package's messages."""
    match message:
        case WorkerHeartbeat(reports=reports):
            states = ", ".join(report.state for report in reports)
            return f"heartbeat: {states or 'idle'}"
        case WorkerAssignments(attempts=assignments):
            orders = [
                f"{'commit' if each.may_commit else 'run'} {each.spec.id}"
                for each in assignments
            ]
            return ", ".join(orders) or "no task"
        case SubmitTasks():
            return "submit"
        case CancelTask():
            return "cancel"
        case GetTaskStatus(id):
            return f"is {id} done?"
        case TasksAccepted():
            return "accepted"
        case TaskStatus(state):
            return state
        case FetchPartition(part=part):
            return f"fetch partition {part}"
        case PartitionChunk():
            return "partition"
        case ErrorReply():
            return "error"
    return ""


def label(message: object) -> str:
    """Return the label of a message of either implementation."""
    match message:
        case Heartbeat(attempt=attempt, finished=finished):
            return f"attempt {attempt} has ended" if finished else "heartbeat"
        case Assignment(task=task):
            return f"run {task}"
        case Fetch(task=task, partition=partition):
            return f"fetch partition {partition} of {task}"
        case Partition(pairs=pairs):
            return "not found" if pairs is None else "partition"
    return on_message(message)


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"accepted": [*_, task]}):
            return f"accepts the result of {task}"
        case Changed(after={"stored": stored}) if stored:
            return f"stores the output of {', '.join(stored)}"
        case Changed():
            return "updates its state"
        case Fired():
            return "handles a timer"
    return ""


def gantt(
    bars: Iterable[AttemptBar], until: float, extra: Lanes | None = None
) -> Content:
    """Draw a lane for each worker, with a bar for each attempt and ``extra`` spans."""
    bars = sorted(bars)

    def timeline(width: int) -> Timeline:
        lanes: Lanes = {}
        for worker, start, end, name, tone, abandoned in bars:
            spans = lanes.setdefault(worker, [])
            if end <= start:
                continue
            room = (end - start) / until * (width - 40)
            text = f"{name} ✗" if abandoned else name
            if room < text_width(text) + 6:
                text = "✗" if abandoned and room > 20 else ""
            colour = "failed" if abandoned else tone
            spans.append(Span(start, end, text, tone=colour, cue=False))
        for lane, spans in (extra or {}).items():
            lanes.setdefault(lane, []).extend(spans)
        return Timeline(
            lanes, axis="time (s)", numbers=True, extent=(0, until), width=width
        )

    return Responsive(timeline(670), timeline(320))


def end_of(bars: Iterable[AttemptBar]) -> float:
    """Return the time at which the last attempt ends."""
    return max((end for _, _, end, _, _, _ in bars), default=0.0)


def map_bars(bars: Iterable[AttemptBar]) -> list[AttemptBar]:
    """Return the attempts of map tasks."""
    return [each for each in bars if each[3].startswith("m")]


def draw_opening(moment: Moment) -> Content:
    """Draw the map phase, with the idle time and the slow worker marked."""
    bars = map_bars(moment["master"].bars)
    now = end_of(bars)
    extra: Lanes = {name: [] for name in ("w1", "w2", "w3", "w4")}
    if now >= 6:
        for spans in list(extra.values())[:3]:
            spans.append(Span(3, now, "idle", tone="muted", dashed=True))
    slow: Tone = "failed" if moment.violation else "pending"
    extra["w4"] = [
        Span(start, end, f"{name}: slow" if end - start > 5 else "", tone=slow)
        for worker, start, end, name, _, _ in bars
        if worker == "w4" and end > start
    ]
    extra["plan"] = [Span(0, 3, "3 s", tone="ok", cue=False)]
    extra["best"] = [Span(0, 4, "4 s", tone="ok", cue=False)]
    fast = [each for each in bars if each[0] != "w4"]
    verdict = Text(f"{now:.0f} s elapsed", tone="muted")
    if moment.violation:
        verdict = Text(
            f"Planned 3 s, possible 4 s, took {now:.0f} s", tone="failed", bold=True
        )
    return Column([verdict, gantt(fast, 18.2, extra)])


def draw_attempts(moment: Moment) -> Content:
    """Draw the attempts so far, on an axis that grows in steps of two seconds."""
    bars = moment["master"].bars
    now = end_of(bars)
    idle: Lanes = {}
    if moment.violates("NearOptimalMakespan"):
        ends = {worker: end for worker, _, end, *_ in sorted(map_bars(bars))}
        idle = {
            worker: [Span(end, now, f"idle for {now - end:.0f} s", tone="failed")]
            for worker, end in ends.items()
            if now - end >= 1
        }
    return gantt(bars, 2 * max(1, ceil(now / 2)), idle)


def reducer_status(moment: Moment, task: str) -> Chip:
    """Draw whether a reduce task has added its result to the output, and how often."""
    attempts = [str(id) for name, id, _ in moment["master"].commits if name == task]
    if len(attempts) > 1:
        return Chip(
            f"duplicate output:\nattempts {' and '.join(attempts)}", tone="failed"
        )
    if attempts:
        return Chip("finished", tone="ok")
    is_stuck = moment.violates("AllJobsFinish")
    return Chip("unfinished", tone="failed" if is_stuck else "pending")


def draw_job(moment: Moment) -> Content:
    """Draw the workers' map outputs, the reducers that need them, and the attempts."""
    master = moment["master"]
    workers = [node for node in moment.servers if node.name != "master"]
    boxes = []
    for worker in workers:
        tone: Tone = "failed" if worker.liveness == "down" else MAP
        outputs = [
            Chip(task, tone=tone, struck=tone == "failed", cue=False)
            for task in sorted(worker.stored, key=lambda name: (len(name), name))
        ]
        title = "lost map output" if tone == "failed" else "map output"
        content = [Text(title, tone="muted"), Row(outputs or Chip("none"), gap=4)]
        boxes.append(Box(worker.name, content, node=worker.name))
    finished = {task for task in master.accepted if task.startswith("r")}
    names = sorted({*finished, *master.remaining})
    reducers = [Box(name, reducer_status(moment, name), key=name) for name in names]
    shuffle = [
        Arrow(worker.name, name, tone="muted")
        for worker in workers
        if worker.up and worker.stored
        for name in names
    ]
    rows = [Row(boxes, gap=16, overflow="wrap"), Row(reducers, gap=60)]
    return [Column([Column(rows, gap=44), draw_attempts(moment)], gap=16), shuffle]


def chart(runs: Mapping[str, Sequence[AttemptBar]], caption: str) -> Figure:
    """Draw the attempts of several runs on one time scale."""
    until = max(end_of(bars) for bars in runs.values())
    charts = [
        [Text(name, bold=True), gantt(bars, until)] for name, bars in runs.items()
    ]
    ends = [f"{name}: ends at {end_of(bars):g} s" for name, bars in runs.items()]
    alt = f"Attempts on each worker over time. {'. '.join(ends)}."
    return Figure(Column(charts, gap=8), alt=alt, caption=caption)


def schedules(
    graph: TaskGraph, times: dict[str, float], machines: tuple[int, ...], caption: str
) -> Figure:
    """Draw the list schedules of a job for several numbers of workers."""
    runs = {}
    for count in machines:
        plan = list_schedule(graph, times, count)
        runs[f"{count} workers"] = [
            (f"w{worker + 1}", start, end, task, MAP, False)
            for task, (worker, start, end) in plan.items()
        ]
    return chart(runs, caption)


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the opening and for other runs.
OPENING_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_opening)]}
JOB_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_job, messages=False)]}
