"""The lab: its operations, its replay, and the tasks that the chapter sets."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest

from lessons.agreement.raft.server import Role
from lessons.agreement.raft.study.lab import DESIGNS, LAB, raft_lab
from lessons.lab import Command, Session, ask, do, setting
from lessons.node import DiskFull
from lessons.sim import Simulation
from tests.lab.playing import play, wander


def leader(sim: Simulation) -> str:
    (name,) = [
        node.name
        for node in sim.state.values()
        if "role" in node and node.up and node.role is Role.LEADER
    ]
    return name


def a_session(**parameters: Any) -> Simulation:
    """Commands, a change of members, a transfer, a crash, a partition and a query, by
    hand.
    """
    sim = raft_lab(seed=3, servers=3, spares=1, **parameters)
    sim.run(0.5)
    sim.faults.ask("alice", "propose", ["blue"])
    sim.run(0.6)
    sim.faults.ask("alice", "change_members", [["n1", "n2", "n3"], ["n4"]])
    sim.run(0.8)
    sim.faults.ask("alice", "change_members", [["n1", "n2", "n3", "n4"]])
    sim.run(1.0)
    sim.faults.ask("alice", "transfer_leadership", ["n4"])
    sim.run(1.2)
    sim.faults.crash("n4")
    sim.run(2.0)
    sim.faults.isolate(leader(sim))
    sim.faults.restart("n4")
    sim.run(3.0)
    sim.faults.heal()
    sim.faults.ask("alice", "query")
    sim.run(3.5)
    return sim


def test_every_requested_action_is_performed() -> None:
    sim = a_session()
    outcomes = [
        (op.name, op.outcome) for op in sim.trace.history() if op.outcome == "ok"
    ]
    assert outcomes == [
        (name, "ok")
        for name in (
            "Propose",
            "ChangeMembers",
            "ChangeMembers",
            "TransferLeadership",
            "Query",
        )
    ]
    assert sim.trace.history()[-1].value == "blue"
    assert sim.state["n4"].voters == ("n1", "n2", "n3", "n4")
    assert sim.trace.violation is None


def test_seed_parameters_and_actions_give_the_same_run_again() -> None:
    first = a_session(loss=0.05, lease=True)
    again = raft_lab(seed=3, servers=3, spares=1, loss=0.05, lease=True)
    again.apply(action.to_json() for action in first.actions)
    again.run(3.5)
    assert first.trace.diff(again.trace) is None


def test_an_unknown_operator_request_is_rejected() -> None:
    sim = raft_lab()
    sim.run(0.5)
    with pytest.raises(
        ValueError,
        match="no operation 'dance'; available operations: change_members, propose",
    ):
        sim.faults.ask("alice", "dance")
    with pytest.raises(TypeError, match="to"):
        sim.faults.ask("alice", "transfer_leadership")
    with pytest.raises(ValueError, match=r"n1 has no operation .*: none"):
        sim.faults.ask("n1", "propose", ["x"])


WRITE = ask("write", client="alice")


def test_a_write_plays_out_in_about_two_seconds() -> None:
    assert "z=3 committed" in play(Session(LAB), WRITE, 2.75)["alt"]


def test_after_a_failover_a_write_follows_a_redirect_to_the_new_leader() -> None:
    session = Session(LAB)
    play(session, do("crash", node="n1"), ask("time_out", client="n4"), 4)
    refusal = told(session, session.run.view.write(), 0.75)
    assert refusal == "n2 refuses, because it is not the leader: try n4."
    assert "z=3 committed" in play(session, 4)["alt"]


def test_a_crash_alone_does_not_keep_the_no_op_of_figure_8_from_spreading() -> None:
    session = Session(LAB)
    session.choose(4)
    steps = (ask("time_out", client="n1"), 10, do("crash", node="n1"))
    assert play(session, *steps)["waiting"]
    assert "already sent" in play(session)["advice"]
    assert play(session, do("play"), 3)["story"]["text"].startswith("Too late")
    assert "time has stopped" in play(session, do("undo"))["story"]["text"]


def test_figure_8_does_not_confuse_two_no_ops_at_one_index() -> None:
    session = Session(LAB)
    play(session, do("challenge", number=4), do("show"))
    for _ in range(50):
        session.perform(do("show_next"))
        session.tick(0.5)
    drawn = play(session)["primitives"]
    statuses = {key[-1]: it[5] for key, it in drawn.items() if "status " in key}
    assert statuses == {"1": "committed", "2": "erased", "3": "committed"}


def test_figure_8_is_a_dead_end_once_n5_has_spread_its_own_entry() -> None:
    steps = (do("restart", node="n5"), 1, ask("time_out", client="n5"), 10)
    assert play(Session(LAB), do("challenge", number=4), *steps)["advice"]


def test_a_discarded_copy_of_a_command_is_not_the_one_that_was_committed() -> None:
    session = Session(LAB)
    stale, fresh = (ask("propose_to", to, "a", client="alice") for to in ("n1", "n4"))
    play(session, session.run.view.cut_off("n1"), stale, stale, 1)
    play(session, ask("time_out", client="n4"), 5, fresh, 5)
    assert session.run.view.moment["alice"].acknowledged == (5, "a")
    sentences = {play(session, do("heal"), 0.25)["story"]["text"] for _ in range(16)}
    assert session.run.view.story.overwritten["n1", 5].data == "a"
    assert not [each for each in sentences if "Alice was told" in each]


def test_a_server_that_grants_its_vote_no_longer_shows_a_refusal() -> None:
    session = Session(LAB)
    session.choose(3)
    play(session, ask("time_out", client="n4"), 1)
    assert "n3" in session.run.view.story.bubbles
    play(session, ask("time_out", client="n2"), 1)
    assert "n3" not in session.run.view.story.bubbles


def test_the_logs_follow_the_commit_index_through_a_burst_of_writes() -> None:
    assert "n1's log: y=2" in play(Session(LAB), *[WRITE] * 12, 1.5)["alt"]


def test_the_logs_show_each_write_but_do_not_scroll_for_most() -> None:
    session = Session(LAB)
    oldest = set()
    for number in range(3, 12):
        log = play(session, WRITE, 4)["alt"].split("n1's log: ")[1].split(". ")[0]
        assert f"={number} from" in log
        oldest.add(log.split()[0])
    assert 1 < len(oldest) <= 3


def test_the_logs_scroll_back() -> None:
    session = Session(LAB)
    display = play(session, *[WRITE] * 8, 15)
    assert "y=2 " not in display["alt"]
    session.perform(display["controls"]["Earlier entries"]["command"])
    assert "y=2 " in play(session)["alt"]


def test_restarting_a_voter_exposes_a_vote_that_was_not_persisted() -> None:
    steps = (setting("design", "forgets its vote"), do("restart", node="n2"))
    assert play(Session(LAB), *steps)["story"]["text"].startswith("Persistence")


def test_a_spare_becomes_a_voter_only_after_it_has_been_a_learner() -> None:
    sim = LAB.make(1, design="full package", spares=1)
    sim.apply(LAB.start.actions)
    sim.run(LAB.horizon)
    sim.faults.heal()
    names = [f"n{number}" for number in range(1, 7)]
    outcomes = []
    for step, members in enumerate([[names], [names[:5], ["n6"]], [names]], start=1):
        sim.run(LAB.horizon + 0.5 * step)
        sim.faults.ask("alice", "change_members", members)
        sim.run(LAB.horizon + 0.5 * step + 0.4)
        outcomes.append(sim.trace.history()[-1].outcome)
    assert outcomes == ["fail", "ok", "ok"]
    assert sim.state["n6"].voters == tuple(names)


@pytest.mark.extended
@pytest.mark.parametrize("design", DESIGNS)
def test_every_design_can_be_chosen_and_played_with(design: str) -> None:
    session = Session(LAB)
    settings = (setting("spares", 1), setting("compact_after", 2))
    assert "n1: leader" in play(session, *settings, setting("design", design))["alt"]
    wander(session, Random(design), 25)
    assert session.run.error is None or isinstance(session.run.error, DiskFull)


def test_the_lab_also_checks_what_clients_were_told() -> None:
    session = Session(LAB)
    design = setting("design", "replies before committing")
    display = play(session, design, session.run.view.partition(), WRITE, 15)
    assert display["story"]["text"].startswith("AcknowledgedWritesSurvive")


@pytest.mark.extended
def test_the_stored_run_is_small() -> None:
    assert len(LAB.html()) < 350_000  # With the answers to the first press.


def test_an_empty_cluster_is_rejected() -> None:
    with pytest.raises(ValueError, match="servers is 0"):
        raft_lab(servers=0)


def told(session: Session, *steps: Command | float) -> str:
    return str(play(session, *steps)["story"]["text"])


def test_a_restarted_leader_is_not_a_second_leader() -> None:
    session = Session(LAB)
    session.choose(1)
    display = play(session, do("crash", node="n1"), 8, do("restart", node="n1"))
    assert not display["solved"]
    assert "n1: follower" in display["alt"]


def test_a_forced_timeout_is_announced_before_any_time_passes() -> None:
    assert "n4's election timer" in told(Session(LAB), ask("time_out", client="n4"))


def test_the_erasure_of_a_write_is_told() -> None:
    session = Session(LAB)
    session.choose(2)
    play(session, session.run.view.cut_off("n1"), WRITE, 10, do("heal"))
    assert any("discards z=3" in told(session, 0.25) for _ in range(12))


def test_a_write_to_a_crashed_server_is_explained() -> None:
    assert "n1 is down" in told(Session(LAB), do("crash", node="n1"), WRITE)


def test_electing_the_wrong_server_earns_advice() -> None:
    session = Session(LAB)
    session.choose(3)
    assert "Start again" in play(session, ask("time_out", client="n2"), 3)["advice"]


def test_the_remedy_opens_with_the_last_action_and_not_an_old_election() -> None:
    session = Session(LAB)
    session.choose(4)
    stand = ask("time_out", client="n5")
    play(session, ask("time_out", client="n1"), 5, session.run.view.cut_off("n1"))
    play(session, do("restart", node="n5"), 1, stand, 3, stand, 3)
    assert "Alice: x=1 committed" in play(session)["alt"]
    assert "Alice: ✕ x=1 is lost" in play(session, do("play"), 5)["alt"]
    assert told(session, do("compare")).startswith("n5")


def test_a_message_can_be_read_and_held() -> None:
    session = Session(LAB)
    controls = play(session, WRITE, 1)["controls"].values()
    menu = next(it["menu"] for it in controls if it["label"].startswith("“entry 4”"))
    assert "If your entry 3 has term 1, store entry 4" in menu["title"]
    session.perform(menu["items"][0]["command"])
    display = play(session, 2)
    assert "n2: match index 3, next index 4" in play(Session(LAB))["alt"]
    assert "n3: match index 4, next index 5" in display["alt"]
    assert "held z=3" in str(display["primitives"])


def test_a_message_stops_short_of_a_new_partition() -> None:
    session = Session(LAB)
    before = play(session, WRITE, 0.75)["animations"]
    after = play(session, session.run.view.cut_off("n1"))["animations"]
    messages = [key for key in before if key.startswith("message")]
    assert messages
    assert all(after[key]["end"] < before[key]["end"] for key in messages)


def test_a_refusal_by_the_full_package_is_explained_too() -> None:
    session = Session(LAB)
    play(session, setting("design", "full package"), do("isolate", node="n4"), WRITE, 5)
    play(session, do("crash", node="n1"), do("heal"))
    for _ in range(12):  # Voters ignore candidates while they still trust a leader.
        play(session, ask("time_out", client="n4"), 1)
    assert "n4" in session.run.view.story.outdated


def sentences(session: Session, seconds: float) -> str:
    told = []
    for _ in range(round(4 * seconds)):
        session.tick(0.25)
        told.append(session.run.line.current.text)
    return " ".join(told)


def test_a_minority_diverges_and_its_leader_steps_down() -> None:
    session = Session(LAB)
    play(session, session.run.view.partition(), 8, session.run.view.write())
    told = sentences(session, 6)
    assert "n5 stores z=3" in told and "catches up" not in told
    session.perform(do("heal"))
    told = sentences(session, 6)
    assert "steps down" in told and "discards z=3" in told


def test_the_write_that_alice_gives_up_on_is_named() -> None:
    session = Session(LAB)
    crashes = [do("crash", node=name) for name in ("n2", "n3", "n4")]
    write = session.run.view.write()
    play(session, *crashes, write, 4, write)
    assert "gives up waiting for z=3" in sentences(session, 30)


def test_servers_have_their_terms_colours_and_no_message_covers_them() -> None:
    steps = (do("challenge", number=3), ask("time_out", client="n4"), 0.25)
    display = play(Session(LAB), *steps)
    marks = display["primitives"]
    discs = {mark[8]: mark for key, mark in marks.items() if key.endswith(":disc")}
    assert (discs["n3"][2], discs["n4"][2]) == ("chip c1", "chip c2")
    votes = [mark[2] for key, mark in marks.items() if ":vote " in key]
    assert votes == ["solid c2", *["frame c2"] * 4]
    parts = [part for each in display["animations"].values() for part in each["parts"]]
    assert max(marks[part][1] for part in parts) < discs["n4"][1]


def test_a_candidate_without_a_majority_is_told_why_it_cannot_win() -> None:
    session = Session(LAB)
    play(session, *(do("crash", node=name) for name in ("n1", "n2", "n3")))
    assert "needs 3 votes, but can reach only 2" in sentences(session, 6)


def test_a_voter_that_ignores_logs_is_not_said_to_refuse_an_outdated_one() -> None:
    session = Session(LAB)
    play(session, do("challenge", number=3), setting("design", "votes for any log"))
    play(session, ask("time_out", client="n2"), ask("time_out", client="n4"), 1)
    story = session.run.view.story
    assert "n2" in story.bubbles  # It has refused n4, having voted for itself.
    assert not story.outdated
