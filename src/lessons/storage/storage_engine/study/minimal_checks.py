"""Runs the checks that were written for the full engine against the minimal module."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from random import Random
from typing import cast

from lessons.check import input_sweep, invariant
from lessons.minimal.storage_engine import LsmTree
from lessons.node import Disk, MemoryDisk
from lessons.storage.storage_engine import EngineOptions, WriteBatch
from lessons.storage.storage_engine.study.checks.audit import PowerCutCheck
from lessons.storage.storage_engine.study.checks.workload import (
    EngineClass,
    ModelTester,
)
from lessons.storage.storage_engine.study.view import as_text


class _Adapter:
    """Gives a minimal tree, which stores text, the byte interface of ``Engine``."""

    def __init__(
        self,
        tree_class: type[LsmTree],
        disk: Disk,
        options: EngineOptions,
        sizes: dict[str, int],
    ) -> None:
        self._tree = tree_class(disk, **sizes)
        self.flush = self._tree.flush
        self.compact = self._tree.compact

    def write(self, batch: WriteBatch, sync: bool = True) -> None:
        rows = {
            key.decode(): None if value is None else value.decode()
            for key, value in batch.rows.items()
        }
        if sync:
            self._tree.write(rows)  # A caller relies on the default being durable.
        else:
            self._tree.write(rows, sync=False)

    def get(self, key: bytes) -> bytes | None:
        value = self._tree.get(key.decode())
        return None if value is None else value.encode()

    def scan(self) -> Iterator[tuple[bytes, bytes]]:
        return ((key.encode(), value.encode()) for key, value in self._tree.scan())


def as_engine(tree_class: type[LsmTree], **sizes: int) -> EngineClass:
    """Adapt a minimal tree for ``PowerCutCheck`` and ``ScriptCheck``.

    ``sizes`` are passed to its constructor.
    """
    return cast(EngineClass, partial(_Adapter, tree_class, sizes=sizes))


def random_script(seed: int, length: int = 10) -> str:
    """Return random writes, flushes and compactions in ``ModelTester``'s format."""
    rng = Random(seed)
    steps = []
    for number in range(length):
        key = rng.choice("abcd")
        weights = {
            f"put {key} {number}": 4,
            f"put_unsynced {key} {number}": 2,
            f"delete {key}": 2,
            f"batch {key}={number} e={rng.choice(['', number])}": 1,
            "reopen": 1,
            "flush": 2,
            "compact": 1,
        }
        steps += rng.choices(list(weights), list(weights.values()))
    return "; ".join(steps)


def _shortest_failure(script: str, failure: Callable[[str], str | None]) -> str | None:
    """Describe how a script fails, after removing the steps that are not needed."""
    if not failure(script):
        return None
    steps = script.split("; ")
    for index in reversed(range(len(steps))):
        fewer = steps[:index] + steps[index + 1 :]
        if fewer and failure("; ".join(fewer)):
            steps = fewer
    return failure("; ".join(steps))


def _wrong_read(script: str) -> str | None:
    tester = ModelTester(as_engine(LsmTree), MemoryDisk())
    for step in script.split("; "):
        tester.do(step)
        if any(tester.violations()):
            keys = sorted({key for rows in tester.states for key in rows})
            gets = as_text((key, tester.engine.get(key)) for key in keys)
            scan = [(key.decode(), row.decode()) for key, row in tester.engine.scan()]
            expected = as_text(sorted(tester.states[-1].items()))
            return (
                f"after “{script}”, the tree should hold {expected}, but get finds "
                f"{gets} and scan finds {scan}"
            )
    return None


def _wrong_recovery(script: str, twice: bool = False) -> str | None:
    result = PowerCutCheck(script, twice=twice).run(as_engine(LsmTree))
    if not result.invariant:
        return None
    return (
        f"after “{script}” and a power cut ({result.crash}), {result.reason}, which "
        f"breaks {result.invariant}"
    )


@invariant("Reads return what a dictionary would return after the same writes.")
def MatchesModel(rng: Random) -> str | None:
    """Compare all reads with the model after each step of a long script."""
    return _shortest_failure(random_script(rng.getrandbits(32), 40), _wrong_read)


@invariant("Durable, PrefixConsistent and Recoverable hold after any power cut.")
def SurvivesPowerCuts(rng: Random) -> str | None:
    """Try every pair of cuts in a short script, and every cut in a longer one."""
    short = f"put_unsynced a 1; {random_script(rng.getrandbits(32), 1)}"
    longer = random_script(rng.getrandbits(32))
    failure = _wrong_recovery(short, twice=True)
    return failure or _shortest_failure(longer, _wrong_recovery)


def SpaceIsReclaimed(rng: Random) -> str | None:
    """The files stop growing when the same two keys are overwritten again and again."""
    disk = MemoryDisk()
    open_tree = partial(LsmTree, disk, memtable_size=4, max_tables=2)
    tree = open_tree()
    restarts = rng.random() < 0.5
    sizes = []
    for number in range(100, 200):
        tree = open_tree() if restarts else tree
        tree.write({"bank": str(number), "cash": str(-number)})
        sizes.append(sum(len(disk.read(name)) for name in disk.files()))
    early = max(sizes[:50])
    if sizes[-1] > 1.5 * early:
        return f"they take {early} bytes after 50 writes, and {sizes[-1]} after 100"
    return None


SCRIPT_SWEEP = input_sweep(MatchesModel, SurvivesPowerCuts, SpaceIsReclaimed)
