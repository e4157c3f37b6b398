"""What the chapter and its lab say about the assembly under traffic."""

import re

import pytest

from lessons.capstone.user_service import GatewayClient
from lessons.capstone.user_service.assembly import Assembly
from lessons.capstone.user_service.study import experiments
from lessons.capstone.user_service.study.checks.invariants import (
    FailuresEnd,
    GoodputHolds,
)
from lessons.capstone.user_service.study.lab import LAB
from lessons.capstone.user_service.study.lab.view import ROLL_BACK, SCALE_UP, diagnose
from lessons.capstone.user_service.study.production import goodput, incident
from lessons.lab import Session, do, option
from lessons.node import Client
from tests.effort import long_unless, one_in
from tests.lab.playing import play

pytestmark = pytest.mark.extended
VICTIMS = [
    pytest.param(name, marks=long_unless(name in ("gateway1", "sql1", "cache")))
    for name in Assembly().servers()
]


def paged(number: int) -> Session:
    session = Session(LAB)
    session.choose(number)
    return session


@pytest.mark.parametrize("victim", VICTIMS)
def test_visitors_are_served_without_any_one_server(victim):
    sim = incident(Assembly, f"4 crash {victim}")
    sim.run(12.1)
    assert GoodputHolds(sim) is FailuresEnd(sim) is None


@pytest.mark.parametrize(
    ("number", "clue", "cause", "mistake", "advice"),
    one_in(
        4,
        [
            (1, "UndefinedColumn", "release", do("restart", node="log3"), "not helped"),
            (2, "COMMIT", "disk", ROLL_BACK, "coincidence"),
            (2, "COMMIT", "disk", do("restart", node="db3"), "same disk|paused"),
            (3, "crawler", "traffic", SCALE_UP, "worse"),
        ],
    ),
)
def test_an_incident_has_a_clue_and_outlasts_the_obvious_remedy(
    number, clue, cause, mistake, advice
):
    session = paged(number)
    screen = play(session, option("tab", "Traces"))["alt"]
    assert "RequestsFailing" in screen
    assert clue in screen

    display = play(session, diagnose(cause), mistake, 7)

    assert not display["solved"]
    assert re.search(advice, display["advice"])


@pytest.mark.parametrize(
    ("number", "answer"),
    one_in(2, [(1, "Servers down: log3."), (2, "Every server is running.")]),
)
def test_blaming_a_crash_lists_the_servers_that_are_down(number, answer):
    assert answer in str(play(paged(number), diagnose("crash")))


def test_the_advice_and_the_charts_follow_the_readers_remedy():
    session = paged(1)
    display = play(session, diagnose("release"), 0.25)
    assert "find the remedy" in display["advice"]
    assert "Your action at" not in display["alt"]  # The set-up stays hidden.

    display = play(session, ROLL_BACK, 0.25)

    assert "remedy are right" in display["advice"]
    assert re.search(r"Your action at \d+ s: deploy v1", display["alt"])


@pytest.mark.long
def test_scaling_up_increases_the_failures_by_half_or_more():
    sim = incident(Assembly, "4 crawler crawl; 11 you scale")
    sim.run(13.1)
    failed_before = 60 - sum(goodput(sim)[-6:])
    sim.run(23.1)
    assert 60 - sum(goodput(sim)[-6:]) >= 1.5 * failed_before > 0


@pytest.mark.long
def test_the_right_remedy_with_the_wrong_cause_does_not_close_an_incident():
    session = paged(1)
    assert not play(session, diagnose("crash"), ROLL_BACK, 8)["solved"]
    assert play(session, diagnose("release"), 0.25)["solved"]


@pytest.mark.parametrize(
    "leftover", one_in(2, experiments.LEFTOVERS), ids=lambda each: each.what
)
def test_default_timeouts_prolong_a_crash(leftover):
    assert experiments.time_to_success(Assembly, leftover) < 3
    assert experiments.time_to_success(leftover.default, leftover) > 9


@pytest.mark.parametrize("gateways", [(), "gateway1"])
def test_a_client_needs_a_list_of_gateways(gateways):
    with pytest.raises(ValueError, match="gateways"):
        GatewayClient(Client(), gateways)
