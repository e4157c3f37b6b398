"""The position of an option says nothing about whether it is the answer."""

from collections import Counter, defaultdict
from runpy import run_path

from lessons.viz import Quiz
from tests.source import ROOT

SLACK = 2  # Questions. Adding one should rarely mean reordering another.


def test_always_guessing_one_position_does_no_better_than_chance() -> None:
    groups: defaultdict[tuple[bool, int], Counter[str]] = defaultdict(Counter)
    for path in (ROOT / "src" / "lessons").rglob("questions.py"):
        for name, quiz in run_path(str(path)).items():
            if isinstance(quiz, Quiz) and quiz.options:
                is_prediction = name.startswith("PREDICTION")
                groups[is_prediction, len(quiz.options)][quiz.answer] += 1
    assert groups
    for (_, options), answers in groups.items():
        chance = answers.total() / options
        assert max(answers.values()) <= chance + SLACK, f"reorder options: {answers}"
