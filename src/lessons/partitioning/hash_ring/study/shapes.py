"""Shapes for drawing a hash ring. Positions are fractions of the ring, from 0 to 1."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from math import ceil, cos, pi, sin

from lessons.viz.draw import At, Canvas, Chip, Content, Line, Space, Text

RADIUS = 92  # Of the middle of the band, in pixels.
INSIDE = RADIUS - 19  # The radius of key dots and lookup arrows.
OUTSIDE = RADIUS + 34  # The radius of labels.
RESOLUTION = 720  # Ranges are rounded to half a degree, to limit their number.
MAX_TICKS = 64
MIN_LABELLED = 0.035  # Shorter ranges have no room for their owner's name.

Tokens = Mapping[str, Sequence[float]]
# The node, start and end, as fractions of the ring. The end may exceed 1.
Arc = tuple[str, float, float]


def arcs_of(tokens: Tokens) -> Iterator[Arc]:
    """Yield the arcs of the ring, merging neighbours with the same owner."""
    ends = sorted(
        (place, name) for name, positions in tokens.items() for place in positions
    )
    borders = [place for place, _ in ends]
    changes = [
        at for at in range(len(ends)) if ends[at][1] != ends[(at + 1) % len(ends)][1]
    ]
    if not changes:
        yield ends[0][1], 0.0, 1.0
    for number, at in enumerate(changes):
        before = changes[number - 1]
        start = borders[before]
        end = borders[at]
        yield ends[at][1], start, end if end > start else end + 1.0


def point(position: float, radius: float) -> tuple[float, float]:
    """Return the coordinates of a position, which increases clockwise from the top."""
    angle = 2 * pi * position
    return round(radius * sin(angle), 1), round(-radius * cos(angle), 1)


def curve(start: float, end: float, radius: float) -> list[tuple[float, float]]:
    """Return points on the circle, clockwise from ``start`` to ``end``."""
    length = (end - start) % 1 or 1
    steps = ceil(length * 60)
    return [point(start + length * n / steps, radius) for n in range(steps + 1)]


def band(
    start: float, end: float, tone: int | str, radius: float = RADIUS, width: float = 16
) -> Content:
    """Draw a range of the ring, unless it is too short to see."""
    first = round(start * RESOLUTION)
    last = round(end * RESOLUTION)
    if first == last:
        return None
    outer = curve(first / RESOLUTION, last / RESOLUTION, radius + width / 2)
    inner = curve(first / RESOLUTION, last / RESOLUTION, radius - width / 2)
    return Line(outer + inner[::-1], tone=tone, filled=True)


def moved_band(start: float, end: float, tone: int | str) -> Content:
    """Mark a range that changed owner with a thin band outside the ring."""
    return band(start, end, tone, RADIUS + 17, 6)


def dot(position: float, tone: int | str, size: float = 8) -> At:
    """Draw a key as a dot inside the ring."""
    mark = Chip("", tone=tone, cue=False, width=size, height=size)
    return At(*point(position, INSIDE), mark)


def lookup(start: float, end: float) -> Content:
    """Draw an arrow clockwise from a key to a token."""
    neck = end - min(0.02, (end - start) % 1)
    head = [point(neck, INSIDE - 5), point(end, INSIDE), point(neck, INSIDE + 5)]
    return [Line(curve(start, end, INSIDE), tone="new"), Line(head, tone="new")]


def ring(tokens: Tokens, extras: Content = None, *, names: bool = True) -> Canvas:
    """Draw each range in the colour of its owner, with a tick for every token.

    Args:
        tokens: The positions of each node's tokens. Nodes are coloured in this order,
            and one without tokens still uses up a colour.
        extras: More shapes for the canvas, whose origin is the centre of the ring.
        names: Whether to write the owner's name beside each long range.
    """
    tones = {node: number for number, node in enumerate(tokens)}
    shapes: list[Content] = []
    for node, start, end in arcs_of(tokens):
        shapes.append(band(start, end, tones[node]))
        if names and end - start >= MIN_LABELLED:
            name = Text(node[:3], bold=True)
            shapes.append(At(*point((start + end) / 2, OUTSIDE), name))
    positions = [position for each in tokens.values() for position in each]
    if len(positions) <= MAX_TICKS:
        for position in positions:
            ends = [point(position, RADIUS - 12), point(position, RADIUS + 12)]
            shapes.append(Line(ends))
    # Invisible corners keep the ring still when its labels change.
    corners = [
        At(side * (OUTSIDE + 22), side * (OUTSIDE + 12), Space(1, 1))
        for side in (-1, 1)
    ]
    return Canvas([corners, shapes, extras])
