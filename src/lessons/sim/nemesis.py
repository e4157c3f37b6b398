"""A nemesis, as in Jepsen: it generates random, overlapping faults and their repairs.

The faults are planned before the run. The plan is an ordinary list of actions, so a
failing run can be shrunk by removing actions from it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from random import Random
from typing import Any

from lessons.node import plain_number
from lessons.node.validation import (
    LARGEST,
    SMALLEST_POSITIVE,
    convert_numbers,
    in_range,
)
from lessons.sim.actions import Action

Drawn = tuple[str, dict[str, Any]]  # the name of a fault and its arguments
Draw = Callable[[Random, Sequence[str]], Drawn]


def _crash(rng: Random, nodes: Sequence[str]) -> Drawn:
    return "crash", {"node": rng.choice(nodes)}


def _pause(rng: Random, nodes: Sequence[str]) -> Drawn:
    return "pause", {"node": rng.choice(nodes)}


def _partition(rng: Random, nodes: Sequence[str]) -> Drawn:
    side = sorted(rng.sample(list(nodes), rng.randint(1, max(1, len(nodes) // 2))))
    return "partition", {"groups": [side]}


def _one_way(rng: Random, nodes: Sequence[str]) -> Drawn:
    sender, to = rng.sample(list(nodes), 2)
    return "cut", {"sender": sender, "to": to}


def _bridge(rng: Random, nodes: Sequence[str]) -> Drawn:
    node, *others = rng.sample(list(nodes), len(nodes))
    half = len(others) // 2
    return "bridge", {
        "node": node,
        "left": sorted(others[:half]),
        "right": sorted(others[half:]),
    }


def _storm(rng: Random, nodes: Sequence[str]) -> Drawn:
    return "set_link", {
        "loss": round(0.5 * rng.random(), 3),
        "duplicate": round(0.3 * rng.random(), 3),
    }


def _step(rng: Random, nodes: Sequence[str]) -> Drawn:
    node = rng.choice(nodes)
    seconds = round(2.0 * rng.random() - 1.0, 3)
    return "step_clock", {"node": node, "seconds": seconds}


def _drift(rng: Random, nodes: Sequence[str]) -> Drawn:
    return "drift_clock", {
        "node": rng.choice(nodes),
        "rate": round(0.5 + rng.random(), 3),
    }


def _slow(rng: Random, nodes: Sequence[str]) -> Drawn:
    return "slow_disk", {"node": rng.choice(nodes), "factor": 20.0}


def _full(rng: Random, nodes: Sequence[str]) -> Drawn:
    return "limit_disk", {"node": rng.choice(nodes), "capacity": 0}


def _failed_sync(rng: Random, nodes: Sequence[str]) -> Drawn:
    return "fail_sync", {"node": rng.choice(nodes)}


#: The kinds of random fault, each with the minimum number of nodes that it needs and
#: the function that generates it.
KINDS: dict[str, tuple[int, Draw]] = {
    "crash": (1, _crash),
    "pause": (1, _pause),
    "partition": (2, _partition),
    "one_way": (2, _one_way),
    "bridge": (3, _bridge),
    "storm": (1, _storm),
    "clock_step": (1, _step),
    "clock_drift": (1, _drift),
    "slow_disk": (1, _slow),
    "full_disk": (1, _full),
}

#: Kinds that must be requested by name, because not every protocol tolerates them.
RARE: dict[str, tuple[int, Draw]] = {"failed_sync": (1, _failed_sync)}

COMMON = (
    "crash",
    "pause",
    "partition",
    "one_way",
    "bridge",
    "storm",
    "clock_drift",
    "slow_disk",
)
_ALL = KINDS | RARE


@dataclass(frozen=True)
class Nemesis:
    """A generator of random faults, for ``Simulation.inject_random_faults``.

    Intervals and durations are drawn uniformly from 0.5 to 1.5 times their mean, so
    faults can overlap.

    Attributes:
        kinds: The kinds of fault to choose from: keys of ``KINDS``, or "failed_sync".
        every: The mean interval between faults, in seconds.
        duration: The mean time from a fault to its repair, in seconds.

    Raises:
        ValueError: If ``kinds`` is empty or has an unknown kind, or a time is not a
            finite, positive number.
    """

    kinds: tuple[str, ...] = COMMON
    every: float = 1.0
    duration: float = 1.0

    def __post_init__(self) -> None:
        convert_numbers(self, "every", "duration")
        unknown = set(self.kinds) - set(_ALL)
        if unknown or not self.kinds:
            raise ValueError(f"kinds is {self.kinds!r}: choose from {', '.join(_ALL)}")
        for name in ("every", "duration"):
            if not in_range(getattr(self, name), SMALLEST_POSITIVE, LARGEST):
                raise ValueError(
                    f"{name} is {getattr(self, name)!r}: it must be over 0 seconds"
                )

    def plan(
        self, rng: Random, nodes: Sequence[str], start: float, until: float
    ) -> list[Action]:
        """Return random faults and their repairs, sorted by time.

        Args:
            rng: The source of randomness.
            nodes: The names of the nodes that faults may affect.
            start: The virtual time in seconds after which faults begin.
            until: The virtual time in seconds by which every fault is repaired.

        Raises:
            ValueError: If ``until`` is infinite or before ``start``, or there are too
                few nodes for any of the kinds.
        """
        until = plain_number(until)
        if not in_range(until, start, LARGEST):
            raise ValueError(
                f"until is {until!r}: it must be a time from now ({start:g} s) on"
            )
        possible = [kind for kind in self.kinds if _ALL[kind][0] <= len(nodes)]
        if not possible:
            raise ValueError(
                f"nodes is {list(nodes)!r}: too few for any of {', '.join(self.kinds)}"
            )
        actions = [
            action
            for pair in self._draw(rng, nodes, possible, start, until)
            for action in pair
        ]
        return sorted(actions, key=lambda action: action.at)

    def _draw(
        self,
        rng: Random,
        nodes: Sequence[str],
        possible: list[str],
        start: float,
        until: float,
    ) -> Iterator[tuple[Action, Action]]:
        scope = FaultScope(self, tuple(nodes), start, until)
        time = start
        while (time := time + self.every * (0.5 + rng.random())) < until:
            kind = rng.choice(possible)
            name, args = _ALL[kind][1](rng, nodes)
            begins = min(until, round(time, 6))
            ends = min(until, begins + self.duration * (0.5 + rng.random()))
            fault = Action(begins, name, args, FaultOrigin(kind, scope))
            yield fault, fault.repair(ends)


@dataclass(frozen=True)
class FaultScope:
    """A nemesis, the nodes that it may affect, and its period in virtual seconds."""

    nemesis: Nemesis
    nodes: tuple[str, ...]
    start: float
    until: float


@dataclass(frozen=True)
class FaultOrigin:
    """The kind of a random fault, and the scope in which it was drawn."""

    kind: str
    scope: FaultScope
