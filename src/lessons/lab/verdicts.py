"""Whether each invariant holds, as a lab lists it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from lessons.sim import Simulation
from lessons.sim.invariants import info_of


@dataclass(frozen=True)
class InvariantStatus:
    """The verdict on one invariant.

    Args:
        name: Its name, such as "ElectionSafety".
        description: The sentence that it asserts.
        holds: False if it has been violated.
        reason: How it was violated, if that is known.
    """

    name: str
    description: str
    holds: bool
    reason: str = ""

    @classmethod
    def of(
        cls, invariant: Callable[..., object], holds: bool, reason: str = ""
    ) -> InvariantStatus:
        """Take the name and the description from an invariant of the chapter."""
        info = info_of(invariant)
        return cls(info.name, info.description, holds, reason)

    def __str__(self) -> str:
        return f"{self.name}: {self.description}"


def invariants_of(sim: Simulation) -> list[InvariantStatus]:
    """Return the verdicts on those invariants that have had something to check."""
    broken = {check.rule.name for check in sim.world.violated}
    if sim.world.halts and sim.violation:
        broken.add(sim.violation.invariant)
    rules = [(each.info(sim.kinds.values()), each.reason) for each in sim.world.rules]
    return [
        InvariantStatus(rule.name, rule.description, rule.name not in broken, reason)
        for rule, reason in rules
        if not rule.unchecked
    ]
