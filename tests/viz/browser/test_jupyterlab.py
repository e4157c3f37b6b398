"""Players, reports and labs in a real JupyterLab."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from make import LAB_OPTIONS
from tests.browser import save_screenshot
from tests.lab.browser.visitor import Visitor
from tests.source import ROOT
from tests.viz.browser.driving import position
from tests.viz.browser.student import TIMEOUT, Student, jupyterlab
from tools.notebooks.files import read
from tools.notebooks.links import expand

if TYPE_CHECKING:
    from playwright.sync_api import Page

pytest.importorskip("jupyterlab")
pytest.importorskip("anywidget")

CELL = """
from lessons.node import Node, message
from lessons.sim import Simulation

@message
class Ping:
    hop: int

class Ponger(Node):
    watched = ("hops",)

    def start(self):
        self.hops = 0
        if self.name == "a":
            self.send("b", Ping(1))

    def on_ping(self, sender, ping):
        self.hops = ping.hop
        if ping.hop < 20:
            self.send(sender, Ping(ping.hop + 1))

sim = Simulation(seed=1)
sim.add(["a", "b"], Ponger)
sim.run(until=5).play(title="Ping and pong", caption="Two nodes answer each other.")
"""

EXERCISES = Path(__file__).parents[2] / "classroom" / "exercises"
REPORT = f"""
import os
os.environ["LESSONS_EXERCISES"] = {str(EXERCISES)!r}
from lessons.classroom import check
from lessons.classroom.exercise import find
from lessons.viz import Quiz

display(Quiz("How many?", ["one", "two"], answer="B"))
check("adding/adder", find("adding/adder").bugs["returns the number and not the total"], hint=1)
"""  # noqa: E501


LAB = """
import ipywidgets
from lessons.agreement.raft.study.lab import LAB
from lessons.lab import find

servers = LAB.widgets()["servers"]
others = [find(name).live() for name in ("partitioning/hash_ring", "replication/crdts")]
ipywidgets.VBox([LAB.live(), servers, *others])
"""


CONTAINERS = """
from ipywidgets import Accordion, GridBox, HBox, IntSlider, Tab, VBox, interactive
from lessons.node import Node
from lessons.replication.crdts.study.lab import LAB
from lessons.sim import Simulation
from lessons.viz.draw import Animation, Box

sim = Simulation(seed=1)
sim.add(["a", "b"], Node)
sim.at(1).crash("a")
sim.at(2).restart("a")
player = sim.run().play(at_end=True)
animation = Animation([("One.", Box("a")), ("Two.", Box("b"))], alt="A box")
things = (player, LAB, animation)
live = [each.live() for each in things]
VBox([
    *(HBox([IntSlider(), each]) for each in live),
    HBox([IntSlider(), VBox(live)]),
    GridBox(live, layout={"grid_template_columns": "1fr 1fr"}),
    Accordion([VBox(live)], titles=["Folded"]),
    Tab([IntSlider(), VBox(live)], titles=["In front", "Behind"]),
    interactive(lambda number=1: display(*things)),
])
"""
WIDTHS = """all => all.map((it) => {
    const { left, right } = it.getBoundingClientRect();
    const edge = it.closest(".jp-Cell").getBoundingClientRect().right;
    return right <= edge ? right - left : -1;
})"""

ENDLESS = """
from lessons.agreement.raft.study.lab import LAB
from lessons.minimal.raft import RaftServer

def endless(self):
    *_, session = LAB._widget.api.sessions.values()
    session.progress(0.5)  # As if the loop were halfway through a replay.
    while True:
        pass

LAB
"""
# The first widget's script takes three seconds to load, as on a busy computer.
STALL = """() => {
    const original = URL.createObjectURL;
    const delay = "await new Promise((go) => setTimeout(go, 3000));";
    URL.createObjectURL = (blob) => {
        if (!blob.type.includes("javascript")) return original(blob);
        URL.createObjectURL = original;
        return original(new Blob([delay, blob], {type: blob.type}));
    };
}"""

WORDS = expand("Some {term}`replicas <replica>` agree {cite}`lamport78,nygard07`.")


def notebook(source: str) -> str:
    """A notebook of one cell."""
    return notebook_of(
        {"cell_type": "code", "execution_count": None, "outputs": [], "source": source}
    )


def notebook_of(cell: dict[str, object], *others: dict[str, object]) -> str:
    """A notebook of these cells."""
    cell |= {"id": "one", "metadata": {}}
    kernel = {"display_name": "Python 3", "language": "python", "name": "python3"}
    return json.dumps(
        {
            "cells": [cell, *others],
            "metadata": {"kernelspec": kernel},
            "nbformat": 4,
            "nbformat_minor": 5,
        }
    )


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Start JupyterLab on loopback with a few notebooks, and yield its address."""
    tmp_path = tmp_path_factory.mktemp("lab")
    cells = {"one": CELL, "two": REPORT, "three": LAB, "four": ENDLESS}
    cells["containers"] = CONTAINERS
    for name, cell in cells.items():
        (tmp_path / f"{name}.ipynb").write_text(notebook(cell.strip()))
    chapter = read(ROOT / "notebooks/agreement/raft.ipynb")
    task = next(cell for cell in chapter["cells"] if "lesson-task" in str(cell))
    words = notebook_of({"cell_type": "markdown", "source": WORDS}, task)
    (tmp_path / "notebooks" / "part").mkdir(parents=True)
    (tmp_path / "notebooks" / "part" / "words.ipynb").write_text(words)
    with jupyterlab(tmp_path, LAB_OPTIONS) as address:
        yield address


