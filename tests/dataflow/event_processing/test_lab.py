"""The lab says when the source sheds load."""

from lessons.dataflow.event_processing.study.lab import LAB
from lessons.lab import Session, ask
from tests.lab.playing import play


def test_shedding_is_narrated_only_while_it_lasts() -> None:
    session = Session(LAB)
    session.choose(3)
    recovering = play(session, ask("capacity", 4, client="server"), 8)
    assert "source sheds" in str(recovering)
    assert "source sheds" not in str(play(session, ask("load", 1, client="client"), 20))


def test_shedding_in_a_past_burst_does_not_count_as_backpressure() -> None:
    session = Session(LAB)
    session.choose(1)
    play(session, ask("load", 10, client="client"), 5)
    shown = play(session, ask("load", 4, client="client"), 1)
    assert not shown["solved"]
    assert "Start again" in shown["advice"]
