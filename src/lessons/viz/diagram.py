"""A static space-time diagram of one run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from lessons.node.plain_data import counted
from lessons.viz.alt_text import alt_text, verdict_of
from lessons.viz.html_helpers import escape, image
from lessons.viz.player_data import Mark
from lessons.viz.portable import portable
from lessons.viz.saving import Saveable
from lessons.viz.spacetime_svg import picture
from lessons.viz.style import Style

if TYPE_CHECKING:
    from lessons.trace import Trace


class Diagram(Saveable):
    """A static space-time diagram. In a terminal it shows the transcript instead.

    At most 60 events are drawn; see :func:`picture`.

    Args:
        trace: The run to draw.
        caption: Text below the diagram.
        style: How to show nodes and messages.
        marks: Numbered annotations on events.

    Raises:
        ValueError: A mark does not match an event.
    """

    def __init__(
        self,
        trace: Trace,
        *,
        caption: str = "",
        style: Style | None = None,
        marks: Sequence[Mark] = (),
    ) -> None:
        self.trace = trace
        self.caption = caption
        if trace.edited:
            verdict = verdict_of(trace).removesuffix(".")
            self.caption = f"In this run, which uses your edit, {verdict}."
            marks = ()
        self._svg = picture(trace, style, marks)

    def __repr__(self) -> str:
        return f"Diagram({counted(len(self.trace.events), 'event')})"

    def svg(self) -> str:
        """Return the diagram as portable SVG."""
        return portable(self._svg, title=alt_text(self.trace))

    def html(self) -> str:
        """Return the image with its alt text and caption."""
        caption = (
            f"<figcaption>{escape(self.caption)}</figcaption>" if self.caption else ""
        )
        shown = image(self._svg.encode(), "image/svg+xml", alt_text(self.trace))
        return (
            f'<figure class="lesson-diagram mathjax_ignore">{shown}{caption}</figure>'
        )

    def _repr_mimebundle_(self, **_: Any) -> dict[str, str]:
        words = [self.caption] if self.caption else []
        return {
            "text/plain": "\n".join([*words, self.trace.transcript()]),
            "text/html": self.html(),
        }
