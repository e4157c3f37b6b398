"""FolderDisk behaves like MemoryDisk and keeps its contents when reopened."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from random import Random

import pytest

from lessons.net import FolderDisk, file_disk
from lessons.net.errors import StorageLocked
from lessons.node import DiskFull, MemoryDisk, SyncFailed

NAMES = ("a", "log.new", "..", "dir/c", "ü")


@pytest.mark.parametrize("seed", range(8))
def test_random_operations_give_the_same_results_as_on_a_memory_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    monkeypatch.setattr(file_disk, "MAX_OPEN_FILES", 2)
    rng, plain, disk = Random(seed), MemoryDisk("n1"), FolderDisk("n1", tmp_path)
    for _ in range(150):
        name, other, size, data = (
            rng.choice(NAMES),
            rng.choice(NAMES),
            rng.randint(0, 20),
            rng.randbytes(5),
        )
        steps = {
            "write": (name, size, data),
            "append": (name, data),
            "truncate": (name, size),
            "remove": (name,),
            "put": (name, size),
            "delete": (name,),
            "sync": (),
            "rename": (name, other),
        }
        word = rng.choice(list(steps))
        if word != "rename" or name in plain.files():
            for each in (plain, disk):
                getattr(each, word)(*steps[word])
        assert disk.files() == plain.files() and disk.keys() == plain.keys()
        assert disk.read(name, size % 3, size) == plain.read(name, size % 3, size)
        if rng.random() < 0.05:
            disk.close()
            disk = FolderDisk("n1", tmp_path)
    assert {name: disk.read(name) for name in disk.files()} == {
        name: plain.read(name) for name in plain.files()
    }
    assert all(path.is_relative_to(tmp_path) for path in tmp_path.rglob("*"))
    disk.close()


@pytest.mark.extended
def test_an_open_folder_is_locked(tmp_path: Path) -> None:
    disk = FolderDisk("n1", tmp_path)
    with pytest.raises(StorageLocked):
        FolderDisk("n2", tmp_path)
    disk.close()


@pytest.mark.extended
def test_a_dropped_disk_releases_its_folder_and_its_files(tmp_path: Path) -> None:
    open_files = []
    for count in range(3):
        disk = FolderDisk("n1", str(tmp_path))
        assert disk.read("log") == b"x" * count
        disk.append("log", b"x")
        open_files.append(len(os.listdir("/dev/fd")))
        disk.on_sync_failure = lambda error, cycle=disk: None
        del disk
    assert open_files[-1] <= open_files[0]


def test_a_second_close_leaves_the_next_disk_locked(tmp_path: Path) -> None:
    old = FolderDisk("n1", tmp_path)
    old.close()
    new = FolderDisk("n1", tmp_path)
    old.close()
    with pytest.raises(StorageLocked):
        FolderDisk("n1", tmp_path)
    new.close()


def test_a_full_disk_refuses_a_write_and_leaves_no_part_of_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    disk, real = FolderDisk("n1", tmp_path), os.pwrite
    disk.append("f", b"one")
    monkeypatch.setattr(
        os, "pwrite", lambda file, data, offset: real(file, data[:2], offset)
    )
    with pytest.raises(DiskFull):
        disk.append("f", b"two")
    monkeypatch.undo()
    assert disk.read("f") == b"one"
    disk.close()


def test_sync_keeps_failing_after_one_failure(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    disk = FolderDisk("n1", tmp_path)
    disk.append("f", b"one")

    def fail(file: int) -> None:
        raise OSError(errno.EIO, "gone")

    monkeypatch.setattr(file_disk, "flush", fail)
    with pytest.raises(SyncFailed):
        disk.sync()
    monkeypatch.undo()
    with pytest.raises(SyncFailed):
        disk.sync()
    disk.close()
