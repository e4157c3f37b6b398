"""The minimal autoscaler, and the tasks that the lab sets."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.check import sweep
from lessons.minimal.autoscaling import Autoscaler, Metrics, recommend
from lessons.operations.autoscaling import (
    ScalingDecider,
)
from lessons.operations.autoscaling.study import minimal_checks
from lessons.operations.autoscaling.study.checks.invariants import (
    ReplicaCountSettles,
)
from lessons.operations.autoscaling.study.checks.naive import RatioOnly
from lessons.operations.autoscaling.study.checks.scenarios import (
    LOADS,
    UNLIMITED,
    WORK,
    minimal_fleet,
    minimal_jump,
    plant,
)


@pytest.mark.parametrize(
    ("metrics", "expected"),
    [
        (Metrics((100,) * 4), 8),
        (Metrics((100,) * 4, pending=4), 8),
        (Metrics((54,) * 4), 4),
        (Metrics((10, 10, 10, None)), 3),
        (Metrics((45, 45, 45, None)), 4),
        (Metrics((55, None, None, None)), 4),
        (Metrics((None, None)), 2),
    ],
)
def test_recommendations(metrics: Metrics, expected: int) -> None:
    assert recommend(metrics, 50) == expected


def test_missing_metrics_are_not_treated_as_idle() -> None:
    assert sweep(minimal_checks.METRICS_SWEEP, range(50)).holds


def test_a_new_autoscaler_waits_a_whole_window_before_scaling_down() -> None:
    autoscaler = Autoscaler()
    idle = Metrics((0,) * 8)
    assert [autoscaler.decide(idle, now) for now in (0, 299, 300)] == [8, 8, 1]


def test_scale_up_is_immediate_but_bounded() -> None:
    assert Autoscaler().decide(Metrics((100,) * 80), 0) == 100


def test_the_count_settles_after_a_random_step() -> None:
    result = sweep(
        minimal_jump, range(10), until=1500.0, final_checks=ReplicaCountSettles
    )
    assert not result.failures


@pytest.mark.parametrize(
    ("settings", "oscillates"),
    [
        ({}, True),
        ({"period": 5}, True),
        ({"period": 90}, False),
        ({"design": Autoscaler, "window": 300}, False),
    ],
)
def test_which_settings_oscillate(settings: dict[str, Any], oscillates: bool) -> None:
    sim = minimal_fleet(**{"design": RatioOnly, "window": 0, **settings})
    sim.run(until=600.0)
    assert (sim.violation is not None) == oscillates


@pytest.mark.parametrize(("target", "lost"), [(50, 200), (25, 0)])
def test_headroom_absorbs_a_spike(target: int, lost: int) -> None:
    sim = minimal_fleet(
        design=Autoscaler, load=LOADS["spike"], window=300, target=target
    )
    sim.run(until=600.0)
    assert sim.violation is None
    assert sim.state["fleet"].lost == lost


@pytest.mark.parametrize(("signal", "expected"), [("work", 90), ("cpu", 150)])
def test_feedforward_reaches_the_needed_count_first(signal: str, expected: int) -> None:
    sim = plant(ScalingDecider, WORK if signal == "work" else UNLIMITED)
    sim.run(until=160.0)
    history = sim.state["fleet"].history
    assert next(second for second, _, count, _ in history if count >= 12) == expected


@pytest.mark.parametrize("pending", range(4))
def test_a_missing_metric_does_not_remove_pending_instances(pending: int) -> None:
    for known in range(0, 101, 5):
        kept = recommend(Metrics((known, None), pending), 50)
        for hidden in range(0, 101, 5):
            truth = Metrics((known, hidden), pending)
            assert kept >= min(truth.count, recommend(truth, 50))
