"""Tests of the store's reads, writes, repair and membership changes."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import count
from typing import Any

import pytest

from lessons.check import Sweep, sweep
from lessons.node import Client, MemoryDisk, RequestId, TimedOut
from lessons.replication.crdts import dumps
from lessons.replication.quorums import (
    ConsistencyLevel,
    QuorumClient,
    QuorumNode,
    QuorumOptions,
    QuorumResult,
    ReadContext,
    WriteOutcomeUnknown,
)
from lessons.replication.quorums.hinted_handoff import HintStore
from lessons.replication.quorums.messages import (
    NotEnoughReplicas,
    QuorumGet,
    QuorumPut,
    QuorumRejected,
    WriteTimeout,
)
from lessons.replication.quorums.record import merged, values
from lessons.replication.quorums.store import RecordStore
from lessons.replication.quorums.study.checks.invariants import (
    FailedWritesInvisible,
    NoFalseSiblings,
    QuorumsIntersect,
    ReadsLatestWrite,
    ReplicasConverge,
)
from lessons.replication.quorums.study.checks.scenarios import (
    FAST_REPAIR,
    NODES,
    READ_REPAIR_ONLY,
    SWEEPS,
    four_nodes,
    membership_change,
    partial_write,
    random_faults,
)
from lessons.replication.quorums.study.checks.workload import Operator, ScriptedClient
from lessons.replication.quorums.study.cluster import CLUSTER
from lessons.sim import Constant, Link, Simulation
from tests.replication.quorums.naive import WithoutRepair
from tests.replication.quorums.scenarios import five_nodes

TIMESTAMPS = count(1)


def put(*args: Any, **kwargs: Any) -> QuorumPut:
    """Return a write request with a new id."""
    return QuorumPut(RequestId("eve", next(TIMESTAMPS)), *args, **kwargs)


class Asker(Client):
    """Sends requests to n1 in turn, and keeps the replies."""

    watched = ("told",)

    def __init__(self, requests: tuple[Any, ...]) -> None:
        self.requests = requests

    async def session(self) -> None:
        """Start after the initial write has completed."""
        self.told: tuple[Any, ...] = ()
        await self.sleep(0.6)
        for request in self.requests:
            self.told = (*self.told, await self.call("n1", request))


def told(sim: Simulation, *requests: Any) -> tuple[Any, ...]:
    """Send the requests to n1, and return its replies."""
    sim.add("eve", Asker, requests=requests)
    sim.run(until=3.0)
    answers: tuple[Any, ...] = sim.state["eve"].told
    return answers


def node(sim: Simulation, name: str) -> QuorumNode:
    """Return the current incarnation of a node."""
    found = sim.node(name)
    assert isinstance(found, QuorumNode)
    return found


def test_duplicate_of_an_overwritten_write_is_not_applied_again() -> None:
    sim = four_nodes()
    sim.run(until=0.3)
    request = put("ticket", "3 tickets")
    context = ReadContext("ticket", ((node(sim, "n1").store.replica_id, 2),))
    first, replaced, again = told(
        sim, request, put("ticket", "4 tickets", context), request
    )
    assert first.values == ("1 ticket", "3 tickets")
    assert again.values == replaced.values == ("4 tickets",)


@pytest.mark.parametrize(
    ("asked", "reason"),
    [
        (put("", "x"), "key is ''"),
        (put("ticket", 1), "value is 1:"),
        (put("ticket", "x" * 70_000), "value is 'xxx"),
        (
            put("ticket", "x", ReadContext("ticket", (("n1", 0),))),
            "a counter in the context is 0",
        ),
        (
            put("ticket", "x", ReadContext("cart", (("n1", 1),))),
            "context is ReadContext(",
        ),
        (QuorumPut(RequestId("r" * 2000, 1), "ticket", "x"), "session is 'rrr"),
        (put("ticket", "x", level=4), "level is 4"),
        (QuorumGet("ticket", level=0), "level is 0"),
    ],
)
def test_invalid_request_is_rejected_and_changes_nothing(
    asked: Any, reason: str
) -> None:
    answer, found = told(four_nodes(), asked, QuorumGet("ticket"))
    assert isinstance(answer, QuorumRejected)
    assert answer.reason.startswith(reason)
    assert found.values == ("1 ticket",)


def test_unknown_node_cannot_join() -> None:
    sim = four_nodes()
    sim.add("operator", Operator, servers=NODES)
    sim.at(0.5).ask("operator", "join", ["n9"])
    sim.run(until=2.0)
    assert not node(sim, "n1").preference_list.map.before, (
        "the change would never finish"
    )


@pytest.mark.parametrize("level", [ConsistencyLevel.LOCAL_QUORUM, 2])
def test_levels_survive_the_wire_codec(
    level: ConsistencyLevel | int,
) -> None:
    request = put("ticket", "x", ReadContext("ticket", (("n1", 3),)), level)
    packed = json.loads(json.dumps(CLUSTER.vocabulary.pack(request)))
    assert CLUSTER.vocabulary.unpack(*packed) == request


def test_context_from_the_future_is_rejected() -> None:
    sim = four_nodes()
    sim.run(until=0.3)
    context = ReadContext("ticket", ((node(sim, "n1").store.replica_id, 1000),))
    answer, found = told(sim, put("ticket", "x", context), QuorumGet("ticket"))
    assert isinstance(answer, QuorumRejected)
    assert found.values == ("1 ticket",)


def test_write_is_indeterminate_until_replicas_are_suspected() -> None:
    sim = four_nodes()
    sim.at(0.55).crash("n2")
    sim.at(0.55).crash("n3")  # Not yet suspected when the first request arrives.
    requests = [put("ticket", f"{number} tickets") for number in range(2, 6)]
    answers = told(sim, *requests)
    assert (type(answers[0]), type(answers[-1])) == (WriteTimeout, NotEnoughReplicas)
    assert node(sim, "n1").status("ticket").startswith("unavailable")
    sim.at(3.1).restart("n2")
    sim.run(until=4.0)
    assert (
        node(sim, "n1").status("ticket")
        == "degraded: unreachable replicas of 'ticket': n3"
    )


def test_hints_survive_a_restart_and_are_delivered() -> None:
    options = QuorumOptions(
        timeout=0.1, period=0.1, failure_timeout=0.35, anti_entropy_interval=1000.0
    )
    sim = four_nodes(options=options)
    sim.at(0.5).crash("n3")
    sim.at(0.6).ask("alice", "write", ["2 tickets", "ticket", "n1"])
    sim.at(1.0).restart("n1")  # The hints must be durable.
    sim.at(1.5).restart("n3")
    sim.run(until=2.5)
    assert sim.state["n3"].stored_values == {"ticket": ("2 tickets",)}


def test_anti_entropy_repairs_without_reads_or_hints() -> None:
    sim = partial_write(
        options=QuorumOptions(
            timeout=0.1, period=60.0, failure_timeout=90.0, anti_entropy_interval=0.5
        )
    )
    sim.at(0.9).heal()
    sim.run(until=6.0)
    assert not list(ReplicasConverge(sim))
    assert sim.state["n3"].stored_values == {"ticket": ("2 tickets",)}


def test_anti_entropy_repairs_a_replica_that_has_no_keys() -> None:
    sim = four_nodes(
        options=QuorumOptions(
            timeout=0.1, period=60.0, failure_timeout=90.0, anti_entropy_interval=0.5
        )
    )
    sim.at(0.0).isolate("n3")
    sim.at(0.4).heal()
    sim.run(until=6.0)
    assert sim.state["n3"].stored_values == {"ticket": ("1 ticket",)}


def test_anti_entropy_visits_every_peer_in_each_cycle() -> None:
    visited = []

    class Recording(QuorumNode):
        async def synchronise(self, peer: str, replicas: tuple[str, ...]) -> None:
            if self.name == "n1":
                visited.append(peer)

    four_nodes(Recording).run(until=6.1)  # Twelve rounds, of which four pick n4.
    assert visited == ["n2", "n3"] * 4


def test_a_lost_query_does_not_end_a_merkle_tree_comparison() -> None:
    sim = partial_write(options=READ_REPAIR_ONLY)
    sim.run(until=1.0)
    node = sim.node("n1")
    node.spawn(node.synchronise("n3", ("n1", "n2", "n3")))
    sim.at(1.05).heal()
    sim.run(until=2.0)
    assert sim.state["n3"].stored_values == {"ticket": ("2 tickets",)}


def test_late_response_triggers_read_repair() -> None:
    sim = partial_write(options=READ_REPAIR_ONLY)
    sim.at(0.9).heal()
    sim.at(1.0).ask("bob", "read")
    sim.run(until=1.5)
    assert {
        name: sim.state[name].stored_values.get("ticket") for name in NODES[:3]
    } == dict.fromkeys(NODES[:3], ("2 tickets",))


def test_purged_key_can_be_written_again() -> None:
    options = QuorumOptions(
        timeout=0.1, period=0.1, failure_timeout=0.35, tombstone_grace=0.5
    )
    sim = four_nodes(options=options)
    sim.at(0.2).ask("bob", "read")
    sim.at(0.5).ask("alice", "write", [None, "ticket", "n1"])
    sim.run(until=2.0)
    assert [sim.state[name].stored_values for name in NODES] == [{}] * 4
    # Bob's context predates the deletion.
    sim.at(2.1).ask("bob", "write", ["3 tickets", "ticket", "n1"])
    sim.at(2.3).ask("bob", "read")
    sim.run(until=3.0)
    assert sim.state["bob"].operations[-1].values == ("3 tickets",)
    assert not list(NoFalseSiblings(sim))


def test_nodes_join_and_leave_under_load() -> None:
    sim = membership_change(seed=1)
    sim.run(until=2.0)
    assert "moving" in {
        node(sim, "n1").status(key).partition(":")[0] for key in "abcdefgh"
    }
    sim.run(until=9.0)
    assert sim.state["operator"].completed_changes == 2
    assert sim.state["n1"].stored_values == {}
    assert sim.state["n5"].stored_values
    assert not node(sim, "n2").preference_list.map.before


def test_overloaded_coordinator_sheds_requests(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(
        "lessons.replication.quorums.coordinator.MAX_PENDING_REQUESTS", 1
    )
    sim = four_nodes()
    sim.at(0.595).ask("alice", "write", ["2 tickets", "ticket", "n1"])
    answer, found = told(sim, put("ticket", "3 tickets"), QuorumGet("ticket"))
    assert answer == NotEnoughReplicas("n1 is already awaiting 2 responses")
    assert found.values == ("2 tickets",)


def test_full_coordinator_stores_nothing_and_serves_reads() -> None:
    sim = four_nodes(QuorumNode, FAST_REPAIR)
    sim.at(0.4).limit_disk("n1", 10)
    refused, found = told(sim, put("ticket", "2 tickets"), QuorumGet("ticket"))
    assert isinstance(refused, WriteTimeout)
    assert found == QuorumResult("ticket", ("1 ticket",), found.context)


@pytest.mark.extended
def test_write_reported_as_failed_is_never_read() -> None:
    build = partial(random_faults, options=FAST_REPAIR, rounds=12, fault_duration=3.0)
    world = Sweep(
        build, until=6.0, final_checks=(ReadsLatestWrite, FailedWritesInvisible)
    )
    assert [str(failure) for failure in sweep(world, [117, 134, 156]).failures] == []


class Retrier(QuorumClient):
    """Retries an indeterminate write, first incorrectly and then correctly."""

    async def session(self) -> None:
        """Force an unknown outcome with a timeout shorter than a round trip."""
        await self.sleep(0.3)
        context = (await self.get("ticket")).context
        with pytest.raises(ValueError, match="context of a read of 'cart'"):
            await self.delete("cart", context)
        with pytest.raises(WriteOutcomeUnknown) as unsure:
            await self.put("ticket", "2 tickets", context, timeout=0.001)
        with pytest.raises(ValueError, match="the same key, value and context"):
            await self.put("ticket", "3 tickets", context, retry_of=unsure.value)
        self.found = await self.put(
            "ticket", "2 tickets", context, retry_of=unsure.value
        )


def test_context_and_retry_must_match_the_write() -> None:
    sim = four_nodes()
    sim.add("eve", Retrier, servers=NODES)
    sim.run(until=1.0)
    eve: Any = sim.node("eve")
    assert eve.found.values == ("2 tickets",)


def test_late_duplicate_of_a_refused_write_is_not_applied() -> None:
    request = put("ticket", "x")

    class Doubler(Client):
        async def session(self) -> None:
            for _ in range(2):
                await self.sleep(1.0)
                with suppress(TimedOut):
                    await self.call("n1", request, 0.1)

    sim = four_nodes()
    sim.add("eve", Doubler)
    sim.at(0.3).partition(["eve", "n1"], ["alice", "bob", "n2", "n3", "n4"])
    sim.at(1.2).heal()
    sim.at(1.3).restart("n1")
    sim.run(until=2.5)
    assert sim.state["n1"].stored_values == {"ticket": ("1 ticket",)}


def test_returning_replica_does_not_overwrite_values_it_handed_off() -> None:
    store = RecordStore(MemoryDisk(), iter("ab").__next__, lambda key: ("n1",))
    handed_on = store.write("ticket", "alice's", ())
    store.purge("ticket", dumps(handed_on))
    assert sorted(values(merged([handed_on, store.write("ticket", "bob's", ())]))) == [
        "alice's",
        "bob's",
    ]


def test_full_disk_keeps_hints_in_memory() -> None:
    hints = HintStore(MemoryDisk(capacity=1), ttl=1.0)
    hints.add("n2", "ticket", 0.0)
    assert hints.of("n2") == ["ticket"]


@pytest.mark.extended
@pytest.mark.parametrize(
    ("replication_factor", "after", "dead"),
    [
        (1, NODES[1:3], False),
        (2, NODES[1:3], True),
        (3, NODES[1:], True),
        (2, NODES, False),
    ],
)
def test_every_replica_has_its_keys_after_a_change(
    replication_factor: int, after: tuple[str, ...], dead: bool
) -> None:
    sim = Simulation(1, network=Link(Constant(0.02)))
    sim.add(
        NODES,
        QuorumNode,
        nodes=NODES[:3],
        options=replace(READ_REPAIR_ONLY, replication_factor=replication_factor),
    )
    sim.add("operator", Operator, servers=NODES[1:3], plans=(after,))
    sim.add("alice", ScriptedClient, servers=NODES[:3])
    # Streamed one at a time, these would exceed the operator's timeout.
    keys = [f"key {number}" for number in range(40)]
    for key in keys:
        sim.at(0.1).ask("alice", "write", ["x", key])
    if dead:
        sim.at(0.5).crash("n1")
    sim.run(until=6.0)
    assert sim.state["operator"].completed_changes == 1
    assert all(
        key in sim.state[replica].stored_values
        for key in keys
        for replica in node(sim, "n2").preference_list.of(key)
    )


def test_replicas_converge_after_a_late_message_loss() -> None:
    assert not sweep(replace(SWEEPS["store"], aimed=False), [852]).failures


def test_hint_renewed_during_delivery_is_kept() -> None:
    class MissesAgain(QuorumNode):
        def ask_miss(self) -> None:
            self.record_hint("n2", "ticket")

    sim = four_nodes(MissesAgain, replace(READ_REPAIR_ONLY, period=1.0))
    sim.at(0.5).ask("n1", "miss")
    sim.at(1.005).ask("n1", "miss")  # Delivery began at 1.0 s.
    sim.run(until=1.5)
    assert sim.state["n1"].hint_summary == "hints for n2"
    sim.run(until=2.5)
    assert sim.state["n1"].hint_summary == ""


@pytest.mark.parametrize(("replication_factor", "meet"), [(3, True), (4, False)])
def test_quorums_of_two_intersect_for_three_replicas_but_not_four(
    replication_factor: int, meet: bool
) -> None:
    sim = five_nodes(replication_factor=replication_factor)
    sim.at(0.1).ask("alice", "write")
    sim.run(until=0.3)
    assert any(QuorumsIntersect(sim)) is not meet


@pytest.mark.parametrize("repair", [True, False])
def test_replica_stays_stale_without_repair(repair: bool) -> None:
    sim = five_nodes(QuorumNode if repair else WithoutRepair)
    sim.at(0.05).crash("n3")
    sim.at(0.1).ask("alice", "write")
    sim.at(0.3).restart("n3")
    sim.at(1.0).ask("bob", "read")
    sim.run(until=2.0)
    assert ("ticket" in sim.state["n3"].stored_values) is repair


def test_batch_is_validated_first_and_has_an_outcome_per_key() -> None:
    told: dict[str, Any] = {}

    class Batch(QuorumClient):
        async def session(self) -> None:
            with pytest.raises(ValueError, match="key is ''"):
                await self.put_all({"first": ("x", None), "": ("x", None)})
            assert not (await self.get("first")).values
            told.update(
                await self.put_all(
                    {f"key {number}": ("x", None) for number in range(12)},
                    ConsistencyLevel.ALL,
                )
            )

    sim = four_nodes(options=READ_REPAIR_ONLY)
    sim.at(0.001).crash("n4")
    sim.add("eve", Batch, servers=("n1",), timeout=0.2, max_attempts=1)
    sim.run(until=6.0)
    assert len(told) == 12 and {*map(type, told.values())} == {
        QuorumResult,
        WriteOutcomeUnknown,
    }
