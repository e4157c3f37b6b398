"""What the lab says about two payments that conflict."""

from lessons.agreement.blockchain.study.lab import LAB
from lessons.lab import Session, ask
from tests.lab.playing import play


def test_a_rejection_names_the_block_that_spent_the_output() -> None:
    shown = play(Session(LAB), ask("mine", "b1", "pay Bob"))
    assert "b1 has already spent" in shown["story"]["text"]


def test_advice_does_not_suggest_a_payment_that_would_be_rejected() -> None:
    session = Session(LAB)
    session.choose(3)
    assert "Undo" in play(session, ask("mine", "b1", "pay Carol"))["advice"]
