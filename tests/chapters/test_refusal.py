"""No sweep passes a system that does no work, although such a system is safe."""

import pytest

from lessons.check.sweeps import Case, judge
from lessons.check.sweeps.registry import chapters, offers
from lessons.node import Request
from lessons.node.rpc import error_reply
from lessons.sim import Simulation
from lessons.sim.event_loop import MESSAGE, SENDER
from lessons.sim.machine import Machine
from lessons.storage.storage_engine.study.minimal_checks import Scripts
from tests.effort import SAMPLE, long_unless

pytestmark = [
    pytest.mark.extended,
    pytest.mark.parametrize(
        "scenario",
        [
            pytest.param(
                scenario, id=f"{chapter}-{name}", marks=long_unless(chapter in SAMPLE)
            )
            for chapter in chapters()
            for name, scenario in offers(chapter).items()
            if scenario.build not in (Simulation, Scripts)  # These have no servers.
        ],
    ),
]


def test_a_sweep_rejects_a_system_that_refuses_all_work(scenario, monkeypatch):
    """The servers still talk to each other, unless no client gives them work."""
    receive = Machine.receive
    refused = []

    def refuse_clients(machine, event):
        if event[SENDER] not in machine.world.clients:
            return receive(machine, event)
        refused.append(event)
        if machine.process is not None and isinstance(event[MESSAGE], Request):
            machine.process.current = event
            machine.process.node.reply(error_reply(ValueError("refused")))
        return None

    monkeypatch.setattr(Machine, "receive", refuse_clients)
    finding = judge(Case(scenario, seed=0)).finding
    if not refused:
        monkeypatch.setattr(Machine, "receive", lambda machine, event: None)
        finding = judge(Case(scenario, seed=0)).finding
    assert finding is not None
