"""Comparisons with published measurements."""

from __future__ import annotations

import pytest

from lessons.replication.quorums.study.experiments import unavailability
from tests.edits import defined_on_page


@pytest.mark.parametrize(
    ("fit", "share"),
    [("LinkedIn, SSD", 0.974), ("LinkedIn, disk", 0.439), ("Yammer", 0.893)],
)
def test_staleness_matches_the_paper(fit: str, share: float) -> None:
    fresh, *_ = defined_on_page("quorums", "staleness")(fit, runs=5000)
    assert fresh == pytest.approx(share, abs=0.02)


def test_unavailability_matches_the_closed_forms() -> None:
    assert unavailability(3, 1, 0.01) == pytest.approx(0.01**3)
    assert unavailability(3, 2, 0.01) == pytest.approx(3 * 0.01**2 * 0.99 + 0.01**3)
    assert unavailability(3, 3, 0.01) == pytest.approx(1 - 0.99**3)
