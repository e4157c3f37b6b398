"""Gives a SQL session the transaction blocks that PostgreSQL's clients expect.

They differ from our own in two ways. After any error, a block accepts nothing but a
rollback. Also, statements that arrive together form an *implicit* block, so they commit
or fail together.
"""

from __future__ import annotations

import re
from collections.abc import Coroutine, Sequence
from enum import Enum, auto
from typing import Any, TypeVar

from lessons.net import AsyncConnection
from lessons.storage.distributed_sql import CommitUnknown, SqlSession
from lessons.storage.distributed_sql.errors import UndefinedSavepoint
from lessons.storage.distributed_sql.serve.wire import (
    FatalError,
    PostgresError,
)
from lessons.storage.distributed_sql.sql import commands
from lessons.storage.distributed_sql.sql.pg_catalog import catalog_query
from lessons.storage.distributed_sql.sql.psql_describe import is_description
from lessons.storage.sql_engine import (
    Description,
    SqlError,
    SqlResult,
    SqlSyntaxError,
    parse,
)

T = TypeVar("T")
CONNECTION_FAILURE = "08006"
IN_FAILED_TRANSACTION = "25P02"
NO_ACTIVE_TRANSACTION = "25P01"
#: A line comment, quoted text, or any other text up to a semicolon or one of those.
FRAGMENT = re.compile(
    r"""--[^\r\n]* | /\* | '[^']*'? | "[^"]*"? | [^-/'";]+ | .""", re.VERBOSE
)
COMMENT_MARK = re.compile(r"/\*|\*/")
DEALLOCATE = re.compile(r"deallocate\s+(?:prepare\s+)?(\w+)", re.IGNORECASE)


def split_statements(text: str) -> list[str]:
    """Split text at the semicolons outside quotes, and remove its comments.

    Raises:
        SqlSyntaxError: A comment does not end.
    """
    statements: list[list[str]] = [[]]
    position = 0
    while found := FRAGMENT.match(text, position):
        fragment = found.group()
        position = _comment_end(text, position) if fragment == "/*" else found.end()
        if fragment == ";":
            statements.append([])
        else:
            is_comment = fragment.startswith(("--", "/*"))
            statements[-1].append(" " if is_comment else fragment)
    stripped = ("".join(fragments).strip() for fragments in statements)
    return [statement for statement in stripped if statement]


def _comment_end(text: str, start: int) -> int:
    """Return the position after a block comment, which may contain others."""
    depth = 0
    for mark in COMMENT_MARK.finditer(text, start):
        depth += 1 if mark.group() == "/*" else -1
        if depth == 0:
            return mark.end()
    raise SqlSyntaxError("a comment is not closed")


def check_syntax(statements: Sequence[str]) -> None:
    """Raise SqlSyntaxError before a mistyped script has committed any of its parts."""
    for text in filter(None, statements):
        if DEALLOCATE.fullmatch(text) or is_description(text) or catalog_query(text):
            continue
        try:
            if commands.parse_command(text) is None:
                parse(text)
        except SqlSyntaxError:
            raise
        except SqlError:
            pass  # It is reported when the statement runs.


def command_tag(text: str, result: SqlResult) -> str:
    """Return the summary of a completed statement, such as "UPDATE 3"."""
    verb, *words = re.findall(r"\w+", text[:100].upper()) or [""]
    match verb:
        case "INSERT":
            return f"INSERT 0 {result.count}"  # The 0 was once the new row's OID.
        case "START":
            return "START TRANSACTION"
        case "UPDATE" | "DELETE":
            return f"{verb} {result.count}"
        case "CREATE" | "DROP" | "ALTER" | "TRUNCATE":
            is_index = words[:1] in (["INDEX"], ["UNIQUE"])
            return f"{verb} {'INDEX' if is_index else 'TABLE'}"
    is_query = result.columns and verb not in ("SHOW", "EXPLAIN")
    return f"SELECT {result.count}" if is_query else verb


class Block(Enum):
    """The kind of transaction block that a connection is in."""

    NONE = auto()
    IMPLICIT = auto()
    EXPLICIT = auto()
    FAILED = auto()


