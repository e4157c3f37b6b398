"""Saved pictures, as a renderer that is not a browser draws them."""

import re
import sys
from base64 import b64decode
from functools import partial
from pathlib import Path

import pytest
import resvg_py
from PIL import Image

from lessons.viz import Mark, compare, figure, play
from lessons.viz.cycle import CyclePicture
from lessons.viz.draw import Animation, Box, Figure, Scene, Text
from lessons.viz.history import Bar, HistoryPicture
from tests.viz.runs import lost_update

TOTAL = Scene(lambda moment: Box(f"total {moment['counter'].total}"))
PICTURES = {
    "figure": lambda: Figure(Box("a < b", tone="new"), alt="A box & its \0 text"),
    "animation": lambda: Animation([("One.", Box("a"))], alt="A box"),
    "diagram": lambda: lost_update().diagram(),
    "player": lambda: play(lost_update()),
    "scenes": lambda: play(lost_update(), layout=[TOTAL, Scene(lambda _: Box("b"))]),
    "history": lambda: HistoryPicture([Bar("ann", "read", 0, 1)], "A read"),
    "cycle": lambda: CyclePicture([("a", []), ("b", [])], [("rw", "")] * 2, "A cycle"),
}


def dark_share(path: Path) -> float:
    """Return the share of an image's pixels that are dark or transparent."""
    with Image.open(path) as image:
        counts = image.convert("L").histogram()
    return sum(counts[:80]) / sum(counts)


@pytest.mark.parametrize("name", PICTURES)
def test_a_file_is_ink_on_paper_and_the_page_keeps_dark_mode(name, tmp_path) -> None:
    picture = PICTURES[name]()
    picture.save(tmp_path / "a.svg")
    picture.save(str(tmp_path / "a.PNG"))
    assert 0 < dark_share(tmp_path / "a.PNG") < 0.1
    svg = (tmp_path / "a.svg").read_text("utf-8")
    assert not re.search(r"style|class=|var\(|paint-order", svg)
    assert b"dark" in b64decode(re.findall('base64,([^"]+)', picture.html())[0])


@pytest.mark.parametrize("name", PICTURES)
def test_another_suffix_is_refused(name: str, tmp_path: Path) -> None:
    for file in ("a.pdf", "a"):
        with pytest.raises(ValueError, match=r"must end in .*\.svg or \.png"):
            PICTURES[name]().save(tmp_path / file)
    assert not list(tmp_path.iterdir())


def test_a_png_says_what_to_install(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setitem(sys.modules, "resvg_py", None)
    with pytest.raises(ModuleNotFoundError, match="pip install resvg-py"):
        PICTURES["figure"]().save(tmp_path / "a.png")
    assert not list(tmp_path.iterdir())


def test_a_png_has_its_text_on_a_machine_without_fonts(tmp_path, monkeypatch) -> None:
    bare = partial(resvg_py.svg_to_bytes, skip_system_fonts=True)
    monkeypatch.setattr(resvg_py, "svg_to_bytes", bare)
    Figure(Text("Only words"), alt="Words").save(tmp_path / "a.png")
    assert dark_share(tmp_path / "a.png") > 0


def test_a_player_saves_the_chosen_run_at_its_last_mark_or_its_end() -> None:
    runs = (lost_update(), lost_update(broken=False))
    scene = Scene(lambda moment: Box(f"event {moment.event.index}"))
    options = {"layout": [scene], "marks": [Mark(3, "A."), Mark(5, "B.", run=1)]}
    assert ">event 3<" in compare(*runs, **options).svg()
    assert ">event 5<" in compare(*runs, **options).svg(1)
    assert ">event 13<" in compare(*runs, **options, at_end=True).svg()
    with pytest.raises(ValueError, match="run is 2: it must be 0 to 1"):
        compare(*runs).svg(2)


@pytest.mark.extended
def test_a_plot_is_saved_in_both_formats(tmp_path: Path) -> None:
    from matplotlib.figure import Figure as Plot

    plot = Plot(figsize=(1, 1))
    plot.text(0, 0, "x")
    picture = figure(plot, "A letter")
    picture.save(tmp_path / "a.png")
    picture.save(tmp_path / "a.svg")
    assert dark_share(tmp_path / "a.png") > 0
    assert "<title>A letter</title>" in (tmp_path / "a.svg").read_text("utf-8")
