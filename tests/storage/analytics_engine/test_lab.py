"""The lab's advice leads to a double count, and its narration reports it."""

import pytest

from lessons.storage.analytics_engine.study.lab import (
    CHALLENGES,
    WORKERS,
    ScanBoard,
    WorkerName,
)
from lessons.storage.analytics_engine.study.minimal_scenarios import AcceptsDuplicates


@pytest.mark.parametrize("slow", WORKERS)
def test_the_advice_identifies_the_worker_to_crash(slow: WorkerName) -> None:
    board = ScanBoard(design=AcceptsDuplicates)
    board.ask_worker(slow, "slow")
    assert "healthy worker that ran only one task" in CHALLENGES[2].advice(board)
    (other,) = (w for w in WORKERS if w != slow and len(board.outputs[w]) == 1)
    board.ask_worker(other, "crashed")
    assert board.is_wrong


def test_a_repeated_task_needs_flights_to_count_twice() -> None:
    board = ScanBoard(design=AcceptsDuplicates)
    board.ask_after(2)
    board.ask_until(4)
    board.ask_worker("w1", "slow")
    board.ask_worker("w3", "crashed")
    assert "Widen" in CHALLENGES[2].advice(board)
    board.ask_until(7)
    assert "reports 12 flights instead of 10" in board.caption
