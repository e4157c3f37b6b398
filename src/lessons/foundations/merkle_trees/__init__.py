"""Merkle trees: inclusion proofs, consistency proofs and anti-entropy.

A tree over a list proves that the list contains an entry:

>>> import asyncio
>>> from lessons.foundations.merkle_trees import (
...     KeyTree, MerkleTree, remote_difference, verify,
... )
>>> tree = MerkleTree([b"alice 10", b"bob 20", b"carol 30"])
>>> verify(b"bob 20", tree.proof(1), tree.root)  # Raises BadProof if invalid.

A tree over a key-value store finds the keys on which two replicas differ:

>>> local, remote = KeyTree(bits=10), KeyTree(bits=10)
>>> local.put("user:17", "version 3")
>>> remote.put("user:17", "version 4")
>>> async def ask(request):  # Normally a call to the other replica.
...     return remote.answer(request)
...
>>> asyncio.run(remote_difference(local, ask))
frozenset({'user:17'})

In a notebook, write ``await remote_difference(local, ask)`` instead.
"""

from lessons.foundations.merkle_trees.anti_entropy import AntiEntropyStore
from lessons.foundations.merkle_trees.diff import (
    BadAnswer,
    difference,
    differing_indices,
    remote_difference,
)
from lessons.foundations.merkle_trees.hashing import Hash, leaf_hash, node_hash, sha256
from lessons.foundations.merkle_trees.key_tree import (
    BucketProof,
    KeyTree,
    proved_version,
)
from lessons.foundations.merkle_trees.log import (
    Auditor,
    MerkleLog,
    TreeHead,
    common_prefix_size,
    verify_consistency,
)
from lessons.foundations.merkle_trees.messages import TreeReply, TreeRequest
from lessons.foundations.merkle_trees.proofs import (
    BadProof,
    InclusionProof,
    MultiProof,
    verify,
    verify_all,
    verify_hash,
)
from lessons.foundations.merkle_trees.tree import MerkleTree

__all__ = [
    "AntiEntropyStore",
    "Auditor",
    "BadAnswer",
    "BadProof",
    "BucketProof",
    "Hash",
    "InclusionProof",
    "KeyTree",
    "MerkleLog",
    "MerkleTree",
    "MultiProof",
    "TreeHead",
    "TreeReply",
    "TreeRequest",
    "common_prefix_size",
    "difference",
    "differing_indices",
    "leaf_hash",
    "node_hash",
    "proved_version",
    "remote_difference",
    "sha256",
    "verify",
    "verify_all",
    "verify_consistency",
    "verify_hash",
]
