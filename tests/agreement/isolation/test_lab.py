"""The lab names the loss behind each anomaly."""

from itertools import combinations

import pytest

from lessons.agreement.isolation.study.checks.naive import ReadsLatest
from lessons.agreement.isolation.study.lab.board import ScheduleBoard
from lessons.agreement.isolation.study.lab.model import (
    PROGRAMS,
    ROWS,
    STEPS,
    interleave,
    loss,
)
from lessons.agreement.isolation.study.schedules import run
from lessons.lab import Stage


@pytest.mark.extended
@pytest.mark.parametrize("pair", PROGRAMS)
def test_exactly_the_schedules_with_no_serial_order_cause_a_loss(pair: str) -> None:
    for rows in combinations(range(ROWS), STEPS):
        result = run(interleave(pair, rows), ReadsLatest)
        assert bool(loss(pair, result)) != result.serializable, rows


@pytest.mark.parametrize(
    ("move", "fate"),
    [(("bob", 1, 1), "Alice loses 10"), (("alice", 3, 7), "Bob loses 20")],
)
def test_the_first_to_commit_is_shown_to_lose_the_deposit(
    move: tuple[str, int, int], fate: str
) -> None:
    board = ScheduleBoard()
    board.ask_move(*move)
    assert fate in board.draw(Stage()).alt
