"""Simulator: cost per delivery in runs of ten thousand to millions of messages."""

from __future__ import annotations

from functools import partial

from benchmarks.report import Report, Row, rounded
from benchmarks.sim import relay
from benchmarks.timing import Implementation, time_all

SIZES = (10_000, 100_000, 1_000_000)
LONG = 10_000_000
BASELINE = 100_000
MAX_REPETITIONS = 3  # because the longest runs are slow


def costs(sizes: tuple[int, ...], repetitions: int) -> dict[int, float]:
    """Return the processor microseconds per delivery for each size of run."""
    runs = [Implementation(str(size), partial(relay.work, size)) for size in sizes]
    # The runs differ in size on purpose.
    timings = time_all(runs, repetitions, tolerance=1.0)
    return {
        size: 1e6 / timing.median for size, timing in zip(sizes, timings, strict=True)
    }


def measure(
    repetitions: int,
    long: bool,
    sizes: tuple[int, ...] = SIZES,
    baseline: int = BASELINE,
) -> Report:
    repetitions = min(repetitions, MAX_REPETITIONS)
    cost = costs(sizes, repetitions)
    if long:
        cost |= costs((LONG,), 1)
    shares = {size: rounded(each / cost[baseline]) for size, each in cost.items()}
    rows: list[Row] = [
        {
            "deliveries": size,
            "microseconds per delivery": rounded(each),
            f"cost relative to {baseline:,}": shares[size],
        }
        for size, each in cost.items()
    ]
    largest = max(cost)
    return Report(
        name="growth",
        title="cost of a delivery as runs grow",
        workload=(
            f"{relay.WORKLOAD} Runs of {', '.join(f'{size:,}' for size in cost)} "
            "deliveries."
        ),
        unit="microseconds of processor time per delivery",
        rows=rows,
        conclusion=(
            f"A delivery in a run of {largest:,} costs {shares[largest]:g} times as "
            f"much as in one of {baseline:,}. The time is proportional to the number "
            "of events, as long as the trace fits in memory."
        ),
        repetitions=repetitions,
    )
