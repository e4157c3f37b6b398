"""The shards finish a commit whose SQL server never returns."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from itertools import count
from typing import Any

import pytest

from lessons.agreement.transactions.messages import AskDecision, WorkIs
from lessons.check import sweep
from lessons.node import TimedOut
from lessons.partitioning.sharding import Shard, ShardMove, ShardOperator, ToShard
from lessons.storage.distributed_sql import (
    CommitUnknown,
    RetryTransaction,
    SqlClient,
    SqlLimits,
    SqlShard,
    partitioned,
)
from lessons.storage.distributed_sql.data.primary import ShardPrimary
from lessons.storage.distributed_sql.messages import parent_name
from lessons.storage.distributed_sql.study.checks.invariants import (
    INVARIANTS,
    NoOrphanedLocks,
)
from lessons.storage.distributed_sql.study.checks.naive import AbortsWithoutAsking
from lessons.storage.distributed_sql.study.checks.scenarios import SWEEPS
from tests.effort import LONG, one_in
from tests.storage.distributed_sql.bench import Bench
from tests.storage.distributed_sql.naive import ExpireByAge

HOME_SERVERS = ("s1", "s2", "s3")
OTHER_SERVERS = ("s4", "s5", "s6")
SHARDS = partitioned([HOME_SERVERS, OTHER_SERVERS], "range", [3])
HOME, OTHER = (shard.name for shard in SHARDS.shards)
SETUP = (
    "CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER)",
    "INSERT INTO t VALUES (1, 0), (2, 0), (3, 0), (4, 0)",
)
RETENTION = 2.0
EXTENDED = pytest.mark.extended


class Commit(Bench):
    """Alice has just asked n1 to commit an update of two rows in each shard."""

    def __init__(self, staged: bool = False, **options: Any) -> None:
        limits = SqlLimits(max_batch_writes=1 if staged else 2)
        super().__init__(
            shards=SHARDS, setup=SETUP, servers=["n1", "n2"], limits=limits, **options
        )
        self.sim.set_invariants(INVARIANTS)
        self("alice", "BEGIN; UPDATE t SET n = 1")
        self.reply = self.start(self.session("alice").run("COMMIT"))

    def run_until(self, condition: Callable[[], object]) -> None:
        while not condition():
            assert self.sim.now < 10.0
            self.sim.step()

    def updated_rows(self) -> int:
        """Count and lock the rows through n2, which must take less than 5 s."""
        started = self.sim.now
        db = SqlClient(self.db.node, ["n2"])
        ((updated,),) = self.wait(db.run("SELECT SUM(n) FROM t")).rows
        assert self.sim.now - started < 5.0
        locked = self.wait(db.run("SELECT n FROM t FOR UPDATE")).rows
        assert self.sim.now - started < 5.0
        # A commit that was still on its way may follow the first snapshot.
        total = int(sum(n for (n,) in locked))
        assert updated in (0, total)
        self.pause(1.0)
        assert not self.sim.violation
        assert not NoOrphanedLocks(self.sim)
        return total

    def check_reply(self, updated: int) -> None:
        """Check that anything definite that Alice was told is true."""
        if self.reply.done:
            with suppress(CommitUnknown):
                try:
                    self.reply.result()
                except RetryTransaction:
                    assert updated == 0
                else:
                    assert updated == 4


def move_home(run: Commit) -> None:
    operator = ShardOperator(run.db.node, "oracle")
    run.start(operator.move(ShardMove(HOME, "s1", "s6")))


FURTHER_FAULTS: dict[str, Callable[[Commit], object]] = {
    "nothing": lambda run: None,
    "home fails over": lambda run: run.sim.faults.crash("s1"),
    "other fails over": lambda run: run.sim.faults.crash("s4"),
    "home restarts": lambda run: run.sim.faults.restart("s1"),
    "home moves": move_home,
    "primaries are cut off": lambda run: run.sim.faults.cut("s4", "s1"),
}


@pytest.mark.extended
@pytest.mark.parametrize("staged", [False, pytest.param(True, marks=pytest.mark.long)])
@pytest.mark.parametrize("fault", one_in(3, FURTHER_FAULTS))
def test_the_coordinator_dies_at_every_step(fault: str, staged: bool) -> None:
    outcomes = set()
    for step in count():  # Every message takes 1 ms.
        run = Commit(staged)
        run.pause(0.0005 + step / 1000)
        is_last = run.reply.done and not run.node("s6").in_doubt(OTHER)
        # What it has just sent may be lost too.
        if staged or fault != "nothing":
            run.sim.faults.isolate("n1")
        run.sim.faults.crash("n1")
        FURTHER_FAULTS[fault](run)
        updated = run.updated_rows()
        run.check_reply(updated)
        outcomes.add(updated)
        if is_last:
            break
    assert outcomes == {0, 4}


def late_commit(pause: float) -> int:
    """Pause n1 after the other shard has prepared, and return the rows updated."""
    run = Commit(retention=RETENTION)
    run.run_until(lambda: run.node("s4").in_doubt(OTHER))
    run.sim.faults.pause("n1")
    run.pause(pause)
    run.sim.faults.resume("n1")
    run.pause(1.0)
    updated = run.updated_rows()
    run.check_reply(updated)
    return updated


@pytest.mark.parametrize("pause", [1.0, 3 * RETENTION])
def test_a_paused_coordinator_cannot_commit_after_an_abort(
    pause: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(SqlShard, "lock_grace", 60.0)  # Only the abort frees the locks.
    assert late_commit(pause) == 0
    monkeypatch.setattr(ShardPrimary, "has_lost_locks", lambda *_: False)
    with pytest.raises(AssertionError):
        assert late_commit(pause) in (0, 4)


@pytest.mark.parametrize("failover", [False, True])
@pytest.mark.parametrize(("design", "updated"), [(SqlShard, 4), (ExpireByAge, 2)])
def test_a_commit_record_outlasts_a_long_partition(
    design: type, updated: int, failover: bool
) -> None:
    retention = SqlShard.record_retention if LONG else RETENTION
    run = Commit(staged=True, version=design, retention=retention)
    (tx,) = (each.id.name for each in run.node("n1").running)
    run.run_until(lambda: tx in run.node("s1").tx_records[HOME])
    run.sim.faults.crash("n1")
    run.sim.faults.partition(OTHER_SERVERS)
    run.pause(0.1)
    run("bob", "INSERT INTO t VALUES (0, 0)")  # The backups learn what is replicated.
    run.pause(3 * retention)
    if failover:
        run.sim.faults.crash("s1")
    run.sim.faults.heal()
    assert run.updated_rows() == updated
    run.pause(retention)
    assert tx not in run.node("s2").tx_records[HOME]


def test_silence_from_the_home_shard_is_no_reason_to_abort() -> None:
    run = Commit()
    run.sim.faults.cut("s1", "n1")
    with pytest.raises(CommitUnknown):
        run.wait(run.reply)
    assert run.updated_rows() == 4


def test_a_deposed_home_primary_cannot_abort_its_successors_commit() -> None:
    run = Commit()
    run.wait(run.reply)
    stale = run.node("s1").map_cache.map.named(HOME)
    others = sorted(set(run.sim.state) - {"s1", "user"})
    run.sim.faults.bridge("user", ["s1"], others)
    run.pause(5.0)
    run.wait(run.db.run("UPDATE t SET n = 2"))
    missed = run.node("s2").tx_records[HOME].keys() - run.node("s1").tx_records[HOME]
    question = ToShard(stale, AskDecision(min(missed)), None)
    assert HOME in run.node("s1").primary_roles
    with suppress(TimedOut):
        reply = run.wait(run.db.node.call("s1", question, 2.0))
        assert not isinstance(reply, WorkIs)


def test_staged_batches_are_finished_before_their_locks_are_released() -> None:
    run = Commit(staged=True)
    staged_at = set()
    while run.sim.now < 1.0:
        run.sim.step()
        for server, shard in (("s1", HOME), ("s4", OTHER)):
            node = run.node(server)
            for work in node.in_doubt(shard):
                parent = parent_name(work.tx.name)
                if parent != work.tx.name:
                    staged_at.add(server)
                    assert parent in node.primaries[shard].branches
    assert staged_at == {"s1", "s4"}


@EXTENDED
def test_the_promotion_sweep_promotes_backups(monkeypatch: pytest.MonkeyPatch) -> None:
    promoted = []
    rotated = Shard.rotated

    def record(shard: Shard) -> Shard:
        promoted.append(shard)
        return rotated(shard)

    monkeypatch.setattr(Shard, "rotated", record)
    assert sweep(SWEEPS["promotion"], range(3)).holds
    assert promoted


@EXTENDED
def test_the_sweep_rejects_shards_that_abort_without_asking() -> None:
    wrong = {"design": AbortsWithoutAsking}
    result = sweep(SWEEPS["dead_coordinator"], range(3), parameters=wrong)
    assert "TransfersAreAtomic" in [each.invariant for each in result.failures]


@pytest.mark.extended
@EXTENDED
@pytest.mark.long
@pytest.mark.parametrize("first", range(0, 300, 50))
def test_histories_without_a_coordinator_are_isolated(first: int) -> None:
    result = sweep(SWEEPS["dead_coordinator"], range(first, first + 50))
    assert [str(failure) for failure in result.failures] == []
