"""Exhaustive exploration of small clusters finds no safety violation."""

from __future__ import annotations

import pytest

from lessons.agreement.raft import Raft, RaftConfig
from lessons.agreement.raft.study.checks.audit import with_initial_log
from lessons.agreement.raft.study.checks.invariants import SAFETY
from lessons.agreement.raft.study.checks.schedules import MODEL_CHECKS
from lessons.check import Explorer
from lessons.sim import Constant, DiskModel, Link, Simulation


@pytest.mark.long
@pytest.mark.extended
def test_no_schedule_elects_two_leaders() -> None:
    found = MODEL_CHECKS[0].check.explore(Raft, depth=None)
    assert found.outcome == "exhausted" and found.states > 50_000


def behind() -> Simulation:
    """n1 leads with n2, has executed three entries and compacted them; n3 was down, has
    nothing, and is back at 0.3.
    """
    sim = Simulation(
        1, network=Link(Constant(0.001)), disk=DiskModel(keep=0.0), invariants=SAFETY
    )
    for name, timeout, terms in (
        ("n1", 0.15, (1, 1)),
        ("n2", 9.0, (1, 1)),
        ("n3", 9.0, ()),
    ):
        options = RaftConfig(
            election_timeout=(timeout, timeout),
            compact_after=2,
            chunk_size=2,
            pre_vote=False,
            check_quorum=False,
        )
        sim.add(
            name,
            with_initial_log(Raft),
            terms=terms,
            term=1,
            voters=("n1", "n2", "n3"),
            options=options,
        )
    sim.at(0.0).crash("n3")
    sim.at(0.3).restart("n3")
    return sim


@pytest.mark.extended
def test_safety_holds_under_every_schedule_of_snapshot_chunks() -> None:
    found = Explorer(behind, after=0.301, timers={"n1.broadcast_heartbeat": 2}).run()
    assert found.outcome == "exhausted" and found.states > 500
