"""Slide metadata, and the decks that are made from it."""

from __future__ import annotations

import json
import os
import re
import sys
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlencode

import pytest

import make
from tests import teaching_guide
from tests.effort import long_unless
from tools import environment
from tools.notebooks.__main__ import import_slides
from tools.notebooks.files import NOTEBOOKS, chapter_notebooks, read, write
from tools.notebooks.listings import minimal_of
from tools.notebooks.normal import normalise
from tools.notebooks.text import from_text, to_text
from tools.slides import __main__ as slides
from tools.slides.content import slides_of
from tools.slides.deck import deck
from tools.slides.review import problems_by_slide
from tools.slides.script import gaps

if TYPE_CHECKING:
    from playwright.sync_api import Page

pytestmark = pytest.mark.extended

CHAPTERS = pytest.mark.parametrize(
    "path",
    [
        pytest.param(path, marks=long_unless(path.stem == "hash_ring"))
        for path in chapter_notebooks()
    ],
    ids=lambda path: path.stem,
)
RAFT = NOTEBOOKS / "agreement" / "raft.ipynb"
FIGURE_8 = "ending (d)"  # The label of one of that player's runs.
RUNS = "LessonPlayer.of(document.querySelector('[data-lesson]')).doc.runs"
SEEN = """() => [...Reveal.getCurrentSlide()
    .querySelectorAll(".is-marked, .point, .lp-caption.is-current, .answer")]
    .filter((part) => part.checkVisibility({ visibilityProperty: true }))
    .map((part) => part.textContent).join("")"""
TEXT = """\
# Title

Subtitle.

## Build it

Introduction.

```slide code
One comes first
- A point
  mark: first
term: quorum
```

```python
first = 1
```

Explanation.

## Summary
"""


def test_a_slide_is_kept_in_the_notebook_and_gets_the_paragraphs_as_notes() -> None:
    notebook = normalise(from_text(TEXT))
    assert to_text(notebook) == TEXT
    (slide,) = slides_of(notebook["cells"], "")
    assert (slide.claim, slide.points) == ("One comes first", ["A point"])
    assert "first" in slide.exhibit
    assert slide.notes == "## Build it\n\nIntroduction.\n\nExplanation."


def test_a_slide_without_a_cell_is_not_lost_silently() -> None:
    with pytest.raises(ValueError, match="no cell after it"):
        from_text(TEXT + "```slide\nA claim\n```")


@pytest.mark.parametrize(
    ("mark", "lines"),
    [
        ("b =", [1]),
        ("a < 1 @2", [2]),
        ("b = .. a <", [1, 2]),
        ("a @1 .. c", [0, 1, 2, 3]),
    ],
)
def test_a_point_marks_the_lines_that_it_names(mark: str, lines: list[int]) -> None:
    text = TEXT.replace("first = 1", "a < 1\nb = 2\na < 1\nc = 3").replace(
        "mark: first", f"mark: {mark}"
    )
    (slide,) = slides_of(from_text(text)["cells"], "")
    labels = re.findall(r'data-points="(.*?)"', slide.exhibit)
    assert [at for at, label in enumerate(labels) if label == "1"] == lines


def test_a_line_that_two_points_mark_lists_both_numbers() -> None:
    text = TEXT.replace("term: quorum", "- Another point\n  mark: first")
    (slide,) = slides_of(from_text(text)["cells"], "")
    assert 'data-points="1,2"' in slide.exhibit


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        ("mark: first", "mark: second", "no line"),
        ("mark: first", "mark: first @2", "no line"),
        ("mark: first", "mark: first .. last", "no line after"),
        ("first = 1", "first = 1\nfirst = 2", "2 lines"),
        ("slide code", "slide none", "no listing"),
        ("slide code", "slide Ring.owner", "Ring"),
        ("- A point\n", "", "below a point"),
        ("term: quorum", "term: quorom", "glossary"),
    ],
)
def test_a_slide_that_names_nothing_is_refused(old: str, new: str, error: str) -> None:
    with pytest.raises(ValueError, match=f"One comes first.*{error}"):
        slides_of(from_text(TEXT.replace(old, new))["cells"], "")


