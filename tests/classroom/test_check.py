"""Checking a reader's attempt produces a readable report, never a traceback."""

from __future__ import annotations

import sys
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from IPython.core.formatters import IPythonDisplayFormatter

from lessons.classroom import BadExercise, NoExercise, check, solution, task
from lessons.classroom.attempt import outcomes
from lessons.classroom.exercise import find, folder, read
from lessons.viz import widget
from tests.edits import edited

NAME = "adding/adder"
FAILURE_REPORT = (
    "adding/adder: 1 of 2 sample checks pass\n"
    "  ✗ fails  the total grows\n"
    "  ✓ passes  a refused number leaves the total\n"
    "Failed: the total grows: adding 2 and 3 gave [2, 3], not [2, 5]"
)


@pytest.fixture(autouse=True)
def samples(monkeypatch: pytest.MonkeyPatch) -> Path:
    """Use the sample exercises instead of the book's."""
    place = Path(__file__).parent / "exercises"
    monkeypatch.setenv("LESSONS_EXERCISES", str(place))
    return place


def bug(name: str) -> Any:
    return find(NAME).bugs[name]


def test_a_correct_attempt_passes_every_check() -> None:
    report = check(NAME, find(NAME).solution)
    assert report
    assert report.headline() == "adding/adder: all 2 sample checks pass"
    assert report.player() is None


def test_the_report_explains_the_first_failure() -> None:
    report = check(NAME, bug("returns the number and not the total"))
    assert not report
    assert report.text() == FAILURE_REPORT
    assert repr(report) == "Report('adding/adder: 1 of 2 sample checks pass')"


def test_the_failing_run_plays_in_the_report() -> None:
    report = check(NAME, bug("returns the number and not the total"))
    html = report.html()
    assert 'id="player-report-adding-adder"' in html
    assert "This run fails the check “the total grows”." in html
    assert "Grows is broken" in html
    assert "✗</span> fails: the total grows</li>" in html


def test_a_hint_comes_on_request_only() -> None:
    wrong = bug("changes the total before it refuses")
    assert "Hint" not in check(NAME, wrong).text()
    assert (
        check(NAME, wrong, hint=2)
        .text()
        .endswith("Hint 2 of 2: Check the number before you change anything.")
    )
    assert "Hint 1 of 2: Keep the total" in check(NAME, wrong, hint=1).html()


@pytest.mark.parametrize("hint", [3, -1])
def test_a_hint_number_out_of_range_is_rejected(hint: int) -> None:
    with pytest.raises(ValueError, match=f"hint is {hint}: it must be 1 to 2, or 0"):
        check(NAME, None, hint=hint)


class Adder:
    """A right answer."""

    def __init__(self) -> None:
        self.total = 0

    def add(self, number: int) -> int:
        if number < 0:
            raise ValueError(number)
        self.total += number
        return self.total


class Copied:
    """The stub as a reader copies it, with another docstring."""

    def __init__(self) -> None: ...

    def add(self, number: int) -> int: ...


class Unwritten:
    def __init__(self) -> None:
        raise NotImplementedError


@pytest.mark.parametrize(
    "attempt", [None, ..., Copied, Unwritten], ids=["none", "dots", "copy", "unwritten"]
)
def test_a_stub_is_not_attempted_yet(attempt: Any) -> None:
    report = check(NAME, attempt, hint=1)
    assert (
        report.text()
        == "adding/adder: not attempted yet\nHint 1 of 2: Keep the total in a field."
    )
    assert not report and report.player() is None
    assert "lesson-verdict open" in report.html()


def test_the_stub_itself_is_not_attempted_yet() -> None:
    assert check(NAME, find(NAME).stub).headline() == "adding/adder: not attempted yet"


class Crashes:
    def add(self, number: int) -> int:
        raise RuntimeError(f"<b>{object()}</b>")


class HalfWritten:
    def add(self, number: int) -> int:
        if number < 0:
            raise NotImplementedError
        return 5 if number == 3 else 2


