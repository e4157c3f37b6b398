"""Wrong versions of the minimal queue, and the runs that expose them."""

from functools import partial

from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.delayed_tasks import QueueServer, Task
from lessons.operations.delayed_tasks.study.minimal_scenarios import (
    CRASH,
    ORDER,
    DeletingServer,
    UnfencedServer,
    scripted,
    stale_report,
)


class UnsyncedServer(QueueServer):
    """Replies while a change is still in the disk's cache."""

    def save(self, task: Task) -> None:
        self.disk.put(task.id, task)
        self.tasks[task.id] = task


SHOWN = (
    Counterexample(
        "forgets a claimed task",
        DeletingServer,
        QueueServer,
        "AcceptedTaskIsStored",
        SimulationCheck(partial(scripted, story=CRASH), 3.0),
        "From the claim onwards, the only copy is in a worker's memory.",
        "Sidekiq, wiki: Reliability",
    ),
    Counterexample(
        "believes every report",
        UnfencedServer,
        QueueServer,
        "CompletedTasksStayCompleted",
        SimulationCheck(stale_report, 7.8),
        "A stalled worker reports a failure after another has finished the task.",
        "Kleppmann 2016, on fencing tokens",
    ),
    Counterexample(
        "replies without syncing",
        UnsyncedServer,
        QueueServer,
        "AcceptedTasksSurviveRestart",
        SimulationCheck(partial(scripted, story=f"{ORDER}; 1 restart store"), 2.0),
        "The shop is told that the invoice is stored, but a restart erases it.",
        "Redis documentation, persistence",
    ),
)
