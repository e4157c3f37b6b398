"""The worker, which runs attempts, serves partitions and commits output files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from errno import ENOSPC
from math import inf
from posixpath import join, split
from typing import Any

from lessons.dataflow.compute.client import masters_of
from lessons.dataflow.compute.master import next_incarnation
from lessons.dataflow.compute.messages import (
    AttemptReport,
    FetchPartition,
    PartitionChunk,
    WorkerAssignments,
    WorkerHeartbeat,
)
from lessons.dataflow.compute.resources import Needs, check_needs
from lessons.dataflow.compute.tasks import MAX_ITEMS, DataRef, TaskSpec
from lessons.node import (
    Future,
    LessonsError,
    Node,
    Rejected,
    RetryPolicy,
    RpcClient,
    RpcError,
    Task,
    check_int,
    check_number,
    check_seconds,
    check_text,
    check_tuple,
    rpc_handler,
)
from lessons.node.validation import require
from lessons.replication.cache import Cache
from lessons.storage.file_system import DEFAULT_CHUNK_SIZE, FileClient
from lessons.storage.object_store import ObjectClient

#: A list of strings if the task has partitions, and otherwise a string or None.
TaskResult = list[str] | str | None
TaskFunction = Callable[["ComputeWorker", TaskSpec], Awaitable[TaskResult]]
MAX_REASON_LENGTH = 500  # Characters of an error message that are sent to the master.
MAX_FETCH_ATTEMPTS = 3  # Unanswered requests after which a partition counts as lost.


class AttemptLost(LessonsError):
    """An attempt cannot continue, for a reason outside its function.

    ``missing`` is the id of the attempt whose output could not be fetched, if any.
    """

    def __init__(self, reason: str, missing: str = "") -> None:
        super().__init__(reason)
        self.missing = missing


@dataclass
class Execution:
    """The worker's record of an attempt."""

    spec: TaskSpec
    report: AttemptReport
    authorization: Future[None] = field(default_factory=Future)
    workflow: Task = field(init=False)


