"""The examples in docstrings and reference pages produce the output they show."""

import doctest
import importlib
import re
from pathlib import Path

import pytest

import lessons
from lessons.chapters import chapters

ROOT = Path(lessons.__file__).parent
BOOK = Path(__file__).parents[1] / "book"


def modules_with_examples() -> list[str]:
    """Return the names of the modules whose source contains a doctest prompt."""
    names = []
    for path in sorted(ROOT.rglob("*.py")):
        if ">>> " in path.read_text(encoding="utf-8"):
            parts = path.relative_to(ROOT.parent).with_suffix("").parts
            names.append(".".join(parts).removesuffix(".__init__"))
    return names


def test_every_chapter_package_has_an_example():
    packages = {f"lessons.{chapter.replace('/', '.')}" for chapter in chapters()}
    assert packages <= set(modules_with_examples())


@pytest.mark.parametrize("name", modules_with_examples())
def test_docstring_examples(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # Examples may write files.
    module = importlib.import_module(name)
    # A package's example must run as pasted, without the package's own names.
    names = {} if hasattr(module, "__path__") else None
    result = doctest.testmod(module, globs=names, optionflags=doctest.ELLIPSIS)
    assert result.failed == 0, f"{result.failed} examples failed: see the output below"


def fenced_blocks(page: Path, language: str) -> list[str]:
    """Return the contents of a Markdown page's code blocks in one language."""
    text = page.read_text(encoding="utf-8")
    return re.findall(rf"```{language}\n(.*?)```", text, re.DOTALL)


def test_reference_page_examples(tmp_path, monkeypatch, capsys):
    """A page's Python blocks run in order, and print its text blocks."""
    monkeypatch.chdir(tmp_path)
    patterns = ("reference.md", "reference/*.md", "api.md", "api/*.md")
    pages = [page for pattern in patterns for page in sorted(BOOK.glob(pattern))]
    with_code = [page for page in pages if fenced_blocks(page, "python")]
    assert with_code
    for page in with_code:
        names = {"__name__": "__main__"}
        for block in fenced_blocks(page, "python"):
            if 'connect("cluster/' in block:  # The tests of that service run it.
                continue
            exec(compile(block, f"<example in {page.name}>", "exec"), names)
        shown = "".join(fenced_blocks(page, "text"))
        assert capsys.readouterr().out == shown, page.name
