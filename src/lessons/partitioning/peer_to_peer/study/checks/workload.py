"""Instrumented peers that perform scripted operations, and malicious peers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import Any, ClassVar

from lessons.node import Future, LessonsError, Node
from lessons.partitioning.peer_to_peer import Peer, PeerOptions, id_of
from lessons.partitioning.peer_to_peer.messages import FindNode, PeerReply, Ping
from lessons.partitioning.peer_to_peer.node_lookup import NoPeers
from lessons.partitioning.peer_to_peer.options import DAY
from lessons.partitioning.peer_to_peer.routing_table import STALE_AFTER
from lessons.sim import observer


@observer
class WatchedPeer(Peer):
    """A peer that performs scripted operations and records data for the invariants.

    ``met`` lists the peers that it had verified before the run began.
    """

    watched: ClassVar[tuple[str, ...]] = ("contacts", "news", "outcome")
    stale_after = STALE_AFTER

    def __init__(
        self,
        bootstrap: Sequence[str] = (),
        options: PeerOptions | None = None,
        met: Sequence[str] = (),
    ) -> None:
        super().__init__(bootstrap, options)
        self.met = met
        self.answered = set(met)
        self.unanswered: Counter[str] = Counter()
        self.news: tuple[str, ...] = ()
        self.outcome = ""

    def start(self) -> None:
        super().start()
        self.register("news", self._read)
        for address in self.met:
            if address != self.name:
                self.table.seen(address, self.monotonic)

    def _read(self, text: str) -> None:
        self.news += (text,)

    @property
    def contacts(self) -> str:
        """The addresses in the routing table."""
        return " ".join([contact.address for contact in self.table])

    def send_request(
        self,
        address: str,
        request_class: Callable[..., Ping],
        *fields: object,
        anonymous: bool = False,
        timeouts: int = 1,
    ) -> Future[PeerReply | None]:
        self.unanswered[address] += 1
        return super().send_request(
            address, request_class, *fields, anonymous=anonymous, timeouts=timeouts
        )

    def on_peer_reply(self, sender: str, reply: PeerReply) -> None:
        if reply.nonce in self.pending:
            self.answered.add(sender)
            self.unanswered[sender] = (
                sum(each.address == sender for each in self.pending.values()) - 1
            )
        super().on_peer_reply(sender, reply)

    async def _report(self, template: str, operation: Awaitable[Any]) -> None:
        try:
            result = await operation
        except (LessonsError, ValueError) as error:
            self.outcome = str(error)
        else:
            shown = " ".join(result) if isinstance(result, list) else result
            self.outcome = template.format("nothing" if shown is None else shown)

    async def ask_store(self, key: str = "song", value: str = "la") -> None:
        """Store a value at the k peers nearest to its key."""
        await self._report("stored at {}", self.put(key, value))

    async def ask_find(self, key: str = "song") -> None:
        """Find the value of a key."""
        await self._report("found {}", self.get(key))

    async def ask_nearest(self, key: str = "song") -> None:
        """Find the k peers nearest to a key."""
        await self._report("nearest: {}", self.find_node(id_of(key)))

    async def ask_join(self, peer: str = "ann") -> None:
        """Join the network through a peer."""
        await self._report("joined", self.join([peer]))

    async def ask_leave(self) -> None:
        """Hand over all values and leave."""
        await self._report("left", self.leave())

    async def ask_flood(self, limit: int = 3) -> None:
        """Flood a new message for ``limit`` hops."""
        await self._report(
            "reached {}", self.flood("news", f"{self.name}-{self.nonce()[:6]}", limit)
        )

    async def ask_write(self, to: str = "bob") -> None:
        """Send a new direct message to a peer."""
        await self._report(
            "delivered",
            self.deliver(id_of(to), "news", f"{self.name}-{self.nonce()[:6]}"),
        )


class Publisher(WatchedPeer):
    """A peer that repeats a store until another peer has acknowledged it."""

    def start(self) -> None:
        super().start()
        if ttl := self.disk.get("song ttl", None):
            self.spawn(self.ask_keep_stored(ttl))

    async def put(self, key: str, value: str, ttl: float = DAY) -> list[str]:
        while True:
            with suppress(NoPeers):
                return await super().put(key, value, ttl)
            await self.sleep(self.options.heartbeat)

    async def ask_keep_stored(self, ttl: float) -> None:
        """Store the song for ``ttl`` seconds at a time, even after a restart."""
        self.disk.put("song ttl", ttl)
        self.disk.sync()
        while True:
            await self.put("song", "la", ttl)
            await self.sleep(0.9 * ttl)

    async def ask_store_briefly(self, ttl: float) -> None:
        """Store a value under the key "news" that expires after ``ttl`` seconds."""
        await self.put("news", "old", ttl)


class EphemeralPort(Node):
    """The source port of an outgoing connection, which serves no requests."""

    def ask_claim(self, to: str, origin: str) -> None:
        """Ping a peer, and claim to listen at ``origin``."""
        self.send(to, Ping("1", origin))

    def on_peer_reply(self, sender: str, reply: PeerReply) -> None:
        """Ignore the reply."""


class FakeContactsPeer(Peer):
    """A malicious peer that answers every lookup with made-up addresses."""

    def referral(self, request: FindNode) -> PeerReply:
        return PeerReply(
            request.nonce,
            tuple(f"ghost-{self.nonce()[:4]}" for _ in range(self.options.k)),
        )
