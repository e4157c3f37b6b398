"""The lab's explanations of a run."""

import pytest

from lessons.foundations.failure_detection.study.lab import LAB
from lessons.foundations.failure_detection.study.lab.board import DetectorBoard
from lessons.lab import Session, Stage, ask


def test_a_crash_during_a_pause_is_detected_early_because_of_the_pause() -> None:
    board = DetectorBoard()
    board.ask_resume(11.5)
    board.ask_crash(6)
    assert "already suspected" in board.draw(Stage()).caption


@pytest.mark.extended
def test_neither_slider_alone_solves_the_last_challenge() -> None:
    for request, values in (("timeout", range(1, 11)), ("intermediaries", range(3))):
        session = Session(LAB)
        session.choose(3)
        for value in values:
            session.perform(ask(request, value))
            assert not session.run.solved


def test_only_a_false_positive_is_called_wrong() -> None:
    board = DetectorBoard()
    board.ask_resume(12)
    assert "wrongly dead" in board.draw(Stage()).alt
    board.ask_crash(4)
    assert "wrongly" not in board.draw(Stage()).alt
