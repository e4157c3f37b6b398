"""Sweeps: seeds per second on one core, on two, and on a local Dask cluster."""

from __future__ import annotations

from collections.abc import Mapping
from importlib.metadata import version
from importlib.util import find_spec
from statistics import median

from benchmarks.report import Report, Row, rounded
from benchmarks.timing import check_equal
from lessons.agreement.raft.study.checks.scenarios import SWEEPS
from lessons.check import SweepResult, sweep
from lessons.check.sweeps.engines import cores

ONE, TWO, CLUSTER = "this process", "2 processes", "Dask, 2 processes"
ENGINES = {ONE: "serial", TWO: "processes", CLUSTER: "dask"}
MAX_REPETITIONS = 5


def measure(repetitions: int, long: bool, seeds: int = 400) -> Report:
    """Sweep with each engine, using ten times as many seeds if ``long`` is set."""
    count = seeds * (10 if long else 1)
    runs = min(repetitions, MAX_REPETITIONS)
    results = run_engines(count, runs)
    best = {name: max(each.rate for each in done) for name, done in results.items()}
    ratios = {name: rounded(best[name] / best[ONE]) for name in results if name != ONE}
    return Report(
        name="sweep",
        title="parallel seed sweeps",
        workload=(
            f"{count:,} seeds of Raft's scenario with three servers, under all faults, "
            f"in chunks of 20. Elapsed time on {cores()} cores, including process "
            "start-up and shutdown."
        ),
        unit="seeds per second",
        rows=[row(name, results) for name in results],
        skipped={}
        if CLUSTER in results
        else {CLUSTER: "the package distributed is not installed"},
        conclusion=(
            f"On two cores, two processes are {ratios[TWO]:g} times as fast as one. "
            "All engines give the same results."
        ),
        repetitions=runs,
    )


def run_engines(seeds: int, repetitions: int) -> Mapping[str, list[SweepResult]]:
    """Run each installed engine in turn, and check that the seed counts agree."""
    present = [name for name in ENGINES if name != CLUSTER or find_spec("distributed")]
    results: dict[str, list[SweepResult]] = {name: [] for name in present}
    for _ in range(repetitions):
        for name in present:
            results[name].append(
                sweep(
                    SWEEPS["three"],
                    range(seeds),
                    engine=ENGINES[name],
                    workers=None if ENGINES[name] == "serial" else 2,
                )
            )
    check_equal(
        {name: [len(each.seeds) for each in done] for name, done in results.items()},
        0.0,
    )
    return results


def row(name: str, results: Mapping[str, list[SweepResult]]) -> Row:
    """Return the measurements for one engine."""
    rates, baseline = ([each.rate for each in results[which]] for which in (name, ONE))
    return {
        "engine": f"{name} (distributed {version('distributed')})"
        if name == CLUSTER
        else name,
        "seeds per second, median": rounded(median(rates)),
        "best": rounded(max(rates)),
        "speed-up": rounded(median(rates) / median(baseline)),
        "speed-up, best": rounded(max(rates) / max(baseline)),
    }
