"""The minimal registry."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.check import sweep
from lessons.minimal.service_registry import Changes, Snapshot, Watch
from lessons.operations.service_registry import Registry
from lessons.operations.service_registry.study import minimal_scenarios
from lessons.operations.service_registry.study.checks.invariants import ListsConverge
from lessons.operations.service_registry.study.checks.scenarios import scripted
from lessons.operations.service_registry.study.minimal_checks import FAULTS_SWEEP
from lessons.sim import Simulation, script


def violated(sim: Simulation) -> str | None:
    return sim.violation.invariant if sim.violation else None


def two_crashes(actions: str = "", **settings: Any) -> Simulation:
    sim: Simulation = minimal_scenarios.cluster(**settings)
    sim.apply(
        [
            *script("15 crash shop-1; 15 crash shop-2"),
            *(script(actions) if actions else ()),
        ]
    )
    sim.run(85.0)
    return sim


def test_the_invariants_hold_under_random_faults() -> None:
    assert not sweep(FAULTS_SWEEP, range(10)).failures


def test_a_design_that_fits_no_role_is_not_ignored() -> None:
    with pytest.raises(TypeError, match="must extend"):
        minimal_scenarios.cluster(Registry)


@pytest.mark.parametrize(
    ("design", "invariant"),
    [
        (minimal_scenarios.Registry, None),
        (minimal_scenarios.WatchedRegistry, "EvictionsAreBounded"),
    ],
)
def test_a_partition_evicts_nothing(design: type, invariant: str | None) -> None:
    sim = minimal_scenarios.cluster(design)
    sim.apply(script("20 isolate registry; 55 heal"))
    sim.run(100.0)
    assert violated(sim) == invariant


@pytest.mark.parametrize(("revision", "kind"), [(6, Changes), (5, Snapshot)])
def test_a_compacted_watch_gets_a_snapshot(revision: int, kind: type) -> None:
    sim = minimal_scenarios.cluster(instances=14)
    sim.run(10.0)
    registry = sim.node("registry")
    assert isinstance(registry, minimal_scenarios.Registry)
    assert isinstance(registry.since(Watch(registry.log, revision)), kind)


def test_two_crashed_instances_are_evicted_from_14_but_not_from_13() -> None:
    assert len(two_crashes(instances=13).state["gateway"].listed) == 13
    assert len(two_crashes(instances=14).state["gateway"].listed) == 12


def test_restarting_one_instance_lets_the_registry_evict_the_other() -> None:
    listed = two_crashes("35 restart shop-1").state["gateway"].listed
    assert "shop-1" in listed
    assert "shop-2" not in listed


def test_the_cache_survives_a_restart_of_the_registry() -> None:
    sim = two_crashes("38.55 restart registry")
    assert violated(sim) is None
    assert not list(ListsConverge(sim))
    naive = two_crashes(
        "38.55 restart registry", design=minimal_scenarios.TrustsSnapshots
    )
    assert violated(naive) == "CacheNeverEmpty"


def test_without_reregistration_only_the_cache_remains() -> None:
    sim = two_crashes("35 restart registry", design=minimal_scenarios.RegistersOnce)
    assert sim.state["registry"].listed == ()
    assert len(sim.state["gateway"].listed) == 6


def test_the_second_registry_takes_over() -> None:
    sim = scripted(
        Registry, 6, ("r1", "r2"), replicas=("r1", "r2"), pause=5.0, period=5.0
    )
    sim.apply(script("20 crash r1"))
    sim.run(60.0)
    assert len(sim.state["r2"].listed) == 6
    assert sim.state["gateway"].lost == 0


def test_an_unhealthy_instance_withdraws_and_returns() -> None:
    sim = minimal_scenarios.cluster(minimal_scenarios.WatchedRegistry)
    sim.apply(script("15 shop-1 toggle_database; 35 shop-1 toggle_database"))
    for time, listed in ((20, True), (22, False), (40, False), (42, True)):
        sim.run(time)
        assert ("shop-1" in sim.state["gateway"].listed) == listed
    assert violated(sim) is None
