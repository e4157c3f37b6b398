"""The guarantees of a storage engine."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from math import inf

from lessons.check import invariant
from lessons.node import Disk
from lessons.sim import State
from lessons.storage.storage_engine.levels import Levels
from lessons.storage.storage_engine.merge_iterator import scan_run
from lessons.storage.storage_engine.mvcc import unpack_versions

TextRows = dict[str, str]


def _writers(state: State) -> Iterator[tuple[str, TextRows, tuple[TextRows, ...], int]]:
    """Yield each writer's name, its rows in the store, its states and its ack count."""
    for store in state.watching("rows"):
        for writer in state.watching("states"):
            keys = {key for rows in writer.states for key in rows}
            rows = {key: value for key, value in store.rows.items() if key in keys}
            yield writer.name, rows, writer.states, writer.acked


def _difference(actual: TextRows, expected: TextRows) -> str:
    return ", ".join(
        f"{key} is {actual.get(key, 'absent')} instead of {expected.get(key, 'absent')}"
        for key in sorted({*actual, *expected})
        if actual.get(key) != expected.get(key)
    )


@invariant(
    "The store holds the result of some prefix of the writes.",
    cite="Pillai et al. 2014",
)
def PrefixConsistent(state: State) -> str | None:
    """Check that no write has survived without the writes before it."""
    for name, rows, states, _ in _writers(state):
        if rows not in states:
            difference = _difference(rows, states[-1])
            return f"no prefix of {name}'s writes gives this state: {difference}"
    return None


@invariant("Every write that was acknowledged or read survives any crash.")
def Durable(state: State) -> str | None:
    """Check the store against the acknowledged writes and the values read."""
    for name, rows, states, acked in _writers(state):
        if rows in states and rows not in states[acked:]:
            difference = _difference(rows, states[acked])
            return f"a write acknowledged to {name} was undone: {difference}"
    if not state.has("highest"):  # Only some scenarios have readers.
        return None
    for store in state.watching("rows"):
        stored = int(store.rows.get("n", 0))
        for reader in state.watching("highest"):
            if reader.highest > stored:
                return f"{reader.name} read {reader.highest}; the store holds {stored}"
    return None


INVARIANTS = (Durable, PrefixConsistent)


def LevelsOrdered(levels: Levels) -> str | None:
    """Check that a run's tables are disjoint, and that newer versions lie higher."""
    oldest: dict[bytes, int] = {}
    for run in levels.runs():
        for left, right in pairwise(run):
            if left.last >= right.first:
                return f"{left.name} and {right.name} overlap"
        for key, versions in scan_run(run):
            for sequence, _ in unpack_versions(versions):
                if sequence >= oldest.get(key, inf):
                    above = oldest[key]
                    return f"version {sequence} of {key!r} lies below version {above}"
                oldest[key] = sequence
    return None


def NoOrphanFiles(levels: Levels, disk: Disk) -> str | None:
    """Check that an idle engine's disk holds exactly the tables in the manifest."""
    on_disk = {name for name in disk.files() if name.endswith(".table")}
    in_manifest = {table.name for table in levels}
    if on_disk == in_manifest:
        return None
    names = ", ".join(sorted(on_disk ^ in_manifest))
    return f"the disk and the manifest disagree about {names}"
