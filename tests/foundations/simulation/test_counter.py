"""The counter's invariants hold under network and disk faults."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.check import assert_invariants
from lessons.foundations.simulation import Add, Counter, CounterClient, Total
from lessons.foundations.simulation.study.checks.naive import (
    ReadModifyWriteClient,
    Register,
)
from lessons.foundations.simulation.study.checks.scenarios import (
    AtMostOnce,
    NoLostUpdates,
    counter_run,
)
from lessons.node import Client
from lessons.sim import KINDS, DiskModel, Link, Nemesis, Simulation
from lessons.trace import Delivered, Trace

EVERYTHING = Nemesis(tuple(KINDS), every=0.1, duration=0.15)


def acknowledged(trace: Trace) -> int:
    return sum(operation.outcome == "ok" for operation in trace.history())


@pytest.mark.extended
def test_lost_update_is_rare_and_reproducible() -> None:
    failing = [
        seed
        for seed in range(300)
        if counter_run(seed, Register, ReadModifyWriteClient, think_time=4)
        .run(30)
        .violation
    ]
    assert len(failing) == 11  # The chapter quotes this number, and replays seed 185.
    assert {13, 185} <= set(failing)
    again = [
        counter_run(13, Register, ReadModifyWriteClient, think_time=4)
        .run(30)
        .transcript()
        for _ in range(3)
    ]
    assert len(set(again)) == 1


@pytest.mark.extended
@settings(max_examples=60, deadline=None)
@given(
    seed=st.integers(0, 10**9),
    loss=st.floats(0, 0.5),
    duplicate=st.floats(0, 0.5),
    reorder=st.floats(0, 1),
    keep=st.floats(0, 1),
    additions=st.integers(0, 5),
)
def test_invariants_hold_under_network_and_disk_faults(
    seed: int,
    loss: float,
    duplicate: float,
    reorder: float,
    keep: float,
    additions: int,
) -> None:
    sim = Simulation(
        seed,
        network=Link(loss=loss, duplicate=duplicate, reorder=reorder),
        disk=DiskModel(sync=0.003, keep=keep),
        invariants=[NoLostUpdates, AtMostOnce],
    )
    sim.add("counter", Counter)
    sim.add(["alice", "bob", "carol"], CounterClient, additions=additions)
    sim.inject_random_faults(EVERYTHING, until=1.0)
    trace = assert_invariants(sim.run(until=60))
    assert acknowledged(trace) == 3 * additions
    assert sim.state["counter"].total == 3 * additions


class Sender(Client):
    """Sends the given requests and collects the replies."""

    def __init__(self, messages: tuple[Add, ...]) -> None:
        self.messages = messages

    def start(self) -> None:
        self.answers: list[int] = []
        super().start()

    async def session(self) -> None:
        for message in self.messages:
            self.send("counter", message)
            await self.sleep(0.1)

    def on_total(self, sender: str, total: Total) -> None:
        self.answers.append(total.value)


def test_duplicate_is_acknowledged_but_not_applied() -> None:
    sim = Simulation(1)
    sim.add("counter", Counter)
    sim.add("alice", Sender, messages=(Add(5, 1), Add(5, 1), Add(2, 2), Add(5, 1)))
    sim.run()
    assert sim.node("alice").answers == [5, 5, 7, 7]  # type: ignore[attr-defined]


def test_clients_have_separate_sequence_numbers() -> None:
    sim = Simulation(1)
    sim.add("counter", Counter)
    sim.add(["alice", "bob"], Sender, messages=(Add(1, 1),))
    sim.run()
    assert sim.state["counter"].total == 2


def test_additions_of_a_restarted_client_are_not_mistaken_for_duplicates() -> None:
    sim = Simulation(1)
    sim.add("counter", Counter)
    sim.add("alice", CounterClient, additions=3)
    sim.at(5.0).restart("alice")
    trace = sim.run(until=10.0)
    assert sim.state["counter"].total == acknowledged(trace) == 6


def test_full_disk_acknowledges_and_changes_nothing() -> None:
    sim = Simulation(1, disk=DiskModel(capacity=0))
    sim.add("counter", Counter)
    sim.add("alice", Sender, messages=(Add(1, 1),))
    trace = sim.run()
    assert sim.state["counter"].total == 0
    assert sim.node("alice").answers == []  # type: ignore[attr-defined]
    assert trace.only(Delivered, node="counter")


def test_reply_is_sent_only_after_the_sync() -> None:
    sim = Simulation(1, network=Link(), disk=DiskModel(sync=0.5, keep=0.0))
    sim.add("counter", Counter)
    sim.add("alice", Sender, messages=(Add(1, 1),))
    sim.at(0.3).crash("counter")
    sim.at(0.4).restart("counter")
    sim.run()
    assert sim.state["counter"].total == 0
    assert sim.node("alice").answers == []  # type: ignore[attr-defined]
