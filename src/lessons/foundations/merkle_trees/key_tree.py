"""A Merkle tree over a key-value store, as used for anti-entropy in Dynamo.

A key's hash determines its bucket, so inserting a key does not move any other.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import islice

from lessons.foundations.merkle_trees.buckets import (
    Subtree,
    all_versions,
    bucket_hash,
    bucket_of,
    encode_bucket,
    find_node,
    join,
    with_changes,
)
from lessons.foundations.merkle_trees.messages import (
    TreeReply,
    TreeRequest,
    build_reply,
    snapshot_id,
)
from lessons.foundations.merkle_trees.proofs import (
    InclusionProof,
    check,
    check_type,
    verify,
)
from lessons.node import message, plain_number
from lessons.node.validation import check_int, check_number, check_seconds

MAX_BITS = 24
MAX_SNAPSHOTS = 16
MAX_AGE = 600.0  # seconds for which a snapshot is kept


@message
class BucketProof:
    """A whole bucket and its audit path, which also proves that a key is absent."""

    versions: tuple[tuple[str, str], ...]
    hashes: tuple[bytes, ...]


class KeyTree:
    """A Merkle tree over the versions of a store's keys.

    Update it in the same step as the store. A version is any string that changes
    whenever the value does.

    Args:
        bits: The tree has 2**``bits`` buckets; 1 to 24. Aim for 8 to 64 keys per
            bucket: smaller buckets cost more hashes, and larger ones more keys.
        versions: The initial version of each key.
        max_age: Seconds for which a snapshot is kept for a peer's comparison.

    Attributes:
        top: The root node. It is immutable, so a reference to it is a snapshot.

    Raises:
        ValueError: ``bits`` or ``max_age`` is out of range.
    """

    def __init__(
        self,
        bits: int = 10,
        versions: Mapping[str, str] | None = None,
        max_age: float = MAX_AGE,
    ) -> None:
        bits = plain_number(bits)
        check_int("bits", bits, 1, MAX_BITS)
        check_seconds("max_age", max_age)
        self.bits = bits
        self.max_age = max_age
        # Each snapshot is stored with the time at which it was taken.
        self._snapshots: dict[bytes, tuple[Subtree, float]] = {}
        self.top = Subtree(bucket_hash({}))
        for _ in range(bits):
            self.top = join(self.top, self.top)
        self.write(versions or {})

    def __repr__(self) -> str:
        return f"<KeyTree of {2**self.bits} buckets: {self.root.hex()[:8]}>"

    @property
    def root(self) -> bytes:
        """The root hash, which covers every key and version."""
        return self.top.hash

    # Updating

    def put(self, key: str, version: str) -> None:
        """Set the version of a key.

        Raises:
            TypeError: The key or the version is not a string.
        """
        if version is None:
            raise TypeError(
                "version is None: it must be a string; use remove to delete a key"
            )
        self.write({key: version})

    def remove(self, key: str) -> None:
        """Remove a key, if it is present."""
        self.write({key: None})

    def write(self, changes: Mapping[str, str | None]) -> None:
        """Apply several changes, hashing each affected node once. None removes a key.

        Raises:
            TypeError: A key or version is not a string. The tree is unchanged.
        """
        buckets: dict[int, dict[str, str | None]] = {}
        for key, version in changes.items():
            if not isinstance(key, str) or not isinstance(version, str | None):
                raise TypeError(
                    f"changes has {key!r}: {version!r}: both must be strings"
                )
            buckets.setdefault(bucket_of(key, self.bits), {})[key] = version
        self.top = with_changes(self.top, self.bits, buckets)

    def rebuild(
        self, store: Mapping[str, str], batch_size: int = 1000
    ) -> Iterator[int]:
        """Correct the tree from the versions in ``store``, one batch at a time.

        The store and the tree may be used between batches.

        Yields:
            The number of keys that were corrected in each batch.

        Raises:
            ValueError: ``batch_size`` is less than 1.
        """
        check_int("batch_size", batch_size, minimum=1)
        keys = iter(sorted({*store, *self.versions()}))
        while batch := list(islice(keys, batch_size)):
            wrong = {
                key: store.get(key)
                for key in batch
                if store.get(key) != self.version(key)
            }
            self.write(wrong)
            yield len(wrong)

    # Reading

    def answer(self, request: TreeRequest, now: float = 0.0) -> TreeReply:
        """Reply to a request from a peer's ``difference``.

        The first request takes a snapshot, which later requests read. The latest 16
        snapshots are kept. A request for any other is answered with the current root.

        Args:
            request: The peer's request.
            now: Monotonic time in seconds. Without it, snapshots do not age.

        Raises:
            ValueError: The request is invalid.
        """
        self.expire_snapshots(now)
        if request.nodes and request.snapshot in self._snapshots:
            top, _ = self._snapshots[request.snapshot]
            return build_reply(top, self.bits, request)
        self._snapshots.pop(snapshot_id(self.root), None)
        self._snapshots[snapshot_id(self.root)] = self.top, now
        if len(self._snapshots) > MAX_SNAPSHOTS:
            del self._snapshots[next(iter(self._snapshots))]
        return TreeReply(self.root, self.bits)

    def expire_snapshots(self, now: float) -> None:
        """Drop the snapshots that are older than ``max_age`` at time ``now``."""
        check_number("now", now)
        self._snapshots = {
            name: (top, taken)
            for name, (top, taken) in self._snapshots.items()
            if now - taken <= self.max_age
        }

    def version(self, key: str) -> str | None:
        """Return the version of a key, or None if it is absent."""
        return self.node(self.node_number(key)).versions.get(key)

    def versions(self) -> dict[str, str]:
        """Return the version of every key."""
        return dict(all_versions(self.top))

    def node_number(self, key: str) -> int:
        """Return the node number of the bucket for ``key``."""
        return (1 << self.bits) + bucket_of(key, self.bits)

    def node(self, number: int) -> Subtree:
        """Return a node. The root is 1, and node n has children 2n and 2n + 1.

        Raises:
            ValueError: There is no such node.
        """
        return find_node(self.top, number, self.bits)

    # Proofs

    def proof(self, key: str) -> BucketProof:
        """Return a proof of the key's version, or of its absence."""
        number = self.node_number(key)
        bucket = self.node(number)
        hashes = []
        while number > 1:
            hashes.append(self.node(number ^ 1).hash)
            number >>= 1
        return BucketProof(tuple(sorted(bucket.versions.items())), tuple(hashes))


def proved_version(
    key: str, proof: BucketProof, root: bytes, bits: int = 10
) -> str | None:
    """Verify a bucket proof; return the key's version, or None if it is absent.

    Raises:
        BadProof: The proof does not match the key and the root.
    """
    check_type(BucketProof, proof)
    check_type(tuple, proof.versions)
    check_type(tuple, *proof.versions)
    check(
        all(list(map(type, pair)) == [str, str] for pair in proof.versions),
        "an item is not a key and a version",
    )
    versions = dict(proof.versions)
    check(
        all(bucket_of(each, bits) == bucket_of(key, bits) for each in versions),
        "it contains keys from another bucket",
    )
    verify(
        encode_bucket(versions),
        InclusionProof(bucket_of(key, bits), 1 << bits, proof.hashes),
        root,
    )
    return versions.get(key)
