"""Every chapter's scenarios keep their invariants, and recover after the last fault.

The first tier runs one seed, the second two more, and the long run 30 in all.
``make sweep`` runs 1,000.
"""

from __future__ import annotations

import pytest

from lessons.agreement.configuration.study.checks.scenarios import SERVICES
from lessons.chapters import chapters_declaring, declaration
from lessons.check import Sweep, sweep
from lessons.check.sweeps import Case
from lessons.check.sweeps.registry import find_one
from tests.effort import FURTHER, LONG

SEEDS = {"first": range(1), "next": range(1, 3), "further": range(3, 30 if LONG else 8)}
#: To save time, these variants have only the first two seeds of each range.
VARIANTS = (
    "any_process",
    "dashboards",
    "external_tables",
    "file_source",
    "large_objects",
    "paged_reads",
    "resource_usage",
    "service_definitions",
)
#: One seed of these variants takes about a second, so the first tier leaves them out.
SLOW_VARIANTS = ("any_process",)


def marks(label: str, name: str) -> tuple[pytest.MarkDecorator, ...]:
    if label == "further":
        return FURTHER
    is_quick = label == "first" and name not in SLOW_VARIANTS
    return () if is_quick else (pytest.mark.extended,)


CASES = [
    pytest.param(
        name,
        world,
        seeds,
        id=f"{label}-{chapter}-{name}",
        marks=marks(label, name),
    )
    for label, seeds in SEEDS.items()
    for chapter in chapters_declaring("checks.scenarios", "SWEEPS")
    for name, world in declaration(chapter, "checks.scenarios", "SWEEPS").items()
]


@pytest.mark.parametrize(("name", "world", "seeds"), CASES)
def test_no_seed_breaks_a_rule_and_all_is_well_in_the_end(
    name: str, world: Sweep, seeds: range
) -> None:
    if name in VARIANTS:
        seeds = seeds[:2]
    assert [str(failure) for failure in sweep(world, seeds).failures] == []


@pytest.mark.parametrize("chapter", chapters_declaring("checks.scenarios", "SWEEPS"))
def test_every_sweep_with_a_nemesis_aims_its_faults(chapter: str) -> None:
    for name, scenario in declaration(chapter, "checks.scenarios", "SWEEPS").items():
        if not scenario.aimed:
            planned = Case(scenario, seed=0).build().planned
            assert not any(action.origin for action in planned), name


@pytest.mark.parametrize(
    ("name", "seed"),
    [
        ("foundations/failure_detection:outage", 3),
        ("operations/deployment:minimal_start_up", 10),
        ("operations/deployment:start_up", 56),
        ("operations/monitoring:dashboards", 7),
        ("storage/object_store:objects", 14),
        ("storage/search:replicas", 11),
    ],
)
def test_a_seed_that_once_revealed_a_bug(name: str, seed: int) -> None:
    assert sweep(find_one(name), [seed]).holds


@pytest.mark.parametrize(
    ("sweep_name", "node"),
    [
        ("agreement/transactions:votes", "coordinator"),
        ("agreement/transactions:votes", "bank1"),
        ("agreement/configuration:service", SERVICES[0]),
    ],
)
def test_faults_strike_a_server_that_is_also_a_client(
    sweep_name: str, node: str
) -> None:
    planned = Case(find_one(sweep_name), seed=0).build().planned
    scopes = {action.origin.scope for action in planned if action.origin}
    assert any(node in scope.nodes for scope in scopes)
