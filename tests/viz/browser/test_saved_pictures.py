"""Compare saved pictures, as resvg draws them, with what the browser shows."""

from __future__ import annotations

import re
from io import BytesIO
from itertools import product
from typing import TYPE_CHECKING

import resvg_py
from PIL import Image, ImageChops

from lessons.viz import play
from lessons.viz.draw import Box, Chip, Scene
from lessons.viz.draw.render import _style_rules
from lessons.viz.portable import portable
from tests.viz.browser.driving import Open
from tests.viz.runs import lost_update

if TYPE_CHECKING:
    from playwright.sync_api import Page


def pixels(png: bytes) -> Image.Image:
    return Image.open(BytesIO(png)).convert("RGB")


def test_every_style_of_the_kit_has_the_colour_that_a_browser_gives_it(page: Page):
    css = "".join(rule for _, rule in _style_rules())
    names = sorted(set(re.findall(r"ld-\w+", css)))
    squares = "".join(
        f'<rect class="{a} {b}" x="{25 * x + 10}" y="{25 * y + 10}" width="5" '
        'height="5" stroke-opacity="0"/>'
        for (x, a), (y, b) in product(enumerate(names), repeat=2)
    )
    size = 25 * len(names)
    svg = (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="ld" width="{size}" '
        f'height="{size}" viewBox="0 0 {size} {size}">'
        f"<style>{css}</style>{squares}</svg>"
    )
    page.set_content(svg)
    shown = pixels(page.locator("svg").screenshot())
    saved = pixels(resvg_py.svg_to_bytes(portable(svg, title="Squares")))
    difference = ImageChops.difference(shown, saved)
    different = [
        (a, b)
        for (x, a), (y, b) in product(enumerate(names), repeat=2)
        if max(difference.getpixel((25 * x + 12, 25 * y + 12))) > 3
    ]
    assert different == []


def test_the_button_saves_the_colours_on_the_page(show: Open) -> None:
    scene = Scene(lambda _: Box("A server", Chip("a value", tone="ok"), tone="new"))
    page = show(play(lost_update(), layout=[scene]).html())
    with page.expect_download() as download:
        page.get_by_role("button", name="Save picture").click()
    saved = resvg_py.svg_to_bytes(download.value.path().read_text("utf-8"))
    shown = page.locator(".lp svg.ld").screenshot()

    def main_colours(png: bytes) -> set[object]:
        return {colour for _, colour in sorted(pixels(png).getcolors(10**6))[-3:]}

    assert main_colours(saved) == main_colours(shown)
