"""Every lab of the book runs live, and its challenges can be solved."""

from __future__ import annotations

import json
import re
from copy import copy
from dataclasses import replace
from random import Random
from typing import Any

import pytest

from lessons.chapters import case_studies
from lessons.lab import (
    BoardLab,
    Lab,
    Session,
    SimulationRun,
    ask,
    chapters,
    do,
    find,
    option,
)
from lessons.lab.panels import advice
from lessons.lab.run import Run
from lessons.lab.stage import LAPTOP, PHONE
from lessons.lab.state import from_text
from lessons.node import DiskFull
from lessons.partitioning.hash_ring.study.lab.small import LOOKUP
from lessons.replication.crdts.study.lab.small import LABS as SMALL
from tests.effort import FURTHER, LONG, one_in
from tests.lab.playing import play, wait, wander

CAPSTONE = "capstone/user_service"
SLOW = (
    *case_studies(),  # Each action repeats a whole workload on every design.
    CAPSTONE,  # It simulates over 30 servers under load.
    "operations/gateway",  # Each action runs up to 210 requests.
)
# These challenges compare two correct designs, of which the first promises less.
TRADE_OFFS = {("operations/edge", 1)}
RETREAT = re.compile(r"\b(undo|start again)\b", re.IGNORECASE)  # The two buttons.


def case(name: str, *arguments: int, if_slow: Any = pytest.mark.extended) -> Any:
    return pytest.param(name, *arguments, marks=if_slow if name in SLOW else ())


NAMES = [*chapters(), *(lab.name for lab in (*SMALL, LOOKUP))]
NUMBERS = [
    (name, number)
    for name in chapters()
    for number, _ in enumerate(find(name).challenges, start=1)
]
CHALLENGES = [
    case(name, number, if_slow=FURTHER)
    if name == CAPSTONE and number > 1
    else case(name, number)
    for name, number in NUMBERS
]
WANDERED = [case(*pair, if_slow=FURTHER) for pair in NUMBERS]


def assert_equals_its_replay(session: Session) -> None:
    if isinstance(session.run.error, DiskFull):  # Not all minimal modules handle it.
        return
    run = session.run
    assert json.loads(json.dumps(session.display(), allow_nan=False))["error"] is None
    state = from_text(json.dumps(run.state.to_json()))
    replayed = session.lab.open(state)
    replayed.options.update(run.options)  # They belong to the display, not the state.
    stage = session.stage
    assert replayed.frame(stage).describe() == run.frame(stage).describe()
    if isinstance(run, SimulationRun):
        assert run.lab.run(state).diff(run.sim.trace) is None


@pytest.mark.parametrize("seed", range(4 if LONG else 1))
@pytest.mark.parametrize("name", [case(name) for name in NAMES])
def test_random_play_equals_its_replay(name: str, seed: int) -> None:
    session = Session(find(name), PHONE if seed % 2 else LAPTOP)
    wander(session, Random(f"{name} {seed}"), 16 if LONG else 6)
    assert_equals_its_replay(session)


@pytest.mark.extended
@pytest.mark.parametrize(("name", "number"), WANDERED)
@pytest.mark.parametrize(("runs", "steps"), one_in(2, [(1, 8), (2, 25)]))
def test_a_challenge_survives_random_play(
    name: str, number: int, runs: int, steps: int
) -> None:
    for seed in range(10 * runs if LONG and name not in SLOW else runs):
        session = Session(find(name), PHONE if seed % 2 else LAPTOP)
        session.choose(number)
        wander(session, Random(f"{number} {seed}"), steps)
        assert_equals_its_replay(session)


@pytest.mark.parametrize(
    "name", [n for n in chapters() if isinstance(find(n), BoardLab)]
)
def test_a_board_shows_the_minimal_code_that_it_runs(name: str) -> None:
    session = Session(find(name))
    play(session, do("challenge", number=1), do("show"), do("show_next"))
    assert "def " in "".join(play(session, option("code", True))["code"]["lines"])


@pytest.mark.parametrize(("name", "number"), CHALLENGES)
def test_waiting_does_not_solve_a_challenge(name: str, number: int) -> None:
    session = Session(find(name))
    session.choose(number)
    assert not session.display()["solved"]
    assert not session.display()["advice"]
    if isinstance(session.lab, Lab):
        assert not play(session, do("play"), 30)["solved"]


