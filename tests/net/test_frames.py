"""Framing is independent of chunk boundaries and rejects oversized frames early."""

from __future__ import annotations

from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.net.frames import Frames, Oversized, framed

PROPERTY_SETTINGS = settings(deadline=None, max_examples=200)


@given(st.lists(st.binary(max_size=40)), st.integers())
@PROPERTY_SETTINGS
def test_frames_do_not_depend_on_chunk_boundaries(
    payloads: list[bytes], seed: int
) -> None:
    chance, stream, frames = Random(seed), b"".join(map(framed, payloads)), Frames()
    got: list[bytes] = []
    while stream:
        size = chance.randint(1, 12)
        got += frames.feed(stream[:size])
        stream = stream[size:]
    assert got == payloads


def test_an_oversized_frame_is_rejected_from_its_length_prefix() -> None:
    frames = Frames(max_size=10)
    assert [*frames.feed(framed(b"0123456789"))] == [b"0123456789"]
    with pytest.raises(Oversized, match="a frame has 11 bytes: the limit is 10"):
        [*frames.feed(framed(b"01234567890")[:4])]


@given(st.binary(max_size=200))
@PROPERTY_SETTINGS
def test_random_bytes_are_parsed_or_rejected_with_a_bounded_buffer(
    noise: bytes,
) -> None:
    frames = Frames(max_size=50)
    try:
        assert all(len(payload) <= 50 for payload in frames.feed(noise))
    except Oversized:
        return
    assert len(frames._buffer) < 54


def test_frames_before_an_oversized_one_are_delivered() -> None:
    frames, got = Frames(max_size=4), []
    with pytest.raises(Oversized):
        for payload in frames.feed(framed(b"one") + framed(b"three")):
            got.append(payload)
    assert got == [b"one"]
