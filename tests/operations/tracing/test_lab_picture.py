"""The lab shows the numbers on which the sampling decision depends."""

import pytest

from lessons.operations.tracing.study.lab import CHALLENGES, SamplingBoard


@pytest.mark.parametrize("sampling", ["head", "tail", "independent"])
def test_trace_ids_are_shown_only_if_the_sampler_uses_them(sampling: str) -> None:
    card = SamplingBoard(sampling=sampling)._waterfall(1, 240, 120)
    shown = any(", ID " in phrase for phrase in card.phrases)
    assert shown == (sampling != "independent")


@pytest.mark.parametrize(
    ("threshold", "verdict"),
    [(0, "error in db"), (55, "✕ users blamed"), (100, "error unseen")],
)
def test_a_wrong_diagnosis_is_marked_as_wrong(threshold: int, verdict: str) -> None:
    board = SamplingBoard(sampling="independent")
    board.ask_fail(2)
    board.ask_threshold(threshold)
    assert f"#2: {verdict}" in board._waterfall(2, 240, 120).phrases


def test_the_lesson_about_head_sampling_needs_head_sampling() -> None:
    board = SamplingBoard(sampling="independent")
    board.ask_fail(2)
    board.ask_threshold(100)
    assert not CHALLENGES[0].goal(board)
    assert "head sampling" in CHALLENGES[0].advice(board)
