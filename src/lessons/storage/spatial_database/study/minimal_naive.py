"""Wrong versions of the minimal R-tree, and a comparison that exposes them."""

from collections.abc import Iterator, Sequence

from lessons.check import Counterexample, PropertyCheck
from lessons.minimal.spatial_database import (
    Entry,
    Rect,
    RTree,
    TreeNode,
    enlargement,
    quadratic_split,
)


class FollowsOnePath(RTree):
    """Descends into only one child, as a B-tree does."""

    def search(self, window: Rect) -> Iterator[str]:
        stack = [self.root]
        while stack:
            self.visited += 1
            for box, child in stack.pop().entries:
                if not box.intersects(window):
                    continue  # Nothing inside this box can intersect the window.
                if isinstance(child, TreeNode):
                    stack.append(child)
                    break
                else:
                    yield child


class RequiresCovering(RTree):
    """Skips a box unless all of it is inside the window."""

    def search(self, window: Rect) -> Iterator[str]:
        stack = [self.root]
        while stack:
            self.visited += 1
            for box, child in stack.pop().entries:
                if not window.covers(box):
                    continue
                if isinstance(child, TreeNode):
                    stack.append(child)
                else:
                    yield child


class KeepsOldBoxes(RTree):
    """Updates a parent's entry only if the child splits."""

    def insert_below(self, node: TreeNode, new: Entry) -> list[Entry]:
        if node.level == 0:
            node.entries.append(new)
        else:
            best = min(
                node.entries,
                key=lambda entry: (enlargement(entry.box, new.box), entry.box.area),
            )
            assert isinstance(best.child, TreeNode)
            position = node.entries.index(best)
            replacements = self.insert_below(best.child, new)
            if len(replacements) == 2:
                node.entries[position : position + 1] = replacements
        if len(node.entries) <= self.max_entries:
            return [node.as_entry()]
        groups = quadratic_split(node.entries, self.min_entries)
        return [TreeNode(node.level, group).as_entry() for group in groups]


def NoFalseNegatives(tree: RTree, window: Rect) -> str | None:
    """A search finds every row that a full scan finds."""
    expected = {id for id, box in tree.boxes.items() if box.intersects(window)}
    missed = expected - set(tree.search(window))
    if missed:
        return f"the window {tuple(window)} misses {', '.join(sorted(missed))}"
    return None


def _tree(design: type[RTree], points: Sequence[tuple[int, int]]) -> RTree:
    tree = design()
    for x, y in dict.fromkeys(points):
        tree.insert(f"({x}, {y})", Rect(x, y, x, y))
    return tree


def _diagonal(low: int, high: int) -> PropertyCheck:
    points = [(number, number) for number in range(6)]
    return PropertyCheck(
        NoFalseNegatives,
        lambda design: (_tree(design, points), Rect(low, low, high, high)),
    )


SHOWN = (
    Counterexample(
        "follow only one path",
        FollowsOnePath,
        RTree,
        "NoFalseNegatives",
        _diagonal(1, 4),
        "The window intersects two leaves, but only the first is read.",
        "Guttman 1984, section 3.1",
    ),
    Counterexample(
        "descend only into boxes inside the window",
        RequiresCovering,
        RTree,
        "NoFalseNegatives",
        _diagonal(1, 5),
        "A leaf that is partly outside the window still holds matching rows.",
        "",
    ),
    Counterexample(
        "update boxes only after a split",
        KeepsOldBoxes,
        RTree,
        "NoFalseNegatives",
        _diagonal(5, 6),
        "The last point is stored in a leaf whose box does not cover it.",
        "Guttman 1984, section 3.2",
    ),
)
