"""Evaluate invariants on global states that are assembled from the nodes' views.

An invariant written as a class has memory, so its result can depend on the path to a
state. That memory is therefore part of the search state. Equal memories are merged, and
each combination of memory and views is evaluated only once.
"""

from __future__ import annotations

from copy import deepcopy
from dataclasses import dataclass
from types import BuiltinFunctionType, FunctionType, MethodType
from typing import Any

from lessons.check.explore.drivers import View
from lessons.check.explore.fingerprint import Reader, Reading
from lessons.node import deep_copy
from lessons.sim import State
from lessons.sim.world import World

Memory = tuple[dict[str, Any], ...]


@dataclass(frozen=True)
class Finding:
    """The name of a violated invariant and a description of the violation."""

    invariant: str
    reason: str


class InvariantChecker:
    """Evaluates invariants and caches the results. Memory 0 is their initial memory."""

    def __init__(self, world: World) -> None:
        self._checks = checks = world.rules
        self._kinds = world.kinds.values()
        self._stateful = [
            check.predicate for check in checks if _remembers(check.predicate)
        ]
        self._memories: list[Memory] = []
        self._places: dict[Reading, int] = {}
        self._cache: dict[tuple[int, tuple[View, ...]], tuple[int, Finding | None]] = {}
        self._state = State()
        self._memorize()

    @property
    def is_stateful(self) -> bool:
        """Whether any invariant depends on earlier states."""
        return bool(self._stateful)

    def unchecked(self) -> tuple[str, ...]:
        """Return the names of the invariants that have had nothing to examine."""
        rules = (check.info(self._kinds) for check in self._checks)
        return tuple(rule.name for rule in rules if rule.unchecked)

    def ask(self, memory: int, views: tuple[View, ...]) -> tuple[int, Finding | None]:
        """Evaluate a state. Return the new memory's index and the violation, if any."""
        if (memory, views) not in self._cache:
            self._cache[memory, views] = self._ask(memory, views)
        return self._cache[memory, views]

    def _ask(self, memory: int, views: tuple[View, ...]) -> tuple[int, Finding | None]:
        for check, remembered in zip(
            self._stateful, self._memories[memory], strict=True
        ):
            vars(check).clear()
            vars(check).update(_copy(remembered))
        for view in views:
            self._state.add(view.state)
        broken = self._broken()
        return self._memorize(), broken

    def _broken(self) -> Finding | None:
        for check in self._checks:
            reason = check.broken(self._state)
            if reason is not None:
                return Finding(check.rule.name, reason)
        return None

    def _memorize(self) -> int:
        """Store the invariants' current memory and return its index."""
        inside = [vars(check) for check in self._stateful]
        reading = Reader().read(inside)
        if reading not in self._places:
            self._places[reading] = len(self._memories)
            self._memories.append(tuple(map(_copy, inside)))
        return self._places[reading]


def _remembers(check: object) -> bool:
    return not isinstance(
        check, FunctionType | BuiltinFunctionType | MethodType
    ) and hasattr(check, "__dict__")


def _copy(remembered: dict[str, Any]) -> dict[str, Any]:
    """Copy an invariant's memory, using the faster copy for plain data if possible."""
    try:
        return dict(deep_copy(remembered))
    except TypeError:
        return deepcopy(remembered)
