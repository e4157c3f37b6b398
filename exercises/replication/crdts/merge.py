"""Merge two OR-Sets.

Return a new `ORSet(entries, context)` that keeps every addition which neither side has
removed. Change neither `self` nor `other`.

- `entries` is a `frozenset`. Each entry has an `element`, a `replica` and a `counter`.
  The last two are its dot.
- `context` maps each replica to the highest counter seen. `self.has_seen(entry)` says
  whether it covers an entry's dot.
- `pointwise_max(first, second)` takes the larger number for each replica.
"""

from collections.abc import Callable, Iterator
from copy import deepcopy
from random import Random
from typing import Any

from lessons.classroom import ListingFunction, expect_call, expect_equal
from lessons.minimal.crdts import (
    ORSet,
)

FUNCTION = ListingFunction("replication/crdts", "ORSet.merge")
LEVEL = 2
MINUTES = 15
HINTS = [
    "If only one side has an entry, the other has either removed it or never seen it."
    " Its context tells you which.",
    "Compare entries, not elements. The same element can be added twice, and a "
    "removal affects only the additions that it has observed.",
]


def merge(self, other: ORSet) -> ORSet: ...


stub = merge
solution = FUNCTION.original()
BUGS = {
    "takes the union": FUNCTION.changed("self.entries & other", "self.entries | other"),
    "compares elements": FUNCTION.changed(
        "self.entries & other.entries",
        "frozenset(e for e in self.entries if e.element in other.value)",
    ),
    "drops shared entries": FUNCTION.changed(
        "self.entries & other.entries", "frozenset()"
    ),
    "keeps its own context": FUNCTION.changed(
        "pointwise_max(self.context, other.context)", "self.context"
    ),
    "changes its own context": FUNCTION.changed(
        "pointwise_max(self.context, other.context)",
        "self.context.update(pointwise_max(self.context, other.context)) "
        "or self.context",
    ),
}
SUBTLE_BUGS = {
    "overwrites the context": FUNCTION.changed(
        "pointwise_max(self.context, other.context)", "self.context | other.context"
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    items = ["milk", "eggs", "tea", "jam", "rice", "salt", "soap"]
    first, second, third = rng.sample(items, 3)
    shared = ORSet().add("a", first)

    def expect(one: ORSet, other: ORSet, merged: ORSet) -> None:
        expect_call(attempt, one, other, returns=merged)
        expect_call(attempt, other, one, returns=merged)

    def the_additions_of_both_sides_are_kept() -> None:
        ours = shared.add("b", second)
        expect(ours, shared.add("c", third), ours.add("c", third))

    def a_removed_entry_stays_removed() -> None:
        removed = shared.remove(first)
        expect(shared, removed, removed)

    def an_element_that_is_added_again_keeps_only_its_new_entry() -> None:
        again = shared.remove(first).add("b", first)
        expect(shared, again, again)

    def neither_set_is_changed() -> None:
        sets = {"self": shared.add("b", second), "other": shared.add("c", third)}
        used = deepcopy(sets)
        attempt(*used.values())
        for name, before in sets.items():
            expect_equal(used[name], before, given=f"`{name}`, after a merge")

    yield the_additions_of_both_sides_are_kept
    yield a_removed_entry_stays_removed
    yield an_element_that_is_added_again_keeps_only_its_new_entry
    yield neither_set_is_changed
