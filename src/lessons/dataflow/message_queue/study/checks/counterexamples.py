"""A small scenario for each naive design, in which it violates an invariant."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from lessons.check import Counterexample, SimulationCheck
from lessons.dataflow.message_queue import ACKS_LEADER, Broker, Consumer
from lessons.dataflow.message_queue.study import minimal_naive, minimal_scenarios
from lessons.dataflow.message_queue.study.checks import naive
from lessons.dataflow.message_queue.study.checks.invariants import (
    ConsumersSeeEveryRecord,
    NoEventSkipped,
    NoHangingTransactions,
)
from lessons.dataflow.message_queue.study.checks.scenarios import cluster
from lessons.dataflow.message_queue.study.checks.workload import Reader, Writer
from lessons.dataflow.message_queue.study.table import (
    AppendOnlyTable,
    SequenceTable,
    TableClient,
)
from lessons.minimal import message_queue as minimal
from lessons.sim import Constant, DiskModel, Link, Network, Simulation, script

PAIR = ("b1", "b2")
ONE_LOG = {"partitions": 1, "replication_factor": 2, "min_insync_replicas": 1}
# A crash loses all unsynced data.
LOSES_UNSYNCED = DiskModel(keep=0.0)


def hole(kind: type[AppendOnlyTable]) -> Simulation:
    """Alice's insert takes 20 ms, Bob's commits at once, and Carol reads between."""
    sim = Simulation(1, network=Link(Constant(0.001)), invariants=(NoEventSkipped,))
    sim.add("store", kind)
    sim.add(["alice", "bob", "carol"], TableClient)
    sim.apply(
        script(
            "0.009 alice write A 0.02; 0.011 bob write B 0; 0.02 carol read; "
            "0.04 carol read"
        )
    )
    return sim


def unfinished_batch(kind: type[minimal.Consumer]) -> Simulation:
    """Carol crashes in the middle of a batch, and Alice then sends another record."""
    sim = minimal_scenarios.consumer_crash(kind)
    sim.apply(script("0.8 alice send D"))
    return sim


def scripted_run(
    kind: type[Broker],
    plan: str,
    links: Mapping[tuple[str, str], Link] | None = None,
    session: float = 1.0,
    partitions: int = 1,
    **others: Mapping[str, Any],
) -> Simulation:
    """Build a deterministic run with two brokers, in which b1 leads partition 0.

    ``plan`` is a script, and Alice is always a producer. ``others`` maps further
    clients to their options: those with ``transactional_id`` or ``acks`` are producers,
    and the rest are consumers.
    """
    sim = Simulation(
        1,
        network=Network(Link(Constant(0.002), reorder=0.0), links or {}),
        disk=LOSES_UNSYNCED,
    )
    cluster(sim, kind, PAIR, session=session)
    for name, options in {"alice": {"transactional_id": ""}, **others}.items():
        user = Writer if {"transactional_id", "acks"} & options.keys() else Reader
        sim.add(
            name,
            user,
            **{
                "brokers": PAIR,
                "settings": ONE_LOG | {"partitions": partitions},
                **options,
            },
        )
    sim.apply(script(plan))
    return sim


def unreplicated_read(kind: type[Broker]) -> Simulation:
    """Bob's record reaches only b1, which crashes. Alice then writes to b2."""
    plan = (
        "0.5 alice send A 0; 0.6 cut b1 b2; 0.61 bob send B 0; 0.7 crash b1; "
        "0.7 heal; 2.0 alice send C 0; 2.01 alice send D 0"
    )
    sim = scripted_run(kind, plan, bob={"acks": ACKS_LEADER}, carol={})
    # Check only the clients' history.
    sim.set_invariants(())
    return sim


def restart_then_failover(kind: type[Broker]) -> Simulation:
    """b2 restarts before learning that a record is committed, and b1 crashes."""
    return scripted_run(
        kind,
        "0.25 alice send A 0; 0.3 alice send B 0; 0.33 restart b2; 0.331 crash b1",
    )


def power_cut(kind: type[Broker]) -> Simulation:
    """Both brokers lose power after acknowledging Alice's record."""
    return scripted_run(
        kind,
        "0.5 alice send A 0; 0.6 crash b1; 0.6 crash b2; 0.7 restart b1; 0.7 "
        "restart b2",
    )


def partition_returns(kind: type[Consumer]) -> Simulation:
    """A partition moves from Carol to Dave, who reads on, and then back to Carol."""
    plan = (
        "0.5 alice send A 0; 0.52 alice send B 1; 0.54 alice send C 0; "
        "0.56 alice send D 1; 2.0 alice send E 0; 2.02 alice send F 1; "
        "2.04 alice send G 0; 2.06 alice send H 1; 2.5 dave leave"
    )
    return scripted_run(
        Broker,
        plan,
        partitions=2,
        carol={"consumer_class": kind},
        dave={"consumer_class": kind, "join_after": 1.0},
    )


def stale_commit(kind: type[Broker]) -> Simulation:
    """Carol pauses before committing, and resumes after Dave has taken over."""
    plan = (
        "0.46 alice send A 0; 0.49 pause carol; 0.5 alice send B 0; 0.85 resume carol"
    )
    carol = {"work": 0.05, "session": 0.2}
    dave = {"join_after": 0.25, "session": 0.2}
    return scripted_run(kind, plan, session=0.2, carol=carol, dave=dave)


