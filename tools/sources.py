"""The files from which the site is made, and how far a change to each one reaches."""

import hashlib
from collections.abc import Iterator, Mapping
from pathlib import Path

from sphinx_external_toc.parsing import parse_toc_yaml

from lessons.chapters import CASES, chapters
from tools.environment import ROOT

SOURCES = (
    "_config.yml",
    "_toc.yml",
    "requirements.txt",
    "benchmarks/results",
    "book",
    "exercises",
    "notebooks",
    "spec",
    "src/lessons",
    "tools/live",
    "tools/notebooks",
    "tools/pages.py",
    "tools/site.py",
    "tools/slides",
)
#: The sources of Python for the browser.
PACKAGED = ("src/", "exercises/", "benchmarks/results/", "tools/live/")
PAGE_SUFFIXES = (".md", ".ipynb")


def pages() -> list[str]:
    """Return the file of every page in the table of contents, relative to the root."""
    contents = parse_toc_yaml(ROOT / "_toc.yml")
    return sorted(
        path.relative_to(ROOT).as_posix()
        for pattern in {*contents, *contents.globs()}
        for suffix in PAGE_SUFFIXES
        for path in ROOT.glob(pattern.removesuffix(suffix) + suffix)
        if not path.name.startswith(".")
    )


def notebooks() -> list[Path]:
    """Return the book's notebooks, without any that a reader has left among them."""
    return [ROOT / name for name in pages() if name.endswith(".ipynb")]


def digest(path: Path) -> str:
    """Return the digest of a file, or an empty string if it does not exist."""
    return hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else ""


def digests() -> dict[str, str]:
    """Return the digest of each source. Dates would miss a file that was moved in."""
    own = set(notebooks())
    return {
        path.relative_to(ROOT).as_posix(): digest(path)
        for name in SOURCES
        for path in _files(ROOT / name)
        if path.suffix != ".ipynb" or path in own
    }


def _files(path: Path) -> Iterator[Path]:
    """Yield the files under a path, except caches and editors' temporary files."""
    if path.name.startswith((".", "#", "__pycache__")) or path.name.endswith("~"):
        return
    if path.is_dir():
        for child in path.iterdir():
            yield from _files(child)
    elif path.is_file():
        yield path


def differences(old: Mapping[str, str], new: Mapping[str, str]) -> list[str]:
    """Return the files that were added, changed or removed, given their digests."""
    return sorted({name for name, _ in old.items() ^ new.items()})


def affects_every_page(name: str) -> bool:
    """Return whether a change to a source needs a build from scratch.

    For the other sources, ``book/_ext/outdated_pages.py`` finds the affected pages.
    """
    code = [f"src/lessons/{package}/" for package in (*chapters(), CASES, "minimal")]
    data = ["notebooks/", "exercises/", "spec/", "benchmarks/results/", "tools/slides/"]
    return not (name.endswith(PAGE_SUFFIXES) or name.startswith((*code, *data)))
