"""Widgets are readable in a notebook front end whose theme we cannot detect."""

from __future__ import annotations

from itertools import product
from typing import TYPE_CHECKING

from lessons.classroom import check, show, solution, task
from lessons.lab import find
from lessons.viz import play, widget
from tests.browser import save_screenshot
from tests.viz.runs import lost_update

if TYPE_CHECKING:
    from playwright.sync_api import Page

EXERCISE = "hash_ring/monotonicity"
THEMES = {
    "light": "background: #fff; color: #222",
    "dark": "background: #1e1e1e; color: #ddd",
}
# Widget managers such as VS Code's define these, whatever their theme.
VARIABLES = (
    "--jp-layout-color1: #fff; --jp-layout-color2: #eee; --jp-ui-font-color1: #000;"
    "--jp-ui-font-color2: #555; --jp-content-font-color1: #000"
)
RENDER = """async (state) => {
    const code = URL.createObjectURL(new Blob([state._esm], {type: "text/javascript"}));
    const model = {get: (name) => state[name], on() {}, off() {}, send() {}};
    const el = document.body.appendChild(document.createElement("div"));
    (await import(code)).default.render({model, el});
}"""
# Axe does not judge SVG, so compare the red of a drawing's text and of its background.
DRAWN_CONTRAST = """(drawing) => {
    const red = (colour) => Number(colour.match(/\\d+/)[0]);
    drawing.style.color = "var(--ink)";
    const { color, backgroundColor } = getComputedStyle(drawing);
    return Math.abs(red(color) - red(backgroundColor));
}"""


def test_contrast_in_every_combination_of_theme_and_system(page: Page) -> None:
    from axe_playwright_python.sync_playwright import Axe

    results = (task(EXERCISE), check(EXERCISE, None), solution(EXERCISE))
    page.emulate_media(reduced_motion="reduce")
    page.set_content(
        "<!doctype html><style>* { transition: none !important }</style>"
        + "".join(each.html() for each in results).replace("<details", "<details open")
    )
    for shown in (
        find("partitioning/hash_ring").live(),
        play(lost_update(), caption="Two clerks add 1.").live(),
        widget.animation_class()(html=show(lost_update, whole=True).html()),
    ):
        page.add_style_tag(content=shown._css)
        page.evaluate(RENDER, shown.get_state())
    for theme, system, variables in product(THEMES, THEMES, ("", VARIABLES)):
        page.emulate_media(color_scheme=system)
        page.evaluate("it => document.body.style = it", f"{THEMES[theme]};{variables}")
        options = {"runOnly": ["color-contrast"], "resultTypes": ["violations"]}
        result = Axe().run(page, options=options)
        save_screenshot(page, f"front-end-{theme}-on-{system}.png", full_page=True)
        assert not result.violations_count, (theme, system, result.generate_report())
        assert page.locator(".ll svg.ld").first.evaluate(DRAWN_CONTRAST) > 150
