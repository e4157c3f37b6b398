"""Eg-walker: its buffer, event graph, validation and binary encoding."""

from __future__ import annotations

import zlib
from contextlib import suppress
from random import Random
from typing import Any

import pytest
from hypothesis import given, settings

from lessons.replication.crdts.errors import BadState
from lessons.replication.crdts.text import EgWalkerText
from lessons.replication.crdts.text.buffer import Buffer
from lessons.replication.crdts.text.eg_walker import MAX_WAITING
from lessons.replication.crdts.text.encoding import MAGIC, pack, unpack
from lessons.replication.crdts.text.events import (
    DELETE,
    INSERT,
    Events,
    canonical,
    distinct,
)
from lessons.replication.crdts.validation import Dot
from tests.effort import examples
from tests.replication.crdts.histories import STEPS, Group, Step


@pytest.mark.parametrize("seed", range(30))
def test_the_buffer_behaves_like_a_string(seed: int) -> None:
    rng, buffer, plain = Random(seed), Buffer(), ""
    for _ in range(300):
        if plain and rng.random() < 0.4:
            at = rng.randrange(len(plain))
            count = min(len(plain) - at, rng.choice([1, 1, 2, 50, 3000]))
            buffer.delete(at, count)
            plain = plain[:at] + plain[at + count :]
        else:
            at, text = (
                rng.randint(0, len(plain)),
                rng.choice("abc") * rng.choice([1, 1, 1, 700, 5000]),
            )
            buffer.insert(at, text)
            plain = plain[:at] + text + plain[at:]
    assert buffer.text() == plain


def typed(*strokes: tuple[int, int, str]) -> EgWalkerText:
    state = EgWalkerText()
    for position, deleted, text in strokes:
        if deleted:
            state.delete("alice", position, deleted)
        else:
            state.insert("alice", position, text)
    return state


@pytest.mark.parametrize(
    ("strokes", "runs", "value"),
    [
        ([(0, 0, "a"), (1, 0, "b"), (2, 0, "cd")], [(INSERT, 0, 4)], "abcd"),
        (
            [(0, 0, "abcd"), (3, 1, ""), (2, 1, ""), (1, 1, "")],
            [(INSERT, 0, 4), (-1, 3, 3)],
            "a",
        ),
        (
            [(0, 0, "abcd"), (1, 1, ""), (1, 1, "")],
            [(INSERT, 0, 4), (DELETE, 1, 2)],
            "ad",
        ),
        (
            [(0, 0, "abcd"), (1, 2, ""), (0, 1, "")],
            [(INSERT, 0, 4), (DELETE, 1, 2), (DELETE, 0, 1)],
            "d",
        ),
        (
            [(0, 0, "abcd"), (3, 1, ""), (1, 2, "")],
            [(INSERT, 0, 4), (DELETE, 3, 1), (DELETE, 1, 2)],
            "a",
        ),
        (
            [(0, 0, "ab"), (0, 0, "cd"), (2, 0, "e")],
            [(INSERT, 0, 2), (INSERT, 0, 3)],
            "cdeab",
        ),
        (
            [(0, 0, "你"), (1, 0, "好"), (2, 0, "é"), (3, 0, "a")],
            [(INSERT, 0, 4)],
            "你好éa",
        ),
    ],
)
def test_consecutive_keystrokes_form_one_run(
    strokes: Any, runs: Any, value: str
) -> None:
    state = typed(*strokes)
    assert [(run.step, run.position, run.length) for run in state.graph.runs] == runs
    assert state.value == value and state.copy().value == value


def test_typing_after_a_merge_starts_a_new_run() -> None:
    here, there = typed((0, 0, "ab")), EgWalkerText()
    there.insert("bob", 0, "x")
    here.merge(there)
    here.insert("alice", len(here), "c")
    assert here.events()[-1].parents == (("alice", 2), ("bob", 1))


def test_the_walker_discards_state_before_a_critical_version() -> None:
    here, there = EgWalkerText(), EgWalkerText()
    for turn in range(50):
        here.insert("alice", 0, "a")
        there.insert("bob", 0, "b")
        there.merge(here)
        here.merge(there)
        assert here.value == there.value, f"turn {turn}"
    walker = here._walker
    assert walker is not None and walker.size - walker.base <= 4


