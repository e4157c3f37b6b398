"""Helpers that drive and inspect a player in a page."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from tests.browser import save_screenshot

if TYPE_CHECKING:
    from playwright.sync_api import Locator, Page

Open = Callable[..., "Page"]


def scrub(player: Page | Locator, step: int) -> None:
    slider = player.locator(".lp-scrub").first
    slider.evaluate(
        "(it, step) => { it.value = step; it.dispatchEvent(new Event('input')) }", step
    )


def position(player: Page | Locator) -> int:
    """Return the zero-based index of the current event."""
    return int(player.locator(".lp-position").first.inner_text().split("/")[0])


def sentence(player: Page | Locator) -> str:
    return " ".join(player.locator(".lp-sentence").first.inner_text().split())


def wait_frames(page: Page, count: int) -> None:
    page.evaluate(
        "count => new Promise(done => { (function next() { count-- ? "
        "requestAnimationFrame(next) : done() })() })",
        count,
    )


def keep(page: Page, name: str) -> None:
    """Save a full-page screenshot, in a window tall enough to avoid sticky parts."""
    width = page.viewport_size["width"]
    height = page.evaluate("document.documentElement.scrollHeight")
    page.set_viewport_size({"width": width, "height": height})
    wait_frames(page, 20)  # wait for smooth scrolling to finish
    save_screenshot(page, f"player-{name}.png", full_page=True)
