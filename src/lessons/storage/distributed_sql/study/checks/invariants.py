"""The database's guarantees: four are checked during a run, four at the end."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Generic, TypeVar

from lessons.check import invariant
from lessons.sim import Simulation, State
from lessons.sim.world import World
from lessons.storage.distributed_sql import SqlServer, SqlShard
from lessons.storage.distributed_sql.sql.router import CATALOG_END
from lessons.storage.distributed_sql.sql.transaction import SqlTransaction
from lessons.storage.distributed_sql.study.checks.histories import (
    check_history,
    committed_in,
    serial_order,
)
from lessons.storage.distributed_sql.study.checks.workload import TOTAL
from lessons.storage.distributed_sql.study.checks.world import (
    AppliedCommit,
    BegunTransaction,
    SqlLedger,
    ledger_of,
    live_nodes,
)
from lessons.storage.sql_engine import decode_key

T = TypeVar("T")
#: The checker's names for our two strongest levels, which also respect real time.
CHECKED_AS = {
    "snapshot": "strong snapshot isolation",
    "serializable": "strict serializable",
}


@invariant(
    "A query reads one consistent snapshot, so transfers never change the total.",
    cite="Berenson 1995, A5A",
)
def ConsistentSnapshot(state: State) -> str | None:
    """Compare each audit with the bank's initial total."""
    for user in state.watching("answer"):
        if user.answer.startswith("sum ") and user.answer != f"sum {TOTAL}":
            return f"{user.name} reads the {user.answer}, but the total is {TOTAL}"
    return None


class LedgerInvariant(Generic[T]):
    """An invariant that checks each new entry of one of the ledger's lists."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.checked = 0

    def __call__(self, state: State) -> str | None:
        ledger = ledger_of(self.world)
        for entry in self.entries(ledger)[self.checked :]:
            self.checked += 1
            if violation := self.check(entry, ledger):
                return violation
        return None

    def entries(self, ledger: SqlLedger) -> Sequence[T]:
        """Return the list to check."""
        raise NotImplementedError

    def check(self, entry: T, ledger: SqlLedger) -> str | None:
        """Describe how an entry violates the invariant, if it does."""
        raise NotImplementedError


@invariant(
    "A commit has one timestamp, which is later than every read that missed it.",
    cite="Peng and Dabek 2010, section 2.3",
)
class SnapshotsAreStable(LedgerInvariant[AppliedCommit]):
    """No commit appears in a snapshot that has already been read."""

    def entries(self, ledger: SqlLedger) -> Sequence[AppliedCommit]:
        return ledger.applied

    def check(self, entry: AppliedCommit, ledger: SqlLedger) -> str | None:
        name = entry.work.tx.name
        for read in ledger.reads[: entry.reads_before]:
            overlaps = any(read.covers(key) for key, _ in entry.work.writes)
            if read.shard == entry.shard and read.time >= entry.time and overlaps:
                return f"a read at {read.time} missed {name}'s commit at {entry.time}"
        if ledger.commit_times[name] != entry.time:
            return f"{name} has two commit timestamps"
        return None


@invariant(
    "A transaction sees every commit that was acknowledged before it began.",
    cite="Corbett 2012, section 4.1.2",
)
class ExternalConsistency(LedgerInvariant[BegunTransaction]):
    """Timestamps respect the real-time order of transactions."""

    def entries(self, ledger: SqlLedger) -> Sequence[BegunTransaction]:
        return ledger.begun

    def check(self, entry: BegunTransaction, ledger: SqlLedger) -> str | None:
        earlier = ledger.acknowledged[: entry.acknowledged_before]
        latest = max((ledger.commit_times[tx.id.name] for tx in earlier), default=0)
        tx = entry.tx.id
        if tx.start < latest:
            return f"{tx.name} reads at {tx.start}, after a commit at {latest}"
        return None


@invariant(
    "At snapshot isolation and above, no transaction overwrites a version that is "
    "newer than its snapshot.",
    cite="Berenson 1995, P4",
)
class NoLostUpdate(LedgerInvariant[SqlTransaction]):
    """Of two concurrent transactions that write the same row, at most one commits."""

    def entries(self, ledger: SqlLedger) -> Sequence[SqlTransaction]:
        return ledger.acknowledged

    def check(self, entry: SqlTransaction, ledger: SqlLedger) -> str | None:
        if entry.implicit or not entry.level.one_snapshot:
            return None
        tx = entry.id
        for other in ledger.applied:
            is_concurrent = tx.start < other.time < ledger.commit_times[tx.name]
            if is_concurrent and any(
                key in entry.writes for key, _ in other.work.writes
            ):
                return f"{tx.name} overwrote {other.work.tx.name} without seeing it"
        return None


INVARIANTS = (ConsistentSnapshot, SnapshotsAreStable, ExternalConsistency, NoLostUpdate)


@invariant("The history has no anomaly that its level forbids.", cite="Adya 1999")
def IsolationLevelHolds(sim: Simulation) -> str | None:
    """Check list appends with the isolation checker, and other runs by brute force."""
    verdict = check_history(sim.trace, "real-time")
    if verdict.is_empty:
        if serial_order(committed_in(sim.trace)) is None:
            return "no serial order gives these results"
        return None
    level = live_nodes(sim, SqlServer)[0].level
    return verdict.sentence if verdict.against(CHECKED_AS.get(level, level)) else None


def TransfersAreAtomic(sim: Simulation) -> str | None:
    """In the end, every transfer has been applied at both shards or at neither."""
    latest = {
        key: value
        for server in live_nodes(sim, SqlShard)
        for name in server.primary_roles
        for key, _, value in server.store(name).scan(CATALOG_END)
    }
    total = sum(decode_key(row)[1] for row in latest.values() if row)
    return None if total == TOTAL else f"the accounts hold {total}, not {TOTAL}"


def NoOrphanedLocks(sim: Simulation) -> list[str]:
    """Once all clients have finished or crashed, no locks remain."""
    return [
        f"{tx} still holds locks at {server.name}"
        for server in live_nodes(sim, SqlShard)
        for primary in server.active_primaries().values()
        for tx in primary.branches
    ]


def CommittedWritesSurvive(sim: Simulation) -> list[str]:
    """A running server has each acknowledged write, or a later version of its row."""
    ledger = ledger_of(sim.world)
    servers = live_nodes(sim, SqlShard)
    stores = [server.store(shard.name) for server in servers for shard in server.shards]

    def latest_time(key: bytes) -> int:
        times = (time for each in stores for _, time, _ in each.scan(key, key + b"\0"))
        return max(times, default=-1)

    return [
        f"{tx.id.name} was acknowledged, but is lost"
        for tx in ledger.acknowledged
        if any(latest_time(key) < ledger.commit_times[tx.id.name] for key in tx.writes)
    ]
