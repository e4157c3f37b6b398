"""Convert a cell's exception to an output, and find its line in the reader's code."""

from __future__ import annotations

import linecache
import re
import traceback
from collections.abc import Mapping
from types import TracebackType

from lessons.classroom.browser_limits import missing_features
from lessons.page.outputs import Output
from lessons.trace.edits import EDITED

CELL = "cell "  # The prefix of a cell's file name.
STOPPED = "The cell was stopped."


def problem_of(error: BaseException) -> Output:
    """Return an error output. Its "lacks" key lists missing packages or features."""
    return {
        "output_type": "error",
        "ename": type(error).__name__,
        "evalue": STOPPED if isinstance(error, KeyboardInterrupt) else text_of(error),
        "traceback": lines_of(error),
        "lacks": missing_features(error),
    }


def text_of(error: BaseException) -> str:
    """Return an exception's message, even if its ``__str__`` method fails."""
    try:
        return str(error)
    except Exception:
        return "(str() of the exception failed)"


def lines_of(error: BaseException) -> list[str]:
    """Format the traceback, omitting the frames of the cell runner."""
    shown = traceback.TracebackException(
        type(error), error, from_cell(error.__traceback__), compact=True
    )
    return "".join(shown.format()).splitlines()


def from_cell(trail: TracebackType | None) -> TracebackType | None:
    """Return the traceback from the first frame of a cell or listing on, or None."""
    while trail is not None and not _is_editable(trail.tb_frame.f_code.co_filename):
        trail = trail.tb_next
    return trail


def _is_editable(filename: str) -> bool:
    return filename.startswith(CELL) or filename.endswith(EDITED)


def place_of(
    error: BaseException, listings: Mapping[int, str]
) -> dict[str, int] | None:
    """Return the "cell" and "line" of the innermost frame that the page shows.

    Args:
        error: A cell's exception.
        listings: The code of the listings that have run, by cell number.
    """
    frames = [
        (frame.f_code.co_filename, line)
        for frame, line in traceback.walk_tb(error.__traceback__)
    ]
    if isinstance(error, SyntaxError):
        frames.append((error.filename or "", error.lineno or 1))
    for filename, line in reversed(frames):
        if cell := re.match(rf"{CELL}(\d+)", filename):
            return {"cell": int(cell[1]), "line": line}
        if not filename.endswith(EDITED):
            continue
        module = "".join(linecache.getlines(filename))
        for number, text in listings.items():
            before, found, _ = module.partition(text.rstrip() + "\n")
            offset = line - before.count("\n")
            if 1 <= offset <= found.count("\n"):
                return {"cell": number, "line": offset}
    return None


def check_listing(text: str, name: str) -> None:
    """Raise any SyntaxError with its line in the listing, rather than in the module."""
    first = re.search(r"^( *)[^\s#]", text, re.MULTILINE)
    header = "class Continued:\n" if first and first[1] else ""
    try:
        compile(header + text, name, "exec", dont_inherit=True)
    except SyntaxError as error:
        shift = header.count("\n")
        error.lineno = (error.lineno or 1) - shift
        error.end_lineno = error.end_lineno and error.end_lineno - shift
        error.msg = re.sub(
            r"(?<=line )\d+", lambda n: str(int(n[0]) - shift), error.msg
        )
        raise
