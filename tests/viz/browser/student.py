"""Start JupyterLab, and work through a notebook in it or in JupyterLite."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import urllib3
from urllib3.util import Retry

from lessons.classroom.exercise import find
from lessons.ports import free_ports
from tests.lab.browser.visitor import Visitor
from tests.processes import stop_process
from tests.source import ROOT

if TYPE_CHECKING:
    from playwright.sync_api import Locator, Page

TIMEOUT = 180_000  # milliseconds; generous, for busy machines
HOMES = ("JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "JUPYTER_RUNTIME_DIR", "IPYTHONDIR")
COPIED = (
    "book/bibliography.md",
    "book/glossary.md",
    "notebooks/agreement/raft.ipynb",
    "src/lessons/projects/raft/README.md",
)
WIDGET = "application/vnd.jupyter.widget-view+json"
SAVED_WIDGET = "A saved widget"
PANEL = "window.jupyterapp?.shell.currentWidget"
SELECT = f"""async (text) => {{
    const notebook = {PANEL}.content;
    const has = (cell) => cell.model.sharedModel.source.includes(text);
    const index = notebook.widgets.findIndex(has);
    if (index < 0) throw new Error(`no cell has ${{text}}`);
    notebook.deselectAll();
    notebook.activeCellIndex = index;
    await notebook.scrollToItem(index, "start");
}}"""
KEEP = f"""(texts) => {{
    const notebook = {PANEL}.content.model.sharedModel;
    for (let index = notebook.cells.length - 1; index >= 0; index--) {{
        const source = notebook.getCell(index).source;
        if (!texts.some((text) => source.includes(text))) notebook.deleteCell(index);
    }}
}}"""


def foreign_notebook() -> dict[str, Any]:
    """Return another course's notebook, with a saved widget and classes like ours."""
    label = {
        "model_name": "LabelModel",
        "model_module": "@jupyter-widgets/controls",
        "model_module_version": "2.0.0",
        "state": {"value": SAVED_WIDGET},
    }
    view = {"model_id": "label", "version_major": 2, "version_minor": 0}
    bundles = [
        {"text/html": ['<div class="lesson-lab">A lab</div>'], WIDGET: view},
        {"text/html": ['<div class="lesson-task">A task</div>']},
    ]
    outputs = [
        {"output_type": "display_data", "metadata": {}, "data": it} for it in bundles
    ]
    cell = {"cell_type": "code", "execution_count": 7, "source": ["pass"]}
    cell |= {"metadata": {"trusted": True}}
    state = {"version_major": 2, "version_minor": 0, "state": {"label": label}}
    return {
        "cells": [
            cell | {"id": "first", "outputs": []},
            cell | {"id": "second", "outputs": outputs},
        ],
        "metadata": {
            "kernelspec": {"name": "python3", "display_name": "Python 3"},
            "language_info": {"name": "python"},
            "widgets": {"application/vnd.jupyter.widget-state+json": state},
        },
        "nbformat": 4,
        "nbformat_minor": 5,
    }


@contextmanager
def jupyterlab(
    folder: Path, arguments: Sequence[str], book: str = ".", base_url: str = ""
) -> Iterator[str]:
    """Serve a folder, with a few of the book's files in ``book``; yield its address."""
    for name in COPIED:
        (folder / book / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, folder / book / name)
    (port,) = free_ports(1)
    options = {
        "ServerApp.ip": "127.0.0.1",
        "ServerApp.port": port,
        "ServerApp.base_url": f"{base_url}/",
        "ServerApp.port_retries": 0,
        "ServerApp.root_dir": folder,
        "IdentityProvider.token": "",
        "LabApp.check_for_updates_class": (
            "jupyterlab.handlers.announcements.NeverCheckForUpdate"
        ),
        "LabApp.news_url": "",
        "LabApp.expose_app_in_browser": True,
    }
    command = [sys.executable, "-m", "jupyterlab", "--no-browser", "--allow-root"]
    command += [f"--{name}={value}" for name, value in options.items()]
    with (folder / "log").open("w") as log:
        server = subprocess.Popen(
            [*command, *arguments],
            env=os.environ | {name: str(folder / f".{name}") for name in HOMES},
            stdout=log,
            stderr=subprocess.STDOUT,
        )
    address = f"http://127.0.0.1:{port}{base_url}"
    try:
        retries = Retry(total=360, backoff_factor=0.05, backoff_max=0.5)
        urllib3.PoolManager().request("GET", f"{address}/api", retries=retries)
        yield address
    finally:
        stop_process(server, grace=10)  # It hangs if it is still serving a file.


