"""The task store: a server that logs every change to its queue before it replies."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import ClassVar

from lessons.node import (
    Deduplicator,
    DiskFull,
    Future,
    Node,
    Rejected,
    RequestId,
    RetentionClock,
    Timer,
    backoff,
    batches,
    rpc_handler,
)
from lessons.operations.delayed_tasks import messages
from lessons.operations.delayed_tasks.lease import Claim, ClaimLost
from lessons.operations.delayed_tasks.messages import LeaseLost, TaskAnswer, TaskCounts
from lessons.operations.delayed_tasks.queue import DelayQueue, QueueFull
from lessons.operations.delayed_tasks.task import TaskRecord, TaskState, dumps, loads
from lessons.storage.storage_engine import WriteAheadLog

MAX_SLEEP = 60.0  # Seconds between readings of the clock, which may have been set.
MIN_CLOCK_STEP = 1.0  # Seconds. Smaller corrections are ignored.
DISK_FULL_RETRY = 1.0  # Seconds.
CHECKPOINT_INTERVAL = 1000  # Log records.

Reply = TaskAnswer | LeaseLost


class TaskStore(Node):
    """Serves a durable ``DelayQueue`` to producers, workers and operators.

    Args:
        max_tasks: The limit on unfinished tasks, including dead letters.
        retention: Seconds for which a finished task is remembered. A duplicate
            ``AddTask`` that arrives later than this creates the task again.

    Raises:
        ValueError: An argument is out of range.
    """

    queue_class: ClassVar[type[DelayQueue]] = DelayQueue

    def __init__(self, max_tasks: int = 100_000, retention: float = 3600.0) -> None:
        DelayQueue(max_tasks=max_tasks, retention=retention)  # Validates them.
        self.max_tasks = max_tasks
        self.retention = retention

    def start(self) -> None:
        """Recover the queue and begin to hand out tasks."""
        # The workers' pending long polls, oldest first, with the kinds they accept.
        self.polls: dict[Future[Claim | None], tuple[str, ...]] = {}
        self.timer: Timer | None = None
        self.dedup = Deduplicator(self.disk)
        self.clock_offset = self.now - self.monotonic
        self.retention_clock = RetentionClock(self, grace=self.retention)
        self.recover()
        self.dispatch()

    # Durability

    def recover(self) -> None:
        """Rebuild the queue from the log, in which a task's latest record wins."""
        self.wal = WriteAheadLog(self.disk, "tasks")
        texts = [self.wal.state, *(text for _, text in self.wal.records())]
        records = {record.task.id: record for text in texts for record in loads(text)}
        self.queue = self.queue_class(records.values(), self.max_tasks, self.retention)
        # A clock jump must not make the queue forget finished tasks early.
        self.queue.retention_lag = self.retention_clock.lag
        self.queue.claim_offset = self.disk.get("claim offset", 0)
        self.queue.paused = self.disk.get("paused", False)
        self.queue.renew_leases(self.now)

    def persist(self) -> None:
        """Make all changes durable, in one log record.

        Raises:
            DiskFull: There is no room. The changes have been rolled back.
        """
        changed = self.queue.changes()
        if not changed:
            return
        try:
            if self.queue.claim_offset > self.disk.get("claim offset", 0):
                # Sync first: the new record may replace that of a forgotten task.
                self.disk.put("claim offset", self.queue.claim_offset)
                self.disk.sync()
            self.wal.append(dumps(changed), reserve=0)
            self.wal.sync()
        except DiskFull:
            self.recover()
            if self.wal.last_lsn > self.wal.checkpoint_lsn:
                self.checkpoint()  # Make room for a retry.
            raise
        if self.wal.last_lsn - self.wal.checkpoint_lsn >= CHECKPOINT_INTERVAL:
            self.checkpoint()

    def checkpoint(self) -> None:
        """Replace the log by the current records, if there is room to write them."""
        with suppress(DiskFull):
            self.wal.checkpoint(dumps(list(self.queue.records.values())))

    def persist_paused(self, paused: bool) -> None:
        """Durably record whether delivery is suspended."""
        self.disk.put("paused", paused)
        self.disk.sync()

    def update(self, change: Callable[[float], object]) -> Reply:
        """Call ``change`` with the current time, persist it and return the reply."""
        self.check_clock()
        try:
            result = change(self.now)
            self.persist()
        except ClaimLost as lost:
            return LeaseLost(lost.current_token)
        except QueueFull as error:
            raise Rejected("queue_full", str(error)) from None
        finally:
            self.dispatch()
        return TaskAnswer(result)

    def update_once(self, id: RequestId, change: Callable[[float], object]) -> Reply:
        """Like ``update``, for requests whose late duplicate could undo a newer one."""
        return self.dedup.execute(id, lambda: self.update(change))

    # Delivery

    def dispatch(self) -> None:
        """Lease ready tasks to the waiting workers, and always reset the timer."""
        self.check_clock()
        now = self.now
        self.queue.advance(now)
        claims = {
            poll: self.queue.claim(kinds, now) for poll, kinds in self.polls.items()
        }
        try:
            self.persist()
        except DiskFull:
            self.wake_after(DISK_FULL_RETRY)
            return
        for poll, claim in claims.items():
            if claim is not None:
                del self.polls[poll]
                poll.set(claim)
        self.set_timer()

    def check_clock(self) -> None:
        """Detect a backward clock jump, which would prolong leases and retention."""
        offset = self.now - self.monotonic
        step = self.clock_offset - offset
        self.clock_offset = offset
        if step >= MIN_CLOCK_STEP:
            self.queue.rewind(step, self.now)
            self.queue.rewind_finished(self.now)

    def set_timer(self) -> None:
        """Arrange to dispatch again when the next task or lease is due."""
        remaining = min(self.queue.next_due() - self.now, MAX_SLEEP)
        self.wake_after(max(remaining, 0.0005))

    def wake_after(self, delay: float) -> None:
        """Replace the store's only timer."""
        if self.timer is not None:
            self.timer.cancel()
        self.timer = self.after(delay, self.dispatch)

    @rpc_handler
    async def on_claim_task(self, worker: str, request: messages.ClaimTask) -> Reply:
        """Reply when a task is ready or the long poll times out."""
        return TaskAnswer(await self.long_poll(request))

    async def long_poll(self, request: messages.ClaimTask) -> Claim | None:
        """Wait for a claim on a suitable task, or return None after the wait."""
        poll: Future[Claim | None] = Future()
        self.polls[poll] = request.kinds
        self.dispatch()
        if not poll.done:
            self.after(request.wait, self.end_poll, poll)
        return await poll

    def end_poll(self, poll: Future[Claim | None]) -> None:
        """End a long poll without a task, unless it has been answered."""
        self.polls.pop(poll, None)
        poll.set(None)

    @rpc_handler
    def on_add_task(self, sender: str, request: messages.AddTask) -> Reply:
        """Enqueue a task, and acknowledge it once it is durable."""

        def add(now: float) -> str:
            self.queue.add(request.task, now)
            return self.queue.existing_id(request.task) or request.task.id

        return self.update(add)

    @rpc_handler
    def on_cancel_task(self, sender: str, request: messages.CancelTask) -> Reply:
        """Cancel a task, and report whether that was still possible."""
        cancel = partial(self.queue.cancel, request.id)
        return self.update_once(request.request_id, cancel)

    @rpc_handler
    def on_move_task(self, sender: str, request: messages.MoveTask) -> Reply:
        """Change a task's due time."""
        reschedule = partial(self.queue.reschedule, request.id, request.due)
        return self.update_once(request.request_id, reschedule)

    @rpc_handler
    def on_look_up_task(self, sender: str, request: messages.LookUpTask) -> Reply:
        """Return a task's record. Reads write nothing, so they work on a full disk."""
        return TaskAnswer(self.queue.get(request.id, self.now))

    @rpc_handler
    def on_extend_claim(self, sender: str, request: messages.ExtendClaim) -> Reply:
        """Renew the lease of a worker that needs more time."""
        return self.update(partial(self.queue.extend, request))

    @rpc_handler
    def on_complete_task(self, sender: str, request: messages.CompleteTask) -> Reply:
        """Mark a task as done. A duplicate gets the same reply."""
        record = self.queue.get(request.id, self.now)
        if record is not None and record.done and record.claim == request.token:
            return TaskAnswer()
        return self.update(partial(self.queue.complete, request))

    @rpc_handler
    def on_fail_task(self, sender: str, request: messages.FailTask) -> Reply:
        """Schedule a retry with backoff, or dead-letter the task."""
        record = self.queue.get(request.id, self.now)
        delay = self.retry_delay(record) if record else 0.0
        return self.update(
            lambda now: self.queue.fail(
                request, now, request.error, delay, request.non_retryable
            )
        )

    @rpc_handler
    def on_release_task(self, sender: str, request: messages.ReleaseTask) -> Reply:
        """Take back a task that its worker will not finish."""
        return self.update(lambda now: self.queue.release(request, now, request.delay))

    @rpc_handler
    def on_revive_task(self, sender: str, request: messages.ReviveTask) -> Reply:
        """Retry one task or all dead letters, and return their number."""

        def revive(now: float) -> int:
            if request.id:
                return int(self.queue.revive(request.id, now))
            dead = self.queue.list_tasks(TaskState.DEAD, now, self.max_tasks)
            return sum(self.queue.revive(record.task.id, now) for record in dead)

        return self.update_once(request.request_id, revive)

    @rpc_handler
    def on_pause_tasks(self, sender: str, request: messages.PauseTasks) -> Reply:
        """Suspend or resume delivery. The setting survives a restart."""

        def pause(now: float) -> None:
            self.persist()  # If the disk is full, fail before changing the setting.
            self.persist_paused(request.paused)
            self.queue.paused = request.paused

        return self.update_once(request.request_id, pause)

    @rpc_handler
    def on_list_tasks(self, sender: str, request: messages.ListTasks) -> Reply:
        """Return one page of the tasks in a state."""
        records = self.queue.list_tasks(
            request.state, self.now, request.limit, request.after
        )
        return TaskAnswer(next(batches(records), ()))

    @rpc_handler
    def on_count_tasks(self, sender: str, request: messages.CountTasks) -> Reply:
        """Return the statistics that a monitoring system would watch."""
        first = self.queue.list_tasks(TaskState.READY, self.now, limit=1)
        counts = {state.value: self.queue.counts[state] for state in TaskState}
        oldest = max(0.0, self.now - first[0].due / 1000) if first else 0.0
        return TaskAnswer(TaskCounts(**counts, oldest=oldest, paused=self.queue.paused))

    def retry_delay(self, record: TaskRecord) -> float:
        """Return the backoff, in seconds, after a task's latest attempt."""
        task = record.task
        attempt = max(record.attempts - 1, 0)
        return backoff(attempt, self.rng, task.base, task.cap, task.jitter)
