"""Every figure, player and lab of a chapter is legible, on a laptop and on a phone."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.effort import sampled
from tests.source import SRC
from tools.figures.outputs import collect
from tools.figures.review import LAPTOP, PHONE, review

if TYPE_CHECKING:
    from playwright.sync_api import Page

CHAPTERS = sorted("/".join(path.parts[-3:-1]) for path in SRC.glob("lessons/*/*/study"))


@pytest.mark.parametrize("chapter", sampled(CHAPTERS))
def test_the_figures_are_legible(
    review_page: Page, chapter: str, tmp_path: Path
) -> None:
    outputs, problems = collect(chapter)
    assert outputs, "the notebook has no stored figures"
    for view in (LAPTOP, PHONE):
        problems += review(review_page, outputs, view, tmp_path, shoot=False)[0]
    assert not problems, "\n".join(
        [f"python -m tools.figures {chapter} FOLDER", *problems]
    )
