"""Random fault scenarios: two replicated shards and two SQL servers."""

from __future__ import annotations

from dataclasses import replace
from itertools import permutations
from random import Random
from typing import Any

from lessons.check import Delivers, Succeeds, Sweep
from lessons.partitioning.hash_ring import Member
from lessons.partitioning.sharding import ShardMap
from lessons.sim import DiskModel, Link, LogNormal, Nemesis, Network, Simulation
from lessons.storage.distributed_sql import SqlLimits, SqlServer, SqlShard, partitioned
from lessons.storage.distributed_sql.messages import ShardWork
from lessons.storage.distributed_sql.study.checks.invariants import (
    INVARIANTS,
    CommittedWritesSurvive,
    ExternalConsistency,
    IsolationLevelHolds,
    NoOrphanedLocks,
    SnapshotsAreStable,
    TransfersAreAtomic,
)
from lessons.storage.distributed_sql.study.checks.paged_reads import (
    EVENTS,
    PAGE_ROWS,
    QUERIES,
    WRITES,
    PageReader,
    PagesAreComplete,
)
from lessons.storage.distributed_sql.study.checks.schema_changes import (
    ORDINARY_WORK,
    SCHEMA_CHANGES,
    SHOP,
    JobRunner,
    MatchesSingleNode,
    RecordedTransaction,
)
from lessons.storage.distributed_sql.study.checks.workload import (
    APPEND,
    READ,
    ShardMover,
    Teller,
    Terminal,
)
from lessons.storage.distributed_sql.study.checks.world import (
    WatchedShard,
    database,
    live_nodes,
)
from lessons.storage.distributed_sql.study.minimal_scenarios import (
    CALM_SWEEP,
    MINIMAL_SWEEP,
)

REPLICATED = partitioned([("s1", "s2", "s3"), ("s4", "s3", "s2")], "range", [2])
THREE_SERVERS = partitioned([("s1", "s2", "s3"), ("s2", "s3", "s1")], "range", [2])
HASHED = partitioned([shard.members for shard in REPLICATED.shards])
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm", "clock_drift"),
    every=0.35,
    duration=0.5,
)
PARTITIONS = Nemesis(("partition", "one_way"), every=0.8, duration=0.8)
PROMOTION_PERIOD = 4.5  # long enough for a removal, a promotion and a backfill
COMMIT_TIME = 0.08  # A commit across two shards takes about this long.
FAULT_PERIOD = 1.5  # virtual seconds
PAGED_FAULT_PERIOD = 0.8  # for a shorter workload
DEADLINE = 30.0  # by which all clients must have finished
JOBS = tuple(range(1, 13))
LEVELS = ("read committed", "snapshot", "serializable")
ORACLES = ("o1", "o2", "o3")
DISK = DiskModel(sync=0.001, keep=0.5)
NETWORK = Link(LogNormal(0.003, 0.7), loss=0.005, duplicate=0.02)
LIMITS = SqlLimits(idle_timeout=0.8)
#: Small transactions exercise lock escalation and staged commits under these limits.
TINY_LIMITS = SqlLimits(idle_timeout=0.8, max_row_locks=2, max_batch_writes=1)


def bank(
    seed: int | str,
    jobs: tuple[int, ...] = JOBS,
    version: type | tuple[type, ...] = SqlShard,
    fault_period: float = FAULT_PERIOD,
    retention: float | None = None,
    statement_timeout: float = LIMITS.statement_timeout,
    **teller_options: Any,
) -> Simulation:
    """Run tellers under random faults, at a random level and replication mode.

    A ``retention`` for ``database`` also shortens the timeouts that must be below it.
    """
    sim = Simulation(seed, network=NETWORK, disk=DISK)
    rng = sim.world.rng_for("bank")
    level = rng.choice(LEVELS)
    mode = rng.choice(("sync", "in-sync"))
    limits = rng.choice((LIMITS, TINY_LIMITS))
    limits = replace(limits, statement_timeout=statement_timeout)
    if retention is not None:
        names = ("statement_timeout", "lock_timeout", "transaction_timeout")
        timeouts: dict[str, Any] = dict.fromkeys(names, retention / 2)
        limits = replace(limits, **timeouts)
    database(
        version,
        level,
        shards=REPLICATED,
        mode=mode,
        limits=limits,
        retention=retention,
        oracles=ORACLES,
        servers=("n1", "n2"),
        sim=sim,
    )
    sim.inject_random_faults(NEMESIS, fault_period)
    return add_clients(sim, seed, jobs, fault_period, **teller_options)


