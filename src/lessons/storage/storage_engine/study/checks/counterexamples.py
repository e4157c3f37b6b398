"""For each naive design, a short case that it fails and the engine passes."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from lessons.check import Counterexample, SimulationCheck
from lessons.check.counterexamples import Failure
from lessons.minimal.storage_engine import LsmTree
from lessons.node import MemoryDisk
from lessons.sim import Constant, DiskModel, Link, Simulation
from lessons.storage.storage_engine import Engine
from lessons.storage.storage_engine.study import minimal_naive
from lessons.storage.storage_engine.study.checks import naive
from lessons.storage.storage_engine.study.checks.audit import PowerCutCheck
from lessons.storage.storage_engine.study.checks.invariants import INVARIANTS
from lessons.storage.storage_engine.study.checks.scenarios import transfer
from lessons.storage.storage_engine.study.checks.workload import (
    SMALL,
    EngineClass,
    ModelTester,
    Writer,
)
from lessons.storage.storage_engine.study.minimal_checks import as_engine
from lessons.storage.storage_engine.study.view import WatchedEngine

ONE_SEGMENT = replace(SMALL, memtable_size=1000)  # All records fit in one log segment.


@dataclass(frozen=True)
class ScriptCheck:
    """Runs the steps of a ``ModelTester``, and checks the engine after each one."""

    steps: str

    def __call__(self, engine_class: EngineClass) -> tuple[str, ...]:
        """Return the names of the violated invariants."""
        return tuple(dict.fromkeys(self._violations(engine_class)))

    def _violations(self, engine_class: EngineClass) -> Iterator[str]:
        tester = ModelTester(engine_class, MemoryDisk("db"))
        for step in self.steps.split("; "):
            tester.do(step)
            yield from tester.violations()


def failed_sync(engine_class: EngineClass) -> Simulation:
    """A sync fails while alice writes, and the node is restarted later."""
    # Normally the runtime would stop the node, and so hide the engine's mistake.
    disk = DiskModel(fail_stop=False)
    sim = Simulation(1, network=Link(Constant(0.001)), disk=disk, invariants=INVARIANTS)
    sim.add("db", WatchedEngine, engine=engine_class)
    sim.add("alice", Writer, batches=({"x": "1"}, {"x": "2"}), pause=0.02, timeout=0.05)
    sim.at(0.010).fail_sync("db")
    sim.at(0.060).restart("db")
    return sim


@dataclass(frozen=True)
class TreeCheck:
    """Cuts the power at every point of a script, on a design of the minimal tree."""

    steps: str

    def __call__(self, design: type[LsmTree]) -> tuple[str, ...]:
        """Return the name of the first invariant that is violated, if any."""
        return PowerCutCheck(self.steps)(as_engine(design, max_tables=2))

    def failure(self, design: type[LsmTree]) -> Failure | None:
        """Describe the first power cut from which the design does not recover."""
        result = PowerCutCheck(self.steps).run(as_engine(design, max_tables=2))
        reason = (
            f"after “{self.steps}” and a power cut ({result.crash}), {result.reason}"
        )
        return Failure(result.invariant, reason) if result.invariant else None


SHOWN = (
    Counterexample(
        "never syncing the log",
        minimal_naive.UnsyncedLog,
        LsmTree,
        "Durable",
        TreeCheck("put fig 9"),
        "The write is acknowledged while it is only in the page cache.",
        "Pillai et al. 2014",
    ),
    Counterexample(
        "no sync before the rename",
        minimal_naive.NoSyncBeforeRename,
        LsmTree,
        "Recoverable",
        TreeCheck("put fig 9; flush"),
        "The rename reaches the disk before the contents of the new files do.",
        "Pillai et al. 2014",
    ),
    Counterexample(
        "no sync after the rename",
        minimal_naive.NoSyncAfterRename,
        LsmTree,
        "Durable",
        TreeCheck("put fig 9; flush"),
        "The log's removal survives, but the switch to the SSTable does not.",
        "google/leveldb#195",
    ),
    Counterexample(
        "dropping tombstones in a partial compaction",
        minimal_naive.CompactsNewestTwo,
        LsmTree,
        "PrefixConsistent",
        TreeCheck("put fig 9; flush; delete fig; flush; put pear 2; flush"),
        "The third flush starts a compaction, which drops fig's tombstone. The oldest "
        "SSTable still has its value, so fig returns, even without a power cut.",
        "dgraph-io/badger#1422",
    ),
)
COUNTEREXAMPLES = (
    Counterexample(
        "naive log",
        naive.NaiveLog,
        Engine,
        "PrefixConsistent",
        SimulationCheck(transfer, 0.2),
        "Two writes are acknowledged without a sync. A power cut loses the first "
        "and keeps the second.",
        "Pillai et al. 2014",
    ),
    Counterexample(
        "acknowledge before sync",
        naive.AckBeforeSync,
        Engine,
        "Durable",
        PowerCutCheck("put x 1"),
        "The write x = 1 is acknowledged while still in the page cache, and a "
        "power cut loses it.",
        "Pillai et al. 2014",
    ),
    Counterexample(
        "skip corrupt records",
        naive.SkipCorruptRecords,
        Engine,
        "PrefixConsistent",
        PowerCutCheck("put_unsynced x 1; put_unsynced y 2"),
        "A power cut loses the first of two unsynced writes. Recovery replays the "
        "second, which may depend on it.",
        "scylladb/scylladb#3847",
    ),
    Counterexample(
        "no tail truncation",
        naive.NoTailTruncation,
        Engine,
        "PrefixConsistent",
        PowerCutCheck(
            "put_unsynced x 1; put_unsynced y 12345678901234567890123; "
            "put_unsynced x 3",
            ONE_SEGMENT,
        ),
        "A power cut loses the second of three records. A new record of the same "
        "length fills the gap, so the next recovery replays the stale third one.",
        "tamnd/kura#47",
    ),
    Counterexample(
        "unsynced log rotation",
        naive.UnsyncedRotation,
        Engine,
        "Recoverable",
        PowerCutCheck(
            "put_unsynced x 1; put_unsynced y 2; put_unsynced x 3; "
            "put_unsynced y 4; put_unsynced x 5",
            replace(SMALL, memtable_size=100),
        ),
        "A power cut keeps a record in the second log segment but loses one in "
        "the first, which was never synced.",
        "google/leveldb#193",
    ),
    Counterexample(
        "delete before sync",
        naive.DeleteBeforeSync,
        Engine,
        "Durable",
        PowerCutCheck("put x 1; put y 2; flush", ONE_SEGMENT),
        "The new manifest is renamed into place and the old log is deleted. A "
        "power cut keeps the deletion but loses the rename.",
        "google/leveldb#195",
    ),
    Counterexample(
        "drop tombstones early",
        naive.EarlyTombstoneDrop,
        Engine,
        "MatchesModel",
        ScriptCheck(
            f"put x {'1' * 200}; flush; compact; auto_compact; "
            "delete x; flush; put y 1; flush; auto_compact"
        ),
        "A compaction drops the tombstone of x while a deeper level still holds "
        "an old value, so x reappears.",
        "dgraph-io/badger#1422",
    ),
    Counterexample(
        "split the versions of a key",
        naive.SplitKeyVersions,
        Engine,
        "MatchesModel",
        ScriptCheck(
            f"put x 1; snapshot s; flush; put x {'2' * 30}; flush; auto_compact"
        ),
        "Two versions of x end up in different tables of level 1. The newer one "
        "moves down first, and the older one then hides it.",
        "google/leveldb#320",
    ),
    Counterexample(
        "ignore snapshots",
        naive.IgnoreSnapshots,
        Engine,
        "SnapshotStable",
        ScriptCheck("put x 1; snapshot s; delete x; compact"),
        "A snapshot sees x = 1. After x is deleted, compaction discards the "
        "version that the snapshot needs.",
        "surrealdb/surrealkv#326",
    ),
    Counterexample(
        "retry a failed sync",
        naive.RetryFailedSync,
        Engine,
        "Durable",
        SimulationCheck(failed_sync, 0.2),
        "A failed sync drops the dirty pages. The retry has nothing left to "
        "write, so it reports success.",
        "Rebello et al. 2020; wiredtiger/wiredtiger#4072",
    ),
    *SHOWN,
)
