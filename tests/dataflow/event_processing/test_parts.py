"""Queues, flow control, patterns, windows and alerts."""

from __future__ import annotations

from functools import partial
from itertools import combinations
from math import inf
from random import Random
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.dataflow.event_processing import (
    Alert,
    AlertEvaluator,
    AlertRule,
    BadPipeline,
    ClockWindow,
    CoDel,
    CountWindow,
    CreditIn,
    CreditOut,
    EventBuffer,
    OfferResult,
    PatternMatcher,
    PatternStep,
    Pipeline,
)
from lessons.dataflow.event_processing.buffer import POLICIES
from lessons.dataflow.event_processing.study.checks.invariants import (
    EventsAreAccountedFor,
)
from lessons.foundations.simulation.pool import OverflowPolicy

LETTERS = st.sampled_from("abc")


@given(
    st.sampled_from(POLICIES),
    st.integers(1, 4),
    st.integers(1, 3),
    st.lists(st.booleans(), max_size=40),
)
@settings(max_examples=100, deadline=None)
def test_queue_is_bounded_and_accounts_for_every_event(
    policy: OverflowPolicy, capacity: int, max_waiting: int, puts: list[bool]
) -> None:
    buffer = EventBuffer(capacity, policy, max_waiting=max_waiting)
    taken = []
    for number, put in enumerate(puts):
        if put:
            buffer.put(number)
        elif (event := buffer.take()) is not None:
            taken.append(event)
        assert EventsAreAccountedFor(buffer) is None
        assert buffer.level <= capacity
        assert buffer.waiting <= max_waiting
    assert taken == sorted(taken)


def test_codel_drops_a_standing_queue_but_not_a_burst() -> None:
    buffer = EventBuffer(100, delay=CoDel(short=0.005, long=0.1))
    for number in range(10):
        buffer.put(number, now=1.0)
    assert buffer.expire(1.09) == ()
    assert buffer.take(1.09) == 0
    assert len(buffer.expire(1.11)) == 9
    assert buffer.counts["dropped"] == 9


def test_queue_measures_the_time_spent_full() -> None:
    buffer = EventBuffer(1)
    buffer.put("a", 1.0)
    buffer.put("b", 2.0)
    buffer.take(4.0)
    buffer.take(5.0)
    buffer.put("c", 9.0)
    assert buffer.seconds_full == 4.0