@pytest.mark.parametrize(("count", "outlined"), [(1, False), (3, True)])
def test_a_step_opens_with_its_problem(count: int, outlined: bool) -> None:
    body = "```slide\nA claim\n```\n" * count + "*Still wrong:* it leaks. (See above.)"
    text = (
        f"```slide step\nIt is slow.\n```\n### Step 1: A\n{body}\n### Step 2: B\n{body}"
    )
    first, second = slides_of(from_text(text)["cells"], "")[:: count + 1]
    assert (first.problem, second.problem) == (
        "It is slow.",
        "*Still wrong:* it leaks.",
    )
    assert bool(second.outline) == outlined


@pytest.mark.parametrize("path", chapter_notebooks(), ids=lambda path: path.stem)
def test_a_deck_explains_its_steps_listings_and_terms(path: Path) -> None:
    assert list(gaps(path)) == []


def test_importing_only_the_slides_changes_nothing_else(tmp_path: Path) -> None:
    path, original = tmp_path / RAFT.name, read(RAFT)
    write(path, original)
    text = to_text(original)
    changed = text.replace("## Summary", "```slide none\nMine\n```\n\n## Summary")
    assert import_slides(path, changed) == 0
    assert import_slides(path, text + "More prose.") == 1
    assert to_text(read(path)) == changed
    assert import_slides(path, text) == 0
    assert read(path) == original


def test_the_guides_command_builds_an_edited_deck_or_says_what_is_wrong(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (command,) = teaching_guide.commands("python", "-m", "tools.slides")
    (example,) = re.findall(r"```slide.*?```\n", teaching_guide.GUIDE, re.DOTALL)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "argv", command[2:])
    text = to_text(read(RAFT)) + example + "```slide\nMine\n```\n![A dot](dot.gif)\n"
    for bad, error in (
        ("", "title"),
        (text, "dot.gif"),
        (text + "```python\n1\n```", "no stored output"),
    ):
        Path("mine.md").write_text(bad, "utf8")
        with pytest.raises(SystemExit, match=error):
            slides.main()
    assert not Path("mine.html").exists()
    Path("mine.md").write_text(text, "utf8")
    Path("dot.gif").write_bytes(b"GIF89a")
    slides.main()
    html = Path("mine.html").read_text("utf8")
    assert example.splitlines()[1] in html and 'src="data:image/gif' in html
    assert html.count("<figure") == deck(RAFT).count("<figure")


@CHAPTERS
def test_every_slide_has_content_and_fits(
    path: Path, page: Page, tmp_path: Path
) -> None:
    written = list(slides_of(read(path)["cells"], minimal_of(path) or ""))
    assert len(written) >= 10
    file = tmp_path / "deck.html"
    file.write_text(deck(path), "utf8")
    assert [found for found in problems_by_slide(page, file) if found] == []
    assert page.errors == [] and page.foreign == []


@pytest.mark.parametrize(
    ("part", "problem"), [("first = 1\n", "is shrunk"), ("- A point\n", "does not fit")]
)
def test_a_crowded_slide_is_reported(
    part: str, problem: str, page: Page, tmp_path: Path
) -> None:
    path = tmp_path / "crowded.ipynb"
    path.write_text(
        json.dumps(
            from_text(TEXT.replace(part, part * 50).replace("  mark: first\n", ""))
        ),
        "utf8",
    )
    file = tmp_path / "deck.html"
    file.write_text(deck(path), "utf8")
    assert problem in str(list(problems_by_slide(page, file)))


def excerpt(folder: Path, *patterns: str, text: str = "") -> Path:
    """Write a deck of `TEXT`, more text, and Raft's first output with each pattern."""
    notebook = from_text(TEXT + text)
    for pattern in patterns:
        cell = next(
            it for it in read(RAFT)["cells"] if pattern in str(it.get("outputs"))
        )
        cell["metadata"]["slides"] = [
            {"claim": "A claim", "points": ["A recap"], "show": ""}
        ]
        notebook["cells"].append(cell)
    write(folder / "excerpt.ipynb", notebook)
    file = folder / "excerpt.html"
    file.write_text(deck(folder / "excerpt.ipynb"), "utf8")
    return file


