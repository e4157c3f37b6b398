"""JournalDisk recovers synced writes in order, or refuses to open."""

from __future__ import annotations

import errno
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from random import Random
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from lessons.net import journal
from lessons.net.errors import StorageFailed, StorageLocked
from lessons.net.journal import NAME
from lessons.net.journal_disk import JournalDisk
from lessons.net.message_registry import MessageRegistry
from lessons.node import DiskFull, message
from tests.processes import COMMAND_TIMEOUT


@message
class Entry:
    text: str


VALUES = MessageRegistry([Entry]).values
Op = tuple[Any, ...]


def disk(folder: Path, **options: Any) -> JournalDisk:
    return JournalDisk("n1", folder, VALUES, lambda: None, **options)


def contents(found: JournalDisk) -> Any:
    return found.seen.table, {
        name: bytes(data) for name, data in found.seen.files.items()
    }


def reopened(folder: Path) -> Any:
    """Reopen the disk and return its contents."""
    again = disk(folder)
    try:
        return contents(again)
    finally:
        again.close()


names = st.sampled_from(["a", "b", "dir/c", "ü"])
ops = st.one_of(
    st.tuples(
        st.just("put"),
        names,
        st.integers()
        | st.lists(st.text(max_size=3)).map(tuple)
        | st.binary(max_size=9),
    ),
    st.tuples(st.just("delete"), names),
    st.tuples(st.just("write"), names, st.integers(0, 20), st.binary(max_size=12)),
    st.tuples(st.just("append"), names, st.binary(max_size=12)),
    st.tuples(st.just("truncate"), names, st.integers(0, 20)),
    st.tuples(st.just("remove"), names),
    st.tuples(st.just("rename"), names, names),
    st.tuples(st.just("sync")),
)
LAWS = settings(
    deadline=None,
    max_examples=40,
    suppress_health_check=[HealthCheck.function_scoped_fixture],
)


def perform(found: JournalDisk, op: Op) -> None:
    name, *args = op
    try:
        getattr(found, name)(*args)
    except FileNotFoundError:
        assert name == "rename"
    if name == "sync":
        found.flush()


@given(st.lists(ops, max_size=25))
@LAWS
def test_reopening_recovers_all_writes(tmp_path: Path, work: list[Op]) -> None:
    shutil.rmtree(tmp_path / "d", ignore_errors=True)
    first = disk(tmp_path / "d")
    for op in work:
        perform(first, op)
    left = contents(first)
    first.close()
    assert reopened(tmp_path / "d") == left


def history(folder: Path, work: list[Op]) -> tuple[bytes, list[tuple[int, Any, int]]]:
    """Apply the operations and return the journal's bytes and the disk's states.

    Each state holds the journal's size, the contents and the durable offset.
    """
    found = disk(folder)
    states = [(found._journal.size, snapshot(found), found._journal.durable)]
    for op in work:
        perform(found, op)
        states.append((found._journal.size, snapshot(found), found._journal.durable))
    found.close()
    return (folder / NAME).read_bytes(), states


def snapshot(found: JournalDisk) -> Any:
    table, files = contents(found)
    return dict(table), files


STEPS: list[Op] = [
    ("put", "term", 1),
    ("sync",),
    ("append", "log", b"one"),
    ("append", "log", b"two"),
    ("sync",),
    ("put", "entry", Entry("x")),
    ("rename", "log", "old"),
    ("sync",),
    ("truncate", "old", 3),
    ("delete", "term"),
]


@pytest.mark.extended
def test_a_journal_truncated_at_any_byte_recovers_a_prefix_of_the_writes(
    tmp_path: Path,
) -> None:
    whole, states = history(tmp_path / "whole", STEPS)
    for size in range(len(whole) + 1):
        folder = tmp_path / "cut"
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        (folder / NAME).write_bytes(whole[:size])
        expected = [state for end, state, _ in states if end <= size] or [({}, {})]
        assert reopened(folder) == expected[-1], f"cut at {size} of {len(whole)}"


@pytest.mark.extended
def test_a_bit_flip_is_treated_as_a_torn_tail_or_reported_as_corruption(
    tmp_path: Path,
) -> None:
    """Corruption is reported if a later record shows that the data was durable."""
    whole, states = history(tmp_path / "whole", STEPS)
    beginnings = [state for _, state, _ in states] + [({}, {})]
    told = kept = 0
    for place in range(len(whole)):
        folder = tmp_path / "flipped"
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        damaged = bytearray(whole)
        damaged[place] ^= 1 << Random(place).randrange(8)
        (folder / NAME).write_bytes(damaged)
        try:
            assert reopened(folder) in beginnings, f"flipped at {place}"
            kept += 1
            assert place >= max(durable for _, _, durable in states[:-3]), (
                f"damage at {place} was not told"
            )
        except StorageFailed as error:
            assert "damaged at byte" in str(error)
            told += 1
    assert told and kept