def lost_acknowledgement(kind: type[Broker]) -> Simulation:
    """Alice's acknowledgement is lost, b1 crashes, and she retries at b2."""
    return scripted_run(
        kind,
        "0.5 alice send A 0; 0.59 cut b1 alice; 0.6 alice send B 0; 0.65 crash b1",
        carol={},
    )


def delayed_batch(kind: type[Broker]) -> Simulation:
    """Bob crashes, and his transaction is aborted while a record is in flight."""
    slow = {("bob", "b1"): Link(Constant(2.0))}
    bob = {"transactional_id": "bob", "brokers": ("b2",), "timeout": 0.5}
    return scripted_run(
        kind,
        "0.5 bob order A C; 0.8 crash bob; 3.0 alice send B 0",
        slow,
        bob=bob,
    )


SHOWN = (
    Counterexample(
        "acknowledges on append (acks=1)",
        minimal_naive.AcksOnAppend,
        minimal.Broker,
        "NoAcknowledgedRecordLost",
        SimulationCheck(minimal_scenarios.lone_leader, 1.0),
        "The leader acknowledges A, and crashes before its follower has fetched it.",
        "Kafka's documentation of acks",
    ),
    Counterexample(
        "elects a replica outside the ISR",
        minimal_naive.UncleanElection,
        minimal.Controller,
        "CommittedRecordsSurvive",
        SimulationCheck(minimal_scenarios.stale_survivor, 1.3),
        "Broker 2 was down while A was committed, and is elected without it.",
        "Kafka's documentation of unclean leader election",
    ),
    Counterexample(
        "a follower trusts its high watermark",
        minimal_naive.TruncatesToWatermark,
        minimal.Broker,
        "CommittedRecordsSurvive",
        SimulationCheck(minimal_scenarios.restart_then_failover, 1.2),
        "Broker 2 drops the committed record B when it restarts, and is then elected.",
        "KIP-101",
    ),
    Counterexample(
        "ignores sequence numbers",
        minimal_naive.AppendsRetries,
        minimal.Broker,
        "NoDuplicateRecords",
        SimulationCheck(minimal_scenarios.lost_ack, 1.5),
        "Alice's acknowledgement is lost, and the next leader appends her retry.",
        "KIP-98",
    ),
)
COUNTEREXAMPLES = (
    *SHOWN,
    Counterexample(
        "commits an offset before processing",
        minimal_naive.CommitsFirst,
        minimal.Consumer,
        "AtLeastOnce",
        SimulationCheck(
            unfinished_batch, until=2.0, final_checks=minimal_scenarios.AtLeastOnce
        ),
        "Carol commits the offset after C, and crashes while she works on B. After her "
        "restart, she continues with D.",
        "Kafka's design documentation",
    ),
    Counterexample(
        "event numbers from a sequence",
        SequenceTable,
        AppendOnlyTable,
        "NoEventSkipped",
        SimulationCheck(hole, until=0.1),
        "Alice takes number 5, but Bob takes 6 and commits first. Carol reads 6, "
        "moves past it, and never sees 5.",
        "Eventuous/eventuous#222",
    ),
    Counterexample(
        "reads to the end of the log",
        naive.ReadsPastHighWatermark,
        Broker,
        "ConsumersSeeEveryRecord",
        SimulationCheck(
            unreplicated_read, until=4.0, final_checks=ConsumersSeeEveryRecord
        ),
        "Carol reads a record that only b1 has. After b1 crashes, b2 reuses its "
        "offset, so Carol skips the new record.",
        "Kafka's design documentation",
    ),
    Counterexample(
        "truncates to the high watermark",
        naive.TruncatesToHighWatermark,
        Broker,
        "CommittedRecordsSurvive",
        SimulationCheck(restart_then_failover, until=1.15),
        "b2 has both records, but its high watermark covers only the first. It "
        "restarts, truncates the second, and becomes leader.",
        "KIP-101",
    ),
    Counterexample(
        "acknowledges before syncing",
        naive.AcksBeforeSync,
        Broker,
        "CommittedRecordsSurvive",
        SimulationCheck(power_cut, until=3.0),
        "Both brokers have the acknowledged record in memory, but neither has "
        "synced it when the power fails.",
        "nats-io/nats-server#7564",
    ),
    Counterexample(
        "resumes from a stale position",
        naive.ResumesFromStalePosition,
        Consumer,
        "CommittedOffsetsAreValid",
        SimulationCheck(partition_returns, until=4.0),
        "A partition moves from Carol to Dave and back. Carol resumes at her old "
        "position and repeats Dave's work.",
        "zendesk/ruby-kafka#611",
    ),
    Counterexample(
        "unfenced offset commits",
        naive.UnfencedCommits,
        Broker,
        "CommittedOffsetsAreValid",
        SimulationCheck(stale_commit, until=0.87),
        "Carol is paused until her session expires. She then overwrites Dave's "
        "committed offset with an older one.",
        "KIP-848",
    ),
    Counterexample(
        "sequence numbers in the leader's memory",
        naive.SequencesInMemory,
        Broker,
        "NoDuplicateRecords",
        SimulationCheck(lost_acknowledgement, until=4.0),
        "Alice's acknowledgement is lost. The next leader does not recognise her "
        "retry, and appends the record again.",
        "KIP-98",
    ),
    Counterexample(
        "late batches of a transaction",
        naive.IgnoresProducerEpoch,
        Broker,
        "NoHangingTransactions",
        SimulationCheck(delayed_batch, until=4.0, final_checks=NoHangingTransactions),
        "Bob's transaction is aborted while his record is in flight. The record "
        "then opens a transaction that never ends.",
        "KIP-890",
    ),
)
