"""A transaction: it reads a snapshot, locks what it changes, and buffers its writes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from lessons.storage.distributed_sql.data.mvcc import MAX_KEY_SIZE
from lessons.storage.distributed_sql.errors import (
    InvalidTransactionState,
    LockNotAvailable,
    RetryTransaction,
    StatementCancelled,
)
from lessons.storage.distributed_sql.isolation import IsolationLevel
from lessons.storage.distributed_sql.messages import (
    LockRows,
    ReadRows,
    RowsLocked,
    ShardWork,
    TxId,
    UnlockRows,
)
from lessons.storage.distributed_sql.pushdown import execute_distributed
from lessons.storage.distributed_sql.sql.locking import (
    HeldLocks,
    Locks,
    Writes,
    is_query,
    locks_for,
    removes_parent,
    with_intentions,
)
from lessons.storage.distributed_sql.sql.router import (
    RowsByShard,
    shards_of,
    table_of,
    write_batches,
)
from lessons.storage.distributed_sql.sql.sequences import Sequences, split_locks
from lessons.storage.sql_engine import (
    PREFIX_END,
    Execution,
    Fetch,
    Row,
    SqlError,
    SqlResult,
    as_sql_errors,
    encode_key,
    plan_query,
)
from lessons.storage.sql_engine.ast import (
    Name,
    Select,
    SelectItem,
    Statement,
    TableName,
)
from lessons.storage.sql_engine.plan import GroupRows
from lessons.storage.sql_engine.tree import walk

if TYPE_CHECKING:
    from lessons.storage.distributed_sql.sql.server import SqlServer

KeyRange = tuple[bytes, bytes]

MAX_READ_SET_BYTES = 200_000
# Rows are measured with ascii(). These limits ensure that one fits in a message.
MAX_ROW_SIZE = 750_000
MAX_RESULT_ROW_SIZE = 2 * MAX_ROW_SIZE


@dataclass
class StatementReads:
    """The ranges that a statement has read, and the keys of rows that it must lock."""

    ranges: list[KeyRange] = field(default_factory=list)
    rows: list[bytes] = field(default_factory=list)


class SqlTransaction:
    """A transaction, as its SQL server sees it.

    Args:
        server: The SQL server, which is also the coordinator.
        level: The isolation level.
        implicit: Whether it is a single statement without BEGIN.
        read_only: Whether writes and locks are forbidden.
        read_from_backups: Whether to send reads to backups.

    Attributes:
        snapshot: The timestamp at which the current statement reads.
        writes: The buffered writes. Shards receive them at commit.
        read_set: The ranges to validate at commit, with their read timestamps.
        lock_epochs: The epoch of its locks at each shard that it has asked for any.
    """

    def __init__(
        self,
        server: SqlServer,
        level: IsolationLevel,
        implicit: bool,
        read_only: bool = False,
        read_from_backups: bool = False,
    ) -> None:
        self.server = server
        self.router = server.router
        self.level = level
        self.implicit = implicit
        self.read_only = read_only
        self.read_from_backups = read_from_backups
        self.id = TxId("", server.name, 0)  # It is named after its start timestamp.
        self.snapshot = server.latest_timestamp
        self.started = server.monotonic
        self.current_timestamp = server.now  # The value of now(), as in PostgreSQL.
        self.reset_deadline()
        self.has_executed = False
        self.writes: Writes = {}
        self.bytes_written = 0
        self.read_set: dict[KeyRange, int] = {}
        self.read_set_bytes = 0
        self.held = HeldLocks(server.limits.max_row_locks)
        self.lock_epochs: dict[str, int] = {}
        self.sequences = Sequences(self)

    async def begin(self) -> None:
        """Get a start timestamp and the schema at that time, or raise ``SqlError``."""
        self.server.running.add(self)
        try:
            self.snapshot = await self.server.timestamp()
            start = self.snapshot.time
            self.id = TxId(f"{self.server.name}-{start}", self.server.name, start)
            self.schema = self.initial_schema = await self.server.schema_for(self)
        except SqlError:
            self.rollback()
            raise

    async def refresh_snapshot(self) -> None:
        """Move to a new snapshot, or raise ``RetryTransaction``."""
        previous = self.snapshot
        self.snapshot = await self.server.timestamp()
        if self.snapshot.schema != previous.schema:
            raise RetryTransaction("the schema has changed")
        if self.implicit:
            self.read_set = {}
            self.read_set_bytes = 0

    def reset_deadline(self) -> None:
        """Start the timeout of a new statement."""
        self.deadline = self.server.monotonic + self.server.limits.statement_timeout

    def check_deadline(self, reason: str) -> None:
        """Raise ``StatementCancelled`` if the statement may not wait any longer."""
        if self.server.monotonic >= self.deadline:
            raise StatementCancelled(
                f"the statement was cancelled or timed out: {reason}"
            )

    def _check_writable(self) -> None:
        if self.read_only:
            raise InvalidTransactionState(
                "a READ ONLY transaction cannot write or lock"
            )

    # Statements

    async def execute(
        self, statement: Statement, values: Sequence[object]
    ) -> SqlResult:
        """Run a statement. If it raises ``SqlError``, it has written nothing."""
        if not is_query(statement):
            self._check_writable()
        if not (self.level.one_snapshot or self.implicit):
            await self.refresh_snapshot()
        result, reads = await self.evaluate_and_lock(statement, values)
        writes = result.batch.rows
        if writes:
            # At any level, a child row that is newer than our snapshot would be
            # orphaned.
            if removes_parent(self.schema, writes):
                self.add_to_read_set(reads.ranges)
            self.writes = self.writes | writes  # Savepoints share the old dictionary.
            self.bytes_written += _size_of(writes)
        self.schema = result.schema or self.schema
        return result

    async def evaluate_and_lock(
        self, statement: Statement, values: Sequence[object]
    ) -> tuple[SqlResult, StatementReads]:
        """Evaluate a statement and lock its rows, repeating if they have changed."""
        wait_policy = statement.wait if isinstance(statement, Select) else ""
        skipped: Writes = {}
        while True:
            try:
                result, reads = await self.evaluate(statement, values, skipped)
                self._check_size(result)
                result = await self.sequences.commit(result)
            except SqlError:
                self.sequences.release()
                raise
            if is_query(statement):
                return result, reads
            locks = locks_for(statement, self.schema, result, reads.rows)
            locks, counters = split_locks(locks)
            reply = await self.lock(locks, result.batch.rows, wait=not wait_policy)
            if reply.stale:
                await self.restart_statement()
            elif not reply.busy:
                await self.sequences.own(counters)
                return result, reads
            elif wait_policy == "skip locked" and reply.busy in reads.rows:
                skipped[reply.busy] = None
            else:
                raise LockNotAvailable("another transaction holds a conflicting lock")
            self.check_deadline("its rows keep changing")

    async def restart_statement(self) -> None:
        """Handle a row that has changed since the snapshot.

        If the client may have seen the old value, repeating only this statement could
        lose an update, so the transaction must abort (first updater wins).
        """
        if self.level.one_snapshot and not self.implicit:
            raise RetryTransaction("a row has changed since the snapshot")
        await self.refresh_snapshot()

    async def evaluate(
        self, statement: Statement, values: Sequence[object], skipped: Writes
    ) -> tuple[SqlResult, StatementReads]:
        """Evaluate a statement on the snapshot, ignoring the ``skipped`` rows.

        A locking query on a single table locks only the rows within its LIMIT.
        """
        match statement:
            case Select(
                source=TableName(name), distinct=False, ctes=(), set_operations=()
            ) if statement.lock and statement.limit and not self._groups(statement):
                table = self.schema.table(name)
                key_items = tuple(
                    SelectItem(Name("", column), f"key {column}")
                    for column in table.primary_key
                )
                with_key = replace(statement, items=statement.items + key_items)
                result, reads = await self._run_plan(with_key, values, skipped)
                width = len(result.columns) - len(key_items)
                keys = (row[width:] for row in result.rows)
                reads.rows = [encode_key(table.number, *key) for key in keys]
                without_key = replace(
                    result,
                    columns=result.columns[:width],
                    types=result.types[:width],
                    rows=tuple(row[:width] for row in result.rows),
                )
                return without_key, reads
        return await self._run_plan(statement, values, skipped)

    def _groups(self, query: Select) -> bool:
        with as_sql_errors():  # Planning evaluates constant expressions.
            plan = plan_query(query, self.schema)
        return any(isinstance(node, GroupRows) for node in walk(plan))

    async def _run_plan(
        self, statement: Statement, values: Sequence[object], skipped: Writes
    ) -> tuple[SqlResult, StatementReads]:
        """Drive the SQL engine, answering its fetches from the shards."""
        now = self.current_timestamp
        execution = execute_distributed(statement, values, self.schema, now)
        dirty = self.level.dirty_reads and is_query(statement)
        reads = StatementReads()
        answers: list[list[Row]] | None = None
        rows = 0
        while True:
            rows += sum(map(len, answers or ()))
            step = partial(_advance, execution, answers)
            fetches = await self.server.compute(self, statement, rows, step)
            if isinstance(fetches, SqlResult):
                return fetches, reads
            if len(fetches) == 1 and self.sequences.is_shared(fetches[0]):
                answers = [await self.sequences.read(fetches[0])]
                continue
            try:
                found = await self.read(fetches, skipped, dirty)
            except SqlError:
                # An error also tells the client something about the rows.
                if self.level.validates_reads:
                    self.add_to_read_set((each.start, each.end) for each in fetches)
                raise
            answers = [
                self._merge(fetch, parts, reads)
                for fetch, parts in zip(fetches, found, strict=True)
            ]

    async def read(
        self, fetches: tuple[Fetch, ...], skipped: Writes, dirty: bool = False
    ) -> list[RowsByShard]:
        """Return the rows of each fetch, including this transaction's own writes."""
        request = ReadRows(
            shard="",
            map_version=self.snapshot.map_version,
            time=self.snapshot.time,
            fetches=fetches,
            dirty_reader=self.id.name if dirty else "",
        )
        own_writes = self.writes | skipped if skipped else self.writes
        return await self.router.read(
            request, own_writes, self.check_deadline, self.read_from_backups
        )

    def _merge(
        self, fetch: Fetch, parts: RowsByShard, reads: StatementReads
    ) -> list[Row]:
        """Merge the rows from several shards into key order, and strip their keys."""
        rows = [row for part in parts.values() for row in part]
        reads.ranges.append((fetch.start, fetch.end))
        if self.level.validates_reads:
            self.record_read(fetch, rows)
        if isinstance(fetch.plan, GroupRows):
            return rows
        rows.sort(key=_key_of)
        if fetch.lock:
            reads.rows += map(_key_of, rows)
        return [row[1:] for row in rows]

    def record_read(self, fetch: Fetch, rows: list[Row]) -> None:
        """Record the whole range, not only the rows found, to detect phantoms."""
        self.add_to_read_set([(fetch.start, fetch.end)])

    def add_to_read_set(self, ranges: Iterable[KeyRange]) -> None:
        """Add ranges to validate at commit. A full read set adds whole tables."""
        for start, end in ranges:
            if (start, end) in self.read_set or start in self.sequences.owned:
                continue
            self.read_set_bytes += len(start) + len(end)
            is_full = len(self.read_set) >= self.server.limits.max_read_ranges
            if is_full or self.read_set_bytes > MAX_READ_SET_BYTES:
                start = table_of(start)
                end = start + PREFIX_END
            self.read_set.setdefault((start, end), self.snapshot.time)

    def _check_size(self, result: SqlResult) -> None:
        """Reject a statement whose writes or output could not be sent or read back."""
        writes = result.batch.rows
        check_result_size(result)
        if writes:
            _check_limit("a key", max(map(len, writes)), MAX_KEY_SIZE)
            _check_limit("an encoded row", _largest(writes.values()), MAX_ROW_SIZE)
            total = self.bytes_written + _size_of(writes)
            _check_limit("the transaction", total, self.server.limits.max_write_bytes)

    # Locks

    async def lock(
        self, locks: Locks, writes: Writes, wait: bool, since: int | None = None
    ) -> RowsLocked:
        """Acquire locks one shard at a time, and stop at the first that fails.

        A row is stale if it has changed after ``since``, by default the snapshot.
        """
        locks = self.held.to_request(locks)
        if not locks:
            return RowsLocked(0)
        wait_until = self.server.monotonic + self.server.limits.lock_timeout
        # Dirty reads are best effort, so a large statement reveals only one batch.
        revealed = self.router.by_shard(dict(next(write_batches(writes.items()), ())))
        for shard, wanted in self.router.by_shard(locks).items():
            request = LockRows(
                self.id,
                since or self.snapshot.time,
                with_intentions(wanted),
                revealed.get(shard, ()),
                wait,
            )
            reply = await self._lock_at(shard, request)
            while reply.busy and request.wait:
                self.check_deadline("it is waiting for a lock")
                request = replace(request, wait=self.server.monotonic < wait_until)
                reply = await self._lock_at(shard, request)
            if reply.busy or reply.stale:
                return reply
        self.held.granted(locks)
        return RowsLocked(0)

    async def _lock_at(self, shard: str, request: LockRows) -> RowsLocked:
        epoch = self.lock_epochs.setdefault(shard, 0)
        reply: RowsLocked = await self.router.call_with_retry(
            shard, request, self.check_deadline
        )
        if epoch not in (0, reply.lock_epoch):
            raise RetryTransaction("its locks were lost")
        self.lock_epochs[shard] = reply.lock_epoch
        return reply

    async def lock_table(self, name: str, mode: str, wait: bool, refresh: bool) -> None:
        """Lock a whole table at every shard, or raise ``SqlError``.

        With ``refresh``, a changed row moves the snapshot instead of conflicting.
        """
        self._check_writable()
        locks = {encode_key(self.schema.table(name).number): mode}
        while (reply := await self.lock(locks, {}, wait)).stale:
            await (self.refresh_snapshot() if refresh else self.restart_statement())
        if reply.busy:
            raise LockNotAvailable(f"another transaction holds a lock on {name}")

    # Commit and rollback

    async def commit(self) -> None:
        """Commit. A transaction that has only read a snapshot needs no messages.

        Raises:
            RetryTransaction: The transaction was aborted.
            CommitUnknown: Its home shard did not report the outcome.
        """
        try:
            if any(self.lock_epochs.values()):
                await self.server.commit(self.id.name, self.work_by_shard())
        finally:
            self.server.running.remove(self)

    def work_by_shard(self) -> dict[str, ShardWork]:
        """Return the work of each shard that holds locks or must validate reads."""
        writes = self.router.by_shard(self.writes)
        reads: dict[str, list[tuple[bytes, bytes, int]]] = {
            shard: [] for shard in (*self.lock_epochs, *writes)
        }
        for (start, end), time in self.read_set.items():
            for shard in shards_of(self.router.map_cache.map, start, end):
                reads.setdefault(shard, []).append((start, end, time))
        # The home shard must hold locks, because releasing them is how it aborts.
        home = min(shard for shard, epoch in self.lock_epochs.items() if epoch)
        return {
            shard: ShardWork(
                self.id,
                writes.get(shard, ()),
                tuple(ranges),
                self.lock_epochs.get(shard, 0),
                self.snapshot.schema,
                alters_schema=self.schema is not self.initial_schema,
                home=home,
            )
            for shard, ranges in sorted(reads.items())
        }

    def rollback(self) -> None:
        """Release the locks. No shard has the writes, so there is nothing to undo."""
        if self in self.server.running:
            self.server.running.remove(self)
            shards = self.router.map_cache.map.shards
            locked = {each.primary for each in shards if each.name in self.lock_epochs}
            self.server.broadcast(UnlockRows(self.id.name), sorted(locked))


def _advance(
    execution: Execution, answers: list[list[Row]] | None
) -> tuple[Fetch, ...] | SqlResult:
    """Run a statement until it needs more rows or has its result."""
    with as_sql_errors():
        try:
            return next(execution) if answers is None else execution.send(answers)
        except StopIteration as end:
            result: SqlResult = end.value
            return result


def check_result_size(result: SqlResult) -> None:
    """Raise ``SqlError`` if a row of a result is too large to send to the client."""
    _check_limit("a result row", _largest(result.rows), MAX_RESULT_ROW_SIZE)


def _key_of(row: Row) -> bytes:
    """Return the key that a shard has put in front of a row."""
    key: bytes = row[0]
    return key


def _size_of(writes: Writes) -> int:
    return sum(len(key) + len(value or b"") for key, value in writes.items())


def _largest(values: Iterable[object]) -> int:
    return max(map(len, map(ascii, values)), default=0)


def _check_limit(what: str, size: int, limit: int) -> None:
    if size > limit:
        raise SqlError(f"{what} would have {size:,} bytes; the limit is {limit:,}")