def test_writes_after_the_repair_of_a_torn_tail_are_kept(tmp_path: Path) -> None:
    first = disk(tmp_path)
    first.put("a", 1)
    first.put("b", 2)
    first.close()
    data = (tmp_path / NAME).read_bytes()
    (tmp_path / NAME).write_bytes(data[:-1])
    second = disk(tmp_path)
    assert second.keys() == ["a"] and second.lives == 2
    second.put("c", 3)
    second.close()
    assert reopened(tmp_path)[0] == {"a": 1, "c": 3}


@pytest.mark.extended
def test_an_open_folder_is_locked(tmp_path: Path) -> None:
    first = disk(tmp_path)
    with pytest.raises(StorageLocked, match="in use by another process"):
        disk(tmp_path)
    first.close()
    disk(tmp_path).close()


def test_a_full_disk_is_reported_and_nothing_is_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = disk(tmp_path)
    found.put("a", 1)
    write = os.write

    def short(handle: int, data: bytes) -> int:
        return write(handle, data[:5])

    def full(handle: int, data: bytes) -> int:
        raise OSError(errno.ENOSPC, "no space left on device")

    for refuse in (short, full):
        monkeypatch.setattr(journal.os, "write", refuse)
        with pytest.raises(DiskFull, match="the disk of n1 is full"):
            found.put("b", 2)
        monkeypatch.undo()
        assert found.keys() == ["a"]
    found.put("c", 3)
    found.close()
    assert reopened(tmp_path)[0] == {"a": 1, "c": 3}


def test_the_capacity_is_enforced(tmp_path: Path) -> None:
    found = disk(tmp_path, capacity=10)
    found.append("f", b"12345678")
    with pytest.raises(DiskFull):
        found.append("f", b"123")
    assert found.read("f") == b"12345678"
    found.close()


def test_a_failed_flush_raises_storage_failed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = disk(tmp_path)
    found.put("a", 1)

    def broken(handle: int) -> None:
        raise OSError(errno.EIO, "input/output error")

    monkeypatch.setattr(journal, "flush", broken)
    with pytest.raises(StorageFailed, match="could not be made durable"):
        found.flush()
    found.close()


def test_a_journal_of_overwritten_data_is_compacted(tmp_path: Path) -> None:
    found = disk(tmp_path)
    for number in range(40):
        found.write("f", 0, bytes([number]) * 100_000)
        found.sync()
        found.flush()
        found.maintain()
    assert found._journal.size < 1_500_000
    left = contents(found)
    found.close()
    assert reopened(tmp_path) == left


def test_a_crash_during_compaction_leaves_the_old_journal_intact(
    tmp_path: Path,
) -> None:
    found = disk(tmp_path)
    found.put("a", 1)
    found.close()
    (tmp_path / journal.DRAFT).write_bytes(b"half of it")
    assert reopened(tmp_path)[0] == {"a": 1}
    assert not (tmp_path / journal.DRAFT).exists()


WRITER = """
import sys
from pathlib import Path
from tests.net.test_journal_disk import disk
found = disk(Path(sys.argv[1]))
# Resume from the log, which is one ahead if the last kill fell between the two writes.
number = len(found.read("log").split())
while True:
    number += 1
    found.append("log", b"%d " % number)
    found.put("number", number)
    found.sync(); found.flush(); found.maintain()
    print(number, flush=True)
"""


@pytest.mark.extended
def test_a_killed_process_loses_no_synced_writes(
    tmp_path: Path,
) -> None:
    confirmed = 0
    for _ in range(3):
        child = subprocess.Popen(
            [sys.executable, "-c", WRITER, str(tmp_path)],
            stdout=subprocess.PIPE,
            text=True,
        )
        assert child.stdout is not None
        for _ in range(30):
            confirmed = int(child.stdout.readline())
        child.send_signal(signal.SIGKILL)
        with child:
            rest = child.stdout.read().split()
        confirmed = int(rest[-1]) if rest else confirmed
        table, files = reopened(tmp_path)
        assert table["number"] >= confirmed
        written = [int(number) for number in files["log"].split()]
        assert written == list(range(1, len(written) + 1))
        assert len(written) - table["number"] in (0, 1)


# Corruption of durable data


