"""Adapt invariants to the form in which the simulator evaluates them."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace
from inspect import signature
from typing import TYPE_CHECKING

from lessons.node import Node, ProtocolUsageError
from lessons.sim.blindness import describe, remedy, unanswered
from lessons.sim.state import NotChecked, Query, State
from lessons.trace import InvariantInfo

if TYPE_CHECKING:
    from lessons.sim.world import World

Verdict = str | bool | NotChecked | None
Predicate = Callable[[State], Verdict]


@dataclass(eq=False)
class InvariantCheck:
    """An invariant in one run.

    Attributes:
        rule: Its description.
        predicate: The function that evaluates it.
        misses: Its queries that have ever found nothing.
        excuse: Its own reason for having checked nothing so far, "" once it has checked
            something, or None before the first call.
        reason: How it was violated, or "" while it holds.
    """

    rule: InvariantInfo
    predicate: Predicate
    misses: set[Query] = field(default_factory=set)
    excuse: str | None = None
    reason: str = ""

    def info(self, kinds: Collection[type[Node]]) -> InvariantInfo:
        """Describe the invariant, and whether it saw anything among these nodes."""
        reasons = map(describe, unanswered(self.misses, kinds))
        reason = next(reasons, self.excuse)
        return replace(self.rule, unchecked=reason) if reason else self.rule

    def refuse_plain_nodes(self, kinds: Collection[type[Node]]) -> None:
        """Raise ProtocolUsageError if it saw nothing for want of a watched class."""
        for query in unanswered(self.misses, kinds):
            module = getattr(self.predicate, "__module__", "")
            if advice := remedy(query, list(kinds), module):
                raise ProtocolUsageError(
                    f"{self.rule.name} would check nothing, because {describe(query)}: "
                    f"{advice}"
                )

    def broken(self, state: State) -> str | None:
        """Return why the invariant is violated in ``state``, or None if it holds.

        The predicate returns None or True if the invariant holds, and False or an
        explanation if it does not. Any other result but ``NotChecked`` raises
        ProtocolUsageError.
        """
        misses = state.misses
        outer, misses.queries = misses.queries, self.misses
        verdict = self.predicate(state)
        misses.queries = outer  # A final check may be running the simulation further.
        if isinstance(verdict, NotChecked):
            if self.excuse != "":
                self.excuse = verdict.reason
            return None
        self.excuse = ""
        if verdict is None or verdict is True:
            return None
        if not isinstance(verdict, bool | str):
            raise ProtocolUsageError(
                f"{self.rule.name} returns {verdict!r}: an invariant must return None "
                "or True if it holds, and False or a string that explains why if it "
                "does not"
            )
        self.misses.clear()  # It has seen enough to fail.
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
    return InvariantCheck(info_of(invariant), predicate)  # type: ignore[arg-type]


def info_of(invariant: Callable[..., object]) -> InvariantInfo:
    """Return an invariant's name, description and source."""
    name = getattr(invariant, "name", None) or getattr(
        invariant, "__name__", repr(invariant)
    )
    doc = str(getattr(invariant, "__doc__", None) or name)
    description = getattr(invariant, "description", None) or doc.strip().splitlines()[0]
    cite = getattr(invariant, "cite", None) or ""
    return InvariantInfo(str(name), str(description), str(cite))
