"""Time several implementations of the same workload in one process.

Because the machine's speed varies from minute to minute, the implementations alternate,
we measure processor time instead of elapsed time, and we compare medians.
"""

from __future__ import annotations

import gc
import os
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from importlib.metadata import version
from importlib.util import find_spec
from statistics import median
from time import process_time


@dataclass(frozen=True)
class Work:
    """A prepared workload: ``run`` is timed, and ``count`` returns the units done."""

    run: Callable[[], object]
    count: Callable[[], int]


@dataclass(frozen=True)
class Implementation:
    """One implementation of a workload.

    ``prepare`` sets up each repetition, and is not timed. ``package`` is the
    distribution that must be installed, or None for the book's own code. ``python`` is
    the oldest supported version of Python.
    """

    name: str
    prepare: Callable[[], Work]
    package: str | None = None
    python: tuple[int, int] = (3, 11)

    @property
    def missing(self) -> str | None:
        """The reason why it cannot run here, or None if it can."""
        if sys.version_info < self.python:
            return f"it needs Python {'.'.join(map(str, self.python))} or newer"
        if self.package is not None and find_spec(self.package) is None:
            return f"the package {self.package} is not installed"
        return None

    @property
    def label(self) -> str:
        """The name, with the installed version if it is a third-party package."""
        if self.package is None:
            return self.name
        if self.package == self.name.lower():
            return f"{self.name} {version(self.package)}"
        return f"{self.name} ({self.package} {version(self.package)})"


@dataclass
class Timing:
    """The processor seconds and units of work of each repetition."""

    implementation: Implementation
    seconds: list[float] = field(default_factory=list)
    done: list[int] = field(default_factory=list)

    def take(self) -> None:
        """Run and time one more repetition."""
        work = self.implementation.prepare()
        gc.collect()
        start = process_time()
        work.run()
        self.seconds.append(process_time() - start)
        self.done.append(work.count())

    @property
    def rates(self) -> list[float]:
        """The units of work per second in each repetition."""
        return [
            done / seconds
            for done, seconds in zip(self.done, self.seconds, strict=True)
        ]

    @property
    def median(self) -> float:
        """The median rate, in units per second."""
        return median(self.rates)

    @property
    def best(self) -> float:
        """The highest rate, in units per second."""
        return max(self.rates)


class UnequalWork(Exception):
    """The implementations did different amounts of work, so cannot be compared."""


def time_all(
    implementations: Sequence[Implementation], repetitions: int, tolerance: float = 0.0
) -> list[Timing]:
    """Run the implementations alternately, and return their timings in the same order.

    Raises UnequalWork if the amounts of work differ by more than ``tolerance``, a
    fraction of the largest amount, and ValueError if ``repetitions`` is less than 1.
    """
    if repetitions < 1:
        raise ValueError(f"repetitions is {repetitions!r}: it must be 1 or more")
    timings = [Timing(implementation) for implementation in implementations]
    for _ in range(repetitions):
        for timing in timings:
            timing.take()
    check_equal(
        {timing.implementation.name: timing.done for timing in timings}, tolerance
    )
    return timings


def check_equal(done: dict[str, list[int]], tolerance: float) -> None:
    """Raise UnequalWork if an amount is zero, or they differ by over ``tolerance``."""
    amounts = [amount for each in done.values() for amount in each]
    if min(amounts) < 1 or min(amounts) < (1.0 - tolerance) * max(amounts):
        raise UnequalWork(
            ", ".join(f"{name} did {each}" for name, each in done.items())
        )


def present(implementations: Sequence[Implementation]) -> list[Implementation]:
    """Return the implementations that can run here."""
    return [each for each in implementations if each.missing is None]


def absent(implementations: Sequence[Implementation]) -> dict[str, str]:
    """Map each implementation that cannot run here to the reason."""
    return {
        each.name: each.missing for each in implementations if each.missing is not None
    }


def machine_load() -> str:
    """Describe how busy the machine has been, since that raises processor times."""
    _, load, _ = os.getloadavg()
    return f"The five-minute load average was {load:.1f}, on {os.cpu_count()} cores."
