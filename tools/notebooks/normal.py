"""Normalise a notebook, so that it does not depend on who ran it, when or where."""

import hashlib
import re
from typing import Any

from tools.notebooks.display_only import is_display_only
from tools.notebooks.files import Cell, Notebook, source_of, text_of

WIDGET_VIEW = "application/vnd.jupyter.widget-view+json"
METADATA = {
    "kernelspec": {"display_name": "Python 3", "language": "python", "name": "python3"},
    "language_info": {"name": "python"},
}
# All other cell metadata is editor state.
CELL_METADATA_KEYS = (
    "lesson",
    "mystnb",
    "slides",
    "tags",
)
QUESTION = re.compile(r"\bquestions\.[A-Z]")


def normalise(notebook: Notebook) -> Notebook:
    """Return the notebook in normal form. This operation is idempotent."""
    cells = [_cell(cell) for cell in notebook["cells"]]
    _number(cells)
    _assign_ids(cells)
    lesson = {
        key: value for key, value in notebook["metadata"].items() if key == "lesson"
    }
    return {
        "cells": cells,
        "metadata": METADATA | lesson,
        "nbformat": 4,
        "nbformat_minor": 5,
    }


def _cell(cell: Cell) -> Cell:
    kept: Cell = {
        "cell_type": cell["cell_type"],
        "metadata": _metadata(cell),
        "source": _lines(source_of(cell).rstrip()),
    }
    if "id" in cell:
        kept["id"] = cell["id"]
    if cell.get("attachments"):
        kept["attachments"] = cell["attachments"]
    if cell["cell_type"] == "code":
        kept["execution_count"] = cell.get("execution_count")
        kept["outputs"] = _merged(
            [_output(output) for output in cell.get("outputs", [])]
        )
    return kept


def _metadata(cell: Cell) -> dict[str, Any]:
    """Return the metadata to keep, hiding the source of quiz and display-only cells."""
    kept = {
        key: cell["metadata"][key]
        for key in CELL_METADATA_KEYS
        if cell["metadata"].get(key)
    }
    if "show-input" in kept.get("tags", ()):  # The text teaches the call itself.
        return kept
    if cell["cell_type"] == "code" and (
        QUESTION.search(source_of(cell)) or is_display_only(source_of(cell))
    ):
        kept["tags"] = sorted({*kept.get("tags", ()), "hide-input"})
        kept["jupyter"] = {"source_hidden": True}
    return kept


def _output(output: dict[str, Any]) -> dict[str, Any]:
    kept = {
        key: output[key]
        for key in output
        if key not in {"execution_count", "transient"}
    }
    if "text" in kept:
        kept["text"] = text_of(kept["text"])
    if "data" in kept:
        kept["data"] = _bundle(kept["data"])
    return kept


def _bundle(data: dict[str, Any]) -> dict[str, Any]:
    """Split text into lines, and drop a live widget if it has a static HTML version."""
    static = "text/html" in data
    return {
        mime: _lines(text_of(value))
        if mime.startswith(("text/", "image/svg"))
        else value
        for mime, value in data.items()
        if not (static and mime == WIDGET_VIEW)
    }


def _merged(outputs: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Merge adjacent outputs of a stream, which the kernel splits unpredictably."""
    merged: list[dict[str, Any]] = []
    for output in outputs:
        last = merged[-1] if merged else {}
        if (
            output["output_type"] == "stream" == last.get("output_type")
            and output["name"] == last["name"]
        ):
            last["text"] += output["text"]
        else:
            merged.append(output)
    return [
        output | {"text": _lines(output["text"])} if "text" in output else output
        for output in merged
    ]


def _number(cells: list[Cell]) -> None:
    """Renumber the executed cells and their results from 1."""
    ran = [cell for cell in cells if cell.get("execution_count") is not None]
    for count, cell in enumerate(ran, start=1):
        cell["execution_count"] = count
        for output in cell["outputs"]:
            if output["output_type"] == "execute_result":
                output["execution_count"] = count


def _assign_ids(cells: list[Cell]) -> None:
    """Keep valid, unique cell IDs, and derive the others from the cell's source."""
    seen: set[str] = set()
    for cell in cells:
        name = cell.get("id", "")
        if not re.fullmatch(r"[A-Za-z0-9_-]{1,64}", name) or name in seen:
            name = hashlib.sha256("".join(cell["source"]).encode()).hexdigest()[:12]
            while name in seen:
                name += "-"
        seen.add(name)
        cell["id"] = name


def _lines(text: str) -> list[str]:
    return text.splitlines(keepends=True)