class PostgresSession:
    """Runs statements in a ``SqlSession``, and tracks the transaction block.

    Its methods raise PostgresError if a statement fails, and FatalError if the session
    is lost. After any PostgresError, the caller must call ``fail``.
    """

    def __init__(self, cluster: AsyncConnection[Any], session: SqlSession) -> None:
        self._cluster = cluster
        self.session = session
        self.block = Block.NONE
        self._savepoints: list[str] = []

    async def _call(self, operation: Coroutine[Any, Any, T]) -> T:
        try:
            return await self._cluster.run(operation)
        except (SqlError, CommitUnknown) as error:
            if not self.session.closed:
                raise PostgresError(error.sqlstate, str(error)) from None
            unknown = isinstance(error, CommitUnknown)
            sqlstate = error.sqlstate if unknown else CONNECTION_FAILURE
            raise FatalError(sqlstate, str(error)) from None

    def check_usable(self, text: str) -> None:
        """Raise PostgresError if the block has failed, unless ``text`` ends it."""
        if self.block is not Block.FAILED:
            return
        exits = (commands.Commit, commands.Rollback, commands.RollbackTo)
        if not isinstance(commands.parse_command(text), exits):
            raise PostgresError(
                IN_FAILED_TRANSACTION,
                "the transaction has failed: statements are ignored until ROLLBACK",
            )

    async def describe(self, text: str, values: Sequence[object]) -> Description:
        """Return the types of a statement's parameters and columns."""
        self.check_usable(text)
        return await self._call(self.session.describe(text, *values))

    async def execute(
        self, text: str, values: Sequence[object] = (), alone: bool = True
    ) -> tuple[SqlResult, str]:
        """Run a statement, and return its result and its command tag.

        Args:
            text: One statement.
            values: Its parameters.
            alone: False if it must commit together with later statements.
        """
        self.check_usable(text)
        match command := commands.parse_command(text):
            case commands.Begin(None, None) if self.block is not Block.NONE:
                self.block = Block.EXPLICIT  # It includes the statements before it.
                return SqlResult(), command_tag(text, SqlResult())
            case commands.Begin():
                await self._call(self.session.run(text))
                self.block = Block.EXPLICIT
                return SqlResult(), command_tag(text, SqlResult())
            case commands.Commit() if self.block is not Block.FAILED:
                await self._end("COMMIT")
                return SqlResult(), "COMMIT"
            case commands.Commit() | commands.Rollback():
                await self._end("ROLLBACK")
                return SqlResult(), "ROLLBACK"
            case commands.Savepoint() | commands.RollbackTo() | commands.Release():
                await self._run_on_savepoint(command, text)
                return SqlResult(), command_tag(text, SqlResult())
        if self.block is Block.NONE and not alone:
            await self._call(self.session.run("BEGIN"))
            self.block = Block.IMPLICIT
        result = await self._call(self.session.run(text, *values))
        return result, command_tag(text, result)

    async def _run_on_savepoint(
        self,
        command: commands.Savepoint | commands.RollbackTo | commands.Release,
        text: str,
    ) -> None:
        """Run the command, and keep track of the savepoints that remain."""
        if self.block in (Block.NONE, Block.IMPLICIT):
            raise PostgresError(NO_ACTIVE_TRANSACTION, "savepoints must follow BEGIN")
        is_new = isinstance(command, commands.Savepoint)
        if not is_new and command.name not in self._savepoints:
            reason = f"there is no savepoint {command.name!r:.60}"
            raise PostgresError(UndefinedSavepoint.sqlstate, reason)
        await self._call(self.session.run(text))
        self.block = Block.EXPLICIT
        while not is_new and self._savepoints.pop() != command.name:
            pass
        if not isinstance(command, commands.Release):
            self._savepoints.append(command.name)

    async def _end(self, statement: str) -> None:
        self._savepoints.clear()
        if self.block is not Block.NONE:
            self.block = Block.NONE  # The block ends even if its commit fails.
            await self._call(self.session.run(statement))

    async def finish(self) -> None:
        """Commit the implicit block, if there is one."""
        if self.block is Block.IMPLICIT:
            await self._end("COMMIT")

    async def fail(self) -> None:
        """Abort the current block after an error."""
        if self.block is Block.IMPLICIT:
            await self._end("ROLLBACK")
        elif self.block is Block.EXPLICIT:
            self.block = Block.FAILED
            if not self._savepoints:  # Nothing can be saved, so release the locks now.
                await self._call(self.session.run("ROLLBACK"))

    async def keep_alive(self) -> None:
        """Stop the SQL server from closing an idle session."""
        await self._call(self.session.describe("COMMIT"))
