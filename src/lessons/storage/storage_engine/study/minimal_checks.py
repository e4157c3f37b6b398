"""Runs the checks that were written for the full engine against the minimal module."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache, partial
from random import Random
from typing import cast

from lessons.check import Sweep, invariant, log_uniform
from lessons.minimal.storage_engine import LsmTree
from lessons.node import Disk, MemoryDisk
from lessons.sim import Simulation
from lessons.storage.storage_engine import EngineOptions, WriteBatch
from lessons.storage.storage_engine.study.checks.audit import PowerCutCheck
from lessons.storage.storage_engine.study.checks.workload import (
    EngineClass,
    ModelTester,
)
from lessons.storage.storage_engine.study.view import as_text

MAX_STEPS = 80
KEYS = ("a", "ab", "b", "B", "c", "d", "é", "9", "10")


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


def random_script(
    seed: int, length: int = 10, keys: Sequence[str] = "abcd", empties: bool = False
) -> str:
    """Return random writes, flushes and compactions in ``ModelTester``'s format.

    With ``empties``, a batch may have no writes, or write the empty key.
    """
    rng = Random(seed)
    steps = []
    for number in range(length):
        key = rng.choice(keys)
        weights = {
            f"put {key} {number}": 4,
            f"put_unsynced {key} {number}": 2,
            f"delete {key}": 2,
            f"batch {key}={number} e={rng.choice(['', number])}": 1,
            "reopen": 1,
            "flush": 2,
            "compact": 1,
        }
        if empties:
            weights[rng.choice(("batch", f"batch ={number}"))] = 2
        steps += rng.choices(list(weights), list(weights.values()))
    return "; ".join(steps)


class Scripts(Simulation):
    """A run without nodes. Its random scripts keep only the steps with these numbers.

    That lets ``shrink`` shorten a script.
    """

    def __init__(
        self, seed: int, steps: tuple[int, ...] = tuple(range(MAX_STEPS))
    ) -> None:
        super().__init__(seed)
        self.kept_steps = steps


def _kept(sim: Simulation, script: str) -> str:
    """Return what a run of ``Scripts`` leaves of a script."""
    assert isinstance(sim, Scripts)
    steps = enumerate(script.split("; "))
    return "; ".join(step for n, step in steps if n in sim.kept_steps) or "reopen"


def _random_engine(rng: Random) -> tuple[EngineClass, str]:
    """Return the listing's tree, often with other sizes, and words that name those."""
    if rng.random() < 0.5:
        return as_engine(LsmTree), ""
    memtable_size, max_tables = rng.choice((1, 2, 8)), rng.choice((1, 2, 12))
    engine = as_engine(LsmTree, memtable_size=memtable_size, max_tables=max_tables)
    return engine, f"with {memtable_size=} and {max_tables=}, "


def _wrong_read(engine: EngineClass, script: str) -> str | None:
    tester = ModelTester(engine, MemoryDisk())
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


@invariant("Reads return what a dictionary would return after the same writes.")
def MatchesModel(sim: Simulation) -> str | None:
    """Compare all reads with the model after each step of a long script."""
    rng = sim.world.rng_for("reads")
    engine, sizes = _random_engine(rng)
    length = round(log_uniform(rng, 20, MAX_STEPS))
    keys = rng.sample(KEYS, rng.randint(2, len(KEYS)))
    script = random_script(rng.getrandbits(32), length, keys, rng.random() < 0.5)
    failure = _wrong_read(engine, _kept(sim, script))
    return failure and sizes + failure


@lru_cache(maxsize=1)  # Three properties share one search.
def _wrong_recoveries(sim: Simulation) -> dict[str, str]:
    """Try every pair of cuts in a short script, and every cut in a longer one.

    Returns:
        The first violation, if there is one, under the name of its invariant.
    """
    rng = sim.world.rng_for("power cuts")
    script = _kept(sim, f"put_unsynced a 1; {random_script(rng.getrandbits(32), 1)}")
    result = PowerCutCheck(script, twice=True).run(as_engine(LsmTree))
    sizes = ""
    if not result.invariant:
        engine, sizes = _random_engine(rng)
        script = _kept(sim, random_script(rng.getrandbits(32), rng.randint(4, 12)))
        result = PowerCutCheck(script).run(engine)
    if not result.invariant:
        return {}
    cut = f"after “{script}” and a power cut ({result.crash})"
    return {result.invariant: f"{sizes}{cut}, {result.reason}"}


@invariant("A batch that was acknowledged as synced is never undone, even by a crash.")
def Durable(sim: Simulation) -> str | None:
    """Look for a power cut that loses an acknowledged batch."""
    return _wrong_recoveries(sim).get("Durable")


@invariant("After a crash, the contents are the result of the first n batches.")
def PrefixConsistent(sim: Simulation) -> str | None:
    """Look for a power cut that leaves a state which never existed."""
    return _wrong_recoveries(sim).get("PrefixConsistent")


@invariant("The engine can be opened after any crash.")
def Recoverable(sim: Simulation) -> str | None:
    """Look for a power cut after which recovery raises an error."""
    return _wrong_recoveries(sim).get("Recoverable")


def SpaceIsReclaimed(sim: Simulation) -> str | None:
    """The files stop growing when the same two keys are overwritten again and again."""
    disk = MemoryDisk()
    open_tree = partial(LsmTree, disk, memtable_size=4, max_tables=2)
    tree = open_tree()
    restarts = sim.world.rng_for("restarts").random() < 0.5
    sizes = []
    for number in range(100, 200):
        tree = open_tree() if restarts else tree
        tree.write({"bank": str(number), "cash": str(-number)})
        sizes.append(sum(len(disk.read(name)) for name in disk.files()))
    early = max(sizes[:50])
    if sizes[-1] > 1.5 * early:
        return f"they take {early} bytes after 50 writes, and {sizes[-1]} after 100"
    return None


SCRIPT_SWEEP = Sweep(
    Scripts,
    operations=("steps",),
    final_checks=(
        MatchesModel,
        Durable,
        PrefixConsistent,
        Recoverable,
        SpaceIsReclaimed,
    ),
)
