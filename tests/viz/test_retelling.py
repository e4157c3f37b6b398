"""The captions of a run of edited code, which come from its own events."""

from __future__ import annotations

import pytest

from lessons.node import Node
from lessons.sim import DiskModel, Simulation, State
from lessons.trace import Delivered
from lessons.viz import play
from tests.edits import report_on


@pytest.mark.extended
def test_a_violation_without_a_fault_is_reached_step_by_step() -> None:
    vote = ("RaftServer.on_request_vote", "self.voted_for in (None, candidate)", "True")
    player = report_on("raft", *vote).failing_run
    assert player
    trace, _ = player.scene.traces
    _, *steps, last = player.scene.marks_of(0)
    assert "ElectionSafety is violated" in last.text
    assert sum("start election" in step.text for step in steps) == 2
    assert sum("receives RequestVote(" in step.text for step in steps) >= 2
    # Only the last step may show two leaders, because only it says so.
    assert isinstance(steps[-1].event, int)
    assert isinstance(trace[steps[-1].event], Delivered)

    trace.edited = False  # The book's own runs keep to their faults and results.
    assert len(play(trace, marks="auto").scene.marks) == 2


def test_the_faults_of_a_sweep_are_told_in_sentences() -> None:
    sim = Simulation(0)
    sim.add("n1", Node)
    sim.at(1).replay_messages(8)
    sim.at(2).set_link(loss=0.2)
    sim.at(3).set_link()
    sim.at(4).limit_disk("n1", 64)
    sim.at(5).limit_disk("n1", None)
    sim.at(6).crash("n1")
    marks = play(sim.run(until=7), marks="auto").scene.marks
    assert [mark.text for mark in marks[1:6]] == [
        "At 1.000 s: the network repeats up to 8 of its earlier messages.",
        "At 2.000 s: the network now has loss 0.2.",
        "At 3.000 s: the network has its usual loss and latency again.",
        "At 4.000 s: n1 has a disk that holds only 64 bytes.",
        "At 5.000 s: n1 has its usual disk space again.",
    ]


class Usurper(Node):
    watched = ("leads",)
    leads = False

    def start(self) -> None:
        self.after(1, self.take_over)

    def take_over(self) -> None:
        self.disk.put("leads", True)
        self.disk.sync()
        self.leads = True


def test_a_cause_is_told_although_another_node_acts_during_its_sync() -> None:
    def one_leader(state: State) -> bool:
        return not (state["n1"].leads and state["n2"].leads)

    sim = Simulation(0, disk=DiskModel(sync=0.01), invariants=[one_leader])
    sim.add(["n1", "n2"], Usurper)
    trace = sim.run(until=2)
    trace.edited = True
    assert sum("take over" in mark.text for mark in play(trace).scene.marks) == 2
