"""The lab's explanations of a broadcast."""

import pytest

from lessons.foundations.system_models.study.lab.board import BroadcastBoard
from lessons.foundations.system_models.study.lab.model import Flight
from lessons.lab import Stage
from lessons.minimal.system_models import FifoBroadcast

FIVE_TO_SHOP_1 = Flight("server", "shop1", 15, 5)


@pytest.mark.parametrize(
    ("lost", "reason"),
    [
        ([FIVE_TO_SHOP_1], "relays"),
        ([FIVE_TO_SHOP_1, Flight("server", "shop2", 15, 5)], "retransmits"),
        ([Flight("server", "shop1", 5, 4)], "Shop 1 holds £5 back"),
        ([Flight("shop1", "shop2", 25, 4)], "No survivor needed"),
    ],
)
def test_the_caption_names_the_mechanism_that_repaired_a_loss(
    lost: list[Flight], reason: str
) -> None:
    board = BroadcastBoard(design=FifoBroadcast)
    for flight in lost:
        board.ask_lose(*flight)
    assert reason in board.draw(Stage()).caption


def test_a_lone_survivor_is_not_said_to_agree_with_others() -> None:
    board = BroadcastBoard(design=FifoBroadcast)
    board.ask_crash("shop1", 10)
    board.ask_crash("shop2", 10)
    assert "Only one node survives" in board.draw(Stage()).caption
