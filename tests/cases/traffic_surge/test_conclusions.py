"""The conclusions about the surge hold for other seeds and nearby settings."""

from random import Random
from typing import Any

import pytest

from lessons.cases.traffic_surge.study import outage
from lessons.cases.traffic_surge.study.model import (
    DESIGNS,
    RETRIES,
    Outcome,
    Surge,
    meet,
)
from tests.cases.seeds import SEEDS


def nearby(design: str, seed: int, **changes: Any) -> Outcome:
    rng = Random(seed)
    settings = {
        "ends": rng.randint(7, 9),
        "factor": rng.uniform(9, 10),
        "startup": rng.randint(50, 70),
    }
    return meet(design, Surge(**settings | changes), seed)


@pytest.mark.extended
@SEEDS
def test_the_order_of_the_designs_and_their_costs(seed: int) -> None:
    queue, retry, shed, scale, spare = (nearby(name, seed) for name in DESIGNS)
    assert retry.failed > queue.failed > shed.failed > scale.failed > spare.failed
    assert shed.cost < scale.cost < 1.3 * shed.cost < spare.cost / 4
    assert sum(queue.served[120:400]) == 0
    assert sum(shed.served[120:400]) == pytest.approx(4 * 280, rel=0.02)
    assert queue.has_recovered and not retry.has_recovered
    assert nearby("Queue and retry", seed, retries=RETRIES[1]).has_recovered


@pytest.mark.extended
@SEEDS
def test_each_way_to_add_capacity_has_a_weakness(seed: int) -> None:
    shed = nearby("Shed load", seed, ends=3)
    assert nearby("Autoscale", seed, ends=3).failed > 0.75 * shed.failed
    for design, catches_up in (("Autoscale", True), ("Spare capacity", False)):
        large = nearby(design, seed, factor=20, ends=9)
        share = sum(large.served[480:540]) / sum(large.arrived[480:540])
        assert (share > 0.95) == catches_up
        assert nearby(design, seed, database="Database limit: 8/s").failed_share > 0.35


@pytest.mark.extended
@SEEDS
def test_the_recommendations(seed: int) -> None:
    tuned = nearby("On arrivals, tuned", seed)
    assert tuned.failed_share < 0.015 and tuned.cost <= 528 / 3
    assert nearby("Autoscale, tuned", seed).failed_share < tuned.failed_share + 0.005
    assert nearby("Shed load", seed, patience=7200, minutes=80).failed == 0


@pytest.mark.parametrize("rate", [0.25, 0.35, 0.4])
def test_scaling_on_cpu_deepens_an_outage_of_the_network(rate: float) -> None:
    shrinking, steady = outage.served(True, rate), outage.served(False, rate)
    assert min(shrinking) < 0.7 * min(steady) < 70
    assert shrinking[-1] == steady[-1] == 100


@pytest.mark.long
@pytest.mark.extended
def test_the_cost_of_a_day_is_close_to_that_of_running_all_of_it() -> None:
    whole = meet("Autoscale", Surge(minutes=24 * 60)).cost
    assert meet("Autoscale", Surge()).cost == pytest.approx(whole, rel=0.04)


@pytest.mark.extended
def test_scaling_on_arrivals_halves_failures() -> None:
    cpu, arrivals = (meet(name, Surge()) for name in ("Autoscale", "On arrivals"))
    assert [round(100 * it.failed_share) for it in (cpu, arrivals)] == [20, 9]
    assert arrivals.cost == pytest.approx(cpu.cost, rel=0.03)
