"""`make book` serves while it builds, rebuilds little, and leaves no stale page."""

from __future__ import annotations

import os
import shutil
import signal
from collections.abc import Iterator
from pathlib import Path
from subprocess import Popen
from typing import TYPE_CHECKING

import pytest
import requests

from tests.book.small_book import CHAPTER, CODE, SmallBook, line_with
from tests.processes import COMMAND_TIMEOUT

if TYPE_CHECKING:
    from playwright.sync_api import Page

pytestmark = pytest.mark.extended

#: A file, its old and new text, and a page that the edit must change.
EDITS = [
    (CHAPTER, "First version", "Second version", "notebooks/foundations/simulation"),
    ("book/other.md", "Aardvark", "Zebra {cite}`paper`", "book/other"),
    ("book/other.md", "Old heading", "New heading", "book/linking"),
    ("book/glossary.md", "Most nodes", "A majority", "book/defining"),
    ("spec/a.tla", "Init", "Next", "book/formal"),
    (f"{CODE}/base.py", "111", "222", "book/api"),
    (f"{CODE}/base.py", '"Kept"', '"Added"', "book/naming"),
    (f"{CODE}/shown.py", "333", "444", "_modules/lessons/minimal/shown"),
]


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> SmallBook:
    book = SmallBook(tmp_path_factory.mktemp("small") / "book")
    book.create()
    book.build()
    shutil.copytree(book.top, book.top.with_name("original"))
    return book


@pytest.fixture
def book(built: SmallBook) -> Iterator[SmallBook]:
    yield built
    shutil.rmtree(built.top)
    shutil.copytree(built.top.with_name("original"), built.top)


def address_of(server: Popen[str]) -> str:
    return line_with("The book is open at", server).split()[5]


def assert_equals_a_clean_build(book: SmallBook) -> None:
    updated = book.site()
    shutil.rmtree(book.top / "_build")
    book.build()
    assert {name for name, _ in updated.items() ^ book.site().items()} == set()


def test_after_edits_an_error_and_ctrl_c_only_affected_pages_are_rebuilt(
    book: SmallBook, page: Page
) -> None:
    before = book.site()
    unrelated = book.top / "_build/html/book/unrelated.html"
    written = unrelated.stat().st_mtime_ns
    for name, old, new, _ in EDITS:
        book.edit(name, old, new)
    (book.top / CHAPTER).with_name("Untitled.ipynb").write_text('{"cells": []}')

    book.edit("book/other.md", "(label)=", "(gone)=")  # Another page links to it.
    with book.running("serve") as server:
        page.goto(f"{address_of(server)}book/other.html")
        assert "linking.md" in line_with("WARNING", server)
        line_with("The site was not built", server)
        assert server.wait(COMMAND_TIMEOUT) == 1
    assert page.locator("h1").inner_text() == "The build has failed"
    book.edit("book/other.md", "(gone)=", "(label)=")
    with book.running("build") as build:
        line_with("Reading the pages", build)
        os.killpg(build.pid, signal.SIGKILL)  # Unlike Ctrl-C, it allows no tidying.
    assert book.site() == before

    book.build()
    after = book.site()
    for *_, name in EDITS:
        assert after[f"{name}.html"] != before[f"{name}.html"], name
    assert unrelated.stat().st_mtime_ns == written
    assert_equals_a_clean_build(book)


@pytest.mark.long
@pytest.mark.parametrize(
    "edit",
    [
        *(edit[:3] for edit in EDITS),
        ("book/formal.md", "# Formal", "# A title in every sidebar"),
        (CHAPTER, "../../_modules/lessons/minimal/shown.html", ""),
        ("_toc.yml", '{"file": "book/formal"}, ', ""),
        ("_build/html/book/index.html", "Route", "Written by jupyter-book"),
    ],
    ids=lambda edit: edit[1],
)
def test_one_edit_gives_the_same_site_as_a_clean_build(
    book: SmallBook, edit: tuple[str, str, str]
) -> None:
    book.edit(*edit)
    book.build()
    assert_equals_a_clean_build(book)


def test_stray_files_cause_no_build(book: SmallBook) -> None:
    for name in ("notebooks/Untitled.ipynb", "book/.other.md.swp", "book/other.md~"):
        (book.top / name).touch()
    assert "Built the site" not in book.build()


def test_the_short_route_comes_first_and_other_pages_appear_by_themselves(
    book: SmallBook, page: Page
) -> None:
    shutil.rmtree(book.top / "_build")
    # Sphinx waits for a writer to open this pipe, which holds up the real build.
    pipe = book.top / "spec" / "a.tla"
    pipe.unlink()
    os.mkfifo(pipe)
    with book.running("serve") as server:
        address = address_of(server)
        chapter = address + str(Path(CHAPTER).with_suffix(".html"))
        line_with("You can read the short route", server)
        early = requests.get(chapter).text
        assert "First version" in early
        assert requests.get(address).ok
        assert requests.get(f"{address}search.html").status_code == 503
        page.goto(f"{address}book/other.html#label")
        assert page.locator("h1").inner_text() == "This page is being built"
        pipe.write_text("Init")
        line_with("The whole book is ready", server)
        page.get_by_text("Aardvark").wait_for()
        assert page.url.endswith("#label")
        assert requests.get(chapter).text.split() == early.split()
