"""A single-node SQL database on top of the key-value storage engine."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence
from itertools import count

from lessons.node import check_int, require
from lessons.storage.sql_engine.ast import Statement
from lessons.storage.sql_engine.errors import SqlError, as_sql_errors
from lessons.storage.sql_engine.executor import counting
from lessons.storage.sql_engine.keycode import Row, encode_key
from lessons.storage.sql_engine.parser import parse
from lessons.storage.sql_engine.planner import RULES, Rule
from lessons.storage.sql_engine.result import SqlResult
from lessons.storage.sql_engine.scan import Fetch, run_fetch
from lessons.storage.sql_engine.schema import FIRST_TABLE_NUMBER, Schema, read_schema
from lessons.storage.sql_engine.statements import (
    Description,
    describe_statement,
    execute_statement,
)
from lessons.storage.storage_engine import Engine

MAX_ROWS_READ = 10_000_000


class Database:
    """A SQL database in which every statement is its own transaction.

    Args:
        engine: The storage engine that holds the catalog and the rows.
        rules: The optimizer's rules. Without any, queries run exactly as written.
        max_rows_read: How many rows and index entries a statement may read.
        clock: Returns the time for now() in seconds since 1970.

    Attributes:
        rows_read: How many rows and index entries the last statement read.

    Raises:
        ValueError: If an argument has the wrong type or is out of range.
    """

    def __init__(
        self,
        engine: Engine,
        rules: tuple[Rule, ...] = RULES,
        max_rows_read: int = MAX_ROWS_READ,
        clock: Callable[[], float] = time.time,
    ) -> None:
        expected = "a storage engine, such as Engine(MemoryDisk())"
        require(isinstance(engine, Engine), "engine", engine, expected)
        are_rules = isinstance(rules, Sequence) and all(map(callable, rules))
        require(are_rules, "rules", rules, "a tuple of the optimizer's rules")
        require(callable(clock), "clock", clock, "a function, such as time.time")
        check_int("max_rows_read", max_rows_read, minimum=1)
        self.engine = engine
        self.rules = rules
        self.max_rows_read = max_rows_read
        self.clock = clock
        self.schema = self._stored_schema()
        self.rows_read = 0

    @property
    def schema(self) -> Schema:
        """The current schema, which another ``Database`` on the engine may change."""
        if self._schema_sequence != self.engine.last_sequence:
            self.schema = self._stored_schema()
        return self._schema

    @schema.setter
    def schema(self, schema: Schema) -> None:
        self._schema = schema
        self._schema_sequence = self.engine.last_sequence

    def _stored_schema(self) -> Schema:
        return read_schema(self.engine.scan(end=encode_key(FIRST_TABLE_NUMBER)))

    def run(self, text: str, *values: object) -> SqlResult:
        """Execute one statement. Its changes are durable when this returns.

        Args:
            text: The statement.
            values: The values of its parameters, which are written ``?`` or ``$1``.

        Raises:
            SqlError: The statement failed and changed nothing.
            DiskFull: The changes could not be written, and none was applied.
        """
        statement = parse(text)
        self.rows_read = 0
        try:
            with as_sql_errors():
                result = self.execute(statement, values)
        except SqlError as error:
            raise error.at(text) from None
        schema = result.schema or self.schema
        self.engine.write(result.batch)
        self.schema = schema
        return result

    def describe(self, text: str) -> Description:
        """Return a statement's parameter and output types, without executing it.

        Raises:
            SqlError: If the statement is invalid.
        """
        try:
            return describe_statement(parse(text), self.schema)
        except SqlError as error:
            raise error.at(text) from None

    def execute(self, statement: Statement, values: Sequence[object]) -> SqlResult:
        """Answer a statement's fetches, and return its result without writing it."""
        now = self.clock()
        execution = execute_statement(statement, values, self.schema, self.rules, now)
        try:
            fetches = next(execution)
            while True:
                fetches = execution.send([self._fetch(fetch) for fetch in fetches])
        except StopIteration as finished:
            result: SqlResult = finished.value
            return result

    def _fetch(self, fetch: Fetch) -> list[Row]:
        pairs: Iterable[tuple[bytes, bytes]]
        if fetch.end == fetch.start + b"\0":  # a single key
            value = self.engine.get(fetch.start)
            pairs = [] if value is None else [(fetch.start, value)]
        else:
            remaining = self.max_rows_read - self.rows_read
            pairs = self.engine.scan(fetch.start, fetch.end, limit=remaining + 1)
        counter = count(self.rows_read)
        rows = run_fetch(fetch, counting(pairs, counter))
        self.rows_read = next(counter)
        if self.rows_read > self.max_rows_read:
            raise SqlError(f"a statement may read {self.max_rows_read:,} rows")
        return rows
