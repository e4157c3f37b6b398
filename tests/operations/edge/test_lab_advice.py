"""The lab judges each QoS level by its promises, and advises on the choice of one."""

import pytest

from lessons.lab import Stage
from lessons.operations.edge.study.lab import CHALLENGES, DESIGNS, LinkBoard


@pytest.mark.parametrize(
    ("challenge", "chosen", "needed"),
    [(0, "QoS 0", "QoS 1"), (1, "QoS 1", "QoS 2"), (2, "QoS 2", "Faulty 2")],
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
    assert all(board.invariants().values()) == is_allowed
    picture = board.draw(Stage())
    assert (picture.tone != "failed") == is_allowed
    assert ("allows" in picture.alt) == is_allowed
