"""Tests of the engine across flushes, compactions, restarts and faults."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from math import inf
from random import Random
from typing import Any

import pytest

from lessons.node import Corrupt, DiskFull, MemoryDisk, SyncFailed
from lessons.sim import DiskModel, SimDisk
from lessons.storage.storage_engine import (
    Engine,
    EngineClosed,
    EngineOptions,
    Snapshot,
    WriteAheadLog,
    WriteBatch,
)
from lessons.storage.storage_engine.study.checks.audit import PowerCutCheck
from lessons.storage.storage_engine.study.checks.invariants import (
    LevelsOrdered,
    NoOrphanFiles,
)
from lessons.storage.storage_engine.study.checks.naive import SplitKeyVersions
from lessons.storage.storage_engine.study.checks.workload import SMALL, ModelTester
from tests.sim.test_write_outcomes import Still

Rows = dict[bytes, bytes]


class RandomRun:
    """Applies random operations to an engine and to a dictionary."""

    def __init__(self, seed: int) -> None:
        self.rng, self.disk = Random(seed), MemoryDisk("db")
        chosen = {
            "memtable_size": (80, 300, 1000),
            "table_size": (50, 200),
            "size_ratio": (2, 4),
            "l0_compaction_trigger": (1, 2, 4),
        }
        settings: dict[str, Any] = {
            name: self.rng.choice(values) for name, values in chosen.items()
        }
        compaction = self.rng.choice(["leveled", "tiered"])
        self.options = EngineOptions(
            **settings,
            l0_stop_trigger=6,
            compaction=compaction,
            manual_compaction=self.rng.random() < 0.3,
        )
        self.rows: Rows = {}
        self.open()

    def open(self) -> None:
        self.engine = Engine(self.disk, options=self.options)
        self.snapshots: list[tuple[Snapshot, Rows]] = []
        assert NoOrphanFiles(self.engine.tree.levels, self.disk) is None

    def key(self) -> bytes:
        return bytes(self.rng.choices(b"ab\x00\xff", k=self.rng.randint(0, 3)))

    def write(self) -> None:
        batch = WriteBatch()
        for _ in range(self.rng.randint(1, 3)):
            key = self.key()
            if self.rng.random() < 0.6:
                self.rows[key] = self.rng.randbytes(self.rng.randint(0, 20))
                batch.put(key, self.rows[key])
            else:
                self.rows.pop(key, None)
                batch.delete(key)
        self.engine.write(batch, sync=self.rng.random() < 0.5)

    def delete(self) -> None:
        key = self.key()
        assert self.engine.delete(key) == (self.rows.pop(key, None) is not None)

    def snapshot(self) -> None:
        self.snapshots.append((self.engine.snapshot(), dict(self.rows)))
        if len(self.snapshots) > 3:
            self.snapshots.pop(self.rng.randrange(4))[0].close()

    def merge(self) -> None:
        self.rng.choice(
            [
                self.engine.flush,
                self.engine.background_step,
                lambda: self.engine.compact(self.key(), self.key()),
            ]
        )()

    def read(self) -> None:
        source, rows = self.rng.choice([(self.engine, self.rows), *self.snapshots])
        key, start, end, prefix = (
            self.key(),
            self.key(),
            self.rng.choice([None, self.key()]),
            self.key()[:1],
        )
        limit, reverse = self.rng.choice([None, 0, 1, 3]), self.rng.random() < 0.5
        assert source.get(key) == rows.get(key)
        wanted = [
            each
            for each in sorted(rows.items())
            if start <= each[0] and each[0].startswith(prefix)
        ]
        wanted = [each for each in wanted if end is None or each[0] < end][
            :: -1 if reverse else 1
        ][:limit]
        assert (
            list(source.scan(start, end, prefix=prefix, limit=limit, reverse=reverse))
            == wanted
        )

    def check(self) -> None:
        assert dict(self.engine.scan()) == self.rows
        assert LevelsOrdered(self.engine.tree.levels) is None


@pytest.mark.extended
@pytest.mark.parametrize("first", range(0, 40, 10))
def test_engine_matches_a_dictionary(first: int) -> None:
    for seed in range(first, first + 10):
        run = RandomRun(seed)
        for _ in range(200):
            actions = (
                [run.write] * 6 + [run.read] * 4 + [run.delete, run.snapshot, run.merge]
            )
            run.rng.choice(
                [*actions, run.open] if run.rng.random() < 0.2 else actions
            )()
        run.check()
        run.engine.verify()


@pytest.mark.extended
def test_power_cuts_leave_a_prefix_with_all_acknowledged_writes() -> None:
    words = ("put", "put", "put_unsynced", "delete", "flush", "auto_compact", "compact")
    for seed in range(25):
        rng, steps = Random(seed), []
        for _ in range(rng.randint(4, 8)):
            word, key = rng.choice(words), rng.choice("xyz")
            steps.append(
                {
                    "put": f"put {key} 1",
                    "put_unsynced": f"put_unsynced {key} 2",
                    "delete": f"delete {key}",
                }.get(word, word)
            )
        options = replace(
            SMALL,
            memtable_size=rng.choice([10, 66, 150]),
            compaction=rng.choice(["leveled", "tiered"]),
        )
        assert PowerCutCheck("; ".join(steps), options)(Engine) == (), (steps, options)


def test_scan_ignores_later_writes_and_pins_its_files() -> None:
    engine = Engine(MemoryDisk("db"), options=SMALL)
    for number in range(20):
        engine.put(b"%02d" % number, b"old")
    rows = engine.scan()
    first = next(rows)
    for number in range(20):
        engine.put(b"%02d" % number, b"new")
    engine.compact()
    assert [first, *rows] == [(b"%02d" % number, b"old") for number in range(20)]
    assert engine.status().oldest_snapshot_age is None and len(
        list(engine.tree.levels)
    ) == len(engine.tree._table_files())


def test_status_reports_unsynced_writes_and_old_snapshots() -> None:
    now = [0.0]
    engine = Engine(
        MemoryDisk("db"), options=EngineOptions(sync_interval=5.0, clock=lambda: now[0])
    )
    engine.put(b"k", b"v")
    forgotten = engine.snapshot()
    now[0] = 3.0
    engine.put(b"k", b"w")
    status = engine.status()
    assert (status.unsynced[1], status.oldest_snapshot_age) == (
        3.0,
        1,
    ) and status.unsynced[0] > 0
    now[0] = 6.0
    engine.background_step()
    forgotten.close()
    assert (engine.unsynced(), engine.status().oldest_snapshot_age) == ((0, 0.0), None)


def test_without_a_log_only_flushed_writes_survive() -> None:
    disk, options = MemoryDisk("db"), EngineOptions(use_wal=False)
    engine = Engine(disk, options=options)
    engine.put(b"k", b"1")
    engine.flush()
    engine.put(b"k", b"2")
    reader = Engine(disk, options=EngineOptions(read_only=True))
    assert engine.unsynced()[0] > 0 and reader.get(b"k") == b"1"
    engine.close()
    assert Engine(disk).get(b"k") == b"2"


def test_writes_stall_when_level_0_is_full() -> None:
    # With such a large table size, writes trigger almost no compaction steps.
    options = replace(
        SMALL, manual_compaction=False, l0_stop_trigger=2, table_size=10_000
    )
    engine = Engine(MemoryDisk("db"), options=options)
    for number in range(200):
        engine.put(b"%03d" % number, b"value")
        assert engine.status().levels[:1] == () or engine.status().levels[0][0] <= 2
    manual_compaction = Engine(
        MemoryDisk("db"), options=replace(SMALL, l0_stop_trigger=2)
    )
    for number in range(20):
        manual_compaction.put(b"%03d" % number, b"value")
    assert (
        manual_compaction.stall_reason
        == "compaction is behind: level 0 has 6 tables, the limit is 2"
    )


def test_full_disk_rejects_writes_and_serves_reads() -> None:
    disk = SimDisk("db", DiskModel(), Random(1), Still())
    engine, rows = Engine(disk, options=SMALL), {}
    disk.capacity = 3000
    for number in range(300):
        try:
            engine.put(b"%03d" % number, b"value")
            rows[b"%03d" % number] = b"value"
            engine.background_step()
        except DiskFull:
            assert dict(engine.scan()) == rows
    assert 5 < len(rows) < 300
    disk.capacity = None
    engine.put(b"more", b"room")
    disk.crash()
    assert dict(Engine(disk, options=SMALL).scan()) == rows | {b"more": b"room"}


def test_failed_sync_requires_reopening() -> None:
    disk = SimDisk("db", DiskModel(), Random(1), Still())
    engine = Engine(disk)
    engine.put(b"k", b"1")
    disk.failing = True
    for _ in range(2):
        with pytest.raises(SyncFailed):
            engine.put(b"k", b"2")
    disk.crash()
    assert Engine(disk).get(b"k") == b"1"


def test_read_only_engine_changes_nothing() -> None:
    disk = MemoryDisk("db")
    engine = Engine(disk, options=SMALL)
    for number in range(30):
        engine.put(b"%02d" % number, b"value")
    disk.write("db.000999.table", 0, b"litter")
    before = {name: disk.read(name) for name in disk.files()}
    reader = Engine(disk, options=replace(SMALL, read_only=True))
    assert list(reader.scan()) == list(engine.scan())
    for action in (
        lambda: reader.put(b"k", b"v"),
        reader.flush,
        reader.sync,
        reader.background_step,
    ):
        with pytest.raises(EngineClosed, match="read-only"):
            action()
    reader.close()
    assert {name: disk.read(name) for name in disk.files()} == before


def test_closed_engine_and_snapshot_reject_use() -> None:
    engine = Engine(MemoryDisk("db"))
    snapshot = engine.snapshot()
    snapshot.close()
    snapshot.close()
    with pytest.raises(EngineClosed, match="the snapshot at sequence 0 is closed"):
        snapshot.get(b"k")
    engine.close()
    engine.close()
    for action in (
        lambda: engine.get(b"k"),
        engine.scan,
        engine.snapshot,
        lambda: engine.put(b"k", b"v"),
    ):
        with pytest.raises(EngineClosed, match="the engine is closed"):
            action()


@pytest.mark.parametrize(
    ("action", "error", "text"),
    [
        (
            lambda engine: engine.put("k", b""),
            TypeError,
            "key is 'k': it must be bytes",
        ),
        (lambda engine: engine.put(b"k", 1), TypeError, "value is 1: it must be bytes"),
        (lambda engine: engine.get("k"), TypeError, "key is 'k': it must be bytes"),
        (
            lambda engine: engine.put(bytes(2**16 + 1), b""),
            ValueError,
            "key has 65,537 bytes: the limit is 65,536",
        ),
        (
            lambda engine: engine.put(b"", bytes(2**24 + 1)),
            ValueError,
            "value has 16,777,217 bytes",
        ),
        (lambda engine: engine.scan("a"), TypeError, "start is 'a': it must be bytes"),
        (
            lambda engine: engine.scan(limit=-1),
            ValueError,
            "limit is -1: it must be an integer from 0",
        ),
        (lambda engine: engine.scan(limit=True), ValueError, "limit is True"),
        (lambda engine: engine.scan(end=0), TypeError, "end is 0: it must be bytes"),
        (
            lambda engine: engine.scan(sequence=7),
            ValueError,
            "sequence is 7: it must be that of an open snapshot",
        ),
        (
            lambda engine: engine.scan(reverse=1),
            TypeError,
            "reverse is 1: it must be True or False",
        ),
        (
            lambda engine: engine.write({b"k": b"v"}),
            TypeError,
            "it must be a WriteBatch",
        ),
        (
            lambda _: Engine(MemoryDisk(), options={"size_ratio": 2}),
            TypeError,
            "options is .*: it must be EngineOptions",
        ),
        (lambda _: Engine({}), TypeError, "disk is {}: it must be a Disk"),
        (
            lambda _: Engine(MemoryDisk(), ""),
            ValueError,
            "name is '': it must be a non-empty string",
        ),
        (
            lambda _: EngineOptions(compaction=[]),
            ValueError,
            r"compaction is \[\]: it must be leveled or tiered",
        ),
        (
            lambda engine: engine.compact("a"),
            TypeError,
            "start is 'a': it must be bytes",
        ),
        (
            lambda _: EngineOptions(use_wal="no"),
            ValueError,
            "use_wal is 'no': it must be True or False",
        ),
        (
            lambda _: EngineOptions(size_ratio=1),
            ValueError,
            "size_ratio is 1: it must be an integer from 2",
        ),
        (
            lambda _: EngineOptions(memtable_size=True),
            ValueError,
            "memtable_size is True",
        ),
        (
            lambda _: EngineOptions(compaction="lazy"),
            ValueError,
            "compaction is 'lazy': it must be leveled or tiered",
        ),
        (
            lambda _: EngineOptions(sync_interval=-inf),
            ValueError,
            "sync_interval is -inf: it must be at least 0 seconds",
        ),
    ],
)
def test_bad_arguments_are_rejected(
    action: Callable[[Engine], object], error: type[Exception], text: str
) -> None:
    engine = Engine(MemoryDisk("db"))
    with pytest.raises(error, match=text):
        action(engine)
    assert list(engine.scan()) == []


def test_corrupt_table_is_detected() -> None:
    disk = MemoryDisk("db")
    engine = Engine(disk)
    engine.put(b"k", b"value")
    engine.flush()
    (table,) = engine.tree.levels
    disk.seen.files[table.name][60] ^= 1
    for action in (
        lambda: engine.get(b"k"),
        engine.verify,
        lambda: list(engine.scan()),
    ):
        with pytest.raises(Corrupt, match=r"db.000001.table is damaged at byte"):
            action()


def test_engines_with_similar_names_can_share_a_disk() -> None:
    disk = MemoryDisk("db")
    for name in ("db", "db.old"):
        engine = Engine(disk, name)
        engine.put(b"name", name.encode())
        engine.flush()
    assert [Engine(disk, name).get(b"name") for name in ("db", "db.old", "db")] == [
        b"db",
        b"db.old",
        b"db",
    ]


def test_unsupported_manifest_format_is_rejected() -> None:
    disk = MemoryDisk()
    WriteAheadLog(disk, "db.log").checkpoint(b'{"format": 2}')
    with pytest.raises(ValueError, match="the manifest has format 2: expected 1"):
        Engine(disk)


def test_a_flush_before_the_first_row_of_a_scan_hides_nothing() -> None:
    engine = Engine(MemoryDisk())
    engine.put(b"a", b"1")
    rows = engine.scan()
    engine.put(b"a", b"2")
    engine.flush()
    assert list(rows) == [(b"a", b"1")]


def test_delete_syncs_an_earlier_unsynced_delete() -> None:
    engine, batch = Engine(MemoryDisk()), WriteBatch()
    engine.put(b"a", b"1")
    batch.delete(b"a")
    engine.write(batch, sync=False)
    assert not engine.delete(b"a")
    assert engine.unsynced() == (0, 0.0)


def test_sync_interval_needs_a_clock() -> None:
    with pytest.raises(ValueError, match="sync_interval is 1: it needs a clock"):
        Engine(MemoryDisk(), options=EngineOptions(sync_interval=1))


def test_verify_reads_the_manifest_too() -> None:
    engine = Engine(disk := MemoryDisk())
    engine.put(b"a", b"1")
    engine.flush()
    disk.seen.files["db.log"][-1] ^= 1
    with pytest.raises(Corrupt):
        engine.verify()


def test_splitting_a_key_resurrects_an_old_value() -> None:
    user = ModelTester(SplitKeyVersions, MemoryDisk())
    for step in ("put x 1", "snapshot s", "flush", f"put x {'2' * 30}", "compact"):
        user.do(step)
    assert "overlap" in str(LevelsOrdered(user.engine.tree.levels))
    assert user.engine.get(b"x") == b"2" * 30
    user.do("auto_compact")
    assert (
        LevelsOrdered(user.engine.tree.levels)
        == "version 2 of b'x' lies below version 1"
    )
    assert user.engine.get(b"x") == b"1"


def test_orphan_table_is_removed_on_recovery() -> None:
    user = ModelTester(Engine, disk := MemoryDisk())
    disk.write("db.000007.table", 0, b"half of it")
    assert list(user.violations()) == ["NoOrphanFiles"]
    assert list(ModelTester(Engine, disk).violations()) == []


def test_tables_survive_a_failed_manifest_sync() -> None:
    class FailsAndKeeps(MemoryDisk):
        def sync(self) -> None:
            if failing and "db.log" in self.files():
                raise SyncFailed("db")

    engine, failing = Engine(disk := FailsAndKeeps()), True
    engine.put(b"a", b"1")
    with pytest.raises(SyncFailed):
        engine.flush()
    failing = False
    assert Engine(disk).get(b"a") == b"1"


def test_a_put_leaves_the_same_files_as_a_batch_of_one_row() -> None:
    disks = MemoryDisk(), MemoryDisk()
    one, other = (
        Engine(disk, options=replace(SMALL, manual_compaction=False)) for disk in disks
    )
    for number in range(30):
        row, batch = (b"%d" % (number % 7), bytes(number)), WriteBatch()
        batch.put(*row)
        one.put(*row)
        other.write(batch)
        assert disks[0].seen.files == disks[1].seen.files
