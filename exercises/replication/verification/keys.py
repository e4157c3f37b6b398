"""Check each key separately.

In the history of a key-value store, an operation's first argument is its key: a write
has the arguments `(key, value)`, a read `(key,)`, and a compare-and-set
`(key, expected, new)`. Every key starts at 0.

Write `broken_keys(history)`, which uses `Checker` to return the set of keys whose
operations are not linearizable. `op._replace(args=...)` copies an operation with other
arguments.
"""

from collections.abc import Callable, Hashable, Iterator, Sequence
from random import Random

from lessons.classroom import expect_equal
from lessons.minimal.verification import Checker, Operation
from lessons.replication.verification.study.histories import parse

LEVEL = 2
MINUTES = 15
HINTS = [
    "Group the operations by key, and remove the key from their arguments.",
    "An empty list is a legal order too. Only None means that there is none.",
]

History = Sequence[Operation]


def broken_keys(history: History) -> set[Hashable]: ...  # type: ignore[empty-body]


def key_by_key(history: History) -> set[Hashable]:
    groups: dict[Hashable, list[Operation]] = {}
    for op in history:
        key, *args = op.args
        groups.setdefault(key, []).append(op._replace(args=tuple(args)))
    return {key for key, group in groups.items() if Checker().check(group) is None}


def rejects_empty_orders(history: History) -> set[Hashable]:
    answered = {op.args[0] for op in history if not op.pending}
    return key_by_key(history) | ({op.args[0] for op in history} - answered)


stub = broken_keys
solution = key_by_key
BUGS = {
    "drops pending operations": lambda history: key_by_key(
        [op for op in history if not op.pending]
    ),
    "stops at one key": lambda history: set(list(key_by_key(history))[:1]),
    "mistakes an empty order for a failure": rejects_empty_orders,
}


def samples(
    attempt: Callable[[History], set[Hashable]], rng: Random
) -> Iterator[Callable[[], None]]:
    x, y = rng.sample("abcdefghijk", 2)

    def expect(drawing: str, keys: set[str]) -> None:
        expect_equal(attempt(parse(drawing)), keys, given=drawing)

    def keys_do_not_affect_each_other() -> None:
        expect(f"alice [write {x} 1] [cas {y} 0 2 = True] [read {x} = 1]", set())
        expect(f"alice [write {x} 1] [read {y} = 1]", {y})

    def every_broken_key_is_reported() -> None:
        expect(f"alice [write {x} 1] [read {y} = 1] [read {x} = 0]", {x, y})

    def a_pending_write_may_or_may_not_take_effect() -> None:
        expect(f"alice [write {x} 1 ...\nbob     [read {x} = 1]", set())
        expect(f"alice [write {x} 1 ...", set())

    yield keys_do_not_affect_each_other
    yield every_broken_key_is_reported
    yield a_pending_write_may_or_may_not_take_effect
