"""The minimal service, its naive variants, and the chapter's worked examples."""

from __future__ import annotations

from dataclasses import replace

import pytest

from lessons.agreement.coordination import acquire_leadership
from lessons.agreement.coordination.study import minimal_scenarios as scenarios
from lessons.agreement.coordination.study.checks.naive import finds_its_old_node
from lessons.agreement.coordination.study.minimal_naive import (
    IgnoresZxid,
    QueuesNotifications,
)
from lessons.check import sweep
from lessons.minimal.coordination import Command, Session, Tree
from lessons.sim import script
from tests.agreement.coordination.world import audited_cluster


@pytest.mark.parametrize(
    "command",
    [
        Command("create", "/a", session=1),
        Command("create", "/missing/child", session=1),
        Command("create", "/a/ephemeral/child", session=1),
        Command("create", "/b", session=9, ephemeral=True),
        Command("set", "/missing", "x", session=1),
        Command("delete", "/a", session=1),
    ],
)
def test_invalid_write_changes_no_znode(command: Command) -> None:
    tree = Tree()
    tree.apply(Command("open"))
    tree.apply(Command("create", "/a", session=1))
    tree.apply(Command("create", "/a/ephemeral", session=1, ephemeral=True))
    before = repr((tree.znodes, tree.modified))
    assert tree.apply(command) is None
    assert repr((tree.znodes, tree.modified)) == before


def test_queued_notification_gives_a_mixed_configuration() -> None:
    violation = scenarios.config_update(QueuesNotifications).run(0.8).violation
    assert violation is not None and violation.invariant == "AtomicConfig"
    sim = scenarios.config_update(Session)
    assert sim.run(0.8).violation is None
    assert sim.state["alice"].settings == "v2, v2"


@pytest.mark.parametrize(("design", "value"), [(Session, "v2"), (IgnoresZxid, "v1")])
def test_read_at_a_lagging_follower(design: type[Session], value: str) -> None:
    sim = scenarios.read_after_write(design)
    sim.run(0.5)
    assert sim.state["alice"].values == (("/config/a", value),)


def test_candidate_does_not_lead_when_a_waiting_predecessor_crashes() -> None:
    sim = scenarios.election()
    sim.run(1.69)
    assert sim.state["carol"].watching == ("/election/c0000000000",)
    assert sim.run(3.0).violation is None
    assert sim.state["carol"].leads == 9


def test_session_survives_a_restart_of_the_leader() -> None:
    steps = "0.05 alice lead; 0.3 crash n1; 0.4 restart n1"
    sim = scenarios.scripted(Session, ["alice"], steps)
    sim.run(3.0)
    assert sim.state["alice"].leads


@pytest.mark.extended
def test_invariants_hold_under_random_faults() -> None:
    assert not sweep(scenarios.MINIMAL_SWEEP, range(15)).failures


@pytest.mark.extended
@pytest.mark.parametrize("design", [IgnoresZxid, QueuesNotifications])
def test_random_faults_expose_naive_sessions(design: type[Session]) -> None:
    naive = replace(scenarios.MINIMAL_SWEEP, parameters={"design": design})
    assert sweep(naive, range(10)).failures


@pytest.mark.parametrize("design", [acquire_leadership, finds_its_old_node])
def test_only_the_naive_recipe_elects_two_leaders(design) -> None:
    sim = audited_cluster(design)
    steps = "0.35 alice open; 0.35 bob open; 0.7 alice lead; 0.8 bob lead; "
    steps += "1.0 crash alice; 1.1 restart alice; 1.2 alice open; 1.4 alice lead"
    sim.apply(script(steps))
    assert ("OneLeader" in str(sim.run(3.0).violation)) is (
        design is finds_its_old_node
    )


def test_a_leader_that_is_paused_beyond_its_session_violates_no_invariant() -> None:
    sim = audited_cluster()
    steps = "0.35 alice open; 0.35 bob open; 0.7 alice lead; 0.8 bob lead; "
    sim.apply(script(steps + "1.0 pause alice; 3.0 resume alice"))
    assert sim.run(2.9).violation is None
    assert sim.state["bob"].leads
    assert sim.run(3.5).violation is None
    assert not sim.state["alice"].leads


def test_a_paused_minimal_leader_stops_leading_when_it_resumes() -> None:
    steps = "0.05 alice lead; 0.15 bob lead; 0.5 pause alice; 2 resume alice"
    sim = scenarios.scripted(Session, ("alice", "bob"), steps)
    assert sim.run(2.5).violation is None
    assert sim.state["bob"].leads and not sim.state["alice"].leads
