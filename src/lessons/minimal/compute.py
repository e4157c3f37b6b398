"""MapReduce: a master and workers that count words (Dean and Ghemawat 2004).

The job survives failed and slow workers. ``lessons.dataflow.compute`` adds other
programs, a file system, data locality, resource accounting, lineage and master
failover.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from math import inf
from zlib import crc32

from lessons.node import Node, TimedOut, message

Pair = tuple[str, int]
Pairs = tuple[Pair, ...]


def map_words(split: str) -> list[Pair]:
    """The user's map function: emit (word, 1) for every word."""
    return [(word, 1) for word in split.split()]


def reduce_counts(word: str, counts: list[int]) -> int:
    """The user's reduce function, which also serves as the combiner."""
    return sum(counts)


def reduce_by_key(pairs: Iterable[Pair]) -> Pairs:
    """Group the pairs by key, and reduce each group in key order."""
    groups = defaultdict(list)
    for key, value in pairs:
        groups[key].append(value)
    return tuple((key, reduce_counts(key, groups[key])) for key in sorted(groups))


def run_map(split: str, reducers: int) -> list[Pairs]:
    """Map and combine one input split, and return a partition for each reducer."""
    partitions: list[list[Pair]] = [[] for _ in range(reducers)]
    for key, value in reduce_by_key(map_words(split)):
        # Unlike hash(), a CRC has the same value in every process.
        partitions[crc32(key.encode()) % reducers].append((key, value))
    return [tuple(partition) for partition in partitions]


HEARTBEAT_INTERVAL = 0.5  # All times are in seconds.
FETCH_TIMEOUT = 0.5
WORKER_TIMEOUT = 1.8


@message
class Assignment:
    """Tell a worker to run an attempt of a task, such as "m0" or "r1"."""

    attempt: int
    task: str
    reducers: int
    split: str  # The input of a map task.
    sources: tuple[tuple[str, str], ...]  # For a reducer: (map task, worker) pairs.


@message
class Heartbeat:
    """The state of a worker's latest attempt."""

    attempt: int
    finished: bool = False
    output: Pairs = ()  # The result of a reduce task.
    missing: str | None = None  # A map task whose output could not be fetched.


@message
class Fetch:
    """Ask a worker for one partition of a map task's output."""

    task: str
    partition: int


@message
class Partition:
    """The requested pairs, or None if the worker no longer has them."""

    pairs: Pairs | None


class Worker(Node):
    """Runs one attempt at a time, which takes ``duration`` simulated seconds."""

    def __init__(self, duration: float = 1.0) -> None:
        self.duration = duration
        self.status = Heartbeat(attempt=0)
        self.map_outputs: dict[str, list[Pairs]] = {}  # Lost in a crash.

    def start(self) -> None:
        self.send_heartbeat()
        self.every(HEARTBEAT_INTERVAL, self.send_heartbeat)

    def send_heartbeat(self) -> None:
        """Report to the master, which may reply with an assignment."""
        self.send("master", self.status)

    async def on_assignment(self, sender: str, assignment: Assignment) -> None:
        """Run the attempt, unless the message is a duplicate or out of date."""
        if assignment.attempt <= self.status.attempt:
            return
        self.status = Heartbeat(assignment.attempt)
        result = await self.execute(assignment)
        if self.status.attempt == assignment.attempt:  # Not replaced in the meantime.
            self.status = result
            self.send_heartbeat()

    def on_fetch(self, sender: str, request: Fetch) -> None:
        """Serve a partition to a reducer."""
        output = self.map_outputs.get(request.task)
        self.reply(Partition(output[request.partition] if output else None))

    async def execute(self, assignment: Assignment) -> Heartbeat:
        """Run a map or reduce task, and return the report for the master."""
        attempt, task = assignment.attempt, assignment.task
        if task.startswith("m"):
            await self.sleep(self.duration)
            if self.status.attempt == attempt:
                self.map_outputs[task] = run_map(assignment.split, assignment.reducers)
            return Heartbeat(attempt, finished=True)
        pairs: list[Pair] = []
        for map_task, worker in assignment.sources:  # The shuffle.
            request = Fetch(map_task, partition=int(task[1:]))
            try:
                reply = await self.call(worker, request, timeout=FETCH_TIMEOUT)
            except TimedOut:
                reply = Partition(None)
            if reply.pairs is None:
                return Heartbeat(attempt, finished=True, missing=map_task)
            pairs += reply.pairs
        await self.sleep(self.duration)
        return Heartbeat(attempt, finished=True, output=reduce_by_key(pairs))


