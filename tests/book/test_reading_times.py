"""Every reading time comes from the formula that the book states."""

import pytest

from tools.notebooks import times
from tools.notebooks.files import ROOT, Cell, Notebook, code_cell, source_of

TEN_MINUTES = "word " * 1300


def text(source: str) -> Cell:
    return {"cell_type": "markdown", "source": source}


def test_the_stated_times_are_up_to_date() -> None:
    # One word can change the rounding, and correcting a typo must not fail a test.
    outdated = [path.name for path in times.corrections(tolerance=times.ROUNDING)]
    assert outdated == [], "run: python -m tools.notebooks times"


@pytest.mark.extended
@pytest.mark.parametrize(("change", "is_outdated"), [(-5, False), (10, True)])
def test_a_stated_time_may_be_one_step_out(
    change: int, is_outdated: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    def changed(notebook: Notebook) -> int:
        prose = " ".join(map(source_of, notebook["cells"]))
        return int(times.PAGE_TIME.findall(prose)[0]) + change

    monkeypatch.setattr(times, "minutes", changed)
    assert bool(times.corrections(tolerance=times.ROUNDING)) == is_outdated


def test_the_book_states_the_formula() -> None:
    page = " ".join((ROOT / "book/curriculum.md").read_text("utf8").split())
    assert f"{times.WORDS_PER_MINUTE} words or {times.LINES_PER_MINUTE} lines" in page
    assert f"{times.LAB_MINUTES} minutes for the lab" in page


def test_only_the_visible_text_and_code_outside_exercises_count() -> None:
    code = "x = 1\n\n" * 25
    cells = [
        text(f'## Build it\n{TEN_MINUTES} [a paper](address "{TEN_MINUTES}")'),
        code_cell(code, {}),
        code_cell(code, {"tags": ["hide-input"]}),
        text(f"### Deeper: leases\n#### An example\n{TEN_MINUTES}"),
        code_cell(code, {}),
        text(f"### Step 2\n{TEN_MINUTES}<details>\n{TEN_MINUTES}</details>"),
        text(f"## Exercises\n### Exercise 1: Votes\n{TEN_MINUTES}"),
    ]
    assert times.minutes({"cells": cells}) == 10 + 5 + 10 + 20
