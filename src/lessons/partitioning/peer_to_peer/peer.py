"""A Kademlia peer, which replicates values at the k closest (sections 2.3, 2.5)."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from lessons.node.validation import check_seconds, check_text, require
from lessons.partitioning.peer_to_peer.messages import (
    DhtRecord,
    FindValue,
    Leave,
    PeerReply,
    StoreValue,
)
from lessons.partitioning.peer_to_peer.messaging import MessagingNode
from lessons.partitioning.peer_to_peer.node_id import from_hex, id_of, nearest, to_hex
from lessons.partitioning.peer_to_peer.node_lookup import NoPeers, check_bootstrap
from lessons.partitioning.peer_to_peer.options import (
    DAY,
    MAX_CLOCK_SKEW,
    MAX_NAME_LENGTH,
    MAX_VALUE_LENGTH,
    PeerOptions,
)
from lessons.partitioning.peer_to_peer.rpc import rpc
from lessons.partitioning.peer_to_peer.storage import PeerStorage, StoredRecord


class Peer(MessagingNode):
    """A member of a distributed hash table.

    It keeps its replicas on disk, because other peers do not notice a quick restart and
    would not send them again. After a crash it rebuilds its routing table.

    An application uses ``put``, ``get``, ``find_node``, ``register``, ``deliver``,
    ``flood`` and ``leave``.

    Args:
        bootstrap: The addresses of peers through which to join.
        options: The settings, by default ``PeerOptions()``.

    Raises:
        ValueError: If an argument is invalid.
    """

    def __init__(
        self, bootstrap: Sequence[str] = (), options: PeerOptions | None = None
    ) -> None:
        check_bootstrap(bootstrap)
        require(
            isinstance(options, PeerOptions | None), "options", options, "PeerOptions"
        )
        self.bootstrap = bootstrap
        self.options = options or PeerOptions()

    def start(self) -> None:
        """Recover the replicas, join the network and schedule maintenance."""
        super().start()
        self.storage = PeerStorage(
            self.options.max_keys, self.options.max_bytes, self.disk
        )
        self.published = 0
        self.job(self._connect, tuple(self.bootstrap))
        self._schedule_upkeep()

    async def put(self, key: str, value: str, ttl: float = DAY) -> list[str]:
        """Store a value at the k peers closest to its key.

        Args:
            key: Up to 256 characters.
            value: Up to 8,192 characters.
            ttl: Seconds until the value expires, at most a day.

        Returns:
            The addresses of the peers that acknowledged it, possibly fewer than k.

        Raises:
            NoPeers: If no other peer acknowledged it. Some may still have stored it.
            ValueError: If an argument is invalid.
        """
        check_text("key", key, MAX_NAME_LENGTH, min_length=0)
        check_text("value", value, MAX_VALUE_LENGTH, min_length=0)
        check_seconds("ttl", ttl, 1, DAY)
        if self.published >= self.time + MAX_CLOCK_SKEW:
            self.published = 0  # Our clock was ahead and has been corrected.
        # Of two puts in the same millisecond, the second must win.
        self.published = max(self.time, self.published + 1)
        record = DhtRecord(value, self.published, self.published + int(1000 * ttl))
        replicas = await self.publish(id_of(key), record)
        if not replicas:
            raise NoPeers(
                f"no other peer has stored {key!r}: "
                "they are unreachable, are full, or have a later value"
            )
        return replicas

    async def get(self, key: str) -> str | None:
        """Return the first value found for ``key``, which may not be the latest.

        Returns:
            The value, or None if the closest responsive peers do not have one.

        Raises:
            NoPeers: If no peer answers.
            ValueError: If the key is invalid.
        """
        check_text("key", key, MAX_NAME_LENGTH, min_length=0)
        target = id_of(key)
        if record := self.storage.get(target, self.time):
            return record.value
        lookup, record = await self.search(target, FindValue)
        if record is None:
            if not lookup.result:
                raise NoPeers(f"no peer answered {self.name}'s lookup of {key!r}")
            return None
        if lookup.result:
            # Cache the value at the closest peer that did not have it.
            cached = True
            closest = lookup.result[0]
            self.send_request(closest, StoreValue, to_hex(target), record, cached)
        return record.value

    async def leave(self) -> int:
        """Stop serving, hand over our replicas and notify our contacts.

        Call ``join`` to come back.

        Returns:
            The number of values that no other peer accepted.
        """
        self.online = False
        self.storage.expire(self.time)
        acknowledgements = [
            await self.publish(target, stored.record)
            for target, stored in self.storage.replicas()
        ]
        for reply in [
            self.send_request(contact.address, Leave)
            for contact in self.table.known.values()
        ]:
            await reply
        return acknowledgements.count([])

    async def publish(self, target: int, record: DhtRecord) -> list[str]:
        """Store a record at the k peers closest to ``target``, which may include us.

        Returns:
            The peers that stored it, or an empty list if no other peer did.
        """
        candidates = await self.find_node(target)
        if self.online:
            candidates.append(self.name)
        chosen = nearest(candidates, target, self.options.k)
        requests = {
            address: self.send_request(address, StoreValue, to_hex(target), record)
            for address in chosen
            if address != self.name
        }
        # An existing local copy is updated too, or we would keep reading the old value.
        store_locally = self.name in chosen or target in self.storage.records
        confirmed = set()
        for address, request in requests.items():
            reply = await request
            if reply is None or reply.error:
                continue
            confirmed.add(address)
            # Wait for an acknowledgement first. If our clock is ahead, the others
            # reject the record, and a local copy would later overwrite newer values.
            if store_locally and self._store_locally(target, record):
                confirmed.add(self.name)
            store_locally = False
        return [address for address in chosen if address in confirmed]

    def _store_locally(self, target: int, record: DhtRecord) -> bool:
        try:
            self.storage.put(target, StoredRecord(record, self.time, record.expires))
        except ValueError as error:
            self.note("not stored", reason=str(error))
            return False
        return True

    @rpc
    def on_store_value(self, sender: str, request: StoreValue) -> None:
        """Store a record. A cached copy's lifetime halves with each closer contact."""
        target = from_hex(request.target)
        time = self.time
        lifetime = request.record.expires - time
        if request.cached:
            lifetime >>= self.table.count_closer(target)
        self.storage.put(
            target, StoredRecord(request.record, time, time + lifetime, request.cached)
        )
        self.reply(PeerReply(request.nonce))

    @rpc
    def on_find_value(self, sender: str, request: FindValue) -> None:
        """Reply with the record, or else with the k closest contacts."""
        record = self.storage.get(from_hex(request.target), self.time)
        if record:
            self.reply(PeerReply(request.nonce, record=record))
        else:
            self.reply(self.referral(request))

    # Maintenance

    async def _connect(self, bootstrap: tuple[str, ...]) -> None:
        backoff = self.options.timeout
        while self.online and set(bootstrap) - {self.name}:
            try:
                return await self.join(bootstrap)
            except NoPeers as error:
                self.note("join failed", reason=str(error))
            await self.sleep(backoff)
            backoff = min(2 * backoff, self.options.heartbeat)

    async def _merge(self, bootstrap: tuple[str, ...]) -> None:
        """Join through bootstrap peers that we have not met.

        A partition during start-up creates separate overlays that know nothing of each
        other, so no lookup would ever connect them.
        """
        unknown = [
            address
            for address in bootstrap
            if address != self.name and id_of(address) not in self.table.known
        ]
        if unknown:
            with suppress(NoPeers):
                await self.join(unknown)

    def _schedule_upkeep(self) -> None:
        # With jitter, one replica republishes first, and the others can skip it.
        self.after(self.options.heartbeat * (0.5 + self.rng.random()), self.upkeep)

    async def upkeep(self) -> None:
        """Expire records, ping idle contacts, refresh buckets and republish."""
        self.storage.expire(self.time)
        if self.online:
            if not self.table.connected():
                self.job(self._connect, tuple(self.bootstrap))
            else:
                self.job(self._merge, tuple(self.bootstrap))
            self.ping_idle_contacts()
            await self.refresh(unused_since=self.monotonic - self.options.interval)
            await self.republish(stored_before=self.time - 1000 * self.options.interval)
        self._schedule_upkeep()

    async def republish(self, stored_before: float) -> None:
        """Republish the replicas last received before this time, in milliseconds."""
        for target, stored in self.storage.replicas():
            if stored.stored <= stored_before:
                replicas = await self.publish(target, stored.record)
                if len(replicas) == self.options.k and self.name not in replicas:
                    # k closer peers are now responsible for it.
                    self.storage.demote(target, stored.record)

    async def handle_new_contact(self, address: str) -> None:
        """Send a joining peer the records for which it is among the k closest.

        To avoid duplicate transfers, only the closest existing replica sends each.
        """
        for target, stored in self.storage.replicas():
            peers = [self.name, address, *self.table.connected(exclude=address)]
            if address not in nearest(peers, target, self.options.k):
                continue
            if self._closest_replica(target, stored, exclude=address) != self.name:
                continue
            reply = await self.send_request(
                address, StoreValue, to_hex(target), stored.record
            )
            if reply is None:
                return

    def _closest_replica(self, target: int, stored: StoredRecord, exclude: str) -> str:
        # Peers that we met after the record arrived may not have it. If they counted,
        # we would expect two joining peers to send it to each other.
        received = self.monotonic - (self.time - stored.stored) / 1000
        earlier = [
            address
            for address in self.table.connected(exclude)
            if self.table.known[id_of(address)].first_seen <= received
        ]
        return nearest([self.name, *earlier], target, 1)[0]
