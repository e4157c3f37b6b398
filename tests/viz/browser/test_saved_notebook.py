"""A student works through a chapter in JupyterLab, and comes back to it."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from nbconvert import HTMLExporter
from playwright.sync_api import expect

from make import LAB_OPTIONS
from tests.browser import save_screenshot
from tests.effort import one_in
from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT
from tests.viz.browser.student import (
    SAVED_WIDGET,
    WIDGET,
    Student,
    foreign_notebook,
    jupyterlab,
)
from tools.notebooks.files import Notebook, read, source_of

if TYPE_CHECKING:
    from playwright.sync_api import Page

pytest.importorskip("jupyterlab")

RAFT = "notebooks/agreement/raft.ipynb"
EDIT = "return not theirs < ours"
#: The cells with these texts have each kind of output, and all that the student uses.
EXCERPT = (
    "players.lost_write()",
    "figures.roles()",
    "%load_ext",
    "%%minimal raft RaftServer.is_up_to_date",
    "import LAB",
    "<summary>Answer",
    "#term-consensus",
    "raft/README.md",
    '"raft/electable"',
    '"raft/read_index"',
)
STYLED = ("border-radius", "10px")
PICTURES = "all => all.filter(it => it.naturalWidth).length"
BLANK = """all => all
    .filter(it => !it.innerText.trim() && !it.querySelector("img, svg"))
    .map(it => it.outerHTML.slice(0, 200))"""


@pytest.fixture(params=one_in(2, ["excerpt", "whole"]))
def book(request: pytest.FixtureRequest) -> Notebook:
    """The notebook as the student receives it."""
    notebook = read(ROOT / RAFT)
    if request.param == "excerpt":
        notebook["cells"] = [
            cell
            for cell in notebook["cells"]
            if any(text in source_of(cell) for text in EXCERPT)
        ]
        code = [cell for cell in notebook["cells"] if cell["cell_type"] == "code"]
        for count, cell in enumerate(code, start=1):
            for part in (cell, *cell["outputs"]):
                if "execution_count" in part:
                    part["execution_count"] = count
    return notebook


def work_and_come_back(student: Student, book: Notebook) -> None:
    """Check that the student's code, and the text of all exercises, survive."""
    student.command("notebook:run-all-cells")
    student.solve("raft/electable")
    student.edit("return theirs >= ours", EDIT)
    # A wrong answer, whose report comes with a player.
    student.edit("-> list[str] | None: ...", "-> list[str] | None: return []")
    exercises = student.exercises()
    tasks = sum('task("raft/' in source_of(cell) for cell in book["cells"])
    assert len(exercises) >= 3 * tasks > 0  # A task, a report and a solution for each.
    student.restart_kernel()
    student.come_back_twice()
    assert student.exercises() == exercises
    expect(student.cell(EDIT)).to_contain_text(EDIT)
    expect(student.cell("def electable")).to_contain_text("raft/electable: all")
    report = student.cell("None: return []").locator(".lesson-report")
    expect(report).to_contain_text("edited listing RaftServer.is_up_to_date")


