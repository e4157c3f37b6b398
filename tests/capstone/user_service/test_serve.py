"""The user service's adapter, with curl and a browser.

Starting 32 processes takes 40 s of processor time, so these tests host the same servers
and the adapter in one thread. They still communicate through sockets.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack
from functools import partial
from threading import Event
from typing import TYPE_CHECKING

import httpx
import pytest

from lessons.capstone.user_service.serve.adapter import call_gateway
from lessons.net import ClusterDirectory, NodeServer, connect, connect_async, find
from lessons.net.control import ask
from lessons.operations.gateway import HttpRequest
from lessons.ports import LOOPBACK, free_ports
from lessons.serve import Endpoint, load_adapter
from tests.serving import (
    DEADLINE,
    STALL_TIMEOUT,
    Served,
    check_http_credentials,
    exposed,
    read_to_end,
    shell_environment,
    wait_until,
)
from tests.source import ROOT

if TYPE_CHECKING:
    from playwright.sync_api import Page

CHAPTER = "user_service"


async def host(served: Served, ready: Event, finished: Event) -> None:
    """Run the servers and the adapter, and check that no server fails."""
    names = find(CHAPTER).servers()
    directory = ClusterDirectory.make(served.directory, CHAPTER, names)
    endpoint = Endpoint(LOOPBACK, served.port, timeout=STALL_TIMEOUT)
    create = directory.cluster.server
    servers = [
        NodeServer(directory.setup(name), partial(create, name, names))
        for name in names
    ]
    running: list[NodeServer] = []

    async def stop_all() -> None:
        for server in running:
            await server.stop()

    async with AsyncExitStack() as stack:
        stack.push_async_callback(stop_all)
        for server in servers:
            await server.start()
            running.append(server)
        connection = connect_async(directory.path, timeout=DEADLINE)
        cluster = await stack.enter_async_context(connection)
        await stack.enter_async_context(load_adapter(CHAPTER)(endpoint, cluster))
        ready.set()
        while not finished.is_set():
            await asyncio.sleep(0.05)
            for server in [each for each in running if each.ended.done()]:
                server.ended.result()  # Raises unless a test has asked it to stop.
                running.remove(server)
                await server.stop()
        assert not any(server.counts["dropped, no handler"] for server in servers)


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    home = tmp_path_factory.mktemp("users")
    served = Served(CHAPTER, home, free_ports(1)[0], shell_environment(home, None))
    ready, finished = Event(), Event()
    with ThreadPoolExecutor(1) as pool:
        hosting = pool.submit(asyncio.run, host(served, ready, finished))
        try:
            wait_until(lambda: ready.is_set() or hosting.done(), "the start")
            assert ready.is_set(), hosting.exception()
            yield served
        finally:
            finished.set()
        hosting.result()


def stop_server(served: Served, name: str) -> None:
    directory = ClusterDirectory.read(served.directory)
    address = directory.addresses[name]
    request = ask(directory.operator(), name, address, "stop", DEADLINE)
    with ThreadPoolExecutor(1) as pool:  # Playwright occupies this thread's event loop.
        pool.submit(asyncio.run, request).result()


@pytest.fixture(scope="module")
def http(served: Served) -> Iterator[httpx.Client]:
    with httpx.Client(base_url=served.url, timeout=DEADLINE, trust_env=False) as client:
        wait_until(lambda: client.get("/users").is_success, "the tables")
        yield client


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


def test_a_blocking_connection_reaches_the_gateway(
    served: Served, http: httpx.Client
) -> None:
    with connect(served.directory, timeout=DEADLINE) as cluster:

        def list_users() -> int:
            return cluster.run(
                call_gateway(cluster.node, HttpRequest("GET", "/users"))
            ).status

        wait_until(lambda: list_users() == 200, "a list of users")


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
        foreign = {"origin": "http://example.com"}
        assert http.delete("/users/1?version=1", headers=foreign).status_code == 403
        assert read_to_end(slow).startswith(b"HTTP/1.1 408")
    wait_until(
        lambda: http.get("/users").headers["content-type"] == "application/json",
        "a list of users",
    )


def test_the_status_page_is_live_accessible_and_self_contained(
    served: Served, http: httpx.Client, page: Page
) -> None:
    from axe_playwright_python.sync_playwright import Axe

    page.set_default_timeout(1000 * DEADLINE)
    http.get("/users/1")
    page.goto(served.url)
    page.get_by_text("All 32 components are up.").wait_for()
    page.get_by_role("rowheader", name="GET", exact=True).first.wait_for()
    metrics = page.get_by_role("table", name="Requests since")
    metrics.get_by_role("cell", name=" ms").first.wait_for()
    stop_server(served, "mail")
    page.get_by_role("status").filter(has_text="mail").wait_for()
    page.get_by_label("Update automatically").uncheck()
    for theme, width in (("light", 1280), ("dark", 360)):
        page.emulate_media(color_scheme=theme)
        page.set_viewport_size({"width": width, "height": 800})
        result = Axe().run(
            page, options={"preload": False, "resultTypes": ["violations"]}
        )
        assert result.violations_count == 0, result.generate_report()
        assert page.evaluate("document.documentElement.scrollWidth") <= width
    assert page.foreign == page.errors == []


@pytest.mark.parametrize("name", ["log1", "shard1"])
def test_writes_continue_without_the_servers_that_the_page_kills(
    served: Served, http: httpx.Client, name: str
) -> None:
    """``lessons kill`` would kill this process, so the test only stops the server."""
    page = (ROOT / "notebooks/capstone/user_service.ipynb").read_text("utf8")
    assert f"{name}`" in page.partition("### Try it with curl")[2]
    stop_server(served, name)
    user = {"username": name, "email": f"{name}@example.com"}
    wait_until(lambda: http.put(f"/users/{name}", json=user).is_success, "the write")
