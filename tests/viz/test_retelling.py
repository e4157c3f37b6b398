"""The captions of a run of edited code, which come from its own events."""

from __future__ import annotations

from lessons.trace import Delivered
from lessons.viz import play
from tests.edits import report_on


def test_a_violation_without_a_fault_is_reached_step_by_step() -> None:
    vote = ("RaftServer.on_request_vote", "self.voted_for in (None, candidate)", "True")
    player = report_on("raft", *vote).failing_run
    assert player
    (trace,) = player.scene.traces
    _, *steps, last = player.scene.marks
    assert "ElectionSafety is violated" in last.text
    assert sum("start election" in step.text for step in steps) == 2
    assert sum("receives RequestVote(" in step.text for step in steps) >= 2
    # Only the last step may show two leaders, because only it says so.
    assert isinstance(steps[-1].event, int)
    assert isinstance(trace[steps[-1].event], Delivered)

    trace.edited = False  # The book's own runs keep to their faults and results.
    assert len(play(trace, marks="auto").scene.marks) == 2
