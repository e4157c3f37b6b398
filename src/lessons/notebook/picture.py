"""What the pictures of the reader's objects have in common."""

from __future__ import annotations

from collections.abc import Iterable

from lessons.viz.draw import Column, Content, Figure, Text, Tone
from lessons.viz.draw.metrics import TITLE_SIZE, text_width

TEXT_WIDTH = 560
WORD_WIDTH = 280  # A longer word would not fit in a box on a phone.


class Picture(Figure):
    """A figure of an object. Its words are part of the drawing, so they are saved too.

    Args:
        title: A line above the shapes, or "" for none.
        content: The shapes.
        notes: Sentences below them, such as what is left out. Empty ones are skipped.
        alt: What the shapes show. The title and the notes are added to it.
    """

    has_prepared_words = False

    def __init__(
        self, title: str, content: Content, notes: Iterable[str] = (), *, alt: str
    ) -> None:
        remarks = " ".join(filter(None, notes))
        heading = Text(_breakable(title), bold=True, size=TITLE_SIZE)
        parts = [title and heading, content, remarks and sentence(remarks, "muted")]
        words = [title and f"{title}.", alt, remarks]
        super().__init__(Column(parts, gap=14), alt=" ".join(filter(None, words)))


def sentence(text: str, tone: Tone = None, bold: bool = False) -> Text:
    """Return wrapped text, which may quote the reader's names and values."""
    return Text(_breakable(text), tone=tone, bold=bold, width=TEXT_WIDTH)


def _breakable(text: str) -> str:
    return " ".join(fitted(word, WORD_WIDTH) for word in text.split())


def fitted(text: str, width: float) -> str:
    """Cut the middle out of a text that is wider than ``width`` pixels in bold.

    Names such as "cache-server-1" and "cache-server-2" often differ only at the end.
    """
    shown = text
    kept = min(len(text), int(width / 4))
    while kept > 2 and text_width(shown, bold=True) > width:
        kept -= 1
        end = max(1, kept // 3)
        shown = f"{text[: kept - end]}…{text[-end:]}"
    return shown
