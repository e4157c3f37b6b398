"""Simulated clusters with producers, consumers and random faults."""

from __future__ import annotations

from typing import Any

from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import KVServer, Limits
from lessons.check import Succeeds, Sweep
from lessons.dataflow.message_queue import Broker
from lessons.dataflow.message_queue.admin_client import METADATA_AGE
from lessons.dataflow.message_queue.group_coordinator import Group
from lessons.dataflow.message_queue.study.checks.invariants import (
    HISTORY_CHECKS,
    CommittedOffsetsAreValid,
    NoHangingTransactions,
    OffsetsAreContiguous,
    OneOwnerPerPartition,
    expired,
)
from lessons.dataflow.message_queue.study.checks.log_invariants import (
    LOG_INVARIANTS,
    OnlyOldRecordsExpire,
)
from lessons.dataflow.message_queue.study.checks.observation import living
from lessons.dataflow.message_queue.study.checks.workload import (
    COMPACTED_TOPIC,
    SETTINGS,
    Deleter,
    Reader,
    Writer,
)
from lessons.dataflow.message_queue.study.minimal_checks import (
    FETCH_SWEEP,
    PHASES_SWEEP,
    VALUE_SWEEP,
)
from lessons.dataflow.message_queue.study.minimal_scenarios import (
    AtLeastOnce,
    RecordsAreDelivered,
    SurvivesAnotherCrash,
    crashing_consumer,
    race,
    random_faults,
)
from lessons.sim import DiskModel, Exponential, Link, Nemesis, Simulation

INVARIANTS = (*LOG_INVARIANTS, CommittedOffsetsAreValid, OneOwnerPerPartition)
STORE = "store"
BROKERS = ("b1", "b2", "b3")
NETWORK = Link(Exponential(0.002, minimum=0.001))
DISK = DiskModel(sync=0.0005, keep=0.5, tear=0.25)
FAULTS = ("crash", "pause", "partition", "one_way", "storm", "clock_drift", "slow_disk")
NEMESIS = Nemesis(FAULTS, every=0.5, duration=0.5)
USERS = ("alice", "bob", "carol", "dave")
# Simulated seconds allowed for recovery after the last fault.
RECOVERY_TIME = 12.0


class QuietStore(KVServer):
    """The metadata store, with its internal state left out of traces."""

    watched = ("revision",)


class ShortLivedGroup(Group):
    """A consumer group that is forgotten soon after its last member has left."""

    expiry = 1.5


class ShortRetentionBroker(Broker):
    """Cleans its logs often, and soon forgets idle producers and empty groups."""

    group_class = ShortLivedGroup
    cleanup_interval = 0.25
    producer_expiry_ms = 2500


def cluster(
    sim: Simulation,
    kind: type[Broker] = Broker,
    names: tuple[str, ...] = BROKERS,
    limits: Limits | None = None,
    **options: Any,
) -> None:
    """Add a single-node metadata store, the brokers, and the invariants."""
    sim.add(
        STORE,
        QuietStore,
        voters=(STORE,),
        options=RaftConfig(election_timeout=(0.06, 0.08)),
        limits=limits,
    )
    sim.add(names, kind, store=(STORE,), **options)
    sim.set_invariants(INVARIANTS)


def trial(
    seed: int | str,
    users: tuple[str, ...] = USERS,
    records: int = 6,
    nemesis: Nemesis | None = NEMESIS,
    short_retention: bool = False,
    metadata_age: float = METADATA_AGE,
) -> Simulation:
    """Build a run with broker faults between 0.5 and 2 seconds.

    Alice writes single records. Bob writes transactions of two records and aborts some
    of them. Carol and Dave form a consumer group. With ``short_retention``, logs,
    sessions, transactions and all cached state expire within three seconds. So does
    the tombstone of a key that Erin deletes from a compacted topic.
    """
    sim = Simulation(seed, network=NETWORK, disk=DISK)
    common: dict[str, Any] = {"brokers": BROKERS, "metadata_age": metadata_age}
    if short_retention:
        cluster(sim, ShortRetentionBroker, limits=Limits(idle=2.0))
        sim.set_invariants([*INVARIANTS, OnlyOldRecordsExpire])
        log = {"retention_ms": 2500, "delete_retention_ms": 1000, "segment_bytes": 1}
        common |= {"settings": SETTINGS | log, "metadata_age": 1.5}
        sim.add("erin", Deleter, **common, delete_at=1.5, delivery_timeout=2.0)
    else:
        cluster(sim)
    names = range(records)
    writers = {
        "alice": {"records": tuple(f"a{name}" for name in names), "pause": 0.25},
        "bob": {
            "records": tuple(f"b{name}" + "x" * (name % 6 == 5) for name in names),
            "pause": 0.5,
            "transactional_id": "bob",
        },
    }
    if short_retention:
        writers["alice"] |= {"delivery_timeout": 2.0}
        writers["bob"] |= {"delivery_timeout": 2.0, "timeout": 1.5}
    for name in users:
        sim.add(
            name,
            Writer if name in writers else Reader,
            **common,
            **writers.get(name, {}),
        )
    if nemesis is not None:
        sim.apply(nemesis.plan(sim.world.rng_for("trouble"), BROKERS, 0.5, 2.0))
    return sim


