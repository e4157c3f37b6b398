"""How long a killed process interrupts writes, with the served cluster's timeouts."""

from __future__ import annotations

from contextlib import closing, suppress
from dataclasses import replace
from itertools import count, pairwise

import pytest

from lessons.node import Client
from lessons.sim import Simulation
from lessons.sim.process import Process
from lessons.storage.distributed_sql import RetryTransaction, SqlClient, SqlServer
from lessons.storage.distributed_sql.study.checks.world import FIXED_LATENCY
from lessons.storage.distributed_sql.study.cluster import (
    BULK_TIMEOUT,
    LIMITS,
    ORACLES,
    RAFT,
    SHARD_TIMEOUT,
    SHARDS,
    SQL_SERVERS,
    SQL_TIMEOUT,
    RejoiningShard,
    VisibleOracle,
)
from tests.serving import MAX_OUTAGE
from tests.storage.distributed_sql.bench import Bench


@pytest.fixture(autouse=True)
def refused_connections(monkeypatch: pytest.MonkeyPatch) -> None:
    """Reveal a crash to the other nodes, as the kernel does for a killed process."""

    def has_exited(host: Process, peer: str) -> bool:
        return host.machine.world.machines[peer].process is None

    monkeypatch.setattr(Process, "has_exited", has_exited)


class LoadedCluster(Bench):
    """The served cluster in simulation, with a client that keeps inserting rows."""

    def __init__(self, phase: str, seed: int = 1) -> None:
        limits = replace(LIMITS, max_batch_writes=1) if phase == "bulk" else LIMITS
        sim = self.sim = Simulation(seed, network=FIXED_LATENCY)
        sim.add(ORACLES, VisibleOracle, shards=SHARDS, replicas=ORACLES, options=RAFT)
        sim.add(SHARDS.servers, RejoiningShard, oracle=ORACLES, timeout=SHARD_TIMEOUT)
        sim.add(
            SQL_SERVERS, SqlServer, oracle=ORACLES, limits=limits, timeout=SQL_TIMEOUT
        )
        sim.add("user", Client)
        self.pause(2.0)
        self.db = SqlClient(sim.node("user"), SQL_SERVERS, 5.0, total_timeout=60.0)
        self.wait(self.db.run("CREATE TABLE t (id INT PRIMARY KEY)"))
        if phase == "rejoined":
            sim.faults.crash("s1")
            self.pause(4.0)
            sim.faults.restart("s1")
            self.pause(2.0)
        self.acknowledged: list[float] = []
        self.db.node.spawn(self.keep_writing())
        self.wait_for_writes()

    async def keep_writing(self) -> None:
        for first in count(step=4):
            rows = ", ".join(f"({first + offset})" for offset in range(4))
            with suppress(RetryTransaction), closing(await self.db.connect()) as db:
                await db.run(f"INSERT INTO t VALUES {rows}")
                self.acknowledged.append(self.sim.now)

    def wait_for_writes(self) -> None:
        goal = len(self.acknowledged) + 3
        while len(self.acknowledged) < goal:
            assert self.sim.now < 100.0
            self.sim.step()

    def outage_after_killing(self, victim: str) -> float:
        """Return the longest time without an acknowledged write."""
        primary, _, backup = self.node("s2").shards[0].members
        names = {"primary": primary, "backup": backup, "oracle": self.node("o1").leader}
        self.sim.faults.crash(names[victim])
        self.wait_for_writes()
        return max(b - a for a, b in pairwise(self.acknowledged))


@pytest.mark.extended
@pytest.mark.parametrize("victim", ["primary", "backup", "oracle"])
@pytest.mark.parametrize("phase", ["steady", "rejoined", "bulk"])
def test_writes_resume_soon_after_a_kill(phase: str, victim: str) -> None:
    for delay in (0.0, 0.015):
        cluster = LoadedCluster(phase)
        cluster.pause(delay)
        assert cluster.outage_after_killing(victim) < MAX_OUTAGE / 2


def test_a_primary_that_is_busy_with_bulk_work_is_not_replaced() -> None:
    cluster = LoadedCluster("bulk")
    cluster.pause(0.3)
    cluster.sim.faults.pause("s1")
    cluster.pause(BULK_TIMEOUT - 1.0)
    assert cluster.node("s2").shards == SHARDS.shards
