"""Choose the replicas of a position.

Return the names of the first `count` distinct nodes clockwise from `position`, in that
order. `count` is at least 1. Raise `ValueError` if the ring has too few nodes.

- `self.tokens` is the sorted list of tokens. Each has a `position` and a `node`, and a
  node may have many.
- `self.successor(position)` returns the index of the first token at or after a
  position, wrapping around at the end.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.hash_ring import (
    Token,
)

FUNCTION = ListingFunction("partitioning/hash_ring", "Ring.preference_list")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Start at the successor, and use `%` to wrap around.",
    "Visit each token at most once, so that the loop also ends on a ring with too few"
    " nodes.",
]


def preference_list(self, position: int, count: int) -> list[str]: ...


stub = preference_list
solution = FUNCTION.original()
BUGS = {
    "ignores the position": FUNCTION.changed("self.successor(position)", "0"),
    "walks anticlockwise": FUNCTION.changed("start + step", "start - step"),
    "repeats a node": FUNCTION.changed("token.node not in nodes", "True"),
    "does not raise an error": FUNCTION.changed(
        "raise ValueError", "return ValueError"
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    positions = sorted(rng.sample(range(2, 100, 2), 6))
    a, b, c, d = rng.sample("ABCD", 4)

    def expect(owners: list[str], position: int, count: int, expected: object) -> None:
        ring = FUNCTION.class_with(attempt)(list(map(Token, positions, owners)))
        tokens = ", ".join(f"{each.node} at {each.position}" for each in ring.tokens)
        try:
            actual = ring.preference_list(position, count)
        except ValueError:
            actual = ValueError
        given = f"position {position} and count {count}, with the tokens {tokens}"
        expect_equal(actual, expected, given=given)

    def the_walk_goes_clockwise_and_wraps_around() -> None:
        expect([a, b, c, d], positions[1] - 1, 2, [b, c])
        expect([a, b, c, d], positions[2], 4, [c, d, a, b])
        expect([a, b, c, d], positions[3] + 1, 1, [a])

    def a_chosen_node_is_skipped() -> None:
        expect([d, a, a, b, a, c], positions[1], 3, [a, b, c])

    def too_few_nodes_are_an_error() -> None:
        expect([a, b, a, b], positions[0], 3, ValueError)

    yield the_walk_goes_clockwise_and_wraps_around
    yield a_chosen_node_is_skipped
    yield too_few_nodes_are_an_error
