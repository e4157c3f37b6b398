"""A small failing case for each naive design."""

from __future__ import annotations

from functools import partial
from typing import Any

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.storage.spatial_database import (
    BBox,
    RTreeIndex,
    SpatialClient,
    SpatialQuery,
    SpatialTable,
    from_wkt,
)
from lessons.storage.spatial_database.bbox import Position
from lessons.storage.spatial_database.orientation import in_polygon, orientation
from lessons.storage.spatial_database.study.checks import invariants, naive
from lessons.storage.spatial_database.study.checks.scenarios import scripted
from lessons.storage.spatial_database.study.checks.workload import POINTS, SHAPES
from lessons.storage.spatial_database.study.experiments import point, table_of
from lessons.storage.spatial_database.study.minimal_naive import (
    SHOWN,
)

OBSERVATORY = (-0.0005, 51.4779)
CAFES = {"park": (0.0005, 51.4779), "palace": (-0.1419, 51.5014)}
FRAME = from_wkt("POLYGON((0 0, 10 0, 10 10, 0 10, 0 0), (4 4, 6 4, 6 6, 4 6, 4 4))")
ACROSS = (
    "0.02 alice put palace -0.14 -0.14 51.5; 0.03 alice put park 0.01 0.01 51.5; "
    "0.04 alice nearest -0.01 51.5"
)
ROAD = "0.02 alice put road -1 1 51.5; 0.04 alice box -2 50 2 52"


def misses(
    places: dict[str, Position], at: Position, test: str, **options: Any
) -> PropertyCheck:
    """Return a check that one query on these points has no false negatives."""
    query = SpatialQuery(test, **options)
    return PropertyCheck(
        invariants.NoFalseNegatives,
        lambda version: (table_of(places, version), query, point(at)),
    )


def after_deletion(version: type[RTreeIndex]) -> tuple[RTreeIndex]:
    """Insert nine boxes in a row, and delete the last."""
    tree = version(max_entries=4)
    for x in range(9):
        tree.insert(str(x), BBox(x, 0, x + 1, 1))
    tree.delete("8")
    return (tree,)


COUNTEREXAMPLES = (
    Counterexample(
        "single-prefix search",
        naive.SinglePrefixSearch,
        SpatialTable,
        "NoFalseNegatives",
        misses(CAFES, OBSERVATORY, "near", radius=300),
        "A café is 69 m away across the prime meridian, so its geohash shares no "
        "prefix with Alice's.",
        "our own run",
    ),
    Counterexample(
        "ignore the antimeridian",
        naive.IgnoreAntimeridian,
        SpatialTable,
        "NoFalseNegatives",
        misses({"Suva": (178.44, -18.13)}, (0, 0), "box", box=(177, -19, -179, -16)),
        "Sorting the longitudes turns a 4° box around Fiji into the other 356°.",
        "RFC 7946, section 5.2",
    ),
    Counterexample(
        "fixed degree length",
        naive.FixedDegreeLength,
        SpatialTable,
        "NoFalseNegatives",
        misses({"east": (1.5, 60)}, (0, 60), "near", radius=100_000),
        "At 60° north, a point is 83 km to the east, but the box for a 100 km radius "
        "extends only 50 km.",
        "our own run",
    ),
    Counterexample(
        "ignore the poles",
        naive.IgnorePoles,
        SpatialTable,
        "NoFalseNegatives",
        misses({"near": (8, 8)}, (0, 0), "near", radius=20_000_000),
        "A point is found with a radius of 2,000 km, but not with one of 20,000 km.",
        "our own run",
    ),
    Counterexample(
        "delete without condensing",
        naive.DeleteWithoutCondensing,
        RTreeIndex,
        "BoundingBoxesAreMinimal",
        PropertyCheck(invariants.BoundingBoxesAreMinimal, after_deletion),
        "After the last of nine boxes is deleted, its ancestors still cover its area.",
        "Guttman 1984, section 3.3",
    ),
    Counterexample(
        "floating-point orientation",
        naive.FloatOrientation,
        orientation,
        "OrientationIsConsistent",
        PropertyCheck(
            invariants.OrientationIsConsistent,
            lambda version: (
                version,
                (0.5, 0.5 + 9 * 2**-53),
                (12.0, 12.0),
                (24.0, 24.0),
            ),
        ),
        "Whether three points are collinear depends on the order of the arguments.",
        "Kettner et al. 2008",
    ),
    Counterexample(
        "ignore the boundary",
        naive.IgnoreBoundary,
        in_polygon,
        "AgreesWithDe9im",
        PropertyCheck(
            invariants.AgreesWithDe9im, lambda version: (version, FRAME, FRAME.parts[0])
        ),
        "One vertex of a square is classified as inside, and three as outside.",
        "our own run",
    ),
    Counterexample(
        "ignore holes",
        naive.IgnoreHoles,
        in_polygon,
        "AgreesWithDe9im",
        PropertyCheck(
            invariants.AgreesWithDe9im, lambda version: (version, FRAME, [(5.0, 5.0)])
        ),
        "The centre of a hole is classified as inside the polygon.",
        "RFC 7946, section 3.1.6",
    ),
    Counterexample(
        "no deduplication",
        naive.NoDeduplication,
        SpatialClient,
        "NoDuplicateRows",
        SimulationCheck(
            partial(scripted, schema=SHAPES, events=ROAD),
            0.06,
            invariants.NoDuplicateRows,
        ),
        "A road crosses a shard boundary and is returned twice.",
        "our own run",
    ),
    Counterexample(
        "single-shard nearest neighbour",
        naive.SingleShardNearest,
        SpatialClient,
        "MatchesSingleNode",
        SimulationCheck(
            partial(scripted, schema=POINTS, events=ACROSS),
            0.06,
            invariants.MatchesSingleNode,
        ),
        "The nearest café is on the adjacent shard, so Alice gets a more distant one.",
        "our own run",
    ),
    *SHOWN,
)
