""" "Open as a notebook": JupyterLite runs the book's code, widgets and players."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.effort import one_in
from tests.page.browser.conftest import needs_python
from tests.page.browser.reader import SECOND, TIMEOUT
from tests.page.browser.tab import move_a_slider, open_notebook, run
from tests.viz.browser.student import Student, foreign_notebook

if TYPE_CHECKING:
    from pathlib import Path

    from playwright.sync_api import Page

#: The cells with these texts have each kind of output, without the slow measurements.
EXCERPT = (
    "install.md",
    "six instead of two",
    "%load_ext",
    "%%minimal hash_ring",
    "import LAB",
    '"hash_ring/monotonicity"',
)
# JupyterLite would otherwise open the copy that an earlier case has saved.
FORGET_NOTEBOOKS = """async () => {
    for (const {name} of await indexedDB.databases()) {
        if (name.startsWith("JupyterLite")) indexedDB.deleteDatabase(name);
    }
}"""
PLAYER = """\
from lessons.foundations.simulation.study.checks.scenarios import counter_run
from lessons.viz import play
play(counter_run(3).run(0.5))"""


def test_widgets_and_players_work_under_the_policy_without_external_requests(
    page: Page, guarded: str, site: Path
) -> None:
    if not (site / "lite").is_dir():
        pytest.skip("the site was built without Python for the browser (LIVE=0)")
    foreign: list[str] = []
    page.context.on(
        "request",
        lambda request: (
            foreign.append(request.url) if is_foreign(request.url) else None
        ),
    )
    said: list[str] = []
    page.context.on("console", lambda message: said.append(message.text))
    tab = open_notebook(page, guarded)
    move_a_slider(tab)
    run(tab, SECOND, PLAYER)
    tab.locator(".jp-CodeCell").nth(SECOND - 1).locator(".jp-OutputArea .lp").wait_for()
    assert foreign == []
    # Any other site can send a message to a window that it has opened.
    for window in (page, tab):
        assert "message" not in events_heard_by(window)
    assert [text for text in said if "Content Security Policy" in text] == []


@pytest.mark.parametrize("extent", one_in(2, ["excerpt", "whole"]))
def test_a_chapter_runs_as_far_as_a_browser_can_and_survives_reopening(
    page: Page, address: str, site: Path, extent: str
) -> None:
    needs_python(site)
    for tab in page.context.pages:
        if "/lite/" in tab.url:  # Its kernel and its storage are still open.
            tab.close()
    page.goto(f"{address}/lite/jupyter-lite.json")
    page.evaluate(FORGET_NOTEBOOKS)
    path = "partitioning/hash_ring.ipynb"
    student = Student(page, f"{address}/lite/notebooks/index.html?path={path}")
    if extent == "excerpt":
        student.keep_only(EXCERPT)
    plot = {"cell_type": "code", "source": "import matplotlib"}
    student.cell("import LAB")  # By then, the book's extension is loaded.
    index = student.panel("content.activeCellIndex")
    student.panel(f"content.model.sharedModel.insertCell({index}, {plot}).id")
    student.command("notebook:run-all-cells")
    outputs = page.locator(".jp-OutputArea-output").all_text_contents()
    assert [text for text in outputs if "Traceback (most recent" in text] == []
    assert any("Skipped: this cell needs matplotlib" in text for text in outputs)
    assert "[ ]:" not in page.locator(".jp-InputPrompt").all_text_contents()

    student.solve("hash_ring/monotonicity")
    student.edit("if token.node not in nodes:", "if token.node:")
    exercises = student.exercises()
    if extent == "whole":  # Starting kernels takes most of this test's time.
        student.restart_kernel()
    student.come_back_twice()
    assert student.exercises() == exercises
    assert student.missing_outputs() == []
    expect(student.cell("if token.node:")).to_contain_text("%%minimal")
    report = student.cell('check("hash_ring/monotonicity"').locator(".lesson-report")
    expect(report).to_contain_text("monotonicity: all")
    expect(report).to_have_css("border-radius", "10px")
    visitor = student.run_lab()
    visitor.press("Add a node")
    visitor.sees("E joins.")

    with page.context.expect_page() as opened:
        student.cell("install.md").locator("a[href*='install.md']").click()
    expect(opened.value).to_have_url(f"{address}/book/install.html")
    page.get_by_role("menuitem", name="File").click()
    with page.context.expect_page() as opened:
        page.get_by_text("Open…").click()
    files = opened.value.locator(".jp-DirListing-item")
    files.get_by_text("partitioning").dblclick(timeout=TIMEOUT)
    files.get_by_text("hash_ring.ipynb").wait_for()
    opened.value.close()

    upload = {"type": "notebook", "format": "json", "content": foreign_notebook()}
    save = "it => jupyterapp.serviceManager.contents.save('other.ipynb', it)"
    page.evaluate(save, upload)
    page.goto(f"{address}/lite/notebooks/index.html?path=other.ipynb")
    page.get_by_text("A task").wait_for()
    assert "widgets" not in student.panel("content.model.metadata")
    assert not student.panel("content.model.cells.get(1).trusted")


def events_heard_by(page: Page) -> list[str]:
    """Return the types of the events for which a page's window has listeners."""
    query = {
        "expression": "Object.keys(getEventListeners(window))",
        "includeCommandLineAPI": True,
        "returnByValue": True,
    }
    answer = page.context.new_cdp_session(page).send("Runtime.evaluate", query)
    return list(answer["result"]["value"])


def is_foreign(url: str) -> bool:
    """Say whether a request leaves this machine."""
    return url.startswith("http") and not url.startswith("http://127.0.0.1")
