"""Measures data loss in a failover."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations
from typing import Any

from lessons.sim import Constant, Link, Network, Simulation
from lessons.storage.distributed_sql import partitioned
from lessons.storage.distributed_sql.study.checks.histories import committed_in
from lessons.storage.distributed_sql.study.checks.schedules import (
    add_schedule,
    parse_schedule,
)
from lessons.storage.distributed_sql.study.checks.workload import ADD, Terminal
from lessons.storage.distributed_sql.study.checks.world import (
    FIXED_LATENCY,
    database,
)


def distant_replicas(names: Sequence[str]) -> Simulation:
    """Return a simulation in which these servers are 10 ms apart, and others 1 ms."""
    far = dict.fromkeys(permutations(names, 2), Link(Constant(0.010)))
    return Simulation(1, network=Network(FIXED_LATENCY, far))


def failover(mode: str) -> dict[str, Any]:
    """Count the acknowledged commits that are lost when the primary crashes.

    Alice keeps incrementing a row whose replicas are 10 ms apart. Bob reads it later.
    """
    names = ("s1", "s2", "s3")
    sim = database(shards=partitioned([names]), mode=mode, sim=distant_replicas(names))
    sim.add("alice", Terminal)
    for _ in range(25):
        sim.at(0.05).ask("alice", "sql", [ADD.format(1, 1)])
    for name in ("alice", "n1", "s1"):
        sim.at(0.285).crash(name)
    sim.at(0.285).isolate("s1")
    sim.at(0.3).restart("n1")
    acknowledged = committed_in(sim.run(1.8))
    *_, read, write = (
        add_schedule(sim, parse_schedule("bob get 1; bob add 2 1")).run(2.5).history()
    )
    lost = max(0, 100 + len(acknowledged) - read.value[0][0])
    return {
        "mode": mode,
        "acknowledged": len(acknowledged),
        "lost": lost,
        "writes with 2 replicas": write.outcome == "ok",
    }