def test_small_text_in_a_picture_is_reported(page: Page, tmp_path: Path) -> None:
    file = excerpt(tmp_path, "data-lesson", "<lesson-drawing")
    file.write_text(
        file.read_text("utf8") + "<style>text { font-size: 6px }</style>", "utf8"
    )
    *_, player, drawing = problems_by_slide(page, file)
    assert "for a hall" in str(player) and "for a hall" in str(drawing)


def run_make(command: list[str], output: Path) -> list[str]:
    """Run a task's module in this process, and return the names of the decks."""

    def run(module: str, *arguments: str) -> None:
        assert module == slides.__package__
        patch.setattr(sys, "argv", [module, *arguments])
        slides.main()

    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(make.ROOT)
        patch.setattr(os, "environ", {"PATH": os.environ["PATH"]})
        patch.setattr(environment, "ensure", lambda level: None)
        patch.setattr(make, "run", run)
        patch.setattr(slides, "ROOT", output)
        patch.setattr(slides, "OUTPUT", output)
        make.main(command[1:])
    return sorted(path.stem for path in output.iterdir())


def test_the_guides_commands_write_self_contained_decks_without_solutions(
    tmp_path: Path,
) -> None:
    for_all, for_one = teaching_guide.commands("make", "slides")
    assert run_make(for_one, tmp_path) == ["quorums"]
    assert run_make(for_all, tmp_path) == sorted(
        each.stem for each in chapter_notebooks()
    )
    for path in tmp_path.iterdir():
        html = path.read_text("utf8").partition("</main>")[0]
        assert not re.search(r'<\w[^<>]* src="(?!data:)|@import', html), path.stem
        assert not re.search(r'<a [^>]*href="(?!https?:|[#?])', html), path.stem
        assert 'class="lesson-solution' not in html, path.stem


def test_a_remote_reaches_every_mark_run_and_answer_from_either_window(
    page: Page, tmp_path: Path
) -> None:
    page.emulate_media(reduced_motion="reduce")
    page.goto(excerpt(tmp_path, FIGURE_8, "data-answer").as_uri())
    page.locator(".reveal.ready").wait_for()
    seen = [page.evaluate(SEEN)]
    for _ in range(page.locator(".fragment, .slides > section").count() - 1):
        page.keyboard.press("PageDown")
        seen.append(page.evaluate(SEEN))
    assert seen[1:3] == ["", "first = 1\nA point"]
    runs = page.evaluate(RUNS)
    assert len(runs) > 1
    assert {mark["text"] for run in runs for mark in run["marks"]} <= set(seen)
    answer = page.locator(".answer").text_content() or ""
    assert answer in seen[-1] and answer not in seen[-2]
    page.keyboard.press("PageUp")
    with page.expect_popup() as opened:
        page.keyboard.press("s")
    presenter = opened.value
    presenter.get_by_text(
        page.locator(".answer p").last.text_content() or ""
    ).wait_for()
    presenter.frame_locator("#current-slide iframe").locator(".ready").wait_for()
    back = [("PageUp", text) for text in reversed(seen[-5:-1])]
    for key, expected in [("PageDown", seen[-1]), *back]:
        presenter.wait_for_timeout(300)  # It echoes each state to its previews.
        presenter.keyboard.press(key)
        page.wait_for_function(f"text => ({SEEN})() === text", arg=expected, polling=50)
    assert page.errors == [] and page.foreign == []


