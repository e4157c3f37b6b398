"""The queue's state machine, in which a leased task is simply due again later.

It is deterministic and performs no I/O, so it can run on a single server, behind a
replicated log or in a test.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from heapq import heappop, heappush, nsmallest

from lessons.node import check_int, check_text, require
from lessons.operations.delayed_tasks.lease import Claim, ClaimLost, ClaimReference
from lessons.operations.delayed_tasks.sorted_set import Schedule
from lessons.operations.delayed_tasks.task import (
    MAX_NAME_LENGTH,
    DelayedTask,
    TaskRecord,
    TaskState,
    check_time,
    later,
    millis,
)

MAX_ERRORS = 10  # Only the most recent ones are kept.
MAX_ERROR_LENGTH = 1000
HELD = (TaskState.CLAIMED,)
# A late acknowledgement counts as long as no other worker has claimed the task.
COMPLETABLE = (TaskState.CLAIMED, TaskState.READY)


class QueueFull(Exception):
    """The limit on unfinished tasks has been reached, and nothing was added."""


class DelayQueue:
    """A priority queue of delayed tasks with leases, retries and dead letters.

    Methods take the current time as ``now``, in seconds, and raise ValueError for
    invalid arguments. Those that take a claim raise ClaimLost if its token is stale.

    Args:
        records: Stored records from which to recover.
        max_tasks: The limit on unfinished tasks, including dead letters.
        retention: Seconds for which a finished task is remembered.
    """

    def __init__(
        self,
        records: Iterable[TaskRecord] = (),
        max_tasks: int = 100_000,
        retention: float = 3600.0,
    ) -> None:
        check_int("max_tasks", max_tasks, minimum=1)
        check_time("retention", retention)
        self.max_tasks = max_tasks
        self.retention = retention
        # Returns the seconds by which retention runs behind (see ``RetentionClock``).
        self.retention_lag: Callable[[], float] = lambda: 0.0
        self.paused = False
        self.records: dict[str, TaskRecord] = {}
        self.counts: Counter[TaskState] = Counter()
        self._keys: dict[str, str] = {}  # IDs of unfinished tasks, by key.
        self._schedule = Schedule()  # Waiting and claimed tasks.
        # For each kind, a heap of (priority, sequence number, ID).
        self._ready: dict[str, list[tuple[int, int, str]]] = {}
        self._gone: deque[tuple[int, str]] = deque()
        self._changed: dict[str, TaskRecord] = {}
        self._last = 0
        # Added to every token. It grows when a task is forgotten, so a new task
        # with the same ID never reuses a token. It must be stored with the records.
        self.claim_offset = 0
        for record in sorted(records, key=lambda each: each.due):
            self.put(record)
            self._last = max(self._last, record.number)
        self._changed.clear()  # These records are already stored.

    # Producers

    def add(self, task: DelayedTask, now: float) -> bool:
        """Enqueue a task. Return False if its ID or key is already in use.

        Raises:
            QueueFull: There are too many unfinished tasks.
        """
        require(isinstance(task, DelayedTask), "task", task, "a DelayedTask")
        require(task.id, "id", task.id, "a non-empty string")
        self.advance(now)
        if self.existing_id(task) is not None:
            return False
        if len(self.records) - self.counts[TaskState.GONE] >= self.max_tasks:
            raise QueueFull(
                f"{self.max_tasks:,} tasks are unfinished, which is the limit"
            )
        due = max(task.due, later(now, task.delay))
        # A due time in the past is kept, in case the clock turns out to be ahead.
        stored = replace(task, due=due, delay=0.0) if task.delay else task
        record = TaskRecord(stored, self._last + 1, TaskState.WAITING, due)
        self._last = record.number
        self.enqueue(record, now)
        return True

    def existing_id(self, task: DelayedTask) -> str | None:
        """Return the ID of the stored task that ``task`` duplicates, if any."""
        return task.id if task.id in self.records else self._keys.get(task.key)

    def cancel(self, id: str, now: float) -> bool:
        """Cancel a task. Return False if it is claimed, finished or unknown."""
        return self.transition(
            id, now, TaskState.GONE, TaskState.WAITING, TaskState.READY, TaskState.DEAD
        )

    def reschedule(self, id: str, due: int, now: float) -> bool:
        """Set the due time (ms). Return False unless the task is waiting or ready."""
        record = self.get(id, now)
        if record is None or record.state not in (TaskState.WAITING, TaskState.READY):
            return False
        self.enqueue(
            replace(record, task=replace(record.task, due=due), due=due, claim=0), now
        )
        return True

    # Workers

    def claim(self, kinds: Collection[str], now: float) -> Claim | None:
        """Atomically lease the next ready task of one of ``kinds``, if any."""
        record = self.peek(kinds, now)
        return None if record is None else self.grant_lease(record, now)

    def peek(self, kinds: Collection[str], now: float) -> TaskRecord | None:
        """Return the ready task with the lowest priority value, oldest first."""
        valid = isinstance(kinds, Collection) and not isinstance(kinds, str)
        require(valid, "kinds", kinds, "a collection of names")
        self.advance(now)
        if self.paused:
            return None
        heads = [entry for kind in kinds if (entry := self.head(kind))]
        if not heads:
            return None
        _, _, id = min(heads)
        return self.records[id]

    def grant_lease(self, record: TaskRecord, now: float) -> Claim:
        """Lease a task by making it due again at the end of the lease.

        The attempt is counted now, because a worker that crashes reports no failure.
        """
        claims = record.claims + 1
        token = self.claim_offset + claims
        attempt = record.attempts + 1
        due = later(now, record.task.lease)
        self.put(
            replace(
                record,
                state=TaskState.CLAIMED,
                due=due,
                claim=token,
                claims=claims,
                attempts=attempt,
            )
        )
        return Claim(record.task, token, attempt)

    def extend(self, claim: ClaimReference, now: float) -> None:
        """Restart the lease from ``now``."""
        record = self.check_claim(claim, now)
        self.put(replace(record, due=later(now, record.task.lease)))

    def complete(self, claim: ClaimReference, now: float) -> None:
        """Mark a task as done, unless it has been claimed again or dead-lettered."""
        record = self.check_claim(claim, now, COMPLETABLE)
        self.put(replace(record, state=TaskState.GONE, due=millis(now), done=True))

    def fail(
        self,
        claim: ClaimReference,
        now: float,
        error: str = "",
        delay: float = 0.0,
        non_retryable: bool = False,
        priority: int | None = None,
    ) -> None:
        """Retry after ``delay`` seconds, or dead-letter the task if that is futile."""
        require(type(error) is str, "error", error, "a string")
        check_time("delay", delay)
        record = with_error(self.check_claim(claim, now), error)
        if non_retryable or record.attempts >= record.task.attempts:
            record = replace(record, given_up=record.given_up + 1)
            self.put(
                replace(unclaimed(record, millis(now), priority), state=TaskState.DEAD)
            )
        else:
            self.enqueue(unclaimed(record, later(now, delay), priority), now)

    def release(
        self,
        claim: ClaimReference,
        now: float,
        delay: float = 0.0,
        priority: int | None = None,
    ) -> None:
        """Return a task, due after ``delay`` seconds, without using up an attempt."""
        check_time("delay", delay)
        record = self.check_claim(claim, now)
        record = replace(
            record, releases=record.releases + 1, attempts=record.attempts - 1
        )
        self.enqueue(unclaimed(record, later(now, delay), priority), now)

    # Operators

    def revive(self, id: str, now: float) -> bool:
        """Make a waiting or dead task ready. A dead task's attempts are reset."""
        record = self.get(id, now)
        if record is not None and record.state is TaskState.DEAD:
            self.put(replace(record, attempts=0))
        return self.transition(
            id, now, TaskState.READY, TaskState.WAITING, TaskState.DEAD
        )

    def get(self, id: str, now: float) -> TaskRecord | None:
        """Return a task's record, or None if it is unknown or no longer retained."""
        check_text("id", id, MAX_NAME_LENGTH, min_length=0)
        self.advance(now)
        return self.records.get(id)

    def list_tasks(
        self,
        state: TaskState,
        now: float,
        limit: int = 100,
        after: tuple[int, int] = (-1, -1),
    ) -> tuple[TaskRecord, ...]:
        """Return tasks in a state, ordered by (due time, sequence number)."""
        require(isinstance(state, TaskState), "state", state, "a TaskState")
        check_int("limit", limit, minimum=1)
        self.advance(now)

        def position(record: TaskRecord) -> tuple[int, int]:
            return record.due, record.number

        found = (
            record
            for record in self.records.values()
            if record.state is state and position(record) > after
        )
        return tuple(nsmallest(limit, found, key=position))

    def renew_leases(self, now: float) -> None:
        """Restart all leases, which workers could not extend during an outage."""
        for record in list(self.records.values()):
            if record.state is TaskState.CLAIMED:
                self.put(replace(record, due=later(now, record.task.lease)))

    def rewind(self, seconds: float, now: float) -> None:
        """Adjust to a clock that was set back by ``seconds``.

        Leases and retry delays keep their length. New tasks that only seemed to be due
        wait again.
        """
        for record in list(self.records.values()):
            retrying = (
                record.state is TaskState.WAITING and record.due != record.task.due
            )
            is_new = record.state is TaskState.READY and not record.claims
            if retrying or record.state is TaskState.CLAIMED:
                self.put(replace(record, due=max(0, record.due - millis(seconds))))
            elif is_new and record.task.due > millis(now):
                self.enqueue(replace(record, due=record.task.due), now)

    def rewind_finished(self, now: float) -> None:
        """Restart the retention of tasks that appear to have finished in the future."""
        finished = [r for r in self.records.values() if r.state is TaskState.GONE]
        self._gone.clear()
        for record in sorted(finished, key=lambda record: record.due):
            self.put(replace(record, due=min(record.due, millis(now))))

    def next_due(self) -> float:
        """Return the time of the next timed transition in seconds, or infinity."""
        return self._schedule.next_due() / 1000

    def changes(self) -> list[TaskRecord]:
        """Return the records that changed since the previous call."""
        changed = list(self._changed.values())
        self._changed = {}
        return changed

    # State transitions

    def advance(self, now: float) -> None:
        """Make due tasks ready, expire leases and drop records past retention."""
        check_time("now", now)
        time = millis(now)
        for id in self._schedule.take_due(time):
            record = self.records[id]
            if record.state is TaskState.CLAIMED:
                self.put(self.expire(record))
            else:
                self.put(ready(record))
        cutoff = time - 1000 * self.retention - round(1000 * self.retention_lag())
        while self._gone and self._gone[0][0] <= cutoff:
            _, id = self._gone.popleft()
            self.claim_offset += self.records[id].claims
            self.forget(id)

    def forget(self, id: str) -> None:
        """Delete a task's record."""
        self.counts[self.records.pop(id).state] -= 1
        self._schedule.remove(id)

    def expire(self, record: TaskRecord) -> TaskRecord:
        """Return the record after its lease expires: ready, or dead if exhausted."""
        record = with_error(
            replace(record, expired=record.expired + 1), f"lease {record.claim} expired"
        )
        last = record.attempts >= record.task.attempts
        return replace(record, state=TaskState.DEAD, claim=0) if last else ready(record)

    def enqueue(self, record: TaskRecord, now: float) -> None:
        """Store an unclaimed task as ready or waiting, depending on its due time."""
        self.put(
            ready(record)
            if record.due <= millis(now)
            else replace(record, state=TaskState.WAITING)
        )

    def put(self, record: TaskRecord) -> None:
        """Store a record and update the indexes. Every transition goes through here."""
        task = record.task
        state = record.state
        before = self.records.get(record.task.id)
        if before is not None:
            self.counts[before.state] -= 1
        self.counts[state] += 1
        self.records[task.id] = self._changed[task.id] = record
        self._schedule.remove(task.id)
        if state in (TaskState.WAITING, TaskState.CLAIMED):
            self._schedule.add(task.id, record.due)
        elif state is TaskState.READY:
            heappush(
                self._ready.setdefault(task.kind, []),
                (task.priority, record.number, task.id),
            )
        elif state is TaskState.GONE:
            self._gone.append((record.due, task.id))
        if task.key and state is not TaskState.GONE:
            self._keys[task.key] = task.id
        elif self._keys.get(task.key) == task.id:
            del self._keys[task.key]

    def head(self, kind: str) -> tuple[int, int, str] | None:
        """Return the top of a kind's ready heap, discarding outdated entries."""
        heap = self._ready.get(kind, [])
        while heap:
            record = self.records.get(heap[0][-1])
            if record and record.state is TaskState.READY:
                entry = (record.task.priority, record.number, record.task.id)
                # A reused ID may have left an entry behind, even under another kind.
                if entry == heap[0] and record.task.kind == kind:
                    return entry
            heappop(heap)
        self._ready.pop(kind, None)
        return None

    def check_claim(
        self, claim: ClaimReference, now: float, states: tuple[TaskState, ...] = HELD
    ) -> TaskRecord:
        """Return the task's record, or raise ClaimLost if the token is stale."""
        require(claim.token >= 1, "claim", claim, "one with a positive token")
        record = self.get(claim.id, now)
        if record is None or record.state not in states or record.claim != claim.token:
            current_token = (
                record.claim
                if record is not None and record.state is TaskState.CLAIMED
                else 0
            )
            raise ClaimLost(claim.id, claim.token, current_token)
        return record

    def transition(
        self, id: str, now: float, target: TaskState, *sources: TaskState
    ) -> bool:
        """Move a task to ``target`` if it is in one of the states ``sources``."""
        record = self.get(id, now)
        if record is None or record.state not in sources:
            return False
        self.put(replace(record, state=target, due=millis(now), claim=0))
        return True


def unclaimed(record: TaskRecord, due: int, priority: int | None) -> TaskRecord:
    """Return the record without its lease, with a new due time and priority."""
    task = record.task if priority is None else replace(record.task, priority=priority)
    return replace(record, task=task, due=due, claim=0)


def ready(record: TaskRecord) -> TaskRecord:
    """Return the record in the ready state."""
    return replace(record, state=TaskState.READY)


def with_error(record: TaskRecord, error: str) -> TaskRecord:
    """Return the record with ``error`` appended to its most recent errors."""
    if not error:
        return record
    entry = f"attempt {record.attempts}: {error[:MAX_ERROR_LENGTH]}"
    errors = (*record.errors, entry)
    return replace(record, errors=errors[-MAX_ERRORS:])
