"""Find the broken law.

Write `broken_law(merge, states)`. Here `merge` is a function that takes two states and
returns a third, and `states` is a list of states that can be compared with `==`.

Test the three laws on all combinations of these states, in the order "idempotent",
"commutative", "associative". Return the name of the first law that fails, or `None` if
all three hold.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise, product
from random import Random
from typing import Any

from lessons.classroom import expect_equal

LEVEL = 1
MINUTES = 15
HINTS = [
    "The laws are equations in one, two and three states. `itertools.product` "
    "generates all pairs and triples.",
    "The result of a merge need not be in `states`, and that is not an error.",
]

Join = Callable[[Any, Any], Any]
Checker = Callable[[Join, Sequence[Any]], str | None]


def broken_law(merge: Join, states: Sequence[Any]) -> str | None: ...


def first_broken(merge: Join, states: Sequence[Any]) -> str | None:
    if any(merge(a, a) != a for a in states):
        return "idempotent"
    if any(merge(a, b) != merge(b, a) for a, b in product(states, repeat=2)):
        return "commutative"
    for a, b, c in product(states, repeat=3):
        if merge(merge(a, b), c) != merge(a, merge(b, c)):
            return "associative"
    return None


def two_laws(merge: Join, states: Sequence[Any]) -> str | None:
    found = first_broken(merge, states)
    return None if found == "associative" else found


def adjacent_pairs(merge: Join, states: Sequence[Any]) -> str | None:
    found = first_broken(merge, states)
    commutes = all(merge(a, b) == merge(b, a) for a, b in pairwise(states))
    return None if found == "commutative" and commutes else found


def first_state_only(merge: Join, states: Sequence[Any]) -> str | None:
    return first_broken(merge, states[:1])


def requires_closure(merge: Join, states: Sequence[Any]) -> str | None:
    if any(merge(a, b) not in states for a, b in product(states, repeat=2)):
        return "associative"
    return first_broken(merge, states)


stub = broken_law
solution = first_broken
BUGS = {
    "omits associativity": two_laws,
    "compares only adjacent states": adjacent_pairs,
    "tests only the first state": first_state_only,
    "rejects results that are not in the list": requires_closure,
}


def samples(attempt: Checker, rng: Random) -> Iterator[Callable[[], None]]:
    def expect(law: str | None, name: str, merge: Join, states: list[Any]) -> None:
        given = f"merge returns {name}; the states are {states}"
        expect_equal(attempt(merge, states), law, given=given)

    def numbers() -> list[int]:
        return rng.sample(range(1, 1000), 3)

    def correct_merges_pass() -> None:
        expect(None, "the maximum", max, numbers())
        sets = [frozenset({number}) for number in numbers()]
        expect(None, "the union", lambda a, b: a | b, sets)

    def addition_is_not_idempotent() -> None:
        expect("idempotent", "the sum", lambda a, b: a + b, [0, *numbers()])

    def keeping_the_local_value_in_a_tie_is_not_commutative() -> None:
        tie, other, _ = numbers()
        expect(
            "commutative",
            "the write with the later time, or the first one in a tie",
            lambda a, b: b if b[0] > a[0] else a,
            [(tie, "tea"), (other, "milk"), (tie, "jam")],
        )

    def averaging_is_not_associative() -> None:
        expect("associative", "the average", lambda a, b: (a + b) / 2, numbers())

    yield correct_merges_pass
    yield addition_is_not_idempotent
    yield keeping_the_local_value_in_a_tie_is_not_commutative
    yield averaging_is_not_associative
