"""How the player shows watched fields: lists, the table and saved pictures."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

from tests.effort import one_in
from tests.viz.browser import documents
from tests.viz.browser.driving import Open, scrub

if TYPE_CHECKING:
    from playwright.sync_api import Page

CAUGHT_UP = 39  # The event at which n3 replaces the end of its log.


def test_a_delta_is_applied_and_an_invalid_one_is_refused(show: Open) -> None:
    document = documents.replicas()
    change = document["runs"][0]["events"][CAUGHT_UP]
    whole = change[3].pop("3")
    change.append({"3": [0, 5, whole[5:]]})
    page = show(document)
    scrub(page, CAUGHT_UP)
    page.locator('.lp-node[data-node="2"]').click()
    facts = page.locator(".lp-inspector").inner_text()
    assert all(entry in facts for entry in whole) and "2:y=7" not in facts
    change[4]["3"] = [3, 9, []]
    problem = show(document).locator(".lp-problem").inner_text()
    assert "adds to a list that is not there" in problem


def test_the_table_omits_the_timer_that_the_cluster_draws(show: Open) -> None:
    heads = show(documents.replicas()).locator(".lp-table thead th").all_inner_texts()
    assert " ".join(heads) == "node role term vote log base commit next match"


@pytest.mark.parametrize("theme", ["light", "dark"])
@pytest.mark.parametrize("width", one_in(2, [1280, 360]))
def test_timers_captions_and_lists_fit_and_are_accessible(
    show: Open, page: Page, width: int, theme: str
) -> None:
    from axe_playwright_python.sync_playwright import Axe

    page.set_viewport_size({"width": width, "height": 900})
    show(documents.replicas(), theme=theme)
    scrub(page, CAUGHT_UP - 1)
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    result: Any = Axe().run(
        page, options={"preload": False, "resultTypes": ["violations"]}
    )
    assert result.violations_count == 0, result.generate_report()


def test_captions_are_in_the_saved_picture(show: Open, page: Page) -> None:
    show(documents.replicas(), theme="dark")
    scrub(page, CAUGHT_UP)
    with page.expect_download() as download:
        page.get_by_role("button", name="Save picture").click()
    text = download.value.path().read_text(encoding="utf-8")
    assert "voted for n1" in text and "var(" not in text
