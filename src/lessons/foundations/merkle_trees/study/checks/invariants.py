"""Properties of trees and proofs, and invariants of the replicated store.

A property takes an implementation, and describes the first violation that it finds.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import lru_cache
from itertools import product

from lessons.check import invariant
from lessons.foundations.merkle_trees import (
    BadProof,
    KeyTree,
    MerkleLog,
    MerkleTree,
    sha256,
    verify,
)
from lessons.foundations.merkle_trees.study.experiments import run_comparison
from lessons.sim import Simulation, State

AGREE = "the ledgers agree"
RECHECK_TIMEOUT = 3.0  # seconds
LETTERS = (b"a", b"b", b"c")
LOG = MerkleLog(b"%d" % number for number in range(12))


def UniqueRoots(tree: type[MerkleTree]) -> str | None:
    """Different lists have different roots, for all short lists and one forgery."""
    lists = [each for size in range(5) for each in product(LETTERS, repeat=size)]
    # A second-preimage attack: each entry consists of two leaf hashes.
    pair = (sha256(b"a") + sha256(b"b"), sha256(b"c") + sha256(b"a"))
    found: dict[bytes, tuple[bytes, ...]] = {}
    for each in [*lists, pair]:
        other = found.setdefault(tree(each).root, each)
        if other != each:
            return f"{describe(other)} and {describe(each)} have the same root"
    return None


def ProofsVerify(tree: type[MerkleTree]) -> str | None:
    """Every proof that a tree of up to eight entries produces is accepted."""
    for size in range(1, 9):
        entries = [b"%d" % number for number in range(size)]
        try:
            built_tree = tree(entries)
            for index, entry in enumerate(entries):
                verify(entry, built_tree.proof(index), built_tree.root, size=size)
        except (BadProof, IndexError) as error:
            return f"{size} entries: {error}"
    return None


def ForgedProofsRejected(check: Callable[..., None]) -> str | None:
    """A proof with a wrong index, size or number of hashes is rejected."""
    for size in range(1, 13):
        for index in range(size):
            proof, root = LOG.proof(index, size), LOG.root_of(size)
            others = [
                replace(proof, index=other) for other in range(12) if other != index
            ]
            others += [
                replace(proof, size=other) for other in range(13) if other != size
            ]
            others += [replace(proof, hashes=(*proof.hashes, root))]
            others += [replace(proof, hashes=proof.hashes[1:])] if size > 1 else []
            for other in others:
                if accepts(check, b"%d" % index, other, root, size=size):
                    return f"{index} of {size} passes as {other.index} of {other.size}"
    return None


def AppendOnly(check: Callable[..., None]) -> str | None:
    """A consistency proof is rejected if the old root is from a different log."""
    other = MerkleLog(b"other %d" % number for number in range(12))
    for new in range(1, 13):
        for old in range(new + 1):
            hashes = LOG.consistency_proof(old, new) if old else ()
            past = replace(other.head(old), root=other.root)
            if accepts(check, past, LOG.head(new), hashes):
                return f"a forged root passes for the first {old} of {new} entries"
    return None


def OnlyDifferences(local: KeyTree, remote: KeyTree) -> str | None:
    """A comparison sends keys only from the buckets that contain a difference."""
    found, replies = run_comparison(local, remote)
    buckets = {remote.node_number(key) for key in found}
    needless = {
        key
        for reply in replies
        for key, _ in reply.versions
        if remote.node_number(key) not in buckets
    }
    return f"{len(needless)} keys are sent from equal buckets" if needless else None


def accepts(check: Callable[..., None], *args: object, **kwargs: object) -> bool:
    """Return whether a verifier accepts the arguments."""
    try:
        check(*args, **kwargs)
    except BadProof:
        return False
    return True


def describe(entries: tuple[bytes, ...]) -> str:
    """Format a list of entries briefly."""
    short = [
        (entry.decode() or "''") if len(entry) < 9 else f"{entry.hex()[:4]}..."
        for entry in entries
    ]
    return f"[{', '.join(short)}]"


@invariant("Replicas of a ledger that find equal roots have the same entries.")
def EqualRootsEqualEntries(state: State) -> str | None:
    """Check the ledgers once a comparison has found them equal."""
    replicas = state.watching("entries")
    agree = (
        any(replica.result == AGREE for replica in replicas)
        and len({replica.root for replica in replicas}) == 1
    )
    if agree and len({replica.entries for replica in replicas}) > 1:
        return "the roots are equal, but the entries differ"
    return None


@invariant("A replica's tree always equals a tree rebuilt from its store.")
def TreeMatchesStore(state: State) -> str | None:
    """A stale tree reports false differences and misses real ones."""
    for store in state.watching("versions"):
        if store.root != rebuilt_root(store.bits, frozenset(store.versions.items())):
            return f"the tree of {store.name} does not match its store"
    return None


@lru_cache(1000)
def rebuilt_root(bits: int, versions: frozenset[tuple[str, str]]) -> str:
    """Return the abbreviated root of a tree built from ``versions``."""
    return KeyTree(bits, dict(versions)).root.hex()[:8]


def Converged(sim: Simulation) -> Iterator[str]:
    """After the last write, the replicas become equal and repairs stop.

    The replicas must already be equal. ``in_sync`` may still describe the comparison
    that led to the last repair, so they get time to compare their trees again.
    """
    stores = sim.state.watching("versions")
    for store in stores:
        if store.versions != stores[0].versions:
            yield f"{store.name} has different versions from {stores[0].name}"
    deadline = sim.now + RECHECK_TIMEOUT
    while out_of_sync(sim) and sim.now < deadline and sim.violation is None:
        sim.run(sim.now + 0.25)
    for name in out_of_sync(sim):
        yield f"{name} still finds differences"


def out_of_sync(sim: Simulation) -> list[str]:
    """Return the replicas whose latest comparison found a difference."""
    stores = sim.state.watching("versions")
    return [store.name for store in stores if store.in_sync is False]
