"""The minimal spatial index against full scans and the full package."""

from itertools import product

import pytest

from lessons.check import sweep
from lessons.minimal import spatial_database as minimal
from lessons.storage.spatial_database import SpatialTable, z_order
from lessons.storage.spatial_database.study import figures, view
from lessons.storage.spatial_database.study.checks import naive
from lessons.storage.spatial_database.study.checks.random_inputs import MINIMAL_SWEEP
from tests.effort import FURTHER


def test_keys_are_those_of_the_full_package():
    for x, y in product(range(8), range(8)):
        assert minimal.z_order(x, y, 3) == z_order(x, y, 3)


@pytest.mark.extended
@pytest.mark.parametrize("seeds", [25, pytest.param(500, marks=FURTHER)])
def test_agrees_with_the_reference(seeds):
    assert sweep(MINIMAL_SWEEP, range(seeds)).holds


def test_nearest_neighbour_search_reads_only_the_nodes_that_it_needs():
    tree = figures.example_tree()
    assert next(tree.nearest((8, 6))) == (2, "J")
    assert tree.visited == 3


def test_only_the_prefix_search_violates_the_opening_invariant():
    assert "broken" in str(view.cafe_run(naive.SinglePrefixSearch))
    assert "broken" not in str(view.cafe_run(SpatialTable))
