"""Scenarios for the minimal replica, and the instrumentation that they need."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from lessons.check import with_mixin
from lessons.check.observing import last_observed
from lessons.minimal.data_sync import Record, Replica, Version
from lessons.node import message
from lessons.replication.data_sync.study.minimal_invariants import (
    Convergence,
    NoLostEdits,
    NoResurrection,
    UserEdit,
)
from lessons.sim import Constant, Link, Simulation, observer

DEVICES = ("laptop", "phone", "tablet")
INVARIANTS = (NoLostEdits, NoResurrection, Convergence)


@observer
class WatchedReplica(Replica):
    """Carries out a user's commands, and keeps a log of the edits."""

    watched: ClassVar[tuple[str, ...]] = ("entries", "sequence", "checkpoints", "edits")

    def start(self) -> None:
        """Recover the log of edits as well."""
        super().start()
        self.edits: tuple[UserEdit, ...] = last_observed(self, "edits", ())

    def write(self, key: str, value: str | None) -> None:
        """Log the edit, and apply it."""
        before = self.record(key)
        counter = before.vector.get(self.name, 0) + 1
        version = Version(value, self.now, self.name, counter)
        self.edits = (*self.edits, UserEdit(key, version, before.siblings))
        super().write(key, value)

    def ask_write(self, key: str = "tent", value: str = "4 persons") -> None:
        """Write a value on this device."""
        self.write(key, value)

    def ask_delete(self, key: str = "tent") -> None:
        """Delete a key on this device."""
        self.delete(key)

    async def ask_pull(self, peer: str = "phone") -> None:
        """Pull another device's changes."""
        if peer in self.peers:
            await self.pull(peer)


@message
class Card:
    """A state of a key, and the device that it was pulled from ("" for an edit)."""

    time: float
    key: str
    siblings: tuple[Version, ...]
    source: str


class TimelineReplica(WatchedReplica):
    """Also remembers every state, for runs with one key and one pull at a time."""

    watched = (*WatchedReplica.watched, "cards")
    cards: tuple[Card, ...] = ()
    source = ""

    def add_card(self, key: str) -> None:
        """Remember the key's current state."""
        card = Card(self.now, key, self.record(key).siblings, self.source)
        self.cards = (*self.cards, card)

    def write(self, key: str, value: str | None) -> None:
        """Apply an edit, and remember the result."""
        super().write(key, value)
        self.add_card(key)

    def receive(self, key: str, remote: Record) -> None:
        """Merge a record, and remember the result."""
        super().receive(key, remote)
        self.add_card(key)

    async def pull(self, peer: str) -> None:
        """Pull, and attribute the resulting states to the peer."""
        self.source = peer
        await super().pull(peer)
        self.source = ""


def devices(seed: int | str = 1, *, design: type[Replica] = Replica) -> Simulation:
    """Three devices that pull only when they are asked to."""
    sim = Simulation(seed, network=Link(Constant(0.1)), invariants=INVARIANTS)
    sim.add(DEVICES, with_mixin(design, WatchedReplica))
    return sim


def timeline(
    design: type[Replica],
    steps: list[tuple[str, ...]],
    invariant: Callable[..., object] = NoLostEdits,
) -> Simulation:
    """Schedule one step per second. A step is a device, a command and its arguments."""
    sim = Simulation(1, network=Link(Constant(0.1)), invariants=[invariant])
    sim.add(sorted({step[0] for step in steps}), with_mixin(design, TimelineReplica))
    for second, (device, command, *arguments) in enumerate(steps, start=1):
        sim.at(second).ask(device, command, arguments)
    return sim


def late_edit(design: type[Replica] = Replica) -> Simulation:
    """The tablet edits a value, and the others then exchange the old one."""
    steps: list[tuple[str, ...]] = [
        ("phone", "write", "tent", "2 persons"),
        ("laptop", "pull", "phone"),
        ("tablet", "pull", "phone"),
        ("tablet", "write", "tent", "4 persons"),
        ("phone", "pull", "laptop"),
        ("tablet", "pull", "phone"),
    ]
    return timeline(design, steps)


def concurrent_edits(design: type[Replica] = Replica) -> Simulation:
    """The phone and the tablet edit the same value, and then synchronise."""
    steps: list[tuple[str, ...]] = [
        ("phone", "write", "tent", "2 persons"),
        ("tablet", "pull", "phone"),
        ("phone", "write", "tent", "3 persons"),
        ("tablet", "write", "tent", "4 persons"),
        ("phone", "pull", "tablet"),
    ]
    return timeline(design, steps)


def deletion(design: type[Replica] = Replica) -> Simulation:
    """The phone deletes a key, and then pulls from a device that still has it."""
    steps: list[tuple[str, ...]] = [
        ("phone", "write", "milk", "2 bottles"),
        ("tablet", "pull", "phone"),
        ("phone", "delete", "milk"),
        ("phone", "pull", "tablet"),
    ]
    return timeline(design, steps, NoResurrection)
