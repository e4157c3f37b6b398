"""The arcs in the pictures of a hash ring."""

from __future__ import annotations

from itertools import pairwise

import pytest

from lessons.partitioning.hash_ring.study.shapes import arcs_of

PLACES = {"a": (0.1, 0.6, 0.35, 0.85), "b": (0.2, 0.7, 0.45, 0.95)}


def test_arcs_cover_the_circle_once_and_neighbours_differ() -> None:
    for tokens in (PLACES, {"a": (0.3,), "b": (0.3, 0.31)}, {"a": (0.2, 0.4), "b": ()}):
        arcs = list(arcs_of(tokens))
        assert sum(end - start for _, start, end in arcs) == pytest.approx(1)
        assert len(arcs) == 1 or all(
            one[0] != other[0] for one, other in pairwise([*arcs, arcs[0]])
        )
    assert list(arcs_of({"a": (0.2,), "b": (0.7,)})) == [
        ("a", 0.7, 1.2),
        ("b", 0.2, 0.7),
    ]
