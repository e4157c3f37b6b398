"""Helpers for tests of a single safeguard, such as one sync or one check of a term.

Random faults rarely produce the one late message, or the one lost write, that such a
line guards against. These helpers produce it on purpose.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from copy import deepcopy
from itertools import product
from random import Random

from lessons.check.scripted_peers import DELAY, Peer, Scripted, cut_power
from lessons.sim import DiskModel
from lessons.sim.disk import SimDisk

__all__ = ["DELAY", "Peer", "PowerCuts", "Scripted", "cut_power"]


class PowerCuts:
    """A disk, and the states in which a power cut could leave it.

    Each unsynced write is kept, lost, or torn at one random position.
    """

    def __init__(self) -> None:
        self.disk = SimDisk("n1", DiskModel(), Random(1), self)
        self._states: list[SimDisk] | None = None

    def time(self) -> float:
        return 0.0

    def spend(self, seconds: float) -> float:
        """Note the possible states just before each sync."""
        if self._states is not None:
            self._states += self.now()
        return 0.0

    def now(self) -> Iterator[SimDisk]:
        """Yield the possible results of a power cut at this moment."""
        for fates in product(*self.disk.possible_fates()):
            copy = deepcopy(self.disk, {id(self): self})
            copy.crash(fates)
            yield copy

    def during(self, operation: Callable[[], object]) -> list[SimDisk]:
        """Run an operation, and return the results of a cut at any point in it."""
        states = self._states = []
        operation()
        self._states = None
        return [*states, *self.now()]
