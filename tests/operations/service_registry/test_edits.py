"""The chapter's checks and scenarios follow a reader's edit of the listing."""

from importlib import import_module

import pytest

from tests.edits import edited, verdict_on
from tests.effort import one_in

pytestmark = pytest.mark.extended


@pytest.mark.parametrize(
    ("definition", "old", "new", "verdict"),
    one_in(
        8,
        [
            ("TTL", "30.0", "22.0", "passed"),
            (
                "Registry.on_renew",
                "= self.monotonic",
                "+= 0",
                "violated NoEarlyEviction",
            ),
            ("Registry", "< compacted", "< compacted - 1", "violated WatchHasNoGaps"),
            ("Registry", "self.every(1.0, self.evict_expired)", "pass", "stalled"),
            ("Instance", "else Deregister()", "else Renew()", "stalled ListsConverge"),
            ("Instance", "return True", "return False", "stalled ListsConverge"),
            ("SelfPreservingRegistry", "now - time < TTL", "True", "stalled Crashed"),
        ],
    ),
)
def test_the_verdict_on_an_edit(
    definition: str, old: str, new: str, verdict: str
) -> None:
    report = verdict_on("service_registry", definition, old, new)
    assert f"{report.outcome} {report.name}".startswith(verdict), report


def test_time_passes_in_the_lab_although_heartbeats_are_frequent() -> None:
    with edited("service_registry", "HEARTBEAT_INTERVAL", "10.0", "0.4"):
        lab = import_module("lessons.operations.service_registry.study.lab.board")
        board = lab.RegistryBoard()
        before = board.sim.now
        board.ask_wait()
    assert board.sim.now > before
