"""Regression tests for duplicated requests, size limits and unbounded growth."""

from __future__ import annotations

from functools import partial
from typing import Any

import pytest

from lessons.node import MAX_MESSAGE_SIZE, Client, RequestId
from lessons.replication.crdts import (
    ApplyUpdate,
    BadState,
    CausalBroadcast,
    DeltaGossip,
    DottedVersion,
    EnableWinsFlag,
    MVRegister,
    ORMap,
    ORSet,
    StateGossip,
    gossip,
)
from lessons.replication.crdts.gossip import Merged
from lessons.replication.crdts.op_based import OpCounter
from lessons.replication.crdts.study.checks.scenarios import crdt_run
from lessons.replication.crdts.text.eg_walker import MAX_WAITING
from lessons.sim import Constant, DiskModel, Link, Simulation, Uniform

PROTOCOLS = [StateGossip, DeltaGossip, CausalBroadcast]
RELIABLE = Link(Constant(0.01))

scripted = partial(crdt_run, 1, names=("alice", "bob"), network=RELIABLE, rules=())


class Sender(Client):
    """Sends Alice one message per second, without waiting for replies."""

    def __init__(self, messages: tuple[object, ...]) -> None:
        self.messages = messages

    async def session(self) -> None:
        for each in self.messages:
            self.send("alice", each)
            await self.sleep(1.0)

    def on_updated(self, sender: str, reply: object) -> None:
        """Ignore the reply."""


def sending(node: Any, kind: str, *messages: object, **options: Any) -> Simulation:
    sim = Simulation(1, network=RELIABLE, **options)
    sim.add("alice", node, of=kind)
    sim.add("client", Sender, messages=messages)
    return sim


def update(number: int, name: str, *args: object) -> ApplyUpdate:
    return ApplyUpdate(RequestId("client", number), name, args)


def replica(sim: Simulation, name: str) -> Any:
    return sim.node(name)


@pytest.mark.parametrize("node", PROTOCOLS)
def test_a_duplicated_increment_counts_once_even_after_a_restart(node: Any) -> None:
    increment = update(1, "increment", 5)
    sim = sending(node, "pn-counter", increment, increment, increment)
    sim.at(1.5).crash("alice")
    sim.at(1.6).restart("alice")
    sim.run(until=3)
    assert replica(sim, "alice").value == 5


@pytest.mark.parametrize("node", PROTOCOLS)
def test_a_delayed_duplicate_does_not_revive_a_removed_element(node: Any) -> None:
    add = update(1, "add", "milk")
    sim = sending(node, "or-set", add, update(2, "remove", "milk"), add)
    sim.run(until=3)
    assert replica(sim, "alice").seen == {"alice": 2}
    assert replica(sim, "alice").value == set()


@pytest.mark.extended
@pytest.mark.parametrize("node", PROTOCOLS)
def test_the_disk_does_not_fill_up_with_the_history_of_a_counter(node: Any) -> None:
    increments = [update(number, "increment", 1) for number in range(1, 301)]
    sim = sending(node, "g-counter", *increments, disk=DiskModel(capacity=4000))
    sim.run(until=301)
    assert replica(sim, "alice").value == 300


@pytest.mark.extended
@pytest.mark.parametrize("node", [StateGossip, DeltaGossip])
def test_a_state_larger_than_a_message_is_replicated_despite_faults(node: Any) -> None:
    large = "x" * (MAX_MESSAGE_SIZE + 1)
    script = {"alice": ((0.0, "add", (large,)), (0.3, "add", ("tea",)))}
    lossy = Link(Uniform(0.005, 0.05), loss=0.1, duplicate=0.1)
    sim = scripted(node, "g-set", script=script, network=lossy)
    sim.at(0.25).crash("bob")
    sim.at(0.3).restart("bob")
    assert sim.run(until=3).violation is None
    assert sorted(map(len, replica(sim, "bob").value)) == [3, len(large)]


def test_an_operation_larger_than_a_message_is_rejected_and_blocks_nothing() -> None:
    sim = scripted(
        CausalBroadcast, "or-set", script={"alice": ((0.1, "add", ("tea",)),)}
    )
    sim.run(until=0.05)
    with pytest.raises(BadState, match="the operation exceeds"):
        CausalBroadcast.do(replica(sim, "alice"), "add", ("x" * MAX_MESSAGE_SIZE,))
    sim.run(until=1)
    assert replica(sim, "bob").value == {"tea"}


def test_text_deltas_too_large_to_group_are_replaced_by_the_whole_state() -> None:
    paste = "x" * (MAX_WAITING // 2 + 1)
    edits = (
        (0.0, "insert", (0, "a")),
        (0.51, "insert", (0, paste)),
        (0.52, "insert", (0, paste)),
    )
    sim = scripted(DeltaGossip, "graph-text", script={"alice": edits})
    assert sim.run(until=1).violation is None
    assert len(replica(sim, "bob").value) == 1 + 2 * len(paste)


def test_deltas_for_an_absent_peer_are_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(gossip, "MAX_DELTAS", 5)
    increments = tuple((0.1 + 0.01 * number, "increment", ()) for number in range(20))
    sim = scripted(DeltaGossip, "g-counter", script={"alice": increments})
    sim.at(0.05).crash("bob")
    sim.at(1.1).restart("bob")
    sim.run(until=1)
    assert len(replica(sim, "alice").deltas) == 5
    sim.run(until=2)
    assert replica(sim, "bob").value == 20


def test_an_acknowledgement_from_a_node_that_is_not_a_peer_is_ignored() -> None:
    sim = sending(DeltaGossip, "g-counter", Merged(0), update(1, "increment"))
    assert sim.run(until=2).violation is None
    assert replica(sim, "alice").value == 1


def test_concurrent_increments_are_delivered_even_if_the_sum_is_too_large() -> None:
    counter = OpCounter()
    amount = 9 * 10**999
    body = counter.prepare("alice", "increment", (amount,), 0)
    counter.effect(DottedVersion(("alice", 1), {}), body)
    counter.effect(DottedVersion(("bob", 1), {}), body)
    assert counter.value == 2 * amount
    with pytest.raises(BadState, match="the sum"):
        counter.prepare("alice", "increment", (1,), 0)


def test_the_generated_name_of_a_conflicting_key_does_not_hide_a_real_key() -> None:
    state = ORMap()
    state.update("x", ORSet, lambda items: items.add("alice", "milk"))
    state.update("x", EnableWinsFlag, lambda flag: flag.enable("bob"))
    state.update("x (or-set)", MVRegister, lambda register: register.write("bob", 1))
    assert state.value == {
        "x (enable-wins-flag)": True,
        "x (or-set) (or-set)": {"milk"},
        "x (or-set)": [1],
    }
