"""Estimate reading times, and write them into the pages that state them.

``book/curriculum.md`` gives the reader the formula.
"""

import re
from collections.abc import Iterator, Mapping
from pathlib import Path

from tools.notebooks.files import (
    ROOT,
    Notebook,
    all_notebooks,
    read,
    source_of,
    tags_of,
)
from tools.notebooks.links import curriculum

WORDS_PER_MINUTE = 130
LINES_PER_MINUTE = 5
LAB_MINUTES = 20
ROUNDING = 5  # Minutes.
#: The beginnings of the titles of exercises and folded sections, which do not count.
UNCOUNTED = ("Deeper:", "Exercises", "Write it yourself", "Your turn")
HEADING = re.compile(r"(#{2,6}) (.+)")
#: Folded answers, and the targets of links.
UNSEEN = re.compile(r'<details.*?</details>|\]\([^\s)]+(?:\s+"[^"]*")?\)', re.S)
PAGE_TIME = re.compile(r"An estimated (\d+) minutes")
#: The pages that give totals, and the words that precede each route's hours there.
OVERVIEWS = (ROOT / "README.md", ROOT / "book" / "index.md")
ROUTES = {"short": "short route", "principles": "Principles", "systems": "Systems"}


def minutes(notebook: Notebook) -> int:
    """Estimate the time to read a page and use its lab, without the exercises."""
    words = code_lines = 0
    skipped_level = 0
    for kind, line in _visible_lines(notebook):
        if kind == "markdown" and (heading := HEADING.match(line)):
            level = len(heading[1])
            if not skipped_level or level <= skipped_level:
                skipped_level = level if heading[2].startswith(UNCOUNTED) else 0
        if skipped_level:
            continue
        if kind == "markdown":
            words += len(re.findall(r"\w\S*", line))
        elif line.strip() and not line.startswith("%"):
            code_lines += 1
    total = words / WORDS_PER_MINUTE + code_lines / LINES_PER_MINUTE + LAB_MINUTES
    return ROUNDING * round(total / ROUNDING)


def _visible_lines(notebook: Notebook) -> Iterator[tuple[str, str]]:
    for cell in notebook["cells"]:
        if {"hide-input", "remove-cell"}.isdisjoint(tags_of(cell)):
            kind, source = cell["cell_type"], source_of(cell)
            text = UNSEEN.sub("", source) if kind == "markdown" else source
            yield from ((kind, line) for line in text.splitlines())


def hours(route: str, estimates: Mapping[str, int]) -> int:
    """Add up the minutes of the short route or of a stage, to the nearest hour."""
    total = sum(
        estimates.get(slug, 0)  # A planned chapter has no notebook.
        for slug, entry in curriculum().items()
        if entry.get("stage") == route
        or (route == "short" and entry.get("short_route"))
    )
    return round(total / 60)


def _estimate(path: Path, tolerance: int) -> int:
    """Return the minutes that a page states if they are close, else the formula's."""
    computed = minutes(read(path))
    stated = PAGE_TIME.search(path.read_text(encoding="utf8"))
    if stated and abs(int(stated[1]) - computed) <= tolerance:
        return int(stated[1])
    return computed


def corrections(tolerance: int = 0) -> dict[Path, str]:
    """Return the new text of each file whose times differ from the formula's.

    Args:
        tolerance: The minutes by which a page may differ without being corrected.

    Raises:
        LookupError: A page lacks the phrase that states its time.
    """
    estimates = {path.stem: _estimate(path, tolerance) for path in all_notebooks()}
    totals = {
        re.compile(rf"({name}\W+)\d+(?=\shours)"): rf"\g<1>{hours(route, estimates)}"
        for route, name in ROUTES.items()
    }
    phrases = dict.fromkeys(OVERVIEWS, totals)
    for path in all_notebooks():
        phrases[path] = {PAGE_TIME: f"An estimated {estimates[path.stem]} minutes"}
    corrected = {}
    for path, replacements in phrases.items():
        text = original = path.read_text(encoding="utf8")
        for pattern, replacement in replacements.items():
            if not pattern.search(text):
                raise LookupError(f"{path.name} must give a time as {pattern.pattern}")
            text = pattern.sub(replacement, text, count=1)
        if text != original:
            corrected[path] = text
    return corrected


def update_times() -> None:
    """Correct the time of every page and route, without running any notebook."""
    for path, text in corrections().items():
        path.write_text(text, encoding="utf8", newline="\n")
        print(f"{path.relative_to(ROOT)}: updated the reading time")
