"""Text, and the conversion of nested content to a flat tuple of shapes."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass
from functools import lru_cache
from itertools import chain
from typing import Literal, TypeAlias

from lessons.viz.draw.geometry import Rect
from lessons.viz.draw.metrics import FONT_SIZE, line_height, text_width, wrap
from lessons.viz.draw.sheet import Block, Context, Pen, Shape, freeze
from lessons.viz.draw.tones import Tone, tone_class

#: A shape, a string (drawn as text), None (left out), or any nesting of these.
Content: TypeAlias = "Shape | str | Iterable[Content] | None"
Align = Literal["start", "center", "end"]


def as_label(value: object) -> str:
    """Return a string or number as text.

    Raises:
        TypeError: The value is anything else, so a reader would see its ``repr``.
    """
    if isinstance(value, str):
        return value
    if isinstance(value, int | float):
        return f"{value:g}" if isinstance(value, float) else str(value)
    raise TypeError(f"a label must be a string or a number, not {value!r}")


@dataclass(frozen=True)
class Text(Shape):
    """One or more lines of text. A plain string in a drawing means ``Text(string)``.

    Args:
        text: The text. It breaks at newlines, and wherever it would not fit.
        key: The name by which overlays and animations refer to it.
        tone: Its colour.
        bold: Whether it is bold.
        mono: Whether it is set in a monospaced font.
        size: The font size in pixels, at least 13.
        width: The width at which to wrap, in pixels.
        align: How the lines are aligned with each other.
    """

    text: str | float
    _: KW_ONLY
    key: str | None = None
    tone: Tone = None
    bold: bool = False
    mono: bool = False
    size: int = FONT_SIZE
    width: float | None = None
    align: Align = "center"

    def __post_init__(self) -> None:
        freeze(self, text=as_label(self.text))
        tone_class(self.tone)
        if self.size < FONT_SIZE:
            raise ValueError(f"size is {self.size}: it must be at least {FONT_SIZE}")

    def measure(self, context: Context) -> Block:
        return self._measure(min(self.width or context.width, context.width))

    # Shapes compare by value, so the frames of an animation share these entries.
    @lru_cache(maxsize=4096)  # noqa: B019
    def _measure(self, max_width: float) -> Block:
        text = str(self.text)
        font = (self.size, self.bold, self.mono)
        lines = wrap(text, max_width, *font)
        width = max(text_width(line, *font) for line in lines)
        pitch = line_height(self.size)
        flags = {"bold": self.bold, "mono": self.mono}
        flags[self.align] = self.align != "center"
        style = " ".join([tone_class(self.tone), *filter(flags.get, flags)])

        def paint(parent: Pen, rect: Rect) -> None:
            pen = parent.child(self.key, text)
            pen.anchor(self.key, "", rect)
            for number, line in enumerate(lines):
                if line:
                    row = Rect(rect.x, rect.y + number * pitch, rect.width, pitch)
                    pen.text(str(number), row, line, style, self.size)

        return Block(width, pitch * len(lines), paint)

    def describe(self) -> list[str]:
        return [" ".join(str(self.text).split())] if self.text else []


def flatten(content: Content) -> tuple[Shape, ...]:
    """Return the shapes in ``content``.

    Raises:
        TypeError: It contains something that cannot be drawn.
    """
    if content is None:
        return ()
    if isinstance(content, str):
        return (Text(content),) if content else ()
    if isinstance(content, Shape):
        return (content,)
    if isinstance(content, Iterable) and not isinstance(content, dict | set | bytes):
        return tuple(chain.from_iterable(map(flatten, content)))
    raise TypeError(f"cannot draw {content!r}: use a shape, a string, a list or None")
