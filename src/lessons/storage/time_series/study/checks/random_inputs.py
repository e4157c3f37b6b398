"""Random samples for the codec, the rollups and the block ranges."""

from __future__ import annotations

from itertools import combinations, pairwise
from random import Random

from lessons.check import input_sweep
from lessons.check.check_result import CheckResult
from lessons.storage.time_series import XorChunk
from lessons.storage.time_series.engine.rollups import Rollup
from lessons.storage.time_series.model.labels import key_of
from lessons.storage.time_series.model.samples import partition
from lessons.storage.time_series.study.checks.invariants import (
    LosslessEncoding,
    RollupMatchesSamples,
    TimestampInBlockRange,
    UniqueSeriesKeys,
)


def encoding_is_lossless(rng: Random) -> CheckResult:
    """Successive values differ by anything from their last bits to their sign."""
    value = rng.random()
    curve = []
    for time in sorted(rng.sample(range(100_000), 10)):
        value += rng.uniform(-2, 2) * rng.choice((0, 1e-15, 1e-8, 1, 1000))
        curve.append((time, value))
    return LosslessEncoding(XorChunk, curve)


def rollups_match_their_samples(rng: Random) -> CheckResult:
    """Merge the rollups of irregularly spaced samples."""
    times = sorted(rng.sample(range(10_000), rng.randint(1, 20)))
    curve = [(time, rng.uniform(1, 100)) for time in times]
    return RollupMatchesSamples(Rollup, curve, rng.choice((100, 1000, 5000)))


def blocks_contain_their_timestamps(rng: Random) -> CheckResult:
    """Assign a time within about 30 years of 1970 to a block."""
    time = rng.randint(-(10**12), 10**12)
    return TimestampInBlockRange(partition, time, rng.randint(1, 10**7))


def keys_are_unique(rng: Random) -> CheckResult:
    """Use names and values from a small alphabet, so that their letters coincide."""
    words = ["".join(rng.choices("ab", k=rng.randint(1, 2))) for _ in range(12)]
    series = [(label,) for label in pairwise(words)]
    problems = (UniqueSeriesKeys(key_of, *pair) for pair in combinations(series, 2))
    return filter(None, problems)


INPUT_SWEEP = input_sweep(
    encoding_is_lossless,
    rollups_match_their_samples,
    blocks_contain_their_timestamps,
    keys_are_unique,
)