def tidied(folder: Path) -> bytes:
    """Return the bytes of a journal that has just been compacted."""
    found = disk(folder)
    for number in range(12):
        found.write("f", 0, bytes([number]) * 100_000)
    found.remove("f")
    found.put("a", 1)
    found.flush()
    found.maintain()
    found.close()
    return (folder / NAME).read_bytes()


def test_any_corruption_of_a_compacted_journal_is_reported_with_its_offset(
    tmp_path: Path,
) -> None:
    whole = tidied(tmp_path)
    assert len(whole) < 200
    damaged = [
        whole[:at] + bytes([whole[at] ^ 1 << at % 8]) + whole[at + 1 :]
        for at in range(len(whole))
    ]
    for content in [
        *damaged,
        *(whole[:size] for size in range(whole.index(journal._MAGIC, 1), len(whole))),
    ]:
        (tmp_path / NAME).write_bytes(content)
        with pytest.raises(StorageFailed, match="damaged at byte"):
            disk(tmp_path)


def test_corruption_of_the_last_synced_record_is_reported(tmp_path: Path) -> None:
    found = disk(tmp_path)
    found.put("a", 1)
    found.flush()
    found.close()
    whole = (tmp_path / NAME).read_bytes()
    place = whole.index(b'"a"')
    (tmp_path / NAME).write_bytes(whole[:place] + b"'" + whole[place + 1 :])
    with pytest.raises(StorageFailed):
        disk(tmp_path)


def test_a_torn_tail_full_of_apparent_records_is_not_scanned_repeatedly(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = disk(tmp_path)
    found.close()
    size = (tmp_path / NAME).stat().st_size
    lie = journal._HEADER.pack(journal._MAGIC, 200_000, 7, size + 1)
    with (tmp_path / NAME).open("ab") as file:
        file.write(b"torn" + lie * 20_000)
    looks, look = [], journal._record
    monkeypatch.setattr(
        journal, "_record", lambda data, place: looks.append(place) or look(data, place)
    )
    # This may be corruption rather than a torn tail, so nothing is discarded.
    with pytest.raises(StorageFailed):
        disk(tmp_path)
    assert len(looks) < 20


# A full disk


FULL = """
import resource, sys
from pathlib import Path
from lessons.node import DiskFull
from tests.net.test_journal_disk import disk
resource.setrlimit(resource.RLIMIT_FSIZE, (40_000, 40_000))
found, number = disk(Path(sys.argv[1])), 0
try:
    while True:
        found.put(f"key{number}", "x" * 1000)
        found.flush(); found.maintain()
        number += 1
except DiskFull:
    found.close()
found = disk(Path(sys.argv[1]))
for each in range(number):
    found.delete(f"key{each}")
    found.flush(); found.maintain()
found.put("again", "y" * 20_000)
found.flush()
print(number, found.lives, found.keys())
"""


@pytest.mark.extended
def test_a_full_disk_can_be_reopened_and_deleting_keys_frees_space(
    tmp_path: Path,
) -> None:
    done = subprocess.run(
        [sys.executable, "-c", FULL, str(tmp_path)],
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert done.stdout.split(maxsplit=1)[1:] == ["2 ['again']\n"], done.stderr


def test_a_write_fails_if_it_would_use_reserved_space(tmp_path: Path) -> None:
    found = disk(tmp_path, capacity=1000)
    found.write("f", 0, bytes(400), 600)
    with pytest.raises(DiskFull):
        found.write("f", 400, b"x", 600)
    with pytest.raises(DiskFull):
        disk(tmp_path / "real").write("f", 0, b"x", 1 << 60)
    found.write("f", 400, bytes(600))
    found.close()


def test_the_size_of_the_live_data_is_known_without_encoding_it(tmp_path: Path) -> None:
    found = disk(tmp_path)
    found.put("kept", "a")
    found.put("kept", (b"longer", 2))
    found.put("deleted", 1)
    found.delete("deleted")
    found.write("file", 3, b"data")
    for _ in ("before a restart", "after it"):
        assert found._snapshot_size() == sum(map(len, found._snapshot()))
        found.flush()
        found.close()
        found = disk(tmp_path)
    found.close()


def test_live_data_is_not_measured_again_after_every_write(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = disk(tmp_path)
    snapshot_size = found._snapshot_size
    measured_at = []

    def counted_size() -> Any:
        measured_at.append(found._journal.size)
        return snapshot_size()

    monkeypatch.setattr(found, "_snapshot_size", counted_size)
    for number in range(60):
        found.write(f"file{number}", 0, bytes(100_000))
        found.maintain()
    found.close()
    assert 0 < len(measured_at) <= 4