def test_an_exception_is_reported_escaped_and_without_memory_addresses() -> None:
    report = check(NAME, Crashes)
    assert (
        "the total grows: your code raised RuntimeError: <b><object object></b>\n"
        "In add, line "
    ) in report.text()
    assert "<b>" not in report.html()
    assert report.text() == check(NAME, Crashes).text()


def test_an_unimplemented_part_is_reported() -> None:
    text = check(NAME, HalfWritten).text()
    assert (
        "a refused number leaves the total: part of your code is not written yet\n"
        "In add, line "
    ) in text


@pytest.mark.parametrize("attempt", [42, "text", lambda: None, object()])
def test_check_does_not_raise_for_an_attempt_of_the_wrong_type(attempt: Any) -> None:
    assert "while using your code or its results" in check(NAME, attempt).text()


def test_a_report_has_deterministic_text_and_html() -> None:
    wrong = bug("returns the number and not the total")
    first, second = (check(NAME, wrong)._repr_mimebundle_() for _ in range(2))
    assert first == second and list(first) == ["text/plain", "text/html"]


def test_in_a_notebook_only_the_failing_run_is_a_widget(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(widget, "can_run", lambda: True)
    shown: list[Any] = [task(NAME), solution(NAME), check(NAME, None)]
    assert not any(map(IPythonDisplayFormatter(), shown))
    monkeypatch.setattr("IPython.display.display", lambda *parts: shown.extend(parts))
    IPythonDisplayFormatter()(check(NAME, bug("returns the number and not the total")))
    *texts, player = (each._repr_mimebundle_() for each in shown)
    assert [list(each) for each in texts] == [["text/plain", "text/html"]] * 4
    assert texts[-1]["text/plain"] == FAILURE_REPORT
    assert "lesson-player" not in texts[-1]["text/html"]
    assert "application/vnd.jupyter.widget-view+json" in player


def test_the_task_has_its_level_its_time_and_the_stub() -> None:
    shown = task(NAME)
    assert shown.text().startswith(
        "Add up what arrives (level 2 of 3, about 10 minutes)\n"
    )
    assert "class Adder:" in shown.text()
    assert '<span aria-hidden="true">★★☆</span>' in shown.html()
    assert "whose <code>add</code> returns" in shown.html()
    assert "not attempted" not in shown.html() and "Checks first" not in shown.text()


MARKDOWN_EXERCISE = '''"""Task with **weight**.

Do this:

- first `one`,
- then *two*. <b>Not this.</b>
"""
LEVEL, MINUTES, HINTS, BUGS = 1, 5, ["Look:\\n\\n1. here\\n2. there"], {"bug": None}
stub = solution = None
def samples(attempt):
    def it_is_even():
        assert attempt() % 2 == 0, f"`{attempt()}` is **odd**"
    return [it_is_even]
'''


@pytest.fixture
def markdown_exercise(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """The name of an exercise whose texts are Markdown."""
    path = tmp_path / "part" / "tale" / "marked.py"
    path.parent.mkdir(parents=True)
    path.write_text(MARKDOWN_EXERCISE)
    monkeypatch.setenv("LESSONS_EXERCISES", str(tmp_path))
    monkeypatch.setattr(
        "lessons.classroom.exercise.Exercise.stub_source", lambda _: "def even(): ..."
    )
    return "tale/marked"


def test_tasks_hints_and_check_messages_are_markdown(markdown_exercise: str) -> None:
    shown = task(markdown_exercise).html()
    assert (
        "<li>first <code>one</code>,</li>" in shown
        and "<em>two</em>. &lt;b&gt;Not this.&lt;/b&gt;" in shown
    )
    assert "Task with <strong>weight</strong>" in shown
    report = check(markdown_exercise, lambda: 3, hint=1).html()
    assert (
        "Failed: <strong>it is even</strong>: "
        "<code>3</code> is <strong>odd</strong></p>" in report
    )
    assert "<li>here</li>" in report


def test_a_single_check_and_a_single_hint_are_singular(markdown_exercise: str) -> None:
    assert check(markdown_exercise, lambda: 3).headline().endswith("sample check fails")
    with pytest.raises(ValueError, match="there is only one hint"):
        check(markdown_exercise, None, hint=2)


def failing() -> int:
    raise TypeError("__init__() takes *args and `self`")


def test_exception_messages_are_not_rendered_as_markdown(
    markdown_exercise: str,
) -> None:
    assert (
        "TypeError: __init__() takes *args and `self`</p>"
        in check(markdown_exercise, failing).html()
    )


def test_the_solution_is_folded() -> None:
    shown = solution(NAME)
    assert all(
        f"<details><summary>{part}</summary>" in shown.html()
        for part in ("Hint 1", "A solution")
    )
    assert shown.text().startswith('class Adder:\n    """Checks first')
    assert repr(shown) == "solution adding/adder"


@pytest.mark.parametrize(
    "name", ["adder", "../etc/passwd", "adding/", "Adding/Adder", "adding/adder/x"]
)
def test_a_malformed_exercise_name_is_rejected(name: str) -> None:
    with pytest.raises(
        ValueError, match="chapter and exercise, such as 'simulation/tickets'"
    ):
        find(name)


def test_an_unknown_exercise_names_the_known_ones() -> None:
    with pytest.raises(
        NoExercise, match=r"no exercise 'adding/other'; there are: adding/adder"
    ):
        find("adding/other")


def test_the_error_for_a_missing_folder_names_the_variable_to_set(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("LESSONS_EXERCISES", str(tmp_path / "none"))
    with pytest.raises(
        NoExercise, match="set LESSONS_EXERCISES to the exercises directory"
    ):
        folder()


GOOD = '''"""Task."""
LEVEL, MINUTES, HINTS, BUGS = 1, 5, ["hint"], {"bug": None}
stub = solution = None
def samples(attempt):
    return []
'''


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("stub = solution = None", "stub = None", "exercise tale/one lacks solution"),
        ('"""Task."""', "", "lacks its docstring, the task"),
        ("= 1, 5", "= 4, 5", "LEVEL of exercise tale/one is 4: it must be 1, 2 or 3"),
        ('["hint"]', "[]", "no HINTS or no BUGS"),
        ('{"bug": None}', "{}", "no HINTS or no BUGS"),
    ],
)
def test_an_incomplete_file_says_what_it_lacks(
    tmp_path: Path, old: str, new: str, message: str
) -> None:
    path = tmp_path / "part" / "tale" / "one.py"
    path.parent.mkdir(parents=True)
    path.write_text(GOOD)
    assert read(path).title == "Task"
    other = tmp_path / "other" / "tale" / "one.py"
    other.parent.mkdir(parents=True)
    other.write_text(GOOD.replace(old, new))
    with pytest.raises(BadExercise, match=message):
        read(other)


def test_a_failed_import_is_removed_from_sys_modules(tmp_path: Path) -> None:
    path = tmp_path / "part" / "tale" / "bad.py"
    path.parent.mkdir(parents=True)
    path.write_text("1 / 0")
    with pytest.raises(ZeroDivisionError):
        read(path)
    assert "exercises.part.tale.bad" not in sys.modules


def test_a_check_on_an_edited_listing_says_so_first(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.delenv("LESSONS_EXERCISES")
    name = "hash_ring/racks"
    with edited("hash_ring", "Ring.preference_list", " not in nodes", ""):
        report = check(name, lambda *_: [])
        assert "edited" not in check(name, None).text()
    assert "edited listing `Ring.preference_list`" in report.text().splitlines()[0]
    assert "Ring.preference_list" in report.html().partition("lesson-verdict")[0]
    assert "edited" not in check(name, lambda *_: []).text()


def test_a_check_whose_body_would_never_run_is_refused() -> None:
    def generator() -> Any:
        yield from ()
        return False

    async def coroutine() -> None:
        raise AssertionError

    async def both() -> Any:
        yield "wrong"

    for sample in (generator, coroutine, both):
        exercise = replace(find(NAME), samples=lambda attempt, it=sample: [it])
        with pytest.raises(BadExercise, match=sample.__name__):
            outcomes(exercise, exercise.solution)
