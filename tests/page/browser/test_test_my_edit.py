"""A reader edits a listing, tests the edit, and runs the examples again."""

from __future__ import annotations

import re

from playwright.sync_api import Locator, Page, expect

from lessons.classroom.exercise import find
from tests.browser import save_screenshot
from tests.page.browser.reader import TIMEOUT, Reader, confirming

RAFT = "notebooks/agreement/raft"
TO_BOTTOM = "cell => cell.scrollIntoView({ block: 'end', behavior: 'instant' })"


def change(page: Page, old: str, new: str) -> Locator:
    """Type over some text in a listing, and return the listing's cell."""
    magic, text = page.evaluate(
        """old => LessonListings.cells.map((cell) => [cell.magic, cell.text])
            .find(([, text]) => text.includes(old))""",
        old,
    )
    cell = page.locator(f'div.cell:has(> .cell_input [data-magic="{magic}"])')
    if not cell.locator(".cm-content").count():
        cell.get_by_role("button", name="Edit and run").click()
    cell.locator(".cm-content").press("Control+A")
    page.keyboard.insert_text(text.replace(old, new))
    return cell


def press(cell: Locator, name: str, expected: str) -> None:
    cell.get_by_role("button").and_(cell.get_by_text(name, exact=True)).click()
    expect(cell).to_contain_text(expected, timeout=TIMEOUT)


def test_the_button_finds_a_violation_and_accepts_a_safe_edit(
    page: Page, reader: Reader
) -> None:
    page.set_viewport_size({"width": 1366, "height": 640})
    reader.open(RAFT)
    cell = change(page, "theirs >= ours", "theirs >= ours")
    press(cell, "Test my edit", "Change a line")
    cell.get_by_role("button", name="Open in the lab").click()
    change(page, "theirs >= ours", "bool(theirs)")
    press(cell, "Test my edit", "LeaderCompleteness is violated")
    expect(cell.locator(".lesson-verdict")).to_be_in_viewport()
    expect(cell.locator(".lp-title")).to_have_text("Your edit")
    expect(cell.get_by_role("button", name="From the start")).to_be_visible()
    expect(page.locator(".ll-overlay .ll-edit")).to_contain_text("a different run")
    save_screenshot(page, "test-my-edit.png")

    change(page, "bool(theirs)", "ours <= theirs")
    expect(cell).to_contain_text("This output is from an earlier edit")
    page.go_back()
    press(cell, "Test again", "No failure was found")
    expect(cell.locator("[data-outcome] p").last).to_contain_text("This is no proof")
    expect(page.get_by_text("The lab shows a different run")).to_have_count(0)
    save_screenshot(page, "safe-edit.png")
    press(cell, "Search longer", "Running … Run ")
    cell.get_by_role("button", name="Stop").click()
    expect(cell).not_to_contain_text("Running … Run ", timeout=TIMEOUT)
    expect(cell.locator("[data-outcome]")).to_have_count(0)
    assert page.errors == []  # type: ignore[attr-defined]


def test_an_example_says_that_it_predates_an_edit_and_runs_in_place(
    page: Page, reader: Reader
) -> None:
    reader.open(RAFT)
    notices = page.locator(".lesson-outdated")
    expect(notices).to_have_count(0)
    listing = change(page, "theirs >= ours", "theirs >= our")
    page.reload()
    opening = reader.cell(1)
    expect(opening).to_contain_text("from the book’s code, before your edit")
    press(opening, "Run again", "cannot continue, because the edited listing raised")
    expect(opening.locator(".traceback")).to_be_hidden()
    expect(opening.locator(notices)).to_have_count(0)
    save_screenshot(page, "stopped-example.png")

    with confirming(page):
        listing.get_by_role("button", name="Restore original").click()
    expect(notices).to_have_count(1)
    opening.get_by_role("button", name="Run again").click()
    expect(notices).to_have_count(0, timeout=TIMEOUT)
    expect(opening).not_to_contain_text("our edit")


