"""The helpers with which the chapters plan faults and judge replies."""

from random import Random

import pytest

from lessons.check.observing import request_in_hand, visible_writes
from lessons.check.sweeps.liveness import finish_plan
from lessons.check.sweeps.phases import plan_phases
from lessons.node import Client, Node, message
from lessons.sim import Simulation


@message
class Hello:
    pass


class Greeter(Node):
    def start(self) -> None:
        self.seen = [request_in_hand(self)]
        self.broadcast(Hello())

    async def on_hello(self, sender: str, hello: Hello) -> None:
        await self.sleep(0.1)
        self.seen.append(request_in_hand(self))


class Timed(Client):
    async def ask_do(self, name: str, seconds: float) -> None:
        operation = self.begin(name)
        await self.sleep(seconds)
        operation.ok()


def test_a_late_replay_reaches_only_the_chosen_node():
    sim = Simulation(1)
    sim.add(["a", "b"], Greeter)
    sim.at(50.0).replay_messages(5, "a")
    finish_plan(sim)
    assert vars(sim.node("a"))["seen"] == [("", None), ("b", Hello()), ("b", Hello())]
    assert vars(sim.node("b"))["seen"] == [("", None), ("a", Hello())]


@pytest.mark.parametrize("seed", range(5))
def test_phases_repair_all_of_their_faults(seed):
    sim = Simulation(seed)
    sim.add(["a", "b", "c", "master"], Greeter)
    phases = plan_phases(sim, Random(seed), "abc", "master", (1.0, 5.0), timeout=0.5)
    assert len(sim.planned) >= 2 * len(phases) > 0
    sim.run(5.1)
    assert not sim.active_faults and not sim.planned


@pytest.mark.parametrize(
    ("time", "expected"),
    [(0.5, [None]), (1.5, [None, "x"]), (3.5, ["x", "y"]), (5, ["y"])],
)
def test_a_read_may_see_the_latest_write_or_a_concurrent_one(time, expected):
    sim = Simulation(1)
    sim.add("alice", Timed)
    for start, name, seconds in ((1, "x", 1), (3, "y", 1), (time, "read", 0.1)):
        sim.at(start).ask("alice", "do", [name, seconds])
    read, *writes = sorted(sim.run().history(), key=lambda op: op.name)
    assert [op and op.name for op in visible_writes(writes, read)] == expected
