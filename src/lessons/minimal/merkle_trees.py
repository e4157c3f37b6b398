"""Merkle trees: inclusion proofs for a list, and anti-entropy for a key-value store.

The tree over a list follows RFC 6962, section 2.1, and the repair protocol follows
Dynamo (DeCandia et al. 2007, section 4.7). ``lessons.foundations.merkle_trees`` adds
cached hashes for lists, consistency proofs, snapshots, deletion and expiry.
"""

import hashlib
import json
from collections.abc import Iterable, Sequence
from contextlib import suppress

from lessons.node import Node, TimedOut, message


def sha256(data: bytes) -> bytes:
    """Return the 32-byte hash of ``data``."""
    return hashlib.sha256(data).digest()


def leaf_hash(entry: bytes) -> bytes:
    """Return the hash of the leaf for an entry."""
    return sha256(b"\x00" + entry)


def node_hash(left: bytes, right: bytes) -> bytes:
    """Return the hash of an interior node, given those of its children."""
    # A different prefix, so that an interior node cannot be passed off as a leaf.
    return sha256(b"\x01" + left + right)


def left_size(size: int) -> int:
    """Return the largest power of two below ``size``, which must be at least 2."""
    power = 1
    while 2 * power < size:
        power *= 2
    return power


def root_hash(entries: Sequence[bytes]) -> bytes:
    """Return the root hash of the tree over ``entries``."""
    if not entries:
        return sha256(b"")
    if len(entries) == 1:
        return leaf_hash(entries[0])
    k = left_size(len(entries))
    return node_hash(root_hash(entries[:k]), root_hash(entries[k:]))


def audit_path(entries: Sequence[bytes], index: int) -> list[bytes]:
    """Return the sibling hashes on the path from a leaf to the root, lowest first."""
    if len(entries) == 1:
        return []
    k = left_size(len(entries))
    if index < k:
        return [*audit_path(entries[:k], index), root_hash(entries[k:])]
    return [*audit_path(entries[k:], index - k), root_hash(entries[:k])]


def root_from_path(entry: bytes, index: int, size: int, path: Sequence[bytes]) -> bytes:
    """Recompute the root of a tree of ``size`` entries from one entry and its path.

    Raises:
        ValueError: The path is too short or too long for this index and size.
    """
    if size == 1 and not path:
        return leaf_hash(entry)
    if size == 1 or not path:
        raise ValueError("the audit path has the wrong length")
    *lower, sibling = path
    k = left_size(size)
    if index < k:
        return node_hash(root_from_path(entry, index, k, lower), sibling)
    return node_hash(sibling, root_from_path(entry, index - k, size - k, lower))


def verify_inclusion(
    entry: bytes, index: int, path: Sequence[bytes], size: int, root: bytes
) -> bool:
    """Check an untrusted entry, index and path against a trusted size and root."""
    if not 0 <= index < size or any(len(sibling) != 32 for sibling in path):
        return False
    try:
        return root_from_path(entry, index, size, path) == root
    except ValueError:
        return False


class BucketTree:
    """A tree whose 2**``bits`` leaves are buckets of keys and their versions.

    The root is node 1, and the children of node n are nodes 2n and 2n + 1.
    """

    def __init__(self, bits: int) -> None:
        self.bits = bits
        leaves = range(2**bits, 2 ** (bits + 1))
        self.buckets: dict[int, dict[str, str]] = {node: {} for node in leaves}
        self.hashes: dict[int, bytes] = {}
        for node in reversed(range(1, leaves.stop)):  # Children before parents.
            self.rehash(node)

    def bucket_of(self, key: str) -> int:
        """Return the leaf selected by the first bits of the key's hash."""
        key_hash = int.from_bytes(sha256(key.encode()), "big")
        return (1 << self.bits) + (key_hash >> (256 - self.bits))

    def rehash(self, node: int) -> None:
        """Recompute one node's hash from its bucket or its children."""
        if node in self.buckets:
            # Sort, so that the hash does not depend on the order of the writes.
            versions = sorted(self.buckets[node].items())
            self.hashes[node] = leaf_hash(json.dumps(versions).encode())
        else:
            left, right = self.hashes[2 * node], self.hashes[2 * node + 1]
            self.hashes[node] = node_hash(left, right)

    def put(self, key: str, version: str) -> None:
        """Set a key's version, and update the path from its bucket to the root."""
        node = self.bucket_of(key)
        self.buckets[node][key] = version
        while node >= 1:
            self.rehash(node)
            node //= 2


