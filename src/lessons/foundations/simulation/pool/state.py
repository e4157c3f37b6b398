"""The state of a pool's jobs and workers, and its transitions."""

from __future__ import annotations

from itertools import count
from math import inf
from typing import Generic

from lessons.foundations.simulation.pool.job_state import (
    J,
    JobRecord,
    SortedJobs,
    Status,
    by_deadline,
    by_priority,
)
from lessons.foundations.simulation.pool.metrics import Metrics


class PoolState(Generic[J]):
    """Tracks each job as blocked, queued, running or terminated.

    Each worker has a stack of jobs. The top job is executing, and each job below waits
    for the one above it. A job that has timed out stays on its stack, because a thread
    cannot be interrupted.
    """

    def __init__(self, now: float) -> None:
        self.blocked: SortedJobs[J] = SortedJobs(by_priority)
        self.queue: SortedJobs[J] = SortedJobs(by_priority)
        self.workers: dict[int, list[JobRecord[J]]] = {}
        self.idle: dict[int, None] = {}  # An ordered set, longest idle first.
        self.metrics = Metrics(now, now)
        self._active: dict[int, JobRecord[J]] = {}  # Admitted and not terminated.
        self._deadlines: SortedJobs[J] = SortedJobs(by_deadline)
        self._changes: dict[int, JobRecord[J]] = {}
        self._numbers = count(1)
        self._worker_numbers = count(1)

    # Queries

    @property
    def running(self) -> int:
        """The number of jobs that have started and not terminated."""
        return sum(
            record.status is Status.RUNNING
            for stack in self.workers.values()
            for record in stack
        )

    @property
    def busy(self) -> int:
        """The number of workers that hold a job, even one that has timed out."""
        return len(self.workers) - len(self.idle)

    @property
    def helped(self) -> int:
        """The number of jobs that run on the worker of a job that waits for them."""
        return sum(len(stack) - 1 for stack in self.workers.values() if stack)

    @property
    def next_deadline(self) -> float:
        """The earliest deadline of any job, or infinity if there is none."""
        return self._deadlines.first.deadline if self._deadlines else inf

    def changes(self) -> list[JobRecord[J]]:
        """Return the records that have changed state since the last call, in order.

        Each appears once, because a record shows only its latest state.
        """
        changes, self._changes = self._changes, {}
        return list(changes.values())

    def _stack(self, worker: int) -> list[JobRecord[J]]:
        """Return a worker's stack of jobs. Raises ValueError if it is empty."""
        stack = self.workers.get(worker)
        if not stack:
            raise ValueError(
                f"worker is {worker!r}: it must be a worker that has a job"
            )
        return stack

    # Transitions

    def _open(self, job: J, priority: int, deadline: float) -> JobRecord[J]:
        self.metrics.submitted += 1
        return JobRecord(next(self._numbers), job, priority, self.metrics.now, deadline)

    def _block(self, record: JobRecord[J]) -> None:
        self._enter(record, Status.WAITING)
        self.blocked.add(record)

    def _enqueue(self, record: JobRecord[J]) -> None:
        self.blocked.discard(record)
        self._enter(record, Status.QUEUED)
        self.queue.add(record)

    def _enter(self, record: JobRecord[J], status: Status) -> None:
        if record.number not in self._active:
            self._active[record.number] = record
            self._deadlines.add(record)
            self.metrics.entered += 1
        self._set(record, status)

    def _begin(self, record: JobRecord[J], worker: int) -> None:
        self.queue.discard(record)
        self.blocked.discard(record)
        self.idle.pop(worker, None)
        self.workers[worker].append(record)
        record.worker = worker
        record.began = self.metrics.now
        self.metrics.begun += 1
        self.metrics.waited += self.metrics.now - record.arrived
        self._set(record, Status.RUNNING)

    def _end(self, record: JobRecord[J], outcome: Status, reason: str = "") -> None:
        for line in (self.blocked, self.queue, self._deadlines):
            line.discard(record)
        record.ended = self.metrics.now
        record.reason = reason
        self.metrics.outcomes[outcome] += 1
        if self._active.pop(record.number, None):
            self.metrics.left += 1
            self.metrics.stayed += self.metrics.now - record.arrived
        self._set(record, outcome)

    def _set(self, record: JobRecord[J], status: Status) -> None:
        record.status = status
        self._changes[record.number] = record

    def _pass_time(self, now: float) -> None:
        self.metrics.pass_time(
            now,
            inside=len(self._active),
            queued=len(self.queue),
            busy=self.busy,
            workers=len(self.workers),
        )
