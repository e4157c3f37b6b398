"""Even a narrow table of logs shows the entry that a violation is about."""

from __future__ import annotations

import re
from itertools import islice

import pytest

from lessons.agreement.raft.study import minimal_naive
from lessons.agreement.raft.study.history import History
from lessons.agreement.raft.study.logs import LogTable
from lessons.agreement.raft.study.minimal_scenarios import with_rivals
from lessons.minimal.raft import RaftServer
from lessons.viz.draw import Moment, Sketch
from lessons.viz.draw.geometry import Rect


class Unsaved(RaftServer):
    def persist(self) -> None:
        log = self.log
        self.log = log[:1]
        super().persist()
        self.log = log


@pytest.mark.extended
@pytest.mark.parametrize(
    "design",
    [minimal_naive.NoElectionRestriction, minimal_naive.RepliesBeforeCommit, Unsaved],
)
def test_the_columns_follow_the_violation(design: type[RaftServer]) -> None:
    runs = (with_rivals(seed, design).run(0.3) for seed in range(60))
    failing = list(islice((run for run in runs if run.violation), 4))
    assert failing
    for run in failing:
        assert run.violation
        history = History(Moment.at(run, run.end))
        for change in history.moment.changes:
            history.record(change)
        table = LogTable(Sketch(200, 400), history, Rect(0, 0, 200, 400))
        (index,) = re.findall(r"(?:index|entry|at) (\d+)", run.violation.reason)
        assert int(index) in table.indexes, run.violation
