"""SWIM group membership for a fixed list of members.

The protocol is that of Das, Gupta and Motivala (2002), except that a member that was
declared dead may return. ``lessons.foundations.failure_detection`` adds joining,
leaving, anti-entropy, Lifeguard and a limit on the size of messages.
"""

from math import ceil, log

from lessons.node import Node, TimedOut, message

STATES = ("alive", "suspect", "dead")


@message
class Update:
    """A report about one member. The membership table holds one for each member."""

    name: str
    state: str
    incarnation: int

    @property
    def precedence(self) -> tuple[int, int]:
        return (self.incarnation, STATES.index(self.state))


def merge(table: dict[str, Update], update: Update) -> bool:
    """Store ``update`` if it overrides the table's entry; return whether it did."""
    if update.precedence <= table[update.name].precedence:
        return False
    table[update.name] = update
    return True


@message
class Ping:
    """Ask a member to show that it is alive."""

    updates: tuple[Update, ...]


@message
class PingReq:
    """Ask an intermediary to ping ``target`` on the sender's behalf."""

    target: str
    updates: tuple[Update, ...]


@message
class Ack:
    """The target of the probe has replied."""

    updates: tuple[Update, ...]


class SwimNode(Node):
    """One member of the group. It keeps nothing on disk.

    Args:
        indirect_probes: How many intermediaries to ask when a ping times out.
        suspicion_timeout: Seconds that a suspected member has to refute.
    """

    period = 1.0  # Seconds between probes.
    timeout = 0.3  # Seconds to wait for one round trip.

    def __init__(
        self, indirect_probes: int = 3, suspicion_timeout: float = 5.0
    ) -> None:
        self.indirect_probes = indirect_probes
        self.suspicion_timeout = suspicion_timeout

    def start(self) -> None:
        names = sorted([self.name, *self.peers])
        self.table = {name: Update(name, "alive", 1) for name in names}
        self.gossip_queue: dict[str, int] = {}  # Member -> transmissions left.
        self.spawn(self.probe_loop())

    def shuffled_peers(self) -> list[str]:
        """Return the other members that we do not consider dead, in random order."""
        names = [name for name in self.peers if self.table[name].state != "dead"]
        self.rng.shuffle(names)
        return names

    async def probe_loop(self) -> None:
        """Probe one member per period, in shuffled round-robin order (section 4.3)."""
        targets: list[str] = []
        while True:
            await self.sleep(self.period)
            if not targets:
                targets = self.shuffled_peers()
            if targets:
                self.spawn(self.probe(targets.pop()))

    async def request(self, to: str, request: Ping | PingReq, timeout: float) -> bool:
        """Send a request, and return whether an ack arrives in time."""
        try:
            ack: Ack = await self.call(to, request, timeout=timeout)
        except TimedOut:
            return False
        self.receive(ack.updates)
        return True

    async def ping(self, target: str) -> bool:
        return await self.request(target, Ping(self.piggyback(target)), self.timeout)

    def on_ping(self, sender: str, ping: Ping) -> None:
        self.receive(ping.updates)
        self.reply(Ack(self.piggyback(sender)))

    async def probe(self, target: str) -> None:
        """Ping a member directly and, if that fails, through intermediaries."""
        # A failed probe says nothing about an incarnation that began during it.
        incarnation = self.table[target].incarnation
        if await self.ping(target):
            return
        others = [name for name in self.shuffled_peers() if name != target]
        tasks = []
        for intermediary in others[: self.indirect_probes]:
            request = PingReq(target, self.piggyback(intermediary))
            # An indirect probe takes two round trips.
            attempt = self.request(intermediary, request, 2 * self.timeout)
            tasks.append(self.spawn(attempt))
        acks = [await task for task in tasks]
        if not any(acks):
            self.probe_failed(target, incarnation)

    async def on_ping_req(self, sender: str, request: PingReq) -> None:
        """Ping the target for another member, and pass on its ack."""
        self.receive(request.updates)
        if await self.ping(request.target):
            self.reply(Ack(self.piggyback(sender)))

    def probe_failed(self, target: str, incarnation: int) -> None:
        self.apply(Update(target, "suspect", incarnation))

    def apply(self, update: Update) -> None:
        """Merge an update and, if it is new, act on it (section 4.2)."""
        if not merge(self.table, update):
            return
        if update.name == self.name:
            # We are evidently running, so refute the report with a new incarnation.
            self.table[self.name] = Update(self.name, "alive", update.incarnation + 1)
        elif update.state == "suspect":
            # The timer is never cancelled: after a refutation, merge rejects this.
            dead = Update(update.name, "dead", update.incarnation)
            self.after(self.suspicion_timeout, self.apply, dead)
        self.spread(update.name)

    def spread(self, name: str) -> None:
        """Queue a member's entry for a limited number of messages (section 4.1)."""
        self.gossip_queue[name] = ceil(3 * log(len(self.table)))

    def piggyback(self, recipient: str) -> tuple[Update, ...]:
        """Return the updates to attach to a message for ``recipient``."""
        names = list(self.gossip_queue)
        for name in names:
            self.gossip_queue[name] -= 1
            if self.gossip_queue[name] == 0:
                del self.gossip_queue[name]
        # Always include the recipient's entry, which it may need to refute, and our
        # own, in case it has missed our refutation.
        names = sorted({*names, recipient, self.name})
        return tuple(self.table[name] for name in names)

    def receive(self, updates: tuple[Update, ...]) -> None:
        for update in updates:
            self.apply(update)
