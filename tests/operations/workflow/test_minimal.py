"""The minimal engine."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.minimal import workflow as minimal
from lessons.minimal.workflow import Event, NondeterminismError, replay
from lessons.operations.workflow.study import minimal_scenarios
from lessons.operations.workflow.study.checks.scenarios import scripted
from lessons.sim import Simulation, script


def interrupted(design: type = minimal_scenarios.ShopWorker) -> Simulation:
    return minimal_scenarios.shop(design, "1.715 crash w2", workers=("w1", "w2"))


def continued(design: type, actions: str = "") -> Simulation:
    sim = interrupted(design)
    sim.apply(script(actions) if actions else ())
    sim.run(3.3)
    return sim


def commands(sim: Simulation) -> list[str]:
    return [
        event.name or event.kind for event in minimal_scenarios.order_history(sim)[1::2]
    ]


def test_replay_restores_variables_and_detects_a_different_command() -> None:
    async def order(flow: Any, item: str) -> None:
        await flow.do("ship", (item, await flow.do("reserve")))

    started = Event("started", "order", "lamp")
    result = Event("result", value=12)
    command = replay(order, (started, Event("activity", "reserve"), result))
    assert command == Event("activity", "ship", ("lamp", 12))
    with pytest.raises(NondeterminismError, match="has hold, but the code issues res"):
        replay(order, (started, Event("activity", "hold"), result))


def test_a_timer_keeps_its_deadline_across_a_restart() -> None:
    sim = minimal_scenarios.shop(faults="0.9 crash service; 1.2 restart service")
    assert minimal_scenarios.OrderCompletes(sim) is None
    assert minimal_scenarios.CompletedOrderIsPaid(sim) is None
    timer, fired = minimal_scenarios.order_history(sim)[3:5]
    assert 1 <= fired.time - timer.time < 1.2


def test_a_crash_can_leave_a_charge_that_is_not_recorded() -> None:
    sim = interrupted()
    sim.run(1.8)
    assert minimal_scenarios.order_history(sim)[-1].kind == "activity"
    assert vars(sim.node("bank"))["charges"] == ("order-7/6",)


def test_only_the_idempotency_key_prevents_a_second_charge() -> None:
    sim = continued(minimal_scenarios.ShopWorker)
    assert minimal_scenarios.OrderCompletes(sim) is None
    assert minimal_scenarios.CompletedOrderIsPaid(sim) is None
    assert "ChargedOnce" in str(continued(minimal_scenarios.IgnoresKeys).violation)


def test_incompatible_code_blocks_the_order_until_it_is_replaced() -> None:
    deploy = "1.8 alice deploy reserve,charge,ship"
    assert "HistoryReplays" in str(
        continued(minimal_scenarios.UncheckedReplay, deploy).violation
    )
    sim = continued(minimal_scenarios.ShopWorker, deploy)
    assert commands(sim) == ["reserve", "timer", "charge"]
    assert vars(sim.node("w1"))["blocked"]
    sim.apply(script("3.4 alice deploy reserve,9,charge,mail,ship"))
    assert minimal_scenarios.OrderCompletes(sim) is None
    assert minimal_scenarios.CompletedOrderIsPaid(sim) is None
    assert commands(sim)[3:] == ["mail", "ship", "complete"]


def test_invalid_code_is_not_deployed() -> None:
    sim = continued(minimal_scenarios.ShopWorker, "1.8 alice deploy reserve,fly")
    assert minimal_scenarios.OrderCompletes(sim) is None
    assert minimal_scenarios.CompletedOrderIsPaid(sim) is None


@pytest.mark.parametrize(("timer", "state"), [("", "blocked"), ("~3,", "completed")])
def test_a_version_marker_lets_the_old_order_finish(timer: str, state: str) -> None:
    sim = scripted(steps="reserve,3,charge+pack,ship", concurrency=2)
    sim.apply(script(f"0.5 alice deploy reserve,{timer}charge+pack,ship"))
    sim.run(4.5)
    service: Any = sim.node("service")
    assert service.state == state


def test_a_workflow_that_keeps_timing_out_does_not_starve_the_others() -> None:
    async def program(flow: Any, stuck: bool) -> None:
        if stuck:
            await flow.do("ask")

    async def ask(worker: Any, key: str, argument: None) -> None:
        await worker.sleep(minimal.HistoryService.lease)
        await worker.call("service", minimal.Ack(), timeout=0.1)

    class Service(minimal.HistoryService):
        def start(self) -> None:
            super().start()
            self.append("stuck", Event("started", "program", value=True))
            self.append("healthy", Event("started", "program", value=False))

        def on_ack(self, sender: str, request: minimal.Ack) -> None:
            """Never answer."""

    sim = Simulation(0)
    sim.add("service", Service)
    sim.add(
        "w1", minimal.Worker, programs={"program": program}, activities={"ask": ask}
    )
    sim.run(5)
    assert vars(sim.node("service"))["histories"]["healthy"][-1].kind == "complete"
