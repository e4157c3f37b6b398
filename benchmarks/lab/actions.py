"""The three main labs: time from an action to the repaint, early and late in a run.

The times in a page are elapsed times, so they need an otherwise idle machine,
Chromium and the built site. The ten minutes of play in between are fast-forwarded.
"""

from __future__ import annotations

from collections.abc import Callable
from statistics import median
from time import process_time
from typing import TYPE_CHECKING, Any

from benchmarks.lab.page import DRAG, FAST_FORWARD, HEAP, REPAINT, REWIND, opened
from benchmarks.report import Report, Row, rounded
from lessons.lab import Command, ask
from lessons.lab.api import LabApi
from tests.browser import chromium_path

if TYPE_CHECKING:
    from playwright.sync_api import Page

ACTIONS = 300  # Each is followed by two seconds of play.
SAMPLES = 10
RING = "partitioning/hash_ring"
#: For each lab, the reader's action with a given number.
WORKLOADS: dict[str, Callable[[int], Command]] = {
    "agreement/raft": lambda number: ask("write", client="alice"),
    RING: lambda number: ask(("fail", "restart")[number % 2], "C"),
    "replication/crdts": lambda number: ask(
        ("add", "remove")[number % 2], "jam", client="alice"
    ),
    "replication/crdts/text": lambda number: ask(
        "edit", f"A{11 + number}", "", "x", client="alice"
    ),
}


def measure(
    repetitions: int, long: bool, actions: int = ACTIONS, browser: bool = True
) -> Report:
    rows = [_in_kernel(name, actions) for name in WORKLOADS]
    skipped = {"a page": "Chromium is not installed, or was not requested"}
    conclusion = "Only the processor time in a kernel was measured."
    if browser and chromium_path():
        pages, dragging = _in_pages(actions)
        rows += pages
        skipped = {}
        slowest = max(float(row["late"] or 0) for row in pages)
        conclusion = (
            f"After {actions} actions, the slowest lab repaints in {slowest:.0f} ms. "
            + dragging
        )
    return Report(
        name="lab",
        title="an action in a lab",
        workload=(
            f"{actions} actions, two seconds apart: writes to Raft, a node of the ring "
            "that fails and returns, updates of an OR-Set, and keystrokes. The columns "
            f"are the first action, and the medians of the first and last {SAMPLES}."
        ),
        unit="milliseconds: processor time in a kernel, and time to repaint in a page",
        rows=rows,
        conclusion=conclusion,
        repetitions=1,
        skipped=skipped,
    )


def _commands(name: str, count: int) -> list[dict[str, Any]]:
    return [WORKLOADS[name](number).to_json() for number in range(count)]


def _row(name: str, where: str, times: list[float]) -> Row:
    return {
        "lab": name.partition("/")[2],
        "where": where,
        "first": rounded(times[0]),
        "early": rounded(median(times[:SAMPLES])),
        "late": rounded(median(times[-SAMPLES:])),
    }


def _in_kernel(name: str, actions: int) -> Row:
    api = LabApi()
    api.answer({"open": name})
    times = []
    for command in _commands(name, actions):
        start = process_time()
        reply = api.answer({"commands": [command]})
        times.append(1000 * (process_time() - start))
        if "refused" in reply or "error" in reply:
            raise RuntimeError(f"{name} has failed: {reply['story']}")
        for _ in range(2):
            api.answer({"seconds": 1})
    return _row(name, "kernel", times)


def _in_page(page: Page, name: str, actions: int) -> Row:
    commands = _commands(name, actions)
    times = [page.evaluate(REPAINT, command) for command in commands[:SAMPLES]]
    page.evaluate(FAST_FORWARD, commands[SAMPLES:-SAMPLES])
    times += [page.evaluate(REPAINT, command) for command in commands[-SAMPLES:]]
    return _row(name, "page", times)


def _in_pages(actions: int) -> tuple[list[Row], str]:
    rows = []
    heaps = []
    rewinds = []
    updates = 0.0
    with opened() as visit:
        for name in WORKLOADS:
            page = visit(name)
            rows.append(_in_page(page, name, actions))
            rewinds.append(page.evaluate(REWIND))
            heaps.append(page.evaluate(HEAP))
            if name == RING:
                page.evaluate(REPAINT, ask("set_vnodes", 64).to_json())
                page.get_by_role("button", name="Node A").hover()
                page.mouse.down()
                updates = page.evaluate(DRAG)
                page.mouse.up()
    return rows, (
        f"Dragging the timeline repaints within {rounded(max(rewinds))} ms, and "
        f"dragging a node on a ring of 256 tokens gives {rounded(updates)} updates a "
        f"second. Python's and the page's heaps reach {rounded(max(heaps))} MB."
    )
