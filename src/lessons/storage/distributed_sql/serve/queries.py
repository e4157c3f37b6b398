"""The query phase of a connection: simple queries, prepared statements and COPY.

A simple query is one message. In the *extended* protocol, Parse creates a prepared
statement, Bind adds parameters to make a *portal*, Execute runs the portal, and Sync
ends the group. See https://www.postgresql.org/docs/current/protocol-flow.html.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TypeVar

from lessons.storage.distributed_sql.client import MAX_REQUEST_SIZE
from lessons.storage.distributed_sql.serve.copy_csv import CsvDecoder
from lessons.storage.distributed_sql.serve.transactions import (
    DEALLOCATE,
    Block,
    PostgresSession,
    check_syntax,
    split_statements,
)
from lessons.storage.distributed_sql.serve.values import (
    BINARY_FORMAT,
    OID_OF,
    TEXT_FORMAT,
    TYPE_OF,
    Oid,
    column_types,
    decode_parameter,
    encode_value,
    row_description,
    with_types,
)
from lessons.storage.distributed_sql.serve.wire import (
    FLUSH_SIZE,
    LIMIT_EXCEEDED,
    NOT_SUPPORTED,
    PROTOCOL_VIOLATION,
    Channel,
    FatalError,
    Message,
    PostgresError,
    data_row,
    decode_text,
    frame,
    int16,
    int32,
    report,
    string,
)
from lessons.storage.distributed_sql.sql.commands import Copy, parse_command
from lessons.storage.sql_engine import Description, Row, SqlError, SqlResult
from lessons.storage.sql_engine.datatypes import DataType

T = TypeVar("T")

# The types of the messages that a client sends.
QUERY = b"Q"
PARSE = b"P"
BIND = b"B"
DESCRIBE = b"D"
EXECUTE = b"E"
CLOSE = b"C"
FLUSH = b"H"
SYNC = b"S"
TERMINATE = b"X"
COPY_DATA = b"d"
COPY_DONE = b"c"
COPY_FAIL = b"f"

PARSE_COMPLETE = frame(b"1")
BIND_COMPLETE = frame(b"2")
CLOSE_COMPLETE = frame(b"3")
NO_DATA = frame(b"n")
EMPTY_QUERY = frame(b"I")
PORTAL_SUSPENDED = frame(b"s")
COPY_IN_AS_TEXT = frame(b"G", bytes([TEXT_FORMAT]), int16(0))
STATUS = {Block.NONE: b"I", Block.EXPLICIT: b"T", Block.FAILED: b"E"}

RETURNING = re.compile(r"\breturning\b", re.IGNORECASE)
COPY_OPTIONS = re.compile(r"\bfrom\s+stdin\b.*", re.IGNORECASE | re.DOTALL)
NO_DESCRIPTION = Description((), (), ())
MAX_STATEMENTS = 1000
MAX_PORTALS = 16
MAX_PARAMETERS = 65_535
COPY_CHUNK_SIZE = 32 * 1024  # Bytes. The SQL server handles a chunk without a pause.
KEEP_ALIVE_INTERVAL = 15.0  # Seconds.


@dataclass(frozen=True)
class Prepared:
    """A prepared statement, with the type and the OID of each parameter.

    ``declared`` has the types that the client chose, by the parameter's index.
    """

    text: str
    description: Description
    types: Sequence[DataType]
    oids: Sequence[int]
    declared: Mapping[int, DataType]


@dataclass
class Portal:
    """A statement with its parameters and, once it has run, its unsent rows."""

    text: str
    description: Description
    values: Sequence[object] = ()
    formats: Sequence[int] = ()
    describe: bool = False  # Whether the client is waiting for a RowDescription.
    tag: str | None = None
    types: Sequence[DataType] = ()
    rows: Sequence[Row] = ()


def expand_formats(codes: Sequence[int], count: int) -> list[int]:
    """Return ``count`` format codes. None means text, and one applies to all."""
    formats = list(codes) if len(codes) > 1 else [*(codes or [TEXT_FORMAT])] * count
    if len(formats) != count or not set(formats) <= {TEXT_FORMAT, BINARY_FORMAT}:
        raise PostgresError(PROTOCOL_VIOLATION, "invalid format codes")
    return formats


def store(table: dict[str, T], name: str, item: T, limit: int) -> None:
    """Add a statement or portal. Only the unnamed one may be replaced."""
    if name and name in table:
        raise PostgresError("42P05", f"{name!r:.60} already exists")
    if name and len(table) >= limit:
        raise PostgresError(LIMIT_EXCEEDED, f"the limit of {limit} names is reached")
    table[name] = item


def look_up(table: dict[str, T], name: str) -> T:
    """Return a statement or portal, or raise PostgresError."""
    if name not in table:
        raise PostgresError("26000", f"{name!r:.60} does not exist")
    return table[name]


class QueryHandler:
    """Answers the messages of one client after it has logged in."""

    def __init__(self, channel: Channel, session: PostgresSession) -> None:
        self.channel = channel
        self.session = session
        self.statements: dict[str, Prepared] = {}
        self.portals: dict[str, Portal] = {}

    async def serve(self) -> None:
        """Handle messages until the client leaves, or raise FatalError."""
        await self.ready()
        skipping = False
        while (message := await self.next_message()).kind != TERMINATE:
            # The client may have sent more before it saw the error.
            if skipping and message.kind != SYNC:
                continue
            try:
                await self.handle(message)
            except (PostgresError, SqlError) as error:
                self.channel.write(report("ERROR", error.sqlstate, str(error)))
                await self.session.fail()
                await self.channel.flush()
                skipping = True
            if message.kind in (QUERY, SYNC):
                skipping = False
                await self.ready()
            await self.channel.flush(FLUSH_SIZE)

    async def next_message(self) -> Message:
        """Wait for a message, and keep the session alive in the meantime."""
        while not await self.channel.wait(KEEP_ALIVE_INTERVAL):
            await self.session.keep_alive()
        return await self.channel.read()

    async def ready(self) -> None:
        """Send ReadyForQuery, which also says whether a transaction is open."""
        if self.session.block is Block.NONE:
            self.portals.clear()
        self.channel.write(frame(b"Z", STATUS[self.session.block]))
        await self.channel.flush()

    async def handle(self, message: Message) -> None:
        """Handle one message."""
        handlers = {
            QUERY: self.on_query,
            PARSE: self.on_parse,
            BIND: self.on_bind,
            DESCRIBE: self.on_describe,
            EXECUTE: self.on_execute,
            CLOSE: self.on_close,
        }
        if message.kind in handlers:
            await handlers[message.kind](message)
        elif message.kind == SYNC:
            await self.session.finish()
        elif message.kind == FLUSH:
            await self.channel.flush()
        elif message.kind not in (COPY_DATA, COPY_DONE, COPY_FAIL):  # Of a failed COPY.
            raise FatalError(PROTOCOL_VIOLATION, f"invalid message {message.kind!r}")

    async def on_query(self, message: Message) -> None:
        """Run all the statements of a simple query."""
        statements = split_statements(message.string()) or [""]
        if len(statements) > 1 or self.session.block is Block.FAILED:
            await asyncio.to_thread(check_syntax, statements)
        for text in statements:
            portal = Portal(text, NO_DESCRIPTION)
            result = await self.run(portal, alone=len(statements) == 1)
            if result.columns:
                portal.types = column_types(result)
                portal.formats = expand_formats((), len(result.columns))
                header = row_description(result.columns, portal.types, portal.formats)
                self.channel.write(header)
            await self.send_rows(portal)
        await self.session.finish()

    async def on_parse(self, message: Message) -> None:
        """Prepare a statement. We infer the parameter types that the client omits."""
        name = message.string()
        text, *others = split_statements(message.string()) or [""]
        given = [message.int32() for _ in range(message.uint16())]
        if others:
            raise PostgresError("42601", "only one statement can be prepared at a time")
        declared = {at: TYPE_OF[oid] for at, oid in enumerate(given) if oid in TYPE_OF}
        description = NO_DESCRIPTION
        if text and not DEALLOCATE.fullmatch(text):
            nulls = with_types([None] * len(given), declared)
            description = await self.session.describe(text, nulls)
        types = list(description.parameters)
        if len(types) > MAX_PARAMETERS:
            raise PostgresError(LIMIT_EXCEEDED, "the statement has too many parameters")
        oids: list[int] = [OID_OF[data_type] for data_type in types]
        for index, oid in enumerate(given[: len(types)]):
            if index in declared:
                types[index] = declared[index]
                oids[index] = oid
            elif oid not in (0, Oid.UNKNOWN):
                raise PostgresError(NOT_SUPPORTED, f"type {oid} is not supported")
        prepared = Prepared(text, description, types, oids, declared)
        store(self.statements, name, prepared, MAX_STATEMENTS)
        self.channel.write(PARSE_COMPLETE)

    async def on_bind(self, message: Message) -> None:
        """Create a portal from a prepared statement and its parameters."""
        name = message.string()
        prepared = look_up(self.statements, message.string())
        parameter_codes = [message.uint16() for _ in range(message.uint16())]
        data = [message.value() for _ in range(message.uint16())]
        result_codes = [message.uint16() for _ in range(message.uint16())]
        if len(data) != len(prepared.types):
            reason = f"expected {len(prepared.types)} parameters, but got {len(data)}"
            raise PostgresError(PROTOCOL_VIOLATION, reason)
        formats = expand_formats(parameter_codes, len(data))
        decoded = map(decode_parameter, data, prepared.types, formats)
        values = with_types(decoded, prepared.declared)
        formats = expand_formats(result_codes, len(prepared.description.columns))
        portal = Portal(prepared.text, prepared.description, values, formats)
        portal.types = prepared.description.types
        store(self.portals, name, portal, MAX_PORTALS)
        self.channel.write(BIND_COMPLETE)

    async def on_describe(self, message: Message) -> None:
        """Describe a prepared statement ("S") or a portal."""
        if message.take(1) == b"S":
            prepared = look_up(self.statements, message.string())
            oids = prepared.oids
            self.channel.write(frame(b"t", int16(len(oids)), *map(int32, oids)))
            columns = prepared.description.columns
            formats = expand_formats((), len(columns))
            return self.send_header(columns, prepared.description.types, formats)
        name = message.string()
        portal = look_up(self.portals, name)
        following = await self.channel.peek()
        runs_next = following.kind == EXECUTE and following.body.startswith(
            string(name)
        )
        # The types can depend on the parameters, so wait for the result if we can.
        portal.describe = runs_next and portal.tag is None and bool(portal.types)
        if not portal.describe:
            self.send_header(portal.description.columns, portal.types, portal.formats)

    def send_header(
        self, columns: Sequence[str], types: Sequence[DataType], formats: Sequence[int]
    ) -> None:
        """Send a RowDescription, or NoData if there are no columns."""
        header = row_description(columns, types, formats) if columns else NO_DATA
        self.channel.write(header)

    async def on_execute(self, message: Message) -> None:
        """Run a portal, or continue one that reached its row limit."""
        portal = look_up(self.portals, message.string())
        max_rows = message.int32()
        if portal.tag is None:
            is_last = (await self.channel.peek()).kind == SYNC
            result = await self.run(portal, alone=is_last)
            if len(result.columns) != len(portal.formats):
                raise PostgresError(
                    NOT_SUPPORTED, "the statement's columns have changed"
                )
            if portal.describe:
                portal.types = column_types(result)
                self.send_header(result.columns, portal.types, portal.formats)
        await self.send_rows(portal, max_rows)

    async def on_close(self, message: Message) -> None:
        """Forget a prepared statement ("S") or a portal."""
        table = self.statements if message.take(1) == b"S" else self.portals
        table.pop(message.string(), None)
        self.channel.write(CLOSE_COMPLETE)

    async def run(self, portal: Portal, alone: bool) -> SqlResult:
        """Run a portal's statement, and store its rows and its tag in the portal."""
        result = SqlResult()
        if not portal.text:
            portal.tag = ""
        elif found := DEALLOCATE.fullmatch(portal.text):
            # It counts as a query, so it fixes the transaction's snapshot.
            await self.session.execute("SELECT 1", alone=alone)
            name = found[1].lower()
            self.deallocate(name)
            portal.tag = "DEALLOCATE ALL" if name == "all" else "DEALLOCATE"
        elif isinstance(command := parse_command(portal.text), Copy):
            portal.tag = (
                f"COPY {await self.copy_in(portal.text, command.options or '')}"
            )
        else:
            # Sending the rows of RETURNING can fail, so the commit must come later.
            alone = alone and not RETURNING.search(portal.text)
            running = self.session.execute(portal.text, portal.values, alone)
            result, portal.tag = await running
        portal.rows = result.rows
        return result

    def deallocate(self, name: str) -> None:
        """Forget one prepared statement, or all of them."""
        if name == "all":
            self.statements.clear()
        else:
            look_up(self.statements, name)
            del self.statements[name]

    async def send_rows(self, portal: Portal, max_rows: int = 0) -> None:
        """Send up to ``max_rows`` of a portal's rows (0 means all), and the outcome."""
        count = max_rows if max_rows > 0 else len(portal.rows)
        for row in portal.rows[:count]:
            fields = list(map(encode_value, row, portal.types, portal.formats))
            self.channel.write(data_row(fields))
            await self.channel.flush(FLUSH_SIZE)
        portal.rows = portal.rows[count:]
        if portal.rows:
            self.channel.write(PORTAL_SUSPENDED)
        elif portal.tag:
            self.channel.write(frame(b"C", string(portal.tag)))
        else:
            self.channel.write(EMPTY_QUERY)

    async def copy_in(self, text: str, options: str) -> int:
        """Load the client's data in one transaction, and return the number of rows."""
        csv = CsvDecoder(options) if "csv" in options.split() else None
        if csv:
            text = COPY_OPTIONS.sub("FROM STDIN", text)

        async def insert(lines: bytes) -> int:
            result, _ = await self.session.execute(text, [decode_text(lines)], False)
            return result.count

        count = await insert(b"")  # This checks the table and the options.
        self.channel.write(COPY_IN_AS_TEXT)
        await self.channel.flush()
        pending = b""
        while (message := await self.next_message()).kind != COPY_DONE:
            if message.kind == COPY_FAIL:
                raise PostgresError("57014", "COPY was cancelled by the client")
            if message.kind == COPY_DATA:
                pending += csv.feed(message.body) if csv else message.body
            elif message.kind not in (FLUSH, SYNC):
                raise FatalError(PROTOCOL_VIOLATION, "unexpected message during COPY")
            while end := pending.find(b"\n", COPY_CHUNK_SIZE) + 1:
                count += await insert(pending[:end])
                pending = pending[end:]
            if len(csv.pending if csv else pending) > MAX_REQUEST_SIZE:
                raise PostgresError(LIMIT_EXCEEDED, "a line of COPY data is too long")
        return count + await insert(pending + csv.finish() if csv else pending)
