"""Fixtures that serve the built site and open a chapter in a browser.

The browser profile caches compiled code, which halves the cost of every Python start
after the first.
"""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.book.conftest import address, site  # noqa: F401
from tests.browser import FLAGS, WINDOW, chromium_path, watch
from tests.page.browser.reader import Reader, confirming
from tools import policy

if TYPE_CHECKING:
    from playwright.sync_api import Browser, BrowserContext, Page

STORED = "local_storage,session_storage,cookies"  # IndexedDB keeps the bytecode.


@pytest.fixture(scope="module")
def guarded(site: Path) -> Iterator[str]:  # noqa: F811
    """Serve the site with its Content-Security-Policy and yield its address."""
    allowed = cache(lambda place: policy.for_file(place, site))

    class Guarded(SimpleHTTPRequestHandler):
        def __init__(self, *arguments: object, **more: object) -> None:
            super().__init__(*arguments, directory=str(site), **more)  # type: ignore[arg-type, misc]

        def end_headers(self) -> None:
            place = self.path.partition("?")[0].lstrip("/")
            if place.endswith((".html", ".js")):
                self.send_header(
                    "Content-Security-Policy",
                    allowed(place if place.startswith("lite/") else kind(place)),
                )
            super().end_headers()

        def log_message(self, format: str, *arguments: object) -> None:
            """Suppress request logging."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Guarded)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    server.server_close()


def kind(place: str) -> str:
    """Return the file whose policy applies; all pages share that of index.html."""
    return policy.WORKER if place == policy.WORKER else "index.html"


@pytest.fixture(scope="session")
def profile(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The browser profile, which caches compiled code."""
    return tmp_path_factory.mktemp("profile")


@pytest.fixture(scope="module")
def visitor(browser: Browser, profile: Path) -> Iterator[BrowserContext]:
    """A persistent browser context, shared by the tests of a module."""
    visitor = browser.browser_type.launch_persistent_context(
        profile, executable_path=chromium_path(), args=list(FLAGS), viewport=WINDOW
    )
    yield visitor
    visitor.close()


@pytest.fixture
def page(visitor: BrowserContext) -> Iterator[Page]:
    """A page of 1280 x 800 for one test, and no edits of earlier tests."""
    with open_page(visitor) as page:
        yield page


@contextmanager
def open_page(visitor: BrowserContext) -> Iterator[Page]:
    """Open a page, and clear the site's storage when it closes."""
    page = visitor.new_page()
    watch(page)
    yield page
    for origin in {page.evaluate("location.origin") for page in visitor.pages} - {
        "null"
    }:
        visitor.new_cdp_session(page).send(
            "Storage.clearDataForOrigin", {"origin": origin, "storageTypes": STORED}
        )
    page.close()


@pytest.fixture
def reader(page: Page, address: str, site: Path) -> Iterator[Reader]:  # noqa: F811
    """A reader of the simulation chapter who has not started Python yet."""
    needs_python(site)
    yield Reader(page, address)
    assert page.foreign == [], "asked another host"  # type: ignore[attr-defined]


@pytest.fixture(scope="module")
def started(visitor: BrowserContext, address: str, site: Path) -> Iterator[Reader]:  # noqa: F811
    """A reader with Python running, shared by a module through `running`."""
    needs_python(site)
    with open_page(visitor) as page:
        reader = Reader(page, address)
        reader.ask_for_python()
        yield reader
        assert page.foreign == [], "asked another host"  # type: ignore[attr-defined]


@pytest.fixture
def running(started: Reader) -> Iterator[Reader]:
    """A reader with no edits, whose Python may have variables from earlier tests."""
    yield started
    started.page.emulate_media(media="null", color_scheme="light")
    started.page.set_viewport_size(WINDOW)
    with confirming(started.page):
        started.button("Restore the book", include_hidden=True).dispatch_event("click")


def needs_python(site: Path) -> None:  # noqa: F811
    """Skip the test where the site has no Python for the browser."""
    if not (site / "live").is_dir():
        pytest.skip("the site was built without Python for the browser (LIVE=0)")
