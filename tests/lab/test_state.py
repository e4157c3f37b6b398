"""Lab states round-trip through links and files; other input is safely rejected."""

from __future__ import annotations

import json
import zlib
from base64 import urlsafe_b64encode
from contextlib import suppress
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.lab import InvalidLabRequest, LabState, from_link, to_link
from lessons.lab.state import MAX_JSON, from_text
from lessons.sim import Action
from tests.effort import examples

PROPERTY_SETTINGS = settings(deadline=None, max_examples=examples(60), database=None)
WORDS = st.text(max_size=12)
TIMES = st.floats(0, 60, allow_nan=False)
ACTIONS = st.one_of(
    st.builds(lambda at, node: Action(at, "crash", {"node": node}), TIMES, WORDS),
    st.builds(
        lambda at, groups: Action(at, "partition", {"groups": groups}),
        TIMES,
        st.lists(st.lists(WORDS)),
    ),
    st.builds(
        lambda at, args: Action(
            at, "ask", {"client": "ann", "operation": "add", "args": args}
        ),
        TIMES,
        st.lists(st.one_of(WORDS, st.integers(-9, 9), st.booleans(), st.none())),
    ),
)
STATES = st.builds(
    LabState,
    st.just("tests/counters"),
    st.one_of(st.integers(-(2**53), 2**53), st.text(min_size=1, max_size=40)),
    st.just(60.0),
    st.dictionaries(
        WORDS, st.one_of(WORDS, st.integers(-99, 99), st.booleans()), max_size=4
    ),
    st.lists(ACTIONS, max_size=8).map(
        lambda actions: tuple(sorted(actions, key=lambda each: each.at))
    ),
)
GOOD = LabState("a/b", 1, 1.0).to_json()


@pytest.mark.extended
@given(STATES)
@PROPERTY_SETTINGS
def test_a_state_round_trips_through_a_file(state: LabState) -> None:
    assert from_text(json.dumps(state.to_json())) == state


@pytest.mark.extended
@given(STATES)
@PROPERTY_SETTINGS
def test_a_state_round_trips_through_a_link_unless_it_is_too_long(
    state: LabState,
) -> None:
    try:
        link = to_link(state)
    except InvalidLabRequest as refused:
        assert "which is too long: save it as a file" in str(refused)
    else:
        assert from_link(link) == state
        assert not set(link) & set("<>\"'&# ")


@given(STATES, st.data())
@PROPERTY_SETTINGS
def test_a_corrupt_link_is_decoded_or_rejected(
    state: LabState, data: st.DataObject
) -> None:
    link = to_link(state)
    place = data.draw(st.integers(0, len(link) - 1))
    damaged = (
        link[:place]
        + data.draw(st.sampled_from(["", "A", "_", ":", "<", "é", "%00"]))
        + link[place + 1 :]
    )
    with suppress(InvalidLabRequest):
        assert isinstance(from_link(damaged), LabState)


@given(st.text(max_size=200))
@PROPERTY_SETTINGS
def test_any_other_text_is_refused(text: str) -> None:
    for read in (from_link, from_text):
        with pytest.raises(InvalidLabRequest):
            read(text)


def packed(data: bytes) -> str:
    return "a/b:" + urlsafe_b64encode(zlib.compress(data, 9)).decode().rstrip("=")


