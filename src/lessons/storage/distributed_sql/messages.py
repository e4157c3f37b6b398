"""The messages between clients, SQL servers and shards."""

from __future__ import annotations

from bisect import bisect_left
from operator import itemgetter
from typing import Any

from lessons.agreement.transactions.messages import AskDecision
from lessons.node import Request, message
from lessons.storage.distributed_sql.errors import SqlFailure
from lessons.storage.sql_engine import Fetch, Row
from lessons.storage.sql_engine.datatypes import DataType

#: Keys with their new values, in key order. None deletes a key.
WriteList = tuple[tuple[bytes, bytes | None], ...]
#: Keys with their lock modes, in the order in which they are acquired.
LockList = tuple[tuple[bytes, str], ...]

# Between SQL servers and shards


@message
class ReadRows:
    """Runs fetches on a shard's snapshot.

    Attributes:
        shard: The name of the shard.
        map_version: The version of the shard map when the timestamp was issued.
        time: The timestamp of the snapshot.
        fetches: The key ranges, each with the plan to run on its rows.
        own_writes: The reader's buffered writes, which override the snapshot.
        dirty_reader: The name of the transaction, if it may read uncommitted data.
    """

    shard: str
    map_version: int
    time: int
    fetches: tuple[Fetch, ...]
    own_writes: WriteList = ()
    dirty_reader: str = ""

    def __str__(self) -> str:
        return f"ReadRows(at {self.time})"

    def covers(self, key: bytes) -> bool:
        """Return whether a key lies in one of the ranges."""
        return any(fetch.start <= key < fetch.end for fetch in self.fetches)


@message
class RowsRead:
    """One page of a read: the rows of each fetch that the shard has started.

    If ``resume`` is not None, the last of those fetches must continue from that key,
    and the remaining fetches have not been run.
    """

    rows: tuple[tuple[Any, ...], ...]
    resume: bytes | None = None

    def __str__(self) -> str:
        return f"RowsRead({sum(map(len, self.rows))})"


@message
class StillWaiting:
    """Reports that a read is blocked. The sender should repeat it."""

    reason: str


@message
class TxId:
    """A transaction's name, its coordinator and its start timestamp."""

    name: str
    server: str
    start: int


@message
class LockRows:
    """Acquires the locks of one statement.

    Attributes:
        tx: The transaction.
        time: The timestamp at which the statement has read.
        locks: The keys and modes.
        writes: The statement's writes, which are used only to serve dirty reads.
        wait: Whether to queue for a lock that is not available.
    """

    tx: TxId
    time: int
    locks: LockList
    writes: WriteList
    wait: bool

    def __str__(self) -> str:
        return f"LockRows({self.tx.name}: {', '.join(mode for _, mode in self.locks)})"


@message
class RowsLocked:
    """The reply to ``LockRows``.

    Attributes:
        lock_epoch: Changes if the shard loses the transaction's locks.
        busy: The first key that could not be locked, or empty if there is none.
        stale: Whether a locked row has changed since the statement read it.
    """

    lock_epoch: int
    busy: bytes = b""
    stale: bool = False


@message
class UnlockRows:
    """Releases the locks of a transaction that was rolled back before it prepared."""

    tx: str


@message
class ShardWork:
    """One shard's part of a commit.

    Attributes:
        tx: The transaction.
        writes: The writes to this shard.
        reads: The start, end and read timestamp of each range to validate.
        lock_epoch: The epoch of the transaction's locks, or 0 if it has none here.
        schema: The name of the schema that the transaction has used.
        alters_schema: Whether the transaction changes that schema.
        home: The name of the shard that decides the outcome and stores it.
        locks: The locks held. The shard fills them in when it prepares.
    """

    tx: TxId
    writes: WriteList
    reads: tuple[tuple[bytes, bytes, int], ...] = ()
    lock_epoch: int = 0
    schema: str = ""
    alters_schema: bool = False
    home: str = ""
    locks: LockList = ()

    def __str__(self) -> str:
        return f"ShardWork(writes: {len(self.writes)}, reads: {len(self.reads)})"

    def writes_in(self, start: bytes, end: bytes) -> bool:
        """Return whether it writes any key in [start, end)."""
        first = bisect_left(self.writes, start, key=itemgetter(0))
        return first < bisect_left(self.writes, end, key=itemgetter(0))

    def overwrites(self, other: ShardWork) -> bool:
        """Return whether it writes into a range that ``other`` has read."""
        return any(self.writes_in(start, end) for start, end, _ in other.reads)


