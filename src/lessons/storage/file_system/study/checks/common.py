"""Settings and helpers that the minimal and the full scenarios share."""

from __future__ import annotations

from lessons.sim import (
    Simulation,
)

FAULT_DURATION = 3.0  # Virtual seconds, after which all faults are healed.
FINISH_TIMEOUT = 60.0  # Further seconds in which the clients must finish.


def ClientsFinish(sim: Simulation) -> str | None:
    """Every client completes its operations after the last fault."""
    while (
        sim.violation is None
        and sim.now < FAULT_DURATION + FINISH_TIMEOUT
        and unfinished(sim)
    ):
        sim.run(sim.now + 1.0)
    return "; ".join(unfinished(sim)) or None


def unfinished(sim: Simulation) -> list[str]:
    """Describe the clients that still have operations to perform."""
    return [
        f"{user.name} has {user.left} operations left"
        for user in sim.state.watching("left")
        if user.left
    ]
