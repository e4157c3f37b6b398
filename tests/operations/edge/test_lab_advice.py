"""The lab judges each QoS level by its promises, and advises on the choice of one."""

import pytest

from lessons.lab import Session, Stage, ask, setting
from lessons.operations.edge.study.lab import CHALLENGES, DESIGNS, LAB, LinkBoard
from tests.lab.playing import play

FAULTY = "QoS 2, restarting from PUBLISH"


@pytest.mark.parametrize(
    ("challenge", "chosen", "needed"),
    [(0, "QoS 0", "QoS 1"), (1, "QoS 1", "QoS 2"), (2, "QoS 2", "naive design")],
)
def test_advice_names_the_design(challenge: int, chosen: str, needed: str) -> None:
    board = LinkBoard(design=DESIGNS[chosen])
    board.ask_cut(len(board.packets))
    advice = (text for holds, text in CHALLENGES[challenge].near_misses if holds(board))
    assert needed in next(advice)


@pytest.mark.parametrize(
    ("design", "copies", "is_allowed"),
    [
        ("QoS 0", 0, True),
        ("QoS 1", 2, True),
        ("QoS 2, restarting from PUBLISH", 2, False),
    ],
)
def test_only_a_broken_promise_is_a_violation(
    design: str, copies: int, is_allowed: bool
) -> None:
    board = LinkBoard(design=DESIGNS[design])
    board.ask_cut(len(board.packets))
    assert board.copies == copies
    assert all(each.holds for each in board.invariants()) == is_allowed
    picture = board.draw(Stage())
    assert (picture.tone != "failed") == is_allowed
    assert ("allows" in picture.alt) == is_allowed


@pytest.mark.parametrize("design", list(DESIGNS)[1:])
def test_an_outage_moves_no_row(design: str) -> None:
    session = Session(LAB)
    session.choose(2)
    before = play(session, setting("design", design))["controls"]
    for _ in range(2):
        after = play(session, ask("cut", len(before)))["controls"]
        assert all(after[key]["rect"] == before[key]["rect"] for key in before)
        before = after


@pytest.mark.parametrize(("number", "packet"), [(1, 4), (2, 3)])
def test_the_faulty_sensor_solves_no_other_challenge(number: int, packet: int) -> None:
    session = Session(LAB)
    session.choose(number)
    assert not play(session, setting("design", FAULTY), ask("cut", packet))["solved"]


@pytest.mark.parametrize(
    ("design", "cuts", "phrase"),
    [
        ("QoS 0", [2], "never retransmits"),
        ("QoS 0", [2], "PUBLISH arrives"),
        ("QoS 1", [1], "for the first time"),
        ("QoS 1", [1, 2], "PUBLISH is lost again"),
        ("QoS 1", [2, 4], "copy 3"),
        ("QoS 2", [2, 3], "already holds"),
        ("QoS 2", [3], "kept the reading"),
        (FAULTY, [], "only after an outage"),
        (FAULTY, [3], "already holds"),
        (FAULTY, [4, 6], "first outage"),
    ],
)
def test_the_caption_explains_the_last_outage(
    design: str, cuts: list[int], phrase: str
) -> None:
    board = LinkBoard(design=DESIGNS[design])
    for packet in cuts:
        board.ask_cut(packet)
    assert phrase in board.draw(Stage()).caption
