"""Specifications of the replicated data types (Burckhardt et al. 2014).

A specification computes the value of a replica from the updates that it has seen and
their happens-before order. It returns a lower and an upper bound, which differ only
where timestamps decide a conflict. All three replication protocols are tested against
the same specifications.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from lessons.node import render
from lessons.replication.crdts.dots import Vector
from lessons.replication.crdts.replica import LoggedUpdate


@dataclass(frozen=True)
class Update:
    """Update ``number`` of ``replica``, whose version vector was ``past``."""

    replica: str
    number: int
    name: str
    args: tuple[Any, ...]
    past: Vector

    def saw(self, other: Update) -> bool:
        """Return whether ``other`` happened before this update."""
        return other.number <= self.past.get(other.replica, 0)


def updates_in(
    logs: Mapping[str, Sequence[LoggedUpdate]], seen: Vector
) -> list[Update]:
    """Return the updates in the replicas' logs that a version vector covers."""
    return [
        Update(name, number, entry.name, entry.args, dict(entry.past))
        for name, log in logs.items()
        for number, entry in enumerate(log[: seen.get(name, 0)], start=1)
    ]


Bounds = tuple[Any, Any]


def latest(updates: Sequence[Update]) -> list[Update]:
    """Return the updates that did not happen before any other."""
    seen: dict[str, int] = {}
    for update in updates:
        for replica, count in update.past.items():
            seen[replica] = max(count, seen.get(replica, 0))
    return [update for update in updates if update.number > seen.get(update.replica, 0)]


def _exactly(value: Any) -> Bounds:
    return value, value


def _sum(updates: Sequence[Update]) -> Bounds:
    total = 0
    for update in updates:
        amount = update.args[0] if update.args else 1
        total += -amount if update.name == "decrement" else amount
    return _exactly(total)


def _resettable_sum(updates: Sequence[Update]) -> Bounds:
    resets = [update for update in updates if update.name == "reset"]
    left = [
        update
        for update in updates
        if update.name == "add" and not any(reset.saw(update) for reset in resets)
    ]
    return _exactly(sum(update.args[0] if update.args else 1 for update in left))


def _grow_only(updates: Sequence[Update]) -> Bounds:
    return _exactly({update.args[0] for update in updates if update.name == "add"})


def _two_phase(updates: Sequence[Update]) -> Bounds:
    removed = {update.args[0] for update in updates if update.name == "remove"}
    return _exactly(_grow_only(updates)[0] - removed)


def _by_element(updates: Sequence[Update]) -> dict[Any, list[Update]]:
    parts: dict[Any, list[Update]] = {}
    for update in updates:
        parts.setdefault(update.args[0], []).append(update)
    return parts


def _add_wins(updates: Sequence[Update]) -> Bounds:
    """Add-wins: an element is present if any of its latest updates is an addition."""
    last = {element: latest(part) for element, part in _by_element(updates).items()}
    return _exactly(
        {
            element
            for element, part in last.items()
            if any(update.name == "add" for update in part)
        }
    )


def _lww_set(updates: Sequence[Update]) -> Bounds:
    """Last-writer-wins: either outcome of conflicting updates is allowed."""
    last = {element: latest(part) for element, part in _by_element(updates).items()}
    definite = {
        element
        for element, part in last.items()
        if all(update.name == "add" for update in part)
    }
    return definite, _add_wins(updates)[0]


def _lww_register(updates: Sequence[Update]) -> Bounds:
    return set(), {update.args[0] for update in latest(updates)} or {None}


def _mv_register(updates: Sequence[Update]) -> Bounds:
    return _exactly({update.args[0] for update in latest(updates)})


def _enabled(
    wins: Callable[[Iterable[bool]], bool],
) -> Callable[[Sequence[Update]], Bounds]:
    def bounds(updates: Sequence[Update]) -> Bounds:
        last = [update.name == "enable" for update in latest(updates)]
        return _exactly(bool(last) and wins(last))

    return bounds


def _letters(updates: Sequence[Update]) -> Bounds:
    """Return the inserted minus the deleted characters, which must all be distinct."""
    typed = Counter(
        "".join(update.args[1] for update in updates if update.name == "insert")
    )
    deleted = "".join(update.args[2] for update in updates if update.name == "delete")
    return _exactly(typed - Counter(set(deleted)))


def _by_key(updates: Sequence[Update]) -> Bounds:
    """Apply each key's specification to the updates that no removal has observed."""
    removals = [update for update in updates if update.name == "remove"]
    parts: dict[tuple[str, str], list[Update]] = {}
    for update in updates:
        if update.name == "update" and not any(
            r.args[0] == update.args[0] and r.saw(update) for r in removals
        ):
            key, kind, name, *args = update.args
            inner = Update(
                update.replica, update.number, name, tuple(args), update.past
            )
            parts.setdefault((key, kind), []).append(inner)
    values = {
        key: _frozen(SPECIFICATIONS[kind](part)[0])
        for (key, kind), part in parts.items()
    }
    return _exactly(
        {(key, value) for key, value in values.items() if value != frozenset()}
    )


def _frozen(value: Any) -> Any:
    return frozenset(value) if isinstance(value, set | list | str | Counter) else value


#: The specification of each type: a function from updates to bounds on the value.
SPECIFICATIONS: dict[str, Callable[[Sequence[Update]], Bounds]] = {
    "g-counter": _sum,
    "pn-counter": _sum,
    "counter": _resettable_sum,
    "g-set": _grow_only,
    "2p-set": _two_phase,
    "lww-element-set": _lww_set,
    "tagged-set": _add_wins,
    "or-set": _add_wins,
    "lww-register": _lww_register,
    "mv-register": _mv_register,
    "enable-wins-flag": _enabled(any),
    "disable-wins-flag": _enabled(all),
    "map": _by_key,
    "text": _letters,
    "graph-text": _letters,
}


def comparable(kind: str, value: Any) -> Any:
    """Convert a replica's value to a form that can be compared with the bounds."""
    if kind == "lww-register":
        return {value}
    if kind in ("text", "graph-text"):
        return Counter(value)
    if kind == "map":
        frozen = {(key, _frozen(inner)) for key, inner in value.items()}
        return {(key, inner) for key, inner in frozen if inner != frozenset()}
    return set(value) if isinstance(value, list) else value


def format_value(value: Any) -> str:
    """Format a value briefly."""
    if isinstance(value, Counter):
        value = "".join(sorted(value.elements()))
    if value in (None, ""):
        return "nothing"
    if isinstance(value, set | frozenset | list):
        members = [str(each) or "“”" for each in sorted(value, key=str)]
        return f"{{{', '.join(members)}}}"
    return value if isinstance(value, str) else render(value)
