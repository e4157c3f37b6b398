"""The lab describes what each server is, and what it did with a request."""

from lessons.agreement.replicated_kv.study.lab.board import RetryBoard
from lessons.agreement.replicated_kv.study.minimal_naive import LocalReads, NoSessions


def test_a_leader_that_is_cut_off_is_labelled_as_the_old_one() -> None:
    board = RetryBoard()
    assert board.role_of("n1") == "leader"
    board.ask_toggle("n1")
    roles = [board.role_of(name) for name in ("n1", "n2", "n3")]
    assert roles[0] == "old leader"
    assert sorted(roles[1:]) == ["follower", "leader"]


def test_a_local_read_is_not_attributed_to_the_session_table() -> None:
    board = RetryBoard(design=LocalReads)
    board.ask_new("get")
    for _ in range(2):
        board.ask_send("n1")
        assert "from its own list" in board.caption


def test_the_retry_of_an_unanswered_request_is_not_called_new() -> None:
    board = RetryBoard(design=NoSessions)
    board.ask_toggle("n2")
    board.ask_toggle("n3")
    board.ask_send("n1")
    board.ask_toggle("n2")
    board.ask_send("n1")
    assert board.items("n1") == ["milk", "milk"]
    assert "once more" in board.caption
    assert board.attempt
    assert "2 lots of milk" in board.attempt.answer


def test_a_new_append_never_looks_like_a_duplicate() -> None:
    board = RetryBoard()
    for _ in range(8):
        board.ask_send("n1")
        board.ask_new("append")
    assert len(set(board.items("n1"))) == 8
