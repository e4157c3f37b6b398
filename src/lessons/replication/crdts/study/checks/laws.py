"""The requirements on a state-based CRDT, as checks of some states."""

from collections.abc import Iterator
from itertools import product
from typing import Any

from lessons.node import render


def differ(left: Any, right: Any) -> bool:
    """Compare two states, including the metadata that decides later merges."""
    if left == right:
        return False
    # A correct merge may drop redundant metadata that an update has left behind.
    return bool(left.value != right.value or left.merge(left) != right.merge(right))


def contrast(left: Any, right: Any) -> str:
    """Show two different states, by their values if those tell them apart."""
    if left.value != right.value:
        return f"{left.value} and {right.value}"
    return f"{render(left)} and {render(right)}"


def MergeLaws(*states: Any) -> Iterator[str]:
    """The merge is idempotent, commutative and associative."""
    for x, y, z in product(states, repeat=3):
        sides = {
            "idempotent": (x, x.merge(x)),
            "commutative": (x.merge(y), y.merge(x)),
            "associative": (x.merge(y).merge(z), x.merge(y.merge(z))),
        }
        for law, (left, right) in sides.items():
            if differ(left, right):
                yield f"the merge is not {law}, giving {contrast(left, right)}"


def Inflationary(before: Any, after: Any) -> Iterator[str]:
    """Merging the old state does not undo an update."""
    merged = after.merge(before)
    if merged.value != after.value:
        yield f"merging the state from before the update gives {merged.value} again"
    elif differ(merged, after):
        yield f"the old state changes the new one: compare {contrast(after, merged)}"