@message
class Item:
    """A key's value, with the time at which it was written."""

    key: str
    timestamp: int
    value: str

    @property
    def version(self) -> str:
        """A short string that identifies this write, however large the value is."""
        return sha256(f"{self.timestamp} {self.value}".encode()).hex()[:32]


@message
class GetHashes:
    """Ask for the hashes of some nodes."""

    nodes: tuple[int, ...]


@message
class Hashes:
    """The hashes, in the order of the request."""

    hashes: tuple[bytes, ...]


@message
class GetVersions:
    """Ask for the keys and versions in some buckets."""

    buckets: tuple[int, ...]


@message
class Versions:
    """The contents of those buckets."""

    pairs: tuple[tuple[str, str], ...]  # Each is a key and its version.


@message
class Exchange:
    """Offer our items for ``keys``, and ask for the peer's."""

    keys: tuple[str, ...]
    items: tuple[Item, ...]


@message
class Items:
    """The peer's items, after it has merged ours."""

    items: tuple[Item, ...]


class Replica(Node):
    """A key-value store that compares its tree with a peer's every ``period`` s."""

    def __init__(self, bits: int = 2, period: float = 1.0) -> None:
        self.bits = bits
        self.period = period

    def start(self) -> None:
        # The tree is kept only in memory, so a crash cannot leave a stale one.
        self.tree = BucketTree(self.bits)
        for item in self.lookup(self.disk.keys()):
            self.tree.put(item.key, item.version)
        self.spawn(self.anti_entropy())

    def lookup(self, keys: Iterable[str]) -> tuple[Item, ...]:
        """Return the stored items for those of ``keys`` that we have."""
        items = [self.disk.get(key, None) for key in keys]
        return tuple(item for item in items if item is not None)

    def store(self, item: Item) -> None:
        """Keep ``item`` if it is newer than ours. Every write must come here."""
        for old in self.lookup([item.key]):
            # The value breaks ties, so that all replicas choose the same winner.
            if (old.timestamp, old.value) >= (item.timestamp, item.value):
                return
        self.disk.put(item.key, item)
        self.disk.sync()
        self.tree.put(item.key, item.version)

    def merge(self, items: Iterable[Item]) -> None:
        """Apply the items that a peer has sent."""
        for item in items:
            self.store(item)

    def versions_in(self, buckets: Iterable[int]) -> tuple[tuple[str, str], ...]:
        """Return each key in these buckets, with its version."""
        contents = [self.tree.buckets[bucket] for bucket in buckets]
        return tuple(pair for bucket in contents for pair in bucket.items())

    def on_get_hashes(self, sender: str, request: GetHashes) -> None:
        """Answer one step of the descent."""
        self.reply(Hashes(tuple(self.tree.hashes[node] for node in request.nodes)))

    def on_get_versions(self, sender: str, request: GetVersions) -> None:
        """List the contents of the buckets that differ."""
        self.reply(Versions(self.versions_in(request.buckets)))

    def on_exchange(self, sender: str, request: Exchange) -> None:
        """Keep the peer's newer items, and reply with ours."""
        self.merge(request.items)
        self.reply(Items(self.lookup(request.keys)))

    async def differing_buckets(self, peer: str) -> tuple[int, ...]:
        """Descend one level per round trip, skipping subtrees with equal hashes."""
        nodes: tuple[int, ...] = (1,)
        while True:
            reply: Hashes = await self.call(peer, GetHashes(nodes), timeout=0.2)
            theirs = dict(zip(nodes, reply.hashes, strict=True))
            differing = tuple(n for n in nodes if theirs[n] != self.tree.hashes[n])
            if not differing or differing[0] in self.tree.buckets:
                return differing
            nodes = tuple(child for n in differing for child in (2 * n, 2 * n + 1))

    async def repair(self, peer: str) -> None:
        """Run one round, which repairs both replicas.

        Raises:
            TimedOut: The peer did not reply.
        """
        buckets = await self.differing_buckets(peer)
        if not buckets:
            return
        theirs: Versions = await self.call(peer, GetVersions(buckets), timeout=0.2)
        # Keep the pairs that only one side has: missing keys and different versions.
        unmatched = set(self.versions_in(buckets)) ^ set(theirs.pairs)
        keys = tuple(sorted({key for key, _ in unmatched}))
        request = Exchange(keys, self.lookup(keys))
        reply: Items = await self.call(peer, request, timeout=0.2)
        self.merge(reply.items)

    async def anti_entropy(self) -> None:
        """Run a round with a random peer after every period."""
        while True:
            await self.sleep(self.period)
            with suppress(TimedOut):  # The next round starts again from the root.
                await self.repair(self.rng.choice(self.peers))
