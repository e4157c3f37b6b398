"""Five ways to sell a fixed number of tickets from three regions."""

from contextlib import suppress

from lessons.minimal import crdts, quorums, raft
from lessons.minimal import replicated_kv as kv
from lessons.node import Client, Node, TimedOut, message

STOCK = 30
TIMEOUT = 0.6  # Seconds. This allows for two of the longest round trips.


@message
class Buy:
    """Ask for one ticket."""


@message
class Answer:
    """The buyer has a ticket, or this server has none left."""

    sold: bool


class BoxOffice(Node):
    """Sells its own stock, and consults no other server."""

    def __init__(self, stock: int = STOCK) -> None:
        self.stock = stock

    def on_buy(self, buyer: str, request: Buy) -> None:
        """Check and update in one step. A retry does not take a second ticket."""
        holders = self.disk.get("holders", ())
        if buyer not in holders and len(holders) < self.stock:
            holders = (*holders, buyer)
            self.disk.put("holders", holders)
            self.disk.sync()
        self.reply(Answer(buyer in holders))


class Buyer(Client):
    """Accepts the answer of the first server that responds."""

    def __init__(self, servers: tuple[str, ...]) -> None:
        self.servers = servers  # The nearest comes first.

    async def ask(self, server: str) -> bool | None:
        """Return whether the server sold us a ticket, or None if it is silent."""
        with suppress(TimedOut):
            answer: Answer = await self.call(server, Buy(), TIMEOUT)
            return answer.sold
        return None

    async def buy(self) -> bool | None:
        """Make one attempt to buy a ticket. After None, the workload tries again."""
        for server in self.servers:
            if (sold := await self.ask(server)) is not None:
                return sold
        return None


class RegisterBuyer(quorums.RegisterClient):
    """Keeps the number of tickets sold in a linearizable register."""

    def __init__(self, servers: tuple[str, ...]) -> None:
        super().__init__(servers, r=2, w=2, timeout=TIMEOUT)

    async def buy(self) -> bool | None:
        with suppress(TimedOut):
            sold = int(await self.read() or 0)
            if sold < STOCK:
                await self.write(str(sold + 1))
            return sold < STOCK
        return None


class TicketStore(kv.Store):
    """A state machine whose only command sells a ticket, if any is left."""

    def execute(self, command: kv.Command) -> kv.Result:
        if len(self.data) >= STOCK:
            return False
        self.data[command.session] = "ticket"
        return True


class TicketServer(kv.KVServer):
    """A Raft server, with timeouts that suit links between continents."""

    heartbeat_interval = 0.4
    election_timeout = (1.0, 2.0)

    def start(self) -> None:
        super().start()
        self.store = TicketStore()
        if self.name == "Virginia" and self.term == 0:
            self.start_election()  # Put the first leader near most of the buyers.

    def replicate(self, follower: str) -> None:
        """Send all the entries that the follower lacks, instead of only one."""
        previous = self.next_index[follower] - 1
        entries = tuple(self.log[previous + 1 :])
        request = raft.AppendEntries(
            self.term, previous, self.log[previous].term, entries, self.commit_index
        )
        self.send(follower, request)


class RaftBuyer(kv.KVClient):
    """Sends its command to the leader. Its session makes the retries safe."""

    timeout = TIMEOUT
    max_attempts = 1000  # The buyer's patience runs out first.

    async def buy(self) -> bool | None:
        return bool(await self.execute("buy"))


class CounterServer(crdts.Replica):
    """Sells while its own copy of the counter is below the stock."""

    def __init__(self) -> None:
        super().__init__(crdts.GCounter(), period=0.25)

    def on_buy(self, buyer: str, request: Buy) -> None:
        is_available = self.state.value < STOCK
        if is_available:
            self.update(lambda sold: sold.increment(self.name))
        self.reply(Answer(is_available))


class EscrowOffice(BoxOffice):
    """Owns its region's share of the tickets."""

    def start(self) -> None:
        shares = {"Virginia": STOCK // 3}
        shares["Sydney"] = (STOCK - shares["Virginia"]) // 2
        shares["Dublin"] = STOCK - sum(shares.values())
        self.stock = shares[self.name]


class EscrowBuyer(Buyer):
    """Tries the other regions if the nearest cannot sell a ticket."""

    async def buy(self) -> bool | None:
        for server in self.servers:
            if await self.ask(server):
                return True
        return False  # A server that was silent may still have tickets.
