"""Take pictures out of a cell: into files, and into layouts of ipywidgets."""

from __future__ import annotations

from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any

from lessons.viz import widget

IMAGE_SUFFIXES = (".svg", ".png")
PNG_ZOOM = 3  # About 300 dots per inch at the size that the picture has on a page.


class Saveable(ABC):
    """The base class of figures and diagrams."""

    @abstractmethod
    def svg(self) -> str:
        """Return the picture as SVG, in light colours that need no browser."""

    @abstractmethod
    def html(self) -> str:
        """Return the picture and its caption for a page."""

    def save(self, path: str | Path) -> None:
        """Write the picture, without its caption, for a slide or a paper.

        Args:
            path: The file, which must end in ``.svg`` or ``.png``.

        Raises:
            ValueError: It has another suffix.
            ModuleNotFoundError: A PNG needs ``resvg-py``, which is not installed.
        """
        save_image(self.svg(), path)

    def live(self) -> Any:
        """Return a widget, for a container such as ``HBox``. Needs anywidget."""
        return widget.animation_class()(html=self.html())


def suffix_of(path: str | Path, known: tuple[str, ...] = IMAGE_SUFFIXES) -> str:
    """Return a file's suffix in lower case, or raise ValueError if it is not known."""
    suffix = Path(path).suffix.lower()
    if suffix not in known:
        choices = f"{', '.join(known[:-1])} or {known[-1]}"
        raise ValueError(f"path is {str(path)!r}: it must end in {choices}")
    return suffix


def save_image(svg: str, path: str | Path) -> None:
    """Write a portable SVG image in the format that the file's suffix names."""
    data = svg.encode() if suffix_of(path) == ".svg" else _png(svg)
    Path(path).write_bytes(data)


def _png(svg: str) -> bytes:
    try:
        import resvg_py
        from matplotlib import get_data_path
    except ModuleNotFoundError as error:
        raise ModuleNotFoundError(
            "to save a PNG, run `pip install resvg-py matplotlib` on your own "
            "computer. A name that ends in .svg needs neither, and works in a browser",
            name=error.name,
        ) from None
    # On a machine without fonts, such as a container, the text would be left out.
    fonts = str(Path(get_data_path(), "fonts", "ttf"))
    return resvg_py.svg_to_bytes(svg, zoom=PNG_ZOOM, font_dirs=[fonts])
