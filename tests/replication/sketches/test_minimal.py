"""The minimal sketches agree with exact answers, and merge correctly under faults."""

from collections import Counter
from math import fsum, sqrt
from random import Random
from typing import Any

import pytest

from lessons.check import with_mixin
from lessons.minimal import sketches as minimal
from lessons.replication.sketches.study import minimal_scenarios
from lessons.replication.sketches.study.checks import invariants
from lessons.replication.sketches.study.minimal_naive import TrustsArrivalOrder


class MergesEveryReport(minimal.Aggregator):
    def on_report(self, server: str, report: minimal.Report) -> None:
        self.latest[server, len(self.latest)] = report


def check_seed(seed: int) -> None:
    assert minimal_scenarios.any_sketch(seed).run(until=1.2).violation is None
    rng = Random(seed)
    items = [f"u{rng.randrange(60)}" for _ in range(100)]
    bloom = invariants.filled(lambda: minimal.BloomFilter(400, 3), items)
    assert invariants.NoFalseNegatives(bloom, items) is None
    counts = invariants.filled(lambda: minimal.CountMinSketch(16, 3), items)
    assert invariants.NeverUnderestimates(counts, Counter(items)) is None
    values = [10 ** rng.uniform(0, 4) for _ in items]
    latencies = invariants.filled(lambda: minimal.DDSketch(0.05, 10_000), values)
    assert invariants.WithinRelativeError(latencies, values, 0.05) is None


@pytest.mark.parametrize("seed", range(20))
def test_guarantees_hold(seed: int) -> None:
    check_seed(seed)


@pytest.mark.long
@pytest.mark.extended
def test_guarantees_hold_for_more_seeds() -> None:
    for seed in range(20, 200):
        check_seed(seed)


@pytest.mark.parametrize(
    "design",
    [
        with_mixin(MergesEveryReport, minimal_scenarios.WatchedAggregator),
        with_mixin(TrustsArrivalOrder, minimal_scenarios.WatchedAggregator),
    ],
)
def test_naive_aggregators_are_caught(design: Any) -> None:
    runs = (
        minimal_scenarios.unreliable(seed, minimal.CountMinSketch(8, 2), design)
        for seed in range(20)
    )
    assert any(sim.run(until=1.2).violation for sim in runs)


@pytest.mark.parametrize("count", [20, 1000])
def test_hyperloglog_has_its_standard_error(count: int) -> None:
    squares = []
    for run in range(50):
        items = (f"{run}:{number}" for number in range(count))
        sketch = invariants.filled(lambda: minimal.HyperLogLog(6), items)
        squares.append((sketch.count() / count - 1) ** 2)
    assert sqrt(fsum(squares) / 50) < 1.3 * 1.04 / sqrt(64)


def test_bloom_filter_has_its_false_positive_rate() -> None:
    items = map(str, range(1000))
    bloom = invariants.filled(lambda: minimal.BloomFilter(9586, 7), items)
    wrong = sum(f"x{number}" in bloom for number in range(5000))
    assert invariants.WithinErrorBound(wrong, 0.01, 5000) is None


def test_empty_ddsketch_has_no_quantile() -> None:
    with pytest.raises(ValueError, match="empty"):
        minimal.DDSketch(0.1, 100).quantile(0.5)


def test_adding_counts_counts_visitors_twice() -> None:
    sim = minimal_scenarios.twelve_visitors(minimal_scenarios.DistinctCount())
    assert sim.run(until=0.3).violation is not None
    assert sim.state["aggregator"].cells == (18,)
