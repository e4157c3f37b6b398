"""The dashboard in a browser, and ``lessons status``, on a cluster of processes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TYPE_CHECKING

import httpx
import pytest

pytest.importorskip("starlette")

from lessons.agreement.raft import ProposalResult
from lessons.dashboard.app import ACTION_HEADER
from lessons.net import connect
from tests.book.visits import accessibility_violations
from tests.browser import save_screenshot
from tests.serving import (
    DEADLINE,
    PASSWORD,
    Served,
    serving,
    wait_until,
)
from tests.serving import (
    server_processes as processes_of,
)

if TYPE_CHECKING:
    from playwright.sync_api import Page

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    with serving("raft", tmp_path_factory.mktemp("raft")) as served:
        yield served


@pytest.fixture
def dashboard(served: Served, page: Page) -> Page:
    page.set_default_timeout(1000 * DEADLINE)
    page.goto(served.dashboard)
    page.get_by_text("3 of 3 up").wait_for()
    return page


def server_processes(served: Served) -> list[int]:
    """Ask from a thread, because Playwright occupies our event loop."""
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(processes_of, served).result()


def leader(page: Page) -> str:
    return page.locator(".server.is-new b").first.inner_text()


def wait_for_role(page: Page, name: str, role: str) -> None:
    page.get_by_role("group", name=name).get_by_text(re.compile(role)).wait_for()


def state_in_table(served: Served, name: str) -> str:
    lines = served.shell("lessons status", check=False).splitlines()
    heading, *rows = (re.split("  +", line) for line in lines[:4])
    assert heading == ["NAME", "KIND", "ROLE", "TERM", "STATE", "LAG"]
    return next(row[heading.index("STATE")] for row in rows if row[0] == name)


def test_a_failover_is_shown_and_plotted(served: Served, dashboard: Page) -> None:
    page = dashboard
    page.get_by_role("switch").click()
    page.get_by_text(re.compile(r"\d\d succeeded")).wait_for()
    old = leader(page)
    restart = page.get_by_role("button", name=f"Restart {old}")
    position = restart.bounding_box()

    page.get_by_role("button", name=f"Kill {old}").click()
    wait_for_role(page, old, "down")
    assert leader(page) != old
    page.locator("#events").get_by_text("is now leader in term").first.wait_for()
    page.locator("#chart").get_by_text("leads").first.wait_for()
    page.get_by_text(re.compile(r"[1-9]\d* failed")).wait_for()
    assert page.locator("#chart .ld-line.ld-failed[d^=M]").count() == 1
    assert restart.bounding_box() == position
    assert state_in_table(served, old) == "down"
    save_screenshot(page, "dashboard-failover.png")

    page.get_by_role("switch").click()
    restart.click()
    wait_for_role(page, old, "lag 0")
    assert len(server_processes(served)) == 3
    assert (page.errors, page.foreign) == ([], [])


def test_the_loss_of_a_majority_is_shown_while_it_lasts(
    served: Served, dashboard: Page
) -> None:
    page = dashboard
    for follower in {"n1", "n2", "n3"} - {leader(page)}:
        page.get_by_role("button", name=f"Kill {follower}").click()
    page.get_by_role("status").get_by_text("1 of 3 up, there is no majority").wait_for()
    band = page.locator("#chart .ld-band").last
    wait_until(lambda: float(band.get_attribute("width") or 0) > 40, "a growing band")
    save_screenshot(page, "dashboard-no-majority.png")
    served.shell("lessons restart")


def test_pausing_works_by_keyboard_on_a_phone(served: Served, dashboard: Page) -> None:
    page = dashboard
    page.set_viewport_size({"width": 340, "height": 700})
    processes = server_processes(served)
    page.get_by_role("button", name="Pause n2").press("Enter")
    wait_for_role(page, "n2", "paused")
    assert state_in_table(served, "n2") == "no answer"
    assert page.evaluate("document.documentElement.scrollWidth") <= 340
    for scheme in ("light", "dark"):
        page.emulate_media(color_scheme=scheme)
        assert accessibility_violations(page) == []
    page.keyboard.press("Enter")  # The button has kept the focus, and now resumes.
    wait_for_role(page, "n2", "lag 0")
    assert server_processes(served) == processes


def test_commands_and_drops_reach_the_page(served: Served, dashboard: Page) -> None:
    with connect(served.directory) as cluster:
        cluster.attach(lambda node: node.send("n3", ProposalResult(1, "unasked")))
        dashboard.locator("#problems").get_by_text("had no handler").first.wait_for()
    assert "n3: messages dropped" in served.shell("lessons status", check=False)
    served.shell("lessons kill n1")
    wait_for_role(dashboard, "n1", "down")
    served.shell("lessons restart")
    wait_for_role(dashboard, "n1", "lag")


def test_the_command_kills_a_paused_server(served: Served) -> None:
    url = f"{served.dashboard}servers/n2/pause"
    with httpx.Client(timeout=DEADLINE, trust_env=False) as http:
        http.post(url, headers={ACTION_HEADER: "1"}).raise_for_status()
    assert "n2 was killed" in served.shell("lessons kill n2")
    assert "n2 is running" in served.shell("lessons restart")


@pytest.mark.parametrize(
    ("path", "headers", "status"),
    [
        ("n1/kill", {}, 403),
        ("n1/kill", {"origin": "http://localhost:8000"}, 403),
        ("n1/kill", {ACTION_HEADER: "1", "origin": "https://example.org"}, 403),
        ("n1/kill", {ACTION_HEADER: "1", "host": "example.org"}, 403),
        ("n9/kill", {ACTION_HEADER: "1"}, 409),
        ("n1/end", {ACTION_HEADER: "1"}, 409),
    ],
)
def test_a_foreign_or_invalid_request_changes_nothing(
    served: Served, path: str, headers: dict[str, str], status: int
) -> None:
    url = f"{served.dashboard}servers/{path}"
    response = httpx.post(url, headers=headers, timeout=DEADLINE, trust_env=False)
    assert response.status_code == status
    assert len(server_processes(served)) == 3


def test_a_second_dashboard_finds_a_port_and_asks_for_the_password(
    served: Served, tmp_path: Path
) -> None:
    with serving("simulation", tmp_path, password=PASSWORD) as second:
        assert second.dashboard != served.dashboard
        assert second.dashboard.startswith("http://127.0.0.1:")
        assert second.dashboard in second.output
        response = httpx.get(second.dashboard, timeout=DEADLINE, trust_env=False)
        assert response.status_code == 401


def test_stop_also_ends_a_paused_server(tmp_path: Path) -> None:
    with serving("clocks", tmp_path) as served:
        url = f"{served.dashboard}servers/n1/pause"
        httpx.post(
            url, headers={ACTION_HEADER: "1"}, timeout=DEADLINE, trust_env=False
        ).raise_for_status()
        assert "may be paused" in served.shell("lessons stop")
        assert served.process.wait(DEADLINE) == 0