@pytest.fixture
def told(monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """Collect what a lab says after each event, until its challenge is solved."""
    sentences: set[str] = set()
    check_goal = Run.check_goal

    def listen(run: Run, time: float) -> None:
        check_goal(run, time)
        if run.challenge and not run.solved and time >= run.handover:
            sentences.update([advice(run, False), run.line.current.text])
            if isinstance(run, SimulationRun):
                sentences.update(run.breakpoints())

    monkeypatch.setattr(Run, "check_goal", listen)
    return sentences


@pytest.mark.parametrize(("name", "number"), CHALLENGES)
def test_the_declared_solution_solves_a_challenge_without_advice_to_undo_it(
    name: str, number: int, told: set[str]
) -> None:
    session = Session(find(name))
    play(session, do("challenge", number=number), do("show"))
    for _ in range(80):
        if session.next_step():
            assert not session.run.solved, "the solution has a needless step"
            display = play(session, do("show_next"))
            if not display["solved"]:
                told.add(display["story"]["text"])
        wait(session, 0.25)
    assert not list(filter(RETREAT.search, told))
    display = play(session)
    assert display["solved"]
    assert not display["showing"]
    assert session.challenge
    if session.challenge.correct:
        assert session.challenge.goal(session.run.view), "the harm has gone again"
        is_trade_off = (name, number) in TRADE_OFFS
        assert all(each.holds for each in session.run.invariants()) == is_trade_off
        play(session, do("compare"), 10)
        assert not session.challenge.goal(session.run.view)
    assert all(each.holds for each in session.run.invariants())


@pytest.mark.parametrize("name", chapters())
def test_every_lab_has_two_to_four_challenges(name: str) -> None:
    assert 2 <= len(find(name).challenges) <= 4


def test_a_wide_lab_keeps_the_width_of_its_stored_picture() -> None:
    assert find("dataflow/compute").stage(LAPTOP + 35).width == LAPTOP


@pytest.mark.parametrize(
    ("name", "number", "label"),
    [
        ("agreement/multi_region", 1, "Naive: asynchronous replication"),
        ("replication/quorums", 2, "Naive: N = 4, R = W = 2"),
    ],
)
def test_a_wrong_setting_is_named_once(name: str, number: int, label: str) -> None:
    designs = play(Session(find(name)), do("challenge", number=number))["designs"]
    labels = [each["label"] for each in designs["options"]]
    assert labels[designs["selected"]] == label
    assert labels.count(label) == 1


@pytest.mark.parametrize(("name", "number"), WANDERED)
def test_a_challenge_is_not_won_on_another_naive_design(name: str, number: int) -> None:
    lab = copy(find(name))
    challenge = replace(lab.challenges[number - 1], goal=lambda view: True)
    lab.challenges = (challenge,)
    session = Session(lab)
    designs = play(session, do("challenge", number=1))["designs"]
    del designs["options"][designs["selected"]]
    others = [each for each in designs["options"] if each["label"].startswith("Naive")]
    for other in others if LONG else others[:1]:
        switch = do("design", parameters=other["parameters"])
        display = play(session, switch, do("release"))
        assert not display["solved"]
        assert "not about this naive design" in display["advice"]


def test_a_design_is_naive_however_its_label_is_worded() -> None:
    lab = copy(find("agreement/raft"))
    lab.design_label = str.capitalize
    lab.challenges = (replace(lab.challenges[0], goal=lambda view: True),)
    session = Session(lab)
    designs = play(session, do("challenge", number=1))["designs"]
    del designs["options"][designs["selected"]]
    other = designs["options"][-1]
    assert other["tone"] == "pending"
    switch = do("design", parameters=other["parameters"])
    assert not play(session, switch, do("release"))["solved"]


def test_the_remedy_replays_the_steps_that_solved_a_challenge() -> None:
    session = Session(find("agreement/multi_region"))
    solved = play(session, do("challenge", number=1), ask("move", "alice", 4))
    assert solved["solved"] and not solved["movedOn"]
    actions = session.run.state.actions
    later = play(session, ask("move", "alice", 1))
    assert later["solved"] and later["movedOn"]
    play(session, do("compare"))
    assert session.run.state.actions == actions


def test_nobody_is_advised_how_to_break_the_remedy() -> None:
    session = Session(find("agreement/multi_region"))
    remedy = do("design", parameters={"sync_replicas": 1})
    display = play(session, do("challenge", number=1), ask("move", "alice", 6), remedy)
    assert "This is the remedy" in display["advice"]
