"""Load balancing: latency with one or two random choices, compared with theory."""

from __future__ import annotations

from statistics import fmean

from benchmarks.report import Report, Row, rounded
from lessons.operations.gateway import PowerOfTwoChoices, RandomChoice
from lessons.operations.gateway.study.experiments import (
    SERVICE_TIME,
    predicted,
    supermarket,
)

SERVERS = 200


def measure(repetitions: int, long: bool, requests: int = 400_000) -> Report:
    """Compare simulated latencies with the formulas. The result is deterministic."""
    rows: list[Row] = []
    errors = []
    for load in (0.5, 0.9):
        for choices, kind in ((1, RandomChoice), (2, PowerOfTwoChoices)):
            mean = fmean(supermarket(kind, 1, requests, SERVERS, load)) / SERVICE_TIME
            formula = predicted(load, choices)
            rows.append(
                {
                    "balancer": "one choice" if choices == 1 else "two choices",
                    "utilization": load,
                    "formula": rounded(formula),
                    "measured": rounded(mean),
                }
            )
            errors.append(abs(mean / formula - 1))
    return Report(
        name="choices",
        title="mean latency, in service times",
        workload=(
            f"{requests:,} requests for {SERVERS} servers, seed 1; the balancer sees "
            "current queue lengths."
        ),
        unit="mean service times",
        rows=rows,
        conclusion=(
            "The formulas describe the steady state of infinitely many servers, "
            "whereas these queues start empty. The largest difference from a formula "
            f"is {max(errors):.1%}."
        ),
        repetitions=repetitions,
    )
