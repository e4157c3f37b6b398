"""Counts the anomalies in random runs."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from lessons.replication.consistency_models.study.histories import MODELS, verdicts
from lessons.sim import Simulation


def violations(
    build: Callable[[int], Simulation], seeds: Iterable[int]
) -> dict[str, int]:
    """Count, for each model, the runs whose history definitely violates it."""
    counts = dict.fromkeys(MODELS, 0)
    for seed in seeds:
        sim = build(seed)
        sim.set_invariants(())  # Let the run continue after an anomaly.
        for model, holds in verdicts(sim.run(until=2.0).history()).items():
            counts[model] += holds is False
    return counts