def dead_coordinator(
    seed: int | str, jobs: tuple[int, ...] = JOBS, design: type[SqlShard] = SqlShard
) -> Simulation:
    """Run ``bank``, and kill a SQL server for good during a commit across shards."""
    victim = ""

    class DoomedServer(SqlServer):
        def start(self) -> None:
            super().start()
            if self.name == victim:  # Undo a restart by the nemesis.
                sim.at(sim.now).crash(victim)

        async def commit(self, tx: str, work: dict[str, ShardWork]) -> None:
            nonlocal victim
            if not victim and sum(bool(part.writes) for part in work.values()) > 1:
                victim = self.name
                sim.at(sim.now + COMMIT_TIME * self.rng.random()).crash(victim)
            await super().commit(tx, work)

    sim = bank(seed, jobs, (DoomedServer, design), total_timeout=2.0)
    return sim


class ReturningShard(SqlShard):
    """A shard server that rejoins the shards from which it was removed."""

    rejoin_interval = 0.3


class PatientShard(ReturningShard):
    """One that also waits longer and asks twice during bulk work, as when served."""

    bulk_timeout = 0.5
    bulk_aftermath = 0.6


def promotion(seed: int | str, jobs: tuple[int, ...] = JOBS) -> Simulation:
    """Let a removed replica return to a shard whose primary it cannot reach.

    It promotes the last backup, although that primary may still be serving clients.
    """
    sim = Simulation(seed, network=NETWORK, disk=DISK)
    rng = sim.world.rng_for("promotion")
    database(
        PatientShard if sim.world.rng_for("bulk").random() < 0.5 else ReturningShard,
        rng.choice(LEVELS),
        shards=THREE_SERVERS,
        limits=rng.choice((LIMITS, TINY_LIMITS)),
        oracles=ORACLES,
        servers=("n1", "n2"),
        sim=sim,
    )
    sim.inject_random_faults(PARTITIONS, PROMOTION_PERIOD)
    sim.set_invariants(INVARIANTS)
    removed, primary = rng.choice([("s1", "s2"), ("s2", "s1"), ("s2", "s3")])
    sim.at(0.0).crash(removed)
    sim.at(1.5).restart(removed)
    for other in rng.choice([[removed], THREE_SERVERS.servers]):
        # The nemesis heals all links at once, so keep cutting these.
        for tenths in range(15, 35) if other != primary else ():
            sim.at(tenths / 10).cut(primary, other)
    sim.at(PROMOTION_PERIOD).heal()
    add_tellers(sim, seed, jobs)
    return sim


def lagging(
    seed: int | str, jobs: tuple[int, ...] = JOBS, version: type = SqlShard
) -> Simulation:
    """Run tellers with asynchronous replication, restarts and a shard move.

    All guarantees hold, because no primary is replaced against its will.
    """
    slow = dict.fromkeys(
        permutations(REPLICATED.servers, 2), Link(LogNormal(0.03, 0.3), duplicate=0.02)
    )
    sim = Simulation(
        seed,
        network=Network(Link(LogNormal(0.003, 0.7), duplicate=0.02), slow),
        disk=DISK,
    )
    rng = sim.world.rng_for("bank")
    database(
        version,
        rng.choice(LEVELS),
        shards=REPLICATED,
        mode="async",
        limits=rng.choice((LIMITS, TINY_LIMITS)),
        oracles=ORACLES,
        servers=("n1", "n2"),
        sim=sim,
    )
    for names in (REPLICATED.servers, (*ORACLES, "n1", "n2")):
        sim.at(FAULT_PERIOD * rng.random()).restart(rng.choice(names))
    return add_clients(sim, seed, jobs, FAULT_PERIOD)


