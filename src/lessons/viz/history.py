"""A figure of a client history, with a lane per client and a bar per operation."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from lessons.node.plain_data import counted
from lessons.viz import svg
from lessons.viz.alt_text import listed
from lessons.viz.html_helpers import escape, image
from lessons.viz.label_layout import text_width
from lessons.viz.portable import portable
from lessons.viz.saving import Saveable

WIDTH = 880  # The maximum width, unless required bars need more.
# The left margin, the right margin and the minimum gap between two times.
GUTTER = 84.0
EDGE = 30.0
GAP = 14.0
TOP = 34.0
LOW_TOP = 8.0
ROW = 46.0
BAR = 24.0
AXIS = 22.0
LINE = 17.0
STYLE = (
    "<style>.core{stroke-width:3}.maybe,.gone{fill:var(--paper);stroke:var(--soft);"
    "stroke-dasharray:4 3}"
    ".gone{stroke-dasharray:1 3}</style>"
)
CORE = "fault core"
PLAIN = "band"
MAYBE = "maybe"
FAILED = "gone"


@dataclass(frozen=True, slots=True, eq=False)
class Bar:
    """One operation of a history.

    Attributes:
        client: The client that called the operation.
        label: The text in the bar.
        called: The time of the call.
        returned: The time of the return, or None if it never returned.
        style: One of ``CORE``, ``PLAIN``, ``MAYBE`` and ``FAILED``.
        point: The linearization point, if known.
        number: The position in the linearization, if known.
        must: Whether to draw the bar even if the figure becomes too wide.
    """

    client: str
    label: str
    called: float
    returned: float | None
    style: str = PLAIN
    point: float | None = None
    number: int | None = None
    must: bool = False


class HistoryPicture(Saveable):
    """A history drawn as bars from call to return, with one lane per client.

    Args:
        bars: The operations. If they do not all fit, the figure shows the required bars
            and the first of the others.
        caption: Text below the figure.
        window: A time interval to highlight as having no valid order.
        notes: A list shown below the caption.
        unit: The unit of the times, or "line" for line numbers.
    """

    def __init__(
        self,
        bars: Sequence[Bar],
        caption: str,
        *,
        window: tuple[float, float] | None = None,
        notes: Sequence[str] = (),
        unit: str = "s",
    ) -> None:
        self.bars = list(bars)
        self.caption = caption
        self.window = window
        self.notes = list(notes)
        self.unit = unit

    def __repr__(self) -> str:
        return f"HistoryPicture({self.caption!r})"

    def svg(self) -> str:
        """Return the figure as portable SVG. The output is deterministic."""
        return portable(_Drawing(self).svg(), title=self.alt())

    def alt(self) -> str:
        """Return the figure's alt text."""
        clients = list(dict.fromkeys(bar.client for bar in self.bars))
        said = (
            f"History of {counted(len(self.bars), 'operation')} of "
            f"{counted(len(clients), 'client')}"
        )
        core = [
            f"{bar.label} of {bar.client}" for bar in self.bars if bar.style == CORE
        ]
        order = [
            bar.label
            for bar in sorted(self.bars, key=lambda bar: bar.number or 0)
            if bar.number is not None
        ]
        return ". ".join(
            [
                f"{said}: {listed(clients)}",
                *([f"Conflicting operations: {listed(core)}"] if core else []),
                *([f"They take effect in the order {listed(order)}"] if order else []),
                self.caption,
            ]
        )

    def html(self) -> str:
        """Return the image with its alt text, caption and notes."""
        notes = "".join(f"<li>{escape(note)}</li>" for note in self.notes)
        below = escape(self.caption) + (f"<ul>{notes}</ul>" if notes else "")
        shown = image(_Drawing(self).svg().encode(), "image/svg+xml", self.alt())
        return (
            f'<figure class="lesson-diagram mathjax_ignore">{shown}'
            f"<figcaption>{below}</figcaption>"
            "</figure>"
        )

    def _repr_html_(self) -> str:
        return self.html()