def AllRecordsConsumed(sim: Simulation) -> list[str]:
    """Every record is written, and consumed unless it expires, after the faults."""
    until = sim.now + RECOVERY_TIME
    while sim.violation is None and sim.now < until and outstanding(sim):
        sim.run(sim.now + 0.5)
    return outstanding(sim)


def outstanding(sim: Simulation) -> list[str]:
    """Describe the writes and reads that are still outstanding."""
    writers = list(living(sim.world, Writer))
    readers = list(living(sim.world, Reader))
    read = {record for reader in readers for record in reader.read}
    missing = (
        {record for writer in writers for record in writer.written}
        - read
        - expired(sim)
        if readers
        else ()
    )
    late = [
        f"{writer.name} has written {writer.done} of {len(writer.records)}"
        for writer in writers
        if writer.done < len(writer.records)
    ]
    return late + [f"nobody has read {record}" for record in sorted(missing)]


def DeletedKeysAreGone(sim: Simulation) -> list[str]:
    """Compaction removes a deleted key from every replica, even one that was away."""
    until = sim.now + RECOVERY_TIME
    while sim.violation is None and sim.now < until and undeleted(sim):
        sim.run(sim.now + 0.5)
    return undeleted(sim)


def undeleted(sim: Simulation) -> list[str]:
    """Describe the unfinished deletions, and the replicas that still have their key."""
    unfinished = [
        f"{client.name} has not deleted the key"
        for client in living(sim.world, Deleter)
        if not client.deleted
    ]
    return unfinished or [
        f"{broker.name} still stores the deleted key at offset {record.offset}"
        for broker in living(sim.world, Broker)
        if (replica := broker.partitions.get((COMPACTED_TOPIC, 0))) is not None
        for batch in replica.batches()
        for record in batch.records
        if record.key == Deleter.key
    ]


def two_replicas(seed: int) -> Simulation:
    """Write to two brokers, whose outages outlast sessions and transactions."""
    sim = Simulation(seed, network=NETWORK, disk=DISK)
    brokers = BROKERS[:2]
    cluster(sim, names=brokers, session=0.4)
    settings = {"partitions": 1, "replication_factor": 2, "min_insync_replicas": 1}
    common: dict[str, Any] = {"brokers": brokers, "settings": settings, "pause": 0.2}
    sim.add("alice", Writer, records=tuple("ABCDEF"), **common)
    sim.add(
        "bob",
        Writer,
        records=tuple("GHIJ"),
        transactional_id="bob",
        timeout=0.3,
        **common,
    )
    nemesis = Nemesis(("crash", "partition"), every=0.3, duration=0.6)
    sim.apply(nemesis.plan(sim.world.rng_for("trouble"), brokers, 0.3, 2.0))
    return sim


SWEEPS = {
    "trial": Sweep(
        trial,
        until=2.0,
        final_checks=(
            AllRecordsConsumed,
            OffsetsAreContiguous,
            *HISTORY_CHECKS,
            DeletedKeysAreGone,
        ),
        operations=("users",),
        aimed=True,
    ),
    "minimal": Sweep(
        random_faults,
        2.5,
        (AtLeastOnce, RecordsAreDelivered),
        aimed=True,
        asynchronous=True,
    ),
    "minimal_phases": PHASES_SWEEP,
    "minimal_fetches": FETCH_SWEEP,
    "minimal_values": VALUE_SWEEP,
    "minimal_races": Sweep(race, 1.8, (AtLeastOnce, SurvivesAnotherCrash)),
    "two_replicas": Sweep(
        two_replicas,
        2.5,
        (AllRecordsConsumed, NoHangingTransactions),
        aimed=True,
        work=Succeeds("send"),
    ),
    "consumer": Sweep(
        crashing_consumer, 3.0, (AtLeastOnce, RecordsAreDelivered), aimed=True
    ),
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal_phases"].crashing_before_sync(
    "b?", "controller"
)
LISTING_SWEEPS = {
    "minimal_races": 9,
    "minimal_phases": 80,
    "minimal": 12,
    "consumer": 8,
    "minimal_syncs": 8,
    "minimal_fetches": 3,
    "minimal_values": 3,
}
