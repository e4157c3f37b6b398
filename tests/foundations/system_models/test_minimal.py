"""The exactly-once RPC, the reliable link and the broadcast algorithms."""

import pytest

from lessons.check import Explorer, Sweep, sweep, with_mixin
from lessons.foundations.system_models.study.checks import naive, scenarios
from lessons.foundations.system_models.study.checks.invariants import (
    BroadcastAgreement,
    BroadcastValidity,
    SurvivorsAgree,
)
from lessons.foundations.system_models.study.checks.scenarios import (
    LOSSY,
    NODES,
    Broadcast,
    Shop,
)
from lessons.foundations.system_models.study.lab.board import DESIGNS
from lessons.minimal.system_models import (
    BestEffortBroadcast,
    FifoBroadcast,
    Packet,
    ReliableBroadcast,
    Update,
)
from lessons.sim import Simulation, script
from lessons.trace import Dropped, Sent


def delivered(sim: Simulation, node: str) -> list[str]:
    return [update.text for update in sim.state[node].delivered]


def lab(design: str) -> Simulation:
    sim = scenarios.shops(design=DESIGNS[design])
    sim.apply(script("0.01 server set_price tea 4; 0.1 server set_price coffee 5"))
    return sim


@pytest.mark.long
@pytest.mark.extended
def test_no_schedule_with_two_retries_and_a_crash_executes_a_request_twice() -> None:
    result = Explorer(scenarios.one_deposit, timers=2, crashes=1, copies=1).run()
    assert result.outcome == "exhausted"


def test_a_retry_receives_the_original_reply() -> None:
    sim = scenarios.lost_reply()
    sim.run(until=0.03)
    sim.add("bob", scenarios.Depositor)
    history = sim.run().history()
    assert {each.client: each.value for each in history} == {"alice": 10, "bob": 20}


def test_the_rpc_sweep_detects_a_volatile_reply_table() -> None:
    scenario = Sweep(
        lambda seed: scenarios.busy_account(seed, naive.VolatileReplyTable), until=10.0
    )
    assert sweep(scenario, range(10)).failures


def test_a_link_removes_the_duplicate_that_a_lost_ack_causes() -> None:
    sim = scenarios.one_update(BestEffortBroadcast)
    sim.at(0.025).drop("shop1", "server", 1)
    trace = sim.run()
    assert sum(event.to == "shop1" for event in trace.only(Sent)) == 2
    assert delivered(sim, "shop1") == ["tea £4"]


@pytest.mark.parametrize(
    ("design", "packets"), [(BestEffortBroadcast, 3), (ReliableBroadcast, 12)]
)
def test_the_number_of_packets_per_broadcast(design: Broadcast, packets: int) -> None:
    sent = scenarios.one_update(design).run().only(Sent)
    assert sum(isinstance(event.message, Packet) for event in sent) == packets


def test_relaying_repairs_the_loss_in_the_opening() -> None:
    sim = scenarios.origin_crashes(ReliableBroadcast)
    trace = sim.run(until=0.3)
    assert [event.node for event in trace.only(Dropped)][:2] == ["shop1", "shop3"]
    assert delivered(sim, "shop3") == ["tea £4", "coffee £5"]


def test_the_opening_loses_its_packet_whatever_the_design_derives_from() -> None:
    violation = scenarios.origin_crashes(naive.NeverRelays).run(until=0.145).violation
    assert "Shop 3 has missed “coffee £5”" in str(violation)


def test_an_early_update_is_held_back_until_its_predecessor_arrives() -> None:
    sim = scenarios.overtaking(FifoBroadcast)
    sim.run(until=0.027)
    assert [update.text for update in sim.state["shop3"].held] == ["tea £5"]
    assert delivered(sim, "shop3") == []
    sim.run()
    assert delivered(sim, "shop3") == ["tea £4", "tea £5"]


@pytest.mark.parametrize("fault", ["none", "delay", "pause"])
def test_agreement_waits_for_the_packets_of_a_crashed_origin(fault: str) -> None:
    sim = scenarios.one_update(BestEffortBroadcast)
    if fault == "delay":
        sim.at(0.012).delay("server", "shop3", 1, 0.5)
    if fault == "pause":
        sim.at(0.012).pause("shop3")
        sim.at(0.5).resume("shop3")
    sim.at(0.015).crash("server")
    assert sim.run().violation is None
    assert delivered(sim, "shop3") == ["tea £4"]


def test_the_final_checks_report_updates_that_were_not_delivered() -> None:
    class IgnoresOwnUpdates(BestEffortBroadcast):
        def deliver(self, update: Update) -> None:
            if update.origin != self.name:
                super().deliver(update)

    sim = scenarios.one_update(IgnoresOwnUpdates)
    sim.run()
    assert list(BroadcastValidity(sim)) == ["Server never delivered “tea £4”"]
    assert SurvivorsAgree(sim) == "Server has missed “tea £4”"


@pytest.mark.parametrize("design", ["best-effort", "reliable", "FIFO"])
def test_lab_a_cut_and_a_crash_break_only_best_effort_broadcast(design: str) -> None:
    sim = lab(design)
    sim.at(0.1).cut("server", "shop3")
    sim.at(0.205).crash("server")
    assert (sim.run(until=0.5).violation is not None) == (design == "best-effort")


def test_lab_an_isolated_origin_delivers_an_update_that_no_survivor_does() -> None:
    sim = lab("reliable")
    sim.at(0.1).isolate("server")
    sim.at(0.205).crash("server")
    assert sim.run(until=0.5).violation is None
    assert ["coffee £5" in delivered(sim, node) for node in NODES] == [
        True,
        False,
        False,
        False,
    ]


def test_lab_a_restart_violates_agreement_even_under_fifo_broadcast() -> None:
    sim = lab("FIFO")
    sim.at(0.1).crash("shop3")
    sim.at(0.205).restart("shop3")
    violation = sim.run(until=0.305).violation
    assert violation is not None
    assert violation.invariant == "BroadcastAgreement"


def lossy_shops(seed: int) -> Simulation:
    """With 20% loss, the server broadcasts two prices and crashes soon afterwards."""
    sim = Simulation(seed, network=LOSSY)
    sim.add(NODES, with_mixin(BestEffortBroadcast, Shop))
    sim.at(0.01).ask("server", "set_price", ["tea", 4])
    sim.at(0.015).ask("server", "set_price", ["tea", 5])
    sim.at(0.05).crash("server")
    return sim


def test_agreement_is_violated_exactly_when_the_shops_never_agree() -> None:
    verdicts = set()
    for seed in range(20):
        checked = lossy_shops(seed)
        checked.set_invariants((BroadcastAgreement,))
        unchecked = lossy_shops(seed)
        unchecked.run()
        violated = checked.run().violation is not None
        assert violated == (SurvivorsAgree(unchecked) is not None)
        verdicts.add(violated)
    assert verdicts == {True, False}
