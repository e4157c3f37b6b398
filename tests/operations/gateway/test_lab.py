"""The lab's challenges do not depend on the chosen server or on the seed."""

import json
from itertools import product

import pytest

from lessons.lab import Stage
from lessons.minimal.gateway import Gateway
from lessons.operations.gateway.study.lab import CHALLENGES
from lessons.operations.gateway.study.lab.board import MAX_RATE, GatewayBoard
from lessons.operations.gateway.study.minimal_scenarios import NoBreakers, NoBudget


@pytest.mark.parametrize("server", ["s1", "s2", "s3", "s4"])
def test_any_broken_server_attracts_enough_requests_only_under_load(
    server: str,
) -> None:
    board = GatewayBoard(design=NoBreakers, attempts=1)
    board.broken.add(server)
    assert not CHALLENGES[2].goal(board)
    board.ask_load(MAX_RATE)
    assert CHALLENGES[2].goal(board)


@pytest.mark.parametrize("seed", range(1, 5))
def test_a_budget_serves_more_requests_during_a_retry_storm(seed: int) -> None:
    served = {}
    for design in (NoBudget, Gateway):
        board = GatewayBoard(seed, design=design, attempts=4)
        board.ask_faulty_page()
        board.ask_load(15)
        served[design] = board.traffic.served
    assert served[Gateway] >= served[NoBudget] + 5


def with_faulty_page(
    design: type[Gateway], load: int, attempts: int = 4, limit: int = MAX_RATE
) -> GatewayBoard:
    board = GatewayBoard(design=design, attempts=attempts)
    board.ask_faulty_page()
    board.ask_load(load)
    board.ask_limit(limit)
    return board


@pytest.mark.extended
def test_the_budget_helps_however_the_last_challenge_is_solved() -> None:
    # A load of 5 has too few requests, and a limit above the load has no effect.
    rates = (10, 15, 20)
    solutions = 0
    for load, attempts, limit in product(rates, (2, 3, 4), (5, *rates)):
        naive = with_faulty_page(NoBudget, load, attempts, limit)
        if limit <= load and CHALLENGES[3].goal(naive):
            solutions += 1
            remedy = with_faulty_page(Gateway, load, attempts, limit).traffic
            assert remedy.served > naive.traffic.served
            assert remedy.good_failed <= naive.traffic.good_failed / 2
    assert solutions > 1


def test_the_lab_says_why_the_budget_is_not_enough_near_capacity() -> None:
    for design in (Gateway, NoBudget):
        caption = with_faulty_page(design, 30).draw(Stage()).caption
        assert ("Even with the budget" in caption) == (design is Gateway)


def test_breakers_serve_more_requests_in_the_solution_that_is_shown() -> None:
    served = {}
    for design in (NoBreakers, Gateway):
        board = GatewayBoard(design=design, attempts=1)
        for step in CHALLENGES[2].solution:
            assert not callable(step.command)
            command = json.loads(step.command.text)
            getattr(board, "ask_" + command["operation"])(*command["args"])
        served[design] = board.traffic.served
    assert served[Gateway] > 1.5 * served[NoBreakers]


@pytest.mark.parametrize("load", [20, MAX_RATE])
def test_the_lab_says_when_a_breaker_overloads_the_other_servers(load: int) -> None:
    board = GatewayBoard(attempts=1)
    board.ask_toggle("s1")
    board.ask_load(load)
    assert ("time out" in board.draw(Stage()).caption) == (load == MAX_RATE)
