"""Find the buckets in which two replicas differ.

Return the numbers of the leaves whose hashes differ from the peer's, as a tuple in any
order. Do not look below a node whose hashes are equal.

- The root is node 1, and the children of node n are 2n and 2n + 1. All leaves have the
  same depth.
- `self.tree.hashes[n]` is our hash of a node, which is a leaf if
  `n in self.tree.buckets`.
- `await self.call(peer, GetHashes(nodes), timeout=0.2)` asks about a tuple of nodes.
  The reply's `hashes` are in the same order. Leave a `TimedOut` to your caller.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.classroom import CheckFailed, ListingFunction, expect_equal
from lessons.minimal.merkle_trees import (
    GetHashes,
    Replica,
)
from lessons.sim import Simulation

FUNCTION = ListingFunction("foundations/merkle_trees", "Replica.differing_buckets")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Ask about one whole level in each round trip, starting with `(1,)`.",
    "Keep the nodes that differ. Stop if there are none, or if they are leaves. "
    "Otherwise, continue with their children.",
]


async def differing_buckets(self, peer: str) -> tuple[int, ...]: ...


stub = differing_buckets
solution = FUNCTION.original()
BUGS = {
    "does not descend": FUNCTION.changed("= (1,)", "= tuple(self.tree.buckets)"),
    "follows only one difference": FUNCTION.changed(
        "for n in differing for", "for n in differing[:1] for"
    ),
    "forgets the right child": FUNCTION.changed("2 * n, 2 * n + 1", "2 * n,"),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    def expect(count: int) -> None:
        asked: list[int] = []

        class Counting(Replica):
            def on_get_hashes(self, sender: str, request: GetHashes) -> None:
                asked.extend(request.nodes)
                super().on_get_hashes(sender, request)

        sim = Simulation(1)
        sim.add("n1", FUNCTION.class_with(attempt), bits=4, period=1000)
        sim.add("n2", Counting, bits=4, period=1000)
        sim.run(until=0.01)
        ours = sim.node("n1")
        keys = [f"key {number}" for number in rng.sample(range(1000), count)]
        for key in keys:
            sim.node(rng.choice(["n1", "n2"])).tree.put(key, "new")
        leaves = sorted({ours.tree.bucket_of(key) for key in keys})
        given = f"two trees with the leaves 16 to 31, of which `{leaves}` differ"
        found = sim.complete("n1", ours.differing_buckets("n2"))
        if isinstance(found, tuple):
            found = tuple(sorted(found))
        expect_equal(found, tuple(leaves), given=given)
        differing = {leaf >> height for leaf in leaves for height in range(5)}
        if needless := [n for n in asked if n > 1 and n // 2 not in differing]:
            raise CheckFailed(
                given=given,
                expected="no request for a node whose parent's hashes are equal",
                actual=f"it asked for `{needless}`",
            )

    def equal_trees_need_only_the_root() -> None:
        expect(0)

    def one_difference_needs_only_one_path() -> None:
        expect(1)

    def several_differences_are_all_found() -> None:
        expect(6)

    yield equal_trees_need_only_the_root
    yield one_difference_needs_only_one_path
    yield several_differences_are_all_found
