"""The linearizability check of short runs, which names the operation that is wrong."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from lessons.agreement.replicated_kv.study.checks import invariants
from lessons.agreement.replicated_kv.study.checks.workload import SHARED
from lessons.check import invariant
from lessons.check.consistency.budget import STATES
from lessons.sim import Simulation
from lessons.trace import Operation

Scalar = str | int | float | None


def call(name: str, args: Any) -> str:
    """Format an operation as a function call."""
    shown = [str(arg).strip() if isinstance(arg, Scalar) else "..." for arg in args]
    return f"{name}({', '.join(shown)})"


def unexplained(history: Sequence[Operation]) -> Operation | None:
    """Return the first operation whose result no order of the history explains."""
    if not history:
        return None
    window = invariants.check_history(history, SHARED, STATES).window
    return max(window.core, key=lambda op: op.returned or 0) if window else None


@invariant("Every operation appears to take effect between its call and its return.")
def Linearizable(sim: Simulation) -> str | None:
    """Check the history at the end of a run."""
    wrong = unexplained(sim.history())
    if wrong is None:
        return None
    return (
        f"{wrong.client.title()}'s {call(wrong.name, wrong.args)} returned "
        f"{wrong.value}, which a single copy could not have returned"
    )
