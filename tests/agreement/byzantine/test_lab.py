"""The lab's words agree with the votes that it shows."""

from lessons.agreement.byzantine.study.checks.naive import AcceptsTwice
from lessons.agreement.byzantine.study.lab import CHALLENGES
from lessons.agreement.byzantine.study.lab.board import LiarBoard
from lessons.lab import Stage


def test_a_commit_is_said_to_count_only_until_the_slot_is_decided() -> None:
    board = LiarBoard()
    board.ask_support("pay Bob", "r1")
    board.ask_support("pay Carol", "r1")
    assert "counts only your Commit" in board.draw(Stage()).caption
    board.ask_support("pay Bob", "r2")
    board.ask_support("pay Carol", "r2")
    picture = board.draw(Stage())
    assert "r2, pay Carol, commit: 0 of 3" in picture.alt
    assert "ignores" in picture.caption


def test_the_challenge_for_four_replicas_is_not_won_with_five() -> None:
    board = LiarBoard(n=5, design=AcceptsTwice)
    for name in ("r1", "r2", "r3"):
        board.ask_support("pay Bob", name)
    for name in ("r2", "r3", "r4"):
        board.ask_support("pay Carol", name)
    assert board.violates("ByzantineAgreement")
    assert not CHALLENGES[2].goal(board)
    assert "Replicas to 4" in CHALLENGES[2].advice(board)
