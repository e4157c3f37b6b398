"""Applications of clocks: a chat, gossip, a bank, and a client of time servers."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, ClassVar

from lessons.foundations.clocks import (
    HybridClock,
    LamportClock,
    LamportTimestamp,
    NotSynchronised,
    SlewedClock,
    SnapshotNode,
    TimeClient,
    TooManySnapshots,
    VectorClock,
    VectorTimestamp,
    first_timestamp,
    physical_time,
)
from lessons.minimal import clocks as minimal
from lessons.node import Node, TimedOut, message
from lessons.sim import observer

# A chat

#: Creates a node's clock, an object with the methods ``tick`` and ``receive``.
ClockFactory = Callable[["WatchedChat"], Any]


@observer
class WatchedChat(minimal.ChatNode):
    """The minimal chat with a choice of clock, and its state exposed for pictures."""

    watched: ClassVar[tuple[str, ...]] = ("posts", "window", "skew")

    def __init__(
        self, members: Sequence[str], clock: ClockFactory | None = None
    ) -> None:
        super().__init__(members)
        self.make_clock = clock

    def start(self) -> None:
        super().start()
        if self.make_clock:
            self.clock = self.make_clock(self)

    @property
    def skew(self) -> float:
        """Seconds by which the node's time of day is ahead of its monotonic clock."""
        time: float = getattr(self.clock, "time", self.now)
        return round(time - self.monotonic, 3)

    def milliseconds(self) -> int:
        """Read the wall clock."""
        return max(0, round(1000 * self.now))


def lamport_clock(node: WatchedChat) -> Any:
    """Keep the clock that the minimal chat has created for itself."""
    return node.clock


def vector_clock(node: WatchedChat) -> minimal.VectorClock:
    """Return the minimal vector clock. Sorting its tuples respects causality."""
    return minimal.VectorClock(node.name, node.members)


def hybrid_clock(node: WatchedChat) -> minimal.HybridClock:
    """Return the minimal hybrid logical clock."""
    return minimal.HybridClock(node.milliseconds)


class LamportOrder:
    """Adapts the full package's Lamport clock to the chat."""

    def __init__(self, node: WatchedChat) -> None:
        self.clock = LamportClock(node.name)

    def tick(self) -> int:
        return self.clock.tick().number

    def receive(self, timestamp: int) -> None:
        self.clock.receive(LamportTimestamp(timestamp, ""))


class HybridOrder:
    """Adapts the full package's hybrid clock, by unpacking its timestamps."""

    def __init__(self, node: WatchedChat) -> None:
        self.node = node
        self.clock = HybridClock(max_offset_ms=10_000)

    def tick(self) -> minimal.Hybrid:
        packed = self.clock.tick(self.node.milliseconds())
        time = physical_time(packed)
        return time, packed - first_timestamp(time)

    def receive(self, timestamp: minimal.Hybrid) -> None:
        time, counter = timestamp
        self.clock.receive(first_timestamp(time) + counter, self.node.milliseconds())


# Gossip


@message
class Rumour:
    """A message that carries the timestamp of its send event."""

    timestamp: VectorTimestamp


class GossipNode(Node):
    """Logs a vector timestamp for each event, and sends about every ``rest`` s."""

    watched: ClassVar[tuple[str, ...]] = ("vector",)

    def __init__(
        self, clock: type[VectorClock] = VectorClock, rest: float = 0.0
    ) -> None:
        self.clock_class = clock
        self.rest = rest

    def start(self) -> None:
        self.clock = self.clock_class(self.name)
        if self.rest:
            self.spawn(self.send_randomly())

    @property
    def vector(self) -> str:
        """The current timestamp."""
        return str(self.clock.timestamp)

    async def send_randomly(self) -> None:
        """Send messages to random peers for ever."""
        while True:
            await self.sleep(self.rest * (0.5 + self.rng.random()))
            self.ask_tell(self.rng.choice(self.peers))

    def ask_tell(self, to: str) -> None:
        """Send a message to another node."""
        timestamp = self.clock.tick()
        self.note("tells", timestamp=timestamp)
        self.send(to, Rumour(timestamp))

    def on_rumour(self, sender: str, rumour: Rumour) -> None:
        """Log the receive event."""
        self.note("hears", timestamp=self.clock.receive(rumour.timestamp))


