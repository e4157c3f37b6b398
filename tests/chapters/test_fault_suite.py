"""Every chapter with nodes withstands the standard faults.

Each fault runs with one seed after another until it has taken effect. The first tier
has the power cuts, and the second has the other faults for the sampled chapters.
For more seeds, use ``--fault-seeds=300``.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest

from lessons.chapters import chapters_declaring, declaration
from lessons.check import sweep
from lessons.check.sweeps import Case, FindingKind, judge
from lessons.check.sweeps.standard_faults import took_effect
from lessons.sim import Simulation
from lessons.sim.disk import SimDisk
from lessons.storage.storage_engine.study.minimal_checks import Scripts
from tests.effort import SAMPLE, long_unless, sampled

SUITES = {
    chapter: declaration(chapter, "checks.faults", "FAULT_SUITE").sweeps()
    for chapter in chapters_declaring("checks.faults", "FAULT_SUITE")
}


# The first seed whose power cut loses something if sync does nothing, unless it is 0.
DURABILITY_SEEDS = {
    "agreement/configuration": 2,
    "agreement/locks": 3,
    "operations/service_registry": 1,
    "storage/analytics_engine": 1,
    "storage/graph_database": 1,
}
DURABLE = [
    chapter
    for chapter in SUITES
    if not declaration(chapter, "checks.faults", "FAULT_SUITE").volatile
]
MAX_ATTEMPTS = 12  # The seeds within which a fault must take effect.


def cases() -> Iterator[Any]:
    for chapter, scenarios in SUITES.items():
        second_tier = [pytest.mark.extended, *long_unless(chapter in SAMPLE)]
        for fault in scenarios:
            tests_durability = fault == "power_cut" and chapter in DURABLE
            yield pytest.param(
                chapter,
                fault,
                DURABILITY_SEEDS.get(chapter, 0) if tests_durability else 0,
                id=f"{chapter}-{fault}",
                marks=() if tests_durability else second_tier,
            )


@pytest.mark.parametrize(("chapter", "fault", "first_seed"), list(cases()))
def test_a_chapter_withstands_a_standard_fault(
    chapter: str, fault: str, first_seed: int, pytestconfig: pytest.Config
) -> None:
    scenario = SUITES[chapter][fault]
    for seed in range(first_seed, first_seed + MAX_ATTEMPTS):
        result = judge(Case(scenario, seed))
        assert result.finding is None, f"seed {seed}: {result.finding}"
        if took_effect(fault, result.sim):
            break
    else:
        pytest.fail(f"{fault} had no effect in {MAX_ATTEMPTS} seeds")
    further = range(pytestconfig.getoption("fault_seeds"))
    assert [str(failure) for failure in sweep(scenario, further).failures] == []


@pytest.mark.extended
@pytest.mark.parametrize("chapter", sampled(DURABLE))
def test_the_power_cut_of_the_first_tier_exposes_a_sync_that_does_nothing(
    chapter: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(SimDisk, "sync", lambda disk: None)
    case = Case(SUITES[chapter]["power_cut"], DURABILITY_SEEDS.get(chapter, 0))
    result = judge(case)
    assert result.finding is not None
    assert took_effect("power_cut", result.sim), "it failed before the power cut"


@pytest.mark.extended
@pytest.mark.parametrize(
    "chapter", sampled([name for name in SUITES if "broken_link" in SUITES[name]])
)
def test_the_checks_with_a_broken_link_notice_when_work_stops(chapter: str) -> None:
    suite = declaration(chapter, "checks.faults", "FAULT_SUITE")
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
    # Isolation leaves crashes and lost messages to Transactions and Distributed SQL.
    assert {*SUITES, "agreement/isolation"} == {
        chapter
        for chapter in chapters_declaring("checks.scenarios", "SWEEPS")
        for sweep in declaration(chapter, "checks.scenarios", "SWEEPS").values()
        if sweep.build not in (Simulation, Scripts)  # These have no nodes to strike.
    }
