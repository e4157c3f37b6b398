"""Random streams for the full sketches and for the minimal ones."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from functools import partial
from random import Random

from lessons.check import input_sweep, invariant
from lessons.check.check_result import CheckResult
from lessons.minimal import sketches as minimal
from lessons.replication.sketches import CountMinSketch, HyperLogLog
from lessons.replication.sketches.study.checks import invariants
from lessons.replication.sketches.study.checks.invariants import (
    MergeEqualsUnion,
    filled,
)


def random_parts(rng: Random) -> list[list[str]]:
    """Return two to four streams of visitors, which overlap."""
    visitors = [f"visitor {number}" for number in range(rng.randint(1, 200))]
    lengths = rng.choices(range(100), k=rng.randint(2, 4))
    return [rng.choices(visitors, k=length) for length in lengths]


def distinct_counts_merge_exactly(rng: Random) -> CheckResult:
    """Merge HyperLogLogs that are small enough for their registers to collide."""
    return MergeEqualsUnion(partial(HyperLogLog, rng.randint(4, 8)), random_parts(rng))


def frequencies_merge_exactly(rng: Random) -> CheckResult:
    """Merge count-min sketches that are narrow enough for items to collide."""
    make = partial(CountMinSketch, rng.uniform(0.05, 0.5), rng.uniform(0.01, 0.3))
    return MergeEqualsUnion(make, random_parts(rng))


@invariant("A Bloom filter finds every item that was added to it.")
def NoFalseNegatives(rng: Random) -> CheckResult:
    """Fill a minimal filter that is small enough for items to share bits."""
    items = rng.choices("abcdefgh", k=rng.randint(1, 8))
    bloom = filled(partial(minimal.BloomFilter, 16, 3), items)
    reason = invariants.NoFalseNegatives(bloom, items)
    return reason and f"in a BloomFilter(16, 3) of {items}, {reason}"


@invariant("A count-min sketch never reports too few occurrences.")
def NeverUnderestimates(rng: Random) -> CheckResult:
    """Fill a minimal sketch that is narrow enough for items to collide."""
    items = rng.choices("abcdef", k=rng.randint(1, 10))
    sketch = filled(partial(minimal.CountMinSketch, 4, 3), items)
    reason = invariants.NeverUnderestimates(sketch, Counter(items))
    return reason and f"in a CountMinSketch(4, 3) of {items}, {reason}"


@invariant("A DDSketch's answer is within its relative error.")
def WithinRelativeError(rng: Random) -> CheckResult:
    """Ask for the quartiles of five values, which need no rule for rounding."""
    error = rng.choice((0.01, 0.1, 0.3))
    values = rng.choices([1, 100, *rng.sample(range(2, 100), 6)], k=5)
    sketch = filled(partial(minimal.DDSketch, error, 100), values)
    reason = invariants.WithinRelativeError(sketch, values, error, step=25)
    return reason and f"in a DDSketch({error}, 100) of {values}, {reason}"


def TypicalAccuracy(rng: Random) -> Iterator[str]:
    """The estimates are roughly as accurate as the formulas predict.

    The margins are so wide that any good hash function passes.
    """
    items = [str(number) for number in rng.sample(range(10**9), 5000)]
    present = items[:200]
    absent = items[200:700]
    bloom = filled(partial(minimal.BloomFilter, 1920, 7), present)
    if (wrong := sum(item in bloom for item in absent)) > 25:
        yield f"a Bloom filter that is sized for 1% finds {wrong} of 500 absent items"
    counts = filled(partial(minimal.CountMinSketch, 55, 3), present[:15] * 10)
    if (wrong := sum(counts.count(item) > 0.05 * 150 for item in absent)) > 25:
        yield f"with ε = δ = 0.05, {wrong} of 500 count-min estimates exceed the bound"
    for distinct in (200, 5000):
        estimate = filled(partial(minimal.HyperLogLog, 10), items[:distinct]).count()
        if abs(estimate / distinct - 1) > 0.2:  # Six standard errors.
            yield f"HyperLogLog(10) counts {distinct:,} items as {estimate:,.0f}"


MINIMAL_INPUTS = input_sweep(NoFalseNegatives, NeverUnderestimates, WithinRelativeError)
MINIMAL_ACCURACY = input_sweep(TypicalAccuracy)
INPUT_SWEEP = input_sweep(distinct_counts_merge_exactly, frequencies_merge_exactly)
