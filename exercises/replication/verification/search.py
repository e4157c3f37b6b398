"""Search for a legal order.

Follow the rule *Checking a history*. Return a list of the `remaining` operations in a
legal order, starting from `value`, or `None` if there is none. The list may omit
pending operations. Recurse with `self.search`.

- `self.is_finished(remaining)` says whether only pending operations remain.
- `self.was_visited(remaining, value)` records a tuple of operations with a value, and
  says whether they have been tried before.
- `self.candidates(remaining)` returns the operations that may come next.
- `self.specification(value, op)` returns the next value and the correct result.
  `self.fits(op, result)` says whether `op` is pending or had that result.
"""

from collections.abc import Callable, Hashable, Iterator
from math import factorial
from random import Random
from typing import Any

from lessons.classroom import CheckFailed, ListingFunction, expect_equal
from lessons.minimal.verification import (
    Operation,
    register,
)

FUNCTION = ListingFunction("replication/verification", "Checker.search")
LEVEL = 2
MINUTES = 15
HINTS = [
    "If the search fails after one candidate, try the next, starting from the same "
    "value.",
    "An empty list means success, so compare the result of the recursion with `None`.",
]


def search(
    self, remaining: tuple[Operation, ...], value: Hashable
) -> list[Operation] | None: ...


stub = search
solution = FUNCTION.original()
BUGS = {
    "takes an empty order for a failure": FUNCTION.changed("rest is not None", "rest"),
    "returns the order backwards": FUNCTION.changed("[op, *rest]", "[*rest, op]"),
    "repeats dead ends": FUNCTION.changed(
        "self.was_visited(remaining, value)", "False"
    ),
    "ignores real time": FUNCTION.changed("self.candidates(remaining)", "remaining"),
}
SUBTLE_BUGS = {
    "a pending write has no effect": FUNCTION.changed(" and next_value == value", ""),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    checker = FUNCTION.class_with(attempt)
    values = rng.sample(range(1, 100), 7)
    writes = [Operation(f"writer {n}", "write", (n,), 0, 1) for n in values]

    def a_legal_order_is_returned() -> None:
        for first, last in (writes[:2], reversed(writes[:2])):
            read = Operation("alice", "read", (), 2, 3, last.args[0])
            expect_equal(
                checker().check([*writes[:2], read]),
                [first, last, read],
                given=f"concurrent writes of {values[0]} and {values[1]}, and then "
                f"a read of {read.result}",
            )

    def an_impossible_read_is_rejected_without_trying_every_order() -> None:
        steps = []

        def counting(value: Any, op: Operation) -> Any:
            steps.append(op)
            return register(value, op)

        history = [*writes, Operation("alice", "read", (), 2, 3, 100)]
        given = f"concurrent writes of `{values}`, and then a read of 100"
        expect_equal(checker(counting).check(history), None, given=given)
        if len(steps) >= (orders := factorial(len(writes))):
            raise CheckFailed(
                given=given,
                expected=f"fewer than {orders:,} steps, as no dead end is tried twice",
                actual=f"{len(steps):,} calls of the specification",
            )

    yield a_legal_order_is_returned
    yield an_impossible_read_is_rejected_without_trying_every_order
