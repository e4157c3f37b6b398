"""The lab explains why requests succeed although something is broken."""

from lessons.operations.service_registry.study.lab import CHALLENGES
from lessons.operations.service_registry.study.lab.board import RegistryBoard


def test_requests_that_survive_a_crashed_instance_are_said_to_be_retried() -> None:
    board = RegistryBoard()
    board.ask_wait()
    assert "retry" not in board.caption
    board.ask_power("shop-1")
    board.ask_wait()
    board.ask_wait()
    assert not board.gateway.lost
    assert "retry" in board.caption


def test_a_restart_that_leaves_nothing_to_evict_gets_advice() -> None:
    board = RegistryBoard()
    board.ask_link("shop-1")
    board.ask_link("shop-2")
    board.ask_link("shop-3")
    assert not CHALLENGES[2].advice(board)
    board.ask_restart()
    for _ in range(5):
        board.ask_wait()
        assert "restart" in CHALLENGES[2].advice(board)


def test_a_cut_watch_that_hides_the_evictions_gets_advice() -> None:
    board = RegistryBoard()
    board.ask_link("gateway")
    assert "watch" in CHALLENGES[2].advice(board)
