"""A switch to a harmful design, and a request to a stopped node, are both answered."""

from collections.abc import Iterator
from dataclasses import replace
from random import Random
from typing import Any

import pytest

from lessons.lab import (
    Choice,
    InvalidLabRequest,
    Lab,
    LabState,
    Session,
    ask,
    chapters,
    do,
    find,
    setting,
    to_link,
)
from tests.effort import FURTHER, LONG
from tests.lab.labs import COUNTERS
from tests.lab.playing import play, visible_commands, wait, wander

CAPSTONE = "capstone/user_service"
QUICK = ("agreement/replicated_kv", "dataflow/stream_processing")


def cases(names: list[str]) -> list[Any]:
    marks: dict[str, Any] = dict.fromkeys(QUICK, ())
    marks[CAPSTONE] = FURTHER
    return [pytest.param(n, marks=marks.get(n, pytest.mark.extended)) for n in names]


def load(session: Session, state: LabState) -> None:
    session.perform(do("load", link=to_link(state)))


def violated(session: Session) -> set[str]:
    return {each.name for each in session.run.invariants() if not each.holds}


def solution(session: Session, number: int) -> LabState:
    session.choose(number)
    session.perform(do("show"))
    for _ in range(80):
        session.perform(do("show_next"))
        wait(session, 0.25)
        if session.run.solved:
            break
    return session.run.state


def switches(name: str, seed: int) -> Iterator[tuple[Session, str, set[str]]]:
    """Make each switch that breaks an invariant after a solution and random play.

    Yields the session, the sentence of the first design, and the broken invariants.
    """
    session = Session(find(name))
    random = Random(f"{name} {seed}")
    numbers = range(len(session.lab.challenges), 0, -1)
    harmful = [n for n in numbers if session.lab.challenges[n - 1].correct]
    choices = [*harmful, *numbers]
    load(session, solution(session, choices[seed % len(choices)]))
    designs = session.display()["designs"]
    options = designs["options"]
    correct = next(each for each in options if each["tone"] == "ok")
    session.perform(do("design", parameters=correct["parameters"]))
    wander(session, random, 1 + seed % 7)
    state = session.run.state
    known = violated(session)
    before = session.display()["story"]["text"]
    for option in options if LONG else [options[designs["selected"]]]:
        load(session, state)
        session.perform(do("design", parameters=option["parameters"]))
        still_fits = len(session.run.state.actions) == len(state.actions)
        if still_fits and (broken := violated(session) - known):
            yield session, before, broken


def has_designs(name: str) -> bool:
    fields = find(name).parameters.values()
    # The capstone's lab lists no invariants, and its replays are slow.
    return name != CAPSTONE and any(isinstance(each, Choice) for each in fields)


@pytest.mark.parametrize("name", cases(list(filter(has_designs, chapters()))))
def test_a_switch_that_breaks_an_invariant_tells_the_harm(name: str) -> None:
    count = 0
    for seed in range(14 if LONG else 1):
        for session, before, broken in switches(name, seed):
            count += 1
            story = session.display()["story"]
            assert not story["text"].endswith(before)
            assert story["tone"] == "failed"
            assert any(each in story["text"] for each in broken)
            for verdict in session.run.invariants():
                assert verdict.description not in story["text"], "it must say how"
    assert count or name not in QUICK


def test_a_setting_that_breaks_an_invariant_tells_the_harm() -> None:
    session = Session(find("replication/quorums"))
    load(session, solution(session, 2))
    play(session, setting("r", 4), ask("write"))
    assert not violated(session)
    assert play(session, setting("r", 2))["story"]["tone"] == "failed"


@pytest.mark.parametrize("fault", ["crash", "pause"])
@pytest.mark.parametrize(
    "name", cases([name for name in chapters() if isinstance(find(name), Lab)])
)
def test_a_request_to_a_stopped_node_is_refused(name: str, fault: str) -> None:
    session = Session(find(name))
    shown = visible_commands(session.display())
    offered = (each.action(0, {}) for each in session.run.offers() if not each.fields)
    commands = [*shown, *(each.to_json() for each in offered)]
    requests = [each for each in commands if each["do"] == "ask"]
    assert requests
    for client in sorted({each["client"] for each in requests}):
        session.perform(do(fault, node=client))
    state = session.run.state
    for request in requests:
        with pytest.raises(InvalidLabRequest, match=r"down|paused"):
            session.perform({k: v for k, v in request.items() if k != "at"})
    assert session.run.state == state


@pytest.mark.parametrize("fault", ["crash", "pause"])
def test_a_saved_run_may_contain_a_request_to_a_stopped_node(fault: str) -> None:
    start = COUNTERS.start
    added = (do(fault, node="ann").at(0.7), ask("add", client="ann").at(0.8))
    state = replace(start, actions=(*start.actions, *added), until=1.0)
    session = Session(COUNTERS)
    load(session, state)
    assert session.run.state == state
