"""Read the book's parts and chapters from curriculum.yml and _toc.yml."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
DATA = ROOT / "book" / "curriculum.yml"
CONTENTS = ROOT / "_toc.yml"
ELECTIVES = "electives"
#: The two stages of the core, and the rest of the book.
STAGES = ("principles", "systems", ELECTIVES)


@dataclass(frozen=True)
class Chapter:
    """A chapter's entry in the curriculum."""

    part: str
    slug: str
    name: str
    needs: list[str]
    claim: str
    line: str
    ready: bool
    project: str | None = None
    stage: str = ELECTIVES
    short_route: bool = False

    @property
    def title(self) -> str:
        """The text of a link to the page."""
        return self.name

    @property
    def standing(self) -> str:
        """A label that says whether the page belongs to the core."""
        return "Elective" if self.stage == ELECTIVES else f"Core: {self.stage.title()}"

    @property
    def package(self) -> str:
        """The import path of the full implementation."""
        return f"lessons.{self.part}.{self.slug}"

    @property
    def reference(self) -> str:
        """The document name of the reference page."""
        return f"book/reference/{self.slug}"

    @property
    def page(self) -> str:
        """The document name used in _toc.yml."""
        return f"notebooks/{self.part}/{self.slug}"


class CaseStudy(Chapter):
    """The entry of a case study. Its ``part`` is the folder that they all share."""

    @property
    def title(self) -> str:
        """The text of a link to the page."""
        return f"Case study: {self.name}"


@dataclass(frozen=True)
class Part:
    """A part and its chapters in reading order. `page` is its introduction, if any."""

    slug: str
    name: str
    line: str
    chapters: tuple[Chapter, ...]
    page: str | None
    case_study: CaseStudy | None = None

    @property
    def contents(self) -> list[Chapter]:
        """Its notebooks that are in the table of contents."""
        entries = (*self.chapters, self.case_study)
        return [each for each in entries if each and each.ready]

    @property
    def ready(self) -> int:
        """The number of its chapters that are in the table of contents."""
        return sum(chapter.ready for chapter in self.chapters)


def read_curriculum(data: Path = DATA, contents: Path = CONTENTS) -> tuple[Part, ...]:
    """Read all parts. A chapter is ready if it is listed in the table of contents."""
    pages = frozenset(files_in(_parse(contents.read_text(encoding="utf8"))))
    return tuple(_part(row, pages) for row in _parse(data.read_text(encoding="utf8")))


@cache
def _parse(text: str) -> Any:
    """Parse YAML once, although most pages read the curriculum."""
    return yaml.safe_load(text)


def files_in(toc: Any) -> Iterator[str]:
    """Yield every document in a table of contents, without its suffix."""
    if isinstance(toc, dict):
        for key in ("root", "file"):
            if key in toc:
                yield str(toc[key]).removesuffix(".md").removesuffix(".ipynb")
        toc = list(toc.values())
    if isinstance(toc, list):
        for entry in toc:
            yield from files_in(entry)


def _part(row: dict[str, Any], pages: frozenset[str]) -> Part:
    slug = row["part"]
    page = f"book/{slug}"
    return Part(
        slug=slug,
        name=row["name"],
        line=row["line"],
        chapters=tuple(_chapter(slug, chapter, pages) for chapter in row["chapters"]),
        page=page if page in pages else None,
        case_study=_case_study(row.get("case_study"), pages),
    )


def _chapter(part: str, row: dict[str, Any], pages: frozenset[str]) -> Chapter:
    return Chapter(part=part, ready=f"notebooks/{part}/{row['slug']}" in pages, **row)


def _case_study(row: dict[str, Any] | None, pages: frozenset[str]) -> CaseStudy | None:
    return CaseStudy(**vars(_chapter("cases", row, pages))) if row else None
