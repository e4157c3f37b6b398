"""A recording answers the first press, and Python continues from the frame shown."""

from __future__ import annotations

from typing import Any

import pytest
from playwright.sync_api import expect

from lessons.lab import find
from tests.effort import one_in
from tests.lab.browser.conftest import Visit
from tests.lab.browser.visitor import LAID_OUT, Visitor

RAFT, RING, CRDTS = "agreement/raft", "partitioning/hash_ring", "replication/crdts"
HOLD_PYTHON = """() => {
    window.lab = LessonLab.of(document.querySelector(".ll"));
    LessonPython.start = () => new Promise((resolve, reject) => {
        window.arrive = resolve;
        window.fail = () => reject(new Error("No connection."));
    });
}"""
SHOWN = """() => {
    const { alt, now, story, bar, undo, primitives, controls } = lab.display;
    const picture = [primitives, controls].map((each) => Object.fromEntries(each));
    return { alt, now, story, bar, undo, picture };
}"""
PLACES = """() => [...document.querySelectorAll(".ll-sheet, .ll-controls > *")]
    .map((it) => it.getBoundingClientRect())
    .map(({ x, y, width }) => [x, y, width].map(Math.round))"""
# The recording moves on while Python handles its first request.
SLOW_IMPORT = f"""() => {{
    const {{ request }} = LessonPython;
    LessonPython.request = (...message) => {{
        LessonPython.request = request;
        lab.advance(0.25);
        window.last = ({SHOWN})();
        return request(...message);
    }};
}}"""


def waiting(visit: Visit, name: str, device: str = "mouse", **options: Any) -> Visitor:
    """Open a lab whose Python starts only when the test says so."""
    reader = visit(find(name), device, **options)
    reader.page.evaluate(HOLD_PYTHON)
    reader.wait(0)
    return reader


def hand_over(reader: Visitor) -> None:
    reader.page.evaluate("arrive()")
    reader.settle()


@pytest.mark.parametrize(
    ("name", "button", "device"),
    one_in(
        5,
        [
            (name, button, device)
            for name, buttons in ((RAFT, 3), (RING, 3), (CRDTS, 1))
            for button in range(buttons)
            for device in ("touch", "mouse")
        ],
    ),
)
def test_python_draws_the_frame_that_the_recording_has_reached(
    visit: Visit, name: str, button: int, device: str
) -> None:
    reader = waiting(visit, name, device)
    before = reader.page.evaluate(SHOWN)
    reader.lab.locator(".ll-buttons button").nth(button).click()
    assert reader.page.evaluate(SHOWN)["story"] != before["story"]
    reader.wait(6)
    reader.page.evaluate(SLOW_IMPORT)
    hand_over(reader)
    assert reader.page.evaluate(SHOWN) == reader.page.evaluate("last")


@pytest.mark.parametrize("name", one_in(3, [RAFT, RING, CRDTS]))
def test_nothing_moves_when_python_takes_over_at_any_width(
    visit: Visit, name: str
) -> None:
    reader = visit(find(name), reduced_motion="reduce")
    for width in (320, 412, 600, 730, 800, 960):
        reader.page.reload()
        reader.page.add_style_tag(content="main { max-width: none }")
        reader.resize(width, 700)
        reader.page.evaluate(HOLD_PYTHON)
        reader.wait(0)
        reader.lab.locator(".ll-buttons button").first.click()
        reader.page.evaluate(LAID_OUT)
        recorded = reader.page.evaluate(PLACES)
        hand_over(reader)
        reader.page.evaluate(LAID_OUT)
        assert reader.page.evaluate(PLACES) == recorded, width


def test_the_run_survives_a_resize_a_failed_download_and_a_second_press(
    visit: Visit,
) -> None:
    reader = waiting(visit, RAFT, reduced_motion="reduce")
    reader.button("Crash leader").click()
    reader.wait(2)
    reader.page.set_viewport_size({"width": 390, "height": 844})
    reader.page.wait_for_function("lab.layout === 'narrow'")
    reader.page.evaluate("fail()")
    reader.button("Try again").click()
    reader.wait(8)
    seen = reader.page.evaluate(SHOWN)["now"]
    reader.button("Crash leader").click()
    reader.wait(2)
    hand_over(reader)
    assert reader.page.evaluate(SHOWN)["now"] == seen
    expect(reader.lab.get_by_role("button", name="crashed")).to_have_count(2)


def test_edits_that_are_made_while_python_loads_are_kept(visit: Visit) -> None:
    reader = waiting(visit, CRDTS)
    reader.button("Go offline").click()
    expect(reader.button("Reconnect")).to_be_visible()
    field = reader.lab.get_by_label("Alice's item", exact=True)
    field.press_sequentially("figs\nrye\nunfin")
    hand_over(reader)
    reader.pictured("figs")
    reader.pictured("rye")
    expect(field).to_have_value("unfin")
    expect(reader.button("Reconnect")).to_be_visible()


def test_no_other_run_gets_the_recording(visit: Visit) -> None:
    reader = waiting(visit, RING)
    for other in (
        "window.LessonListings = { isEdited: true }",
        "lab.strip.choose(1)",
        "lab.act({ do: 'setting', name: 'seed', value: 2 })",
        f"location.hash = 'lab={RING}:run'; dispatchEvent(new Event('hashchange'))",
    ):
        reader.page.reload()
        reader.page.evaluate(HOLD_PYTHON)
        reader.page.evaluate(other)
        before = reader.page.evaluate(SHOWN)
        reader.button("Add a node").dispatch_event("click")
        assert reader.page.evaluate(SHOWN) == before, other
