"""Settings and helpers that the minimal and the full scenarios share."""

from __future__ import annotations

from lessons.check import NotChecked, invariant
from lessons.operations.gateway import (
    RateLimit,
)
from lessons.operations.gateway.study.checks.invariants import (
    ROUNDING,
    incarnations,
    largest_burst,
)
from lessons.operations.gateway.study.checks.workload import (
    SHOP,
)
from lessons.sim import Simulation
from lessons.sim.invariants import Verdict

LIMIT = RateLimit(SHOP, rate=5, burst=3)


@invariant("A gateway admits no more requests than its bucket allows.")
def ClientsAreLimited(sim: Simulation) -> Verdict:
    """Count the first calls between one restart of a gateway and the next."""
    passed = [
        sorted(calls[0].time for calls in life.values() if calls)
        for life in incarnations(sim)
    ]
    if not any(passed):
        return NotChecked("no gateway has forwarded a request")
    burst = max(largest_burst(times, LIMIT.rate) for times in passed)
    return f"a burst of {burst:.1f} passed" if burst > LIMIT.burst + ROUNDING else None
