"""Flush the memtable.

Follow the rule *Flush*. Call `self.compact()` if that leaves more than
`self.max_tables` SSTables.

- The dictionary `self.memtable` has `None` for a tombstone. `self.tables` lists the
  SSTables, newest first. `self.logged` counts the writes in `self.log`.
- `SSTable(self.disk, name)` is a new table, and its `write(pairs)` takes sorted pairs
  of key and value. `WriteAheadLog(self.disk, name)` is a new log.
- `self.new_file_name(extension)` returns a name, given `"sst"` or `"log"`.
- `self.save_manifest()` syncs, and switches to `self.tables` and `self.log`.
  `self.remove_unused_files()` removes all other tables and logs.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.storage_engine import (
    LsmTree,
)
from lessons.node import Node

FUNCTION = ListingFunction("storage/storage_engine", "LsmTree.flush")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Four fields change: `tables`, `log`, `memtable` and `logged`. Keep the "
    "tombstones, because older tables may have those keys.",
    "Until the new manifest is durable, recovery needs the old log. Remove files last.",
]


def flush(self) -> None: ...


stub = flush
solution = FUNCTION.original()
BUGS = {
    "does not sort": FUNCTION.changed("sorted(", "list("),
    "keeps counting": FUNCTION.changed("self.logged = 0", "pass"),
    "keeps the old log's file": FUNCTION.changed("self.remove_unused_files()", "pass"),
    "never compacts": FUNCTION.changed("self.compact()", "pass"),
}
SUBTLE_BUGS = {
    "removes the log too early": FUNCTION.changed(
        "self.save_manifest()", "self.remove_unused_files(); self.save_manifest()"
    ),
    "puts the new table last": FUNCTION.changed("insert(0, table)", "append(table)"),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    batch = {key: str(rng.randrange(100)) for key in "cab"}

    def flushed(times: int) -> LsmTree:
        tree = FUNCTION.class_with(attempt)(Scripted(Node).node.disk, max_tables=2)
        for _ in range(times):
            tree.write(batch)
            tree.flush()
        return tree

    def the_memtable_becomes_a_table_and_the_log_starts_afresh() -> None:
        tree = flushed(1)
        given = f"after writing `{batch}` and flushing"
        tables = [table.entries() for table in tree.tables]
        expect_equal(tables, [sorted(batch.items())], given=f"the tables {given}")
        log = tree.log.recover()
        expect_equal(
            {"memtable": tree.memtable, "log": log, "logged": tree.logged},
            {"memtable": {}, "log": [], "logged": 0},
            given=given,
        )
        files = sorted(set(tree.disk.files()) - {tree.log.name})
        expected = sorted([tree.tables[0].name, "MANIFEST"])
        expect_equal(files, expected, given=f"the files besides the new log {given}")

    def too_many_tables_are_compacted() -> None:
        counts = [len(flushed(times).tables) for times in (1, 2, 3)]
        given = "the number of tables after 1, 2 and 3 flushes, with `max_tables=2`"
        expect_equal(counts, [1, 2, 1], given=given)

    yield the_memtable_becomes_a_table_and_the_log_starts_afresh
    yield too_many_tables_are_compacted
