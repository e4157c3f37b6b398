"""The minimal store, the CAP scenario and the measurements."""

from __future__ import annotations

import pytest

from lessons.minimal.consistency_models import SessionClient
from lessons.replication.consistency_models.study.checks import scenarios
from lessons.replication.consistency_models.study.checks.naive import NoToken
from lessons.replication.consistency_models.study.histories import verdicts
from lessons.sim import Simulation, script
from tests.edits import defined_on_page


def reads(sim: Simulation, until: float = 2.0) -> list[object]:
    history = sim.run(until=until).history()
    return [op.value for op in history if op.name == "get"]


def test_a_token_keeps_the_comment_from_vanishing() -> None:
    assert reads(scenarios.vanishing_comment(NoToken)) == ["Sunny here!", 0]
    assert reads(scenarios.vanishing_comment()) == ["Sunny here!"] * 2


def test_replayed_messages_do_not_undo_a_newer_write() -> None:
    sim = scenarios.cluster()
    sim.apply(script("0.01 alice put x 1; 0.1 alice put x 2; 0.2 restart leader"))
    sim.at(0.5).replay_messages(100)
    sim.run(until=1.0)
    for name in ("leader", "f1", "f2"):
        assert [entry.value for entry in sim.state[name].log] == [1, 2]


def test_a_restarted_follower_holds_a_read_until_it_has_caught_up() -> None:
    sim = scenarios.cluster()
    sim.apply(script("0.01 alice put x 1; 0.5 restart f1; 0.51 alice get x f1"))
    assert reads(sim) == [1]


@pytest.mark.parametrize(
    ("replica", "outcome", "linearizable"),
    [("f2", "ok", False), ("leader", "unknown", True)],
)
def test_a_partitioned_read_is_stale_or_unanswered(
    replica: str, outcome: str, linearizable: bool
) -> None:
    history = scenarios.partitioned(replica).run(until=2.0).history()
    assert history[-1].outcome == outcome
    assert verdicts(history)["linearizable"] is linearizable


def test_read_latency_is_one_round_trip_unless_the_follower_must_wait() -> None:
    latency = defined_on_page("consistency_models", "read_latency")
    assert latency(NoToken, "f1", 0.0) == pytest.approx(0.002)
    assert latency(SessionClient, "leader", 0.0) == pytest.approx(0.08)
    assert latency(SessionClient, "f1", 0.0) == pytest.approx(0.051, abs=0.02)