def test_a_change_that_spans_two_listings_is_made_and_undone(
    page: Page, reader: Reader
) -> None:
    reader.open("notebooks/partitioning/hash_ring")
    above = change(page, "def modulo_owner(", "def modulo_owner(")
    below = change(page, "vnodes: int = 160", "vnodes: int = VNODES")
    press(below, "Run", "needs the name VNODES")
    change(page, "def modulo_owner(", "VNODES = 8\ndef modulo_owner(")
    press(above, "Run", "now use your version")
    expect(below).to_contain_text("now use your version")
    with confirming(page):
        press(above, "Restore original", "run the others too")
    with confirming(page):
        press(below, "Restore original", "The book’s code is back in use")
    expect(above).to_contain_text("The book’s code is back in use")


def test_a_suggested_edit_and_a_written_function_ignore_the_readers_edit(
    page: Page, reader: Reader
) -> None:
    page.set_viewport_size({"width": 1366, "height": 640})
    reader.open("notebooks/agreement/paxos")
    listing = change(page, "self.vote = vote", "self.vote = misspelt")
    press(listing, "Run", "now use your version")
    safe, unsafe = page.locator("[data-suggested]").all()
    press(safe, "Test edit A", "Running … Run ")
    press(safe, "Stop", "Stopped")
    press(unsafe, "Test edit B", "ConsensusAgreement is violated")
    expect(unsafe.locator(".lesson-verdict")).to_be_in_viewport()
    save_screenshot(page, "suggested-edit.png")
    unsafe.get_by_role("button", name="The book's code").click()
    caption = unsafe.locator(".lp-caption:visible")
    expect(caption).to_have_text("The run ends.")
    (number,) = re.findall(r"in step (\d+) of", unsafe.inner_text())
    unsafe.get_by_role("button", name=f"step {number}", exact=True).click()
    expect(unsafe.locator(".is-flagged[aria-current=step]")).to_have_text(number)
    expect(caption).to_contain_text("The book's code does not set promises")

    exercise = page.locator("#write-it-yourself")
    exercise.locator("summary").first.click()
    cell = exercise.locator("div.cell:not(.tag_hide-input)")
    cell.get_by_role("button", name="Edit and run").click()
    right = find("paxos/on_accept").solution_source()
    wrong = right.replace("save(request.ballot", "save(self.promised")
    call = "from lessons.classroom import check\ncheck('paxos/on_accept', on_accept)"
    for code, verdict in ((wrong, "act differently"), (right, "and the search")):
        expect(exercise.get_by_role("img", name="Solved")).to_have_count(0)
        cell.locator(".cm-content").press("Control+A")
        page.keyboard.insert_text(f"{code}\n{call}")
        cell.locator(".cell_input").evaluate(TO_BOTTOM)
        page.keyboard.press("Control+Enter")
        expect(cell).to_contain_text(verdict, timeout=TIMEOUT)
        expect(cell.locator(".lesson-verdict").first).to_be_in_viewport(ratio=0.9)
        expect(cell.locator(".cm-content")).to_be_focused()
    expect(exercise.get_by_role("img", name="Solved")).to_be_visible()
    press(listing, "Test my edit", "NameError")

    cell.locator(".cm-content").press("Control+A")
    page.keyboard.insert_text(f"def on_accept(*_): all(iter(object, 0))\n{call}")
    cell.get_by_role("button", name="Run cell").click()
    expect(cell).to_contain_text(re.compile("Running … [a-z]"), timeout=TIMEOUT)
    press(cell, "Stop", "” was running.")
    expect(cell.locator(".lesson-report")).to_have_count(0)
    assert page.errors == []  # type: ignore[attr-defined]


def test_a_case_studys_edit_links_to_its_listing(page: Page, reader: Reader) -> None:
    reader.open("notebooks/cases/traffic_surge")
    page.get_by_role("link", name="Queueing.__init__").click()
    expect(page.locator('[data-magic$=" Queueing"]')).to_be_in_viewport()
