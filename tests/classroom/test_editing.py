"""A reader can edit a listing, and later code uses the edited version."""

from __future__ import annotations

import asyncio
import sys
import traceback
from collections.abc import Iterator
from contextlib import suppress
from itertools import permutations
from pathlib import Path
from typing import Any

import pytest

import lessons.foundations
import lessons.minimal
from lessons.classroom import editing
from lessons.classroom.editing import run_listing
from lessons.classroom.sections import selected_text
from lessons.page import Cells

PACKAGE = "lessons.foundations.sample"
MODULE = "lessons.minimal.sample"
MINIMAL = '''"""A counter."""

from math import inf

# The amount that is added.
STEP = 1


class Counter:
    """Counts upwards."""

    def __init__(self):
        self.total = 0

    @property
    def limit(self):
        return inf

    def add(self):
        self.total += STEP
        return self.total
'''
STUDY = f"""from {MODULE} import Counter

class Naive(Counter):
    pass

def scenario():
    return Naive().add()
"""
ADD = selected_text(MINIMAL, "Counter.add")


@pytest.fixture
def notebook(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Any]:
    """The variables of a notebook that has imported a scenario of a tiny chapter."""
    folder = tmp_path / "sample"
    (folder / "study").mkdir(parents=True)
    (folder / "__init__.py").touch()
    (folder / "sample.py").write_text(MINIMAL)
    monkeypatch.setattr(lessons.minimal, "__path__", [str(folder)])
    (folder / "study" / "__init__.py").touch()
    (folder / "study" / "runs.py").write_text(STUDY)
    monkeypatch.setattr(lessons.foundations, "__path__", [str(tmp_path)])
    monkeypatch.setattr(editing, "full_name", {"sample": "foundations/sample"}.get)
    monkeypatch.setattr(editing, "_edits", {})
    monkeypatch.setattr(editing, "_waiting", {})
    namespace: dict[str, Any] = {}
    exec(f"from {PACKAGE}.study.runs import scenario", namespace)
    yield namespace
    for name in [name for name in sys.modules if name.startswith((PACKAGE, MODULE))]:
        del sys.modules[name]


@pytest.mark.parametrize(
    ("selector", "first", "last"),
    [
        ("imports", '"""A counter."""', "from math import inf"),
        ("STEP", "# The amount that is added.", "STEP = 1"),
        ("Counter..Counter.__doc__", "class Counter:", '    """Counts upwards."""'),
        ("Counter.limit..Counter.add", "    @property", "        return self.total"),
    ],
)
def test_a_section_includes_its_comments_and_decorators(
    selector: str, first: str, last: str
) -> None:
    lines = selected_text(MINIMAL, selector).splitlines()
    assert (lines[0], lines[-1]) == (first, last)


def test_a_bad_selector_is_explained(notebook: Any) -> None:
    with pytest.raises(LookupError, match="'add' is not defined; choose from imports"):
        run_listing("sample add", "", notebook)
    with pytest.raises(ValueError, match="Counter comes after STEP"):
        run_listing("sample Counter..STEP", "", notebook)
    with pytest.raises(ValueError, match="CHAPTER SECTION"):
        run_listing("other Counter", "", notebook)


def test_an_unedited_listing_defines_the_modules_own_objects(notebook: Any) -> None:
    original = sys.modules[MODULE].Counter
    run_listing("sample Counter.add", ADD + "\n", notebook)
    assert notebook["Counter"] is original
    assert "STEP" not in notebook


def test_edits_combine_reach_imported_scenarios_and_can_be_undone(
    notebook: Any,
) -> None:
    run_listing("sample STEP", "BASE = 2\n\n\n\n\nSTEP = BASE + 3", notebook)
    assert (notebook["BASE"], notebook["scenario"]()) == (2, 5)
    run_listing("sample Counter.add", ADD.replace("+=", "-="), notebook)
    assert notebook["scenario"]() == notebook["Counter"]().add() == -5
    run_listing("sample STEP", selected_text(MINIMAL, "STEP"), notebook)
    run_listing("sample Counter.add", ADD, notebook)
    assert notebook["scenario"]() == 1
    assert "BASE" not in notebook


@pytest.mark.parametrize("order", list(permutations(range(2))))
@pytest.mark.parametrize("back", list(permutations(range(2))))
def test_a_change_of_two_listings_is_made_and_undone_in_any_order(
    notebook: Any, order: list[int], back: list[int]
) -> None:
    book = [("STEP", selected_text(MINIMAL, "STEP")), ("Counter.add", ADD)]
    mine = [("STEP", "SIZE = 5"), ("Counter.add", "    add = lambda _, n=SIZE: n")]
    for cells, sequence, result in ((mine, order, 5), (book, back, 1)):
        for number in sequence:
            with suppress(editing.IncompleteEdit):
                run_listing(f"sample {cells[number][0]}", cells[number][1], notebook)
        assert notebook["scenario"]() == notebook["Counter"]().add() == result
    assert not editing.edited_chapters()


def test_a_refused_listing_neither_blocks_others_nor_outlives_its_text(
    notebook: Any,
) -> None:
    with pytest.raises(editing.IncompleteEdit, match="`add = MINE` needs the name"):
        run_listing("sample Counter.add", "    add = MINE", notebook)
    run_listing("sample STEP", "STEP = 2", notebook)
    with pytest.raises(SyntaxError):
        run_listing("sample Counter.add", "    add = (", notebook)
    run_listing("sample STEP", "STEP = MINE = 3", notebook)
    assert notebook["scenario"]() == 3


def test_a_deleted_method_is_gone(notebook: Any) -> None:
    run_listing("sample Counter.limit..Counter.add", ADD, notebook)
    assert not hasattr(notebook["Counter"], "limit")


@pytest.mark.parametrize(
    ("text", "error"),
    [("class Counter(", SyntaxError), ("1 / 0", ZeroDivisionError), ("", ImportError)],
)
def test_an_edit_that_fails_changes_nothing(
    notebook: Any, text: str, error: type[Exception]
) -> None:
    module = sys.modules[MODULE]
    with pytest.raises(error):
        run_listing("sample Counter", text, notebook)
    assert sys.modules[MODULE] is lessons.minimal.sample is module
    run_listing("sample STEP", "STEP = 7", notebook)
    assert notebook["scenario"]() == 7


def test_a_traceback_shows_the_edited_line(notebook: Any) -> None:
    run_listing("sample Counter.add", ADD.replace("STEP", "misspelt"), notebook)
    with pytest.raises(NameError) as raised:
        notebook["scenario"]()
    assert "self.total += misspelt" in "".join(traceback.format_exception(raised.value))


CELLS = [
    editing.LOAD_EXTENSION,
    f"%%minimal sample Counter.add\n{ADD.replace('STEP', '40')}",
    "total = Counter().add()",
]


def test_the_magic_works_in_the_page(
    notebook: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])
    cells = Cells()
    for number, source in enumerate(CELLS):
        assert asyncio.run(cells.run(source, number)) == []
    assert cells.main.total == 40


def test_the_magic_works_in_ipython(
    notebook: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    ipython = pytest.importorskip("IPython")
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])
    shell = ipython.InteractiveShell(ipython_dir=str(tmp_path))
    for source in CELLS:
        shell.run_cell(source).raise_error()
    assert shell.user_ns["total"] == 40
