"""The wrong workers are compared with the code on the page."""

import pytest

from lessons.classroom.differences import design_diff
from lessons.operations.workflow.study import minimal_scenarios as shop


@pytest.mark.parametrize("design", [shop.NoReplay, shop.UncheckedReplay])
def test_the_difference_shows_replay_and_no_display_code(design: type) -> None:
    difference = design_diff(design, shop.ShopWorker)
    assert "-    return replay(" in difference
    assert "cursor" not in difference
