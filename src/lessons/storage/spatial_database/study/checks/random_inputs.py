"""Random places and queries all over the globe, R-trees and polygons."""

from __future__ import annotations

from math import ulp
from random import Random

from lessons.check import input_sweep
from lessons.check.check_result import CheckResult
from lessons.storage.spatial_database import (
    BBox,
    RTreeIndex,
    SpatialQuery,
    SpatialTable,
)
from lessons.storage.spatial_database.bbox import Position
from lessons.storage.spatial_database.orientation import (
    BOUNDARY,
    EXTERIOR,
    INTERIOR,
    in_polygon,
    orientation,
)
from lessons.storage.spatial_database.study.checks.invariants import (
    BoundingBoxesAreMinimal,
    NoFalseNegatives,
    OrientationIsConsistent,
    TreeIsBalanced,
)
from lessons.storage.spatial_database.study.experiments import point, table_of
from lessons.storage.spatial_database.study.minimal_checks import CHECKS


def _position(rng: Random) -> Position:
    return rng.uniform(-180, 180), rng.uniform(-90, 90)


def indexes_miss_no_row(rng: Random) -> CheckResult:
    """A box or a circle of any size finds the same rows as a full scan."""
    table = table_of(
        {str(number): _position(rng) for number in range(30)}, SpatialTable
    )
    west, south = _position(rng)
    box = (west, south, rng.uniform(-180, 180), rng.uniform(south, 90))
    radius = 20_000_000 * rng.random() ** 2
    for query in (SpatialQuery("box", box=box), SpatialQuery("near", radius=radius)):
        if problem := NoFalseNegatives(table, query, point(_position(rng))):
            return f"{query}: {problem}"
    return None


def trees_stay_tight_and_balanced(rng: Random) -> CheckResult:
    """Insert and delete enough boxes to split and merge the nodes of an R-tree."""
    tree = RTreeIndex(max_entries=4)
    for number in range(40):
        if tree.boxes and rng.random() < 0.3:
            tree.delete(rng.choice(list(tree.boxes)))
        else:
            x, y = _position(rng)
            tree.insert(str(number), BBox(x, y, x + rng.random(), y + rng.random()))
        if problem := BoundingBoxesAreMinimal(tree) or TreeIsBalanced(tree):
            return problem
    return None


def thin_triangles_have_one_orientation(rng: Random) -> CheckResult:
    """Three points that are collinear but for rounding have one orientation."""
    slope = rng.uniform(-0.5, 0.5)
    xs = [rng.uniform(-180, 180) for _ in range(3)]
    points = [(x + rng.randint(-1, 1) * ulp(x), slope * x) for x in xs]
    return OrientationIsConsistent(orientation, *points)


def grid_points_are_located(rng: Random) -> CheckResult:
    """In a diamond with a hole, the Manhattan distance gives a point's location."""
    inner, outer = sorted(rng.sample(range(1, 8), 2))
    rings = tuple(((r, 0), (0, r), (-r, 0), (0, -r), (r, 0)) for r in (outer, inner))
    for _ in range(20):
        x = rng.randint(-outer, outer)
        y = rng.randint(-outer, outer)
        distance = abs(x) + abs(y)
        expected = INTERIOR if inner < distance < outer else EXTERIOR
        if distance in (inner, outer):
            expected = BOUNDARY
        if in_polygon((x, y), rings) != expected:
            return f"{(x, y)} is located wrongly in {rings}"
    return None


GEOMETRY_SWEEP = input_sweep(
    thin_triangles_have_one_orientation, grid_points_are_located
)
INPUT_SWEEP = input_sweep(indexes_miss_no_row, trees_stay_tight_and_balanced)
MINIMAL_SWEEP = input_sweep(*CHECKS)
