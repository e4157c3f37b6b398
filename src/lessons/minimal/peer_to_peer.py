"""Kademlia among honest peers (Maymounkov and Mazières 2002).

Values are kept in memory, never expire, and should be written only once.
``lessons.partitioning.peer_to_peer`` adds versions, expiry, caching, storage limits and
address verification.
"""

from collections import defaultdict
from collections.abc import Iterable
from hashlib import sha1

from lessons.node import Node, TimedOut, message

BITS = 160


def id_of(text: str) -> int:
    """Return the 160-bit identifier of a peer's address or of a key."""
    return int.from_bytes(sha1(text.encode()).digest())


def closest(addresses: Iterable[str], target: int, count: int) -> list[str]:
    """Return the ``count`` peers closest to ``target`` by XOR, the closest first."""
    return sorted(addresses, key=lambda address: id_of(address) ^ target)[:count]


class RoutingTable:
    """A peer's contacts, in buckets of at most k, the least recently seen first."""

    def __init__(self, own_id: int, k: int) -> None:
        self.own_id = own_id
        self.k = k
        self.buckets: defaultdict[int, list[str]] = defaultdict(list)

    def index(self, address: str) -> int:
        """Return the highest bit in which the peer's identifier differs from ours."""
        return (id_of(address) ^ self.own_id).bit_length() - 1

    def contacts(self) -> list[str]:
        """Return the addresses in all buckets."""
        return [address for bucket in self.buckets.values() for address in bucket]

    def add(self, address: str) -> str | None:
        """Add or renew a contact. If there is no room, return the bucket's oldest."""
        self.remove(address)
        bucket = self.buckets[self.index(address)]
        if len(bucket) == self.k:
            return bucket[0]
        bucket.append(address)
        return None

    def remove(self, address: str) -> None:
        """Remove a contact, if it is present."""
        bucket = self.buckets[self.index(address)]
        if address in bucket:
            bucket.remove(address)


@message
class Ping:
    """Ask whether a peer is alive."""


@message
class FindNode:
    """Ask a peer for its k contacts closest to ``target``."""

    target: int


@message
class FindValue:
    """Like ``FindNode``, but a peer that has the value returns that instead."""

    target: int


@message
class Store:
    """Ask a peer to keep a replica of ``value``."""

    target: int
    value: str


@message
class Reply:
    """The reply to any request. An empty reply is an acknowledgement."""

    contacts: tuple[str, ...] = ()
    value: str | None = None


class Peer(Node):
    """A member of the distributed hash table.

    Args:
        k: The bucket size, and the number of replicas of each value.
        alpha: The number of requests in each round of a lookup.
        timeout: Seconds to wait for a reply.
        interval: Seconds between rounds of maintenance.
    """

    def __init__(
        self, k: int = 20, alpha: int = 3, timeout: float = 1, interval: float = 3600
    ) -> None:
        self.k = k
        self.alpha = alpha
        self.timeout = timeout
        self.interval = interval

    def start(self) -> None:
        """Start with no contacts and no values."""
        self.table = RoutingTable(id_of(self.name), self.k)
        self.values: dict[int, str] = {}
        self.every(self.interval, self.maintain)

    async def request(self, address: str, request: object) -> Reply | None:
        """Return a peer's reply. If it times out, forget the peer and return None."""
        try:
            reply: Reply = await self.call(address, request, self.timeout)
        except TimedOut:
            # If nobody answers, we may be offline, and will need a way back in.
            if len(self.table.contacts()) > 1:
                self.table.remove(address)
            return None
        self.observe(address)
        return reply

    def observe(self, address: str) -> None:
        """Update the routing table, because a message has arrived from a peer."""
        oldest = self.table.add(address)
        if oldest is not None:
            self.spawn(self.replace_if_dead(oldest, address))

    async def replace_if_dead(self, oldest: str, candidate: str) -> None:
        """Give a contact's place to ``candidate`` only if it fails to answer a ping."""
        if await self.request(oldest, Ping()) is None:
            self.table.add(candidate)

    def on_ping(self, sender: str, request: Ping) -> None:
        """Acknowledge. Calling ``observe`` here could start an endless ping chain."""
        self.reply(Reply())

    def on_find_node(self, sender: str, request: FindNode) -> None:
        """Reply with the k contacts closest to the target, other than the sender."""
        self.observe(sender)
        others = [address for address in self.table.contacts() if address != sender]
        self.reply(Reply(contacts=tuple(closest(others, request.target, self.k))))

    async def lookup(self, query: FindNode | FindValue) -> Reply:
        """Return the k closest other peers that reply, or the value if one has it."""
        shortlist = set(self.table.contacts())
        queried: set[str] = set()
        failed: set[str] = set()
        while True:
            best = closest(shortlist - failed, query.target, self.k)
            batch = [address for address in best if address not in queried]
            batch = batch[: self.alpha]
            if not batch:  # The k closest candidates have all replied.
                return Reply(contacts=tuple(best))
            queried.update(batch)
            tasks = [self.spawn(self.request(address, query)) for address in batch]
            for address, task in zip(batch, tasks, strict=True):
                reply: Reply | None = await task
                if reply is None:
                    failed.add(address)
                elif reply.value is not None:
                    return reply
                else:
                    shortlist.update(reply.contacts)

    async def find_node(self, target: int) -> list[str]:
        """Return the k other peers closest to ``target``, the closest first."""
        result = await self.lookup(FindNode(target))
        return list(result.contacts)

    async def join(self, bootstrap: str) -> None:
        """Join the network, given the address of another peer that is a member."""
        self.observe(bootstrap)
        await self.refresh()

    async def refresh(self) -> None:
        """Look up our own identifier, and then a random one in each bucket."""
        neighbours = await self.find_node(self.table.own_id)
        if not neighbours:
            return
        # The buckets below that of our closest neighbour have no peers to find.
        for index in range(self.table.index(neighbours[0]), BITS):
            distance = self.rng.randrange(2**index, 2 ** (index + 1))
            await self.find_node(self.table.own_id ^ distance)

    def on_store(self, sender: str, request: Store) -> None:
        """Keep a replica, and acknowledge."""
        self.observe(sender)
        self.values[request.target] = request.value
        self.reply(Reply())

    def on_find_value(self, sender: str, request: FindValue) -> None:
        """Reply with the value if we have it, and otherwise with closer contacts."""
        if request.target in self.values:
            self.observe(sender)
            self.reply(Reply(value=self.values[request.target]))
        else:
            self.on_find_node(sender, FindNode(request.target))

    async def publish(self, target: int, value: str) -> list[str]:
        """Store a value at the k closest peers, and return those that confirmed."""
        candidates = [self.name, *await self.find_node(target)]
        replicas = []
        for address in closest(candidates, target, self.k):
            if address == self.name:
                self.values[target] = value
            elif await self.request(address, Store(target, value)) is None:
                continue
            replicas.append(address)
        return replicas

    async def put(self, key: str, value: str) -> list[str]:
        """Store a value under a key, and return the addresses of its replicas."""
        return await self.publish(id_of(key), value)

    async def get(self, key: str) -> str | None:
        """Return the value of a key, or None if the lookup finds no replica."""
        target = id_of(key)
        if target in self.values:
            return self.values[target]
        result = await self.lookup(FindValue(target))
        return result.value

    async def maintain(self) -> None:
        """Refresh the routing table, and republish every value that we hold."""
        await self.refresh()
        for target, value in list(self.values.items()):
            await self.publish(target, value)
