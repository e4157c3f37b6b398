"""The minimal LSM tree, judged by the same checks as the full engine."""

import pytest

from lessons.check import sweep
from lessons.minimal.storage_engine import (
    LsmTree,
    decode_record,
    encode_record,
)
from lessons.node import Corrupt, MemoryDisk
from lessons.storage.storage_engine.study.checks.audit import PowerCutCheck
from lessons.storage.storage_engine.study.minimal_checks import (
    SCRIPT_SWEEP,
    as_engine,
)
from lessons.storage.storage_engine.study.minimal_naive import (
    NoSyncAfterRename,
    NoSyncBeforeRename,
)
from tests.effort import FURTHER


@pytest.mark.extended
@pytest.mark.parametrize(
    "seeds", [range(10), pytest.param(range(10, 100), marks=FURTHER)]
)
def test_random_scripts_match_a_dictionary_and_survive_any_power_failure(
    seeds: range,
) -> None:
    assert list(map(str, sweep(SCRIPT_SWEEP, seeds).failures)) == []


@pytest.mark.parametrize(
    ("design", "invariant"),
    [(NoSyncBeforeRename, "Recoverable"), (NoSyncAfterRename, "Durable")],
)
def test_both_syncs_of_the_manifest_switch_are_needed(
    design: type[LsmTree], invariant: str
) -> None:
    assert PowerCutCheck("put x 1; flush")(as_engine(design)) == (invariant,)


def test_every_torn_record_is_invalid() -> None:
    record = encode_record({"fig": "9"})
    assert decode_record(record) == ({"fig": "9"}, len(record))
    for size in range(len(record)):
        assert decode_record(record[:size]) is None
        assert decode_record(record[:size].ljust(len(record), b"\0")) is None


def test_a_record_behind_a_hole_does_not_return_at_the_second_recovery() -> None:
    disk = MemoryDisk()
    tree = LsmTree(disk)
    tree.write({"a": "1"}, sync=False)
    tree.write({"b": "2"}, sync=False)
    disk.write("1.log", 0, bytes(8))
    LsmTree(disk).write({"c": "3"})
    assert dict(LsmTree(disk).scan()) == {"c": "3"}


def test_compaction_leaves_one_table_without_tombstones() -> None:
    disk = MemoryDisk()
    tree = LsmTree(disk, memtable_size=1, max_tables=2)
    tree.write({"a": "1"})
    tree.write({"b": ""})
    tree.write({"a": None})
    (table,) = tree.tables
    assert table.entries() == [("b", "")]
    assert set(disk.files()) == {"MANIFEST", table.name}


def test_a_corrupted_manifest_is_reported_and_nothing_is_removed() -> None:
    disk = MemoryDisk()
    LsmTree(disk, memtable_size=1).write({"a": "1"})
    files = disk.files()
    disk.write("MANIFEST", 10, b"?")
    with pytest.raises(Corrupt):
        LsmTree(disk)
    assert disk.files() == files