@given(st.integers(0, 10**6), st.integers(1, 5))
@settings(max_examples=100, deadline=None)
def test_flow_control_tolerates_an_unreliable_network(seed: int, capacity: int) -> None:
    """All 20 items arrive once and in order, despite loss and duplication."""
    rng = Random(seed)
    sender = CreditOut()
    receiver = CreditIn(capacity)
    taken: list[Any] = []
    flying: list[tuple[Any, ...]] = []
    left = list(range(100, 120))
    while len(taken) < 20:
        while left and sender.offer(left[0]):
            left.pop(0)
        assert len(sender.in_flight) <= capacity
        flying += [item for item in sender.in_flight.items() if rng.random() < 0.7]
        flying += [("grant", receiver.total, receiver.in_order)]
        rng.shuffle(flying)
        for message in [flying.pop() for _ in range(len(flying) // 2 + 1)]:
            if message[0] == "grant":
                sender.granted(*message[1:])
            else:
                receiver.arrived(*message)
            assert receiver.level <= capacity
        if rng.random() < 0.5 and (item := receiver.take()) is not None:
            taken.append(item)
    assert taken == list(range(100, 120))


def has(letter: str, event: tuple[int, str]) -> bool:
    """Whether an event has this letter."""
    return event[1] == letter


def follows(
    steps: list[tuple[str, str]], letters: str, places: tuple[int, ...]
) -> bool:
    """The definition: whether the events at these places are a match."""
    for number, ((letter, after), place) in enumerate(zip(steps, places, strict=True)):
        between = letters[places[number - 1] + 1 : place] if number else ""
        allowed = {"next": not between, "then": letter not in between, "any": True}[
            after
        ]
        if letters[place] != letter or not allowed:
            return False
    return True


@pytest.mark.extended
@given(
    st.lists(
        st.tuples(LETTERS, st.sampled_from(["next", "then", "any"])),
        min_size=1,
        max_size=4,
    ),
    st.text("abc", max_size=9),
    st.sampled_from([2, 4, inf]),
)
@settings(max_examples=200, deadline=None)
def test_matcher_agrees_with_brute_force(
    steps: list[tuple[str, str]], letters: str, within: float
) -> None:
    matcher = PatternMatcher(
        [PatternStep(partial(has, letter), after) for letter, after in steps], within
    )
    found = [
        match for event in enumerate(letters) for match in matcher.take(event, event[0])
    ]
    places = [tuple(place for place, _ in match) for match in found]
    every = combinations(range(len(letters)), len(steps))
    assert sorted(places) == [
        each
        for each in every
        if follows(steps, letters, each) and each[-1] - each[0] < within
    ]


def test_negated_event_cancels_a_partial_match() -> None:
    steps = [
        PatternStep("order".__eq__),
        PatternStep("ship".__eq__, unless="pay".__eq__),
    ]
    for letters, matches in (
        ("order ship", 1),
        ("order pay ship", 0),
        ("order look ship pay", 1),
    ):
        matcher = PatternMatcher(steps)
        assert (
            sum(len(matcher.take(event, 0.0)) for event in letters.split()) == matches
        )


def test_partial_matches_are_bounded() -> None:
    matcher = PatternMatcher(
        [PatternStep(bool), PatternStep(bool, "any"), PatternStep("end".__eq__, "any")],
        max_size=10,
    )
    for number in range(50):
        matcher.take(str(number), 0.0)
    assert matcher.evicted > 0
    assert len(matcher.take("end", 0.0)) <= 10


def test_windows_close_by_count_or_by_time() -> None:
    count = CountWindow(2, sum)
    clock = ClockWindow(1.0, list)
    assert [count(value, 0.0) for value in (1, 2, 3, 4)] == [None, 3, None, 7]
    assert [clock(value, value) for value in (0.1, 0.9, 1.1, 5.0)] == [
        None,
        None,
        [0.1, 0.9],
        [1.1],
    ]


def test_alert_notifies_when_it_fires_and_resolves() -> None:
    told: list[Alert] = []
    watch = AlertEvaluator(
        AlertRule("full", 0.8, 0.5, duration=3000, receivers=("alice",)),
        {"alice": told.append},
    )
    levels = [0.9, 0.7, 0.9, 0.9, 0.9, 0.9, 0.7, 0.9, 0.4, 0.9]
    for second, level in enumerate(levels):
        watch.evaluate(level, 1000 * second)
    assert [(alert.begins, alert.ends) for alert in told] == [
        (2000, None),
        (2000, 8000),
    ]
    with pytest.raises(ValueError, match="bob"):
        AlertEvaluator(
            AlertRule("full", 1, 1, receivers=("bob",)), {"alice": told.append}
        )


def test_validation_reports_all_faults_together() -> None:
    block = OverflowPolicy.BLOCK
    drop = OverflowPolicy.DROP_NEWEST
    edges = {("a", "b"): drop, ("b", "c"): block, ("c", "b"): block, ("b", "z"): block}
    with pytest.raises(BadPipeline) as found:
        Pipeline(["a"], {"b": print, "c": print}, {"y": print}, edges, joins=["c"])
    assert found.value.faults == {
        "cycle": ("b", "c"),
        "leads nowhere": ("a", "b", "c"),
        "never fed": ("y",),
        "unknown name": ("z",),
        "lossy edge before a join": ("a to b",),
    }


@pytest.mark.parametrize(
    "wrong",
    [
        lambda: EventBuffer(0),
        lambda: EventBuffer(True),
        lambda: EventBuffer(1, OverflowPolicy.CALLER_RUNS),
        lambda: EventBuffer(1).put(None),
        lambda: CreditIn(0),
        lambda: PatternMatcher([]),
        lambda: PatternStep(bool, "later"),
        lambda: CountWindow(0),
        lambda: AlertRule("full", above=1, below=2),
    ],
)
def test_invalid_arguments_are_rejected(wrong: Any) -> None:
    with pytest.raises(ValueError, match=" is "):
        wrong()


def test_full_queue_reports_rejection() -> None:
    buffer = EventBuffer(1, OverflowPolicy.REJECT)
    assert [buffer.put(event) for event in "ab"] == [
        (OfferResult.KEPT, "a"),
        (OfferResult.REFUSED, "b"),
    ]
