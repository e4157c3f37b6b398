"""``lessons serve user_service`` on real processes, with curl and a browser."""

from __future__ import annotations

import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

import httpx
import pytest

from lessons.real.launcher import start_time
from tests.effort import one_in
from tests.serving import (
    DEADLINE,
    Served,
    check_http_credentials,
    exposed,
    read_to_end,
    server_processes,
    serving,
    wait_until,
)
from tests.source import ROOT

if TYPE_CHECKING:
    from playwright.sync_api import Page

CHAPTER = "user_service"
VICTIMS = ("db1", "gateway1", "sql1", "log1")


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    with serving(CHAPTER, tmp_path_factory.mktemp("users")) as served:
        yield served
        with ThreadPoolExecutor(1) as pool:  # Playwright occupies our event loop.
            running = pool.submit(server_processes, served).result()
        assert "had no handler" not in served.shell("lessons status", check=False)
    assert served.process.returncode == 0
    assert running and not any(map(start_time, running))


@pytest.fixture(scope="module")
def http(served: Served) -> Iterator[httpx.Client]:
    with httpx.Client(base_url=served.url, timeout=DEADLINE, trust_env=False) as client:
        wait_until(lambda: client.get("/users").is_success, "the tables")
        yield client


def create_user(http: httpx.Client, name: str) -> None:
    user = {"username": name, "email": f"{name}@example.com"}
    wait_until(lambda: http.put(f"/users/{name}", json=user).is_success, "the write")


def test_the_commands_on_the_page_work(served: Served) -> None:
    output = served.run_page("curl")
    (listing,) = [line for line in output.splitlines() if line.startswith("[")]
    assert "alice@example.com" in listing


def test_the_example_client_works(served: Served) -> None:
    assert served.shell(f"lessons client --at {served.directory}").count(", ok") == 4


def test_an_exposed_adapter_requires_the_password(served: Served) -> None:
    with exposed(served) as public:
        check_http_credentials(public, "/users")
        script = "\n".join(public.usage)
        wait_until(lambda: '"id": "1"' in public.shell(script, check=False), "Alice")


def test_hostile_requests_do_not_affect_other_clients(
    served: Served, http: httpx.Client
) -> None:
    def put(body: bytes, status: int) -> None:
        wait_until(
            lambda: http.put("/users/9", content=body).status_code == status,
            f"status {status}",
        )

    with served.socket() as slow:
        slow.sendall(b"PUT /users/9 HTTP/1.1\r\nHost: localhost\r\n")
        for body in (b"\xff", b"[" * 30_000, b'{"admin": "yes"}'):
            put(body, 400)
        put(bytes(300_000), 413)
        assert served.exchange(b"\x00 nonsense\r\n\r\n").startswith(b"HTTP/1.1 400")
        assert http.get("/static/%2e%2e/adapter.py").status_code == 404
        assert http.get("/traces/nonsense").status_code == 404
        foreign = {"origin": "http://example.com"}
        assert http.delete("/users/1?version=1", headers=foreign).status_code == 403
        assert read_to_end(slow).startswith(b"HTTP/1.1 408")
    wait_until(
        lambda: http.get("/users").headers["content-type"] == "application/json",
        "a list of users",
    )


@pytest.mark.long
def test_the_status_page_is_live_accessible_and_self_contained(
    served: Served, http: httpx.Client, page: Page
) -> None:
    from axe_playwright_python.sync_playwright import Axe

    page.set_default_timeout(1000 * DEADLINE)
    http.get("/users/1")
    page.goto(served.url)
    dashboard = page.frame_locator("iframe")
    dashboard.get_by_text("36 of 36 up").wait_for()
    rate = page.get_by_role("definition").first
    rate.filter(has_text=re.compile(r"\d")).wait_for()

    # Without the cache, no event can leave the outbox.
    cache = dashboard.get_by_role("group", name="cache", exact=True)
    cache.get_by_role("button", name="Kill").click()
    create_user(http, "uncached")
    page.get_by_role("status").filter(has_text="OutboxStuck").wait_for()
    cache.get_by_role("button", name="Restart").click()
    page.get_by_text("No alerts are firing.").wait_for()

    page.get_by_label("Update automatically").uncheck()
    for theme, width in (("light", 1280), ("dark", 360)):
        page.emulate_media(color_scheme=theme)
        page.set_viewport_size({"width": width, "height": 800})
        result = Axe().run(
            page,
            options={"preload": False, "iframes": False, "resultTypes": ["violations"]},
        )
        assert result.violations_count == 0, result.generate_report()
        assert page.evaluate("document.documentElement.scrollWidth") <= width
    page.get_by_role("link", name="/users/").first.click()
    page.get_by_text("on the critical path").first.wait_for()
    assert page.foreign == page.errors == []


@pytest.mark.parametrize("name", one_in(len(VICTIMS), VICTIMS))
def test_writes_continue_without_the_servers_that_the_page_kills(
    served: Served, http: httpx.Client, name: str
) -> None:
    page = (ROOT / "notebooks/capstone/user_service.ipynb").read_text("utf8")
    assert f"{name}`" in page.partition("### Try it with curl")[2]
    served.shell(f"lessons kill {name}")
    create_user(http, name)
    served.shell("lessons restart")
    wait_until(lambda: name in http.get("/users").text, "the new user")
