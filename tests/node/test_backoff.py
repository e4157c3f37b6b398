"""The delays between retries."""

from random import Random

import pytest

from lessons.node import backoff


def test_backoff_doubles_up_to_the_cap_with_jitter() -> None:
    rng = Random(1)
    plain = [backoff(attempt, rng, 1.0, 60.0, "plain") for attempt in range(10)]
    assert plain == [1, 2, 4, 8, 16, 32, 60, 60, 60, 60]
    assert backoff(10**6, rng, 1.0, 60.0, "plain") == 60
    for jitter, low, mean in (
        ("full", 0, 16),
        ("equal", 16, 24),
        ("decorrelated", 1, 15.5),
    ):
        drawn = [backoff(5, rng, 1.0, 60.0, jitter, last=10.0) for _ in range(20_000)]
        assert (
            low <= min(drawn)
            and max(drawn) <= 32
            and sum(drawn) / 20_000 == pytest.approx(mean, rel=0.02)
        )
    for wrong in (
        {"attempt": -1},
        {"attempt": True},
        {"base": 0},
        {"cap": 0.01},
        {"jitter": "x"},
    ):
        with pytest.raises(ValueError, match=f"^{next(iter(wrong))} is "):
            backoff(**{"attempt": 1, "rng": rng, **wrong})  # type: ignore[arg-type]
