"""Optional packages are fetched from another host only when the reader asks."""

from __future__ import annotations

import hashlib
import io
import json
import zipfile
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import pytest
from playwright.sync_api import expect

from tests.page.browser.reader import (
    FIRST,
    SECOND,
    TIMEOUT,
    Reader,
)
from tools.live.lock import SERVER

if TYPE_CHECKING:
    from playwright.sync_api import Page, Route

HOST = SERVER.partition("{")[0]


@pytest.fixture
def reader_without_numpy(running: Reader) -> Iterator[Reader]:
    """A reader whose cell needs numpy, which is not loaded."""
    running.run(FIRST, "import numpy\nnumpy.answer()")
    yield running
    running.page.unroute_all()
    running.page.foreign.clear()  # type: ignore[attr-defined]


def test_a_missing_package_is_reported_without_an_external_request(
    reader_without_numpy: Reader,
) -> None:
    assert reader_without_numpy.says(FIRST).startswith(
        "Not run: it needs numpy, which does not come with this site."
    )
    assert reader_without_numpy.page.foreign == []  # type: ignore[attr-defined]


def test_an_unreachable_package_server_is_reported_and_the_page_still_works(
    reader_without_numpy: Reader,
) -> None:
    page = reader_without_numpy.page
    page.route(f"{HOST}**", lambda route: route.abort())
    reader_without_numpy.cell(FIRST).get_by_role(
        "button", name="Load numpy from Pyodide’s server"
    ).click()
    reader_without_numpy.wait_for("numpy could not be loaded")
    reader_without_numpy.run(SECOND, "1 + 1")
    assert reader_without_numpy.output(SECOND).strip() == "2"
    assert set(page.foreign) == {url for url in page.foreign if url.startswith(HOST)}  # type: ignore[attr-defined]


def test_a_package_with_the_wrong_hash_is_rejected(
    reader_without_numpy: Reader,
) -> None:
    reader_without_numpy.page.route(
        f"{HOST}**",
        lambda route: route.fulfill(
            body=wheel("def answer(): return 'wrong'"), headers=ANYBODY
        ),
    )
    reader_without_numpy.cell(FIRST).get_by_role("button", name="Load numpy").click()
    reader_without_numpy.wait_for("numpy could not be loaded")


@pytest.mark.long
def test_the_cell_uses_the_package_once_it_is_loaded(
    page: Page, reader: Reader
) -> None:
    data = wheel("def answer(): return 42")
    page.route(f"{HOST}**", lambda route: route.fulfill(body=data, headers=ANYBODY))
    page.route(
        "**/live/lock-*.json",
        lambda route: lock_with(route, "numpy", hashlib.sha256(data).hexdigest()),
    )
    reader.ask_for_python()
    reader.run(FIRST, "import numpy\nnumpy.answer()")
    reader.cell(FIRST).get_by_role("button", name="Load numpy").click()
    expect(reader.cell(FIRST).locator(".lesson-live-output")).to_have_text(
        "42", timeout=TIMEOUT
    )
    page.foreign.clear()  # type: ignore[attr-defined]


ANYBODY = {"Access-Control-Allow-Origin": "*"}


def wheel(code: str) -> bytes:
    """Build a fake numpy wheel that contains the given code."""
    written = io.BytesIO()
    with zipfile.ZipFile(written, "w") as archive:
        archive.writestr("numpy/__init__.py", code)
        archive.writestr(
            "numpy-2.0.dist-info/METADATA",
            "Metadata-Version: 2.1\nName: numpy\nVersion: 2.0\n",
        )
    return written.getvalue()


def lock_with(route: Route, name: str, sha256: str) -> None:
    """Serve the site's lock file with a different hash for one package."""
    lock: dict[str, Any] = route.fetch().json()
    lock["packages"][name]["sha256"] = sha256
    route.fulfill(body=json.dumps(lock))
