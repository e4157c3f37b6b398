"""Lint a notebook's code cells and outputs. shape.py checks the chapter's outline."""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from lessons.chapters import CASES, listing_path
from tools.notebooks.files import (
    GUIDES,
    Cell,
    Notebook,
    is_compared,
    read,
    source_of,
    text_of,
)
from tools.notebooks.links import curriculum
from tools.notebooks.listings import minimal_of, problems_of_listings, selector_of
from tools.notebooks.names import problems_of_names
from tools.notebooks.normal import WIDGET_VIEW, normalise
from tools.notebooks.shape import (
    CASE_STUDY_SECTIONS,
    OPTIONAL_IN_ELECTIVES,
    SECTIONS,
    problems_of_markdown,
    problems_of_prerequisites,
    problems_of_shape,
)

CORRECT_IT = "correct the code, and run make notebooks"
MAX_LINES = 40
MAX_EXPERIMENT_LINES = 55  # For a cell that sets up a whole simulation.
# Patterns are written so that this file does not match itself. The notebooks hold many
# megabytes of output, which is scanned much faster if each branch of a pattern starts
# with a literal character and only then looks behind.
MACHINE_PATH = re.compile(
    r"/(?<![\w.:/~-]/)(?:home|Users|root|tmp|private|mnt|work|workspace)/\w"
    r"|:(?<=\b[A-Z]:)\\{1,2}[A-Z]\w"
    r"|/site[-]packages/"
)
ADDRESS = re.compile(r"0x(?<=\b0x)[0-9a-f]{6,}\b")
WALL_CLOCK = re.compile(
    r"\b20\d\d-\d\d-\d\d[T ]\d\d:\d\d"  # a date with a time
    r"|\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) [A-Z][a-z]{2} +\d{1,2} \d\d:\d\d:\d\d"
    r"|\b(?:Wall time|CPU times):"  # %%time
    r"|\bper loop\b"  # %%timeit
    r"|\d(?:it/s|s/it)\b"  # a progress bar
)
FORBIDDEN_IN_OUTPUT = {
    "a path of this machine": MACHINE_PATH,
    "a memory address": ADDRESS,
    "a time of day or a duration of this machine": WALL_CLOCK,
}


def problems_in(path: Path) -> list[str]:
    """Return a description of each rule that a stored notebook breaks."""
    notebook = read(path)
    if path in GUIDES:  # It does not have the outline of a chapter.
        return [*_check_file(notebook), *_check_cells(notebook)]
    minimal = minimal_of(path)
    if minimal is None:
        return ["has no minimal module: move it out of notebooks/, or use make chapter"]
    needs = curriculum()[path.stem].get("needs", [])
    prerequisites = problems_of_prerequisites(notebook, needs)
    sections = CASE_STUDY_SECTIONS if path.parent.name == CASES else SECTIONS
    listings = problems_of_listings(notebook, minimal, f"src/{listing_path(path.stem)}")
    optional = () if "stage" in curriculum()[path.stem] else OPTIONAL_IN_ELECTIVES
    return [*problems_of(notebook, sections, optional), *listings, *prerequisites]


def problems_of(
    notebook: Notebook, sections: Sequence[str] = SECTIONS, optional: Sequence[str] = ()
) -> list[str]:
    """Check a notebook's cells, outputs and outline."""
    problems = [*_check_file(notebook), *_check_cells(notebook)]
    problems += problems_of_shape(notebook, sections, optional)
    return problems


def _check_file(notebook: Notebook) -> Iterator[str]:
    if "widgets" in notebook["metadata"]:
        yield "stores the state of widgets: run make notebooks"
    elif notebook != normalise(notebook):
        yield "is not in the normal form: run make notebooks"


def _check_cells(notebook: Notebook) -> Iterator[str]:
    expected = 0
    for number, cell in enumerate(notebook["cells"], start=1):
        if cell["cell_type"] != "code":
            for problem in problems_of_markdown(source_of(cell)):
                yield f"cell {number}: {problem}"
            continue
        expected += 1
        for problem in (
            *_check_source(cell),
            *_check_execution_count(cell, expected),
            *_check_outputs(cell),
        ):
            yield f"cell {number}: {problem}"
    yield from problems_of_names(notebook)


def _check_source(cell: Cell) -> Iterator[str]:
    source = source_of(cell)
    lines = source.count("\n") + 1
    if selector_of(cell):
        lines -= 1  # The line with the magic is not part of the listing.
    if not source.strip():
        yield "is empty: delete it"
    limit = MAX_EXPERIMENT_LINES if "Simulation(" in source else MAX_LINES
    if lines > limit:
        yield f"has {lines} lines; the limit is {limit}: split it"
    if MACHINE_PATH.search(source):
        yield "names a path of this machine: use a relative path"
    if re.search(r"\b(?:Quiz|Prediction)\(", source):
        yield "gives away an answer: declare the question in study/questions.py"


def _check_execution_count(cell: Cell, expected: int) -> Iterator[str]:
    count = cell.get("execution_count")
    if count is None:
        yield "was never run: run make notebooks"
    elif count != expected:
        yield f"has execution count {count}, not {expected}: run make notebooks"


def _check_outputs(cell: Cell) -> Iterator[str]:
    for output in cell.get("outputs", []):
        if output["output_type"] == "error":
            yield f"ended in {output.get('ename', 'an error')}: {CORRECT_IT}"
        if output.get("name") == "stderr":
            yield f"wrote to stderr: {CORRECT_IT}"
        if WIDGET_VIEW in output.get("data", {}):
            yield (
                "stores a live widget, which a page without a kernel cannot show: "
                "run make notebooks, which keeps only its text/html form if it has one"
            )
        if "image/png" in output.get("data", {}) and not _alt(cell):
            yield "has a picture without alt text: set the metadata mystnb.image.alt"
        yield from _check_text(cell, _text_of_output(output))


def _check_text(cell: Cell, text: str) -> Iterator[str]:
    for image in re.findall(r"<img\b[^>]*>", text):
        if not re.search(r"""\balt\s*=\s*["'][^"']""", image):
            yield f"has a picture without alt text: {image[:60]}"
    for what, pattern in FORBIDDEN_IN_OUTPUT.items():
        applies = is_compared(cell) or pattern is MACHINE_PATH
        if applies and (found := pattern.search(text)):
            yield f"has {what} in its output: {found.group()!r}: {CORRECT_IT}"


def _alt(cell: Cell) -> str:
    alt: str = cell["metadata"].get("mystnb", {}).get("image", {}).get("alt", "")
    return alt


def _text_of_output(output: Cell) -> str:
    """Return an output's text, without base64 data, which could match by accident."""
    data = [
        text_of(value)
        for mime, value in output.get("data", {}).items()
        if mime.startswith("text/")
    ]
    text = "\n".join([text_of(output.get("text", "")), *data])
    return re.sub(r"base64,[A-Za-z0-9+/=]+", "base64,", text)
