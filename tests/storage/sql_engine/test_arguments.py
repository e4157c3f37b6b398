"""A database names the argument that it cannot use."""

from typing import Any

import pytest

from lessons.node import MemoryDisk
from lessons.storage.sql_engine import Database, SqlError
from lessons.storage.storage_engine import Engine


@pytest.mark.parametrize("name", ["engine", "rules", "max_rows_read", "clock"])
@pytest.mark.parametrize("value", [":memory:", None, 0.5, MemoryDisk()])
def test_an_argument_of_the_wrong_type_is_named(name: str, value: Any) -> None:
    with pytest.raises(ValueError, match=f"{name} is .*: it must be"):
        Database(**{"engine": Engine(MemoryDisk()), name: value})


@pytest.mark.parametrize("text", [5, None, b"SELECT 1"])
def test_a_statement_must_be_a_string(text: Any) -> None:
    with pytest.raises((SqlError, ValueError), match="must be"):
        Database(Engine(MemoryDisk())).run(text)
