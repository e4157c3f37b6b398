"""Cells with sliders, which only exist while a Jupyter kernel is running."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from lessons.notebook import draw
from lessons.viz import widget
from lessons.viz.draw import Figure

NOTE = "In JupyterLab, this picture has sliders."


class JupyterOnly:
    """Like ipywidgets' ``interact``, but the site and stored outputs get a picture.

    Args:
        function: Returns a figure, or an object that ``lessons.notebook`` can draw.
            Its defaults give the first picture.
        **controls: The range of each parameter, as for ``ipywidgets.interactive``.

    Raises:
        TypeError: The function returns something that cannot be drawn.
    """

    def __init__(self, function: Callable[..., object], **controls: Any) -> None:
        self.function = function
        self.controls = controls
        first = function()
        self._first = first if isinstance(first, Figure) else draw(first)

    def live(self) -> Any:
        """Return the sliders and their picture as a widget. This needs ipywidgets."""
        from ipywidgets import interactive

        return interactive(self.function, {"auto_display": True}, **self.controls)

    def _repr_mimebundle_(self, **_: Any) -> dict[str, Any]:
        forms = {
            "text/plain": f"{self._first.text()}\n{NOTE}",
            "text/html": f'{self._first.html()}<p class="lesson-hint">{NOTE}</p>',
        }
        return forms | widget.view(self.live()) if widget.can_run() else forms
