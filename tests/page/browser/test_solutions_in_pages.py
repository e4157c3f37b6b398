"""Challenges are solved on the built pages, with Pyodide, in a small window.

A solution's steps look at the run, which a test cannot reach in the page's worker. So
this process answers every request too, and the two answers must be the same.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from lessons.lab import chapters, find
from lessons.lab.api import LabApi
from tests.browser import watch
from tests.effort import one_in, sampled
from tests.lab.browser.test_solutions import ON_THE_SITE, solve
from tests.lab.browser.visitor import Visitor
from tests.page.browser.conftest import needs_python

if TYPE_CHECKING:
    from playwright.sync_api import Browser

WINDOWS: dict[str, Any] = {
    "mouse": {"width": 1366, "height": 640},
    "touch": {"width": 390, "height": 664},
}
LISTEN = """document.addEventListener("DOMContentLoaded", () => {
    const request = LessonPython.request.bind(LessonPython);
    LessonPython.request = async (kind, data, options) => {
        const reply = await request(kind, data, options);
        if (kind === "lab") await compare(JSON.stringify([data, reply]));
        return reply;
    };
})"""
IS_IN_WINDOW = """(it) => {
    const { top, bottom, right } = it.getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight + 1 && right <= innerWidth + 1;
}"""


class Twin(LabApi):
    """Repeats a page's requests, and notes where its own replies differ."""

    def __init__(self) -> None:
        super().__init__()
        self.differences: list[tuple[str, object, object]] = []

    def compare(self, exchange: str) -> None:
        request, theirs = json.loads(exchange)
        ours = json.loads(json.dumps(self.answer(request)))
        for part in {*ours, *theirs} - {"film"}:  # A film is cut by the real clock.
            if ours.get(part) != theirs.get(part):
                self.differences.append((part, ours.get(part), theirs.get(part)))


@pytest.fixture(params=one_in(2, WINDOWS))
def newcomer(
    request: pytest.FixtureRequest, browser: Browser, site: Path
) -> Iterator[Visitor]:
    """A first visit, which console errors and external requests fail."""
    needs_python(site)
    device = request.param
    page: Any = browser.new_page(viewport=WINDOWS[device], has_touch=device == "touch")
    watch(page)
    yield Visitor(page.locator(".ll:not(.is-small)"), device)
    page.close()
    assert page.errors + page.foreign == []


@pytest.mark.parametrize("name", sampled(chapters(), ON_THE_SITE))
def test_a_lab_opens_from_its_thumbnail_and_its_challenges_can_be_solved(
    newcomer: Visitor, address: str, name: str
) -> None:
    twin = Twin()
    page = newcomer.page
    page.expose_function("compare", twin.compare)
    page.add_init_script(LISTEN)
    page.goto(f"{address}/notebooks/{name}.html")
    page.click(".ll-thumbnail")
    newcomer.wait(0)
    for number, challenge in enumerate(find(name).challenges, start=1):
        newcomer.press(f"Challenge {number}")
        (session,) = (it for it in twin.sessions.values() if it.lab.name == name)
        solve(newcomer, session)
        newcomer.sees("✓ Solved.")
        assert newcomer.hidden_pixels() <= 1
        # A lab is taller than this phone, so the reader may scroll to either end.
        for part in (".ll-strip", ".ll-story", ".ll-bar"):
            if newcomer.device == "touch":
                newcomer.lab.locator(part).evaluate("it => it.scrollIntoView(false)")
            assert newcomer.lab.locator(part).evaluate(IS_IN_WINDOW), (number, part)
        if challenge.correct:
            newcomer.press("Replay with the remedy")
            newcomer.sees("With the remedy.")
    assert twin.differences[:1] == []
