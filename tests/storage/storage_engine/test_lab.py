"""The lab's power cuts, and the chapter's comparison of strategies."""

from itertools import product

import pytest

from lessons.lab import Stage
from lessons.storage.storage_engine.study.lab import CORRECT, DESIGNS
from lessons.storage.storage_engine.study.lab.model import (
    FATES,
    SCRIPTS,
    PowerCut,
    Recording,
)
from lessons.storage.storage_engine.study.lab.view import draw_power_cut
from lessons.storage.storage_engine.study.tradeoffs import STRATEGIES, measure_strategy


@pytest.mark.parametrize("design", DESIGNS.values())
def test_only_the_correct_tree_survives_every_cut_of_the_lab(design: type) -> None:
    survives = True
    for script in SCRIPTS:
        recording = Recording(design, script)
        for at in range(len(recording.names) + 1):
            unsynced = [recording.names[n] for n in PowerCut(recording, at, {}).fates]
            for fates in product(FATES, repeat=len(unsynced)):
                cut = PowerCut(recording, at, dict(zip(unsynced, fates, strict=True)))
                survives &= cut.rows is not None and not cut.loses_data
                draw_power_cut(cut, Stage())
    assert survives == (design is DESIGNS[CORRECT])


@pytest.mark.extended
def test_more_compaction_costs_writes_and_saves_reads_and_space() -> None:
    writes, reads, space = zip(*map(measure_strategy, STRATEGIES), strict=True)
    assert list(writes) == sorted(writes)
    assert list(reads) == sorted(reads, reverse=True)
    assert list(space) == sorted(space, reverse=True)
    assert reads[-1] == space[-1] == 1
