"""The lab marks a wrong count."""

from lessons.lab import Stage
from lessons.replication.sketches.study.lab.board import SketchBoard


def test_only_a_wrong_count_is_marked() -> None:
    board = SketchBoard(kind="adds up counts")
    board.ask_visit("alice", "Server 1")
    assert "✕" not in board.draw(Stage(1000, 490)).alt
    board.ask_visit("alice", "Server 2")
    assert "✕ Answer: 2" in board.draw(Stage(1000, 490)).alt


def test_an_estimate_that_is_too_low_is_explained() -> None:
    board = SketchBoard(kind="HyperLogLog")
    board.ask_visit("alice", "Server 1")
    assert "share a register" not in board.caption
    board.ask_visit("pia", "Server 2")
    assert "share a register" in board.caption
