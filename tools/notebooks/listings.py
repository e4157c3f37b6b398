"""Keep the ``%%minimal`` cells of a notebook equal to the chapter's minimal module."""

from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from lessons.chapters import listing_path
from lessons.classroom.editing import LOAD_EXTENSION, MAGIC
from lessons.classroom.sections import select, selected_text
from tools.notebooks.files import ROOT, Cell, Notebook, code_cell, source_of


def minimal_of(path: Path) -> str | None:
    """Return the text of the minimal module that belongs to a notebook, if any."""
    file = ROOT / "src" / listing_path(path.stem)
    return file.read_text(encoding="utf8") if file.is_file() else None


def selector_of(cell: Cell) -> str | None:
    """Return the section that a cell lists, or None if it is not a listing."""
    words = source_of(cell).partition("\n")[0].split()
    is_listing = cell["cell_type"] == "code" and words[:1] == [MAGIC]
    return words[-1] if is_listing else None


def refresh(cells: list[Cell], chapter: str, minimal: str) -> list[Cell]:
    """Copy the current code into every listing, and load the magic before the first.

    Raises:
        LookupError: A listing names a section that ``minimal`` does not have.
        ValueError: The two ends of a section are in the wrong order.
    """
    loaded = any(source_of(cell) == LOAD_EXTENSION for cell in cells)
    refreshed = []
    for cell in cells:
        if selector := selector_of(cell):
            if not loaded:
                refreshed.append(code_cell(LOAD_EXTENSION, {"tags": ["remove-cell"]}))
                loaded = True
            text = selected_text(minimal, selector)
            cell = cell | {"source": f"{MAGIC} {chapter} {selector}\n{text}"}
        refreshed.append(cell)
    return refreshed


def problems_of_listings(
    notebook: Notebook, minimal: str, module: str = "the module"
) -> Iterator[str]:
    """Check that the listings show every line of ``minimal`` once, unchanged.

    ``module`` is what the messages call its file.
    """
    shown: Counter[int] = Counter()
    for cell in notebook["cells"]:
        if not (selector := selector_of(cell)):
            continue
        try:
            shown.update(select(minimal, selector))
        except (LookupError, ValueError) as error:
            yield f"listing {selector}: {error}"
            continue
        if source_of(cell).partition("\n")[2] != selected_text(minimal, selector):
            yield (
                f"listing {selector} differs from {module}: make your change there, "
                "and run make notebooks, which overwrites this cell"
            )
    lines = minimal.splitlines()
    code = [number for number, line in enumerate(lines) if line.strip()]
    missing = [number for number in code if shown[number] == 0]
    repeated = [number for number in code if shown[number] > 1]
    for numbers, problem in ((missing, "in no listing"), (repeated, "listed twice")):
        if numbers:
            first = f"line {numbers[0] + 1}: {lines[numbers[0]].strip()}"
            yield (
                f"{len(numbers)} lines of {module} are {problem}, first {first} "
                f"(correct the sections after {MAGIC}, and run make notebooks)"
            )
