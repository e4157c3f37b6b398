"""Definitions in plain Markdown become lists on the site and in slides."""

import re
import subprocess
import sys
from html import unescape
from pathlib import Path

import pytest

from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT
from tools.notebooks.links import GLOSSARY, definitions, glossary
from tools.slides.exhibits import exhibit_of

PROMISES = """We promise:

**I1, `Safety`**\\
Nothing *bad* happens.

**Liveness**\\
Something good happens.

**Not a term.** An ordinary paragraph.
"""
CONFIGURATION = f"""
import sys
sys.path.append({str(ROOT / "book" / "_ext")!r})
extensions = ["myst_parser", "chapter_form"]
html_theme = "basic"
smartquotes = False
suppress_warnings = ["myst.xref_missing"]  # The glossary links to other pages.
"""


def assert_lists_the_promises(html: str) -> None:
    (listed,) = re.findall(r"<dl.*?</dl>", html, re.S)
    items = re.findall(r"<d[td]>(.*?)</d[td]>", listed, re.S)
    assert [re.sub(r"<.*?>", "", item).strip() for item in items] == [
        "I1, Safety",
        "Nothing bad happens.",
        "Liveness",
        "Something good happens.",
    ]


def test_a_slide_shows_definitions_as_a_list() -> None:
    cell = {"cell_type": "markdown", "metadata": {}, "source": PROMISES}
    assert_lists_the_promises(exhibit_of(cell, "", ""))


@pytest.mark.extended
def test_the_site_lists_definitions_and_explains_every_term(tmp_path: Path) -> None:
    links = [f"[term](glossary.md#{anchor})" for anchor in glossary().values()]
    files = {
        "conf.py": CONFIGURATION,
        "index.rst": ".. toctree::\n   :glob:\n\n   book/*",
        "book/glossary.md": GLOSSARY.read_text("utf8"),
        "book/bibliography.md": "# Works",
        "book/page.md": "\n\n".join(["# Page", PROMISES, *links]),
    }
    (tmp_path / "book").mkdir()
    for name, text in files.items():
        (tmp_path / name).write_text(text, "utf8")
    command = [sys.executable, "-m", "sphinx", "-qW", ".", "html"]
    subprocess.run(command, cwd=tmp_path, check=True, timeout=COMMAND_TIMEOUT)
    page = (tmp_path / "html/book/page.html").read_text("utf8")
    assert_lists_the_promises(page)
    entries = (tmp_path / "html/book/glossary.html").read_text("utf8")
    assert re.findall(r'<dt id="(.*?)"', entries) == list(glossary().values())
    titles = re.findall(r'#term-[^"]*" title="(.*?)"', page)
    for title, meaning in zip(titles, definitions().values(), strict=True):
        shown = unescape(title).replace("\N{NO-BREAK SPACE}", " ")
        assert shown.startswith(re.sub("[`*]", "", meaning))
