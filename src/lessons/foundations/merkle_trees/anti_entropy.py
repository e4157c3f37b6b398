"""A last-write-wins store whose replicas converge by anti-entropy (Dynamo, 4.7)."""

from __future__ import annotations

from collections.abc import Iterable
from math import inf
from typing import ClassVar

from lessons.foundations.merkle_trees.diff import check_reply, remote_difference
from lessons.foundations.merkle_trees.hashing import sha256
from lessons.foundations.merkle_trees.key_tree import MAX_AGE, MAX_BITS, KeyTree
from lessons.foundations.merkle_trees.messages import TreeReply, TreeRequest
from lessons.node import (
    DiskFull,
    Node,
    Request,
    RetryPolicy,
    RpcClient,
    RpcError,
    Timer,
    batches,
    check_int,
    check_seconds,
    check_text,
    check_tuple,
    encoded_size,
    message,
    require,
    rpc_handler,
)

# A full batch of the largest keys and values still fits in one message.
MAX_BATCH = 100
MAX_NAME_LENGTH = 128  # characters in a key or in a writer's name
MAX_VALUE_SIZE = 32 * 1024  # bytes, when encoded
MAX_TTL = 1e9  # seconds, about 30 years
GRACE_PERIOD = 10 * 86_400.0  # seconds, like Cassandra's gc_grace_seconds
# A round takes a round trip per level, so few rounds would finish on a lossy network
# if one lost message ended them.
MAX_ATTEMPTS = 3


@message
class StoredValue:
    """One write to a key. Times are in milliseconds since the Unix epoch.

    Attributes:
        key: The key.
        value: The value, or None for a tombstone.
        timestamp: The writer's clock. The write with the highest timestamp wins.
        writer: The name of the writer, which breaks ties.
        expires_at: When the value stops being readable, or None for never.

    Raises:
        ValueError: A field is too long or out of range.
    """

    key: str
    value: str | None
    timestamp: int
    writer: str
    expires_at: int | None = None

    def __post_init__(self) -> None:
        check_text("key", self.key, MAX_NAME_LENGTH)
        check_text("writer", self.writer, MAX_NAME_LENGTH)
        check_int("timestamp", self.timestamp)
        if self.expires_at is not None:
            check_int("expires_at", self.expires_at)
        if self.value is not None:
            check_text("value", self.value, MAX_VALUE_SIZE, min_length=0)
            fits = encoded_size(self.value) <= MAX_VALUE_SIZE
            require(fits, "value", self.value, f"at most {MAX_VALUE_SIZE:,} bytes")

    @property
    def precedence(self) -> tuple[int, str, str]:
        """The sort key for last write wins.

        The digest orders two writes for which a writer has reused a timestamp.
        """
        content = f"{self.expires_at} {self.value is None} {self.value}"
        return self.timestamp, self.writer, sha256(content.encode()).hex()[:8]

    @property
    def version(self) -> str:
        """The string that identifies this write in the Merkle tree."""
        return " ".join(map(str, self.precedence))

    def __str__(self) -> str:
        return f"{self.key} = {self.value} at {self.timestamp} by {self.writer}"


@message
class PutValue(Request[StoredValue]):
    """A client's write. The reply is the write that the replica now holds.

    The client assigns the timestamp, so a delayed duplicate cannot overwrite a
    later write, whichever replica receives it.
    """

    idempotent = True
    write: StoredValue


@message
class ExchangeReply:
    """The receiver's values for the requested keys."""

    values: tuple[StoredValue, ...]


@message
class ExchangeRequest(Request[ExchangeReply]):
    """Sends our values for ``keys``, and asks for the receiver's."""

    idempotent = True
    keys: tuple[str, ...]
    values: tuple[StoredValue, ...]

    def __post_init__(self) -> None:
        check_tuple("keys", self.keys, str, MAX_BATCH)
        check_tuple("values", self.values, StoredValue, len(self.keys))


