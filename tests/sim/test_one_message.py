"""Dropping or delaying a single message, including in a replay."""

from __future__ import annotations

import json
from math import inf, nan

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.node import UnknownNode
from lessons.sim import Constant, Link, Simulation, script
from lessons.trace import Delivered, Dropped, Trace
from tests.sim.worlds import END, PROPERTY_SETTINGS, Plan, Talker, plans


def talking(link: Link | None = None) -> Simulation:
    """Build two Talkers that send Ping(n) at n / 10 s, with a latency of 0.05 s."""
    sim = Simulation(3, network=link or Link(Constant(0.05)))
    sim.add(["a", "b"], Talker)
    return sim


def deliveries(trace: Trace, node: str = "b") -> list[tuple[float, int]]:
    return [
        (round(event.time, 6), event.message.number)
        for event in trace.only(Delivered, node=node)
    ]


def test_drop_affects_only_the_chosen_message() -> None:
    sim = talking()
    sim.at(0.22).drop("a", "b", 2)
    trace = sim.run(0.48)
    assert deliveries(trace) == [(0.15, 1), (0.35, 3), (0.45, 4)]
    assert [
        (event.time, event.sender, event.reason) for event in trace.only(Dropped)
    ] == [(0.22, "a", "dropped")]
    assert len(deliveries(trace, "a")) == 4


def test_delay_affects_only_the_chosen_message() -> None:
    sim = talking()
    sim.at(0.22).delay("a", "b", 2, 0.13)
    trace = sim.run(0.48)
    assert deliveries(trace) == [(0.15, 1), (0.35, 3), (0.38, 2), (0.45, 4)]
    assert not trace.only(Dropped) and not any(
        event.copy for event in trace.only(Delivered)
    )


def test_duplicates_are_dropped_or_delayed_with_their_message() -> None:
    twice = Link(Constant(0.05), duplicate=1.0)
    sim = talking(twice)
    sim.at(0.22).drop("a", "b", 2)
    trace = sim.run(0.48)
    assert [number for _, number in deliveries(trace)] == [1, 1, 3, 3, 4, 4] and len(
        trace.only(Dropped)
    ) == 1
    sim = talking(twice)
    sim.at(0.22).delay("a", "b", 2, 0.13)
    assert [number for _, number in deliveries(sim.run(0.48))] == [
        1,
        1,
        3,
        3,
        2,
        2,
        4,
        4,
    ]


def test_a_message_queued_at_a_paused_node_can_be_dropped_or_delayed() -> None:
    sim = talking()
    sim.at(0.2).pause("b")
    sim.at(0.27).drop("a", "b", 2)
    sim.at(0.37).delay("a", "b", 3, 0.05)
    sim.at(0.4).resume("b")
    assert deliveries(sim.run(0.48)) == [(0.15, 1), (0.42, 3), (0.45, 4)]


def test_a_delayed_message_is_subject_to_cuts_at_its_new_arrival_time() -> None:
    sim = talking()
    sim.at(0.22).delay("a", "b", 2, 0.13)
    sim.at(0.36).cut("a", "b")
    sim.at(0.39).heal()
    assert [event.reason for event in sim.run(0.48).only(Dropped)] == ["partition"]


@pytest.mark.parametrize("number", [1, 9])
def test_nothing_happens_to_a_message_that_has_arrived_or_was_not_sent(
    number: int,
) -> None:
    sim, same = talking(), talking()
    sim.at(0.22).drop("a", "b", number)
    sim.at(0.23).delay("a", "b", number, 0.1)
    assert deliveries(sim.run(0.48)) == deliveries(same.run(0.48))


@pytest.mark.parametrize("module", ["__main__", "scenarios"])
@pytest.mark.parametrize(("number", "is_missed"), [(1, True), (2, False), (9, True)])
@pytest.mark.parametrize(
    "code",
    [
        "sim.at(0.22).drop('a', 'b', n)",
        "sim.run(0.22); sim.faults.delay('a', 'b', n, 0.1)",
        "sim.apply(script(f'0.22 drop a b {n}'))",
    ],
)
def test_a_fault_that_catches_no_message_says_so(
    code: str,
    number: int,
    is_missed: bool,
    module: str,
    capsys: pytest.CaptureFixture[str],
) -> None:
    sim = talking()
    exec(code, {"__name__": module, "sim": sim, "n": number, "script": script})
    trace = sim.run(0.3)
    assert ("not in flight" in trace.transcript()) == is_missed
    assert ("has no effect" in trace.play().html()) == is_missed
    is_printed = "not in flight" in capsys.readouterr().err
    assert is_printed == (is_missed and module == "__main__")


def test_a_message_can_be_delayed_twice_and_then_dropped() -> None:
    sim = talking()
    sim.at(0.22).delay("a", "b", 2, 0.1)
    sim.at(0.3).delay("a", "b", 2, 0.1)
    sim.at(0.44).drop("a", "b", 2)
    assert [number for _, number in deliveries(sim.run(0.6))] == [1, 3, 4, 5]


@pytest.mark.extended
@given(plans(), st.data())
@PROPERTY_SETTINGS
def test_manual_and_scheduled_message_faults_give_the_same_run(
    plan: Plan, data: st.DataObject
) -> None:
    time = data.draw(st.floats(0.1, END - 0.1))
    sim = plan.build()
    sender, to = data.draw(st.permutations(sorted(sim.state)))[:2]
    sim.run(time)
    number = data.draw(st.integers(1, 30))
    if data.draw(st.booleans()):
        sim.faults.drop(sender, to, number)
    else:
        sim.faults.delay(sender, to, number, data.draw(st.floats(0.001, 2.0)))
    again = plan.build()
    again.replan(json.loads(json.dumps([action.to_json() for action in sim.actions])))
    assert sim.run(END).diff(again.run(END)) is None


@pytest.mark.parametrize("seconds", [0, -1.0, inf, nan])
def test_a_delay_must_be_positive_and_finite(seconds: float) -> None:
    sim = talking()
    with pytest.raises(
        ValueError, match=r"seconds is .*: it must be a finite number over 0"
    ):
        sim.faults.delay("a", "b", 1, seconds)


@pytest.mark.parametrize(
    ("sender", "to", "number", "error", "text"),
    [
        (
            "a",
            "b",
            0,
            ValueError,
            "numbers from a to b has 0: messages are numbered 1, 2, 3",
        ),
        ("a", "b", "1", ValueError, "numbers from a to b has '1'"),
        ("a", "z", 1, UnknownNode, "z"),
        ("z", "a", 1, UnknownNode, "z"),
    ],
)
def test_an_invalid_message_reference_is_rejected(
    sender: str, to: str, number: int, error: type[Exception], text: str
) -> None:
    sim = talking()
    with pytest.raises(error, match=text):
        sim.faults.drop(sender, to, number)
    assert sim.actions == []
