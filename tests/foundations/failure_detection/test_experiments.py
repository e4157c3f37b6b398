"""The experiments agree with theory and with the behaviour of Serf."""

from __future__ import annotations

from math import fsum

import pytest

from lessons.foundations.failure_detection.study.experiments import (
    expected_alarms,
    expected_periods,
    large_group,
    traffic,
    until_known,
    until_noticed,
)
from lessons.foundations.failure_detection.study.real_systems import serf_experiment
from lessons.real import Missing


def false_alarms(
    seed: int, loss: float, indirect_probes: int, members: int = 40, periods: int = 20
) -> float:
    """Return the fraction of probes of healthy members that fail."""
    sim, findings = large_group(
        seed, members, loss, indirect_probes=indirect_probes, max_health_score=0
    )
    sim.run(periods + 0.9)
    return findings.failed_probes / (members * periods)


@pytest.mark.long
@pytest.mark.extended
def test_detection_time_matches_theory() -> None:
    assert expected_periods(10_000) == pytest.approx(1.58, abs=0.01)
    assert fsum(until_noticed(seed, 20) for seed in range(60)) / 60 == pytest.approx(
        expected_periods(20), abs=0.2
    )


def test_load_is_constant_and_gossip_spreads_quickly() -> None:
    assert traffic(5) == traffic(50)
    assert until_known(1, 50) < 8


@pytest.mark.extended
def test_false_positive_rate_matches_theory() -> None:
    for indirect_probes in (0, 3):
        assert false_alarms(1, 0.3, indirect_probes) == pytest.approx(
            expected_alarms(0.3, indirect_probes), abs=0.05
        )


def test_serf_detects_a_crash_and_tolerates_a_pause() -> None:
    found = serf_experiment()
    if isinstance(found, Missing):
        pytest.skip(str(found))
    assert [row[-1] for row in found.rows] == ["failed", "alive"]
