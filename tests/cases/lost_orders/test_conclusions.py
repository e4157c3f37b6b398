"""The conclusions about durability hold for other seeds and nearby settings."""

from dataclasses import replace
from itertools import combinations
from random import Random

import pytest

from lessons.cases.lost_orders import designs
from lessons.cases.lost_orders.study import model, outage
from lessons.cases.lost_orders.study.model import DELETE, Day, survive
from tests.cases.seeds import SEEDS


@pytest.mark.extended
@SEEDS
def test_each_design_loses_what_the_page_says(seed: int) -> None:
    rng = Random(seed)
    day = Day(strikes=rng.randint(9, 18), interval=rng.choice([0.5, 1, 2]))
    every = int(2 * day.strikes)
    for disaster, possible in {
        "Dead disk": [[0, 0, 0]],
        "Lost zone": [[0, 0, 0]],
        "Zone and a disk": [[1, every, 0], [0, every, 0]],
        "Lost region": [[every] * 3],
        DELETE: [[every] * 3],
    }.items():
        day = replace(day, disaster=disaster, repair="Copy rows back")
        *others, backups, both = (survive(it, day, seed).lost for it in model.DESIGNS)
        assert both == min(others[0], backups)
        assert others in possible, disaster
        assert backups <= 2 * day.interval
        assert (backups == 0) == (disaster == DELETE)


@pytest.mark.parametrize(
    ("design", "tolerated"),
    [("Three replicas", 1), ("Erasure code", 2), ("Shared log", 3)],
)
def test_exactly_so_many_disks_may_be_lost(design: str, tolerated: int) -> None:
    def survives(lost: tuple[str, ...]) -> bool:
        store = model.DESIGNS[design]()
        log = model.orders_until(1, Random(1))
        model.write(store, log, Random(1))
        for name in lost:
            del store.disks[name]
        return store.recover() == [change.batch for change in log]

    names = model.DESIGNS[design].names
    assert all(map(survives, combinations(names, tolerated)))
    assert not all(map(survives, combinations(names, tolerated + 1)))


@SEEDS
def test_every_moment_within_the_retention_can_be_restored(seed: int) -> None:
    rng = Random(seed)
    log = [
        designs.Change(hour / 2, {rng.choice("abc"): rng.choice([None, str(hour)])})
        for hour in range(1, 48)
    ]
    archive = model.archived(log, Day(DELETE, retention=10), now=24)
    for count, change in list(enumerate(log))[28:]:
        expected = designs.replay({}, (each.batch for each in log[:count]))
        assert archive.restore(before=change.time) == expected
    assert min(archive.bases) == 12


def test_restoring_in_place_loses_the_later_orders() -> None:
    assert survive("Disk + backups", Day(DELETE)).lost == 6


def test_the_space_matches_the_estimates() -> None:
    backups = (8 + 16 + 24 + 28) / 30  # Three bases with orders, and 14 hours of log.
    measured = [survive(design, Day()).space for design in model.DESIGNS]
    assert measured == pytest.approx([3, 1.5, 6, 1 + backups, 3 + backups], rel=0.02)


def test_an_archive_bounds_the_loss_by_its_interval() -> None:
    assert len(outage.LOG) - len(outage.restored(None)) == 370
    for minutes in (1, 5, 60):
        assert 0 < len(outage.LOG) - len(outage.restored(minutes)) <= minutes
