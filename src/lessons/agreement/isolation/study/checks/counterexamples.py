"""For each naive design, a short run that violates a guarantee."""

from functools import partial

from lessons.agreement.isolation.study.checks import naive
from lessons.agreement.isolation.study.checks.invariants import Progress
from lessons.agreement.isolation.study.checks.scenarios import (
    Design,
    audit_during_transfer,
)
from lessons.agreement.isolation.study.schedules import ANOMALIES, scripted
from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.isolation import LockingShard, Shard
from lessons.sim import Simulation


def schedule_of(anomaly: str) -> SimulationCheck:
    """Return a check that runs an anomaly's schedule."""
    return SimulationCheck(partial(scripted, ANOMALIES[anomaly]), 1.0, Progress)


def slow_commit_timestamp(design: Design) -> Simulation:
    """While Alice waits for her commit timestamp, Bob writes and Carol reads."""
    sim = scripted(
        "alice read 2; alice write 1 0; alice commit; bob write 2 0; bob commit; "
        "carol scan 1 2; carol commit",
        design,
    )
    sim.at(0.225).delay("alice", "oracle", 2, 0.35)
    return sim


def two_slow_decisions(design: Design) -> Simulation:
    """Carol's scan meets two prepared writes at s1."""
    sim = scripted(
        "alice write 3 5; bob write 1 90; bob write 2 110; alice commit; bob commit; "
        "carol scan 1 3; carol commit",
        design,
    )
    sim.at(0.345).delay("alice", "s1", 2, 0.25)
    sim.at(0.445).delay("bob", "s1", 2, 0.3)
    return sim


def validation_before_decision(design: Design) -> Simulation:
    """Alice validates her read while Bob's write of that key is only prepared."""
    sim = scripted(
        "alice read 1; bob write 1 0; bob commit; carol begin; alice write 2 0; "
        "alice commit; carol scan 1 2; carol commit",
        design,
    )
    sim.at(0.245).delay("bob", "s1", 2, 0.33)
    return sim


SHOWN = (
    Counterexample(
        "reads past a prepared write",
        naive.NoWaiting,
        Shard,
        "ConsistentSnapshot",
        SimulationCheck(audit_during_transfer, 0.3),
        "Alice's commit belongs in Carol's snapshot, but has reached only one shard.",
        "Peng and Dabek 2010, section 2.2",
    ),
    Counterexample(
        "does not validate reads",
        naive.SnapshotIsolation,
        Shard,
        "Serializable",
        schedule_of("write skew"),
        "Alice and Bob each empty an account that the other has read.",
        "Berenson et al. 1995",
    ),
    Counterexample(
        "validates rows instead of ranges",
        naive.ValidatesRows,
        Shard,
        "Serializable",
        schedule_of("write skew with phantoms"),
        "Both searches find nothing, so neither transaction has a row to validate.",
        "Eswaran et al. 1976",
    ),
    Counterexample(
        "does not protect validated reads",
        naive.UnprotectedReads,
        Shard,
        "Serializable",
        SimulationCheck(slow_commit_timestamp, 1.0, Progress),
        "Alice misses Bob's write, so she precedes him. He gets the earlier commit "
        "timestamp, however, and Carol sees his write without hers.",
        "Fekete et al. 2004",
    ),
    Counterexample(
        "releases shared locks early",
        naive.ShortReadLocks,
        LockingShard,
        "Serializable",
        schedule_of("lost update"),
        "Alice changes the balance between Bob's read and his write.",
        "Gray et al. 1976",
    ),
    Counterexample(
        "always waits for a lock",
        naive.AlwaysWaits,
        LockingShard,
        "Progress",
        schedule_of("lost update"),
        "Each writer waits for the other's shared lock, which is a deadlock.",
        "Rosenkrantz et al. 1978",
    ),
)
COUNTEREXAMPLES = (
    *SHOWN,
    Counterexample(
        "reads past two prepared writes",
        naive.NoWaiting,
        Shard,
        "Serializable",
        SimulationCheck(two_slow_decisions, 1.0, Progress),
        "Carol sees half of Bob's transfer, unless she waits for both decisions.",
        "Peng and Dabek 2010, section 2.2",
    ),
    Counterexample(
        "does not validate reads against prepared writes",
        naive.SnapshotIsolation,
        Shard,
        "Serializable",
        SimulationCheck(validation_before_decision, 1.0, Progress),
        "Alice misses Bob's write, but Carol sees his write without hers.",
        "Fekete et al. 2004",
    ),
)
