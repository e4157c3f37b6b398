"""Sweeps of components whose bugs depend on their input instead of on faults."""

from __future__ import annotations

from collections.abc import Callable
from random import Random

from lessons.check.check_result import CheckResult
from lessons.check.sweeps.case import Sweep
from lessons.sim import Simulation

InputCheck = Callable[[Random], CheckResult]


def input_sweep(check: InputCheck, *others: InputCheck) -> Sweep:
    """Return a sweep that tests components, such as a codec, on random inputs.

    A simulated cluster handles only a few requests in each run, so it rarely meets an
    unusual input. This sweep has no nodes, and can try many in the same time.

    Args:
        check: A function that draws inputs from the ``Random`` that it is given, and
            reports its result like a final check.
        *others: Further such functions, each of which gets its own generator.
    """
    return Sweep(Simulation, final_checks=[_Seeded(each) for each in (check, *others)])


class _Seeded:
    """A final check that, unlike a closure, can be sent to a worker process."""

    def __init__(self, check: InputCheck) -> None:
        self.check = check
        self.__name__ = check.__name__
        self.__doc__ = check.__doc__
        if hasattr(check, "description"):  # It is declared as an invariant.
            self.description = check.description

    def __call__(self, sim: Simulation) -> CheckResult:
        return self.check(sim.world.rng_for(self.__name__))