class _Drawing:
    """The layout of a history: a column per time, and one or more rows per client."""

    def __init__(self, picture: HistoryPicture) -> None:
        self.window = picture.window
        self.unit = picture.unit
        self.bars, self.x = _fitting(picture.bars)
        self.footnotes = list(footnotes(self.bars, len(picture.bars)))
        self.right = _right(self.bars, self.x)
        self.width = max(self.right + 8, 360.0)
        self.rows = list(self._rows())
        self.top = TOP if self.window else LOW_TOP
        self.y = {
            bar: self.top + ROW * (row + 0.5)
            for row, bars in enumerate(self.rows)
            for bar in bars
        }
        self.bottom = self.top + ROW * len(self.rows)

    def _rows(self) -> Iterator[list[Bar]]:
        """Split each client's bars into rows in which no bars overlap."""
        for client in dict.fromkeys(bar.client for bar in self.bars):
            rows: list[list[Bar]] = []
            for bar in (bar for bar in self.bars if bar.client == client):
                free = (row for row in rows if self._end(row[-1]) <= self.x[bar.called])
                row = next(free, None)
                if row is None:
                    rows.append(row := [])
                row.append(bar)
            yield from rows

    def _end(self, bar: Bar) -> float:
        return (
            self.right
            if bar.returned is None
            else max(self.x[bar.returned], self.x[bar.called] + _room(bar))
        )

    def svg(self) -> str:
        parts = [
            *self._window(),
            *self._lanes(),
            *(part for bar in self.bars for part in self._bar(bar)),
        ]
        parts += [*self._axis(), *self._footnotes()]
        height = self.bottom + AXIS + LINE * len(self.footnotes) + 6
        paper = svg.bar(
            self.width / 2, height / 2, self.width - 1, height - 1, "paper", 8
        )
        size = (
            f'viewBox="0 0 {svg.num(self.width)} {svg.num(height)}" '
            f'width="{svg.num(self.width)}" '
        )
        return (
            f'<svg xmlns="http://www.w3.org/2000/svg" {size}height="{svg.num(height)}">'
            f"{svg.STYLE}{STYLE}{paper}{''.join(parts)}</svg>"
        )

    def _window(self) -> Iterator[str]:
        """Draw and label the interval that has no valid order."""
        if self.window is None:
            return
        begin, end = (self.x[time] for time in self.window)
        for x in (begin - 5, end + 5):
            yield svg.line(x, self.top - 8, x, self.bottom, "world")
        words = "no valid order"
        middle = max((begin + end) / 2, text_width(words, 12.5) / 2 + 14)
        yield svg.bar(
            middle, self.top - 16, text_width(words, 12.5) + 16, 20, "broken", 10
        )
        yield svg.text(middle, self.top - 12, words, "onbroken", "middle")

    def _lanes(self) -> Iterator[str]:
        named: set[str] = set()
        for bars in self.rows:
            y = self.y[bars[0]]
            yield svg.line(GUTTER - 8, y, self.right, y, "off")
            if bars[0].client not in named:
                named.add(bars[0].client)
                yield svg.text(14, y + 4, bars[0].client, "name")

    def _bar(self, bar: Bar) -> Iterator[str]:
        """Draw a labelled bar, which extends to the edge if it never returned."""
        begin = self.x[bar.called]
        end = self._end(bar)
        y = self.y[bar]
        yield svg.bar(
            (begin + end) / 2,
            y,
            end - begin,
            BAR,
            bar.style,
            0 if bar.returned is None else 5,
        )
        yield svg.text(
            begin + 6,
            y + (4 if bar.point is None else 1),
            bar.label,
            "strong" if bar.style == CORE else "",
        )
        if bar.point is not None:
            x = self._between(bar.point)
            yield svg.dot(x, y + BAR / 2 + 4, 8.5, "number")
            yield svg.text(x, y + BAR / 2 + 8, str(bar.number), "onnumber", "middle")

    def _between(self, time: float) -> float:
        """Interpolate the x coordinate of a time between two columns."""
        before = max((each for each in self.x if each <= time), default=time)
        after = min((each for each in self.x if each >= time), default=before)
        if after <= before:
            return self.x[before]
        share = (time - before) / (after - before)
        return self.x[before] + share * (self.x[after] - self.x[before])

    def _axis(self) -> Iterator[str]:
        """Draw as many time labels as fit."""
        last = -100.0
        for time, x in self.x.items():
            words = (
                f"{time:.6g} {self.unit}" if self.unit != "line" else f"line {time:g}"
            )
            if x - last >= text_width(words, 11) + 12:
                yield svg.text(x, self.bottom + 14, words, "soft", "middle")
                last = x

    def _footnotes(self) -> Iterator[str]:
        for row, words in enumerate(self.footnotes):
            yield svg.text(14, self.bottom + AXIS + 12 + LINE * row, words, "soft")


def footnotes(shown: Sequence[Bar], total: int) -> Iterator[str]:
    """Yield the legend, and a note on omitted operations."""
    if any(bar.number is not None for bar in shown):
        yield "Numbers show the order in which the operations take effect."
    if any(bar.style == MAYBE for bar in shown):
        yield "Dashed: may or may not have taken effect."
    if any(bar.style == FAILED for bar in shown):
        yield "Dotted: failed and had no effect."
    if total > len(shown):
        yield f"{counted(total - len(shown), 'more operation')}: not shown."


def _fitting(bars: Sequence[Bar]) -> tuple[list[Bar], dict[float, float]]:
    """Choose the bars that fit, and return them with their columns."""
    chosen = {number for number, bar in enumerate(bars) if bar.must}
    for number in range(len(bars)):
        more = [bars[each] for each in sorted(chosen | {number})]
        if _right(more, columns(more)) > WIDTH - 8:
            break
        chosen.add(number)
    shown = [bars[each] for each in sorted(chosen)]
    return shown, columns(shown)


def columns(bars: Sequence[Bar]) -> dict[float, float]:
    """Map each time to an x coordinate, leaving room for every bar's label."""
    positions: dict[float, float] = {}
    x = GUTTER
    for time in sorted(
        {
            time
            for bar in bars
            for time in (bar.called, bar.returned)
            if time is not None
        }
    ):
        fitting = [
            positions[bar.called] + _room(bar)
            for bar in bars
            if bar.called < time == bar.returned
        ]
        positions[time] = max([x, *fitting])
        x = positions[time] + GAP
    return positions


def _right(bars: Sequence[Bar], positions: dict[float, float]) -> float:
    """The right end of the lanes."""
    return (
        max(
            [
                GUTTER,
                *positions.values(),
                *(positions[bar.called] + _room(bar) for bar in bars),
            ]
        )
        + EDGE
    )


def _room(bar: Bar) -> float:
    """The width that a bar needs for its label."""
    return text_width(bar.label, 12 if bar.style == CORE else 11) + 14
