"""Edit a listing as a reader does, and find the edits that a case study suggests."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from typing import Any

import pytest

from lessons.chapters import full_name, listing_module
from lessons.classroom import EditReport, check_edit
from lessons.classroom.edit_search import Problem, Search
from lessons.classroom.editing import restore_listings, run_listing, versions
from lessons.classroom.sections import selected_text
from tests.effort import LONG
from tests.source import ROOT
from tools.notebooks.files import read, source_of

SUGGESTION = re.compile(r"In \[`([\w.]+)`\]\(#\S+\), replace `([^`]+)` with `([^`]+)`")


@contextmanager
def edited(chapter: str, definition: str, old: str, new: str) -> Iterator[None]:
    """Replace text in a listing. Only imports inside the block see the edit."""
    original, _ = versions(full_name(chapter) or chapter)
    text = selected_text(original, definition)
    assert old in text, f"{definition} does not contain {old!r}"
    try:
        run_listing(f"{chapter} {definition}", text.replace(old, new), {})
        yield
    finally:
        restore_listings()


def report_on(chapter: str, definition: str, old: str, new: str) -> EditReport:
    """Return the answer of *Test my edit* to one edit."""
    with edited(chapter, definition, old, new):
        return check_edit(chapter)


def verdict_on(chapter: str, definition: str, old: str, new: str) -> EditReport:
    """Like ``report_on``, for tables of edits that check only the outcome and its name.

    The search is the same. Shrinking and explaining a failure usually take longer,
    and have their own tests, so only the long run repeats them for every row.
    """

    def as_found(search: Search, problem: Problem, *further: object) -> Problem:
        return Problem(problem.outcome, problem.name, problem.sentence)

    with pytest.MonkeyPatch.context() as patch:
        if not LONG:
            patch.setattr(Search, "_shortened", as_found)
            patch.setattr(Search, "shortest_stall", as_found)
        return report_on(chapter, definition, old, new)


def sources(chapter: str, kind: str) -> list[str]:
    """Return the text of a page's "code" or "markdown" cells."""
    cells = read(ROOT / "notebooks" / f"{full_name(chapter)}.ipynb")["cells"]
    return [source_of(cell) for cell in cells if cell["cell_type"] == kind]


def defined_on_page(chapter: str, function: str) -> Any:
    """Run the cell that defines a function, after the listings, and return it."""
    (cell,) = [text for text in sources(chapter, "code") if f"def {function}(" in text]
    names = dict(vars(import_module(listing_module(full_name(chapter) or chapter))))
    exec(cell, names)
    return names[function]


def suggestions(chapter: str) -> list[tuple[str, str, str]]:
    """Return the definition, old text and new text of each suggested edit."""
    prose = " ".join(sources(chapter, "markdown"))
    return SUGGESTION.findall(re.sub(r"\n *", " ", prose))
