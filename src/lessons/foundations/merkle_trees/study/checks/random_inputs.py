"""Checks of the minimal roots and inclusion proofs on random lists."""

import reprlib
from collections.abc import Iterator
from random import Random

from lessons.check import input_sweep, invariant, log_uniform
from lessons.foundations.merkle_trees.study.checks.invariants import describe
from lessons.minimal.merkle_trees import (
    BucketTree,
    Item,
    audit_path,
    leaf_hash,
    root_hash,
    verify_inclusion,
)


def random_list(rng: Random) -> tuple[bytes, ...]:
    """Return one to forty distinct entries."""
    size = round(log_uniform(rng, 1, 40))
    return tuple(b"%d" % each for each in rng.sample(range(100), size))


@invariant("Different lists have different root hashes.")
def UniqueRoots(rng: Random) -> Iterator[str]:
    """Try small changes to a list, and entries that pose as interior nodes."""
    entries = random_list(rng)
    lists = [(), (b"",), entries, entries[::-1], entries + entries[-1:]]
    lists += [(*entries[:at], b"", *entries[at + 1 :]) for at in range(len(entries))]
    long = b"a" * round(log_uniform(rng, 1, 5000))
    lists += [(long + end,) for end in (b"", b"a", b"A", b" ", b"\x00")]
    for number in rng.sample(range(10_000), 30):
        pair = (b"%d" % number, b"0")
        children = b"".join(map(leaf_hash, pair))
        # The last two succeed if only one kind of node has a prefix.
        lists += [pair, (children,), (b"\x01" + children,), (children[1:],)]
    found: dict[bytes, tuple[bytes, ...]] = {}
    for each in lists:
        if (other := found.setdefault(root_hash(each), each)) != each:
            yield f"{describe(other)} and {describe(each)} have the same root"


@invariant("The inclusion proof of every entry is accepted.")
def ProofsVerify(rng: Random) -> Iterator[str]:
    """Verify each entry of a list, in which an entry may be repeated."""
    entries = random_list(rng)
    entries += tuple(rng.choices((*entries, b""), k=rng.randrange(3)))
    for index, entry in enumerate(entries):
        path = audit_path(entries, index)
        if not verify_inclusion(entry, index, path, len(entries), root_hash(entries)):
            yield f"the proof for index {index} of {describe(entries)} is rejected"


@invariant("A proof is accepted only if the list has that entry at that position.")
def ForgedProofsRejected(rng: Random) -> Iterator[str]:
    """Make false claims, with a real path and with paths of the wrong length."""
    entries = random_list(rng)
    root = root_hash(entries)
    real = rng.randrange(len(entries))
    path = audit_path(entries, real)
    indexes = range(-len(entries), 2 * len(entries) + 1)
    claims = [(entries[real], index) for index in indexes if index != real]
    for entry, index in [(b"other", real), *claims]:
        for hashes in (path, path[1:], [root, *path], []):
            if verify_inclusion(entry, index, hashes, len(entries), root):
                yield (
                    f"{entry.decode()} is accepted at index {index} of "
                    f"{describe(entries)}, with a path of length {len(hashes)}"
                )


@invariant("Trees over buckets have equal roots only if their contents are equal.")
def DifferencesReachTheRoot(rng: Random) -> Iterator[str]:
    """Build trees in which several keys have the same version."""
    bits = 10 if rng.random() < 0.02 else rng.randint(1, 3)  # Large trees are slow.
    versions = [rng.randbytes(16).hex() for _ in range(2)]
    found: dict[bytes, dict[str, str]] = {}
    for _ in range(6):
        keys = rng.sample("abcde", rng.randint(0, 3))
        contents = {key: rng.choice(versions) for key in keys}
        tree = BucketTree(bits)
        for key, version in contents.items():
            tree.put(key, version)
        if (other := found.setdefault(tree.hashes[1], contents)) != contents:
            yield f"trees with the versions {other} and {contents} have the same root"


@invariant("Different writes of a key have different versions.")
def UniqueVersions(rng: Random) -> Iterator[str]:
    """Replicas that held two writes with one version would never be repaired."""
    start = rng.choice(("", "a" * round(log_uniform(rng, 1, 5000))))
    values = [start + end for end in ("", "0", "1", "10", "a", "A", " ")]
    found: dict[str, Item] = {}
    for _ in range(12):
        item = Item("fig", rng.choice((0, 1, 10, 11)), rng.choice(values))
        if (other := found.setdefault(item.version, item)) != item:
            first, second = reprlib.repr(other.value), reprlib.repr(item.value)
            yield (
                f"{first} at time {other.timestamp} and {second} at time "
                f"{item.timestamp} have the same version"
            )


MINIMAL_INPUTS = input_sweep(
    UniqueRoots,
    ProofsVerify,
    ForgedProofsRejected,
    DifferencesReachTheRoot,
    UniqueVersions,
)
