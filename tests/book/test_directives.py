"""The book's Sphinx directives, and the landing page that uses them."""

from __future__ import annotations

import io
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING

import pytest
from lesson_book import mark_code
from sphinx.application import Sphinx

from tests.book.visits import LAPTOP
from tests.browser import save_screenshot

if TYPE_CHECKING:
    from playwright.sync_api import Page


def build(folder: Path, text: str) -> tuple[str, str]:
    """Build a book of one page; return its HTML and the warnings."""
    (folder / "index.md").write_text(f"# Page\n\n{text}\n")
    warnings = io.StringIO()
    settings = {"extensions": ["myst_parser", "lesson_book"], "html_theme": "basic"}
    app = Sphinx(
        folder,
        None,
        folder / "out",
        folder / "trees",
        "html",
        settings,
        status=None,
        warning=warnings,
    )
    app.build()
    return (folder / "out" / "index.html").read_text(), warnings.getvalue()


def test_lesson_player_embeds_the_html_of_its_target(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    (tmp_path / "shown.py").write_text(
        "class P:\n    html = lambda self: '<figure id=x></figure>'\n\nlanding = P\n"
    )
    monkeypatch.syspath_prepend(tmp_path)
    html, warnings = build(tmp_path, "```{lesson-player} shown:landing\n```")
    assert "<figure id=x></figure>" in html
    assert warnings == ""


@pytest.mark.parametrize(
    "target",
    ["no_such_module:landing", "json:no_such_name", "json", "json:JSONDecoder"],
)
def test_an_invalid_target_is_a_warning_with_its_line_number(
    tmp_path: Path, target: str
) -> None:
    _, warnings = build(tmp_path, f"```{{lesson-player}} {target}\n```")
    assert f"lesson-player {target}" in warnings
    assert "index.md:3" in warnings


def test_the_indented_example_of_a_module_becomes_code(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    (tmp_path / "explained.py").write_text(
        '"""What it is.\n\n    a = 1\n\n    b = 2\n"""\n'
    )
    monkeypatch.syspath_prepend(tmp_path)
    module = import_module("explained")
    lines = ["as autodoc has it"]
    mark_code(SimpleNamespace(), "module", "m", module, None, lines)  # type: ignore[arg-type]
    assert lines == ["What it is.", "", "::", "", "    a = 1", "", "    b = 2", ""]


def test_a_visitor_can_crash_the_leader_without_scrolling(
    page: Page, address: str
) -> None:
    page.set_viewport_size(LAPTOP)
    page.goto(f"{address}/book/index.html")
    status = page.locator(".landing-bar [role=status]")
    status.get_by_text("sends heartbeats").wait_for()
    first_leader = status.inner_text().split()[0]
    bottom = "it => it.getBoundingClientRect().bottom"
    assert page.locator(".landing-cluster .lp").evaluate(bottom) <= LAPTOP["height"]
    page.get_by_role("button", name="Crash the leader").click()
    assert status.inner_text().startswith(f"{first_leader} has crashed")
    status.get_by_text("wins a majority").wait_for()
    assert status.inner_text().split()[0] != first_leader
    assert page.errors == []
    save_screenshot(page, "landing.png")  # book/landing.png is a copy.


def test_the_map_highlights_the_prerequisites_of_a_chapter(
    page: Page, address: str
) -> None:
    page.goto(f"{address}/book/index.html")
    chapter = page.locator("[data-chapter=replicated_kv]")
    chapter.focus()
    highlighted = page.locator(".chapter-map a.is-needed")
    slugs = highlighted.evaluate_all("all => all.map(it => it.dataset.chapter)")
    assert "raft" in slugs
    assert set(slugs) == set((chapter.get_attribute("data-needs") or "").split())
