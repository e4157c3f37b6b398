"""The lab shows what its wrong design costs."""

import pytest

from lessons.lab import Stage
from lessons.operations.scheduler.study.lab import CHALLENGES, DESIGNS
from lessons.operations.scheduler.study.lab.board import POLICIES, ClusterBoard


@pytest.mark.parametrize("name", DESIGNS)
def test_only_a_wrong_design_blocks_a_task_that_has_room(name: str) -> None:
    board = ClusterBoard(policy=DESIGNS[name])
    for _ in range(3):
        board.ask_submit("Large", "scheduler")
    board.ask_submit("Bob", "scheduler")
    is_wrong = name not in POLICIES
    assert board.violates("WorkConserving") == is_wrong
    assert ("Pending: L3, B4" in board.draw(Stage()).alt) == is_wrong


def test_the_lab_says_why_the_first_task_in_the_queue_was_skipped() -> None:
    board = ClusterBoard()
    for _ in range(5):
        board.ask_submit("Alice", "scheduler")
    board.ask_submit("Large", "scheduler")
    assert "first in the queue" in CHALLENGES[1].advice(board)
    board.ask_finish("A1")
    assert "L6 does not fit. A5 starts" in board.caption
    assert "A5 has started" in CHALLENGES[1].advice(board)


@pytest.mark.parametrize(("name", "worker"), [("pack", "w1"), ("spread", "w2")])
def test_a_placement_is_explained_by_how_full_the_workers_would_be(
    name: str, worker: str
) -> None:
    board = ClusterBoard(policy=DESIGNS[name])
    for _ in range(2):
        board.ask_submit("Alice", "scheduler")
    assert "w1 would be 67% full and w2 would be 33% full" in board.caption
    assert f"A2 starts on {worker}" in board.caption
