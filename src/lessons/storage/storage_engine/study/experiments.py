"""An engine that counts its writes, for measuring write amplification."""

from __future__ import annotations

from collections.abc import Iterable

from lessons.storage.storage_engine import Engine, SSTable
from lessons.storage.storage_engine.lsm_tree import LsmTree
from lessons.storage.storage_engine.memtable import Row

MEMTABLE_ROWS = 50  # Rows per flush.
ROW_SIZE = 20  # Bytes of a key and its value.


class CountingTree(LsmTree):
    """A tree that counts the rows that it writes."""

    rows = 0

    def _write_table(self, rows: Iterable[Row]) -> SSTable:
        table = super()._write_table(rows)
        self.rows += table.count
        return table


class CountingEngine(Engine):
    """An engine that uses a ``CountingTree``."""

    tree_class = CountingTree
    tree: CountingTree
