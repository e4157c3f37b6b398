"""The conclusions about the noisy tenant hold for other seeds and nearby settings."""

from random import Random
from statistics import mean
from typing import Any

import pytest

from lessons.cases.noisy_tenant.designs import ShuffleSharding
from lessons.cases.noisy_tenant.study import outage
from lessons.cases.noisy_tenant.study.model import DESIGNS, Traffic, serve
from tests.cases.seeds import SEEDS


def nearby(seed: int, load: float = 0.4, **changes: Any) -> Traffic:
    rng = Random(seed)
    return Traffic(alice=rng.randrange(40), load=load + rng.random() / 20, **changes)


def hurt(seed: int, **changes: Any) -> list[int]:
    return [len(serve(name, nearby(seed, **changes), seed).hurt) for name in DESIGNS]


@pytest.mark.extended
@SEEDS
def test_a_quota_stops_a_flood_but_not_poison(seed: int) -> None:
    for trouble, despite_quota in (("Flood: 1,500/s", 0), ("Poison requests", 39)):
        hashing, ranges, cells, shuffled, quota = hurt(seed, trouble=trouble)
        assert (hashing, ranges, cells, quota) == (39, 4, 9, despite_quota)
        assert shuffled <= 4


@pytest.mark.extended
@SEEDS
def test_shuffle_sharding_needs_retries_and_spare_capacity(seed: int) -> None:
    for traffic in (nearby(seed, client="No retries"), nearby(seed, load=0.82)):
        assert len(serve("Cells", traffic, seed).hurt) == 9
        assert len(serve("Shuffle sharding", traffic, seed).hurt) > 9


@SEEDS
def test_only_hashing_has_room_for_a_busy_day(seed: int) -> None:
    for design in DESIGNS:
        service = serve(design, nearby(seed, trouble="Busy day: 180/s"), seed)
        assert (service.alice < 0.02) == design.startswith("Hashing"), design


def test_about_one_tenant_in_28_has_the_same_pair() -> None:
    design = ShuffleSharding(2)
    pairs = [set(design.servers_of(tenant)) for tenant in range(400)]
    assert 1 / 31 < mean((pairs.count(pair) - 1) / 399 for pair in pairs) < 1 / 25


@SEEDS
def test_migration_frees_memory_only_if_the_holes_are_together(seed: int) -> None:
    records = outage.check_ins(seed)
    migrated = outage.migrate(records)
    assert outage.pages_in_use(migrated) == 67
    assert outage.pages_in_use(outage.compact(migrated)) <= outage.MEMORY
    assert outage.pages_in_use(outage.migrate(sorted(records))) <= outage.MEMORY


@SEEDS
def test_a_quota_must_fit_in_the_spare_capacity(seed: int) -> None:
    traffic = nearby(seed, load=0.9, seconds=12)
    assert len(serve("Hashing + quota", traffic, seed).hurt) > 9
