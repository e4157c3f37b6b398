"""The book's players: their first frame, captions, pace and steady controls."""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.effort import one_in
from tests.viz.browser.documents import Run, document
from tests.viz.browser.driving import Open, position, wait_frames
from tools.notebooks.files import all_notebooks, read, source_of, text_of

if TYPE_CHECKING:
    from playwright.sync_api import Locator, Page


@cache
def stored_players() -> list[tuple[str, bool, str]]:
    """Return each stored player's chapter, whether it is an opening, and its HTML."""
    found = []
    for path in all_notebooks():
        section = ""
        for cell in read(path)["cells"]:
            if cell["cell_type"] == "markdown" and "\n## " in f"\n{source_of(cell)}":
                section = f"\n{source_of(cell)}".rpartition("\n## ")[2]
            for output in cell.get("outputs", []):
                html = text_of(output.get("data", {}).get("text/html", ""))
                if html.startswith('<figure class="lesson-player'):
                    is_opening = section.startswith("Watch it break")
                    found.append((path.stem, is_opening, html))
    return found


def player_of(chapter: str, number: int = 0) -> str:
    return [html for name, _, html in stored_players() if name == chapter][number]


def current_step(page: Page) -> Locator:
    return page.locator(".lp-numbers [aria-current=step]")


def caption(page: Page) -> str:
    return page.locator(".lp-captions").inner_text().strip()


def test_exactly_the_players_under_watch_it_break_are_openings() -> None:
    assert len(stored_players()) > 50
    for chapter, is_opening, html in stored_players():
        assert ('"opening":true' in html) == is_opening, chapter


def test_an_opening_shows_its_failure_and_other_players_their_first_caption(
    show: Open,
) -> None:
    page = show(player_of("quorums"), inspect=False)
    expect(current_step(page)).to_have_text("3")
    expect(page.locator(".lp-light.is-broken")).to_be_visible()
    expect(page.locator(".lp-sentence")).to_be_hidden()
    show(player_of("quorums", 1), inspect=False)
    expect(current_step(page)).to_have_text("1")


def test_a_player_without_captions_opens_when_its_first_nodes_have_started(
    show: Open,
) -> None:
    run = Run("eager", 1, {"a": "Node", "b": "Node", "late": "Node"})
    run.start(0, "a")
    greeting = run.send(0, "a", "b", "Hello", 5)
    run.start(0, "b")
    run.deliver(5, greeting)
    run.start(9, "late")
    page = show(document("eager", "Eager", "A node sends as it starts.", run))
    assert position(page) == 2
    expect(page.locator(".lp-node.is-not-started")).to_have_count(1)


def test_repeated_clicks_in_one_place_reach_every_caption(show: Open) -> None:
    page = show(player_of("deployment"), inspect=False)
    box = page.get_by_role("button", name="From the start").bounding_box()
    for step in "123456":
        page.mouse.click(box["x"] + 20, box["y"] + 4)
        expect(current_step(page)).to_have_text(step)
    expect(page.locator(".lp-light.is-broken")).to_be_visible()
    page.get_by_role("button", name="Back", exact=True).click()
    page.keyboard.press("ArrowLeft")
    expect(current_step(page)).to_have_text("4")


def with_manual_clock(show: Open, page: Page, html: str) -> None:
    page.clock.install(time=0)
    show(html, inspect=False)
    page.clock.pause_at(3600)


def test_a_caption_stays_while_next_animates_the_events_in_between(
    show: Open, page: Page
) -> None:
    with_manual_clock(show, page, player_of("quorums", 1))
    start, first = position(page), caption(page)
    page.get_by_role("button", name="Next").click()
    page.clock.run_for(1000)
    midway = position(page)
    assert caption(page) == first
    page.clock.run_for(2000)
    assert start < midway < position(page)
    assert caption(page) != first


@pytest.mark.long
def test_a_long_run_plays_in_twenty_seconds_and_rests_on_its_captions(
    show: Open, page: Page
) -> None:
    with_manual_clock(show, page, player_of("event_processing"))
    end = position(page)
    page.get_by_role("button", name="Play").click()
    seen = []
    for _ in range(20):
        page.clock.run_for(1000)
        seen.append(position(page))
    assert seen[-1] == end
    assert len({step for step in seen if step < end and seen.count(step) > 1}) == 2


def test_a_phone_shows_one_side_of_a_pair_together_with_the_controls(
    show: Open, page: Page
) -> None:
    page.set_viewport_size({"width": 390, "height": 844})
    show(player_of("hash_ring"), inspect=False)
    first, second = page.locator(".lp-stage").all()
    expect(second).to_be_hidden()
    page.locator(".lp-sides button").last.click()
    page.get_by_role("button", name="Step 1").click()
    expect(first).to_be_hidden()
    expect(second).to_be_visible()
    assert page.locator(".lp").bounding_box()["height"] < 844


MOVING = """figures => figures.filter(figure => {
    const player = LessonPlayer.of(figure);
    const boxes = [player.beginning, ...player.story.steps].map(step => {
        player.go(step);
        const parts = [...figure.querySelectorAll(".lp-story, .lp-story button")];
        return JSON.stringify(parts.map(part => part.getBoundingClientRect()));
    });
    return new Set(boxes).size > 1;
}).map(figure => figure.id)"""


@pytest.mark.parametrize("width", one_in(2, [1366, 390]))
def test_no_control_of_an_opening_moves(show: Open, page: Page, width: int) -> None:
    page.set_viewport_size({"width": width, "height": 800})
    page.emulate_media(reduced_motion="reduce")
    show(*(html for _, opening, html in stored_players() if opening), inspect=False)
    wait_frames(page, 2)
    assert page.locator("figure").evaluate_all(MOVING) == []
