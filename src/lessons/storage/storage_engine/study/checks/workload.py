"""Workloads: a tester that compares an engine with a dictionary, and clients."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from math import inf
from typing import ClassVar, TypeVar

from lessons.node import Client, Disk, Request, RequestIds, RetryPolicy, RpcClient
from lessons.storage.storage_engine import Engine, EngineOptions, Snapshot, WriteBatch
from lessons.storage.storage_engine.server import ReadRow, WriteRows
from lessons.storage.storage_engine.study.checks.invariants import (
    LevelsOrdered,
    NoOrphanFiles,
)

Rows = dict[bytes, bytes]
EngineClass = Callable[..., Engine]
Reply = TypeVar("Reply")

#: Options under which three short rows fill the memtable, and two fill a table.
SMALL = EngineOptions(
    memtable_size=66,
    table_size=44,
    l0_compaction_trigger=2,
    size_ratio=2,
    manual_compaction=True,
)


class ModelTester:
    """Applies the same steps to an engine and to a dictionary, and compares them.

    The steps are ``put x 1``, ``put_unsynced x 1``, ``delete x``, ``flush``,
    ``auto_compact`` (run the compactions that are due), ``compact`` (compact
    everything), ``snapshot s``, ``close s``, ``batch x=1 y=2`` and ``reopen``.

    Attributes:
        states: The expected rows at the start and after each write.
        acked: The number of writes that the engine has reported as durable.
    """

    def __init__(
        self, engine_class: EngineClass, disk: Disk, options: EngineOptions = SMALL
    ) -> None:
        self.disk = disk
        self._open = partial(engine_class, disk, options=options)
        self.engine = self._open()
        self.states: list[Rows] = [dict(self.engine.scan())]
        self.acked = 0
        self.snapshots: dict[str, tuple[Snapshot, Rows]] = {}

    def do(self, step: str) -> None:
        """Execute one step."""
        command, *arguments = step.split()
        getattr(self, f"_{command}")(*arguments)

    def _put(self, key: str, value: str, sync: bool = True) -> None:
        batch = WriteBatch()
        batch.put(key.encode(), value.encode())
        self._write(batch, sync)

    def _put_unsynced(self, key: str, value: str) -> None:
        self._put(key, value, sync=False)

    def _delete(self, key: str) -> None:
        batch = WriteBatch()
        batch.delete(key.encode())
        self._write(batch, sync=True)

    def _batch(self, *pairs: str) -> None:
        batch = WriteBatch()
        for pair in pairs:
            key, value = pair.encode().split(b"=")
            batch.put(key, value)
        self._write(batch, sync=True)

    def _reopen(self) -> None:
        self.engine = self._open()

    def _write(self, batch: WriteBatch, sync: bool) -> None:
        rows = {**self.states[-1], **batch.rows}
        self.states.append({k: v for k, v in rows.items() if v is not None})
        self.engine.write(batch, sync)
        if sync:
            self.acked = len(self.states) - 1

    def _flush(self) -> None:
        self.engine.flush()
        if isinstance(self.engine, Engine):  # The listing's flush promises no sync.
            self.acked = len(self.states) - 1

    def _auto_compact(self) -> None:
        while self.engine.background_step():
            pass

    def _compact(self) -> None:
        self.engine.compact()

    def _snapshot(self, name: str) -> None:
        self.snapshots[name] = self.engine.snapshot(), self.states[-1]

    def _close(self, name: str) -> None:
        snapshot, _ = self.snapshots.pop(name)
        snapshot.close()

    def violations(self) -> Iterator[str]:
        """Yield the names of the invariants that the engine currently violates."""
        keys = {key for state in self.states for key in state}
        rows = self.states[-1]
        gets_match = all(self.engine.get(key) == rows.get(key) for key in keys)
        if not gets_match or list(self.engine.scan()) != sorted(rows.items()):
            yield "MatchesModel"
        if any(dict(view.scan()) != then for view, then in self.snapshots.values()):
            yield "SnapshotStable"
        if isinstance(self.engine, Engine):  # Other implementations have no levels.
            if LevelsOrdered(self.engine.tree.levels):
                yield "LevelsOrdered"
            if NoOrphanFiles(self.engine.tree.levels, self.disk):
                yield "NoOrphanFiles"


class Writer(Client):
    """Writes batches to the node "db" one at a time, and finally reads its keys.

    Args:
        batches: The new values of each batch. None deletes a key.
        pause: The seconds to wait between batches.
        timeout: The seconds to wait for a reply before retrying.
        read_at: The earliest time of the final reads, in seconds.

    Attributes:
        states: Its rows at the start, and after each batch that it has sent.
        acked: The number of batches that have been acknowledged.
        final_reads: The values that it has read.
    """

    watched: ClassVar[tuple[str, ...]] = ("states", "acked", "final_reads")

    def __init__(
        self,
        batches: Sequence[Mapping[str, str | None]],
        pause: float = 0.0,
        timeout: float = 0.2,
        read_at: float = 0.0,
    ) -> None:
        self.batches = batches
        self.pause = pause
        self.timeout = timeout
        self.read_at = read_at

    def start(self) -> None:
        """Initialise the client and start its session."""
        self.states: tuple[dict[str, str], ...] = ({},)
        self.acked = 0
        self.final_reads: dict[str, str] = {}
        self._ids = RequestIds(self)
        delay = self.timeout / 4
        policy = RetryPolicy(timeout=self.timeout, deadline=inf, base=delay, cap=delay)
        self._rpc = RpcClient(self, "db", policy)
        super().start()

    async def session(self) -> None:
        """Write every batch, and then read every key."""
        for rows in self.batches:
            await self.write(rows)
            await self.sleep(self.pause)
        await self.sleep(max(0.0, self.read_at - self.monotonic))
        for key in self.states[-1]:
            await self.read(key)

    async def write(self, rows: Mapping[str, str | None]) -> None:
        """Write a batch, retrying until it is acknowledged."""
        merged = {**self.states[-1], **rows}
        state = {key: value for key, value in merged.items() if value is not None}
        self.states = (*self.states, state)
        encoded = tuple(
            (key.encode(), None if value is None else value.encode())
            for key, value in rows.items()
        )
        await self.call_with_retry(WriteRows(encoded, self._ids.next()))
        self.acked += 1

    async def read(self, key: str) -> None:
        """Read a key into ``final_reads``."""
        reply = await self.call_with_retry(ReadRow(key.encode()))
        value = (reply.value or b"nothing").decode()
        self.final_reads = {**self.final_reads, key: value}

    async def call_with_retry(self, request: Request[Reply]) -> Reply:
        """Send a request until it succeeds, as one operation in the history."""
        operation = self.begin(type(request).__name__, request)
        reply = await self._rpc.call(request)
        operation.ok(reply)
        return reply


class Reader(Writer):
    """Reads a counter every ``pause`` seconds, and records its ``highest`` value."""

    watched = ("highest",)

    def __init__(self, key: str, pause: float) -> None:
        super().__init__((), pause)
        self.key = key.encode()

    async def session(self) -> None:
        """Read the counter until the simulation ends."""
        self.highest = 0
        while True:
            reply = await self.call_with_retry(ReadRow(self.key))
            self.highest = max(self.highest, int(reply.value or 0))
            await self.sleep(self.pause)