def run_cell(page: Page, address: str) -> None:
    """Open a notebook and run its cell."""
    Student(page, f"{address}?reset").command("notebook:run-cell")


def errors(page: Page) -> list[str]:
    """Return page errors, except those of the unusable JupyterLite kernel extension."""
    return [
        error
        for error in page.errors
        if "@jupyterlite/services doesn't exist in shared scope" not in error
    ]


def test_citations_link_to_their_source_and_terms_to_the_glossary(
    page: Page, lab: str
) -> None:
    page.goto(f"{lab}/lab/tree/notebooks/part/words.ipynb?reset")
    cited = page.locator(".jp-MarkdownCell a[href^='https://doi.org/10.1145/']")
    cited.wait_for(timeout=TIMEOUT)
    assert cited.inner_text() == "Lamport 1978"
    assert "Time, Clocks" in (cited.get_attribute("title") or "")
    # The last link is in the glossary.
    links = {"Nygard 2007": "nygard07", "replicas": "replica"}
    for link, entry in (*links.items(), ("version check", "version check")):
        page.get_by_role("link", name=link).first.click()
        page.wait_for_function(
            """(entry) => [...document.querySelectorAll(".jp-MarkdownViewer strong")]
                .filter(it => it.textContent === entry)
                .some(it => Math.abs(it.getBoundingClientRect().top) < 300)""",
            arg=entry,
        )


def test_players_labs_and_animations_fit_the_containers_of_ipywidgets(
    page: Page, lab: str
) -> None:
    run_cell(page, f"{lab}/lab/tree/containers.ipynb")
    page.locator(".widget-interact .ld-stepper").wait_for()
    page.locator(".widget-accordion").get_by_text("Folded").click()
    page.get_by_role("tab", name="Behind").click()
    for root in (".lp", ".ll", "lesson-drawing:has(.ld-stepper)"):
        page.locator(root).nth(5).wait_for(state="attached")
        widths = page.eval_on_selector_all(root, WIDTHS)
        assert min(widths) >= 330, (root, widths)
    assert min(page.eval_on_selector_all(".widget-hbox > .widget-slider", WIDTHS)) > 250
    timeline = page.locator(".widget-interact .lp input[type=range]")
    assert timeline.input_value() == timeline.get_attribute("max")


@pytest.mark.long
def test_a_lab_recovers_from_a_slow_start_and_an_endless_loop(
    page: Page, lab: str
) -> None:
    student = Student(page, f"{lab}/lab/tree/four.ipynb?reset")
    page.evaluate(STALL)
    student.command("notebook:run-cell")
    page.get_by_text("run this cell again").wait_for()
    visitor = student.run_lab()

    execute = "sessionContext.session.kernel.requestExecute({{code: '{}'}}).done"
    # Not start_election, because the timers that are already set hold the old method.
    swap = "RaftServer.become_leader, endless = endless, RaftServer.become_leader"
    visitor.pictured(": leader in term 1")
    student.panel(execute.format(swap))
    visitor.button("Crash leader").click()
    visitor.sees("Interrupt Kernel")
    save_screenshot(page, "busy-lab.png")
    student.command("notebook:interrupt-kernel")
    visitor.sees("Interrupted.")
    student.panel(execute.format(swap))
    visitor.press("Crash leader")
    visitor.pictured(": leader in term 2")

    # As the contents page advises.
    page.locator(".jp-OutputArea-promptOverlay").click(button="right")
    page.get_by_text("Create New View for Cell Output").click()
    page.locator(".jp-LinkedOutputView .ll[data-state=live]").wait_for()


def test_after_a_restart_a_lab_says_to_run_its_cell(page: Page, lab: str) -> None:
    student = Student(page, f"{lab}/lab/tree/four.ipynb?reset")
    visitor = student.run_lab()
    visitor.press("Pause")
    student.panel("sessionContext.restartKernel()")
    student.wait_for_kernel()
    for _ in range(2):
        visitor.button("Crash leader").click()
        visitor.sees("The kernel has restarted or stopped. Run this cell again.")
        assert page.locator(".ll-notice button").is_hidden()
    save_screenshot(page, "restarted-lab.png")
    student.run_lab().press("Crash leader")


