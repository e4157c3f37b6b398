"""The chapter's checks and scenarios follow a reader's edit of the listing."""

import pytest

from tests.edits import verdict_on
from tests.effort import one_in

pytestmark = pytest.mark.extended


@pytest.mark.parametrize(
    ("definition", "old", "new", "verdict"),
    one_in(
        8,
        [
            ("Master", "== heartbeat.attempt", ">= heartbeat.attempt", "violated"),
            ("run_map", "crc32(key.encode())", "hash(key)", "violated SameWord"),
            ("run_map", "crc32(key.encode())", "hash((len(key), 1))", "passed"),
            ("run_map", "crc32(key.encode())", "hash((key, 1))", "violated SameWord"),
            (
                "Master",
                "self.forget_output(report.missing)",
                "pass",
                "stalled AllJobsFinish",
            ),
            ("Worker", "(self.duration)", "(2 * self.duration)", "stalled NearOptimal"),
            (
                "Master",
                "+= report.output",
                "= sorted([*self.output, *report.output])",
                "passed",
            ),
        ],
    ),
)
def test_the_verdict_on_an_edit(
    definition: str, old: str, new: str, verdict: str
) -> None:
    report = verdict_on("compute", definition, old, new)
    assert f"{report.outcome} {report.name}".startswith(verdict), report
