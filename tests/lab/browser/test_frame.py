"""The timeline, the selector of designs, and what the frame shows while it waits."""

from __future__ import annotations

from copy import copy
from dataclasses import replace

import pytest

from lessons.lab import chapters, find
from lessons.lab.api import LabApi
from tests.effort import sampled
from tests.lab.browser.conftest import Visit
from tests.lab.browser.visitor import OVERFLOW, Visitor
from tests.lab.scripted_session import MAIN_LABS

RING = "partitioning/hash_ring"
LONGEST_LABELS = ("dataflow/event_processing", "replication/sketches")
SLOW_START = """() => {
    LessonPython.start = () => new Promise((done) => window.go = done);
}"""


def alt(reader: Visitor) -> str:
    return reader.lab.locator("svg.ld").get_attribute("aria-label") or ""


def test_the_timeline_shows_the_past_and_python_rewinds_only_for_an_action(
    visit: Visit,
) -> None:
    api = LabApi()
    reader = visit(find("agreement/raft"), api=api)
    reader.wait(0)
    reader.press("Free play")
    reader.wait(1)
    reader.press("Crash leader")
    reader.wait(8)
    reader.pictured("leader in term 2")
    (session,) = api.sessions.values()
    run = session.run
    timeline = reader.lab.get_by_label("Timeline")
    x, y = reader.centre(timeline)
    reader.drag_from((x, y), (0, y))
    reader.pictured("n1: leader in term 1")
    timeline.press("ArrowRight")
    reader.sees("n1 crashes")
    timeline.press("Home")
    assert session.run is run
    reader.press("Write")
    reader.wait(8)
    reader.pictured("z=3 committed")
    assert "crashed" not in alt(reader)


def test_after_a_switch_the_timeline_shows_the_past_of_the_other_design(
    visit: Visit,
) -> None:
    reader = visit(find(RING))
    reader.press("Free play", "Add a node")
    earlier = alt(reader)
    reader.press("Add a node")
    for index in (1, 0):
        reader.lab.get_by_label("Design", exact=True).select_option(index=index)
        reader.settle()
    assert alt(reader) != earlier
    reader.lab.get_by_label("Timeline").press("ArrowLeft")
    reader.pictured(earlier)


@pytest.mark.parametrize("name", [RING, "agreement/raft"])
def test_an_earlier_moment_is_redrawn_to_fit_beside_the_code(
    visit: Visit, name: str
) -> None:
    reader = visit(find(name))
    reader.page.set_viewport_size({"width": 1366, "height": 640})
    reader.wait(0)
    reader.press("Expand", "Free play")
    reader.wait(1)
    reader.press("Add a node" if name == RING else "Crash leader")
    reader.wait(4)
    reader.lab.get_by_label("Timeline").press("Home")
    earlier = alt(reader)
    reader.press("Code")
    reader.page.wait_for_function(
        "document.querySelector('.ll svg.ld').getScreenCTM().a > 0.85"
    )
    assert alt(reader) == earlier
    assert reader.button("Back to now").is_visible()


def test_a_challenge_has_its_own_picture_before_python_starts(visit: Visit) -> None:
    reader = visit(find("agreement/raft"))
    reader.page.evaluate(SLOW_START)
    reader.button("Challenge 3").click()
    reader.pictured("n1: crashed")
    assert not reader.page.locator(".is-out-of-date").count()
    reader.button("Write").click()
    assert reader.page.locator(".is-out-of-date").count()
    reader.page.evaluate("go()")
    reader.settle()
    assert not reader.page.locator(".is-out-of-date").count()
    reader.sees("n1 committed z=3 and crashed", ".ll-texts")


def test_a_challenge_has_its_own_settings_before_python_starts(visit: Visit) -> None:
    reader = visit(find("foundations/failure_detection"))
    reader.page.evaluate(SLOW_START)
    sliders = reader.lab.locator(".ll-sliders")
    usual = sliders.inner_text()
    reader.button("Challenge 3").click()
    recorded = sliders.inner_text()
    reader.page.evaluate("go()")
    reader.settle()
    assert sliders.inner_text() == recorded != usual


def test_the_present_survives_a_look_at_the_past_and_an_undone_action(
    visit: Visit,
) -> None:
    reader = visit(find(RING))
    reader.press("Free play", "Add a node", "Add a node")
    present = alt(reader)
    for detour in (("More", "Hide"), ("Add a node", "Undo")):
        reader.lab.get_by_label("Timeline").press("Home")
        reader.press(*detour)
        assert alt(reader) != present
        assert reader.button("Back to now").is_visible()
        reader.press("Back to now")
        assert alt(reader) == present
        assert reader.lab.locator(".ll-notice").is_hidden()


def test_a_queued_press_does_what_the_button_does_by_then(visit: Visit) -> None:
    api = LabApi()
    reader = visit(find("dataflow/message_queue"), api=api)
    reader.page.evaluate(SLOW_START)
    reader.lab.locator(".ll-buttons > *").first.click(click_count=2)
    reader.page.evaluate("go()")
    reader.settle()
    (session,) = api.sessions.values()
    first, second = session.run.state.actions[-2:]
    assert first.args != second.args


