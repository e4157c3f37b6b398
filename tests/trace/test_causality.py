"""Check happens-before against a brute-force implementation of its definition."""

from __future__ import annotations

from functools import cache

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.trace import (
    Delivered,
    Dropped,
    Faulted,
    Noted,
    Sent,
    Started,
    Trace,
    TraceEvent,
)
from tests.sim.worlds import PROPERTY_SETTINGS, Gossip, Plan, Talker, plans


def directly_precedes(one: TraceEvent, other: TraceEvent) -> bool:
    """Return whether ``one`` directly precedes ``other``, as in Lamport 1978."""
    if isinstance(other, Delivered) and other.sent == one.index:
        return True
    unseen = isinstance(one, Dropped)  # A node does not observe a dropped message.
    return not unseen and one.node == other.node != "" and one.index < other.index


def closure(events: list[TraceEvent]) -> dict[int, frozenset[int]]:
    """Compute the causal past of every event by brute force."""

    @cache
    def past(index: int) -> frozenset[int]:
        causes = {
            one.index for one in events[:index] if directly_precedes(one, events[index])
        }
        return frozenset(causes.union(*map(past, causes)))

    return {event.index: past(event.index) for event in events}


SMALL = plans(kind=st.sampled_from([Gossip, Talker]))


@pytest.mark.extended
@given(SMALL)
@PROPERTY_SETTINGS
def test_the_past_is_the_transitive_closure_of_the_direct_causes(plan: Plan) -> None:
    trace = plan.build().run(0.9)
    pasts = closure(list(trace))
    assert {event.index: trace.causal_past(event.index) for event in trace} == pasts


@given(SMALL)
@PROPERTY_SETTINGS
def test_the_causal_future_is_the_inverse_of_the_causal_past(plan: Plan) -> None:
    trace = plan.build().run(0.9)
    pasts = closure(list(trace))
    for event in trace:
        later = {index for index, past in pasts.items() if event.index in past}
        assert trace.causal_future(event.index) == later


@pytest.mark.extended
@given(SMALL)
@PROPERTY_SETTINGS
def test_happens_before_is_a_strict_order_consistent_with_the_trace(
    plan: Plan,
) -> None:
    trace = plan.build().run(0.5)
    for one in trace:
        assert not trace.happens_before(one.index, one.index)
        for other in trace.causal_past(one.index):
            assert trace.happens_before(other, one.index) and not trace.happens_before(
                one.index, other
            )
            assert other < one.index and trace.causal_past(other) < trace.causal_past(
                one.index
            )


def example_trace() -> Trace:
    """Return a trace with a request and reply, a lost message and a global fault."""
    return Trace.of(
        [
            Started(0, 0.0, "a"),
            Started(1, 0.0, "b"),
            Started(2, 0.0, "c"),
            Sent(3, 1.0, "a", "b", "question", 2.0, None),
            Delivered(4, 2.0, "b", "a", "question", 3, False),
            Sent(5, 2.0, "b", "c", "news", None, None),
            Dropped(6, 2.0, "c", "b", "news", 5, "loss"),
            Faulted(7, 2.5, "", "heal", {}, {}),
            Noted(8, 3.0, "c", "alone", {}),
            Sent(9, 3.0, "b", "a", "answer", 4.0, 3),
            Delivered(10, 4.0, "a", "b", "answer", 9, False),
        ],
        nodes={"a": "Node", "b": "Node", "c": "Node"},
    )


def test_a_request_happens_before_its_reply() -> None:
    trace = example_trace()
    assert trace.causal_past(10) == {0, 1, 3, 4, 5, 9}
    assert trace.causal_future(3) == {4, 5, 6, 9, 10} - {6}


def test_drops_and_global_faults_have_no_causal_future() -> None:
    trace = example_trace()
    assert trace.causal_future(6) == trace.causal_future(7) == frozenset()
    assert trace.causal_past(8) == {2} and trace.causal_past(7) == frozenset()


def test_a_fault_of_a_node_is_an_event_of_that_node() -> None:
    trace = Trace.of(
        [
            Started(0, 0.0, "a"),
            Faulted(1, 1.0, "a", "crash", {"node": "a"}, {}),
            Started(2, 2.0, "a"),
        ],
        nodes={"a": "Node"},
    )
    assert trace.happens_before(0, 1) and trace.happens_before(1, 2)
