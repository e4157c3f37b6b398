"""Tables of recorded benchmarks."""

from __future__ import annotations

import pytest

from lessons.classroom import NotRecorded, recorded


def test_a_recorded_table_says_what_was_measured() -> None:
    shown = recorded("kernel")
    assert "100 nodes" in shown.caption
    assert "Python 3." not in shown.caption
    assert shown.rows[0][0].startswith("lessons.sim")


def test_an_unknown_benchmark_is_rejected_with_the_available_names() -> None:
    with pytest.raises(
        NotRecorded,
        match=(
            r"name is 'speed': the recorded results are .*kernel.*; run python -m "
            r"benchmarks NAME"
        ),
    ):
        recorded("speed")