class Student:
    """Works on the notebook at an address, in a small laptop's window."""

    def __init__(self, page: Page, address: str) -> None:
        self.page = page
        self.address = address
        page.set_default_timeout(TIMEOUT)
        page.set_viewport_size({"width": 1366, "height": 640})
        self.open()

    def open(self) -> None:
        """Load the notebook, and wait for its kernel."""
        self.page.goto(self.address)
        self.wait_for_kernel()

    def wait_for_kernel(self) -> None:
        """Wait until the kernel is idle."""
        idle = f"{PANEL}?.sessionContext?.kernelDisplayStatus === 'idle'"
        self.page.wait_for_function(idle, polling=200)

    def panel(self, expression: str) -> Any:
        """Evaluate an attribute of JupyterLab's notebook panel."""
        return self.page.evaluate(f"{PANEL}.{expression}")

    def command(self, name: str) -> None:
        """Carry out the command of a menu item, and wait for it to finish."""
        self.page.evaluate("it => jupyterapp.commands.execute(it).then(() => 0)", name)

    def cell(self, text: str) -> Locator:
        """Go to the first cell whose source has this text."""
        self.page.evaluate(SELECT, text)
        return self.page.locator(".jp-Cell.jp-mod-active")

    def keep_only(self, texts: Sequence[str]) -> None:
        """Delete the cells whose source has none of these texts."""
        self.page.evaluate(KEEP, list(texts))

    def edit(self, old: str, new: str) -> None:
        """Replace a text in the first cell that has it, and run that cell."""
        editor = self.cell(old).locator(".cm-content")
        source = self.panel("content.activeCell.model.sharedModel.source")
        editor.press("ControlOrMeta+A")
        self.page.keyboard.insert_text(source.replace(old, new))
        self.command("notebook:run-cell")

    def solve(self, name: str) -> None:
        """Answer an exercise with the book's solution, and check it."""
        exercise = find(name)
        self.edit(
            f'check("{name}", {exercise.stub.__name__})',
            f"{exercise.solution_source()}\n\n\n"
            f'check("{name}", {exercise.stub.__name__})',
        )

    def restart_kernel(self) -> None:
        """Restart the kernel, and wait for it."""
        self.panel("sessionContext.restartKernel()")
        self.wait_for_kernel()

    def come_back_twice(self) -> None:
        """Save, close and reopen twice, running nothing."""
        for _ in range(2):
            self.panel("context.save()")
            self.panel("sessionContext.shutdown()")
            self.open()

    def outputs(self, selector: str = "") -> Locator:
        """Locate the outputs, or a part of them, once all cells are rendered."""
        rendered = f"{PANEL}.content.widgets.every(it => !it.isPlaceholder())"
        self.page.wait_for_function(rendered, polling=200)
        return self.page.locator(f".jp-OutputArea-output {selector}")

    def exercises(self) -> list[str]:
        """Return the text of every task, report and solution."""
        parts = ":is(.lesson-task, .lesson-report, .lesson-solution)"
        return self.outputs(parts).all_text_contents()

    def missing_outputs(self) -> list[str]:
        """Return the messages that stand in place of widgets."""
        starts = ("Error displaying widget", "Loading widget")
        texts = self.outputs().all_text_contents()
        return [text for text in texts if text.startswith(starts)]

    def run_lab(self) -> Visitor:
        """Run the lab's cell, and wait until the lab answers."""
        cell = self.cell("import LAB")
        self.command("notebook:run-cell")
        cell.locator(".ll").evaluate("it => it.scrollIntoView()")
        cell.locator(".ll[data-state=live]").wait_for()
        return Visitor(cell.locator(".ll"))
