"""The watched fields, the labels and the picture of the logs."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.agreement.raft import Entry, EntryType, Raft, RaftConfig
from lessons.agreement.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    ProposalResult,
    RequestVote,
    RequestVoteResponse,
)
from lessons.agreement.raft.study import players
from lessons.agreement.raft.study.checks.observation import watched
from lessons.agreement.raft.study.checks.scenarios import raft_run
from lessons.agreement.raft.study.minimal_naive import CommitsOldTermEntries
from lessons.agreement.raft.study.minimal_scenarios import figure_8
from lessons.agreement.raft.study.narration import label
from lessons.agreement.raft.study.view import VIEW
from lessons.sim import Nemesis
from lessons.trace import Changed, Fired, Trace
from tests.agreement.raft.planted import VotesForAnybody


def run(seed: int = 7, kind: type[Raft] = Raft, **options: Any) -> Trace:
    return raft_run(seed, 5, kind, commands=6, **options).run(until=1.2)


def without_changes(trace: Trace) -> list[tuple[str, float, str]]:
    return [
        (type(event).__name__, event.time, event.node)
        for event in trace
        if not isinstance(event, Changed)
    ]


@pytest.mark.parametrize("seed", range(5))
def test_watching_extra_fields_does_not_change_a_run(seed: int) -> None:
    trouble = Nemesis(("crash", "partition"), every=0.3, duration=0.3)
    plain, more = (run(seed, kind, nemesis=trouble) for kind in (Raft, watched()))
    assert without_changes(plain) == without_changes(more)


def test_the_timer_says_when_the_election_timeout_fires() -> None:
    timers: dict[str, tuple[float, float] | None] = {}
    fired = 0
    for event in run(3, watched()):
        if isinstance(event, Fired) and event.name == "election_timeout":
            fired += 1
            timer = timers[event.node]
            assert timer is not None and abs(timer[1] - event.time) < 1e-5
        if isinstance(event, Changed) and "timer" in event.after:
            timers[event.node] = event.after["timer"]
    assert fired


def test_a_leader_shows_follower_progress_instead_of_a_timer() -> None:
    sim = raft_run(7, 3, watched(), commands=4)
    sim.run(until=1.0)
    servers = [sim.state[name] for name in ("n1", "n2", "n3")]
    (leader,) = (server for server in servers if server.role.value == "leader")
    others = [server for server in servers if server is not leader]
    assert leader.timer is None and all(server.timer for server in others)
    assert leader.match == {server.name: leader.commit_index for server in others}
    assert leader.next == {server.name: leader.commit_index + 1 for server in others}
    assert all(server.next == server.match == {} for server in others)


def test_a_naive_design_is_watched_under_its_own_name() -> None:
    kind = watched(VotesForAnybody)
    assert kind.__name__ == "VotesForAnybody" and issubclass(kind, VotesForAnybody)
    assert set(run(1, kind).nodes.values()) == {"VotesForAnybody", "CommandWriter"}


@pytest.mark.parametrize(
    ("message", "words"),
    [
        (RequestVote(2, 1, 1, pre=True), "pre-vote?"),
        (RequestVote(2, 1, 1), "vote?"),
        (RequestVoteResponse(2, True), "yes"),
        (RequestVoteResponse(2, False, pre=True), "no"),
        (AppendEntries(2, 1, 1, (), 1, 3), "heartbeat"),
        (
            AppendEntries(2, 1, 1, (Entry(2, EntryType.COMMAND, "x=1"),), 1, 3),
            "entry 2",
        ),
        (
            AppendEntries(
                2,
                1,
                1,
                (Entry(2, EntryType.NOOP), Entry(2, EntryType.COMMAND, "x")),
                1,
                3,
            ),
            "entries 2–3",
        ),
        (AppendEntriesResponse(2, True, 4, 3), "ok 4"),
        (AppendEntriesResponse(2, False, 4, 3), "reject"),
        (ProposalResult(4, ""), "done"),
    ],
)
def test_a_message_has_a_short_label(message: Any, words: str) -> None:
    assert label(message) == words


def last_picture(trace: Trace) -> str:
    (scene,) = VIEW["layout"]
    return " ".join(scene.frame_at(trace, len(trace.events)).describe())


def test_a_committed_entry_that_a_leader_lacks_turns_red() -> None:
    assert "✕ n5 lacks the committed entry 2" in last_picture(
        figure_8(CommitsOldTermEntries).run(until=0.5)
    )


@pytest.mark.extended
def test_a_correct_run_shows_snapshots_and_markers_but_no_failure() -> None:
    picture = last_picture(run(2, watched(), options=RaftConfig(compact_after=4)))
    assert "snapshot" in picture
    assert "match index" in picture and "next index" in picture
    assert "✕" not in picture


def test_the_recorded_failover_has_a_split_vote_in_term_2() -> None:
    changes = players.failover_run().only(Changed)
    assert {
        e.node for e in changes if e.after.get("tally") == 2 and 0.4 < e.time < 0.6
    } == {"n1", "n5"}
