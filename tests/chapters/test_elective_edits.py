"""In the electives, an edit is called a violation only if it breaks safety."""

import pytest

from tests.edits import verdict_on
from tests.effort import one_in

pytestmark = pytest.mark.extended

#: A chapter, a definition, its old and new text, and the outcome with the check's name.
EDITS = [
    (
        "analytics_engine",
        "Coordinator",
        "after(self.timeout",
        "after(999",
        "stalled QueryFinishes",
    ),
    (
        "graph_database",
        "Master",
        "total = 0.0",
        "total = 0.0; await self.sleep(9999)",
        "stalled RankingFinishes",
    ),
    (
        "edge",
        "Device",
        "desired.version >",
        "desired.version <",
        "stalled ShadowConverges",
    ),
    (
        "spatial_database",
        "scan",
        "first:end",
        "first + 1:end",
        "violated RangesCoverTheWindow",
    ),
    (
        "spatial_database",
        "min_distance",
        "dy * dy",
        "dy",
        "violated TreeMatchesFullScan",
    ),
    (
        "spatial_database",
        "locate",
        "y < high",
        "y <= high",
        "violated PointsAreLocated",
    ),
    ("autoscaling", "Autoscaler.max_replicas", "100", "200", "passed"),
    ("deployment", "STARTUP", "0.4", "4.0", "passed"),
    ("coordination", "HOLD", "0.2", "2.0", "passed"),
    # Reachability is not guaranteed, and a write may be visible before a refresh.
    ("vector_database", "Hnsw.max_degree", "2 * self.m", "self.m", "passed"),
    (
        "search",
        "IndexWriter.write",
        "[id] = text",
        "[id] = text; self.refresh()",
        "passed",
    ),
]


@pytest.mark.parametrize(
    ("chapter", "definition", "old", "new", "expected"), one_in(8, EDITS)
)
def test_the_verdict_on_an_edit(chapter, definition, old, new, expected):
    report = verdict_on(chapter, definition, old, new)
    assert f"{report.outcome} {report.name}".strip() == expected, report
