"""Evidence that a system has done some work, for ``Sweep.work``.

A system that refuses every request violates no safety property.
"""

from __future__ import annotations

from dataclasses import dataclass

from lessons.sim import Simulation
from lessons.sim.state import NotChecked
from lessons.trace import Changed, Delivered, Invoked, Returned, Sent


@dataclass(frozen=True)
class Succeeds:
    """Checks that a client has completed an operation successfully.

    Attributes:
        operation: The name under which clients record the operation, such as "put".
    """

    operation: str

    def __call__(self, sim: Simulation) -> str | None:
        """Return a description of the failure, or None."""
        trace = sim.trace
        begun = {each.op for each in trace.only(Invoked) if each.name == self.operation}
        if any(
            each.op in begun and each.outcome == "ok" for each in trace.only(Returned)
        ):
            return None
        return f"no {self.operation} operation succeeds"


@dataclass(frozen=True)
class Changes:
    """Checks that a node has changed a watched field since it started.

    Attributes:
        field: The name of a field that records results, such as "acknowledged".
    """

    field: str

    def __call__(self, sim: Simulation) -> str | None:
        """Return a description of the failure, or None."""
        initial: dict[str, object] = {}
        for event in sim.trace.only(Changed):
            if self.field in event.after:
                value = event.after[self.field]
                if initial.setdefault(event.node, value) != value:
                    return None
        return f"the field {self.field} never changes"


@dataclass(frozen=True)
class Delivers:
    """Checks that a node has received a message of a certain class.

    Attributes:
        message: The name of a class of message that carries a result.
    """

    message: str

    def __call__(self, sim: Simulation) -> str | None:
        """Return a description of the failure, or None."""
        received = {type(each.message).__name__ for each in sim.trace.only(Delivered)}
        return None if self.message in received else f"no {self.message} is delivered"


def sent(sim: Simulation, *kinds: type) -> list[Sent]:
    """Return the sendings of these classes of message, for a final check.

    If there are none, the check is reported as not checked instead of as holding.
    """
    events = [each for each in sim.trace.only(Sent) if isinstance(each.message, kinds)]
    if not events:
        names = " or ".join(kind.__name__ for kind in kinds)
        sim.state.misses.queries.add(NotChecked(f"no {names} was sent"))
    return events
