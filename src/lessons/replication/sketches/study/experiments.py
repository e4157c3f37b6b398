"""A plot that compares HyperLogLog's measured errors with its formula."""

from __future__ import annotations

from itertools import pairwise

from lessons.replication.sketches import HyperLogLog, splitmix64
from lessons.replication.sketches.batch import count_all
from lessons.viz import figure
from lessons.viz.figure import Picture


def band_picture(runs: int = 12) -> Picture:
    """Plot the errors of HyperLogLogs as their cardinality grows."""
    import numpy
    from matplotlib import pyplot

    counts = [round(10 ** (step / 6)) for step in range(6, 31)]
    band = 200 * HyperLogLog(10).error
    fig, axis = pyplot.subplots(figsize=(5.6, 2.4), layout="constrained")
    axis.axhspan(-band, band, color="grey", alpha=0.2)
    for run in range(runs):
        counter = HyperLogLog(10, splitmix64)
        errors = []
        for before, count in pairwise([0, *counts]):
            count_all(counter, numpy.arange(before, count) + run * 1_000_000)
            errors.append(100 * (counter.count() / count - 1))
        axis.plot(counts, errors, "_", color="#0072b2")
    axis.set(xscale="log", xlabel="distinct items", ylabel="error (%)")
    return figure(
        fig,
        "From 10 to 100,000 items, the errors scatter around zero and seldom leave "
        "the band.",
        f"{runs} sketches with 1,024 registers each. The band is two standard "
        f"errors, ±{band:.1f}%.",
    )
