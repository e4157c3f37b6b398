"""Experiments on the number of hashes and keys that a comparison sends."""

from __future__ import annotations

from collections.abc import Mapping
from random import Random

from lessons.foundations.merkle_trees import KeyTree, TreeReply, difference, sha256


def run_comparison(
    local: KeyTree, remote: KeyTree
) -> tuple[frozenset[str], list[TreeReply]]:
    """Compare two trees; return the differing keys and all the replies."""
    walk = difference(local)
    replies: list[TreeReply] = []
    request = next(walk)
    while True:
        replies.append(remote.answer(request))
        try:
            request = walk.send(replies[-1])
        except StopIteration as end:
            return end.value, replies


def stores(
    keys: int, differing: int, seed: int = 1
) -> tuple[Mapping[str, str], Mapping[str, str]]:
    """Return the versions of two stores that differ in ``differing`` random keys."""
    entries = {f"user:{number}": "1" for number in range(keys)}
    newer = Random(seed).sample(sorted(entries), differing)
    return entries, {**entries, **dict.fromkeys(newer, "2")}


# Helpers for the exercise on invertible Bloom filters (Eppstein et al., 2011).

CHECK = 32  # checksum bits


def with_checksum(item: int) -> int:
    """Append a 32-bit checksum to ``item``."""
    return item << CHECK | int.from_bytes(sha256(b"%d" % item)[:4], "big")


def has_valid_checksum(value: int) -> bool:
    """Return whether the checksum is valid, which is unlikely for a mix of items."""
    return value > 0 and with_checksum(value >> CHECK) == value


def cells_of(number: int, cells: int) -> list[int]:
    """Return the three cells of an item, one in each third of the table."""
    digest = sha256(b"%d" % number)
    third = cells // 3
    return [
        at * third + int.from_bytes(digest[4 * at : 4 * at + 4], "big") % third
        for at in range(3)
    ]
