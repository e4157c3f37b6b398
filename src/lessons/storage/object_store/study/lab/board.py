"""The lab's board: what the reader can do, and what the lab says about it."""

from __future__ import annotations

from itertools import pairwise
from typing import Literal, cast
from zlib import crc32

from lessons.lab import (
    Board,
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    ask,
)
from lessons.minimal.object_store import (
    Commit,
    K,
    MetadataServer,
    Record,
    RepairService,
    StoreClient,
    TooFewFragments,
)
from lessons.storage.object_store.study.checks.observation import DISKS
from lessons.storage.object_store.study.lab.view import FragmentPicture
from lessons.storage.object_store.study.minimal_scenarios import KEY, cluster

DiskName = Literal["d1", "d2", "d3", "d4", "d5", "d6"]
TEXTS = (b"all is well!", b"sales are up", b"costs rising", b"send coffee!")
MAX_FILES = 3  # On each disk, so that the picture fits.


class FragmentBoard(Board):
    """Lets Bob get the report after each of the reader's actions."""

    def __init__(self, seed: int = 1, *, design: type = MetadataServer) -> None:
        self.sim = cluster(seed, design=design)
        self.sim.set_invariants(())  # The reader may continue after a loss.
        self.sim.run(0.01)
        self.metadata = cast(MetadataServer, self.sim.node("metadata"))
        self.alice = cast(StoreClient, self.sim.node("alice"))
        self.down: set[str] = set()
        self.ever_damaged: set[str] = set()
        self.files: dict[str, dict[str, bytes]] = {}
        self.pending: Commit | None = None
        self.sim.complete("alice", self.alice.put(KEY, TEXTS[0]))
        self.uploads = [self.record]
        self._get("The report has four data fragments and two parity fragments.")

    @property
    def record(self) -> Record:
        """The report's committed record."""
        return self.metadata.records[KEY]

    def intact(self, record: Record) -> list[str]:
        """Return the disks whose fragment matches the record's checksum."""
        return [
            name
            for name, checksum in zip(DISKS, record.checksums, strict=True)
            if crc32(self.files[name].get(record.file, b"")) == checksum
        ]

    def is_stored(self, record: Record) -> bool:
        """Return whether any disk has a file of this record."""
        return any(record.file in files for files in self.files.values())

    def awaits_commit(self, record: Record) -> bool:
        """Return whether Alice has yet to send the commit of this record."""
        return self.pending is not None and self.pending.record == record

    def _get(self, event: str) -> None:
        bob = cast(StoreClient, self.sim.node("bob"))
        try:
            self.result = self.sim.complete("bob", bob.get(KEY))
        except TooFewFragments:
            self.result = None
        for name in DISKS:
            if name not in self.down:
                disk = self.sim.node(name).disk
                self.files[name] = {file: disk.read(file) for file in disk.files()}
        self.uploads = [
            each
            for each in self.uploads
            if self.is_stored(each) or self.awaits_commit(each)
        ]
        if self.record not in self.uploads:
            self.uploads.append(self.record)
        intact = self.intact(self.record)
        self.usable = [name for name in intact if name not in self.down]
        self.is_lost = len(intact) < K
        self.caption = f"{event} Bob needs {K} fragments, and has {len(self.usable)}."

    def ask_corrupt(self, disk: DiskName = "d1") -> None:
        """Change the first byte of a disk's fragment of the committed report."""
        if disk not in self.usable:
            self._get(f"That fragment is already unusable, so {disk} is unchanged.")
            return
        first_byte = self.files[disk][self.record.file][0]
        storage = self.sim.node(disk).disk
        storage.write(self.record.file, 0, bytes([first_byte ^ 2]))
        storage.sync()
        self.ever_damaged.add(disk)
        self._get(f"A bit flips on {disk}, so its fragment fails the checksum.")

    def ask_power(self, disk: DiskName = "d1") -> None:
        """Crash a storage node, or restart it."""
        self.down ^= {disk}
        if disk in self.down:
            self.sim.faults.crash(disk)
            self._get(f"{disk} stops answering, but keeps its files.")
        else:
            self.sim.faults.restart(disk)
            self._get(f"{disk} restarts with its files.")

    def ask_upload(self) -> None:
        """Let Alice perform a put up to its commit."""
        if self.down:
            self.caption = "An upload needs all six disks. Restart them first."
        elif len(self.uploads) >= MAX_FILES:
            self.caption = "The picture is full. A repair round deletes the garbage."
        else:
            following = dict(pairwise(TEXTS))
            text = following.get(self.result or b"", TEXTS[0])
            epoch = self.metadata.epoch
            record = self.sim.complete("alice", self.alice.upload(text, epoch))
            self.uploads.append(record)
            self.pending = Commit(KEY, epoch, self.record, record)
            self._get("Alice writes new files, to which no record refers yet.")

    def ask_commit(self) -> None:
        """Send the commit of Alice's upload."""
        commit = self.pending
        if commit is None:
            self.caption = "Alice has nothing to commit. Upload first."
            return
        self.pending = None
        if self.sim.complete("alice", self.alice.call("metadata", commit)).committed:
            self._get(
                f"The record now refers to Alice's upload of epoch {commit.epoch}."
            )
        else:
            self._get(f"The commit is rejected, because epoch {commit.epoch} is over.")

    def ask_repair(self) -> None:
        """Run one round of repair and garbage collection."""
        usable = len(self.usable)
        stored = [each for each in self.uploads if self.is_stored(each)]
        service = cast(RepairService, self.sim.node("repair"))
        self.sim.complete("repair", service.run_round())
        self._get("")
        deleted = [each for each in stored if not self.is_stored(each)]
        actions = []
        if rebuilt := len(self.usable) - usable:
            actions.append(f"rebuilds {rebuilt} of the fragments")
        elif usable < K:
            actions.append("finds too few fragments to rebuild any")
        if any(map(self.awaits_commit, deleted)):
            actions.append("deletes Alice's upload, to which no record refers")
        elif deleted:
            actions.append("deletes the unreferenced files")
        self.caption = (
            f"The round starts epoch {self.metadata.epoch}, and "
            f"{' and '.join(actions) or 'changes no file'}.{self.caption}"
        )

    def draw(self, stage: Stage) -> Picture:
        return self.picture(
            FragmentPicture(self, stage), tone="ok" if self.result else "failed"
        )

    def controls(self) -> list[Button | Slider]:
        return [
            Button("Repair round", ask("repair"), kind="primary"),
            Button("Upload", ask("upload")),
            Button("Commit", ask("commit")),
        ]

    def invariants(self) -> list[InvariantStatus]:
        description = "The report has four intact fragments."
        return [InvariantStatus("Recoverable", description, not self.is_lost)]
