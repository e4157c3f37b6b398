"""Two workers and a scheduler, onto which the reader drops tasks."""

from dataclasses import replace
from statistics import fmean
from typing import Literal, cast

from lessons.check import with_mixin
from lessons.lab import (
    Board,
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
)
from lessons.minimal.scheduler import Scheduler, Task, fits, total
from lessons.operations.scheduler.study.lab.view import (
    draw_kinds,
    draw_scheduler,
    draw_worker,
)
from lessons.operations.scheduler.study.minimal_scenarios import Spreading
from lessons.operations.scheduler.study.view import TONES
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

SIZE = 6  # A worker's cores, and its GB.
MAX_PENDING = 4
WORKERS = ("w1", "w2")
POLICIES = {"pack": Scheduler, "spread": Spreading}
KINDS = {
    "Alice": Task("A", "alice", 1, 3, 0),
    "Bob": Task("B", "bob", 2, 1, 0),
    "Large": Task("L", "bob", 4, 4, 0),
    "Urgent": Task("U", "bob", 2, 4, 0, priority=1),
}


class Preferences(Scheduler):
    """Adds a score for the worker on which the reader has dropped a task."""

    preferred = ("", "")

    def score(self, task: Task, worker: str) -> float:
        return super().score(task, worker) + ((task.id, worker) == self.preferred)


class ClusterBoard(Board):
    """The minimal scheduler, which runs one pass after each action.

    Attributes:
        victims: The tasks that the latest pass preempted.
        overtook: Whether it served a lower share before an older task with room.
    """

    def __init__(
        self, seed: int | str = 1, *, policy: type[Scheduler] = Scheduler
    ) -> None:
        self.scheduler = cast(Preferences, with_mixin(policy, Preferences)())
        self.scheduler.capacity = {
            name: {"cores": SIZE, "memory": SIZE} for name in WORKERS
        }
        self.submitted = 0
        self.victims: list[str] = []
        self.overtook = False
        self.caption = "Both workers are empty."

    @property
    def fragmented(self) -> bool:
        """Whether a pending task would fit if the workers were one machine."""
        running = [each.spec for each in self.scheduler.running.values()]
        capacity = total(self.scheduler.capacity.values())
        return any(
            fits([*running, task], capacity) for task in self.scheduler.pending()
        )

    def placeable(self) -> list[Task]:
        """Return the pending tasks for which a worker has room."""
        scheduler = self.scheduler
        return [task for task in scheduler.pending() if scheduler.place(task, WORKERS)]

    def ask_submit(
        self,
        kind: Literal["Alice", "Bob", "Large", "Urgent"],
        target: Literal["scheduler", "w1", "w2"],
    ) -> None:
        """Submit a task, with or without a preferred worker."""
        scheduler = self.scheduler
        if len(scheduler.pending()) >= MAX_PENDING:
            self.caption = "The queue is full. Click a running task to finish it."
            return
        self.submitted += 1
        task = replace(KINDS[kind], id=f"{KINDS[kind].id}{self.submitted}")
        scheduler.preferred = (task.id, target)
        verdicts = [self._verdict(task, worker) for worker in WORKERS]
        cause = f"For {task.id}, {' and '.join(verdicts)}."
        chosen = scheduler.place(task, WORKERS)
        shares = [self._share_with(task, worker) for worker in WORKERS]
        has_choice = all(scheduler.feasible(task, worker) for worker in WORKERS)
        if not chosen:
            cause = f"Neither worker has room for {task.id}."
        elif has_choice and target == "scheduler" and min(shares) < max(shares):
            if self._share_with(task, chosen) == max(shares):
                cause += " The fuller one wins, to keep room for a large task."
            else:
                cause += " The emptier one wins, to spread the load."
        scheduler.on_task(task.owner, task)
        self._schedule(cause)

    def _verdict(self, task: Task, worker: str) -> str:
        if not self.scheduler.feasible(task, worker):
            return f"{worker} has no room"
        if self.scheduler.preferred == (task.id, worker):
            return f"you prefer {worker}"
        return f"{worker} would be {self._share_with(task, worker):.0%} full"

    def _share_with(self, task: Task, worker: str) -> float:
        # Not the score, whose meaning depends on the design and the reader's edits.
        used = total(each.demand for each in [*self.scheduler.tasks_on(worker), task])
        return fmean(used.values()) / SIZE

    def ask_finish(self, task: str) -> None:
        """Let a running task finish."""
        scheduler = self.scheduler
        numbers = {each.spec.id: each.number for each in scheduler.running.values()}
        if task not in numbers:
            self.caption = "That task is not running."
            return
        scheduler.finish(numbers[task])
        del scheduler.tasks[task], scheduler.results[task]
        cause = f"{task} ends, which leaves {self._shares()}."
        first = next(iter(scheduler.queue()), None)
        if first and first not in self.placeable():
            cause += f" {first.id} does not fit."
        self._schedule(cause)

    def _schedule(self, cause: str) -> None:
        scheduler = self.scheduler
        before = list(scheduler.running.values())
        placeable = self.placeable()
        scheduler.schedule()
        started = [each for each in scheduler.running.values() if each not in before]
        self.victims = [
            each.spec.id for each in before if each.number not in scheduler.running
        ]
        self.overtook = any(
            each.spec in placeable[1:] and not each.spec.priority
            for each in started[:1]
        )
        starts = ", ".join(
            f"{each.spec.id} starts on {each.worker}" for each in started
        )
        if self.victims:
            starts = f"The scheduler preempts {' and '.join(self.victims)}, so {starts}"
        self.tell(f"{cause} {starts or 'Nothing starts'}.")
        if blocked := self.placeable():
            waits = f"{blocked[0].id} has room, but is blocked in the queue."
            self.tell(f"{self.caption} {waits}", "failed")

    def _shares(self) -> str:
        return ", ".join(
            f"{user.title()} {self.scheduler.share(user):.0%}" for user in TONES
        )

    def invariants(self) -> list[InvariantStatus]:
        holds = all(
            fits(self.scheduler.tasks_on(name), capacity)
            for name, capacity in self.scheduler.capacity.items()
        )
        description = "Every worker has room for its tasks."
        no_waste = "No task waits while a worker has room for it."
        return [
            InvariantStatus("NoOvercommit", description, holds),
            InvariantStatus("WorkConserving", no_waste, not self.placeable()),
        ]

    def controls(self) -> list[Button | Slider]:
        return []

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        width = min(760, stage.width - 4)
        left = (stage.width - width) / 2
        draw_kinds(sketch, Rect(left, 3, width, 76), KINDS, WORKERS)
        harms = {task.id: "blocked" for task in self.placeable()}
        harms |= dict.fromkeys(self.victims, "preempted")
        draw_scheduler(sketch, Rect(left, 90, width, 130), self.scheduler, harms)
        for column, worker in enumerate(WORKERS):
            x = left + column * (width / 2 + 4)
            area = Rect(x, 236, width / 2 - 4, stage.height - 239)
            draw_worker(sketch, area, self.scheduler, worker)
        return self.picture(sketch)