def test_a_report_is_styled_and_includes_its_player(page: Page, lab: str) -> None:
    run_cell(page, f"{lab}/doc/tree/two.ipynb")
    report = page.locator(".jp-OutputArea-output .lesson-report")
    report.wait_for(timeout=TIMEOUT)
    assert report.evaluate("it => getComputedStyle(it).borderRadius") == "10px"
    verdict = report.locator(".lesson-verdict")
    assert verdict.inner_text() == "adding/adder: 1 of 2 sample checks pass"
    assert verdict.evaluate("it => getComputedStyle(it).borderLeftWidth") == "4px"
    assert report.locator(".lesson-hint").is_visible()
    quiz = page.locator(".jp-OutputArea-output .lesson-quiz")
    assert quiz.locator("li").all_inner_texts() == ["A one", "B two"]
    arrow = "it => getComputedStyle(it, '::before').rotate"
    assert quiz.locator("summary").evaluate(arrow) == "-45deg", "Answer has no arrow"
    player = page.locator(".jp-OutputArea-output .lp")
    player.get_by_role("button", name="Next event").click()
    assert report.bounding_box()["y"] < player.bounding_box()["y"]
    report.scroll_into_view_if_needed()
    save_screenshot(page, "report-in-jupyterlab.png")
    assert errors(page) == []
    assert page.foreign == []


def test_a_cell_shows_a_live_player_that_captures_its_own_keys(
    page: Page, lab: str
) -> None:
    run_cell(page, f"{lab}/doc/tree/one.ipynb")
    player = page.locator(".jp-OutputArea-output .lp")
    player.wait_for(timeout=TIMEOUT)
    assert player.locator(".lp-title").inner_text() == "Ping and pong"
    assert (
        page.locator(".jp-OutputArea-output figure").count() == 0
    )  # the widget is shown instead of the static form
    cells = page.locator(".jp-CodeCell").count()
    player.focus()
    for key, now in {
        "End": 63,
        "Home": 0,
        "ArrowRight": 1,
        "Shift+ArrowRight": 11,
        "ArrowLeft": 10,
    }.items():
        page.keyboard.press(key)
        assert position(player) == now, key
    for key in (
        "x",
        "a",
        "b",
        "Enter",
    ):  # JupyterLab shortcuts: cut, insert above, insert below, edit
        page.keyboard.press(key)
    player.locator(".lp-events summary").first.click()
    player.get_by_role("listbox").focus()
    page.keyboard.press("ArrowDown")
    assert position(player) == 11
    assert page.locator(".jp-CodeCell").count() == cells
    page.keyboard.press("Space")
    page.wait_for_function(
        "() => parseInt(document.querySelector('.lp-position').textContent) > 14"
    )
    player.get_by_role("button", name="Pause").click()
    save_screenshot(page, "player-in-jupyterlab.png")
    assert errors(page) == []
    assert page.foreign == []


def test_a_lab_runs_on_its_kernel_and_stays_in_sync_with_its_widgets(
    page: Page, lab: str
) -> None:
    run_cell(page, f"{lab}/doc/tree/three.ipynb")
    reader, ring, devices = (Visitor(page.locator(".ll").nth(n)) for n in range(3))
    reader.lab.wait_for(timeout=TIMEOUT)
    reader.press("Crash leader")
    reader.pictured(": leader in term 2")
    servers = page.locator(".widget-text input[type=number]").last
    servers.fill("3")
    servers.press("Enter")
    reader.sees("3 of 3", "svg")
    reader.press("More")
    field = reader.lab.get_by_label("servers", exact=True)
    assert field.input_value() == "3"
    field.fill("4")
    field.press("Enter")
    reader.sees("4 of 4", "svg")
    page.wait_for_function("it => it.value === '4'", arg=servers.element_handle())
    reader.pictured("n1: crashed")
    assert reader.button("Copy link").count() == 0  # It could not reopen the run here.
    save_screenshot(page, "lab-in-jupyterlab.png")
    ring.press("Challenge 1", "Add a node")
    ring.lab.evaluate("it => it.scrollIntoView()")
    ring.drag("Node E", ring.on_ring(0.35))
    ring.sees("Solved.")
    # In command mode, these keys would add and delete cells.
    devices.type("Alice's item", "add a bxx\n")
    devices.pictured("Bob has: add a bxx")
    save_screenshot(page, "devices-in-jupyterlab.png")
    assert errors(page) == []
    assert page.foreign == []