def test_with_make_lab_everything_survives_and_only_the_work_differs(
    page: Page, book: Notebook, tmp_path: Path
) -> None:
    with jupyterlab(tmp_path, LAB_OPTIONS) as address:
        (tmp_path / RAFT).write_text(json.dumps(book), "utf8")
        student = Student(page, f"{address}/lab/tree/{RAFT}?reset")
        pictures = student.outputs("img").count()
        answer = student.cell("<summary>Answer").locator("summary")
        expect(answer).to_have_css("list-style-type", "disclosure-closed")
        work_and_come_back(student, book)
        save_screenshot(page, "reopened-notebook.png")
        assert student.missing_outputs() == []
        assert student.outputs("img").evaluate_all(PICTURES) == pictures + 1
        visitor = student.run_lab()
        visitor.press("Challenge 1")
        expect(visitor.lab).to_be_in_viewport(ratio=0.995)
        picture = visitor.lab.locator(".ll-sheet")
        expect(picture).to_be_in_viewport(ratio=0.995)
        save_screenshot(page, "revived-lab.png")
        link = student.cell("raft/README.md").locator("a[href*='raft/README']")
        link.click()
        page.get_by_text("In this project you build a Raft server").wait_for()

        (tmp_path / "foreign.ipynb").write_text(json.dumps(foreign_notebook()), "utf8")
        student = Student(page, f"{address}/lab/tree/foreign.ipynb?reset")
        assert "widgets" not in student.panel("content.model.metadata")

    saved = read(tmp_path / RAFT)
    assert saved["metadata"] == book["metadata"]
    changed = [source_of(cell) for cell in saved["cells"] if cell not in book["cells"]]
    assert len(changed) == 3, changed
    growth = len(json.dumps(saved)) - len(json.dumps(book))
    assert growth < 0.2 * (ROOT / RAFT).stat().st_size

    exported, _ = HTMLExporter().from_filename(str(tmp_path / RAFT))
    page.goto("about:blank")
    page.set_content(exported)
    outputs = page.locator(".jp-OutputArea-output")
    assert outputs.count() == sum(len(c.get("outputs", ())) for c in saved["cells"])
    assert outputs.evaluate_all(BLANK) == []


def install_the_wheel(prefix: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Build and install the wheel, and make Jupyter and its kernels prefer it."""
    command = [sys.executable, "-m", "pip", "install", "--quiet", "--no-deps"]
    command += ["--no-compile", "--ignore-installed", "--target", prefix, ROOT]
    subprocess.run(command, check=True, timeout=COMMAND_TIMEOUT)
    assert (prefix / "share/jupyter/labextensions/lessons-book").is_dir()
    monkeypatch.setenv("JUPYTER_PATH", str(prefix / "share/jupyter"))
    monkeypatch.setenv("PYTHONPATH", str(prefix))


def test_the_wheel_keeps_our_pictures_and_leaves_other_notebooks_alone(
    page: Page, book: Notebook, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    install_the_wheel(tmp_path / "installed", monkeypatch)
    home = tmp_path / "home"
    with jupyterlab(home, (), "course/", "/user/alice") as address:
        # Without the extension, a notebook is saved with references to its widgets.
        for cell in book["cells"]:
            for output in cell.get("outputs", ()):
                if "<lesson-drawing>" in str(output):
                    output["data"][WIDGET] = {"model_id": "gone", "version_major": 2}
        (home / "course" / RAFT).write_text(json.dumps(book), "utf8")
        student = Student(page, f"{address}/lab/tree/course/{RAFT}?reset")
        student.panel("context.save()")
        assert WIDGET not in (home / "course" / RAFT).read_text("utf8")
        pictures = student.outputs("img").count()
        work_and_come_back(student, book)
        save_screenshot(page, "reopened-in-plain-jupyterlab.png")
        assert student.missing_outputs() == []
        assert student.outputs("img").evaluate_all(PICTURES) == pictures + 1
        expect(student.outputs(".lesson-task").first).to_have_css(*STYLED)
        student.cell("#term-consensus").locator("a[href*=term-consensus]").click()
        page.locator(".jp-MarkdownViewer").get_by_text("Glossary").first.wait_for()

        foreign = foreign_notebook()
        cells = "jupyterapp.shell.currentWidget.context.model.cells"
        (home / "foreign.ipynb").write_text(json.dumps(foreign), "utf8")
        student = Student(page, f"{address}/lab/tree/foreign.ipynb?reset")
        page.evaluate(f"{cells}.get(1).trusted = true")
        student.command("notebook:run-cell")
        expect(page.locator(".widget-label", has_text=SAVED_WIDGET)).to_be_visible()
        expect(student.outputs(".lesson-task")).not_to_have_css(*STYLED)
        student.panel("context.save()")

    saved = read(home / "foreign.ipynb")
    assert saved["metadata"]["widgets"] == foreign["metadata"]["widgets"]
    assert "version" in saved["metadata"]["language_info"]
    assert saved["cells"][0]["execution_count"] == 1
    assert saved["cells"][1]["outputs"] == foreign["cells"][1]["outputs"]
