"""The clock by which stored data expires."""

import pytest

from lessons.node import Node, RetentionClock
from lessons.sim import Simulation

GRACE = 100.0
YEAR = 365 * 86_400.0


class Server(Node):
    def start(self) -> None:
        self.clock = RetentionClock(self, GRACE)
        self.disk.sync()
        self.every(1.0, self.clock.lag)


@pytest.fixture
def sim() -> Simulation:
    sim = Simulation(1)
    sim.add("server", Server)
    return sim


def reading(sim: Simulation, time: float) -> int:
    sim.run(time)
    server = sim.node("server")
    assert isinstance(server, Server)
    return round(server.clock.now)


def test_each_forward_jump_is_ignored_for_a_grace_period(sim: Simulation) -> None:
    sim.at(10).step_clock("server", 1000)
    sim.at(105).step_clock("server", YEAR)
    times = [reading(sim, time) for time in (5, 109, 112, 204, 215)]
    assert times == [5, 109, 1112, 1204, YEAR + 1215]


def test_corrected_jump_does_not_shorten_the_next_grace_period(sim: Simulation) -> None:
    for time, step in ((10, YEAR), (90, -YEAR), (95, YEAR)):
        sim.at(time).step_clock("server", step)
    assert reading(sim, 190) == 190


def test_backward_jump_is_remembered_after_a_restart(sim: Simulation) -> None:
    sim.at(10).step_clock("server", -1000)
    sim.at(70).step_clock("server", 1000)
    sim.at(70).restart("server")
    assert reading(sim, 80) <= 80 - 1000


def test_outage_counts_only_after_a_grace_period(sim: Simulation) -> None:
    sim.at(61).crash("server")
    sim.at(1000).restart("server")
    assert [reading(sim, time) for time in (1099, 1102)] == [60 + 99, 1102]


@pytest.mark.parametrize("full", [False, True])
def test_clock_advances_despite_frequent_restarts(sim: Simulation, full: bool) -> None:
    if full:
        sim.at(1).limit_disk("server", 0)
    sim.at(2).step_clock("server", YEAR)
    for time in range(5, 200, 5):
        sim.at(time).restart("server")
    assert 50 <= reading(sim, 99) <= 99
    assert reading(sim, 199) > YEAR
