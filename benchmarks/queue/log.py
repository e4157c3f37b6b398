"""Message queue: log appends and reads, compared with litequeue and Valkey."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager
from functools import partial
from importlib import import_module
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from time import perf_counter
from typing import Any, NamedTuple

from benchmarks.report import Report, Row, rounded
from benchmarks.timing import (
    Implementation,
    Work,
    absent,
    check_equal,
    present,
    time_all,
)
from lessons.dataflow.message_queue.log import PartitionLog
from lessons.dataflow.message_queue.records import batch_of
from lessons.net import FolderDisk
from lessons.real import Missing, valkey

RECORDS, SERVED, BATCH = 20_000, 5_000, 100
# Synced runs are shorter by this factor, so that the implementations alternate quickly
# and see the disk in the same state.
SYNCED_DIVISOR = 25
VALUE = b"x" * 100
RECORD = 1_700_000_000_000, None, VALUE, ()


class Queue(NamedTuple):
    """A queue under test: ``append`` writes a batch, and ``read`` counts records."""

    append: Callable[[int], object]
    read: Callable[[], int]


Opened = Callable[[], AbstractContextManager[Queue]]


@contextmanager
def on_files() -> Iterator[PartitionLog]:
    """Yield an empty log backed by real files."""
    with TemporaryDirectory() as place, closing(FolderDisk("b1", Path(place))) as disk:
        yield PartitionLog(disk, "orders")


@contextmanager
def ours(sync: bool = False, marked: bool = True) -> Iterator[Queue]:
    """Yield our partition log, which passes each batch to the operating system.

    With ``marked=False``, a sync omits the marker that records how much of the log is
    durable, which shows the cost of that marker.
    """
    with on_files() as log:

        def append(count: int) -> None:
            log.append(batch_of((RECORD,) * count), epoch=1)
            if sync:
                (log if marked else log.disk).sync()

        yield Queue(append, lambda: sum(len(batch.records) for batch in log.batches()))


@contextmanager
def litequeue() -> Iterator[Queue]:
    """Yield a litequeue, which commits each batch to SQLite without syncing."""
    with TemporaryDirectory() as place:
        queue, text = (
            import_module("litequeue").LiteQueue(str(Path(place) / "queue")),
            VALUE.decode(),
        )

        def batch(count: int) -> None:
            with queue.transaction():
                for _ in range(count):
                    queue.put(text)

        yield Queue(
            lambda count: queue.put(text) if count == 1 else batch(count), queue.qsize
        )
        queue.conn.close()


@contextmanager
def stream(sync: bool = False) -> Iterator[Queue]:
    """Yield a Valkey stream, which is in memory unless ``sync`` is set."""
    settings: dict[str, Any] = (
        {"appendonly": "yes", "appendfsync": "always"} if sync else {}
    )
    with valkey(**settings) as server:
        client, fields = server.primary.client(), {"value": VALUE}
        client.ping()  # connects

        def batch(count: int) -> None:
            pipe = client.pipeline(transaction=False)
            for _ in range(count):
                pipe.xadd("orders", fields)
            pipe.execute()

        yield Queue(
            lambda count: client.xadd("orders", fields) if count == 1 else batch(count),
            lambda: len(client.xrange("orders")),
        )


def appending(stack: ExitStack, opened: Opened, size: int, records: int) -> Work:
    """Prepare to append records in batches of ``size``."""
    append, read = stack.enter_context(opened())

    def run() -> None:
        for _ in range(records // size):
            append(size)

    return Work(run, read)


def rates(opened: Opened, size: int, records: int) -> tuple[float, float]:
    """Return the records appended and read per second of elapsed time.

    Raises UnequalWork if a record is missing.
    """
    with ExitStack() as stack:
        work = appending(stack, opened, size, records)
        start = perf_counter()
        work.run()
        written, found, end = perf_counter(), work.count(), perf_counter()
    check_equal({"the writer": [records], "the reader": [found]}, tolerance=0.0)
    return records / (written - start), records / (end - written)


#: For each ratio: the workload's label, the batch size, our queue and Valkey's.
VALKEY_WORKLOADS: dict[str, tuple[str, int, Opened, Opened]] = {
    "Valkey, one by one": ("one by one", 1, ours, stream),
    f"Valkey, in batches of {BATCH}": (f"batches of {BATCH}", BATCH, ours, stream),
    "Valkey, synced": (
        "one by one, synced",
        1,
        partial(ours, True),
        partial(stream, True),
    ),
    "Valkey, synced, unmarked": (
        "synced, without our end marker",
        1,
        partial(ours, True, False),
        partial(stream, True),
    ),
}


def row(workload: str, our_rate: float, other: str, their_rate: float) -> Row:
    """Return a row that compares our log's rate with another queue's."""
    figures = {
        "our log": rounded(our_rate),
        "other system": rounded(their_rate),
    }
    return {"workload": workload, "compared with": other, **figures}


def compare_with_valkey(repetitions: int, records: int) -> dict[str, Row]:
    """Compare our log with Valkey in elapsed time, alternating between them."""
    rows = {}
    for name, (workload, size, *both) in VALKEY_WORKLOADS.items():
        count = records // SYNCED_DIVISOR if "synced" in name else records
        samples = [
            [rate for each in both for rate in rates(each, size, count)]
            for _ in range(repetitions)
        ]
        our_rate, our_reads, their_rate, their_reads = (
            median(each) for each in zip(*samples, strict=True)
        )
        rows[name] = row(workload, our_rate, "Valkey", their_rate)
        if size == BATCH:
            rows["Valkey, read"] = row(
                "reading those batches", our_reads, "Valkey", their_reads
            )
    return rows


def measure(
    repetitions: int, long: bool, records: int = RECORDS, served: int = SERVED
) -> Report:
    """Compare with litequeue on ``records`` records, and with Valkey on ``served``."""
    rows = {}
    for name, workload, size in (
        ("litequeue, in batches", f"batches of {BATCH}", BATCH),
        ("litequeue", "one by one", 1),
    ):
        with ExitStack() as stack:
            candidates = [
                Implementation(
                    "PartitionLog", partial(appending, stack, ours, size, records)
                ),
                Implementation(
                    "litequeue",
                    partial(appending, stack, litequeue, size, records),
                    "litequeue",
                ),
            ]
            our_rate, *others = time_all(present(candidates), repetitions)
        for other in others:
            rows[name] = row(
                workload, our_rate.median, other.implementation.label, other.median
            )
    skipped = absent(candidates)
    try:
        rows |= compare_with_valkey(repetitions, served)
    except Missing as missing:
        skipped["Valkey"] = str(missing)
    ratios = {
        name: rounded(float(each["our log"]) / float(each["other system"]))
        for name, each in rows.items()
    }
    return Report(
        name="queue",
        title="log throughput",
        workload=(
            "records per second, at 100 bytes each. The litequeue rows use "
            f"{records:,} records and processor time; the Valkey rows use {served:,} "
            f"({served // SYNCED_DIVISOR} if synced) and elapsed time."
        ),
        unit="records per second",
        rows=[*rows.values()]
        or [{"workload": "one by one", "our log": rounded(our_rate.median)}],
        ratios=ratios,
        skipped=skipped,
        conclusion=conclusion(ratios),
        repetitions=repetitions,
    )


def conclusion(ratios: dict[str, float]) -> str:
    """Summarise the speed-ups."""
    summary = (
        "; ".join(f"{ratio:g} times {name}" for name, ratio in ratios.items())
        or "unknown, because no other implementation is installed"
    )
    return (
        f"Our speed-up: {summary}. litequeue maintains two indexes. Valkey is a "
        "server, so each call crosses the network, whereas our log runs in the "
        "caller's process, without replication. Our sync flushes two files, the "
        "segment and the marker of its durable end, while Valkey flushes one."
    )