class Master(Node):
    """Runs one job. An attempt older than ``backup_after`` seconds gets a backup."""

    def __init__(
        self, splits: Sequence[str], reducers: int, backup_after: float = inf
    ) -> None:
        self.splits = {f"m{number}": split for number, split in enumerate(splits)}
        self.reducers = reducers
        self.backup_after = backup_after
        self.attempts = 0
        self.running: dict[str, Assignment] = {}  # By worker.
        self.started: dict[str, float] = {}  # When each worker got its assignment.
        self.last_heard: dict[str, float] = {}
        self.locations: dict[str, str] = {}  # The worker that has each map output.
        self.unfinished = [f"r{number}" for number in range(reducers)]
        self.output: list[Pair] = []

    def on_heartbeat(self, sender: str, heartbeat: Heartbeat) -> None:
        """Process a worker's report, and tell it what it should be running."""
        self.last_heard[sender] = self.monotonic
        current = self.running.get(sender)
        # A report about any attempt but the current one is ignored.
        if current and current.attempt == heartbeat.attempt and heartbeat.finished:
            self.finish(sender, heartbeat)
        if sender not in self.running and (task := self.choose(sender)):
            self.assign(sender, task)
        if sender in self.running:
            self.reply(self.running[sender])  # Repeated, in case it was lost.

    def pending(self) -> list[str]:
        """Return the tasks that are ready to run and have no running attempt."""
        if not self.unfinished:
            return []
        maps = [task for task in self.splits if task not in self.locations]
        running = {assignment.task for assignment in self.running.values()}
        # Reduce tasks are ready only when the output of every map task is available.
        return [task for task in maps or self.unfinished if task not in running]

    def choose(self, worker: str) -> str | None:
        """Return the task for an idle worker, if there is one."""
        pending = self.pending()
        return pending[0] if pending else self.straggler()

    def assign(self, worker: str, task: str) -> None:
        """Start a new attempt of a task."""
        self.attempts += 1
        split = self.splits.get(task, "")
        sources = () if task in self.splits else tuple(self.locations.items())
        self.running[worker] = Assignment(
            self.attempts, task, self.reducers, split, sources
        )
        self.started[worker] = self.monotonic

    def finish(self, worker: str, report: Heartbeat) -> None:
        """Accept the result of an attempt, or handle its failure to fetch."""
        if report.missing:
            self.abandon(worker)
            self.forget_output(report.missing)
            return
        task = self.running.pop(worker).task
        if task in self.splits:
            self.locations[task] = worker
        else:
            self.output += report.output
            self.unfinished = [other for other in self.unfinished if other != task]
        self.abandon_duplicates(task)

    def start(self) -> None:
        self.every(HEARTBEAT_INTERVAL, self.check_workers)

    def check_workers(self) -> None:
        """Treat silent workers as failed, which makes their tasks pending again."""
        for worker, heard in list(self.last_heard.items()):
            if self.monotonic - heard > WORKER_TIMEOUT:
                del self.last_heard[worker]
                if worker in self.running:
                    self.abandon(worker)
                for task, location in list(self.locations.items()):
                    if location == worker:
                        self.forget_output(task)

    def abandon(self, worker: str) -> None:
        """Give up a worker's attempt, so that its report will be ignored."""
        del self.running[worker]

    def forget_output(self, task: str) -> None:
        """Record that a map task's output is lost."""
        self.locations.pop(task, None)

    def straggler(self) -> str | None:
        """Return the longest-running task that is overdue and has no backup yet."""
        tasks = [assignment.task for assignment in self.running.values()]
        for worker, assignment in self.running.items():  # Oldest first.
            overdue = self.monotonic - self.started[worker] > self.backup_after
            has_input = assignment.task in self.splits or (
                len(self.locations) == len(self.splits)
            )
            if overdue and has_input and tasks.count(assignment.task) == 1:
                return assignment.task
        return None

    def abandon_duplicates(self, task: str) -> None:
        """Give up the remaining attempts of a task that has finished."""
        for worker, assignment in list(self.running.items()):
            if assignment.task == task:
                self.abandon(worker)
