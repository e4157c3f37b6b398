"""A lab in a folded section, run by the Python in the page."""

from __future__ import annotations

from playwright.sync_api import expect

from tests.page.browser.reader import TIMEOUT, Reader

LAPTOP_HEIGHT = 768


def test_a_folded_lab_opens_starts_and_applies_a_setting(reader: Reader) -> None:
    page = reader.page
    page.set_viewport_size({"width": 1366, "height": LAPTOP_HEIGHT})
    reader.open("notebooks/replication/quorums")
    lab = page.locator('[data-lab="replication/quorums/full"]')
    expect(lab).to_be_hidden()
    page.locator("details.deeper > summary", has_text="a lab on the full store").click()
    lab.get_by_role("button", name="Break it yourself").click()
    expect(lab).to_have_attribute("data-lab-state", "live", timeout=TIMEOUT)

    picture = lab.locator(".lp-stage")
    settings = lab.locator(".ll-side")
    expect(picture).to_contain_text("hints for n3")
    expect(picture).not_to_contain_text("outcome unknown")
    left, right = picture.bounding_box(), settings.bounding_box()
    assert left is not None and right is not None
    assert left["x"] + left["width"] <= right["x"]
    apply = settings.get_by_role("button", name="Apply")
    for control in (apply, lab.locator(".lp-dock")):
        box = control.bounding_box()
        assert box is not None
        assert box["y"] + box["height"] - right["y"] <= LAPTOP_HEIGHT

    # A write cannot collect three acknowledgements while n3 is down.
    settings.get_by_label("w", exact=True).fill("3")
    apply.click()
    expect(picture).to_contain_text("outcome unknown", timeout=TIMEOUT)
    assert page.errors == []  # type: ignore[attr-defined]
