"""Tasks and reports are styled correctly in JupyterLab, without the book's CSS."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from lessons.classroom import check, solution, task
from lessons.classroom.exercise import find
from lessons.viz import widget
from tests.browser import save_screenshot

if TYPE_CHECKING:
    from playwright.sync_api import Page

NAME = "adding/adder"
# The CSS variables of JupyterLab's themes that the outputs use.
THEMES = {
    "light": (
        "--jp-layout-color1:#fff;--jp-ui-font-color2:rgba(0,0,0,.54);--jp-content-font-color1:rgba(0,0,0,.87);"
        "--jp-content-link-color:#1565c0;--jp-mirror-editor-keyword-color:#008000;--jp-mirror-editor-string-color:#ba2121"
    ),
    "dark": "--jp-layout-color1:#111;--jp-ui-font-color2:rgba(255,255,255,.54);"
    "--jp-content-font-color1:rgba(255,255,255,1);--jp-content-link-color:#90caf9;"
    "--jp-mirror-editor-keyword-color:#4caf50;--jp-mirror-editor-string-color:#ff7070",
}
SHARED = (
    "--jp-content-font-family:system-ui,sans-serif;"
    "--jp-content-font-size1:14px;--jp-code-font-family:monospace"
)
RENDER = """([script, html]) => {
    const address = URL.createObjectURL(new Blob([script], { type: "text/javascript" }));
    return import(address).then(it => it.default.render(
        { model: { get: () => html }, el: document.querySelector("main") }));
}"""  # noqa: E501


@pytest.fixture(autouse=True)
def samples(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LESSONS_EXERCISES", str(Path(__file__).parent / "exercises"))


def show(page: Page, theme: str, html: str) -> None:
    """Render ``html`` through the widget, in a page with JupyterLab's colours."""
    colours = (
        "background:var(--jp-layout-color1);color:var(--jp-content-font-color1);"
        f"{THEMES[theme]};{SHARED}"
    )
    page.set_content(
        "<!doctype html><html "
        f'lang="en"><title>Live</title><style>body{{{colours};--jp-code-font-size:13px}}'
        f"{widget.results_style()}</style>"
        "<body "
        f'data-jp-theme-light="{str(theme == "light").lower()}">'
        "<main><h1>Exercise</h1></main>"
    )
    page.evaluate(RENDER, [widget.PAGE, html])


@pytest.mark.parametrize(
    ("theme", "width"), [("light", 900), ("dark", 900), ("light", 360)]
)
def test_task_report_and_solution_look_right_without_the_book(
    page: Page, theme: str, width: int
) -> None:
    from axe_playwright_python.sync_playwright import Axe

    page.set_viewport_size({"width": width, "height": 900})
    broken = check(
        NAME, find(NAME).bugs["returns the number and not the total"], hint=1
    )
    held, untouched = check(NAME, find(NAME).solution), check(NAME, None)
    parts = [
        task(NAME).html(),
        *(report.body() for report in (untouched, broken, held)),
        solution(NAME).html(),
    ]
    show(page, theme, "".join(parts))
    borders = page.locator(".lesson-verdict").evaluate_all(
        "all => all.map(it => getComputedStyle(it).borderLeft)"
    )
    assert len(set(borders)) == 3 and "dashed" in borders[0]
    signs = page.locator(".lesson-verdict").evaluate_all(
        "all => all.map(it => getComputedStyle(it, '::before').content)"
    )
    assert [sign[1] for sign in signs[1:]] == ["✗", "✓"]
    for name in ("task", "report", "solution"):
        box = page.locator(f".lesson-{name}").first
        assert box.evaluate("it => getComputedStyle(it).borderRadius") == "10px"
        assert box.evaluate("it => parseFloat(getComputedStyle(it).paddingLeft)") >= 9
    page.get_by_text("A solution").click()
    keyword, plain = (
        page.locator(f".lesson-solution .{name}").first for name in ("k", "p")
    )
    assert keyword.evaluate("it => getComputedStyle(it).color") != plain.evaluate(
        "it => getComputedStyle(it).color"
    )
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    result: Any = Axe().run(
        page, options={"preload": False, "resultTypes": ["violations"]}
    )
    assert result.violations_count == 0, result.generate_report()
    save_screenshot(page, f"report-live-{width}-{theme}.png", full_page=True)
