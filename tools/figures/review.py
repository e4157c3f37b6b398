"""Steps through figures in a browser, checks each state and takes screenshots."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from lessons.lab import handle_request
from tools.figures.outputs import Output, page_html

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page


class View(NamedTuple):
    """A window in which figures are checked."""

    name: str
    width: int
    theme: str
    minimum_font_size: int


LAPTOP = View("laptop", 1366, "light", 12)
PHONE = View("phone", 390, "light", 11)
DARK = View("dark", 1366, "dark", 12)

_SCRIPTS = ("checks.js", "states.js")


def open_review_page(browser: Browser) -> Page:
    """Open a page for ``review``. Reusing it keeps the browser's caches warm."""
    page = browser.new_page(reduced_motion="reduce")
    page.expose_function(
        "python", lambda text: json.dumps(handle_request(json.loads(text)))
    )
    page.add_init_script("localStorage.clear(); sessionStorage.clear()")
    for script in _SCRIPTS:
        page.add_init_script(path=Path(__file__).with_name(script))
    return page


def review(
    page: Page,
    outputs: list[Output],
    view: View,
    folder: Path,
    shoot: bool = True,
) -> tuple[list[str], list[Path]]:
    """Check every figure, every step of an animation and every mark of a player.

    Args:
        page: A page from ``open_review_page``.
        outputs: The figures.
        view: The window to use.
        folder: Where the test page and the screenshots are written.
        shoot: Whether to take screenshots.

    Returns:
        The problems, one sentence each, and the paths of the screenshots.
    """
    problems: list[str] = []
    shots = []
    _load(page, outputs, view, folder)
    names = [output.name for output in outputs]
    seen = set()
    for figure, state, found in _states(page, names, view, pause=shoot):
        name = "-".join(filter(None, [figure, state, view.name]))
        for problem in found:
            if (figure, problem) not in seen:
                seen.add((figure, problem))
                problems.append(f"{name}: {problem}")
        if shoot:
            shots.append(folder / f"{name}.png")
            page.locator(f'[id="{figure}"]').screenshot(path=shots[-1])
    problems += [f"script error: {error}" for error in page.page_errors()]
    return problems, shots


def _load(page: Page, outputs: list[Output], view: View, folder: Path) -> None:
    path = folder / "figures.html"
    path.write_text(page_html(outputs), "utf-8")
    # Hide the previous figures, so that they are not laid out again at the new size.
    page.evaluate("document.documentElement.style.display = 'none'")
    page.set_viewport_size({"width": view.width, "height": 900})
    page.emulate_media(color_scheme="dark" if view.theme == "dark" else "light")
    page.clear_page_errors()
    page.goto(path.resolve().as_uri())
    page.evaluate("theme => document.documentElement.dataset.theme = theme", view.theme)


def _states(
    page: Page, names: list[str], view: View, pause: bool
) -> Iterator[tuple[str, str, list[str]]]:
    """Yield the figure's name, the state's name and the problems of every state.

    If ``pause`` is true, the page stays in each state until the next is requested.
    Otherwise the browser checks all states in one call, which is faster.
    """
    states = page.evaluate_handle(
        "([names, size]) => checkFigureStates(names, size)",
        [names, view.minimum_font_size],
    )
    if not pause:
        yield from states.evaluate("states => Array.fromAsync(states)")
        return
    while state := states.evaluate("async states => (await states.next()).value"):
        yield state
