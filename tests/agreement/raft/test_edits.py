"""The chapter's checks, scenarios and lab follow a reader's edit of the listing."""

from importlib import import_module

import pytest

from tests.edits import edited, report_on, verdict_on
from tests.effort import one_in

STUDY = "lessons.agreement.raft.study"
NEXT_LINE = "\n" + 16 * " "
SLOW_TIMERS = ("raft", "RaftServer", "(0.15, 0.3)", "(50, 100)")


@pytest.mark.extended
@pytest.mark.parametrize(
    ("old", "new", "invariant"),
    one_in(
        8,
        [
            (
                f"self.log[index:] = [entry]{NEXT_LINE}",
                f"size = len(self.log); self.log[index:] = [entry]{NEXT_LINE}"
                "if len(self.log) != size: ",
                "MatchIndexIsAccurate",
            ),
            (" and vote.term == self.term", "", "LeaderCompleteness"),
            (" or response.term != self.term", "", "MatchIndexIsAccurate"),
            ("self.log[index].term != entry.term", "True", "MatchIndexIsAccurate"),
            ("self.waiting.clear()", "pass", "AcknowledgedWritesSurvive"),
            (
                "applied.append(command)",
                "applied.append(self.name)",
                "StateMachineSafety",
            ),
        ],
    ),
)
def test_an_unsafe_edit_is_exposed(old: str, new: str, invariant: str) -> None:
    report = verdict_on("raft", "RaftServer", old, new)
    assert (report.outcome, report.name) == ("violated", invariant), report


@pytest.mark.long
@pytest.mark.extended
def test_needing_every_server_is_lost_progress() -> None:
    report = report_on("raft", "RaftServer.majority", " // 2 + 1", "")
    assert (report.outcome, report.name) == ("stalled", "MajorityMakesProgress")


@pytest.mark.long
@pytest.mark.extended
def test_very_long_election_timeouts_are_only_lost_progress() -> None:
    report = report_on(*SLOW_TIMERS)
    assert report.outcome == "stalled" and "had not happened after" in repr(report)


@pytest.mark.extended
def test_a_renamed_field_is_not_blamed() -> None:
    report = report_on("raft", "RaftServer", "commit_index", "committed")
    assert report.outcome == "untested" and "Could not test" in repr(report)


def test_the_scripts_and_the_lab_use_the_edited_timeouts() -> None:
    with edited(*SLOW_TIMERS):
        sim = import_module(f"{STUDY}.minimal_scenarios").divergent_logs()
        lab = import_module(f"{STUDY}.lab").LAB
        sim.run(until=1.0)
    assert sim.state["n1"].leader is None
    assert list(lab.defaults["election_timeout"]) == [50, 100]
