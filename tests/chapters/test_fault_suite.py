"""Every chapter with nodes withstands the standard faults.

These tests run one seed of each fault, and the regression seeds, in the second tier.
For more seeds, use ``--fault-seeds=300``.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest

from lessons.chapters import chapters_declaring, declaration
from lessons.check import Sweep, sweep
from lessons.check.sweeps import Case, FindingKind, judge
from lessons.sim import Simulation

SUITES = {
    chapter: declaration(chapter, "faults", "FAULT_SUITE").sweeps()
    for chapter in chapters_declaring("faults", "FAULT_SUITE")
}
# Seeds that once revealed a bug in a system, a workload or a check.
REGRESSIONS = [
    ("operations/autoscaling", "full_disk", 257),
    ("operations/monitoring", "broken_link", 188),
    ("operations/service_registry", "restart_all", 170),
    ("agreement/raft", "failed_sync", 46),
    ("agreement/multi_region", "full_disk", 52),
    ("partitioning/peer_to_peer", "partition_from_start", 15),
    ("agreement/replicated_kv", "broken_link", 7),
    ("partitioning/sharding", "broken_link", 45),
    ("storage/search", "full_disk", 6),
    ("storage/search", "broken_link", 32),
    ("storage/distributed_sql", "broken_link", 32),
    ("storage/distributed_sql", "broken_link", 45),
    ("storage/distributed_sql", "broken_link", 93),
    ("storage/distributed_sql", "broken_link", 67),
    ("storage/file_system", "broken_link", 10),
    ("partitioning/peer_to_peer", "long_outage", 261),
]


def cases() -> Iterator[Any]:
    for chapter, scenarios in SUITES.items():
        for fault, scenario in scenarios.items():
            yield pytest.param(scenario, 0, id=f"{chapter}-{fault}")
    for chapter, fault, seed in REGRESSIONS:
        yield pytest.param(
            SUITES[chapter][fault],
            seed,
            id=f"{chapter}-{fault}-{seed}",
        )


@pytest.mark.extended
@pytest.mark.parametrize(("scenario", "seed"), list(cases()))
def test_a_chapter_withstands_a_standard_fault(
    scenario: Sweep, seed: int, pytestconfig: pytest.Config
) -> None:
    seeds = sorted({seed, *range(pytestconfig.getoption("fault_seeds"))})
    assert [str(failure) for failure in sweep(scenario, seeds).failures] == []


@pytest.mark.extended
@pytest.mark.parametrize(
    "chapter", [name for name in SUITES if "broken_link" in SUITES[name]]
)
def test_the_checks_with_a_broken_link_notice_when_work_stops(chapter: str) -> None:
    suite = declaration(chapter, "faults", "FAULT_SUITE")
    scenario = SUITES[chapter]["broken_link"]

    def break_every_link(seed: int, **parameters: Any) -> Simulation:
        sim = scenario.build(seed, **parameters)
        sim.at(suite.window[0]).partition(*sim.kinds)
        return sim

    result = judge(Case(replace(scenario, build=break_every_link), seed=0))
    assert result.finding is not None
    assert result.finding.kind is not FindingKind.INVARIANT
    assert result.sim is not None
    assert result.sim.world.traffic.cuts, "it was noticed only after the repair"


def test_every_chapter_with_a_sweep_declares_the_suite() -> None:
    assert set(SUITES) == set(chapters_declaring("scenarios", "SWEEPS"))
