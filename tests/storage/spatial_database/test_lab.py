"""The lab's close-up shows the whole query, wherever it is on the earth."""

from itertools import product

import pytest

from lessons.storage.spatial_database import BBox
from lessons.storage.spatial_database.study.lab import STYLES, SpatialBoard
from lessons.storage.spatial_database.study.shapes import Dot, Path
from lessons.viz.draw.geometry import Rect


@pytest.mark.parametrize("latitude", [-90, -70, -18, 46, 60, 84, 90])
def test_the_close_up_shows_the_whole_circle_and_its_cities(latitude: int) -> None:
    board = SpatialBoard()
    for longitude, km, height in product((-180, 10, 176), (1000, 4000), (164, 320)):
        board.centre = (longitude, latitude)
        board.ask_radius(km)
        _, shown = board.close_up(Rect(0, 0, 310, height))
        dots = [each for each in shown.features if isinstance(each, Dot)]
        for name, style in STYLES.items():
            assert sum(dot.style == style for dot in dots) == len(board.cities[name])
        paths = [each for each in shown.features if isinstance(each, Path)]
        (circle,) = next(path.chains for path in paths if path.style == "line")
        assert all(shown.extent.covers(BBox(*at, *at)) for at in circle)
