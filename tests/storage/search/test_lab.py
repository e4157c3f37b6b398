"""The lab's names for segments."""

from lessons.lab import Session, ask
from lessons.storage.search.study.lab import LAB
from lessons.storage.search.study.lab.board import SegmentBoard
from tests.lab.playing import play


def test_a_segment_keeps_its_number_when_others_are_merged() -> None:
    board = SegmentBoard()
    board.ask_refresh()
    untouched = board.segments[3]
    board.ask_merge(1, 2)
    board.ask_finish()
    assert list(board.segments) == [3, 4]
    assert board.segments[3] == untouched


def test_recovery_counts_if_document_4_was_buffered_whatever_the_query() -> None:
    session = Session(LAB)
    session.choose(1)
    other = ask("write", 1, "owl")
    assert not play(session, ask("refresh"), other, ask("crash"))["solved"]
    session.choose(1)
    assert play(session, ask("query", "hen"), ask("crash"))["solved"]


def test_a_refresh_that_misses_the_merge_gets_advice() -> None:
    session = Session(LAB)
    session.choose(3)
    play(session, ask("merge", 1, 2), ask("delete", 1), ask("finish"))
    assert "while a merge" in play(session, ask("refresh"))["advice"]
