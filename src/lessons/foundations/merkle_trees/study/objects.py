"""Pictures of the reader's own Merkle trees: the top hashes, and what each covers."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from lessons.foundations.merkle_trees.buckets import all_versions
from lessons.node.plain_data import counted
from lessons.notebook.picture import Picture, fitted
from lessons.notebook.values import brief
from lessons.viz.draw import Chip, Content, Responsive, Sketch, Text
from lessons.viz.draw.geometry import Point

if TYPE_CHECKING:
    from lessons.foundations.merkle_trees import KeyTree, MerkleTree
    from lessons.minimal.merkle_trees import BucketTree

DIGITS = 6
COLUMN = 82
LEVEL = 54

#: These take a node's depth, and its number within that level, both counted from 0.
HashAt = Callable[[int, int], bytes]
LinesAt = Callable[[int, int], list[str]]


def draw_bucket_tree(tree: BucketTree) -> Picture:
    """Draw the listing's tree, with the keys below the hashes that cover them."""

    def keys(depth: int, number: int) -> list[str]:
        span = 1 << (tree.bits - depth)
        first = (2**depth + number) * span
        buckets = range(first, first + span)
        return _key_lines(key for bucket in buckets for key in tree.buckets[bucket])

    total = counted(sum(map(len, tree.buckets.values())), "key")
    title = f"{type(tree).__name__} with {total} in {counted(2**tree.bits, 'bucket')}"
    return _picture(title, tree.bits, lambda depth, n: tree.hashes[2**depth + n], keys)


def draw_key_tree(tree: KeyTree) -> Picture:
    """Draw the full package's tree of buckets."""

    def keys(depth: int, number: int) -> list[str]:
        return _key_lines(dict(all_versions(tree.node(2**depth + number))))

    total = counted(len(tree.versions()), "key")
    title = f"{type(tree).__name__} with {total} in {counted(2**tree.bits, 'bucket')}"
    return _picture(title, tree.bits, lambda d, n: tree.node(2**d + n).hash, keys)


def draw_merkle_tree(tree: MerkleTree) -> Picture:
    """Draw a tree over a list. It stores only hashes, so entries appear by index."""
    height = max(0, len(tree) - 1).bit_length()

    def hash_at(depth: int, number: int) -> bytes:
        return tree.subtree_hash(height - depth, number) if depth else tree.root

    def entries(depth: int, number: int) -> list[str]:
        span = 1 << (height - depth)
        covered = range(len(tree))[number * span : (number + 1) * span]
        if len(covered) > 1:
            return ["entries", f"{covered[0]:,} to", f"{covered[-1]:,}"]
        return [f"entry {covered[0]:,}" if covered else "empty"]

    title = f"{type(tree).__name__} with {counted(len(tree), 'entry', 'entries')}"
    return _picture(title, height, hash_at, entries)


def _key_lines(keys: Iterable[str]) -> list[str]:
    listed = sorted(keys)
    if len(listed) > 4:
        return [counted(len(listed), "key")]
    return [fitted(brief(key), COLUMN - 6) for key in listed] or ["empty"]


def _picture(title: str, height: int, hash_at: HashAt, lines_at: LinesAt) -> Picture:
    def levels(limit: int) -> Content:
        note = f"Each hash is cut to {DIGITS} digits."
        if height > limit:
            note += f" Not shown: {counted(height - limit, 'lower level')}."
        return [_tree(min(height, limit), hash_at, lines_at), Text(note, tone="muted")]

    alt = f"The root hash begins with {hash_at(0, 0).hex()[:DIGITS]}."
    return Picture(title, Responsive(levels(3), levels(2)), alt=alt)


def _tree(bottom: int, hash_at: HashAt, lines_at: LinesAt) -> Sketch:
    leaves = [lines_at(bottom, n) for n in range(2**bottom) if hash_at(bottom, n)]
    sketch = Sketch(
        COLUMN * len(leaves), LEVEL * bottom + 40 + 17 * max(map(len, leaves))
    )

    def add(depth: int, number: int) -> Point:
        """Draw a subtree, and return the top of its root."""
        text = hash_at(depth, number).hex()[:DIGITS]
        y = depth * LEVEL
        if depth == bottom:
            x = (number + 0.5) * COLUMN
            for row, line in enumerate(leaves[number]):
                sketch.text(f"leaf {number} {row}", x, y + 40 + 17 * row, line)
            sketch.phrases.append(f"{text} covers {' '.join(leaves[number])}")
        elif not hash_at(depth + 1, 2 * number + 1):  # An only child takes its place.
            return add(depth + 1, 2 * number)
        else:
            children = [add(depth + 1, 2 * number + side) for side in (0, 1)]
            x = sum(child_x for child_x, _ in children) / 2
            for side, child in enumerate(children):
                sketch.line(f"edge {depth} {number} {side}", (x, y + 26), child, "line")
        sketch.put(x, y + 13, Chip(text, mono=True, tone=None if depth else "new"))
        return x, y

    add(0, 0)
    return sketch
