"""Random delays and durations that span several orders of magnitude.

If every message takes between 1 and 10 ms, a reply never arrives after its sender's
timeout, and the code that handles stale replies is never tested.
"""

from __future__ import annotations

from math import inf
from random import Random
from statistics import median

from lessons.sim import Action, LogNormal, Simulation

SHARE = 0.4  # Of an asynchronous sweep's seeds.
SLOWDOWNS = (1, 1, 2, 4)  # Of the scenario's median latency.
SPREADS = (1.0, 1.5, 2.0)  # With 2.0, one message in 100 takes 100 times the median.
LOSSES = (0.0, 0.0, 0.1, 0.3, 0.5)


def log_uniform(rng: Random, low: float, high: float) -> float:
    """Draw a number such that every order of magnitude is equally likely.

    Use it for the length of an outage, because the timeout that the outage has to
    exceed could be 0.1 s or a minute. The result has six significant digits, so that
    it is the same on every platform.

    Args:
        rng: The source of randomness.
        low: The smallest possible result.
        high: The largest possible result.

    Raises:
        ValueError: Unless ``0 < low <= high``, and both are finite.
    """
    if not 0 < low <= high < inf:
        raise ValueError(
            f"low and high are {low!r} and {high!r}: they must be positive, finite and "
            "in ascending order"
        )
    drawn = float(f"{low * (high / low) ** rng.random():.6g}")
    return min(max(drawn, low), high)


def is_chosen(seed: int | str) -> bool:
    """Return whether a seed of an asynchronous sweep gets heavy-tailed delays."""
    return Random(f"heavy tails {seed}").random() < SHARE


def heavy_tails(sim: Simulation, until: float | None) -> list[Action]:
    """Draw the actions that degrade a simulation's default link, and then restore it.

    Args:
        sim: A simulation whose other faults are already planned.
        until: The virtual time in seconds at which to restore the link, or None.
    """
    rng = sim.world.rng_for("heavy tails")
    link = sim.world.traffic.default
    sample = link.latency.sampler(rng)
    usual = median(sample() for _ in range(9))
    latency = LogNormal(round(usual * rng.choice(SLOWDOWNS), 6), rng.choice(SPREADS))
    is_connection = link.reorder == 0 and link.loss == 0  # TCP leaves no gaps.
    loss = 0.0 if is_connection else rng.choice(LOSSES)
    # The end of another fault of the link would end this one too.
    repairs = [a.at for a in sim.planned if a.name == "set_link" and not a.args]
    actions = [
        Action(time, "set_link", {"latency": latency, "loss": loss})
        for time in (sim.now, *repairs)
        if until is None or time < until
    ]
    if actions and until is not None:
        actions.append(actions[0].repair(until))
    return actions
