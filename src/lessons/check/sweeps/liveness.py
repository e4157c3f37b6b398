"""Lets a final check wait for something that must happen once faults have stopped."""

from __future__ import annotations

from collections.abc import Callable

from lessons.sim import Simulation


def eventually(
    sim: Simulation, condition: Callable[[], object], within: float, every: float
) -> bool:
    """Continue a run until a condition holds, and return whether it did.

    Args:
        sim: The simulation. A violation of an invariant ends the wait.
        condition: The test, which may itself run the simulation to make a request.
        within: Virtual seconds after which to give up.
        every: Virtual seconds between two tests.
    """
    deadline = sim.now + within
    while not condition():
        if sim.now >= deadline or sim.violation is not None:
            return False
        sim.run(sim.now + every)
    return True


def finish_plan(sim: Simulation, settle: float = 0.2) -> None:
    """Continue a run until ``settle`` seconds after its last planned action.

    If the length of an outage is random, only the seeds with a long one pay for it.
    """
    if sim.planned and sim.violation is None:
        sim.run(sim.planned[-1].at + settle)
