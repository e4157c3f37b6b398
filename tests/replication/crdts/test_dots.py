"""Causal contexts and dotted version vectors."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.replication.crdts.dots import CausalContext, DottedVersion
from lessons.replication.crdts.errors import BadState
from lessons.replication.crdts.validation import Dot

DOTS = st.sets(st.tuples(st.sampled_from(["alice", "bob"]), st.integers(1, 6)))


def dots_of(context: CausalContext) -> set[Dot]:
    return {
        (name, number)
        for name in ("alice", "bob")
        for number in range(1, 9)
        if (name, number) in context
    }


@pytest.mark.extended
@given(mine=DOTS, theirs=DOTS)
def test_a_context_behaves_like_a_set_of_dots(mine: set[Dot], theirs: set[Dot]) -> None:
    context, other = CausalContext.of(mine), CausalContext.of(theirs)
    assert dots_of(context) == mine and context.size == len(mine)
    assert (context <= other) is (mine <= theirs)
    assert (context == other) is (mine == theirs), "one set has one form"
    assert context.merge(other) is (not theirs <= mine)
    assert dots_of(context) == mine | theirs == dots_of(CausalContext.of(mine | theirs))
    assert context == CausalContext.of(mine | theirs)
    assert CausalContext.of_data("context", context.data()) == context


@given(dots=DOTS)
def test_the_next_dot_is_new_and_is_added_to_the_context(dots: set[Dot]) -> None:
    context = CausalContext.of(dots)
    dot = context.next("alice")
    assert dot not in dots and dots_of(context) == dots | {dot}
    assert (
        dot[1]
        == max([number for name, number in dots if name == "alice"], default=0) + 1
    )


def test_a_dot_needs_a_valid_replica_name() -> None:
    context = CausalContext()
    with pytest.raises(BadState, match="replica is '': it must not be empty"):
        context.next("")
    nobody: Any = ["alice"]
    with pytest.raises(BadState, match=r"replica is \['alice'\]: it must be a string"):
        context.next(nobody)
    assert context == CausalContext()


def test_contiguous_dots_move_from_the_cloud_to_the_vector() -> None:
    context = CausalContext.of([("alice", 1), ("alice", 3)])
    assert (context.vector, context.cloud) == ({"alice": 1}, {("alice", 3)})
    context.merge(CausalContext.one(("alice", 2)))
    assert (context.vector, context.cloud) == ({"alice": 3}, set())


def test_dotted_versions_determine_happens_before() -> None:
    first = DottedVersion(("alice", 1), {})
    beside = DottedVersion(("bob", 1), {})
    after = DottedVersion(("bob", 2), {"alice": 1, "bob": 1})
    gap = DottedVersion(("alice", 3), {"alice": 1})
    assert after.saw(first) and after.saw(beside) and not first.saw(after)
    assert (
        first.concurrent(beside)
        and not first.concurrent(after)
        and not first.concurrent(first)
    )
    assert not gap.saw(DottedVersion(("alice", 2), {})), (
        "a plain version vector could not tell: it would say {alice: 3}"
    )


@pytest.mark.parametrize(
    ("data", "words"),
    [
        ([], "context has .*: it must have the fields vector, cloud"),
        (
            {"vector": {"alice": 0}, "cloud": []},
            r"context.vector\['alice'\] is 0: it must be an integer, 1 or more",
        ),
        (
            {"vector": {"": 1}, "cloud": []},
            "a key of context.vector is '': it must not be empty",
        ),
        (
            {"vector": {}, "cloud": [["alice"]]},
            r"context.cloud\[0\] is \['alice'\]: it must be a list of 2 values",
        ),
        (
            {"vector": {}, "cloud": [["alice", 2], ["alice", 2]]},
            "it must not contain duplicates",
        ),
    ],
)
def test_an_untrusted_context_is_validated(data: object, words: str) -> None:
    with pytest.raises(BadState, match=words):
        CausalContext.of_data("context", data)
