"""The visible building blocks: boxes, chips, groups, bars and numbered steps."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass
from functools import cached_property, lru_cache
from typing import Literal

from lessons.viz.draw.containers import Framed, line_up, paint_within, stack
from lessons.viz.draw.geometry import Rect, clamp
from lessons.viz.draw.metrics import TITLE_SIZE, line_height, text_width
from lessons.viz.draw.sheet import (
    LABEL_LAYER,
    Block,
    Context,
    Pen,
    Shape,
    describe_all,
    freeze,
)
from lessons.viz.draw.text import Align, Content, Text, as_label, flatten
from lessons.viz.draw.tones import Tone, tone_class, with_tone

STEP_SIZE = 22  # The diameter of a step's number.


def _outline(kind: str, tone: Tone, dashed: bool, cue: bool) -> str:
    is_dashed = dashed or (cue and tone == "pending")
    return f"{kind} {tone_class(tone)} {'dashed' * is_dashed}"


def _paint_cue(pen: Pen, rect: Rect, tone: Tone, inset: float = 2) -> None:
    """Put a tick or a cross on the corner, so that colour is not the only cue."""
    if tone not in ("ok", "failed"):
        return
    x = round(rect.right - inset)
    y = round(rect.y + inset - 1)
    above = pen._replace(layer=pen.layer + 4)
    above.rect("cue", Rect.centred(x, y, 12, 12), f"solid {tone}", 6)
    if tone == "ok":
        above.path("sign", [(x - 3, y), (x - 1, y + 2.4), (x + 3, y - 2.2)], "sign")
    else:
        cross = [(x - 2, y - 2), (x + 2, y + 2), (x + 2, y - 2), (x - 2, y + 2)]
        above.path("sign", cross, "sign", "MLML")


def _steady(context: Context, name: str, width: float, height: float) -> Rect:
    """Return the largest size that a box ever has, so animations do not jitter."""
    if name:
        path = f"{context.owner}/{name}"
        widest, tallest = context.sizes.get(path, (0, 0))
        width = max(width, min(widest, context.width))
        height = max(height, tallest)
        context.sizes[path] = (max(width, widest), height)
    return Rect(0, 0, width, height)


@dataclass(frozen=True)
class Chip(Shape):
    """A small box for one piece of data: a value, a log entry, a block.

    Args:
        text: The text; it may have several lines, or be empty.
        key: Its identity. A chip with a key glides to wherever that key appears in
            the next frame, even in another box.
        tone: Its colour.
        cue: Whether to add the tone's tick, cross or dashed outline. Turn it off only
            where something else, such as the text, carries the meaning.
        dashed: Whether the outline is dashed.
        struck: Whether the text is struck through.
        mono: Whether the text is monospaced.
        width: The minimum width in pixels.
        height: The minimum height.
    """

    text: str | float = ""
    _: KW_ONLY
    key: str | None = None
    tone: Tone = None
    cue: bool = True
    dashed: bool = False
    struck: bool = False
    mono: bool = False
    width: float = 26
    height: float = 26

    def __post_init__(self) -> None:
        freeze(self, text=as_label(self.text))
        tone_class(self.tone)

    def measure(self, context: Context) -> Block:
        return self._measure()

    # Shapes compare by value, so the frames of an animation share these entries.
    @lru_cache(maxsize=4096)  # noqa: B019
    def _measure(self) -> Block:
        text = str(self.text)
        lines = text.split("\n") if text else []
        widths = [text_width(line, mono=self.mono) for line in lines]
        pitch = line_height() - 2
        width = max([self.width, *(each + 16 for each in widths)])
        height = max(self.height, pitch * len(lines) + 10 if lines else 0)
        style = f"{'mono' * self.mono} {'struck' * self.struck}"

        def paint(parent: Pen, rect: Rect) -> None:
            pen = parent.child(self.key, text)
            pen.anchor(self.key, text, rect)
            pen.sheet.obstacles.append(rect)
            outline = _outline("chip", self.tone, self.dashed, self.cue)
            pen.rect("", rect, outline, min(5, rect.width / 4))
            top = rect.cy - pitch * (len(lines) - 1) / 2
            for number, line in enumerate(lines):
                row = Rect.centred(rect.cx, top + number * pitch, widths[number], pitch)
                pen.text(str(number), row, line, style)
            if self.cue:
                _paint_cue(pen, rect, self.tone)

        return Block(width, height, paint)

    def describe(self) -> list[str]:
        text = " ".join(str(self.text).split()) + " (struck out)" * self.struck
        return list(filter(None, [with_tone(text, self.tone).strip()]))


@dataclass(frozen=True)
class Box(Framed):
    """A component, such as a server, a client or a file, with a bold title.

    The box is as large as its content. In an animation, it keeps the largest size
    that it ever needs.

    Args:
        title: The title.
        content: Shapes to stack below the title.
        key: The name by which overlays and animations refer to it. They can also use
            the title, if that is unique.
        node: The simulated node that it stands for, which is also its default key.
            In a scene, messages travel to it, and it shows crashes and pauses.
        tone: Its colour.
        cue: Whether to add the tone's tick, cross or dashed outline.
        dashed: Whether the outline is dashed.
        badge: A word on its top edge, such as "leader".
        shape: Its outline.
        align: The horizontal alignment of the title and content.
        width: The minimum width in pixels. Text wraps at this width.
        height: The minimum height.
    """

    title: str | float = ""
    content: Content = None
    _: KW_ONLY
    key: str | None = None
    node: str = ""
    tone: Tone = None
    cue: bool = True
    dashed: bool = False
    badge: str = ""
    shape: Literal["box", "pill", "circle"] = "box"
    align: Align = "center"
    width: float = 0
    height: float = 0

    def __post_init__(self) -> None:
        freeze(self, title=as_label(self.title), content=flatten(self.content))
        if self.key is None and self.node:
            freeze(self, key=self.node)
        tone_class(self.tone)

    def measure(self, context: Context) -> Block:
        name = self.key or str(self.title)
        padding = {"box": 12, "pill": 18, "circle": 9}[self.shape]
        room = min(self.width or context.width, context.width) - 2 * padding
        inner = context._replace(width=room, owner=f"{context.owner}/{name}")
        body = stack(self._parts, inner, 5, self.align)
        width = max(min(self.width, context.width), body.width + 2 * padding)
        width = max(width, text_width(self.badge, bold=True) + 12)
        height = max(self.height, body.height + 20)
        if self.shape == "circle":
            width = height = max(width, height)
        size = _steady(context, name, width, height)

        def paint(parent: Pen, rect: Rect) -> None:
            if self.shape == "circle":
                rect = Rect.centred(rect.cx, rect.cy, size.width, size.height)
            pen = self._paint_frame(parent, rect)
            area = Rect(
                rect.x + padding,
                rect.y + 10,
                rect.width - 2 * padding,
                rect.height - 20,
            )
            if self.children and self.shape == "box":  # Keep titles in a row level.
                area = area._replace(height=body.height)
            paint_within(body, pen, area, self.align)

        return Block(size.width, size.height, paint)

    @cached_property
    def _parts(self) -> tuple[Shape, ...]:
        """The title, if there is one, followed by the content."""
        title = Text(self.title, bold=True, size=TITLE_SIZE, align=self.align)
        return (title, *self.children) if self.title else self.children

    def _paint_frame(self, parent: Pen, rect: Rect) -> Pen:
        """Paint the outline and badge, and return the pen for the content."""
        pen = parent.child(self.key, str(self.title))
        pen.anchor(self.key, str(self.title), rect, self.shape == "circle")
        pen.sheet.obstacles.append(rect)
        status = pen.sheet.status.get(self.node, "")
        is_off = status in ("down", "not started")
        tone = "muted" if is_off else self.tone
        radius = 8 if self.shape == "box" else rect.height / 2
        outline = _outline("box", tone, self.dashed or is_off, self.cue)
        pen.rect("", rect, outline, radius, self.node)
        if self.node:
            pen.sheet.nodes[self.node] = rect
            pen.anchor(self.node, "", rect, self.shape == "circle")
        if self.cue:
            _paint_cue(pen, rect, tone, max(2, radius * 0.3))
        badge, badge_tone = {
            "down": ("down", "failed"),
            "paused": ("paused", "pending"),
            "not started": ("not started", "muted"),
        }.get(status, (self.badge, self.tone))
        if badge:
            width = text_width(badge, bold=True) + 12
            pill = Rect.centred(rect.cx, rect.y - 2, width, 18)
            above = pen._replace(layer=pen.layer + 3)
            above.rect("badge", pill, f"solid {tone_class(badge_tone)}", 9)
            above.text("badge-text", pill, badge, "bold inverse")
        return pen._replace(faded=pen.faded or is_off)

    def describe(self) -> list[str]:
        title = ", ".join(filter(None, [str(self.title), self.badge]))
        return _titled(with_tone(title, self.tone), self.children)

    def titles(self) -> dict[str, str]:
        title = " ".join(str(self.title).split())
        own = {self.key: title} if self.key and title else {}
        return super().titles() | own


def _titled(title: str, children: Iterable[Shape]) -> list[str]:
    parts = [" ".join(title.split()), ", ".join(describe_all(children))]
    return list(filter(None, [": ".join(filter(None, parts))]))


@dataclass(frozen=True)
class Group(Framed):
    """A labelled area around related shapes, such as a data centre or "on disk".

    Without a tone it has a dashed outline; with one it is a tinted band. Groups in the
    same row or column are equally large across it.

    Args:
        title: The label in its top left corner.
        content: Shapes to stack inside.
        key: The name by which overlays and animations refer to it.
        tone: Its colour.
        gap: The distance between the shapes, in pixels.
        align: Their horizontal alignment.
    """

    title: str = ""
    content: Content = None
    _: KW_ONLY
    key: str | None = None
    tone: Tone = None
    gap: float = 14
    align: Align = "center"

    fills = True

    def measure(self, context: Context) -> Block:
        name = self.key or self.title
        padding = 10 if context.narrow else 14
        room = context.width - 2 * padding
        inner = context._replace(width=room, owner=f"{context.owner}/{name}")
        is_band = self.tone is not None
        tone = self.tone if is_band else "muted"
        title = Text(self.title, tone=tone, bold=is_band, align="start").measure(inner)
        body = stack(self.children, inner, self.gap, self.align)
        top = title.height + 20 if self.title else padding
        width = max(title.width, body.width) + 2 * padding
        size = _steady(context, name, width, top + body.height + padding)
        style = f"band {tone_class(self.tone)}" if is_band else "frame dashed"

        def paint(parent: Pen, rect: Rect) -> None:
            pen = parent.child(self.key, self.title)
            pen.anchor(self.key, self.title, rect)
            pen.rect("", rect, style, 12)
            left = rect.x + padding
            title.paint(pen, Rect(left, rect.y + 9, title.width, title.height))
            height = rect.height - top - padding
            area = Rect(left, rect.y + top, rect.width - 2 * padding, height)
            paint_within(body, pen, area, self.align)

        return Block(size.width, size.height, paint)

    def describe(self) -> list[str]:
        return [f"{self.title}:"] * bool(self.title) + describe_all(self.children)


@dataclass(frozen=True)
class Bar(Shape):
    """A horizontal gauge, such as the length of a queue or the time left on a lease.

    Args:
        value: The current level.
        capacity: The level at which the bar is full.
        label: Text to the right of the bar.
        key: The name by which overlays and animations refer to it.
        tone: The colour of the filled part.
        width: The length of the full bar, in pixels.
    """

    value: float
    capacity: float = 1
    label: str = ""
    _: KW_ONLY
    key: str | None = None
    tone: Tone = "new"
    width: float = 120

    def __post_init__(self) -> None:
        if not self.capacity > 0:
            raise ValueError(f"capacity is {self.capacity!r}: it must be positive")

    def measure(self, context: Context) -> Block:
        label_width = text_width(self.label) + 8 if self.label else 0
        length = max(30, min(self.width, context.width - label_width))

        def paint(parent: Pen, rect: Rect) -> None:
            pen = parent.child(self.key, "bar")
            track = Rect(rect.x, rect.cy - 6, length, 12)
            pen.anchor(self.key, "", track)
            pen.sheet.obstacles.append(track)
            pen.rect("", track, "track", 4)
            filled = track._replace(
                width=length * clamp(self.value / self.capacity, 0, 1)
            )
            above = pen._replace(layer=pen.layer + 1)
            above.rect("level", filled, f"level {tone_class(self.tone)}", 4)
            if self.label:
                place = Rect(track.right + 8, rect.y, label_width - 8, rect.height)
                pen.text("label", place, self.label, "start")

        return Block(length + label_width, line_height() if self.label else 12, paint)

    def describe(self) -> list[str]:
        return [self.label or f"{self.value:g} of {self.capacity:g}"]


def step_number(number: int | str, tone: Tone) -> Block:
    """Return a number in a filled circle."""
    text = str(number)

    def paint(parent: Pen, rect: Rect) -> None:
        pen = parent.child(None, f"step {text}")._replace(layer=LABEL_LAYER)
        pen.rect("", rect, f"solid {tone_class(tone)}", STEP_SIZE / 2)
        pen.text("number", rect, text, "bold inverse")

    return Block(max(STEP_SIZE, text_width(text, bold=True) + 6), STEP_SIZE, paint)


@dataclass(frozen=True)
class Steps(Shape):
    """A numbered list that explains the numbered arrows of a diagram.

    Args:
        steps: One sentence for each step, or a pair of a sentence and a tone.
    """

    steps: Iterable[str | tuple[str, Tone]]

    def __post_init__(self) -> None:
        freeze(self, steps=tuple(self.steps))

    def _entries(self) -> list[tuple[str, Tone]]:
        return [(step, "new") if isinstance(step, str) else step for step in self.steps]

    def measure(self, context: Context) -> Block:
        inner = context._replace(width=context.width - STEP_SIZE - 8)
        rows = []
        for number, (text, tone) in enumerate(self._entries(), start=1):
            parts = [
                step_number(number, tone),
                Text(text, align="start").measure(inner),
            ]
            rows.append(line_up(parts, 8, "center", vertical=False))
        return line_up(rows, 4, "start", vertical=True)

    def describe(self) -> list[str]:
        entries = enumerate(self._entries(), start=1)
        return [f"{number}. {text}" for number, (text, _) in entries]