@pytest.mark.parametrize(("guess", "verdict"), [("No", "is right"), ("Yes", "is “No”")])
def test_a_prediction_is_judged_once_the_challenge_is_solved(
    visit: Visit, guess: str, verdict: str
) -> None:
    lab = copy(find("agreement/raft"))
    asked = replace(lab.challenges[2], predictions=("Yes", "No"), answer="No")
    lab.challenges = (asked,)
    reader = visit(lab)
    reader.press("Challenge 1", guess, "n4, follower", "Time out now")
    reader.sees(verdict, ".ll-texts")


@pytest.mark.parametrize(("width", "height"), [(1366, 640), (390, 780)])
def test_the_open_lab_fits_a_small_window(
    visit: Visit, width: int, height: int
) -> None:
    reader = visit(find(RING))
    reader.page.set_viewport_size({"width": width, "height": height})
    reader.press("Expand")
    label = reader.lab.locator(".ll-tabs > span")  # On a phone, About takes its place.
    assert label.is_visible() == (width > 1000)
    reader.press("Challenge 4")
    outside = """all => all.filter((it) => {
        const { top, bottom, left, right } = it.getBoundingClientRect();
        return top < 0 || left < 0 || bottom > innerHeight || right > innerWidth;
    }).map((it) => it.outerHTML)"""
    parts = reader.lab.locator(":is(.ll-strip, .ll-run, .ll-story, .ll-bar) *")
    assert parts.evaluate_all(outside) == []
    reader.press("Code")
    assert reader.lab.locator(".ll-picture").is_visible() == (width > 1000)
    reader.page.keyboard.press("Escape")
    assert reader.lab.locator(".ll-code").is_hidden()
    reader.page.keyboard.press("Escape")
    reader.button("Expand").wait_for()


@pytest.mark.parametrize("name", sampled(chapters(), MAIN_LABS))
def test_a_short_window_hides_no_part_of_the_picture(visit: Visit, name: str) -> None:
    lab = find(name)
    reader = visit(lab, "touch")
    reader.wait(0)
    for number in range(len(lab.challenges) + 1):
        reader.press(f"Challenge {number}" if number else "Free play")
        for width, height in ((320, 568), (360, 640), (844, 390), (390, 664)):
            reader.resize(width, height)
            assert reader.hidden_pixels() <= 1, (number, width)
    reader.press("Expand")
    assert reader.hidden_pixels() <= 1
    reader.press("Close")


@pytest.mark.parametrize("name", sampled(chapters(), LONGEST_LABELS))
def test_a_label_fits_its_button_in_the_bar(visit: Visit, name: str) -> None:
    reader = visit(find(name))
    parts = reader.lab.locator(".ll-bar, .ll-buttons > button")
    cut = f"all => all.filter(it => ({OVERFLOW})(it) > 1).map(it => it.innerText)"
    for width in (1366, 754, 320):  # At 754, the bar only just keeps its single row.
        reader.resize(width, 800)
        assert parts.evaluate_all(cut) == [], width


def test_choosing_a_challenge_does_not_scroll_the_page(visit: Visit) -> None:
    reader = visit(find(RING))
    # As on the site, where the browser holds still whatever is just below the header.
    style = "html { scroll-padding-top: 50px } body { padding: 900px 0 }"
    reader.page.add_style_tag(content=style)
    reader.lab.evaluate("it => scrollBy(0, it.getBoundingClientRect().top)")
    before = reader.lab.bounding_box()
    reader.page.mouse.click(*reader.centre(reader.button("Challenge 1")))
    reader.sees("Set-up")
    assert reader.lab.bounding_box() == before


def test_the_focus_ring_of_a_slider_stays_in_the_window(visit: Visit) -> None:
    reader = visit(find(RING), "keyboard")
    reader.press("Expand")
    reader.slide("Virtual nodes", 1)
    bottom = """(it) => {
        const { outlineOffset, outlineWidth } = getComputedStyle(it);
        const ring = parseFloat(outlineOffset) + parseFloat(outlineWidth);
        return it.getBoundingClientRect().bottom + ring;
    }"""
    assert reader.lab.locator("input:focus-visible").evaluate(bottom) <= 640


def test_a_reworded_challenge_keeps_its_tick_and_deferred_controls_their_places(
    visit: Visit,
) -> None:
    reader = visit(find("replication/crdts"))
    reader.page.evaluate(
        "it => localStorage['lessons:challenges:replication/crdts'] = it",
        '{"solved": ["Let Bob rename the list too, and reconnect. Whose title '
        'survives?"]}',
    )
    reader.page.reload()
    reader.button("Challenge 1, solved").wait_for()
    controls = reader.lab.locator(":is(.ll-strip, .ll-bar) button, .ll-picture")
    measure = "all => all.map((it) => [it.offsetLeft, it.offsetTop])"
    places = controls.evaluate_all(measure)
    assert reader.button("Undo").is_hidden()
    reader.press("Go offline")
    assert reader.button("Undo").is_visible()
    assert controls.evaluate_all(measure) == places
