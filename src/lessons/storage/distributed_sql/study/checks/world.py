"""A simulated database with preloaded tables, whose servers log to a shared ledger."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any, ClassVar, TypeVar

from lessons.agreement.transactions.messages import COMMITTED, ParticipantRecord
from lessons.check import variant
from lessons.node import MemoryDisk
from lessons.partitioning.sharding import Shard, ShardMap
from lessons.partitioning.sharding.records import Version
from lessons.sim import Constant, Link, Simulation, observer
from lessons.sim.world import World
from lessons.storage.distributed_sql import (
    SqlLimits,
    SqlServer,
    SqlShard,
    TimestampOracle,
    partitioned,
)
from lessons.storage.distributed_sql.messages import ReadRows, ShardWork
from lessons.storage.distributed_sql.sql.router import CATALOG_END, shards_of, table_of
from lessons.storage.distributed_sql.sql.session import SqlConnection
from lessons.storage.distributed_sql.sql.transaction import SqlTransaction
from lessons.storage.distributed_sql.study.checks.workload import BANK
from lessons.storage.distributed_sql.timestamp_oracle import OracleClient
from lessons.storage.sql_engine import Database, Fetch, decode_key
from lessons.storage.storage_engine import Engine

T = TypeVar("T")
#: Account 1 is on s1, and account 2 is on s2.
TWO_SHARDS = partitioned([("s1",), ("s2",)], "range", [2])
FIXED_LATENCY = Link(Constant(0.001))


def single_node(setup: Sequence[str]) -> Database:
    """Return a single-node database on which these statements have run."""
    db = Database(Engine(MemoryDisk()))
    for text in setup:
        db.run(text)
    return db


initial_data = lru_cache(32)(single_node)


@dataclass(frozen=True)
class AppliedCommit:
    """A commit at one shard, and the number of reads that the ledger had before it."""

    shard: str
    work: ShardWork
    time: int
    reads_before: int = field(compare=False)


@dataclass(frozen=True)
class BegunTransaction:
    """A transaction, and the number of commits acknowledged before it began."""

    tx: SqlTransaction
    acknowledged_before: int


@dataclass
class SqlLedger:
    """A global record of reads and commits, which only the invariants use."""

    reads: list[ReadRows] = field(default_factory=list)
    applied: list[AppliedCommit] = field(default_factory=list)
    begun: list[BegunTransaction] = field(default_factory=list)
    acknowledged: list[SqlTransaction] = field(default_factory=list)
    commit_times: dict[str, int] = field(default_factory=dict)


@observer
class WatchedNode:
    """The state that all servers of one simulation share."""

    ledger: ClassVar[SqlLedger]
    setup: ClassVar[Sequence[str]]
    initial: ClassVar[Database]
    layout: ClassVar[ShardMap]


@observer
class WatchedShard(WatchedNode, SqlShard):
    """A shard server that starts with its initial rows at timestamp 0."""

    def start(self) -> None:
        super().start()
        if self.map_cache.map.shards:
            return
        for shard in self.layout.shards:
            if self.name in shard.members:
                rows = [
                    (key, value)
                    for key, value in self.initial.engine.scan()
                    if shard.name in shards_of(self.layout, key)
                ]
                self.store(shard.name).commit(rows, time=0, horizon=0)
        self.map_cache.learn(self.layout)

    def apply(self, shard: Shard, version: Version, change: Any) -> None:
        super().apply(shard, version, change)
        if isinstance(change, ParticipantRecord) and change.state == COMMITTED:
            time = change.value.time
            self.ledger.commit_times.setdefault(change.tx, time)
            commit = AppliedCommit(
                shard.name, change.work, time, len(self.ledger.reads)
            )
            if commit not in self.ledger.applied:
                self.ledger.applied.append(commit)

    def visible_rows(
        self, request: ReadRows, fetch: Fetch
    ) -> dict[bytes, bytes | None]:
        self.ledger.reads.append(request)
        return super().visible_rows(request, fetch)


class DisplayedShard(WatchedShard):
    """A shard server that shows its versions and locks in traces."""

    watched = ("versions", "locks")

    @property
    def versions(self) -> str:
        """The committed versions, followed by the prepared ones."""
        committed = [
            describe_version(key, value, f"at {time}")
            for name in self.primary_roles
            for key, time, value in self.store(name).scan(CATALOG_END)
        ]
        prepared = [
            describe_version(key, value, f"prepared by {work.tx.name}")
            for name in self.primary_roles
            for work in self.in_doubt(name)
            for key, value in work.writes
        ]
        return "; ".join(committed + prepared)

    @property
    def locks(self) -> str:
        """The granted row locks, followed by the lock waits."""
        held = [
            f"{tx.name} has {mode} on row {decode_key(key)[1]}"
            for primary in self.active_primaries().values()
            for tx in primary.locks.keys
            for key, mode in primary.locks.held(tx)
            if key != table_of(key)
        ]
        waits = [f"{one.name} waits for {other.name}" for one, other, _ in self.waits()]
        return "; ".join(held + waits) or "none"


def describe_version(key: bytes, value: bytes | None, status: str) -> str:
    """Describe a version by its key and its second column, which is the balance."""
    shown = decode_key(value)[:2][-1] if value else "deleted"
    return f"row {decode_key(key)[1]}: {shown} {status}"


@observer
class WatchedServer(WatchedNode, SqlServer):
    """A SQL server that starts with the initial shard map and schema."""

    def start(self) -> None:
        super().start()
        self.schemas[""] = self.initial.schema
        self.router.map_cache.learn(self.layout)

    async def commit(self, tx: str, work: dict[str, ShardWork]) -> None:
        await super().commit(tx, work)
        self.ledger.acknowledged += [
            each for each in self.running if each.id.name == tx
        ]


@observer
class WatchedTransaction(SqlTransaction):
    """A transaction that records which commits it is obliged to see."""

    server: WatchedServer

    async def begin(self) -> None:
        ledger = self.server.ledger
        acknowledged_before = len(ledger.acknowledged)
        await super().begin()
        ledger.begun.append(BegunTransaction(self, acknowledged_before))


def database(
    version: type | tuple[type, ...] = SqlShard,
    level: str = "serializable",
    *,
    shards: ShardMap = TWO_SHARDS,
    mode: str = "in-sync",
    setup: Sequence[str] = BANK,
    limits: SqlLimits | None = None,
    servers: Sequence[str] = ("n1",),
    oracles: tuple[str, ...] = ("oracle",),
    display: bool = False,
    sim: Simulation | None = None,
    retention: float | None = None,
    page_rows: int | None = None,
) -> Simulation:
    """Return a simulation with a timestamp oracle, shard servers and SQL servers.

    Args:
        version: A class, such as a naive design, that replaces its base class, or
            several such classes.
        level: The default isolation level.
        shards: The shard map.
        mode: The replication mode.
        setup: The statements that create the initial tables.
        limits: The limits of the SQL servers.
        servers: The names of the SQL servers.
        oracles: The names of the oracle's replicas.
        display: Whether traces show the versions and locks of each shard.
        sim: The simulation to add to. By default, every message takes 1 ms.
        retention: Seconds for which outcomes are kept, instead of two minutes.
            Snapshots are protected for half as long.
        page_rows: The size of a page at shards and SQL servers, instead of thousands.
    """
    periods: dict[str, Any] = {}
    if retention is not None:
        periods = {"record_retention": retention, "max_transaction_time": retention / 2}
    shared: dict[str, Any] = {**periods, "setup": setup, "layout": shards}
    if page_rows is not None:
        shared |= {"page_rows": page_rows, "first_window": page_rows}
    shard, server = _observed_classes(version, display, shared)
    sim = sim or Simulation(1, network=FIXED_LATENCY)
    oracle = variant(TimestampOracle, **periods)
    sim.add(oracles, oracle, shards=shards, replicas=oracles)
    sim.add(shards.servers, shard, oracle=oracles, mode=mode)
    sim.add(servers, server, oracle=oracles, level=level, limits=limits)
    return sim


def _observed_classes(
    version: type | tuple[type, ...], display: bool, attributes: dict[str, Any]
) -> tuple[type, type]:
    """Return shard and SQL server classes that share a ledger and ``attributes``."""
    versions = version if isinstance(version, tuple) else (version,)

    def choose(correct: type) -> type[Any]:
        return next((each for each in versions if issubclass(each, correct)), correct)

    shared = {
        **attributes,
        "ledger": SqlLedger(),
        "initial": initial_data(tuple(attributes["setup"])),
        "oracle_class": choose(OracleClient),
    }
    transaction = variant(choose(SqlTransaction), mixins=[WatchedTransaction])
    connection = variant(
        choose(SqlConnection), "SqlConnection", transaction_class=transaction
    )
    observed = DisplayedShard if display else WatchedShard
    shard = variant(choose(SqlShard), "SqlShard", mixins=[observed], **shared)
    server = variant(
        choose(SqlServer),
        "SqlServer",
        mixins=[WatchedServer],
        connection_class=connection,
        **shared,
    )
    return shard, server


def ledger_of(world: World) -> SqlLedger:
    """Return the ledger of a ``database``, or an empty one while no server is up."""
    for machine in world.machines.values():
        if machine.process and isinstance(machine.process.node, WatchedNode):
            return machine.process.node.ledger
    return SqlLedger()


def live_nodes(sim: Simulation, node_class: type[T]) -> list[T]:
    """Return the nodes of a class that are currently running."""
    machines = sim.world.machines.values()
    nodes = [machine.process.node for machine in machines if machine.process]
    return [node for node in nodes if isinstance(node, node_class)]
