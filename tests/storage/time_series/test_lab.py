"""The lab's buttons."""

import pytest

from lessons.storage.time_series.study.lab import CHALLENGES, ChunkBoard
from lessons.storage.time_series.study.minimal_naive import UncappedZeros


def test_a_button_changes_the_sample_that_was_clicked() -> None:
    board = ChunkBoard()
    board.ask_select(2)
    board.ask_add_tenth()
    assert board.values[2] == 12.1


def test_a_sample_at_the_top_says_why_it_cannot_grow() -> None:
    board = ChunkBoard()
    board.ask_move(value=24)
    with pytest.raises(ValueError, match="ends at 24"):
        board.ask_add_tenth()


def test_the_advice_says_why_a_tiny_change_to_a_flat_part_was_harmless() -> None:
    board = ChunkBoard(design=UncappedZeros)
    board.ask_add_millionth()
    board.ask_select(6)
    board.ask_add_millionth()
    assert "nearer the start" in CHALLENGES[2].advice(board)
    board.ask_select(2)
    board.ask_add_millionth()
    assert board.misread()
