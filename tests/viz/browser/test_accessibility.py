"""The player's accessibility, responsive layout, themes and frame rate."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING

import pytest

from tests.browser import artifacts
from tests.effort import one_in
from tests.viz.browser import documents
from tests.viz.browser.driving import Open, keep, position, scrub

if TYPE_CHECKING:
    from playwright.sync_api import Page


# ---- accessibility


@pytest.mark.parametrize(
    ("width", "theme"), one_in(2, [(1280, "light"), (768, "dark"), (360, "light")])
)
def test_the_player_fits_every_width(
    show: Open, page: Page, width: int, theme: str
) -> None:
    steps = {
        documents.lost_update: 28,
        documents.election: 62,
        documents.pair: 14,
        documents.crowd: 900,
    }
    for make, step in steps.items():
        document = make()
        page.set_viewport_size({"width": width, "height": 900})
        show(document, theme=theme)
        scrub(page, step)
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        keep(page, f"{document['id']}-{width}-{theme}")


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_the_theme_of_the_page_sets_the_colours(
    show: Open, page: Page, theme: str
) -> None:
    page.emulate_media(
        color_scheme="dark" if theme == "light" else "light"
    )  # the page's theme wins
    show(documents.lost_update(), theme=theme)
    paper = page.locator(".lp").evaluate("it => getComputedStyle(it).backgroundColor")
    light = sum(int(part) for part in re.findall(r"\d+", paper)[:3]) > 384
    assert light == (theme == "light")


def test_without_a_theme_the_system_preference_applies(show: Open, page: Page) -> None:
    page.emulate_media(color_scheme="dark")
    show(documents.lost_update(), theme="")
    assert (
        page.locator(".lp").evaluate("it => getComputedStyle(it).backgroundColor")
        == "rgb(20, 24, 30)"
    )


def test_jupyterlabs_theme_sets_the_colours(show: Open, page: Page) -> None:
    show(documents.lost_update(), theme="")
    page.evaluate("document.body.dataset.jpThemeLight = 'false'")
    assert (
        page.locator(".lp").evaluate("it => getComputedStyle(it).backgroundColor")
        == "rgb(20, 24, 30)"
    )


def test_touch_targets_are_large_enough_on_a_phone(show: Open, page: Page) -> None:
    page.set_viewport_size({"width": 360, "height": 740})
    show(documents.election())
    page.wait_for_function("() => document.querySelector('.lp-row').offsetHeight >= 40")
    small = page.locator(
        ".lp :is(button, select, summary, input, [role=option])"
    ).evaluate_all(
        "all => all.filter(it => it.checkVisibility() && Math.min(it.offsetHeight, "
        "it.offsetWidth) < 40).map(it => `${it.className} ${it.textContent.slice(0, "
        "20)} ${it.offsetWidth}x${it.offsetHeight}`)"
    )
    assert small == []


def test_with_reduced_motion_messages_stand_still_between_events(
    show: Open, page: Page
) -> None:
    page.emulate_media(reduced_motion="reduce")
    show(documents.election())
    scrub(page, 40)
    page.get_by_role("button", name="Play").click()
    moments = page.evaluate(
        """() => new Promise(done => {
            const seen = {};
            let frames = 0;
            const look = () => {
                const at = document.querySelector(".lp-position").textContent;
                const all = [...document.querySelectorAll(".lp-chip")].map(it => it.getAttribute("transform"));
                (seen[at] ??= new Set()).add(all.join());
                if (++frames < 150) requestAnimationFrame(look);
                else done(Object.values(seen).map(places => places.size));
            };
            look();
        })"""  # noqa: E501
    )
    assert len(moments) > 1
    assert set(moments) == {1}


def test_print_shows_the_static_picture_with_its_caption(
    show: Open, page: Page
) -> None:
    show(documents.election(), theme="dark")
    assert page.locator("figure > img").is_hidden()
    page.emulate_media(media="print")
    assert (
        page.locator("figure > img").is_visible()
        and page.locator("figcaption").is_visible()
    )
    assert page.locator(".lp").is_hidden() and page.locator("pre").first.is_hidden()
    page.pdf(path=artifacts() / "player-print.pdf")
    keep(page, "print")


def test_screen_readers_hear_the_line_when_stepping_and_nothing_while_playing(
    show: Open, page: Page
) -> None:
    show(documents.election())
    scrub(page, 10)
    voice = page.locator("[aria-live=polite]")
    page.get_by_role("button", name="Next event").click()
    spoken = voice.inner_text()
    assert spoken == "n2 timer election fires."
    page.get_by_role("button", name="Play").click()
    page.wait_for_function(
        "() => parseInt(document.querySelector('.lp-position').textContent) > 14"
    )
    assert voice.inner_text() == spoken


def test_pictures_have_descriptive_aria_labels(show: Open, page: Page) -> None:
    show(documents.election())
    scrub(page, 59)
    name = page.locator(".lp-cluster-svg").get_attribute("aria-label")
    assert "n2 down" in name
    assert "Cut links: " in name
    assert "Space-time diagram of 84 events on 6 nodes" in page.locator(
        ".lp-lanes-svg"
    ).get_attribute("aria-label")


@pytest.mark.parametrize("theme", ["light", "dark"])
@pytest.mark.parametrize("width", one_in(2, [1280, 360]))
def test_axe_finds_no_accessibility_violations(
    show: Open, page: Page, theme: str, width: int
) -> None:
    from axe_playwright_python.sync_playwright import Axe

    page.set_viewport_size({"width": width, "height": 900})
    page.emulate_media(reduced_motion="reduce")
    show(documents.lost_update(), documents.election(), documents.pair(), theme=theme)
    first = page.locator(".lp").first
    scrub(first, 14)
    first.get_by_role("button", name="Next event").click()  # opens the question
    second = page.locator(".lp").nth(1)
    scrub(second, 59)
    second.get_by_role("button", name="Details").click()
    page.locator(".lp-all-lights").filter(visible=True).first.click()
    page.locator(".lp-light summary").filter(visible=True).first.click()
    # Do not fetch style sheets over HTTP, or describe the elements that pass.
    options = {"preload": False, "resultTypes": ["violations"]}
    result = Axe().run(page, options=options)
    assert result.violations_count == 0, result.generate_report()


# ---- speed


FRAMES = """(seconds) => new Promise(done => {
    const times = [];
    const look = (now) => {
        times.push(now);
        if (now - times[0] < seconds * 1000) return requestAnimationFrame(look);
        const gaps = times.slice(1).map((time, at) => time - times[at]).sort((a, b) => a - b);
        done({frames: gaps.length, per_second: gaps.length / (times.at(-1) - times[0]) * 1000,
              median_ms: gaps[gaps.length >> 1], p95_ms: gaps[Math.floor(gaps.length * 0.95)], worst_ms: gaps.at(-1)});
    };
    requestAnimationFrame(look);
})"""  # noqa: E501


def test_fifty_nodes_and_two_thousand_events_are_drawn_frame_by_frame(
    show: Open,
) -> None:
    """The frame rate depends on the machine, so it is only saved to frames.json."""
    page = show(documents.crowd())
    page.get_by_role("button", name="Play").click()
    measured = page.evaluate(FRAMES, 5)
    (artifacts() / "frames.json").write_text(
        json.dumps({"nodes": 50, "events": 2000, **measured}, indent=2)
    )
    assert measured["frames"] > 10
    assert position(page) > 60