def schema_changes(seed: int | str, jobs: tuple[int, ...] = JOBS) -> Simulation:
    """Run every kind of schema change under random faults, beside COPY and queries."""
    sim = Simulation(seed, network=NETWORK, disk=DISK)
    rng = sim.world.rng_for("schema_changes")
    database(
        RecordedTransaction,
        shards=REPLICATED,
        setup=SHOP,
        limits=rng.choice((LIMITS, TINY_LIMITS)),
        oracles=ORACLES,
        servers=("n1", "n2"),
        sim=sim,
    )
    sim.inject_random_faults(NEMESIS, FAULT_PERIOD)
    sim.set_invariants((SnapshotsAreStable, ExternalConsistency))
    add_mover(sim, rng, FAULT_PERIOD)
    # Each run has all the schema changes, in a random order.
    changes = rng.sample(SCHEMA_CHANGES, len(SCHEMA_CHANGES))
    ordinary = rng.choices(ORDINARY_WORK, k=len(JOBS) - len(changes))
    work = [
        job for job in zip(JOBS, [*changes, *ordinary], strict=True) if job[0] in jobs
    ]
    alice = [job for job in work if job[1] in SCHEMA_CHANGES]
    bob = [job for job in work if job not in alice]
    sim.add("alice", JobRunner, jobs=alice, servers=("n1", "n2"), salt=seed)
    sim.add("bob", JobRunner, jobs=bob, servers=("n2", "n1"), salt=seed)
    return sim


def paged_reads(seed: int | str, jobs: tuple[int, ...] = JOBS[:5]) -> Simulation:
    """Run queries and now() under random faults, with hash sharding and tiny pages."""
    sim = Simulation(seed, network=NETWORK, disk=DISK)
    rng = sim.world.rng_for("paged_reads")
    database(
        RecordedTransaction,
        shards=HASHED,
        setup=EVENTS,
        limits=rng.choice((LIMITS, TINY_LIMITS)),
        oracles=ORACLES,
        servers=("n1", "n2"),
        sim=sim,
        page_rows=PAGE_ROWS,
    )
    sim.inject_random_faults(NEMESIS, PAGED_FAULT_PERIOD)
    sim.set_invariants((SnapshotsAreStable, ExternalConsistency))
    add_mover(sim, rng, PAGED_FAULT_PERIOD)
    # Each run has all the queries, in a random order.
    queries = enumerate(rng.sample(QUERIES, len(QUERIES)), start=1)
    work = [(number, (rng.choice(WRITES), query)) for number, query in queries]
    for parity, name in enumerate(("alice", "bob")):
        servers = ("n2", "n1") if parity else ("n1", "n2")
        own = [job for job in work if job[0] in jobs and job[0] % 2 == parity]
        sim.add(name, PageReader, jobs=own, servers=servers, salt=seed)
    return sim


def cascading_crashes(seed: int) -> Simulation:
    """Replicas crash under a stream of writes, and all but the last of them return."""
    sim = Simulation(seed, network=NETWORK, disk=DISK)
    rng = sim.world.rng_for("crashes")
    database(SqlShard, shards=partitioned([THREE_SERVERS.servers]), sim=sim)
    sim.set_invariants(INVARIANTS)
    sim.add("alice", Terminal)
    for number in range(1, 9):
        sim.at(0.3 * number).ask("alice", "sql", [APPEND.format(1, number)])
    *returning, lost = rng.sample(THREE_SERVERS.servers, 3)
    for name in returning:
        sim.at(rng.random()).crash(name)
        sim.at(3.0).restart(name)
    sim.at(rng.uniform(2.0, 3.0)).crash(lost)
    return sim


def add_mover(sim: Simulation, rng: Random, fault_period: float) -> None:
    """Add a balancer, which also moves one shard's primary during the faults."""
    sim.add(
        "mover",
        ShardMover,
        config_server=ORACLES,
        members=tuple(map(Member, REPLICATED.servers)),
        period=0.5,
    )
    sim.at(fault_period * rng.random()).ask("mover", "move", [rng.randrange(2)])


def add_clients(
    sim: Simulation,
    seed: int | str,
    jobs: tuple[int, ...],
    fault_period: float,
    **teller_options: Any,
) -> Simulation:
    """Add the invariants, a shard move, and three tellers, one of whom crashes."""
    rng = sim.world.rng_for("users")
    sim.set_invariants(INVARIANTS)
    add_mover(sim, rng, fault_period)
    add_tellers(sim, seed, jobs, **teller_options)
    sim.at(fault_period * rng.random()).crash("carol")
    return sim


