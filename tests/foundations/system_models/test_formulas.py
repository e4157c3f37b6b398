"""The two generals, the availability formulas and the measurements."""

from collections.abc import Callable
from functools import partial
from math import inf, nan

import pytest

from lessons.check import Explorer
from lessons.foundations.system_models import at_least, nines, uptime_fraction
from lessons.foundations.system_models.study.checks import naive, scenarios
from lessons.foundations.system_models.study.generals import generals
from lessons.sim import Link, Simulation
from lessons.trace import Sent


@pytest.mark.parametrize("k", [1, 2, 3, 4])
def test_the_generals_disagree_if_the_last_message_does_not_arrive(k: int) -> None:
    lossless = generals(k)
    lossless.run()
    assert {node.decision for node in lossless.state.values()} == {"attacks"}
    result = Explorer(partial(generals, k)).run()
    assert result.invariant == "SameDecision"
    assert len(result.schedule) == k + 1


def test_retries_are_executed_as_often_as_the_formula_predicts() -> None:
    sim = Simulation(1, network=Link(loss=0.2))
    sim.add("server", naive.NoDeduplication)
    sim.add("alice", scenarios.Depositor, deposits=500)
    attempts = sum(event.node == "alice" for event in sim.run().only(Sent))
    executions = sim.node("server").balance / 10
    assert attempts / 500 == pytest.approx(1 / 0.64, rel=0.1)
    assert executions / 500 == pytest.approx(1 / 0.8, rel=0.1)


def test_the_availability_of_three_replicas() -> None:
    expected = [at_least(k, 3, uptime_fraction(9, 1)) for k in range(4)]
    assert expected == pytest.approx([1, 0.999, 0.972, 0.729])


def test_nines() -> None:
    assert [nines(0), nines(0.999), nines(1)] == pytest.approx([0, 3, inf])


@pytest.mark.parametrize(
    "call",
    [
        partial(uptime_fraction, 0, 1),
        partial(uptime_fraction, 1, nan),
        partial(at_least, 4, 3, 0.9),
        partial(at_least, 1, 3, 1.1),
        partial(nines, -0.1),
    ],
)
def test_invalid_arguments_are_rejected(call: Callable[[], float]) -> None:
    with pytest.raises(ValueError, match="must be"):
        call()