def staged_name(tx: str, number: int) -> str:
    """Return the name under which a batch of a large transaction is prepared."""
    return f"{tx}#{number}"


def parent_name(name: str) -> str:
    """Return the transaction of a staged batch. Any other name is returned as it is."""
    return name.partition("#")[0]


@message
class AskRunning:
    """Asks a SQL server whether it is still working on a transaction."""

    tx: str


@message
class IsRunning:
    """The reply to ``AskRunning``. A SQL server keeps no record of outcomes."""

    running: bool


@message
class AskInDoubt:
    """Asks a shard which transactions it has prepared but not finished."""


@message
class ShardInDoubt:
    """The names of the transactions whose outcome a shard may still ask for."""

    transactions: tuple[str, ...]


@message
class RelayToPrimary:
    """Asks a backup to pass on a question, because its primary cannot be reached."""

    shard: str
    question: AskDecision | AskInDoubt


@message
class GetShardHealth:
    """Asks a server about the shards of which it is the primary."""


@message
class ShardHealth:
    """A server's replication lag, and each lock wait as (waiter, holder, seconds)."""

    lag_commits: int
    lag_seconds: float
    waits: tuple[tuple[str, str, float], ...]


# Between clients and SQL servers


@message
class SqlConnected:
    """The server that accepted a connection, and the connection's unique name."""

    server: str
    connection: str


@message
class SqlConnect(Request[SqlConnected]):
    """Opens a connection. The ``nonce`` identifies duplicates of this request."""

    idempotent = True
    user: str
    nonce: int
    read_from_backups: bool = False


@message
class SqlAnswer:
    """One page of a statement's result. The first five fields are as in ``SqlResult``.

    Attributes:
        in_transaction: Whether a transaction is open after the statement.
        has_more: Whether further rows follow this page.
        parameters: The types of the parameters, if the statement was only described.
    """

    columns: tuple[str, ...]
    rows: tuple[Row, ...]
    count: int
    last_id: int | None
    types: tuple[DataType, ...]
    in_transaction: bool
    has_more: bool = False
    parameters: tuple[DataType, ...] = ()


@message
class SqlRequest(Request[SqlAnswer | SqlFailure]):
    """Executes a statement at most once, and returns a page of its result.

    Attributes:
        connection: The name of the connection.
        number: Increases with each statement. Repeating it does not run it again.
        text: The statement.
        values: The values of its parameters. A ``Literal`` also gives a type.
        describe: Return only the types of its parameters and columns.
        offset: The number of result rows that the client already has.
    """

    idempotent = True
    connection: str
    number: int
    text: str
    values: tuple[Any, ...] = ()
    describe: bool = False
    offset: int = 0


@message
class SqlPong:
    """The reply to ``SqlPing``."""


@message
class SqlPing(Request[SqlPong]):
    """Asks whether a SQL server is alive, while the client waits for a statement."""

    idempotent = True


@message
class SqlCancel:
    """Cancels the request with this number, if it is still running."""

    connection: str
    number: int


@message
class SqlClose:
    """Closes a connection, and rolls back its open transaction."""

    connection: str


@message
class SqlStatus:
    """The state of the database, as seen by one SQL server.

    Attributes:
        schema_version: The version of the schema.
        tables: The number of tables.
        indexes: The number of secondary indexes.
        rows: The number of rows in each shard, at the same snapshot as the schema.
        transactions: The number of this server's open transactions.
        connections: The user of each of its connections.
        uptime: Seconds since it started.
        roles: For each shard, whether each replica is the "primary" or a "backup".
        health: The reports of the shard servers that replied.
    """

    schema_version: int
    tables: int
    indexes: int
    rows: dict[str, int]
    transactions: int
    connections: tuple[str, ...]
    uptime: float
    roles: dict[str, dict[str, str]]
    health: dict[str, ShardHealth]

    @property
    def skew(self) -> float:
        """The fraction of all rows that the largest shard holds."""
        return max(self.rows.values()) / max(1, sum(self.rows.values()))


@message
class GetSqlStatus(Request[SqlStatus | SqlFailure]):
    """Asks a SQL server for the state of the database."""

    idempotent = True
