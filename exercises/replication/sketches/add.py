"""Add an item to a HyperLogLog.

Use `self.p` bits of the item's hash to choose a register. The item's rank is one more
than the number of trailing zeros in the other bits (leading zeros work equally well).
Each register keeps the highest rank that it has seen.

- `hash64(item)` returns a random-looking integer of 64 bits.
- `self.cells` is the list of the `2**self.p` registers, which start at 0.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.classroom import CheckFailed, ListingFunction, expect_equal
from lessons.minimal.sketches import (
    HyperLogLog,
)

FUNCTION = ListingFunction("replication/sketches", "HyperLogLog.add")
LEVEL = 2
MINUTES = 15
HINTS = [
    "`divmod(hash64(item), len(self.cells))` splits the hash into the other bits and "
    "the register.",
    "Start with rank 1, and halve the other bits while they are even. There are only "
    "`64 - self.p` of them, and all could be zero.",
]


def add(self, item: str) -> None: ...


stub = add
solution = FUNCTION.original()
BUGS = {
    "ranks start at 0": FUNCTION.changed("rank = 1", "rank = 0"),
    "keeps the latest rank": FUNCTION.changed(
        "max(self.cells[register], rank)", "rank"
    ),
    "uses the same bits twice": FUNCTION.changed(
        "rank = 1", "rest, rank = hash64(item), 1"
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    first = rng.randrange(10**6)
    items = [f"user {first + number}" for number in range(10_000)]

    def sketch_of(added: list[str], p: int) -> HyperLogLog:
        sketch = HyperLogLog(p)
        for item in added:
            attempt(sketch, item)
        return sketch

    def an_item_raises_one_register() -> None:
        for item in items[:20]:
            raised = sum(rank > 0 for rank in sketch_of([item], 4).cells)
            given = f"the number of registers above 0 after adding only “{item}”"
            expect_equal(raised, 1, given=given)

    def order_and_repetition_do_not_matter() -> None:
        some = items[:50]
        expect_equal(
            sketch_of(some[::-1] * 2, 4).cells,
            sketch_of(some, 4).cells,
            given="the registers if 50 items are added twice and backwards, "
            "compared with once and forwards",
        )

    def the_estimate_is_close() -> None:
        estimate = sketch_of(items, 9).count()
        if not 7000 <= estimate <= 13_000:  # More than six standard errors.
            raise CheckFailed(
                given="10,000 distinct items, and 512 registers",
                expected="an estimate within 30%",
                actual=f"{estimate:,.0f}",
            )

    yield an_item_raises_one_register
    yield order_and_repetition_do_not_matter
    yield the_estimate_is_close
