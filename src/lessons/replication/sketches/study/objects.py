"""The picture of the reader's own Bloom filter: its bits, and how full it is."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil
from typing import TYPE_CHECKING

from lessons.node.plain_data import counted
from lessons.notebook.picture import Picture
from lessons.notebook.values import some
from lessons.viz.draw import Responsive, Sketch
from lessons.viz.draw.geometry import Rect

if TYPE_CHECKING:
    from lessons.minimal import sketches as listing
    from lessons.replication.sketches import BloomFilter

MAX_BITS = 256
CELL = 18
MARGIN = 40  # For the position of each row's first bit.


def draw_listing(bloom: listing.BloomFilter) -> Picture:
    """Draw the listing's filter."""
    size = len(bloom.cells)
    return _picture(bloom, bloom.cells[:MAX_BITS], size, size - bloom.cells.count(0))


def draw_full(bloom: BloomFilter) -> Picture:
    """Draw the full package's filter."""
    bits = [bloom.has(position) for position in range(min(bloom.size, MAX_BITS))]
    return _picture(bloom, bits, bloom.size, bloom.ones)


def _picture(
    bloom: listing.BloomFilter | BloomFilter, bits: Sequence[int], size: int, ones: int
) -> Picture:
    title = f"{type(bloom).__name__} with {ones:,} of {counted(size, 'bit')} set"
    rate = (ones / max(1, size)) ** bloom.hashes
    chance = "below 0.01%" if rate < 0.0001 else f"about {rate:.2%}"
    if ones in (0, size):
        chance = f"{rate:.0%}"
    hashes = counted(bloom.hashes, "hash", "hashes")
    notes = [f"With {hashes}, the chance of a false positive is {chance}."]
    if size > MAX_BITS:
        notes.append(f"Only the first {MAX_BITS} bits are shown.")
    positions = [str(position) for position, bit in enumerate(bits) if bit]
    alt = f"Set in the picture: {some(positions, len(positions), 12) or 'none'}."
    return Picture(title, Responsive(_rows(bits, 32), _rows(bits, 16)), notes, alt=alt)


def _rows(bits: Sequence[int], length: int) -> Sketch:
    width = MARGIN + CELL * min(length, len(bits))
    sketch = Sketch(width, (CELL + 4) * ceil(len(bits) / length))
    for position, bit in enumerate(bits):
        row, column = divmod(position, length)
        rect = Rect(MARGIN + column * CELL, row * (CELL + 4), CELL - 2, CELL + 1)
        if column == 0:
            sketch.text(f"row {row}", MARGIN - 8, rect.cy, f"{position}:", "bold end")
        sketch.rect(f"bit {position}", rect, "solid new" if bit else "band", 3)
        style = "bold inverse" if bit else "muted"
        sketch.text(f"digit {position}", rect.cx, rect.cy, str(int(bit)), style)
    return sketch
