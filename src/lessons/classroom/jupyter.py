"""Cells with sliders, which only exist while a Jupyter kernel is running."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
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
        self._first = self._draw()

    def _draw(self, **settings: Any) -> Figure:
        result = self.function(**settings)
        return result if isinstance(result, Figure) else draw(result)

    def live(self) -> Any:
        """Return the sliders and their picture as a widget. This needs ipywidgets."""
        from ipywidgets import HTML, VBox, interactive

        # If the callback displayed the picture, nbval would count it as another output.
        picture = HTML(self._first.html())

        @wraps(self.function)
        def redraw(**settings: Any) -> None:
            html = ""  # After an error, the old picture would not match the sliders.
            try:
                html = self._draw(**settings).html()
            finally:
                picture.value = html

        return VBox([interactive(redraw, **self.controls), picture])

    def _repr_mimebundle_(self, **_: Any) -> dict[str, Any]:
        forms = {
            "text/plain": f"{self._first.text()}\n{NOTE}",
            "text/html": f'{self._first.html()}<p class="lesson-hint">{NOTE}</p>',
        }
        return forms | widget.view(self.live()) if widget.can_run() else forms