def test_oversized_links_and_decompression_bombs_are_rejected() -> None:
    bomb = packed(b" " * 4_000_000)
    assert len(bomb) < 6000
    with pytest.raises(InvalidLabRequest, match="can't be read"):
        from_link(bomb)
    with pytest.raises(
        InvalidLabRequest,
        match=r"the link has 9,004 characters: at most 6,000 are read",
    ):
        from_link("a/b:" + "A" * 9000)
    with pytest.raises(InvalidLabRequest):
        from_link(packed(b"[" * 50_000))


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        (
            {"format": "lessons-lab/9"},
            "format is 'lessons-lab/9': this book reads 'lessons-lab/1'",
        ),
        ({"lab": 3}, "lab is 3: it must be a text"),
        (
            {"seed": None},
            (
                "seed is None: it must be a whole number, or a text of at most 40 "
                "characters"
            ),
        ),
        ({"seed": True}, "seed is True"),
        ({"seed": "x" * 41}, "seed is 'xxx"),
        ({"seed": 2**60}, "seed is 1152921504606846976"),
        ({"parameters": []}, "parameters is not an object"),
        ({"until": -1}, "until is -1: it must be a time, 0 to 100,000 seconds"),
        (
            {"until": float("inf")},
            "the state contains inf: every number must be finite",
        ),
        (
            {"until": 1e15},
            "until is 1000000000000000.0: it must be a time, 0 to 100,000 seconds",
        ),
        (
            {"until": 10**400},
            "the state contains an integer that is too large for JavaScript",
        ),
        (
            {"parameters": {"a": [-(10**400)]}},
            "the state contains an integer that is too large for JavaScript",
        ),
        ({"until": "1"}, "until is '1'"),
        ({"actions": "crash"}, "actions must be a list"),
        ({"actions": [3]}, "each action must be an object with a 'do' field"),
        (
            {"actions": [{"at": 0.5, "do": "explode"}]},
            "name is 'explode': the faults are ask,",
        ),
        (
            {"actions": [{"at": 0.5, "do": "perform", "name": "crash"}]},
            "name is 'perform': the faults are",
        ),
        (
            {"actions": [{"at": 0.5, "do": "__init__"}]},
            "name is '__init__': the faults are",
        ),
        (
            {"actions": [{"at": 0.5, "do": "crash", "nodes": 1}]},
            "arguments of crash are {'nodes': 1}",
        ),
        (
            {"actions": [{"at": 1.5, "do": "heal"}]},
            "at of heal is 1.5: it must be at most until (1 s)",
        ),
        ({"actions": [{"at": None, "do": "heal"}]}, "at is None: it must be a time"),
        (
            {
                "actions": [
                    {"at": 0.5, "do": "set_link", "latency": {"type": "os.system"}}
                ]
            },
            "",
        ),
        (
            {"actions": [{"at": 0.5, "do": "pause", "node": 3}]},
            "node of pause is 3: it must be a text",
        ),
        (
            {"actions": [{"at": 0.5, "do": "ask", "client": "a", "operation": ["b"]}]},
            "operation of ask is ['b']: it must be a",
        ),
        (
            {"actions": [{"at": 0.5, "do": "step_clock", "node": "a", "seconds": "b"}]},
            "seconds of step_clock are 'b'",
        ),
        (
            {"actions": [{"at": 0.5, "do": "partition", "groups": [["a"], [3]]}]},
            "groups are [['a'], [3]]: they must",
        ),
        (
            {"actions": [{"at": 0.5, "do": "partition", "groups": [3]}]},
            "groups are [3]: they must be lists of names",
        ),
        (
            {"actions": [{"at": 0.0, "do": "heal"}] * 10_001},
            "actions has 10001 items: a lab accepts at most 10000",
        ),
        (
            {"parameters": {"a": [[[[[[[[[[[[[0]]]]]]]]]]]]]}},
            "the state is nested 13 levels deep",
        ),
        (
            {"parameters": {"a": "x" * MAX_JSON}},
            "the state is too long: a lab reads 2,000,000 characters",
        ),
    ],
)
def test_an_invalid_state_is_rejected_with_the_reason(
    changes: dict[str, Any], text: str
) -> None:
    with pytest.raises(InvalidLabRequest) as refused:
        LabState.from_json({**GOOD, **changes})
    assert str(refused.value).startswith(text)


@pytest.mark.parametrize("data", [None, 3, [], "text", {}])
def test_data_that_is_not_a_state_object_is_rejected(data: Any) -> None:
    with pytest.raises(InvalidLabRequest):
        LabState.from_json(data)


def test_a_file_that_is_too_long_is_refused_before_it_is_read() -> None:
    with pytest.raises(InvalidLabRequest, match="the file has 2,000,001 characters"):
        from_text(" " * (MAX_JSON + 1))


def test_a_file_with_a_number_of_thousands_of_digits_is_refused() -> None:
    with pytest.raises(InvalidLabRequest, match="the file is not valid JSON"):
        from_text(json.dumps(GOOD).replace("1.0", "9" * 5000))
