"""The lab's picture tells a wrong answer from an error."""

import pytest

from lessons.lab import CORRECT, Stage
from lessons.storage.graph_database.study.lab import DESIGNS, SKIPS, PlacementBoard


@pytest.mark.parametrize(
    ("design", "answer"),
    [
        (SKIPS, "✕ Alice gets 3 of 5 people, and no warning"),
        (CORRECT, "Alice gets a timeout, and can try again"),
    ],
)
def test_the_picture_shows_what_alice_is_told(design: str, answer: str) -> None:
    board = PlacementBoard(design=DESIGNS[design])
    board.ask_hops(2)
    assert "✓ Alice finds all 5 people" in board.draw(Stage()).alt
    board.ask_power("n3")
    assert answer in board.draw(Stage()).alt
