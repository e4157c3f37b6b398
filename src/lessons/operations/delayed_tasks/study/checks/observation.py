"""One summary of a task, through which both queues are drawn and checked."""

from __future__ import annotations

from lessons.minimal.delayed_tasks import QueueServer
from lessons.node import message
from lessons.operations.delayed_tasks import TaskRecord, TaskState, TaskStore
from lessons.sim import observer

STATES = {
    TaskState.WAITING: "scheduled",
    TaskState.READY: "ready",
    TaskState.CLAIMED: "leased",
    TaskState.DEAD: "dead",
    TaskState.GONE: "cancelled",
}


@message
class Card:
    """A task as an observer sees it. Times are in milliseconds.

    Attributes:
        id: The task's ID.
        state: "scheduled", "ready", "leased", "done", "dead" or "cancelled".
        due: When the delay or the lease ends.
        token: The latest fencing token.
        attempts: The number of claims, except released ones.
        max_attempts: The limit on that number.
        lease: The length of a lease.
        earliest: The producer's due time. It is valid until the first claim.
        errors: The failures and expiries on record, if the queue keeps them.
    """

    id: str
    state: str
    due: int
    token: int
    attempts: int
    max_attempts: int
    lease: int
    earliest: int
    errors: tuple[str, ...] = ()


def card_of(record: TaskRecord) -> Card:
    """Summarise a record of the full package."""
    done = record.done and record.state is TaskState.GONE
    return Card(
        record.task.id,
        "done" if done else STATES[record.state],
        record.due,
        record.claim,
        record.claims - record.releases,
        record.task.attempts,
        round(1000 * record.task.lease),
        record.task.due,
        record.errors,
    )


@observer
class WatchedStore(TaskStore):
    """The full store, with its tasks watched."""

    watched = ("cards",)

    @property
    def cards(self) -> tuple[Card, ...]:
        """All tasks, in order of arrival."""
        records = sorted(self.queue.records.values(), key=lambda record: record.number)
        return tuple(map(card_of, records))


@observer
class WatchedServer(QueueServer):
    """The minimal server, with its tasks watched."""

    watched = ("cards",)

    @property
    def cards(self) -> tuple[Card, ...]:
        """All tasks."""
        return tuple(
            Card(
                task.id,
                task.state,
                round(1000 * task.due),
                task.token,
                task.attempts,
                self.max_attempts,
                round(1000 * self.lease),
                earliest=round(1000 * task.due),
            )
            for task in self.tasks.values()
        )
