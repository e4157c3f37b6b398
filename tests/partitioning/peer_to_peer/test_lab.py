"""What the lab says after each action."""

import pytest

from lessons.lab import Command, Session, Stage, ask
from lessons.partitioning.peer_to_peer.study.lab import LAB
from lessons.partitioning.peer_to_peer.study.lab.board import LookupBoard
from tests.lab.playing import play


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
    assert "Request 3 to Eve 2: no song" in board.draw(Stage(1000, 490)).alt


def test_only_a_reply_narrows_the_search() -> None:
    board = LookupBoard()
    board.ask_crash("fay")
    assert board.search.subtrees() == [range(first, 16) for first in (0, 0, 8, 14)]


@pytest.mark.parametrize(
    ("actions", "start"),
    [
        ([ask("move", 8)], "The key is now 1000."),
        ([ask("wait"), ask("move", 0)], "The key is now 0000."),
        ([ask("crash", "ned"), ask("crash", "ned")], "Ned's crash is undone."),
        ([ask("search", "ned")], "Ned stores a replica"),
        (
            [ask("sybils", 3)],
            "Eve has 3 peers from the start. Ann asks Fay, Pam, Eve 1, Eve 2,",
        ),
        ([ask("crash", "ned"), ask("wait")], "Hour 1 passes."),
    ],
)
def test_the_caption_begins_with_the_latest_action(
    actions: list[Command], start: str
) -> None:
    assert play(Session(LAB), *actions)["story"]["text"].startswith(start)


@pytest.mark.parametrize(
    ("number", "action", "phrase"),
    [(2, ask("sybils", 2), "Eve"), (3, ask("crash", "ned"), "crash")],
)
def test_advice_names_the_obstacle(number: int, action: Command, phrase: str) -> None:
    session = Session(LAB)
    session.choose(number)
    assert phrase in play(session, action)["advice"]


def test_the_picture_shows_whether_the_searcher_has_the_song() -> None:
    session = Session(LAB)
    assert "Ann: ✓ song" in play(session)["alt"]
    assert "Ann: ✕ no song" in play(session, ask("crash", "ned"))["alt"]