class AntiEntropyStore(Node):
    """A replica that regularly compares Merkle trees with a random peer.

    An application uses ``read``, ``write`` and ``repair_with``.

    Args:
        bits: The height of the ``KeyTree``, which must be the same on all replicas.
        period: Seconds between rounds of anti-entropy.
        timeout: Seconds to wait for a reply before resending the request.
        max_age: Seconds after which the snapshots of a comparison expire.
        grace_period: Seconds for which tombstones and expired values are kept. They
            are kept for longer until every peer confirms that it has no older value.

    Attributes:
        differing: The tree nodes that the current round has found to differ.
        in_sync: Whether the last comparison found no difference; None before any.

    Raises:
        ValueError: An argument is out of range.
    """

    watched: ClassVar[tuple[str, ...]] = (
        "bits",
        "versions",
        "root",
        "differing",
        "in_sync",
    )

    def __init__(
        self,
        bits: int = 10,
        period: float = 1.0,
        timeout: float = 0.5,
        max_age: float = MAX_AGE,
        grace_period: float = GRACE_PERIOD,
    ) -> None:
        check_int("bits", bits, 1, MAX_BITS)
        check_seconds("period", period)
        check_seconds("max_age", max_age)
        check_seconds("grace_period", grace_period, maximum=MAX_TTL)
        self.bits = bits
        self.period = period
        self.policy = RetryPolicy(timeout, deadline=inf, max_attempts=MAX_ATTEMPTS)
        self.max_age = max_age
        self.grace_period = grace_period

    def start(self) -> None:
        """Load the store, build the tree from it, and start anti-entropy."""
        keys = self.disk.keys()
        self.values: dict[str, StoredValue] = {key: self.disk.get(key) for key in keys}
        self.tree = KeyTree(self.bits, self.versions, self.max_age)
        self.differing: tuple[int, ...] = ()
        self.in_sync: bool | None = None
        self.purge_timers: dict[str, Timer] = {}
        # The writes whose grace period has ended, by key.
        self.overdue: dict[str, StoredValue] = {}
        self.purging = False
        for value in self.values.values():
            self.schedule_purge(value)
        self.spawn(self.anti_entropy_loop())

    @property
    def versions(self) -> dict[str, str]:
        """The version of each key in the store."""
        return {key: value.version for key, value in self.values.items()}

    @property
    def root(self) -> str:
        """The first hexadecimal digits of the root hash."""
        return self.tree.root.hex()[:8]

    # Reads and writes

    def read(self, key: str) -> str | None:
        """Return the local value, or None if it is absent, deleted or expired."""
        stored = self.values.get(key)
        if stored is None:
            return None
        if stored.expires_at is not None and stored.expires_at <= 1000 * self.now:
            return None
        return stored.value

    def write(self, key: str, value: str | None, ttl: float | None = None) -> None:
        """Write locally, with this replica's clock. A value of None deletes the key.

        Args:
            key: The key.
            value: The new value.
            ttl: Seconds until the value expires, or None to keep it.

        Raises:
            ValueError: An argument is invalid. Nothing has changed.
            DiskFull: There is no space. Nothing has changed.
        """
        now = int(1000 * self.now)
        expires_at = None
        if ttl is not None:
            check_seconds("ttl", ttl, maximum=MAX_TTL)
            expires_at = now + int(1000 * ttl)
        previous = self.values.get(key)
        timestamp = max(now, previous.timestamp + 1) if previous else now
        self.store(StoredValue(key, value, timestamp, self.name, expires_at))

    @rpc_handler
    def on_put_value(self, sender: str, request: PutValue) -> StoredValue:
        """Store a client's write, unless a later one is already here."""
        if self.is_newer(request.write):
            self.store(request.write)
        return self.values[request.write.key]

    def is_newer(self, value: StoredValue) -> bool:
        """Return whether a write wins against the stored one."""
        current = self.values.get(value.key)
        return current is None or value.precedence > current.precedence

    def store(self, value: StoredValue) -> None:
        """Make a write durable, and update the tree in the same step."""
        self.disk.put(value.key, value)
        self.disk.sync()
        self.values[value.key] = value
        self.tree.put(value.key, value.version)
        self.schedule_purge(value)

    # Purging tombstones and expired values

    def time_to_purge(self, value: StoredValue) -> float | None:
        """Return the seconds until a write may be purged, or None for never."""
        dead_since = value.timestamp if value.value is None else value.expires_at
        if dead_since is None:
            return None
        return max(0.0, dead_since / 1000 + self.grace_period - self.now)

    def schedule_purge(self, value: StoredValue) -> None:
        """Replace the purge timer of a key with the one for its new value."""
        if value.key in self.purge_timers:
            self.purge_timers.pop(value.key).cancel()
        self.overdue.pop(value.key, None)
        delay = self.time_to_purge(value)
        if delay is not None:
            self.purge_timers[value.key] = self.after(delay, self.end_grace, value)

    def end_grace(self, value: StoredValue) -> None:
        """Queue a write for purging."""
        del self.purge_timers[value.key]
        self.overdue[value.key] = value
        if not self.purging:
            self.purging = True
            self.spawn(self.purge_overdue())

    async def purge_overdue(self) -> None:
        """Purge the overdue writes, retrying after each period until none is left."""
        while self.overdue:
            for batch in batches(list(self.overdue.values()), MAX_BATCH):
                if not await self.peers_have_nothing_older(batch):
                    break
                for value in batch:
                    if self.overdue.get(value.key) == value:
                        del self.overdue[value.key]
                        self.purge(value.key)
            await self.sleep(self.period)
        self.purging = False

    async def peers_have_nothing_older(self, values: tuple[StoredValue, ...]) -> bool:
        """Send writes to every peer, and return whether none keeps an older value.

        A peer that missed a deletion would otherwise bring the value back.
        """
        ours = {value.key: value.precedence for value in values}
        request = ExchangeRequest(tuple(ours), values)
        for peer in self.peers:
            try:
                reply = await RpcClient(self, peer, self.policy).call(request)
            except RpcError:
                return False
            if any(
                value.key in ours and value.precedence < ours[value.key]
                for value in reply.values
            ):
                return False
        return True

    def purge(self, key: str) -> None:
        """Remove a key from the store, and from the tree in the same step."""
        self.disk.delete(key)
        del self.values[key]
        self.tree.remove(key)

    # Anti-entropy

    async def anti_entropy_loop(self) -> None:
        """Run one round with a random peer after every period."""
        while self.peers:
            await self.sleep(self.period)
            self.tree.expire_snapshots(self.monotonic)
            await self.repair_with(self.rng.choice(self.peers))

    async def repair_with(self, peer: str) -> None:
        """Find the keys that differ and exchange their values, or note the error."""
        rpc = RpcClient(self, peer, self.policy)
        try:
            keys = sorted(await self.compare(rpc))
            self.in_sync = not keys
            for batch in batches(keys, MAX_BATCH):
                reply = await rpc.call(ExchangeRequest(batch, self.lookup(batch)))
                self.merge(batch, reply.values)
        except (RpcError, ValueError, DiskFull) as error:
            self.note(f"abandons anti-entropy with {peer}", reason=str(error))
        self.differing = ()

    async def compare(self, rpc: RpcClient) -> frozenset[str]:
        """Return the keys on which this replica differs from a peer."""
        deadline = self.monotonic + self.max_age

        async def ask(request: TreeRequest) -> TreeReply:
            self.differing += request.nodes
            reply = await rpc.call(request)
            check_reply(self.monotonic <= deadline, "our snapshot has expired")
            return reply

        return await remote_difference(self.tree, ask)

    @rpc_handler
    def on_tree_request(self, sender: str, request: TreeRequest) -> TreeReply:
        """Answer one step of a peer's comparison."""
        return self.tree.answer(request, self.monotonic)

    @rpc_handler
    def on_exchange_request(
        self, sender: str, request: ExchangeRequest
    ) -> ExchangeReply:
        """Merge the peer's values, and reply with ours."""
        try:
            self.merge(request.keys, request.values)
        except DiskFull as error:  # The peer can still be repaired from our values.
            self.note("cannot store the peer's values", reason=str(error))
        return ExchangeReply(self.lookup(request.keys))

    def lookup(self, keys: Iterable[str]) -> tuple[StoredValue, ...]:
        """Return the stored writes for the given keys."""
        return tuple(self.values[key] for key in keys if key in self.values)

    def merge(self, keys: tuple[str, ...], values: Iterable[StoredValue]) -> None:
        """Store the newer values, and refresh the tree for all of ``keys``.

        Without the refresh, a tree that is wrong about a key would cause that key
        to be repaired again in every round.
        """
        for value in values:
            # An overdue write is needed only to replace an older value.
            needed = value.key in self.values or self.time_to_purge(value) != 0
            if needed and self.is_newer(value):
                self.store(value)
        versions = {value.key: value.version for value in self.lookup(keys)}
        self.tree.write({key: versions.get(key) for key in keys})
