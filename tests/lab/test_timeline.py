"""Rewinding, undoing and switching designs in any order keep the timeline true."""

from __future__ import annotations

from contextlib import suppress
from random import Random
from typing import Any

import pytest

from lessons.lab import InvalidLabRequest, Session, chapters, do, find
from lessons.node import DiskFull
from tests.effort import SHORT_ROUTE, sampled
from tests.lab.playing import wander
from tests.lab.scripted_session import MAIN_LABS


def use_the_frame(session: Session, random: Random) -> None:
    display = session.display()
    start = display["timeline"]["start"]
    design = random.choice(display["designs"]["options"])
    commands = [
        do("undo"),
        do("rewind", time=random.uniform(start, display["now"])),
        do("design", parameters=design["parameters"]),
    ]
    with suppress(InvalidLabRequest):
        session.perform(random.choice(commands))


def film(session: Session) -> list[dict[str, Any]]:
    frames: list[dict[str, Any]] = [{}]
    while True:
        session.perform(do("film"))
        reply = session.changes()["film"]
        for changes in reply["frames"]:
            frames.append(frames[-1] | changes)
        if reply["done"]:
            return frames[1:]


@pytest.mark.parametrize("name", MAIN_LABS)
def test_undoing_actions_in_the_past_brings_back_the_future(name: str) -> None:
    random = Random(name)
    session = Session(find(name))
    wander(session, random, 4)
    end = session.display()
    session.perform(do("rewind", time=end["timeline"]["start"]))
    actions = session.run.state.actions
    offer = next(each for each in session.run.offers() if not each.fields)
    session.perform(do("offer", id=offer.id))
    session.perform(do("undo"))
    assert session.run.state.actions == actions
    assert session.display()["timeline"]["marks"] == end["timeline"]["marks"]
    session.perform(do("rewind", time=end["now"] + 5e-7))
    assert session.display()["alt"] == end["alt"]


@pytest.mark.extended
@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("name", sampled(chapters(), SHORT_ROUTE))
def test_a_frame_of_the_past_is_what_a_rewind_shows(name: str, seed: int) -> None:
    random = Random(f"{name} {seed}")
    session = Session(find(name))
    for _ in range(4):
        wander(session, random, 3)
        use_the_frame(session, random)
    assert session.run.error is None or isinstance(session.run.error, DiskFull)
    frames = film(session)
    version = session.display()["timeline"]["version"]
    for frame in (frames[0], frames[-1], random.choice(frames)):
        session.perform(do("rewind", time=frame["now"] + 5e-7))  # As timeline.js does.
        display = session.display()
        assert display["alt"] == frame["alt"]
        assert display["timeline"]["version"] == version
