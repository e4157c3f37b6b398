"""Keep what the reader's code prints, so that a report can show the relevant part."""

from __future__ import annotations

from io import TextIOBase

from lessons.viz.html_helpers import escape

MAX_LINES = 20
MAX_CHARACTERS = 4000


class Printed(TextIOBase):
    """A stream for ``redirect_stdout``. It keeps only the end, as a loop may print."""

    def __init__(self) -> None:
        self._text = ""
        self._written = 0

    def write(self, text: str) -> int:
        """Add some text, and return its length."""
        self._text = (self._text + text)[-MAX_CHARACTERS:]
        self._written += len(text)
        return len(text)

    def take(self) -> str:
        """Return the last lines since the previous call, after "…" if some are cut."""
        kept = "".join(self._text.splitlines(keepends=True)[-MAX_LINES:])
        omission = "…\n" if len(kept) < self._written else ""
        self._text = ""
        self._written = 0
        return omission + kept.rstrip()


def printed_text(where: str, printed: str) -> list[str]:
    """Return the lines of a report for what was printed in, say, "this step"."""
    return [f"In {where}, your code printed:", printed] if printed else []


def printed_html(where: str, printed: str) -> str:
    """Return the same as HTML."""
    if not printed:
        return ""
    heading, lines = map(escape, printed_text(where, printed))
    return f"<p>{heading}</p><pre>{lines}</pre>"
