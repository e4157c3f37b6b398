"""Every exercise accepts its solution and rejects wrong attempts."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any
from unittest.mock import ANY

import pytest

from lessons.classroom import CheckFailed, check, expect_call
from lessons.classroom.attempt import is_untouched, outcomes
from lessons.classroom.exercise import (
    FIXED_SEED,
    NoExercise,
    Sample,
    files,
    name_of,
    read,
)
from lessons.classroom.handout import grade
from tests.classroom.pasting import pasted_solution
from tests.classroom.proof import SEEDS, problems, problems_of_rigour
from tests.effort import FURTHER

ADDER = Path(__file__).parent / "exercises/samples/adding/adder.py"
MAXIMUM = ADDER.with_name("maximum.py")


def every_exercise() -> list[Path]:
    """Return the book's exercises, or none if the package is installed without them."""
    try:
        return files()
    except NoExercise:
        return []


def place(path: Path) -> str:
    return f"{path.parent.parent.name}/{name_of(path)}"


@pytest.mark.parametrize("path", [ADDER, MAXIMUM], ids=place)
def test_the_sample_exercises_have_no_problems(path: Path) -> None:
    assert problems(read(path)) == []


@pytest.mark.parametrize("path", every_exercise(), ids=place)
@pytest.mark.parametrize(
    "seeds",
    [SEEDS[:1], pytest.param(SEEDS[1:], marks=FURTHER)],
    ids=["first", "further"],
)
def test_the_printed_solution_passes_and_the_stub_and_classic_mistakes_fail(
    path: Path, seeds: tuple[int, ...]
) -> None:
    with pasted_solution(path) as attempt:
        assert not is_untouched(read(path).stub, attempt)
        assert problems(replace(read(path), solution=attempt), seeds) == []


@pytest.mark.extended
@pytest.mark.parametrize("path", every_exercise(), ids=place)
def test_the_solution_passes_with_a_handouts_own_seed(path: Path) -> None:
    exercise = read(path)
    found = outcomes(exercise, exercise.solution, SEEDS[1])
    assert found
    assert [outcome.failure for outcome in found if outcome.failure] == []


@pytest.mark.extended
@pytest.mark.parametrize("path", [MAXIMUM, *every_exercise()], ids=place)
def test_inputs_are_seeded_shortcuts_fail_and_feedback_is_complete(path: Path) -> None:
    assert problems_of_rigour(read(path)) == []


@pytest.mark.parametrize("path", [ADDER, *every_exercise()], ids=place)
def test_the_code_that_readers_see_has_no_linter_comments(path: Path) -> None:
    exercise = read(path)
    for source in (exercise.stub_source(), exercise.solution_source()):
        assert "# type:" not in source and "# noqa" not in source


def changed(**parts: Any) -> list[str]:
    return problems(replace(read(ADDER), **parts))


def test_a_stub_that_passes_is_reported() -> None:
    assert changed(stub=read(ADDER).solution) == ["the stub passes every check"]


def test_a_wrong_solution_is_reported() -> None:
    (problem,) = changed(solution=next(iter(read(ADDER).bugs.values())))
    assert problem.startswith("the solution fails: the total grows: adding 2 and 3")


def test_a_mistake_that_no_check_catches_is_reported() -> None:
    found = changed(bugs={"none": read(ADDER).solution})
    assert found == ["the mistake 'none' is not caught"]


def test_a_useless_failure_message_is_reported() -> None:
    def samples(attempt: Any) -> Any:
        def it_works() -> None:
            if attempt is not read(ADDER).solution:
                raise AssertionError("no")

        return [it_works]

    assert changed(samples=samples)[0].endswith("gets no useful message: 'no'")


def test_an_exercise_without_checks_is_reported() -> None:
    assert "there are no checks" in changed(samples=lambda attempt: [])


def test_fixed_inputs_are_reported() -> None:
    def samples(attempt: Any, rng: Random) -> Iterator[Sample]:
        yield lambda: expect_call(attempt, [-1, -2], returns=-1)

    assert "fixed inputs" in problems_of_rigour(read(ADDER))[0]
    assert problems_of_rigour(replace(read(MAXIMUM), samples=samples)) == [
        "the checks never draw from rng",
        "a table of the sample answers passes every check",
    ]


def test_an_inherited_solution_and_incomplete_feedback_are_reported() -> None:
    adder = read(ADDER)
    stub = type("Stub", (adder.solution,), {"add": lambda self, number: None})
    found = problems_of_rigour(
        replace(adder, stub=stub, samples=lambda attempt, rng: adder.samples(attempt))
    )
    assert "an empty subclass of the stub's base passes every check" in found
    assert "lacks input, expected and actual result" in found[-1]


@pytest.mark.parametrize("result", [ANY, (ANY, ANY), (1, {"a": [ANY]})], ids=repr)
def test_no_part_of_a_result_may_equal_everything(result: object) -> None:
    with pytest.raises(CheckFailed, match="<ANY>"):
        expect_call(lambda: result, returns=(1, {"a": [2]}))


def test_a_report_shows_input_expected_actual_and_the_seed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("LESSONS_EXERCISES", str(ADDER.parents[2]))
    report = check("adding/maximum", lambda numbers: numbers.clear() or "<b>", seed=7)
    html = report.html()
    assert "<li>Input: <code>[-" in html
    assert "<li>Expected: <code>-" in html
    assert "<li>Actual: <code>" in html and "<b>" not in html
    assert "seed=7" in report.text()
    assert "raised `IndexError" in check("adding/maximum", lambda n: n[99]).text()


def test_each_call_draws_new_inputs_unless_given_a_seed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("LESSONS_EXERCISES", str(ADDER.parents[2]))
    assert len({check("adding/maximum", len).text() for _ in range(5)}) > 1
    assert len({check("adding/maximum", len, seed=3).text() for _ in range(5)}) == 1


def test_the_fixed_inputs_are_checked_whatever_the_seed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("LESSONS_EXERCISES", str(ADDER.parents[2]))
    inputs: list[list[int]] = []
    check("adding/maximum", inputs.append, seed=FIXED_SEED)

    def wrong_once(numbers: list[int]) -> int | None:
        return None if numbers == inputs[0] else max(numbers)

    assert not check("adding/maximum", wrong_once, seed=7)
    settings = tmp_path / "settings.json"
    settings.write_text('{"seed": 7, "private": ""}')
    with pytest.raises(AssertionError, match="Actual"):
        grade("adding/maximum", wrong_once, str(settings))


@pytest.mark.parametrize("error", [KeyError(0), SystemExit()], ids=repr)
def test_an_exception_is_reported_with_the_readers_line(error: BaseException) -> None:
    def electable(logs: Any) -> None:
        raise error  # <here>

    report = check("raft/electable", electable, seed=1)
    line = electable.__code__.co_firstlineno + 1
    assert f"In electable, line {line}:\n    raise error" in report.text()
    assert "raise error  # &lt;here" in report.html()
