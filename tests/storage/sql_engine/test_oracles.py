"""Runs sqllogictest files with and without the optimizer and extra indexes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from lessons.node import MemoryDisk
from lessons.storage.sql_engine import RULES, Database, SqlError
from lessons.storage.storage_engine import Engine
from tests.effort import one_in
from tests.oracles import files, needs

pytestmark = needs("sql_engine")

# The words of the header line, the statement, and the expected rows.
Record = tuple[list[str], str, list[str]]


def records(path: Path) -> Iterator[Record]:
    """Yield the records of a sqllogictest file."""
    for block in re.split(r"\n[ \t]*\n", path.read_text(encoding="utf8").strip("\n")):
        lines = [line for line in block.splitlines() if not line.startswith("#")]
        if lines:
            end = lines.index("----") if "----" in lines else len(lines)
            yield lines[0].split(), "\n".join(lines[1:end]), lines[end + 1 :]


def cell(value: object, kind: str) -> str:
    """Format an actual or expected value in the way that the files do."""
    if value is None or value == "NULL":
        return "NULL"
    if kind == "R":
        return f"{float(str(value)):.4f}"
    if kind == "B":
        return {"True": "true", "False": "false", "1": "true", "0": "false"}.get(
            str(value), str(value)
        )
    return "(empty)" if value == "" else str(value)


def index_everything(db: Database) -> None:
    """Add an index on every column, which must not change any result."""
    for table in list(db.schema.tables.values()):
        alone = {index.columns for index in (table.primary_index, *table.indexes)}
        for number, column in enumerate(table.columns):
            if (column.name,) not in alone:
                how = "USING HASH" if number % 3 == 2 else ""
                db.run(
                    f'CREATE INDEX "all {table.name} {column.name}" '
                    f'ON "{table.name}" {how} ("{column.name}")'
                )


def mismatch(db: Database, record: Record) -> str | None:
    """Run a record, and return a description of the mismatch if there is one."""
    (what, kind, *more), text, expected = (record[0] + [""])[:3], record[1], record[2]
    try:
        rows = db.run(text).rows
    except SqlError as error:
        if what != "statement" or kind != "error":
            return f"{text}: {error}"
        named = more[0] if more and more[0].endswith("Violation") else None
        return (
            f"{text}: {type(error).__name__}, not {named}"
            if named not in (None, type(error).__name__)
            else None
        )
    if what == "statement":
        return f"{text}: it should have failed" if kind == "error" else None
    found = ["\t".join(map(cell, row, kind)) for row in rows]
    wanted = ["\t".join(map(cell, line.split("\t"), kind)) for line in expected]
    if "rowsort" in record[0]:
        found, wanted = sorted(found), sorted(wanted)
    return None if found == wanted else f"{text}: {found}, not {wanted}"


@pytest.mark.extended
@pytest.mark.parametrize(
    "indexed", one_in(2, [False, True]), ids=["as_given", "all_indexed"]
)
@pytest.mark.parametrize("rules", [RULES, ()], ids=["planned", "as_written"])
def test_sqllogictest_files_pass(rules: tuple[object, ...], indexed: bool) -> None:
    problems = []
    for path in files("sql_engine", "*.test"):
        db = Database(Engine(MemoryDisk()), rules)  # type: ignore[arg-type]
        for record in records(path):
            if indexed and record[0][0] == "query":
                index_everything(db)
            found = mismatch(db, record)
            problems += [f"{path.name}: {found}"] if found else []
    assert not problems, "\n".join(problems)
