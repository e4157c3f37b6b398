"""The client library. Only the client can retry a transaction, as it has the code."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from contextlib import closing, suppress
from dataclasses import replace
from math import ceil
from typing import TypeVar

from lessons.node import (
    Node,
    RetryPolicy,
    RpcClient,
    RpcError,
    backoff,
    batches,
    check_int,
    check_seconds,
    check_text,
    require,
)
from lessons.storage.distributed_sql.errors import (
    CommitUnknown,
    RetryTransaction,
    SqlFailure,
)
from lessons.storage.distributed_sql.isolation import isolation_level
from lessons.storage.distributed_sql.liveness import call_while_alive
from lessons.storage.distributed_sql.messages import (
    GetSqlStatus,
    SqlAnswer,
    SqlCancel,
    SqlClose,
    SqlConnect,
    SqlRequest,
    SqlStatus,
)
from lessons.storage.distributed_sql.sql.commands import (
    Commit,
    Copy,
    Rollback,
    parse_command,
)
from lessons.storage.sql_engine import (
    Description,
    SqlError,
    SqlResult,
    as_sql_errors,
    convert,
    encode_key,
    type_of,
)
from lessons.storage.sql_engine.ast import Literal

T = TypeVar("T")
MAX_REQUEST_SIZE = 500_000  # bytes
COPY_LINES = 4000  # per request
BASE_DELAY = 0.02  # seconds before the first retry
MAX_DELAY = 1.0


class SqlClient:
    """Runs statements and transactions on any of several SQL servers.

    Args:
        node: The node that sends the requests.
        servers: The names of the SQL servers.
        timeout: Seconds to wait for a reply before sending a request again.
        total_timeout: Seconds to wait for a statement, after which its connection is
            considered lost. So is a connection whose server is silent for 10 seconds.
        max_attempts: The number of times to try a transaction.

    Raises:
        ValueError: An argument is invalid.
    """

    def __init__(
        self,
        node: Node,
        servers: Sequence[str],
        timeout: float = 0.5,
        total_timeout: float = 25.0,
        max_attempts: int = 12,
    ) -> None:
        is_list = isinstance(servers, list | tuple)
        has_names = is_list and all(isinstance(name, str) for name in servers)
        require(has_names, "servers", servers, "a list of names")
        check_seconds("total_timeout", total_timeout)
        check_int("max_attempts", max_attempts, minimum=1)
        self.node = node
        self.max_attempts = max_attempts
        policy = RetryPolicy(timeout, total_timeout, base=BASE_DELAY, cap=BASE_DELAY)
        # Attempts end early if the node can tell that the server's process has exited,
        # so counting them reports the lost connection long before the deadline.
        self.policy = replace(policy, max_attempts=ceil(total_timeout / timeout))
        connecting = replace(self.policy, max_attempts=2 * len(servers) or None)
        self.rpc = RpcClient(node, servers, connecting)

    async def connect(
        self, user: str = "", read_from_backups: bool = False
    ) -> SqlSession:
        """Open a session.

        Args:
            user: The name shown in the server's status. The default is the node's.
            read_from_backups: Whether to send reads to backups instead of primaries.

        Raises:
            RetryTransaction: No server accepted the connection.
        """
        check_text("user", user, max_length=100, min_length=0)
        nonce = self.node.rng.getrandbits(32)
        request = SqlConnect(user or self.node.name, nonce, read_from_backups)
        try:
            reply = await self.rpc.call(request)
        except RpcError as error:
            raise RetryTransaction(f"cannot connect: {error}") from None
        return SqlSession(self, reply.server, reply.connection)

    async def run(self, text: str, *values: object) -> SqlResult:
        """Run one statement in its own transaction, with ``values`` as parameters.

        Raises:
            SqlError: The statement failed, and nothing has changed.
            CommitUnknown: The statement may have committed, or may still commit.
        """
        if parse_command(text):
            raise SqlError(f"{text!r:.60} needs a session; use connect or transaction")
        return await self._with_retries(lambda session: session.run(text, *values))

    async def transaction(
        self, work: Callable[[SqlSession], Awaitable[T]], level: str = "serializable"
    ) -> T:
        """Run a function between BEGIN and COMMIT, and again after a conflict.

        Args:
            work: An async function of a session. To roll back, it raises an error.
            level: The isolation level.

        Returns:
            The result of the call that committed.

        Raises:
            SqlError: The transaction failed, and nothing has changed.
            CommitUnknown: The transaction may have committed, or may still commit.
        """

        async def attempt(session: SqlSession) -> T:
            await session.run(f"BEGIN ISOLATION LEVEL {level}")
            # If the function could commit part of its work, a retry would repeat it.
            session.managed = True
            result = await work(session)
            session.managed = False
            await session.run("COMMIT")
            return result

        require(callable(work), "work", work, "an async function of a session")
        isolation_level(level)
        return await self._with_retries(attempt)

    async def _with_retries(self, work: Callable[[SqlSession], Awaitable[T]]) -> T:
        """Run ``work`` in a new session until it no longer raises RetryTransaction."""
        attempt = 0
        while True:
            try:
                with closing(await self.connect()) as session:
                    return await work(session)
            except RetryTransaction:
                if attempt + 1 == self.max_attempts:
                    raise
            # This SQL server may be unable to reach a shard that another one can.
            self.rpc.target = self.node.rng.choice(self.rpc.servers)
            delay = backoff(attempt, self.node.rng, BASE_DELAY, MAX_DELAY)
            await self.node.sleep(delay)
            attempt += 1

    async def status(self) -> SqlStatus:
        """Return the state of the database, or raise ``SqlError``."""
        # Counting rows can take much longer than an ordinary request.
        servers = sorted(self.rpc.servers, key=lambda name: name != self.rpc.target)
        timeout = self.policy.deadline / len(servers)
        policy = RetryPolicy(timeout, timeout, max_attempts=1)
        for server in servers:
            with suppress(RpcError):
                rpc = RpcClient(self.node, server, policy)
                reply = await call_while_alive(rpc, GetSqlStatus())
                self.rpc.target = server
                if isinstance(reply, SqlFailure):
                    raise reply.to_exception()
                return reply
        raise RetryTransaction("no server replied")

    async def locks(self) -> list[tuple[str, str, float]]:
        """Return each lock wait as (waiter, holder, seconds), or raise ``SqlError``."""
        status = await self.status()
        return sorted(wait for each in status.health.values() for wait in each.waits)


def _as_literal(value: object) -> Literal:
    if isinstance(value, Literal):
        return value
    return Literal(convert(value, type_of(value)), type_of(value))


class SqlSession:
    """A connection that runs one statement at a time. See ``SqlClient.connect``.

    Attributes:
        in_transaction: Whether a transaction is open.
        closed: Whether the connection has been closed or lost.
        managed: Whether ``SqlClient.transaction`` will end the open transaction.
    """

    def __init__(self, client: SqlClient, server: str, connection: str) -> None:
        self.node = client.node
        self.server = server
        self.connection = connection
        self.in_transaction = False
        self.closed = False
        self.managed = False
        self._rpc = RpcClient(client.node, server, client.policy)
        self._number = 0
        self._busy = False

    async def run(self, text: str, *values: object) -> SqlResult:
        """Run a statement, with ``values`` as its parameters.

        Raises:
            SqlError: The statement failed. The subclass says whether to retry.
            CommitUnknown: The connection was lost, and the statement may have
                committed.
        """
        command = parse_command(text)
        if self.managed and isinstance(command, Commit | Rollback):
            raise SqlError("a transaction function must return or raise to end it")
        request = self._next_request(text, values)
        may_write = command is None or isinstance(command, Copy)
        is_autocommit = may_write and not self.in_transaction
        may_commit = is_autocommit or isinstance(command, Commit)
        if may_commit:
            self.in_transaction = False
        answer = await self._call(request, may_commit)
        return SqlResult(
            answer.columns, answer.rows, answer.count, answer.last_id, answer.types
        )

    async def copy_from(self, text: str, lines: Iterable[str]) -> int:
        """Load rows in bulk, atomically, and return their number.

        Args:
            text: A statement such as "COPY accounts FROM STDIN".
            lines: One line per row, in PostgreSQL's tab-separated text format.

        Raises:
            SqlError: No row has been loaded.
            CommitUnknown: No transaction was open, and the rows may have been loaded.
        """
        if not isinstance(parse_command(text), Copy):
            raise SqlError(f"{text!r:.60} is not a COPY FROM STDIN statement")
        if self.in_transaction:
            begin = "SAVEPOINT copy_from"
            commit = "RELEASE copy_from"
            rollback = ["ROLLBACK TO copy_from", commit]
        else:
            begin = "BEGIN"
            commit = "COMMIT"
            rollback = ["ROLLBACK"]
        await self.run(begin)
        count = 0
        try:
            terminated = (line.removesuffix("\n") + "\n" for line in lines)
            for chunk in batches(terminated, COPY_LINES, MAX_REQUEST_SIZE // 2):
                count += (await self.run(text, "".join(chunk))).count
        except Exception:
            with suppress(SqlError):  # The server may have rolled back already.
                for statement in rollback:
                    await self.run(statement)
            raise
        await self.run(commit)
        return count

    async def describe(self, text: str, *values: object) -> Description:
        """Return the types of a statement's parameters and columns, without running it.

        Any ``values`` give their types to the first parameters, as in ``run``.

        Raises:
            SqlError: The statement is invalid, or the connection was lost.
        """
        request = replace(self._next_request(text, values), describe=True)
        answer = await self._call(request, may_commit=False)
        return Description(answer.parameters, answer.columns, answer.types)

    def _next_request(self, text: str, values: Sequence[object]) -> SqlRequest:
        if self._busy or self.closed:
            raise SqlError("the session is closed, or is running another statement")
        with as_sql_errors():
            literals = [_as_literal(value) for value in values]
            encoded = encode_key(*(each.value for each in literals))
            size = len(text.encode()) + len(encoded)
        if size > MAX_REQUEST_SIZE:
            raise SqlError(
                f"the request has {size:,} bytes; the limit is {MAX_REQUEST_SIZE:,}"
            )
        self._number += 1
        # A date travels as text, so it needs its type beside it.
        sent = tuple(
            each.value if type_of(each.value) == each.data_type else each
            for each in literals
        )
        return SqlRequest(self.connection, self._number, text, sent)

    async def _call(self, request: SqlRequest, may_commit: bool) -> SqlAnswer:
        """Send a request, and collect all pages of its result."""
        self._busy = True
        rows: list[tuple[object, ...]] = []
        try:
            while True:
                page = await call_while_alive(self._rpc, request)
                if isinstance(page, SqlFailure):
                    raise page.to_exception()
                rows += page.rows
                if not page.has_more:
                    self.in_transaction = page.in_transaction
                    return replace(page, rows=tuple(rows))
                request = replace(request, offset=len(rows))
        except RpcError:
            self.close()
            error_class = CommitUnknown if may_commit else RetryTransaction
            raise error_class(f"the connection to {self.server} was lost") from None
        finally:
            self._busy = False

    def cancel(self) -> None:
        """Ask the server to cancel the running statement. It may be too late."""
        self.node.send(self.server, SqlCancel(self.connection, self._number))

    def close(self) -> None:
        """Close the connection, and roll back any open transaction."""
        if not self.closed:
            self.closed = True
            self.node.send(self.server, SqlClose(self.connection))