def add_tellers(
    sim: Simulation, seed: int | str, jobs: tuple[int, ...], **options: Any
) -> None:
    """Share the jobs among three tellers, who prefer different SQL servers."""
    for number, name in enumerate(("alice", "bob", "carol")):
        servers = ("n2", "n1") if number % 2 else ("n1", "n2")
        own_jobs = tuple(job for job in jobs if job % 3 == number)
        sim.add(
            name,
            Teller,
            jobs=own_jobs,
            salt=seed,
            servers=servers,
            read_from_backups=name == "carol",
            **options,
        )


def settle(sim: Simulation, layout: ShardMap = REPLICATED) -> None:
    """Allow up to 2 s for locks to be released and for each shard to get a primary."""
    end = sim.now + 2.0
    names = sorted(shard.name for shard in layout.shards)
    while sim.now < end and not sim.violation:
        servers = live_nodes(sim, SqlShard)
        led = sorted(name for server in servers for name in server.primary_roles)
        if led == names and not NoOrphanedLocks(sim):
            return
        sim.run(sim.now + 0.1)


def ClientsFinish(sim: Simulation) -> str | None:
    """The tellers finish their jobs, and an auditor can then read both accounts."""
    while (
        sim.now < DEADLINE
        and not sim.violation
        and any(teller.jobs for teller in live_nodes(sim, Teller))
    ):
        sim.run(sim.now + 0.2)
    # A session stays at one SQL server, which must be able to reach the primaries.
    # Only ``SqlClient.run`` and ``SqlClient.transaction`` would move on to the other.
    cut_off = any(("n1", name) in sim.world.traffic.cuts for name in REPLICATED.servers)
    sim.add("auditor", Terminal, servers=("n2",) if cut_off else ("n1", "n2"))
    for row in (1, 2):
        sim.at(sim.now).ask("auditor", "sql", [READ.format(row)])
    while sim.now < DEADLINE and not sim.violation:
        sim.run(sim.now + 0.1)
        auditor = live_nodes(sim, Terminal)[-1]
        if not auditor.queue:
            settle(sim)
            return auditor.answer if auditor.answer.startswith("error") else None
    return "a client is still waiting"


def JobsFinish(sim: Simulation) -> str | None:
    """The clients finish their jobs, and the shards then resolve all transactions."""
    while any(runner.jobs for runner in live_nodes(sim, JobRunner)):
        if sim.now >= DEADLINE or sim.violation:
            return "a client is still waiting"
        sim.run(sim.now + 0.2)
    settle(sim, live_nodes(sim, WatchedShard)[0].layout)
    return None


SWEEPS = {
    world.__name__: Sweep(
        world,
        FAULT_PERIOD,
        (
            ClientsFinish,
            IsolationLevelHolds,
            TransfersAreAtomic,
            NoOrphanedLocks,
            CommittedWritesSurvive,
        ),
        operations=("jobs",),
        aimed=True,
    )
    for world in (bank, lagging, dead_coordinator)
}
SWEEPS["promotion"] = replace(SWEEPS["bank"], build=promotion, until=PROMOTION_PERIOD)
SWEEPS["schema_changes"] = Sweep(
    schema_changes,
    FAULT_PERIOD,
    (JobsFinish, MatchesSingleNode, NoOrphanedLocks, CommittedWritesSurvive),
    operations=("jobs",),
    aimed=True,
    work=Delivers("RowsLocked"),
)
SWEEPS["paged_reads"] = Sweep(
    paged_reads,
    PAGED_FAULT_PERIOD,
    (*SWEEPS["schema_changes"].checks, PagesAreComplete),
    operations=("jobs",),
    aimed=True,
    work=Delivers("RowsLocked"),
)
SWEEPS["minimal"] = MINIMAL_SWEEP
SWEEPS["minimal_calm"] = CALM_SWEEP
SWEEPS["cascade"] = Sweep(
    cascading_crashes, 3.5, CommittedWritesSurvive, work=Succeeds("sql")
)
LISTING_SWEEPS = {"minimal_calm": 15, "minimal": 150}
