"""Availability, and the message delays that Bailis et al. (2012) measured."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from math import comb, fsum
from random import Random


def unavailability(n: int, quorum: int, p: float) -> float:
    """Return the probability that fewer than ``quorum`` of ``n`` replicas are up.

    Each replica is down with probability ``p``, independently of the others.
    """
    return fsum(comb(n, up) * (1 - p) ** up * p ** (n - up) for up in range(quorum))


@dataclass(frozen=True)
class Delay:
    """A mixture of a Pareto and an exponential distribution, in milliseconds."""

    pareto_fraction: float
    scale: float
    alpha: float
    rate: float

    def draw(self, rng: Random) -> float:
        """Return a random delay."""
        if rng.random() < self.pareto_fraction:
            return self.scale * rng.paretovariate(self.alpha)
        return rng.expovariate(self.rate)


SSD = Delay(0.9122, 0.235, 10, 1.66)
#: Table 3 of the paper: the delay of a write, and that of the other three messages.
FITS: Mapping[str, tuple[Delay, Delay]] = {
    "LinkedIn, SSD": (SSD, SSD),
    "LinkedIn, disk": (Delay(0.38, 1.05, 1.51, 0.183), SSD),
    "Yammer": (Delay(0.939, 3, 3.35, 0.0028), Delay(0.982, 1.5, 3.8, 0.0217)),
}
