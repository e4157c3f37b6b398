"""The lab credits a removed step only with what it has changed."""

from lessons.lab import Session, ask, do
from lessons.replication.verification.study.lab import LAB
from tests.lab.playing import play


def test_a_removal_is_not_credited_if_the_run_passed_already() -> None:
    session = Session(LAB)
    without_crash = play(session, do("challenge", number=4), ask("toggle", 6))
    assert "the failure depended on it" in str(without_crash)
    assert "with or without that sync" in str(play(session, ask("toggle", 7)))


def test_a_removal_can_cause_the_failure() -> None:
    session = Session(LAB)
    steps = [ask("take", each) for each in ("write", "sync", "read", "crash", "read")]
    play(session, do("challenge", number=3), *steps)
    assert "now fails without that sync" in str(play(session, ask("toggle", 1)))
