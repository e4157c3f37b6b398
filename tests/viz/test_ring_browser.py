"""The ring view works offline without a kernel, and agrees with Python."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from lessons.partitioning.hash_ring import HashRing, Layout, Member, plan
from lessons.partitioning.hash_ring.study.view import WITH_A_KERNEL, ring_view
from tests.browser import save_screenshot

if TYPE_CHECKING:
    from playwright.sync_api import Page

STATIC = Path(__file__).parents[2] / "src/lessons/viz/static"
RING = ring_view()
NAMES = ["A", "B", "C", "D"]
Open = Callable[..., "Page"]


def page_of(body: str, theme: str) -> str:
    style = (
        "body{font-family:system-ui,sans-serif;margin:0 auto;padding:0 "
        "16px;max-width:860px}"
    )
    style += "".join(
        (STATIC / name).read_text(encoding="utf-8")
        for name in ("player.css", "ring.css")
    )
    return (
        f'<!doctype html><html lang="en" data-theme="{theme}"><head><meta '
        'charset="utf-8"><title>Ring</title><meta name="viewport" '
        f'content="width=device-width,initial-scale=1"><style>{style}</style><script '
        f'src="{(STATIC / "ring.js").as_uri()}"></script></head>'
        f"<body><main><h1>Ring</h1>{body}</main></body></html>"
    )


@pytest.fixture
def show(page: Page, tmp_path: Path) -> Iterator[Open]:
    """Open the ring or ``body``; console errors and external requests fail the test."""

    def opened(theme: str = "light", body: str | None = None) -> Page:
        path = tmp_path / "ring.html"
        path.write_text(
            page_of(RING.html() if body is None else body, theme), encoding="utf-8"
        )
        page.goto(path.as_uri())
        return page

    yield opened
    assert page.errors == []
    assert page.foreign == []


def status_line(page: Page) -> str:
    return page.locator(".lr-line").inner_text()


def press(page: Page, name: str) -> None:
    page.get_by_role("button", name=name, exact=True).click()


def choose_tokens(page: Page, place: int) -> None:
    page.get_by_label("Tokens per unit").fill(str(place))


def moved(text: str) -> float:
    found = re.search(r"([\d.]+)% of the ring", text)
    assert found is not None, text
    return float(found[1]) / 100


def test_the_ring_replaces_the_static_picture(show: Open) -> None:
    page = show()
    assert (
        page.locator("figure > img").is_hidden()
        and page.locator(".lr-circle").is_visible()
    )
    assert page.locator(".lr-row").count() == 5
    assert "1,956 keys, 0.78 × fair share" in page.locator(".lr-row").first.inner_text()


@pytest.mark.parametrize(("place", "vnodes"), [(0, 1), (1, 4), (2, 16), (3, 64)])
def test_the_share_moved_by_a_join_matches_the_plan(
    show: Open, place: int, vnodes: int
) -> None:
    page = show()
    if vnodes != 4:
        choose_tokens(page, place)
    press(page, "Add E")
    before = HashRing(NAMES, vnodes)
    work = plan(before, before.with_node("E"))
    assert moved(status_line(page)) == pytest.approx(work.moved, abs=0.002)
    sources = sorted(source for source, _ in work.flows())
    givers = sources[0] if len(sources) == 1 else f"{len(sources)} nodes"
    assert status_line(page).startswith(
        "E joins."
    ) and f"from {givers} to E; nothing moved unnecessarily" in status_line(page)


def test_leaves_and_weight_changes_are_described_and_match_the_plan(
    show: Open,
) -> None:
    page = show()
    choose_tokens(page, 3)
    ring = HashRing(NAMES, 64)
    press(page, "More weight for B")
    heavier = ring.with_weight("B", 2)
    assert status_line(page).startswith("B has weight 2 now.")
    assert moved(status_line(page)) == pytest.approx(
        plan(ring, heavier).moved, abs=0.002
    )
    press(page, "Remove C")
    assert status_line(page).startswith(
        "C leaves."
    ) and "from C to 3 nodes; nothing moved unnecessarily" in status_line(page)
    assert moved(status_line(page)) == pytest.approx(
        plan(heavier, heavier.without("C")).moved, abs=0.002
    )
    press(page, "Less weight for B")
    assert status_line(page).startswith("B has weight 1 now.")


def test_a_lookup_names_the_owner_of_each_sample_key(show: Open) -> None:
    page = show()
    press(page, "Add E")
    before = Layout.of(HashRing(NAMES, 4))
    after = Layout.of(HashRing([*NAMES, "E"], 4))
    for index in range(0, len(RING.sample), 5):
        page.get_by_label("Look up a key").fill(str(index))
        position = int(RING.sample[index] * before.ring_size)
        (old,) = before.at(position)
        (new,) = after.at(position)
        origin = f", moved from {old}" if old != new else ""
        assert page.locator(".lr-owner").inner_text() == f"owned by {new}{origin}"


def test_a_join_is_compared_with_modulo_only_for_equal_weights(show: Open) -> None:
    page = show()
    press(page, "Add E")
    assert page.get_by_text("hash % N: about 80%").is_visible()
    press(page, "More weight for E")
    assert page.get_by_text("hash % N").count() == 0


def test_the_last_node_cannot_be_removed(show: Open) -> None:
    page = show()
    for name in ("A", "B", "C"):
        press(page, f"Remove {name}")
    assert page.get_by_role("button", name="Remove D").is_disabled()
    assert "D, has 1.00 times its fair share" in status_line(page)
    press(page, "Reset")
    assert (
        status_line(page) == "The most loaded node, D, has 1.13 times its fair share."
    )


def test_highlighted_arcs_and_keys_are_those_that_changed_owner(show: Open) -> None:
    page = show()
    assert page.locator(".lr-before").count() == 0
    press(page, "Add E")
    owners = page.locator(".lr-before").evaluate_all(
        "all => all.map(it => it.dataset.node)"
    )
    assert owners and "4" not in owners
    assert (
        page.locator(".lr-key.lr-moved.lp-tone4").count()
        == page.locator(".lr-key.lr-moved").count()
        > 5
    )


def test_a_node_can_be_shown_alone_so_that_no_colour_is_needed(show: Open) -> None:
    page = show()
    press(page, "Show A alone")
    assert page.locator(".lr-now:not(.lr-faint)").get_attribute("data-node") == "0"
    assert (
        page.get_by_role("button", name="Show A alone").get_attribute("aria-pressed")
        == "true"
    )
    press(page, "Show A alone")
    assert page.locator(".lr-faint").count() == 0


def test_the_ring_works_by_keyboard_and_has_aria_labels(show: Open) -> None:
    page = show()
    page.keyboard.press("Tab")
    page.keyboard.press("ArrowRight")
    assert status_line(page).startswith(
        "Each node has 16 tokens per unit of weight now."
    )
    assert (
        page.get_by_label("Tokens per unit").get_attribute("aria-valuetext")
        == "16 tokens"
    )
    assert page.locator(".lr-line").get_attribute("aria-live") == "polite"
    page.get_by_role("button", name="Add E").focus()
    page.keyboard.press("Enter")
    assert status_line(page).startswith("E joins.")
    assert "E 16 tokens" in str(page.locator(".lr-circle").get_attribute("aria-label"))


def test_its_keys_do_not_reach_the_notebook_around_it(show: Open) -> None:
    page = show()
    page.evaluate(
        "document.addEventListener('keydown', event => (window.heard = event.key))"
    )
    page.get_by_label("Tokens per unit").focus()
    page.keyboard.press("ArrowRight")
    assert (
        status_line(page).startswith("Each node has 16 tokens")
        and page.evaluate("window.heard") is None
    )
    assert page.locator(".lr").get_attribute("data-lm-suppress-shortcuts") == "true"


@pytest.mark.parametrize("theme", ["light", "dark"])
@pytest.mark.parametrize("width", [1280, 768, 360])
def test_it_fits_every_width(show: Open, page: Page, width: int, theme: str) -> None:
    page.set_viewport_size({"width": width, "height": 900})
    show(theme)
    press(page, "Add E")
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    save_screenshot(page, f"ring-{width}-{theme}.png", full_page=True)


def test_touch_targets_are_large_enough_on_a_phone(show: Open, page: Page) -> None:
    page.set_viewport_size({"width": 360, "height": 740})
    show()
    small = page.locator(".lr :is(button, input)").evaluate_all(
        "all => all.filter(it => Math.min(it.offsetHeight, it.offsetWidth) < "
        "40).map(it => it.outerHTML)"
    )
    assert small == []


def test_print_keeps_the_picture_and_drops_the_buttons(show: Open, page: Page) -> None:
    show()
    page.emulate_media(media="print")
    assert (
        page.locator(".lr-circle").is_visible()
        and page.locator(".lr-step").first.is_hidden()
    )


def test_axe_finds_no_violations(show: Open) -> None:
    axe = pytest.importorskip("axe_playwright_python.sync_playwright")
    page = show()
    press(page, "Add E")
    found = axe.Axe().run(page).response["violations"]
    assert [
        (each["id"], [node["html"] for node in each["nodes"]]) for each in found
    ] == []


def test_a_document_that_cannot_be_read_leaves_the_picture_and_says_why(
    show: Open,
) -> None:
    page = show(body=RING.html().replace("lessons-ring/1", "lessons-ring/9"))
    assert page.locator("figure > img").is_visible()
    assert (
        "cannot be used: its format is lessons-ring/9"
        in page.locator(".lp-problem").inner_text()
    )


LIVE = """async (document_) => {
  const listeners = {};
  const values = { document: document_ };
  const model = {
    get: (name) => values[name],
    set: (name, value) => (values[name] = value),
    on: (event, call) => (listeners[event] = call),
    off: (event) => delete listeners[event],
    save_changes: async () => {
      values.state = await window.kernel(values.config);
      listeners["change:state"]?.();
    },
  };
  window.done = LessonRing.render({ model, el: document.querySelector("main") });
}"""


def test_the_live_widget_asks_the_kernel_for_states_outside_the_document(
    show: Open, page: Page
) -> None:
    asked: list[dict[str, Any]] = []

    def kernel(config: dict[str, Any]) -> dict[str, Any]:
        asked.append(config)
        return RING.answer(config)

    pytest.importorskip("anywidget")
    page.expose_function("kernel", kernel)
    show(body="")
    page.evaluate(LIVE, RING.live().document)
    assert page.locator(".lr-row").count() == 8 and not asked
    choose_tokens(page, WITH_A_KERNEL.vnodes.index(256))
    page.wait_for_function(
        "() => document.querySelector('.lr-line').textContent.startsWith('Each node "
        "has 256')"
    )
    press(page, "Add H")
    page.wait_for_function(
        "() => document.querySelector('.lr-line').textContent.startsWith('H joins')"
    )
    before = HashRing([*NAMES], 256)
    assert moved(status_line(page)) == pytest.approx(
        plan(before, before.with_node("H")).moved, abs=0.002
    )
    assert [config["number"] for config in asked] == [1, 2]
    page.evaluate("window.done()")


def test_the_loads_are_those_of_the_layout() -> None:
    ring = HashRing([Member("A", 2), "B"], 16)
    counted = RING.compute({"A": 2, "B": 1}, 16).loads
    keys = [f"user:{number}" for number in range(10_000)]
    assert counted == {name: ring.owners(keys).count(name) for name in ring.members}
    assert Layout.of(ring).ring_size == ring.ring_size
