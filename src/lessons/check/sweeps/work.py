"""Evidence that a system has done some work, for ``Sweep.work``.

A system that refuses every request violates no safety property.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from lessons.sim import Simulation
from lessons.sim.state import NotChecked
from lessons.trace import Changed, Delivered, Invoked, Returned, Sent, TraceEvent
from lessons.trace.decode import Decoder


def _events(sim: Simulation) -> Iterator[TraceEvent]:
    """Work usually begins early in a run, so avoid decoding the whole trace."""
    return Decoder().stream(sim.world.kernel.log)


@dataclass(frozen=True)
class Succeeds:
    """Checks that a client has completed an operation successfully.

    Attributes:
        operation: The name under which clients record the operation, such as "put".
    """

    operation: str

    def __call__(self, sim: Simulation) -> str | None:
        """Return a description of the failure, or None."""
        begun = set()
        for event in _events(sim):
            match event:
                case Invoked(name=self.operation):
                    begun.add(event.op)
                case Returned(outcome="ok") if event.op in begun:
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
        for event in _events(sim):
            if isinstance(event, Changed) and self.field in event.after:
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
        deliveries = (each for each in _events(sim) if isinstance(each, Delivered))
        received = (type(each.message).__name__ for each in deliveries)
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
