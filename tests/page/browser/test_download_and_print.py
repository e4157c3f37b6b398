"""Downloading a chapter with the reader's edits, and printing it."""

from __future__ import annotations

from typing import TYPE_CHECKING

import nbformat
import pytest
from nbclient import NotebookClient
from playwright.sync_api import expect

from tests.page.browser.reader import Reader
from tests.page.inside import ROOT
from tools.notebooks.kernels import reserved_ports

if TYPE_CHECKING:
    from playwright.sync_api import Page

CHAPTER = "notebooks/replication/quorums"


class QuorumsReader(Reader):
    def open(self, chapter: str = CHAPTER) -> None:
        super().open(chapter)

    def download(self) -> nbformat.NotebookNode:
        with self.page.expect_download() as waiting:
            self.menu("Download").click()
        assert waiting.value.suggested_filename == "quorums.ipynb"
        return nbformat.read(waiting.value.path(), as_version=4)


@pytest.fixture
def student(page: Page, address: str) -> QuorumsReader:
    return QuorumsReader(page, address)


def test_the_downloaded_notebook_has_the_edits_and_runs(student: QuorumsReader) -> None:
    book = nbformat.read(ROOT / f"{CHAPTER}.ipynb", as_version=4)
    assert student.download() == book

    student.open_editors()
    magics = student.page.locator(".bd-article div.cell:has(.cell_input)").evaluate_all(
        "all => all.map(it => it.querySelector('[data-magic]')?.dataset.magic ?? '')"
    )
    listing = next(n for n, magic in enumerate(magics, 1) if " imports" in magic)
    original = student.cell(listing).locator("pre").first.text_content() or ""
    student.write(listing, original.replace('"""', '"""Edited. ', 1))
    probe = "from lessons.minimal import quorums\nprint(quorums.__doc__)"
    student.write(magics.index("", listing) + 1, probe)
    mine = student.download()
    student.open()  # Stored edits count even before the editors are opened again.
    assert student.download() == mine
    student.wait_for("with 2 edits")

    nbformat.validate(mine)
    edited = [n for n, cell in enumerate(mine.cells) if cell != book.cells[n]]
    assert [mine.cells[n].outputs for n in edited] == [[], []]
    del mine.cells[edited[-1] + 1 :]
    NotebookClient(mine, config=reserved_ports(), timeout=300).execute()
    assert mine.cells[-1].outputs[0].text.startswith("Edited. ")


def test_a_failed_download_is_reported(student: QuorumsReader) -> None:
    student.open_editors()
    student.page.locator(".cm-content:visible").first.press("#")
    student.page.route("**/*.ipynb", lambda route: route.fulfill(status=404))
    student.menu("Download").click()
    student.wait_for("not downloaded: the server replied with status 404")


def test_the_printed_page_has_the_title_and_the_tasks_but_no_answers(
    student: QuorumsReader,
) -> None:
    page = student.page
    quiz = page.locator("section[id^=predict] .lesson-quiz").first
    quiz.get_by_role("radio").first.check()
    quiz.get_by_role("button", name="Answer").click()
    expect(quiz.locator("details")).to_be_visible()
    page.eval_on_selector_all(
        ".lesson-solution details", "all => all.forEach(it => { it.open = true })"
    )
    page.set_viewport_size({"width": 700, "height": 1000})
    page.emulate_media(media="print")
    page.evaluate("dispatchEvent(new Event('beforeprint'))")

    title = page.locator("h1:visible")
    expect(title).to_contain_text("Quorums")
    box = title.bounding_box()
    assert box and box["x"] >= 0 and box["x"] + box["width"] <= 700
    expect(quiz.locator("legend")).to_be_visible()
    for answer in (
        ".lesson-quiz details",
        ".lesson-quiz-verdict",
        ".lesson-solution",
        "section[id^=predict] .lesson-player",
    ):
        assert page.locator(answer).count() > 0
        expect(page.locator(f"{answer}:visible")).to_have_count(0)
    for part in page.locator(".cell_input:visible").first.locator("div").all():
        expect(part).to_have_css("break-inside", "auto")  # Or its frame prints empty.
    for exercise in page.locator(".lesson-exercise").all():
        expect(exercise.locator(".lesson-task")).to_be_visible()
        expect(exercise.locator(".cell_input:visible")).to_contain_text("check(")
    expect(page.locator(".lesson-designs pre").first).to_be_visible()
    expect(page.locator(".lesson-designs > details:not([open])")).to_have_count(0)

    page.evaluate("dispatchEvent(new Event('afterprint'))")
    expect(page.locator(".lesson-work[open]")).to_have_count(0)