# A bank

INITIAL_BALANCE = 100


@message
class Coins:
    """A transfer of money."""

    amount: int


class Branch(SnapshotNode):
    """A bank branch that transfers coins, and audits the total with snapshots."""

    watched: ClassVar[tuple[str, ...]] = ("coins", "counted")

    def __init__(self, rest: float = 0.0) -> None:
        self.rest = rest

    def start(self) -> None:
        self.coins = INITIAL_BALANCE
        self.counted: tuple[int, ...] = ()
        super().start()
        if self.rest:
            self.spawn(self.trade())

    async def trade(self) -> None:
        """Transfer random amounts to random branches for ever."""
        while True:
            await self.sleep(self.rest * (0.5 + self.rng.random()))
            self.ask_pay(self.rng.choice(self.participants), self.rng.randint(1, 20))

    def state(self) -> int:
        """Return the balance."""
        return self.coins

    def ask_pay(self, to: str, amount: int) -> None:
        """Transfer coins to another branch, up to the current balance."""
        paid = max(0, min(amount, self.coins))
        if paid and to in self.participants:
            self.coins -= paid
            self.send(to, Coins(paid))

    def on_coins(self, sender: str, coins: Coins) -> None:
        """Credit a transfer."""
        self.record_message(sender, coins)
        self.coins += coins.amount

    async def ask_count(self) -> None:
        """Take a snapshot, and add up the balances and the coins in flight."""
        try:
            cut = await self.take_snapshot()
        except (TimedOut, TooManySnapshots) as error:
            self.note("gives up counting", reason=str(error))
        else:
            in_flight = sum(
                coins.amount for sent in cut.in_flight.values() for coins in sent
            )
            self.counted += (sum(cut.states.values()) + in_flight,)


@observer
class MinimalBranch(minimal.Branch):
    """The minimal branch, with its state exposed for pictures and invariants."""

    watched = (
        "balance",
        "recorded_balance",
        "recorded_in_flight",
        "awaiting",
        "initial",
    )

    def start(self) -> None:
        super().start()
        self.initial = self.balance


@message
class NumberedMarker:
    """A marker that names its snapshot, for the exercise on concurrent snapshots."""

    number: int


# A client of time servers


class ClockReader(Node):
    """Polls time servers, and reads the time periodically or on request.

    ``shows`` is the last reading of the slewed clock. ``earliest`` and ``latest`` bound
    the true time, rounded outwards to microseconds, and are None while the client is
    not synchronised.
    """

    watched: ClassVar[tuple[str, ...]] = ("shows", "earliest", "latest")

    def __init__(
        self,
        servers: tuple[str, ...],
        poll: float = 1.0,
        read_interval: float = 0.5,
        clock_class: type[SlewedClock] = SlewedClock,
    ) -> None:
        self.servers = servers
        self.poll = poll
        self.read_interval = read_interval
        self.clock_class = clock_class

    def start(self) -> None:
        self.shows: float | None = None
        self.earliest: float | None = None
        self.latest: float | None = None
        self.time = TimeClient(
            self, self.servers, poll=self.poll, timeout=self.poll / 2
        )
        self.time.clock = self.clock_class()
        if self.read_interval:
            self.every(self.read_interval, self.ask_look)
        super().start()

    def ask_look(self) -> None:
        """Read the clock and the interval."""
        try:
            known = self.time.interval()
            self.shows = round(self.time.read(), 6)
        except NotSynchronised:
            self.earliest = self.latest = None
        else:
            self.earliest = round(known.earliest - 5e-7, 6)
            self.latest = round(known.latest + 5e-7, 6)
