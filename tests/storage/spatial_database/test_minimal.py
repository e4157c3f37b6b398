"""The minimal spatial index against full scans and the full package."""

from itertools import product
from random import Random

import pytest

from lessons.minimal import spatial_database as minimal
from lessons.storage.spatial_database import SpatialTable, z_order
from lessons.storage.spatial_database.study import figures, view
from lessons.storage.spatial_database.study.checks import naive
from lessons.storage.spatial_database.study.checks.invariants import (
    TreeIsBalanced,
)
from lessons.storage.spatial_database.study.minimal_checks import CHECKS, random_tree


def test_keys_are_those_of_the_full_package():
    for x, y in product(range(8), range(8)):
        assert minimal.z_order(x, y, 3) == z_order(x, y, 3)


@pytest.mark.parametrize("seeds", [40, pytest.param(1000, marks=pytest.mark.extended)])
def test_agrees_with_the_reference(seeds):
    for seed in range(seeds):
        assert [problem for check in CHECKS for problem in check(Random(seed))] == []
        assert TreeIsBalanced(random_tree(Random(seed))) is None


def test_nearest_neighbour_search_reads_only_the_nodes_that_it_needs():
    tree = figures.example_tree()
    assert next(tree.nearest((8, 6))) == (2, "J")
    assert tree.visited == 3


def test_only_the_prefix_search_violates_the_opening_invariant():
    assert "broken" in str(view.cafe_run(naive.SinglePrefixSearch))
    assert "broken" not in str(view.cafe_run(SpatialTable))