class ComputeWorker(Node):
    """A worker that runs the attempts assigned by the master.

    An application uses ``drain``, ``leave``, ``advance``, ``count`` and
    ``record_usage``.

    Args:
        master: The name of the master, or the names of all masters.
        capacity: The resources that this worker offers.
        kinds: The task functions by name. No code is sent over the network.
        labels: Properties that tasks can require.
        files: The file system's master, or its replicas.
        host: The chunk server on the same machine, for data locality.
        objects: The object store's gateway.
        storage: Bytes of output partitions to keep.
        cache: Bytes of inputs to cache.
        eviction: The input cache's eviction policy.
        period: Seconds between heartbeats.
    """

    shuffle_chunk_size = 1 << 20  # Bytes of a partition per message.

    def __init__(
        self,
        master: str | tuple[str, ...],
        capacity: Needs,
        kinds: Mapping[str, TaskFunction],
        *,
        labels: tuple[str, ...] = (),
        files: str | tuple[str, ...] = "files",
        host: str = "",
        objects: str | tuple[str, ...] = "gate",
        storage: int = 256 << 20,
        cache: int = 64 << 20,
        eviction: str = "lru",
        period: float = 0.5,
    ) -> None:
        check_needs("capacity", capacity)
        check_tuple("labels", labels, str, MAX_ITEMS)
        check_seconds("period", period)
        self.masters = masters_of(master)
        self.capacity = capacity
        self.kinds = kinds
        self.labels = labels
        self.host = host
        self.period = period
        self.files = FileClient(self, files)
        self.objects = ObjectClient(self, objects)
        self.outputs = Cache(storage, "lru")
        self.cache = Cache(cache, eviction)

    def start(self) -> None:
        """Start a new incarnation, so that the master notices even a fast restart."""
        self.incarnation = next_incarnation(self)
        self.heartbeats_sent = 0
        self.acknowledged = (0, 0)
        self.mode = "serving"
        # Keyed by task id, because two attempts of a task never share a worker.
        self.executions: dict[str, Execution] = {}
        self.fetched = 0  # Bytes of partitions fetched from other workers.
        self.heartbeat_timer = self.every(self.period, self.send_heartbeat)
        self.send_heartbeat()

    def send_heartbeat(self) -> None:
        """Send a heartbeat with a report on every attempt to all masters."""
        self.heartbeats_sent += 1
        version = (self.incarnation, self.heartbeats_sent)
        reports = tuple(each.report for each in self.executions.values())
        heartbeat = WorkerHeartbeat(
            version,
            self.acknowledged,
            (*self.capacity.items(),),
            self.labels,
            self.host,
            self.mode,
            reports,
        )
        self.broadcast(heartbeat, self.masters)

    def drain(self) -> None:
        """Stop accepting tasks, but finish the current ones and serve partitions."""
        if self.mode == "serving":
            self.mode = "draining"
            self.send_heartbeat()

    def leave(self) -> None:
        """Stop all attempts and tell the master, which need not wait for a timeout."""
        self.mode = "gone"
        self.heartbeat_timer.cancel()
        self.send_heartbeat()
        self.stop_all_except(set())

    def on_worker_assignments(
        self, master: str, assignments: WorkerAssignments
    ) -> None:
        """Stop the attempts that are no longer assigned, then start the new ones."""
        if (
            assignments.version <= self.acknowledged
            or assignments.incarnation != self.incarnation
            or self.mode == "gone"
        ):
            return
        self.acknowledged = assignments.version
        self.stop_all_except({order.attempt for order in assignments.attempts})
        for order in assignments.attempts:
            if order.spec.id not in self.executions:
                run = self.executions[order.spec.id] = Execution(
                    order.spec, AttemptReport(order.attempt)
                )
                run.workflow = self.spawn(self.execute(run))
            if order.may_commit:
                self.executions[order.spec.id].authorization.set(None)

    def stop_all_except(self, attempts: set[str]) -> None:
        """Cancel and forget every attempt that is not in ``attempts``."""
        for id in [
            id
            for id, run in self.executions.items()
            if run.report.attempt not in attempts
        ]:
            self.executions.pop(id).workflow.cancel()

    # Running an attempt

    async def execute(self, run: Execution) -> None:
        """Run an attempt, store its output, and report the result."""
        try:
            result = await self.compute(run.spec)
            value = await self.publish(run, result)
            self.update_report(run, state="done", progress=1.0, value=value)
        except AttemptLost as lost:
            self.update_report(
                run,
                state="lost",
                value=str(lost)[:MAX_REASON_LENGTH],
                missing=lost.missing,
            )
        except Exception as error:  # User code must not crash the worker.
            self.update_report(
                run,
                state="failed",
                value=f"{type(error).__name__}: {error}"[:MAX_REASON_LENGTH],
            )

    def update_report(self, run: Execution, **changes: Any) -> None:
        """Update an attempt's report and send it, unless the attempt was stopped."""
        if self.executions.get(run.spec.id) is run:
            run.report = replace(run.report, **changes)
            self.send_heartbeat()

    async def compute(self, task: TaskSpec) -> TaskResult:
        """Call the task's function, or raise ValueError if its kind is unknown."""
        require(
            task.kind in self.kinds, "kind", task.kind, f"one that {self.name} knows"
        )
        return await self.kinds[task.kind](self, task)

    async def publish(self, run: Execution, result: TaskResult) -> str:
        """Store the partitions or commit the file, and return the task's value."""
        if count := run.spec.partitions:
            valid = isinstance(result, list) and len(result) == count
            require(valid, "the result", result, f"a list of {count} strings")
            parts = [text.encode() for text in result or ()]
            size = sum(map(len, parts))
            self.outputs.put(run.report.attempt, parts, size=size + count)
            self.record_usage(run.spec, "bytes_written", size)
            return ""
        if not isinstance(result, str | None):
            raise ValueError(f"the result is {result!r:.100}: it must be a string")
        if run.spec.output:
            data = (result or "").encode()
            self.record_usage(run.spec, "bytes_written", len(data))
            await self.commit(run, data)
            return ""
        return result or ""

    async def commit(self, run: Execution, data: bytes) -> None:
        """Write a temporary file, wait for authorization, and rename it atomically.

        See Dean 2004, section 3.3. The authorization follows Hadoop and Spark.
        """
        folder, name = split(run.spec.output)
        temporary = f".{name}@{run.report.attempt}"
        try:
            await self.files.write(join(folder, temporary), 0, data)
        except OSError as error:
            if error.errno != ENOSPC:
                raise
            raise AttemptLost("the file system is full") from None
        self.update_report(run, state="prepared")
        await run.authorization
        await self.fence_other_attempts(folder, temporary)
        try:
            await self.files.rename(join(folder, temporary), run.spec.output)
        except FileNotFoundError:
            raise AttemptLost("another attempt has removed its file") from None

    async def fence_other_attempts(self, folder: str, temporary: str) -> None:
        """Delete other attempts' temporary files, so that a zombie cannot commit."""
        for other in await self.files.listdir(folder):
            if (
                other != temporary
                and other.rpartition("@")[0] == temporary.rpartition("@")[0]
            ):
                with suppress(FileNotFoundError):
                    await self.files.delete(join(folder, other))

    # The interface for task functions

    def advance(self, task: TaskSpec, progress: float) -> None:
        """Record a running task's progress, from 0 to 1."""
        run = self.executions[task.id]
        run.report = replace(run.report, progress=progress)

    def record_usage(self, task: TaskSpec, resource: str, amount: float) -> None:
        """Add to the measured use of a resource, such as "bytes_read".

        Raises:
            ValueError: The amount is negative, or there are too many resources.
        """
        check_text("resource", resource, max_length=30)
        check_number("amount", amount, 0, 1e30)
        run = self.executions[task.id]
        usage = dict(run.report.usage)
        usage[resource] = usage.get(resource, 0) + amount
        run.report = replace(run.report, usage=tuple(usage.items()))

    def count(self, task: TaskSpec, counter: str, amount: int = 1) -> None:
        """Add an integer to one of a running task's counters."""
        check_text("counter", counter, max_length=200)
        check_int("amount", amount, minimum=-(2**63))
        run = self.executions[task.id]
        counters = Counter(dict(run.report.counters))
        counters[counter] += amount
        run.report = replace(run.report, counters=tuple(counters.items()))

    async def read(self, ref: DataRef) -> bytes:
        """Return the contents of an input, using the cache if it is immutable.

        Raises:
            AttemptLost: A partition cannot be fetched.
            OSError: A file cannot be read.
        """
        if not ref.version:
            return await self.load(ref)
        key = repr(
            (ref.source, ref.location, ref.version, ref.part, ref.offset, ref.size)
        )
        data: bytes | None = self.cache.get(key)
        if data is None:
            data = await self.load(ref)
            with suppress(ValueError):  # It is larger than the whole cache.
                self.cache.put(key, data)
        return data

    async def load(self, ref: DataRef) -> bytes:
        """Read an input from its source."""
        if ref.source == "task":
            return await self.fetch(ref)
        if ref.source == "file":
            return await (
                self.read_split(ref) if ref.size else self.files.read(ref.location)
            )
        if ref.source == "object":
            bucket, _, key = ref.location.partition("/")
            return await self.objects.get_object(bucket, key, ref.version)
        return ref.location.encode()

    async def read_split(self, ref: DataRef) -> bytes:
        """Read the lines that start within a byte range, including the last's end."""
        start = max(0, ref.offset - 1)
        end = ref.offset + ref.size
        data = await self.files.read(ref.location, start, end - start)
        if ref.offset:
            data = data.partition(b"\n")[2]
        while (
            data
            and not data.endswith(b"\n")
            and (more := await self.files.read(ref.location, end, DEFAULT_CHUNK_SIZE))
        ):
            rest, newline, _ = more.partition(b"\n")
            data = data + rest + newline
            end = end + len(more)
        return data

    # The shuffle

    async def fetch(self, ref: DataRef) -> bytes:
        """Return a partition from the worker that produced it.

        Raises:
            AttemptLost: That worker is unreachable or no longer has the partition.
        """
        holder = ref.hosts[0]
        try:
            if holder == self.name:
                return self.partition(ref.version, ref.part)
            return await self.fetch_from(holder, ref.version, ref.part)
        except RpcError:
            reason = f"cannot fetch the output of {ref.location} from {holder}"
            raise AttemptLost(reason, missing=ref.version) from None

    async def fetch_from(self, holder: str, attempt: str, part: int) -> bytes:
        """Download a partition chunk by chunk. An attempt's output never changes."""
        policy = RetryPolicy(
            timeout=self.period, deadline=inf, max_attempts=MAX_FETCH_ATTEMPTS
        )
        rpc = RpcClient(self, holder, policy)
        data = bytearray()
        while True:
            chunk = await rpc.call(FetchPartition(attempt, part, len(data)))
            data += chunk.data
            self.fetched += len(chunk.data)
            if len(data) >= chunk.total_size:
                return bytes(data)

    def partition(self, attempt: str, part: int) -> bytes:
        """Return a partition stored on this worker, or raise Rejected."""
        parts: list[bytes] = self.outputs.get(attempt) or []
        if not 0 <= part < len(parts):
            raise Rejected("not_found", f"no partition {part} of attempt {attempt}")
        return parts[part]

    @rpc_handler
    def on_fetch_partition(
        self, worker: str, request: FetchPartition
    ) -> PartitionChunk:
        """Serve one chunk of a partition to another worker."""
        data = self.partition(request.attempt, request.part)
        check_int("offset", request.offset, maximum=len(data))
        end = request.offset + self.shuffle_chunk_size
        return PartitionChunk(data[request.offset : end], len(data))
