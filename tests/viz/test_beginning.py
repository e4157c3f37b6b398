"""A run begins with its first nodes up, although they start one event at a time."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from lessons.node import Node
from lessons.sim import Simulation
from lessons.trace import Changed, Faulted, Started, Trace
from lessons.viz import Mark, Prediction, play
from lessons.viz.draw import Box, Moment, Scene
from lessons.viz.draw.render import to_svg
from tests.viz.runs import Read


class Quiet(Node):
    watched = ("reads",)
    reads = 0

    def on_read(self, sender: str, read: Read) -> None:
        self.reads += 1


class Eager(Quiet):
    def start(self) -> None:
        self.send("n0", Read())


def run(kinds: list[type[Quiet]], restarts: bool = False) -> Trace:
    """Start nodes of these classes together, and the node "late" after a second."""
    sim = Simulation(0)
    for number, kind in enumerate(kinds):
        sim.add(f"n{number}", kind)
    if restarts:
        sim.at(0).crash("n0")
        sim.at(0).restart("n0")
    sim.run(until=1)
    sim.add("late", Quiet)
    return sim.run(until=2)


KINDS = st.lists(st.sampled_from([Quiet, Eager]), min_size=1, max_size=5)


@given(KINDS)
def test_only_a_late_node_is_ever_drawn_as_not_started(
    kinds: list[type[Quiet]],
) -> None:
    trace = run(kinds)
    moment = Moment(trace)
    for index in moment.replay():
        is_early = index < trace.only(Started, node="late")[0].index
        assert moment.status == ((("late", "not started"),) if is_early else ())


@given(KINDS, st.booleans(), st.booleans())
def test_the_first_caption_follows_the_first_starts_and_nothing_else(
    kinds: list[type[Quiet]], restarts: bool, by_hand: bool
) -> None:
    trace = run(kinds, restarts)
    player = play(trace, marks=[Mark(0, "It begins.")] if by_hand else "auto")
    first = player.scene.marks_of(0)[0]
    assert isinstance(first.event, int)
    shown = trace.events[: first.event + 1]
    assert sum(isinstance(event, Started) for event in shown) == len(kinds)
    assert not any(isinstance(event, Faulted) for event in shown)
    if kinds[-1] is Quiet:
        assert isinstance(shown[-1], Changed)


def test_a_late_nodes_box_says_why_it_is_faded() -> None:
    scene = Scene(lambda moment: [Box(name, node=name) for name in moment.nodes])
    trace = run([Quiet, Quiet])
    assert to_svg(scene.frame_at(trace, 0)).count(">not started</text>") == 1


def test_the_first_caption_does_not_pass_a_caption_or_a_question() -> None:
    trace = run([Eager, Quiet, Quiet])
    start = Mark(0, "It begins.")
    told = play(trace, marks=[start, Mark(1, "n0 sends.")])
    question = Prediction(1, "Does n0 send?", ["yes", "no"], 0, "It is eager.")
    asked = play(trace, marks=[start], predict=[question])
    assert [mark.event for mark in told.scene.marks] == [0, 1]
    assert [mark.event for mark in asked.scene.marks] == [0]
