"""The built site, with Pyodide, in Safari's engine and in Firefox."""

from __future__ import annotations

import json
from collections.abc import Iterator
from math import cos, sin, tau
from pathlib import Path

import pytest

from lessons.classroom.exercise import find
from tests.effort import one_in
from tests.page.browser.conftest import needs_python
from tests.page.browser.engines import Engine, firefox, webkit

RING = "notebooks/partitioning/hash_ring.html"
LAB = "document.querySelector('.ll:not(.is-small)')"
EXERCISE = "document.querySelector('#exercises div.cell:not(.tag_hide-input)')"
SOLVED = "✓ Solved."


@pytest.fixture(scope="module", params=one_in(2, [webkit, firefox]))
def tab(
    request: pytest.FixtureRequest, site: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Engine]:
    needs_python(site)
    with request.param(tmp_path_factory.mktemp("home")) as engine:
        yield engine


def play(tab: Engine, *buttons: str) -> None:
    """Press buttons of the lab, and wait for Python's reply to each."""
    tab.wait(LAB)
    tab.evaluate(f"{LAB}.scrollIntoView({{block: 'center', behavior: 'instant'}})")
    for name in buttons:
        tab.press(LAB, name)
        tab.wait(f"{LAB}.matches('[data-settled=true]')", LAB)


def run(tab: Engine, cell: str, source: str) -> None:
    """Replace the code of a cell, and start it."""
    editor = f"{cell}.querySelector('.cm-content')"
    if not tab.evaluate(f"Boolean({editor})"):
        tab.press(cell, "Edit and run")
    tab.wait(editor, cell)
    tab.evaluate(
        f"""((editor) => {{
            editor.dispatchEvent(new KeyboardEvent("keydown", {{key: "a", ctrlKey: true}}));
            const clipboardData = {{getData: () => {json.dumps(source)}}};
            editor.dispatchEvent(Object.assign(new Event("paste"), {{clipboardData}}));
        }})({editor})"""  # noqa: E501
    )
    tab.press(cell, "Run")


def test_a_lab_answers_and_an_exercise_is_solved_after_an_endless_loop(
    tab: Engine, address: str
) -> None:
    tab.open(f"{address}/{RING}")
    run(tab, EXERCISE, "while True: print('loop' + 'ing'); sum(range(10**5))")
    tab.sees(EXERCISE, "looping")
    assert tab.evaluate("LessonPython.progress") > 0.5
    tab.press(EXERCISE, "Stop")
    tab.sees(EXERCISE, "Stopped")
    solution = find("hash_ring/monotonicity").solution_source()
    name = solution.rpartition("def ")[2].partition("(")[0]
    check = f"check('hash_ring/monotonicity', {name})"
    run(tab, EXERCISE, f"from lessons.classroom import check\n{solution}\n{check}")
    tab.wait(f"{EXERCISE}.querySelector('.lesson-verdict.held')", EXERCISE)
    play(tab, "Add a node")
    tab.sees(LAB, "E joins.")


@pytest.mark.long
def test_a_ring_challenge_is_solved_with_the_mouse(tab: Engine, address: str) -> None:
    def on_ring(turn: float) -> tuple[float, float]:
        ring = f"{LAB}.querySelector('[aria-label=\"The ring: add a node here\"]')"
        box = tab.evaluate(f"{ring}.getBoundingClientRect().toJSON()")
        half = box["width"] / 2
        radius = half - 22
        return (
            box["x"] + half + radius * sin(turn * tau),
            box["y"] + half - radius * cos(turn * tau),
        )

    tab.open(f"{address}/{RING}")
    play(tab, "Challenge 1")
    play(tab)
    tab.drag(on_ring(0.2))
    tab.sees(LAB, "E joins.")
    tab.drag(on_ring(0.2), on_ring(0.3), on_ring(0.35))
    tab.sees(LAB, SOLVED)


@pytest.mark.long
def test_a_crdt_challenge_is_shown(tab: Engine, address: str) -> None:
    tab.open(f"{address}/notebooks/replication/crdts.html")
    play(tab, "Challenge 1", "Show me")
    tab.sees(LAB, "Why it works.")


@pytest.mark.long
def test_a_raft_challenge_is_solved_and_then_broken_by_an_edit(
    tab: Engine, address: str
) -> None:
    tab.open(f"{address}/notebooks/agreement/raft.html")
    play(tab, "Challenge 3", "n4, follower", "Time out now")
    tab.sees(LAB, SOLVED)
    tab.evaluate(
        "[...document.querySelectorAll('div.cell')]"
        ".find((it) => it.textContent.includes('def is_up_to_date')).id = 'listing'"
    )
    listing = "document.getElementById('listing')"
    run(tab, listing, "    def is_up_to_date(self, request):\n        return True")
    tab.sees(listing, "Done")
    play(tab, "Challenge 3, solved", "n4, follower", "Time out now")
    tab.sees(LAB, "LeaderCompleteness is violated")


@pytest.mark.long
def test_run_all_in_jupyterlite(tab: Engine, address: str) -> None:
    def click(label: str) -> None:
        items = "document.querySelectorAll('.lm-MenuBar-itemLabel, .lm-Menu-itemLabel')"
        item = f"[...{items}].find((it) => it.textContent === '{label}')"
        tab.wait(item)
        box = tab.evaluate(f"{item}.getBoundingClientRect().toJSON()")
        tab.drag((box["x"] + 5, box["y"] + 5))

    tab.open(f"{address}/lite/notebooks/index.html?path=partitioning/hash_ring.ipynb")
    # The notebook's own indicator says "idle" even before there is a kernel.
    tab.wait("document.querySelector('.jp-KernelStatus-success')", "document.body")
    click("Run")
    click("Run All Cells")
    tab.sees("document.body", "[*]:")
    tab.wait("!document.body.textContent.includes('[*]:')")
    text = tab.evaluate("document.body.textContent")
    assert "Traceback (most recent" not in text and "[ ]:" not in text
    play(tab, "Add a node")
    tab.sees(LAB, "E joins.")
