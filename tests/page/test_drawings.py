"""The drawing kit gives the same result in the browser's Python as in a kernel."""

from __future__ import annotations

import inspect

import drawing_examples
import pytest

from tests.page.inside import AT_HOME, Inside


@pytest.mark.long
def test_a_scene_and_a_figure_are_drawn_identically(inside: Inside) -> None:
    source = inspect.getsource(drawing_examples)
    done = inside.run(
        f"{AT_HOME}\n{source}\nprint(scene().html() + architecture().html())\n0"
    )
    assert done.returncode == 0, f"{done.stdout[-3000:]}{done.stderr[-1000:]}"
    expected = drawing_examples.scene().html() + drawing_examples.architecture().html()
    assert done.stdout.strip() == expected