def test_a_new_run_is_announced_and_opening_the_presenter_view_keeps_its_step(
    page: Page, tmp_path: Path
) -> None:
    page.emulate_media(reduced_motion="reduce")
    page.goto(excerpt(tmp_path, FIGURE_8).as_uri() + "#/2")
    page.locator(".reveal.ready").wait_for()
    first, second, _ = (run["marks"] for run in page.evaluate(RUNS))
    for _ in first:
        page.keyboard.press("PageDown")
    spoken = page.locator(".lp-unseen[aria-live]").text_content()
    assert spoken == f"Step 1 of {len(second)}. {second[0]['text']}"
    step = page.evaluate("Reveal.getIndices().f")
    with page.expect_popup() as opened:
        page.keyboard.press("s")
    preview = opened.value.frame_locator("#current-slide iframe")
    preview.locator(f'.ready .present[data-fragment="{step}"]').wait_for()
    assert page.evaluate("Reveal.getIndices().f") == step


def test_a_labs_picture_has_the_font_for_which_it_was_laid_out(
    page: Page, tmp_path: Path
) -> None:
    page.goto(excerpt(tmp_path, "ll-still").as_uri())
    page.goto(page.locator("[data-lab] img").get_attribute("src") or "")
    family = page.evaluate("document.rootElement.getAttribute('font-family')")
    assert page.evaluate("font => document.fonts.load(font)", f"1em {family}")


def test_paper_has_every_run_and_the_end_of_a_tall_exhibit(
    page: Page, tmp_path: Path
) -> None:
    """A PDF has the address of a link as plain text, if the link is on a page."""
    rules = "".join(f"> [Rule](https://rule.test/{n}/)\n>\n" for n in range(20))
    file = excerpt(tmp_path, FIGURE_8, text=f"```slide\nRules\n```\n{rules}")
    page.goto(file.as_uri())
    page.get_by_role("link", name="Version for printing").click()
    page.locator(".pdf-page .exhibit[style*=scale]").last.wait_for()
    page.emulate_media(media="print")
    captions = page.locator(".lp-caption.is-current:visible").all_inner_texts()
    assert captions == [run["marks"][-1]["text"] for run in page.evaluate(RUNS)]
    pdf = page.pdf(prefer_css_page_size=True)
    assert len(set(re.findall(rb"rule\.test/\d+/", pdf))) == 20
    assert page.errors == []


@pytest.mark.parametrize(("sender", "obeyed"), [("book", True), ("other", False)])
def test_a_deck_obeys_only_the_messages_of_its_own_site(
    page: Page, sender: str, obeyed: bool
) -> None:
    """No security policy is sent, and the address turns reveal.js's interface on."""
    html = deck(chapter_notebooks()[0])
    page.context.route("**/", lambda route: route.fulfill(body="A page"))
    page.context.route(
        "**/deck*", lambda route: route.fulfill(body=html, content_type="text/html")
    )
    page.context.add_init_script(
        "addEventListener('message', () => { window.arrived = true; }, true)"
    )
    page.goto(f"http://{sender}.test/")
    with page.expect_popup() as opened:
        page.evaluate("void (deck = open('http://book.test/deck?postMessage=true'))")
    opened.value.locator(".reveal.ready").wait_for()
    message = json.dumps({"method": "previewIframe", "args": ['"><b id="planted">']})
    page.evaluate("message => deck.postMessage(message, '*')", message)
    opened.value.wait_for_function("window.arrived")
    assert bool(opened.value.locator("#planted").count()) == obeyed


def test_a_link_cannot_make_a_deck_run_a_script_or_load_from_another_site(
    page: Page,
) -> None:
    html = deck(chapter_notebooks()[0])
    page.context.route(
        "**/deck*", lambda route: route.fulfill(body=html, content_type="text/html")
    )
    hostile = {
        "url": "javascript:void(localStorage.planted=1)//",
        "parallaxBackgroundImage": "http://other.test/a.png",
    }
    with page.expect_popup() as presenter:
        page.goto(f"http://book.test/deck?notes&{urlencode(hostile)}")
    preview = presenter.value.locator("#current-slide iframe").get_attribute("src")
    assert page.evaluate("localStorage.planted") is None
    assert preview and preview.startswith("http://book.test/deck?")
    assert "other.test" not in page.evaluate("JSON.stringify(Reveal.getConfig())")
