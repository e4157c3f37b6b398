"""Adapt invariants to the form in which the simulator evaluates them."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass
from inspect import signature
from typing import TYPE_CHECKING

from lessons.node import ProtocolUsageError
from lessons.sim.state import State
from lessons.trace import InvariantInfo

if TYPE_CHECKING:
    from lessons.sim.machine import Machine
    from lessons.sim.world import World

Verdict = str | bool | None
Predicate = Callable[[State], Verdict]


@dataclass(frozen=True)
class InvariantCheck:
    """An invariant in one run: its description, predicate and required fields."""

    rule: InvariantInfo
    predicate: Predicate
    needs: tuple[tuple[str, str], ...] = ()

    def require_fields(self, machines: Collection[Machine]) -> None:
        """Raise ProtocolUsageError if the invariant could not fail on these nodes."""
        for field, kind in self.needs:
            if machines and not any(field in each.watched for each in machines):
                raise ProtocolUsageError(
                    f"{self.rule.name} would check nothing, because no node watches "
                    f"{field!r}: use {kind}, or a subclass of it"
                )

    def broken(self, state: State) -> str | None:
        """Return why the invariant is violated in ``state``, or None if it holds.

        The predicate returns None or True if the invariant holds, and False or an
        explanation if it does not. Any other result raises ProtocolUsageError.
        """
        verdict = self.predicate(state)
        if verdict is None or verdict is True:
            return None
        if not isinstance(verdict, bool | str):
            raise ProtocolUsageError(
                f"{self.rule.name} returns {verdict!r}: an invariant must return None "
                "or True if it holds, and False or a string that explains why if it "
                "does not"
            )
        return verdict or self.rule.description


def as_check(invariant: Callable[..., object], world: World) -> InvariantCheck:
    """Wrap a function of the state, or a class whose instances are such functions.

    A class is instantiated once per run, so that it can remember earlier states. If its
    constructor takes an argument, it receives the ``World``, which gives it access to
    state that nodes do not watch.

    Raises:
        TypeError: If the invariant, or its instance, is not callable.
    """
    predicate = invariant
    if isinstance(invariant, type):
        predicate = invariant(world) if signature(invariant).parameters else invariant()
    if not callable(predicate):
        raise TypeError(
            f"invariant is {invariant!r}: it must be a function of the state, or a "
            "class with callable instances"
        )
    needs = tuple(getattr(invariant, "needs", {}).items())
    return InvariantCheck(info_of(invariant), predicate, needs)  # type: ignore[arg-type]


def info_of(invariant: Callable[..., object]) -> InvariantInfo:
    """Return an invariant's name, description and source."""
    name = getattr(invariant, "name", None) or getattr(
        invariant, "__name__", repr(invariant)
    )
    doc = str(getattr(invariant, "__doc__", None) or name)
    description = getattr(invariant, "description", None) or doc.strip().splitlines()[0]
    cite = getattr(invariant, "cite", None) or ""
    return InvariantInfo(str(name), str(description), str(cite))
