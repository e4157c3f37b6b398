"""State-based CRDTs (Shapiro et al. 2011), and a replica that gossips them.

Every state is immutable: an update or a merge returns a new state.
``lessons.replication.crdts`` adds deltas, operation-based replication, maps, text and
input validation.
"""

from collections.abc import Callable
from dataclasses import field
from typing import Any

from lessons.node import Node, message

#: One number for each replica. A missing replica counts as 0.
Vector = dict[str, int]


def pointwise_max(first: Vector, second: Vector) -> Vector:
    """Return the larger of the two numbers for each replica."""
    replicas = sorted(first.keys() | second.keys())
    return {name: max(first.get(name, 0), second.get(name, 0)) for name in replicas}


@message
class GCounter:
    """A grow-only counter. Each replica increments only its own entry."""

    counts: Vector = field(default_factory=dict)

    @property
    def value(self) -> int:
        """The total of all replicas' increments."""
        return sum(self.counts.values())

    def increment(self, replica: str, amount: int = 1) -> "GCounter":
        """Add a positive amount to the entry of ``replica``."""
        count = self.counts.get(replica, 0) + amount
        return GCounter({**self.counts, replica: count})

    def merge(self, other: "GCounter") -> "GCounter":
        """Keep the larger, and therefore newer, version of each entry."""
        return GCounter(pointwise_max(self.counts, other.counts))


@message
class PNCounter:
    """A counter that can also decrease, made of two grow-only counters."""

    positive: GCounter = field(default_factory=GCounter)
    negative: GCounter = field(default_factory=GCounter)

    @property
    def value(self) -> int:
        """The increments minus the decrements."""
        return self.positive.value - self.negative.value

    def increment(self, replica: str, amount: int = 1) -> "PNCounter":
        """Add a positive amount."""
        return PNCounter(self.positive.increment(replica, amount), self.negative)

    def decrement(self, replica: str, amount: int = 1) -> "PNCounter":
        """Subtract a positive amount."""
        return PNCounter(self.positive, self.negative.increment(replica, amount))

    def merge(self, other: "PNCounter") -> "PNCounter":
        """Merge the two halves separately."""
        positive = self.positive.merge(other.positive)
        negative = self.negative.merge(other.negative)
        return PNCounter(positive, negative)


@message
class LWWRegister:
    """A last-writer-wins register, ordered by Lamport time and then by writer."""

    value: str | None = None
    time: int = 0
    writer: str = ""

    def write(self, replica: str, value: str) -> "LWWRegister":
        """Replace the value, with a timestamp above every one seen so far."""
        return LWWRegister(value, self.time + 1, replica)

    def merge(self, other: "LWWRegister") -> "LWWRegister":
        """Keep the write with the higher timestamp."""
        return max(self, other, key=lambda write: (write.time, write.writer))


@message
class Entry:
    """One addition of an element, identified by its dot (replica, counter)."""

    element: str
    replica: str
    counter: int


@message
class TombstoneSet:
    """An observed-remove set that keeps a tombstone for every removed entry."""

    added: frozenset[Entry] = frozenset()
    removed: frozenset[Entry] = frozenset()

    @property
    def value(self) -> set[str]:
        """The elements that have an entry without a tombstone."""
        return {entry.element for entry in self.added - self.removed}

    def add(self, replica: str, element: str) -> "TombstoneSet":
        """Add an entry with a new dot, even if the element is already present."""
        counter = sum(entry.replica == replica for entry in self.added) + 1
        entry = Entry(element, replica, counter)
        return TombstoneSet(self.added | {entry}, self.removed)

    def remove(self, element: str) -> "TombstoneSet":
        """Remove the additions of ``element`` that this replica has observed."""
        observed = {entry for entry in self.added if entry.element == element}
        return TombstoneSet(self.added, self.removed | observed)

    def merge(self, other: "TombstoneSet") -> "TombstoneSet":
        """Take the union of the additions, and the union of the tombstones."""
        return TombstoneSet(self.added | other.added, self.removed | other.removed)


@message
class ORSet:
    """An observed-remove set without tombstones (Bieniusa et al. 2012)."""

    entries: frozenset[Entry] = frozenset()
    context: Vector = field(default_factory=dict)

    @property
    def value(self) -> set[str]:
        """The elements that have an entry."""
        return {entry.element for entry in self.entries}

    def has_seen(self, entry: Entry) -> bool:
        """Return whether the context covers the dot of ``entry``."""
        return entry.counter <= self.context.get(entry.replica, 0)

    def add(self, replica: str, element: str) -> "ORSet":
        """Add an entry with a new dot, and record that dot in the context."""
        counter = self.context.get(replica, 0) + 1
        entry = Entry(element, replica, counter)
        return ORSet(self.entries | {entry}, {**self.context, replica: counter})

    def remove(self, element: str) -> "ORSet":
        """Drop the entries of ``element``. The context still covers their dots."""
        kept = frozenset(entry for entry in self.entries if entry.element != element)
        return ORSet(kept, self.context)

    def merge(self, other: "ORSet") -> "ORSet":
        """Keep every entry that neither side has removed."""
        # A side that has seen an entry, but does not have it, knows of its removal.
        shared = self.entries & other.entries
        only_mine = {entry for entry in self.entries if not other.has_seen(entry)}
        only_theirs = {entry for entry in other.entries if not self.has_seen(entry)}
        context = pointwise_max(self.context, other.context)
        return ORSet(shared | only_mine | only_theirs, context)


@message
class Gossip:
    """The sender's whole state, which may be any type with a ``merge`` method."""

    state: Any


class Replica(Node):
    """Holds one CRDT, and sends it to a random peer every ``period`` seconds."""

    def __init__(self, initial: Any, period: float = 0.1) -> None:
        self.initial = initial
        self.period = period

    def start(self) -> None:
        """Recover the state from disk, and start gossiping."""
        self.state = self.disk.get("state", self.initial)
        if self.peers:
            self.every(self.period, self.gossip)

    def save(self, state: Any) -> None:
        """Make a state durable before the user or any peer can see it."""
        self.disk.put("state", state)
        self.disk.sync()
        self.state = state

    def update(self, change: Callable[[Any], Any]) -> None:
        """Apply the local user's update, without waiting for the network."""
        self.save(change(self.state))

    def gossip(self) -> None:
        """Send the state. If the message is lost, a later one makes up for it."""
        self.send(self.rng.choice(self.peers), Gossip(self.state))

    def on_gossip(self, sender: str, gossip: Gossip) -> None:
        """Merge a peer's state, however old or repeated it may be."""
        merged = self.state.merge(gossip.state)
        if merged != self.state:
            self.save(merged)
