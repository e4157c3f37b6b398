"""Checks of the minimal module, and its R-tree as an index of the full package."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product
from random import Random

from lessons.check import invariant
from lessons.minimal import spatial_database as minimal
from lessons.storage.spatial_database import BBox
from lessons.storage.spatial_database.indexes import BoxScan
from lessons.storage.spatial_database.orientation import in_polygon
from lessons.storage.spatial_database.study.checks import invariants


class MinimalIndex(BoxScan):
    """Answers window queries with ``minimal.RTree``, which a deletion rebuilds."""

    def __init__(self, max_entries: int = 10) -> None:
        super().__init__()
        self.max_entries = max_entries
        self._tree: minimal.RTree | None = None

    @property
    def tree(self) -> minimal.RTree:
        """The tree of the current boxes, which is built on demand."""
        if self._tree is None:
            self._tree = minimal.RTree(self.max_entries)
            for id, box in self.boxes.items():
                self._tree.insert(id, minimal.Rect(*box))
        return self._tree

    def insert(self, id: str, box: BBox) -> None:
        super().insert(id, box)
        if self._tree is not None:
            self._tree.insert(id, minimal.Rect(*box))

    def delete(self, id: str) -> None:
        super().delete(id)
        self._tree = None

    def search(self, window: BBox) -> list[str]:
        self.tree.visited = 0
        found = list(self.tree.search(minimal.Rect(*window)))
        self.visited += self.tree.visited
        return found


def random_box(rng: Random) -> minimal.Rect:
    """Return a rectangle, a line or a point on a small grid around the origin."""
    x, y = rng.choices(range(-3, 9), k=2)
    width, height = rng.choices(range(rng.choice((1, 4, 10))), k=2)
    return minimal.Rect(x, y, x + width, y + height)


def random_tree(rng: Random) -> minimal.RTree:
    """Return a tree of fewer than 40 rectangles."""
    tree = minimal.RTree(rng.randint(3, 8))
    for number in range(rng.randrange(40)):
        tree.insert(str(number), random_box(rng))
    return tree


@invariant("Key ranges cover a window, and exactly so if squares may be single cells.")
def RangesCoverTheWindow(rng: Random) -> Iterator[str]:
    """Scan an index that has a row in every cell, or up to two."""
    window = random_box(rng)
    bits = rng.randint(1, 4)
    counts = rng.choice(((1,), (0, 1, 2)))
    cells = {
        f"{name} in the cell {cell}": cell
        for cell in product(range(2**bits), repeat=2)
        for name in "AB"[: rng.choice(counts)]
    }
    index = sorted((minimal.z_order(x, y, bits), id) for id, (x, y) in cells.items())
    inside = {
        id for id, at in cells.items() if BBox(*at, *at).intersects(BBox(*window))
    }
    for size in (1, rng.randint(2, 5)):
        found = list(minimal.scan(index, minimal.key_ranges(window, bits, size)))
        if missed := inside - set(found):
            yield f"the ranges for {window} miss row {min(missed)}"
        if size == 1 and len(found) > len(inside):
            yield f"{window} has {len(inside)} rows, but its ranges have {len(found)}"


@invariant("An R-tree answers queries as a full scan does.")
def TreeMatchesFullScan(rng: Random) -> Iterator[str]:
    """Run a window query and a nearest-neighbour query."""
    tree = random_tree(rng)
    boxes = {id: BBox(*box) for id, box in tree.boxes.items()}
    window = random_box(rng)
    found = list(tree.search(window))
    for id, box in boxes.items():
        if found.count(id) != int(box.intersects(BBox(*window))):
            yield f"a search of {window} has {found.count(id)} of the box {tuple(box)}"
    at = (rng.randint(-5, 12), rng.randint(-5, 12))
    ranked = [(round(distance, 6), id) for distance, id in tree.nearest(at)]
    exact = {
        id: round(box.min_distance(BBox(*at, *at)), 6) for id, box in boxes.items()
    }
    if sorted(id for _, id in ranked) != sorted(boxes):
        yield f"the neighbours of {at} do not include each box exactly once"
    for (distance, id), least in zip(ranked, sorted(exact.values()), strict=False):
        if not distance == exact[id] == least:
            yield (
                f"from {at}, the next box is {least} away, but the search gives "
                f"{tuple(boxes[id])} and the distance {distance}"
            )


@invariant("A polygon query finds exactly the points inside it or on its boundary.")
def PointsAreLocated(rng: Random) -> Iterator[str]:
    """Compare ray casting with that of the full package, at every point of a grid."""
    ring = [(rng.randrange(5), rng.randrange(5)) for _ in range(rng.randint(3, 6))]
    ring.append(ring[0])
    parts = ("interior", "boundary", "exterior")
    tree = minimal.RTree()
    wanted = []
    for x, y in product(range(5), range(5)):
        part = parts[in_polygon((float(x), float(y)), (tuple(ring),))]
        if (answer := minimal.locate((x, y), ring)) != part:
            yield f"{(x, y)} belongs to the {part} of {ring}, not the {answer}"
        tree.insert(f"{x},{y}", minimal.Rect(x, y, x, y))
        if part != "exterior":
            wanted.append(f"{x},{y}")
    if (found := sorted(minimal.points_in_polygon(tree, ring))) != wanted:
        yield f"a search of {ring} gives {found} instead of {wanted}"


@invariant("A search finds every row that a full scan finds.")
def NoFalseNegatives(rng: Random) -> Iterator[str]:
    """Search for each row's own box, keeping the rows outside the tree."""
    tree = minimal.RTree(rng.randint(3, 8))
    boxes = [random_box(rng) for _ in range(rng.randint(1, 30))]
    rows = rng.choices(boxes, k=len(boxes))  # Some rows have the same box.
    for number, box in enumerate(rows):
        tree.insert(str(number), box)
    for number, box in enumerate(rows):
        if str(number) not in tree.search(box):
            yield f"among {len(rows)} rows, the window {tuple(box)} misses an equal box"


@invariant("Each entry's box is exactly the bounding box of the rows below it.")
def BoundingBoxesAreMinimal(rng: Random) -> str | None:
    """Check a random tree."""
    return invariants.BoundingBoxesAreMinimal(random_tree(rng))


@invariant("All leaves are at the same depth, and nodes are 40% to 100% full.")
def TreeIsBalanced(rng: Random) -> str | None:
    """Check a random tree."""
    return invariants.TreeIsBalanced(random_tree(rng))


CHECKS = (
    NoFalseNegatives,
    BoundingBoxesAreMinimal,
    TreeIsBalanced,
    RangesCoverTheWindow,
    TreeMatchesFullScan,
    PointsAreLocated,
)