def test_merging_long_branches_scales_with_their_length() -> None:
    work = []
    for length in (500, 1000):
        here, there = EgWalkerText(), EgWalkerText()
        for at in range(length):
            here.insert("alice", at // 2, "a")
            there.insert("bob", at // 3, "b")
        here.merge(there)
        walker = here._walker
        assert walker is not None
        work.append(len(walker.touched))
    assert work == [1000, 2000]


@pytest.mark.parametrize(
    ("events", "words"),
    [
        (
            Events("carol", 1, 9, (("bob", 1),), INSERT, 4, 1, "x"),
            "position is 4: the author's text",
        ),
        (
            Events("carol", 1, 9, (("bob", 1),), DELETE, 2, 2, ""),
            "position is 2: the author's text",
        ),
        (
            Events("carol", 1, 9, (("bob", 1),), -1, 0, 2, ""),
            "position is 0: the author's text",
        ),
        (
            Events("carol", 1, 9, (("alice", 1),), INSERT, 9, 1, "x"),
            "it is outside the author's text",
        ),
        (
            Events("carol", 1, 9, (("alice", 1),), DELETE, 0, 2, ""),
            "it is outside the author's text",
        ),
        (
            Events("carol", 1, 9, (("alice", 1),), -1, 0, 2, ""),
            "it is outside the author's text",
        ),
        (
            Events("carol", 1, 2, (("alice", 2),), INSERT, 0, 1, "x"),
            "clock of .* is 2: it must be greater than",
        ),
    ],
)
def test_inconsistent_events_change_nothing(events: Events, words: str) -> None:
    state, there = typed((0, 0, "ab")), EgWalkerText()
    there.merge(state)
    there.insert("bob", 2, "c")
    state.merge(there)
    before = state.events()
    good = Events("zoe", 1, 4, (("bob", 1),), INSERT, 0, 1, "!")
    with pytest.raises(BadState, match=words):
        state.receive([events])
    assert state.events() == before and state.value == "abc" and len(state) == 3
    assert state.version.vector == {"alice": 2, "bob": 1} and state.waiting == []
    state.receive([events, good])
    assert (
        state.version.vector == {"alice": 2, "bob": 1, "zoe": 1} and state.waiting == []
    )
    state.insert("alice", 0, "still alive ")
    assert state.value == "still alive !abc"


@pytest.mark.parametrize(
    "liar",
    [
        Events("carol", 1, 1, (("bob", 2),), INSERT, 0, 1, "x"),
        Events("carol", 1, 9, (("bob", 2),), INSERT, 9, 1, "x"),
        Events("carol", 1, 9, (("bob", 2),), DELETE, 0, 9, ""),
    ],
    ids=["clock", "position", "length"],
)
def test_an_invalid_buffered_event_is_dropped_and_blocks_nothing(
    liar: Events,
) -> None:
    state, bob = typed((0, 0, "ab")), EgWalkerText()
    assert state.receive([liar]) is True and state.waiting == [liar]
    bob.insert("bob", 0, "cd")
    assert state.merge(bob) is True
    assert state.waiting == [] and sorted(state.value) == ["a", "b", "c", "d"]


@pytest.mark.parametrize("number", [1, 5])
def test_the_number_of_buffered_events_is_limited(
    number: int,
) -> None:
    state, many = typed((0, 0, "ab")), 10**12
    with pytest.raises(
        BadState,
        match=rf"1,000,000,000,000 events would wait .* at most {MAX_WAITING:,} may",
    ):
        state.receive([Events("carol", number, 9, (("zoe", 9),), DELETE, 0, many, "")])
    with pytest.raises(BadState, match="would wait"):
        EgWalkerText.of({"events": [["carol", number, 9, [["zoe", 9]], 0, many]]})
    assert state.value == "ab" and state.waiting == []


@pytest.mark.extended
def test_replicas_that_accept_the_same_arbitrary_events_converge() -> None:
    for seed in range(300):
        rng, known, events = Random(seed), list[Dot](), list[Events]()
        for name, count in (("alice", rng.randint(1, 4)), ("carol", rng.randint(1, 4))):
            for number in range(1, count + 1):
                parents = tuple(
                    sorted(rng.sample(known, min(len(known), rng.randint(0, 2))))
                )
                step = rng.choice([INSERT, INSERT, DELETE])
                letter = rng.choice("xyz") if step == INSERT else ""
                events.append(
                    Events(
                        name,
                        number,
                        rng.randint(1, 6),
                        parents,
                        step,
                        rng.randint(0, 1),
                        1,
                        letter,
                    )
                )
                known.append((name, number))
        shown: dict[str, str] = {}
        for _ in range(6):
            state = EgWalkerText()
            for each in rng.sample(events, len(events)):
                with suppress(BadState):
                    state.receive([each])
            here = str(sorted(state.graph.version().vector.items()))
            assert shown.setdefault(here, state.value) == state.value, f"seed {seed}"


@settings(max_examples=examples(80), deadline=None)
@given(steps=STEPS)
def test_the_canonical_form_depends_only_on_the_events(steps: list[Step]) -> None:
    group = Group(EgWalkerText).play(steps).settle()
    first, second, third = (state.events() for state in group.states)
    assert first == second == third
    assert canonical(reversed(first)) == first == canonical(distinct([*first, *first]))
    strokes = [
        each.before(1) if at == 0 else each.after(at).before(1)
        for each in first
        for at in range(each.length)
    ]
    assert canonical(strokes) == first


@settings(max_examples=examples(80), deadline=None)
@given(steps=STEPS)
def test_pack_and_unpack_round_trip(steps: list[Step]) -> None:
    group = Group(EgWalkerText).play(steps)
    for state in (*group.states, *(delta for delta, _, _ in group.deltas)):
        again = unpack(pack(state))
        assert (
            again == state and again.value == state.value and pack(again) == pack(state)
        )


def test_corrupted_packed_data_is_either_rejected_or_valid() -> None:
    group = Group(EgWalkerText)
    group.play(
        [("update", at % 3, at) for at in range(30)]
        + [("merge", 0, 1), ("merge", 0, 2), ("update", 0, 4)]
    )
    packed = pack(group.states[0])
    content = bytearray(zlib.decompress(packed[len(MAGIC) :]))
    for seed in range(500):
        rng, damaged = Random(seed), bytearray(content)
        damaged[rng.randrange(len(damaged))] ^= 1 << rng.randrange(8)
        try:
            state = unpack(MAGIC + zlib.compress(damaged))
        except BadState as error:
            assert ":" in str(error) or "column" in str(error)
        else:
            assert isinstance(state.value, str)
    for cut in (
        packed[:-3],
        packed + b"x",
        packed[3:],
        b"",
        MAGIC,
        MAGIC + zlib.compress(b""),
    ):
        with pytest.raises(BadState, match="data "):
            unpack(cut)


def test_a_decompression_bomb_is_rejected() -> None:
    with pytest.raises(BadState, match="they must decompress to at most 128,960"):
        unpack(MAGIC + zlib.compress(bytes(1_000_000)))


def test_a_highly_compressible_text_can_be_unpacked() -> None:
    state = typed((0, 0, "a" * 300_000))
    assert unpack(pack(state)) == state


def test_an_invalid_edit_does_not_affect_other_buffered_edits() -> None:
    alice, bob = typed((0, 0, "x")), EgWalkerText()
    bob.merge(alice)
    before = bob.version
    bob.insert("bob", 1, "y")
    bad = Events("carol", 1, 9, (("bob", 1),), INSERT, 99, 1, "z")
    for order in (
        [bob.since(before), bad, alice],
        [bad, bob.since(before), alice],
        [bad, bob],
    ):
        state = EgWalkerText()
        for each in order:
            state.receive([each]) if isinstance(each, Events) else state.merge(each)
        assert state.value == "xy" and state.version.vector == {
            alice.events()[0].replica: 1,
            "bob": 1,
        }


@pytest.mark.parametrize(
    "last",
    [["carol", 5, 4, [["carol", 3]], 0, 1], ["carol", 6, 5, [["carol", 4]], 0, 1]],
)
def test_non_consecutive_edits_do_not_form_a_run(last: list[Any]) -> None:
    events = [
        ["carol", 1, 1, [], 0, "xy"],
        ["carol", 3, 3, [["carol", 2]], 0, last[1] - 4],
        last,
    ]
    state = EgWalkerText.of({"events": events})
    assert (
        EgWalkerText.of(state.data()).value == state.value
        and state.data()["events"] == events
    )


def test_backspaces_past_the_start_are_rejected_before_buffering() -> None:
    with pytest.raises(BadState, match="3 backspaces would pass the start of the text"):
        EgWalkerText.of({"events": [["carol", 2, 2, [["carol", 1]], 1, -3]]})
