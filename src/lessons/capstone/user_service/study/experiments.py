"""Measurements of settings that are harmless alone, but not in combination."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from lessons.capstone.user_service.assembly import Assembly
from lessons.capstone.user_service.study.checks import naive
from lessons.capstone.user_service.study.checks.scenarios import scripted
from lessons.capstone.user_service.study.checks.workload import UserClient
from lessons.capstone.user_service.study.production import production
from lessons.sim import Simulation
from lessons.viz import Table, table
from lessons.viz.draw import Figure, Plot, Series

PATIENCE = 90.0  # Seconds for which Bob keeps trying.


class Leftover(NamedTuple):
    """Something that u1 holds when it crashes, and that Bob's request needs."""

    what: str
    default: type[Assembly]
    request: str
    crash_after: float


LEFTOVERS = (
    Leftover("a cache lease", naive.DefaultCacheLease, "get a", 0.008),
    Leftover("a row lock", naive.DefaultTransactionTimeout, "rename a 1 al", 0.04),
)


def time_to_success(design: type[Assembly], leftover: Leftover) -> float | str:
    """Crash u1 during Alice's request, and time Bob's attempts to make the same one."""
    crash = 3.0 + leftover.crash_after
    story = f"2 alice create; 3 alice {leftover.request} u1; {crash} crash u1"
    sim = scripted(design, story)
    sim.run(crash)
    bob = sim.node("bob")
    assert isinstance(bob, UserClient)
    ask = bob.ask_get if leftover.request.startswith("get") else bob.ask_rename
    while sim.complete("bob", ask(to="u2")).status != 200:
        if sim.now > crash + PATIENCE:
            return f"over {PATIENCE:g}"
        sim.run(sim.now + 0.1)
    return round(sim.now - crash, 1)


def leftovers() -> Table:
    """Tabulate how long a crashed instance blocks the one that has survived."""
    rows = [
        [
            each.what,
            time_to_success(each.default, each),
            time_to_success(Assembly, each),
        ]
        for each in LEFTOVERS
    ]
    columns = ["u1 crashes with", "the component's default", "our setting"]
    return table(rows, "Seconds until u2 can serve the same user", columns)


def overloaded(design: type) -> Simulation:
    """Run six seconds of reads that all miss the cache."""
    sim = production(design=design, rate=30, mix=("miss",))
    sim.run(9.1)
    return sim


def goodput_plot(runs: Mapping[str, Simulation], alt: str, caption: str) -> Figure:
    """Plot the goodput of a correct run, and of up to two wrong ones."""
    series = []
    for label, tone in zip(runs, ("ok", "failed", "pending"), strict=False):
        results = runs[label].state["visitors"].results
        points = [(second, served) for second, served, _ in results]
        series.append(Series(label, points, tone=tone))
    plot = Plot(series, x_label="time (s)", y_label="goodput (requests per second)")
    return Figure(plot, alt=alt, caption=caption)
