"""Storage engine: puts, synced puts and lookups, compared with LevelDB and RocksDB."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from importlib import import_module
from math import inf
from operator import eq
from pathlib import Path
from random import Random
from statistics import median
from tempfile import TemporaryDirectory
from time import perf_counter, process_time, sleep

from benchmarks.report import Report, Row, comparison, describe_speedups, rounded
from benchmarks.timing import Implementation, Work, absent, present, time_all
from lessons.net import FolderDisk
from lessons.storage.storage_engine import Engine, EngineOptions

ROWS, SYNCED = 100_000, 300
PUTS, MERGES, GETS, SYNCS = (
    "puts",
    "puts with compaction",
    "lookups",
    "synced puts",
)
MEMTABLE = EngineOptions().memtable_size
FILTER = 10  # bits per key, for 1% false positives as in our engine
Pairs = list[tuple[bytes, bytes]]


def wait_until_idle() -> None:
    """Wait up to 5 s for background threads to become idle.

    Otherwise their processor time would be charged to the next implementation.
    """
    for _ in range(100):
        before = process_time()
        sleep(0.05)
        if process_time() - before < 0.001:
            return


@dataclass(frozen=True)
class Store:
    """A store under test. ``settle`` waits for pending flushes and compactions."""

    put: Callable[[bytes, bytes], object]
    get: Callable[[bytes], object]
    close: Callable[[], object]
    settle: Callable[[], object] = wait_until_idle

    def fill(self, rows: Pairs) -> None:
        """Put the rows one by one, and wait for the background work."""
        put = self.put
        for key, value in rows:
            put(key, value)
        self.settle()


Make = Callable[[Path, bool], Store]


def pairs(rows: int) -> Pairs:
    """Generate random 16-byte keys with 100-byte values."""
    rng = Random(1)
    return [(rng.randbytes(16), rng.randbytes(100)) for _ in range(rows)]


def ours(folder: Path, sync: bool) -> Store:
    """Open our storage engine on real files."""
    disk = FolderDisk("db", folder)
    engine = Engine(disk, options=EngineOptions(sync_interval=0.0 if sync else inf))
    return Store(
        engine.put,
        engine.get,
        disk.close,
        lambda: list(iter(engine.background_step, False)),
    )


def leveldb(folder: Path, sync: bool) -> Store:
    """Open LevelDB with our memtable size, Bloom filters and no compression."""
    store = import_module("plyvel").DB(
        str(folder),
        create_if_missing=True,
        write_buffer_size=MEMTABLE,
        bloom_filter_bits=FILTER,
        compression=None,
    )
    return Store(
        partial(store.put, sync=True) if sync else store.put, store.get, store.close
    )


def rocksdb(folder: Path, sync: bool, alike: bool = True) -> Store:
    """Open RocksDB, configured like our engine if ``alike`` is set.

    With the defaults, its 64 MiB memtable holds all rows, so it writes no SSTable.
    """
    rocksdict = import_module("rocksdict")
    options, tables, writes = (
        rocksdict.Options(raw_mode=True),
        rocksdict.BlockBasedOptions(),
        rocksdict.WriteOptions(),
    )
    if alike:
        tables.set_bloom_filter(FILTER, False)
        options.set_block_based_table_factory(tables)
        options.set_write_buffer_size(MEMTABLE)
        options.set_compression_type(rocksdict.DBCompressionType.none())
    store = rocksdict.Rdict(str(folder), options)
    writes.sync = sync
    store.set_write_options(writes)
    return Store(store.put, store.get, store.close)


STORES: dict[str, tuple[Make, str | None]] = {
    "Engine": (ours, None),
    "plyvel": (leveldb, "plyvel"),
    "rocksdict": (rocksdb, "rocksdict"),
    "rocksdict with 64 MiB": (partial(rocksdb, alike=False), "rocksdict"),
}


@contextmanager
def opened(make: Make, sync: bool = False) -> Iterator[Store]:
    """Yield a new store in a temporary directory."""
    with TemporaryDirectory(dir=os.environ.get("LESSONS_DISK")) as place:
        store = make(Path(place) / "store", sync)
        yield store
        store.close()


def putting(stack: ExitStack, make: Make, rows: Pairs) -> Work:
    """Prepare to put rows without syncing."""
    stack.close()  # close the previous implementation's store
    return Work(
        partial(stack.enter_context(opened(make)).fill, rows), lambda: len(rows)
    )


def getting(stack: ExitStack, make: Make, rows: Pairs) -> Work:
    """Prepare to look up previously written rows in random order."""
    stack.close()
    store = stack.enter_context(opened(make))
    store.fill(rows)
    keys, values = zip(*Random(2).sample(rows, len(rows)), strict=True)
    found: list[object] = []
    return Work(
        lambda: found.extend(map(store.get, keys)), lambda: sum(map(eq, found, values))
    )


def synced(names: list[str], rows: Pairs) -> dict[str, float]:
    """Return the median elapsed seconds of a synced put in each store.

    The stores alternate, because the speed of a disk varies over time.
    """
    seconds: dict[str, list[float]] = {name: [] for name in names}
    with ExitStack() as stack:
        stores, rng = (
            {
                name: stack.enter_context(opened(STORES[name][0], sync=True))
                for name in names
            },
            Random(3),
        )
        for key, value in rows:
            for name in rng.sample(names, len(names)):
                start = perf_counter()
                stores[name].put(key, value)
                seconds[name].append(perf_counter() - start)
    return {name: median(each) for name, each in seconds.items()}


def measure(
    repetitions: int, long: bool, rows: int = ROWS, syncs: int = SYNCED
) -> Report:
    found: list[Row] = []
    ratios: dict[str, float] = {}
    for work, prepare, count in (
        (PUTS, putting, rows),
        (MERGES, putting, 2 * rows),
        (GETS, getting, rows),
    ):
        with ExitStack() as stack:
            given = pairs(count)
            candidates = [
                Implementation(name, partial(prepare, stack, make, given), package)
                for name, (make, package) in STORES.items()
            ]
            table, compared = comparison(
                time_all(present(candidates), repetitions), "rows"
            )
        found += [{"workload": work, **row} for row in table]
        ratios |= {f"{other}, {work}": ratio for other, ratio in compared.items()}
    seconds = synced(
        [each.name for each in present(candidates[:3])], pairs(syncs * repetitions)
    )
    own = seconds.pop("Engine")
    with_sync = {other: rounded(theirs / own) for other, theirs in seconds.items()}
    ratios |= {f"{other}, {SYNCS}": ratio for other, ratio in with_sync.items()}
    return Report(
        name="engine",
        title="our storage engine, LevelDB and RocksDB",
        workload=(
            f"We write {rows:,} random 16-byte keys with 100-byte values to an empty "
            "store, and look them up. A second test writes twice as many, to trigger "
            "compaction. All engines use 4 MiB memtables, Bloom filters and no "
            "compression; RocksDB also runs with its defaults. With a sync after "
            "every write, measured in elapsed time, ours is "
            f"{describe_speedups(with_sync)}."
        ),
        unit="rows per second of processor time",
        rows=found,
        ratios=ratios,
        skipped=absent(candidates),
        conclusion=(
            "With a sync after every put, the disk takes most of the time. Without "
            "it, LevelDB and RocksDB do in C++ what our engine does in Python. The "
            "time of their background threads is included, so with a spare core their "
            "callers wait less than shown."
        ),
        repetitions=repetitions,
    )
