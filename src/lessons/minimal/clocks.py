"""Clock offsets, three logical clocks and the Chandy-Lamport snapshot.

All state is in memory, so a node must not restart. ``lessons.foundations.clocks`` adds
an NTP client and server, checks on received timestamps, and concurrent snapshots.
"""

from collections.abc import Callable, Sequence
from typing import Any

from lessons.node import Node, message


def estimate_offset(t1: float, t2: float, t3: float, t4: float) -> tuple[float, float]:
    """Return how far the server's clock is ahead, and the largest possible error.

    Args:
        t1: When the request left, by the client's clock.
        t2: When the request arrived, by the server's clock.
        t3: When the response left, by the server's clock.
        t4: When the response arrived, by the client's clock.
    """
    at_most = t2 - t1  # The offset plus the request's travel time.
    at_least = t3 - t4  # The offset minus the response's travel time.
    return (at_most + at_least) / 2, (at_most - at_least) / 2


class LamportClock:
    """A counter that increases from every cause to its effects (Lamport 1978)."""

    def __init__(self) -> None:
        self.counter = 0

    def tick(self) -> int:
        """Return the timestamp of a local event, such as sending a message."""
        self.counter += 1
        return self.counter

    def receive(self, timestamp: int) -> int:
        """Return the timestamp of receiving a message that carries ``timestamp``."""
        self.counter = max(self.counter, timestamp)
        return self.tick()


@message
class Post:
    """A chat message, with the timestamp that its author's clock gave it."""

    timestamp: Any
    author: str
    text: str


class ChatNode(Node):
    """One user's chat window. ``members`` names all users, including this one."""

    def __init__(self, members: Sequence[str]) -> None:
        self.members = members

    def start(self) -> None:
        self.clock: Any = LamportClock()
        self.posts: tuple[Post, ...] = ()  # In order of arrival.

    def ask_write(self, text: str) -> None:
        """Post a message to all members."""
        post = Post(self.clock.tick(), self.name, text)
        self.posts += (post,)
        self.broadcast(post, to=[name for name in self.members if name != self.name])

    def on_post(self, sender: str, post: Post) -> None:
        """Advance our clock past the post's timestamp, and keep the post."""
        self.clock.receive(post.timestamp)
        self.posts += (post,)

    @property
    def window(self) -> tuple[Post, ...]:
        """The posts in display order. The author's name breaks ties."""
        return tuple(sorted(self.posts, key=lambda post: (post.timestamp, post.author)))


Vector = tuple[int, ...]


class VectorClock:
    """Counts the known events of each node (Fidge 1988, Mattern 1989)."""

    def __init__(self, name: str, members: Sequence[str]) -> None:
        self.index = members.index(name)
        self.counters = [0] * len(members)

    def tick(self) -> Vector:
        """Return the timestamp of a local event."""
        self.counters[self.index] += 1
        return tuple(self.counters)

    def receive(self, timestamp: Vector) -> Vector:
        """Merge a message's timestamp into ours, and count the receive event."""
        pairs = zip(self.counters, timestamp, strict=True)
        self.counters = [max(ours, theirs) for ours, theirs in pairs]
        return self.tick()


def happens_before(first: Vector, second: Vector) -> bool:
    """Return whether the event with timestamp ``first`` precedes ``second``."""
    # Python's own < would look only at the first entry in which the tuples differ.
    return first != second and all(x <= y for x, y in zip(first, second, strict=True))


Hybrid = tuple[int, int]  # (time, counter), compared by time first.


class HybridClock:
    """A Lamport clock that follows physical time (Kulkarni et al. 2014).

    Args:
        wall_clock: Returns the node's wall-clock time in milliseconds.
    """

    def __init__(self, wall_clock: Callable[[], int]) -> None:
        self.wall_clock = wall_clock
        self.latest: Hybrid = (0, 0)

    def tick(self) -> Hybrid:
        """Return the timestamp of a local event."""
        time, counter = self.latest
        # Use the wall clock if it has overtaken the latest timestamp; otherwise count.
        self.latest = max((self.wall_clock(), 0), (time, counter + 1))
        return self.latest

    def receive(self, timestamp: Hybrid) -> Hybrid:
        """Return the timestamp of receiving a message that carries ``timestamp``."""
        self.latest = max(self.latest, timestamp)
        return self.tick()


@message
class Transfer:
    """Coins on their way from one branch to another."""

    amount: int


@message
class Marker:
    """Everything that follows on this channel was sent after the sender recorded."""


class Branch(Node):
    """A bank branch that takes part in one snapshot (Chandy and Lamport 1985)."""

    def start(self) -> None:
        self.balance = 100
        self.recorded_balance: int | None = None
        self.recorded_in_flight = 0  # Coins found on our incoming channels.
        self.awaiting: frozenset[str] = frozenset()  # Peers whose marker is due.

    def ask_pay(self, to: str, amount: int) -> None:
        """Transfer coins to another branch. The balance may become negative."""
        self.balance -= amount
        self.send(to, Transfer(amount))

    def on_transfer(self, sender: str, transfer: Transfer) -> None:
        """Credit the coins, and record them if they crossed the cut."""
        self.balance += transfer.amount
        # Sent before the sender recorded its balance, but received after we did.
        if sender in self.awaiting:
            self.recorded_in_flight += transfer.amount

    def ask_snapshot(self) -> None:
        """Record our balance and send the markers, unless we have already done so."""
        if self.recorded_balance is None:
            self.recorded_balance = self.balance
            self.awaiting = frozenset(self.peers)
            self.broadcast(Marker())

    def on_marker(self, sender: str, marker: Marker) -> None:
        """Join the snapshot, and stop recording the marker's channel."""
        self.ask_snapshot()
        self.awaiting -= {sender}
