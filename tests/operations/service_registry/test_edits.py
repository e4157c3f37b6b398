"""The chapter's checks and scenarios follow a reader's edit of the listing."""

import pytest

from tests.edits import report_on

pytestmark = pytest.mark.extended


@pytest.mark.parametrize(
    ("definition", "old", "new", "verdict"),
    [
        ("TTL", "30.0", "22.0", "passed"),
        ("Registry.on_renew", "= self.monotonic", "+= 0", "violated NoEarlyEviction"),
        ("Registry", "< compacted", "< compacted - 1", "violated RepliesAreComplete"),
        ("Registry", "self.every(1.0, self.evict_expired)", "pass", "stalled"),
        ("Instance", "else Deregister()", "else Renew()", "stalled ListsConverge"),
        ("Instance", "return True", "return False", "stalled ListsConverge"),
        ("SelfPreservingRegistry", "now - time < TTL", "True", "stalled Crashed"),
    ],
)
def test_the_verdict_on_an_edit(
    definition: str, old: str, new: str, verdict: str
) -> None:
    report = report_on("service_registry", definition, old, new)
    assert f"{report.outcome} {report.name}".startswith(verdict), report
