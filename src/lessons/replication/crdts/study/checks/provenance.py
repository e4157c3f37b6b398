"""Work out which updates a minimal replica has seen, from the states that it holds.

The record is kept beside the simulation. A replica's state, disk and messages contain
only what the listing puts there.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any
from weakref import WeakKeyDictionary

from lessons.minimal.crdts import Gossip, Vector
from lessons.replication.crdts.replica import Log, LoggedUpdate
from lessons.sim.world import World


class UnknownUpdates(ValueError):
    """A state is not the result of recorded updates and merges."""


def _union(first: Vector, second: Vector) -> Vector:
    """Combine version vectors without relying on the listing, which is under test."""
    return dict(sorted((Counter(first) | Counter(second)).items()))


@dataclass(frozen=True)
class Version:
    """A state, and the updates that it should reflect.

    Attributes:
        crdt: The state of a minimal type.
        seen: How many of each replica's updates it includes.
        log: The updates of the replica that holds it.
    """

    crdt: Any
    seen: Vector
    log: Log = ()

    def merge(self, other: Version) -> Version:
        """Merge the states and the version vectors, and keep our own log."""
        seen = _union(self.seen, other.seen)
        return Version(self.crdt.merge(other.crdt), seen, self.log)


@dataclass
class _Record:
    """Each replica's versions in order, and the version in each message, by its id."""

    histories: dict[str, list[Version]] = field(default_factory=dict)
    sent: dict[int, tuple[Gossip, Version]] = field(default_factory=dict)


_RECORDS: WeakKeyDictionary[World, _Record] = WeakKeyDictionary()


class Provenance:
    """Follows one replica's state, from a start to the next crash.

    Args:
        world: The simulation, whose replicas share a record that survives crashes.
        name: The replica's name.
        initial: Its state before any update.
    """

    def __init__(self, world: World, name: str, initial: Any) -> None:
        self._observed = world.state
        self._name = name
        self._record = _RECORDS.setdefault(world, _Record())
        self._history = self._record.histories.setdefault(name, [Version(initial, {})])
        self._is_recovering = True
        self._updated: Version | None = None  # Computed, but not yet the state.
        self._received: Version | None = None  # Being handled, but not yet merged.

    def updating(self, name: str, args: tuple[Any, ...], result: Any) -> None:
        """Note that an update has computed ``result``, which may become the state."""
        last = self._history[-1]
        log = (*last.log, LoggedUpdate(name, args, tuple(last.seen.items())))
        self._updated = Version(result, _union(last.seen, {self._name: len(log)}), log)

    def abandon_update(self) -> None:
        """Forget an update whose result could not be saved."""
        self._updated = None

    def sending(self, gossip: Gossip) -> None:
        """Note which version a message carries, if it is the replica's newest."""
        for version in (self._history[-1], self._updated):
            if version and version.crdt == gossip.state:
                self._record.sent.setdefault(id(gossip), (gossip, version))

    def receiving(self, gossip: Gossip | None) -> None:
        """Note the message that is being handled, or None when its handler ends."""
        _, self._received = self._record.sent.get(id(gossip), (None, None))

    def follow(self, state: Any) -> Version:
        """Record that the replica now holds ``state``, and return its version.

        Raises:
            UnknownUpdates: If the record does not account for the state.
        """
        history = self._history
        if self._is_recovering:
            self._is_recovering = False
            if kept := [at for at, each in enumerate(history) if each.crdt == state]:
                del history[kept[-1] + 1 :]
        version = self._explain(state, history[-1])
        if version != history[-1]:
            history.append(version)
        return version

    def _explain(self, state: Any, last: Version) -> Version:
        updated, received = self._updated, self._received
        is_same = state == last.crdt
        if updated and (state == updated.crdt or not is_same):
            self._updated = None
            return replace(updated, crdt=state)
        merged = last.merge(received) if received else None
        if merged and state == merged.crdt:
            self._received = None
            return merged
        if is_same:
            return last
        # An edit may merge later, or use messages of its own.
        rebuilt = self._history[0]
        for version in self._after_each_update():
            if state.merge(version.crdt) == state:
                rebuilt = rebuilt.merge(version)
        if state == rebuilt.crdt:
            return replace(rebuilt, log=last.log)
        if merged:
            return replace(merged, crdt=state)
        raise UnknownUpdates(
            f"the checks cannot tell which updates {self._name} has seen: they follow "
            "updates that are made with do(), and merges of whole states"
        )

    def _after_each_update(self) -> Iterator[Version]:
        """Yield each update's result, unless its replica is still waiting to sync."""
        for name, history in self._record.histories.items():
            node = self._observed[name]
            log = node.log if name != self._name and "log" in node else history[-1].log
            first = {len(each.log): each for each in reversed(history)}
            yield from (each for count, each in first.items() if count <= len(log))
