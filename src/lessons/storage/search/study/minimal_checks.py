"""Random tests of the minimal module against an index that is built from scratch."""

from __future__ import annotations

from random import Random
from typing import Any

from lessons.minimal.search import (
    IndexWriter,
    InvertedIndex,
    Searcher,
    Segment,
    search,
    shard_for,
)
from lessons.node import MemoryDisk

WORDS = ("red", "fox", "snow", "rain")
Change = tuple[str, tuple[Any, ...]]


class CrashableDisk(MemoryDisk):
    """A disk that records what a power failure could have left behind.

    Attributes:
        synced: The changes that are certain to survive.
        unsynced: The changes since the last sync.
        outcomes: For every change so far, two lists of changes that could survive a
            crash right after it: without the other unsynced changes, and with them.
    """

    def __init__(self, changes: list[Change] | None = None) -> None:
        super().__init__()
        self.synced = list(changes or [])
        self.unsynced: list[Change] = []
        self.outcomes: list[list[Change]] = []
        for name, args in self.synced:
            super().change(name, *args)

    def change(self, name: str, *args: Any) -> None:
        super().change(name, *args)
        self.unsynced.append((name, args))
        self.outcomes.append([*self.synced, (name, args)])
        self.outcomes.append([*self.synced, *self.unsynced])

    def sync(self) -> None:
        self.synced += self.unsynced
        self.unsynced = []


class ForgetfulMerge(IndexWriter):
    """Installs the output of a merge without the deletions that it has missed."""

    def finish_merge(self) -> None:
        others = [each for each in self.segments if each.index not in self.merge_inputs]
        self.segments = (self.merge_output, *others)


def mismatch(searchers: list[Searcher], texts: dict[int, str], rng: Random) -> str:
    """Describe how a random search differs from a scan or a fresh index, if it does."""
    words = rng.sample(WORDS, 2)
    query = " ".join(words)
    require_all = rng.random() < 0.5
    test = all if require_all else any
    scan = {id for id in texts if test(word in texts[id].split() for word in words)}
    fresh = Searcher((Segment(InvertedIndex(texts)),))
    expected = search([fresh], query, len(texts), 0, require_all)
    pages = [
        hit
        for offset in range(0, len(scan) + 1, 2)
        for hit in search(searchers, query, 2, offset, require_all)
    ]
    if pages == expected and {id for id, _, _ in pages} == scan:
        return ""
    return (
        f"in the documents {texts}, a search for {test.__name__} of {query!r} gives "
        f"{pages}, but should give {expected}, with the ids {sorted(scan)}"
    )


def is_current(writer: IndexWriter, written: dict[int, str | None]) -> bool:
    """Return whether all writes are visible, as they may be even before a refresh."""
    hits = search([writer.searcher()], " ".join(WORDS), len(written) + 1, 0, False)
    texts = {id: text for id, text in written.items() if text}
    return {id: text for id, _, text in hits} == texts


def random_run(seed: int, design: type[IndexWriter] = IndexWriter) -> str:
    """Perform 60 random steps on one to three shards, and describe any wrong result.

    After each step, a new set of searchers is checked, and so is an older one.
    """
    rng = Random(seed)
    disks = [CrashableDisk() for _ in range(rng.randint(1, 3))]
    writers = [design(disk) for disk in disks]
    acknowledged: list[dict[int, str | None]] = [{} for _ in disks]
    visible: list[dict[int, str | None]] = [{} for _ in disks]
    merging: set[int] = set()
    snapshots = []
    for _ in range(60):
        id = rng.randrange(8)
        shard = shard_for(id, len(disks))
        writer = writers[shard]
        (step,) = rng.choices(["write", "refresh", "merge", "crash"], [9, 6, 4, 1])
        if step == "write":
            text = " ".join(rng.choices(WORDS, k=rng.randint(0, 4))) or None
            writer.write(id, text)
            acknowledged[shard][id] = text
        elif step == "refresh":
            writer.refresh()
        elif step == "crash":
            disks[shard] = CrashableDisk(disks[shard].synced)
            writers[shard] = design(disks[shard])
            merging.discard(shard)
        elif shard in merging:
            writer.finish_merge()
            merging.remove(shard)
        else:
            writer.begin_merge([s for s in writer.segments if rng.random() < 0.8])
            merging.add(shard)
        if step in ("refresh", "crash") or is_current(writer, acknowledged[shard]):
            visible[shard] = dict(acknowledged[shard])
        texts = {id: text for part in visible for id, text in part.items() if text}
        snapshots.append(([each.searcher() for each in writers], texts))
        for searchers, expected in (snapshots[-1], rng.choice(snapshots)):
            if problem := mismatch(searchers, expected, rng):
                return problem
    return ""
