"""For each naive design, a small case that it fails and the correct design passes."""

from __future__ import annotations

from typing import Any

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.operations.service_registry import Catalog, Registry, RegistryClient
from lessons.operations.service_registry.study.checks import naive
from lessons.operations.service_registry.study.checks.invariants import (
    ListsConverge,
    OverridesPersist,
    ReplayIsComplete,
)
from lessons.operations.service_registry.study.checks.scenarios import cut_off, scripted
from lessons.operations.service_registry.study.minimal_naive import (
    SHOWN,
)
from lessons.sim import Simulation, script


def scripted_run(text: str, number: int = 3, **options: Any) -> Any:
    """Return a builder of a scenario with ``number`` instances and a fault script."""

    def build(version: Any) -> Simulation:
        sim = scripted(version, number, **options)
        sim.apply(script(text))
        return sim

    return build


COUNTEREXAMPLES = (
    Counterexample(
        "no self-preservation",
        naive.NoSelfPreservation,
        Registry,
        "EvictionsAreBounded",
        SimulationCheck(cut_off, 110.0),
        "The registry is partitioned for 35 s, evicts all 6 instances, and then tells"
        " the gateway.",
        "Eureka, self-preservation",
    ),
    Counterexample(
        "the client trusts an empty list",
        naive.TrustsEmptyList,
        RegistryClient,
        "CacheNeverEmpty",
        SimulationCheck(
            scripted_run(
                "26 crash r1", 4, registries=("r1", "r2"), pause=5.0, period=5.0
            ),
            60.0,
        ),
        "r1 crashes. The new registry r2 is still empty, so the gateway empties its "
        "cache.",
        "alibaba/nacos#4470, apache/dubbo#9213",
    ),
    Counterexample(
        "no re-registration",
        naive.NeverReregisters,
        RegistryClient,
        "ListsConverge",
        SimulationCheck(
            scripted_run("26 crash r1", 4, registries=("r1", "r2"), rules=()),
            90.0,
            ListsConverge,
        ),
        "r2 answers every heartbeat with InstanceUnknown, but no instance registers "
        "again.",
        "Eureka, renewal",
    ),
    Counterexample(
        "evicted instances count as missing for ever",
        naive.StaleThreshold,
        Registry,
        "ListsConverge",
        SimulationCheck(
            scripted_run("100 crash shop-1; 200 crash shop-2; 300 crash shop-3", 8),
            400.0,
            ListsConverge,
        ),
        "Instances are retired one at a time. The registry still expects all of them,"
        " enters self-preservation, and never evicts the third.",
        "Netflix/eureka#1266",
    ),
    Counterexample(
        "an old lease's timer evicts a restarted instance",
        naive.StaleLeaseTimer,
        Registry,
        "NoEarlyEviction",
        SimulationCheck(scripted_run("45 crash shop-2; 50 restart shop-2"), 100.0),
        "shop-2 restarts and registers again, but its previous incarnation's timer "
        "evicts it.",
        "Gray and Cheriton 1989",
    ),
    Counterexample(
        "revisions without a log id",
        naive.NoLogId,
        Registry,
        "WatchHasNoGaps",
        SimulationCheck(
            scripted_run(
                "40 isolate gateway; 41 ops override shop-2; 45 restart r1; 50 heal",
                gateways=("gateway", "ops"),
            ),
            100.0,
        ),
        "While the gateway is partitioned, shop-2 is taken out of service and the "
        "registry restarts from revision 1. The gateway's watch misses the change.",
        "hashicorp/consul#2621",
    ),
    Counterexample(
        "a heartbeat clears the override",
        naive.HeartbeatClearsOverride,
        Registry,
        "OverridesPersist",
        SimulationCheck(
            scripted_run("40 gateway override shop-2 out"), 100.0, OverridesPersist
        ),
        "The operator takes shop-2 out of service, and its next heartbeat puts it "
        "back.",
        "Eureka, status overrides",
    ),
    Counterexample(
        "compaction drops a deletion",
        naive.CompactionDropsDeletes,
        Catalog,
        "ReplayIsComplete",
        PropertyCheck(ReplayIsComplete),
        "shop/1 is deleted at revision 3, and the log is compacted at 3. A watch from"
        " revision 3 never sees the deletion.",
        "etcd-io/etcd#18089",
    ),
    *SHOWN,
)
