"""Distributions of message latency, sampled from a run's seeded random generator."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from math import cos, exp, log, sqrt, tau
from random import Random
from typing import Any, Protocol

from lessons.node.validation import convert_numbers, seconds

Sampler = Callable[[], float]


class Latency(Protocol):
    """A distribution of delays in seconds."""

    def sampler(self, rng: Random) -> Sampler:
        """Return a function that draws a delay from ``rng`` each time it is called."""


@dataclass(frozen=True)
class Constant:
    """A latency of exactly ``delay`` seconds.

    Raises:
        BadDelay: If ``delay`` is negative or not a finite number.
    """

    delay: float

    def __post_init__(self) -> None:
        convert_numbers(self, "delay")
        seconds("delay", self.delay)

    def sampler(self, rng: Random) -> Sampler:
        delay = self.delay
        return lambda: delay


@dataclass(frozen=True)
class Uniform:
    """A latency that is uniformly distributed from ``low`` to ``high`` seconds.

    Raises:
        BadDelay: If a bound is negative or not a finite number, or ``low > high``.
    """

    low: float
    high: float

    def __post_init__(self) -> None:
        convert_numbers(self, "low", "high")
        seconds("low", self.low)
        seconds("high", self.high)
        seconds("high - low", self.high - self.low)

    def sampler(self, rng: Random) -> Sampler:
        low = self.low
        span = self.high - self.low
        random = rng.random
        return lambda: low + span * random()


@dataclass(frozen=True)
class Exponential:
    """A fixed minimum latency plus an exponentially distributed delay.

    Attributes:
        mean: The mean of the exponential part, in seconds.
        minimum: The minimum latency in seconds.

    Raises:
        BadDelay: If either value is negative or not a finite number.
    """

    mean: float
    minimum: float = 0.0

    def __post_init__(self) -> None:
        convert_numbers(self, "mean", "minimum")
        seconds("mean", self.mean)
        seconds("minimum", self.minimum)

    def sampler(self, rng: Random) -> Sampler:
        # Round to nanoseconds, because the last bit of log() can differ between
        # platforms.
        return lambda: round(self.minimum - self.mean * log(1.0 - rng.random()), 9)


@dataclass(frozen=True)
class LogNormal:
    """A log-normal latency, which has the long tail that is typical of data centres.

    Attributes:
        median: The median latency in seconds.
        spread: The standard deviation of the logarithm. With 0.5, the 99th percentile
            is about 3.2 times the median.

    Raises:
        BadDelay: If either value is negative or not a finite number.
    """

    median: float
    spread: float = 0.5

    def __post_init__(self) -> None:
        convert_numbers(self, "median", "spread")
        seconds("median", self.median)
        seconds("spread", self.spread)

    def sampler(self, rng: Random) -> Sampler:
        median = self.median
        spread = self.spread
        random = rng.random

        def draw() -> float:  # Box and Muller 1958; rounded as above
            normal = sqrt(-2.0 * log(1.0 - random())) * cos(tau * random())
            return round(median * exp(spread * normal), 9)

        return draw


_DISTRIBUTIONS: dict[str, Callable[..., Latency]] = {
    distribution.__name__: distribution
    for distribution in (Constant, Uniform, Exponential, LogNormal)
}


def checked(latency: Latency, rng: Random) -> Sampler:
    """Return a sampler that raises BadDelay if it draws an invalid delay."""
    draw = latency.sampler(rng)
    if type(latency) in _DISTRIBUTIONS.values():
        return draw
    return lambda: seconds(f"a delay drawn from {latency!r}", draw())


def latency_from(data: Mapping[str, Any]) -> Latency:
    """Rebuild a distribution from its ``encode`` form; raise ValueError if unknown."""
    kind = data.get("type")
    if kind not in _DISTRIBUTIONS:
        raise ValueError(
            f"type is {kind!r}: the distributions are {', '.join(_DISTRIBUTIONS)}"
        )
    return _DISTRIBUTIONS[kind](
        **{name: value for name, value in data.items() if name != "type"}
    )
