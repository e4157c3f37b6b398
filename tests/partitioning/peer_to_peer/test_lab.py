"""What the lab says after each action."""

from lessons.lab import Stage
from lessons.partitioning.peer_to_peer.study.lab import LookupBoard


def test_the_caption_names_the_latest_crash_or_republication() -> None:
    board = LookupBoard()
    board.ask_crash("fay")
    board.ask_wait()
    assert board.draw(Stage(1000, 490)).caption.startswith("The song was republished")
    board.ask_crash("ned")
    assert board.draw(Stage(1000, 490)).caption.startswith("Ned has crashed.")


def test_the_picture_shows_the_requests_to_eve() -> None:
    board = LookupBoard()
    board.ask_sybils(2)
    assert "Eve gets requests 2, 3" in board.draw(Stage(1000, 490)).alt
