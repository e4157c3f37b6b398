"""Tests of the replicated store and its anti-entropy."""

from __future__ import annotations

from collections.abc import Mapping
from math import inf, nan

import pytest

from lessons.foundations.merkle_trees import KeyTree, MerkleLog, TreeReply, TreeRequest
from lessons.foundations.merkle_trees.anti_entropy import (
    GRACE_PERIOD,
    MAX_VALUE_SIZE,
    AntiEntropyStore,
    ExchangeRequest,
    PutValue,
    StoredValue,
)
from lessons.foundations.merkle_trees.study.checks.invariants import (
    Converged,
    EqualRootsEqualEntries,
)
from lessons.foundations.merkle_trees.study.checks.scenarios import (
    ENTRIES,
    LedgerReplica,
    store_run,
)
from lessons.foundations.merkle_trees.study.real_systems import pymerkle_agrees
from lessons.node import Client, Rejected, RpcClient
from lessons.real import Missing
from lessons.sim import Simulation


def values(sim: Simulation, name: str) -> Mapping[str, str | None]:
    """Return the result of reading each key that a replica holds."""
    replica = sim.node(name)
    assert isinstance(replica, AntiEntropyStore)
    return {key: replica.read(key) for key in replica.values}


def test_last_write_wins_on_both_replicas() -> None:
    sim = store_run(keys=("alice", "bob"))
    sim.at(0.1).ask("n1", "write", ["alice", "first"])
    sim.at(0.2).ask("n2", "write", ["alice", "second"])
    sim.run(until=3.0)
    assert values(sim, "n1") == values(sim, "n2") == {"alice": "second", "bob": "1"}
    assert not list(Converged(sim))


def test_tombstone_is_replicated_and_then_purged() -> None:
    sim = store_run(keys=("alice", "bob"))
    sim.at(0.1).ask("n1", "remove", ["alice"])
    sim.run(until=3.0)
    assert values(sim, "n1") == values(sim, "n2") == {"alice": None, "bob": "1"}
    sim.run(until=13.0)
    assert values(sim, "n1") == values(sim, "n2") == {"bob": "1"}
    assert not list(Converged(sim))


def test_deletion_survives_an_outage_longer_than_the_grace_period() -> None:
    sim = store_run(keys=("alice", "bob"), grace_period=1.0)
    sim.at(0.1).isolate("n2")
    sim.at(0.2).ask("n1", "remove", ["alice"])
    sim.at(3.0).heal()
    sim.run(until=3.0)
    assert values(sim, "n1") == {"alice": None, "bob": "1"}
    sim.run(until=6.0)
    assert values(sim, "n1") == values(sim, "n2") == {"bob": "1"}


def test_repair_of_many_keys_survives_a_crash() -> None:
    sim = store_run(keys=tuple(f"k{number}" for number in range(250)), diverged=True)
    sim.at(1.3).restart("n2")
    sim.run(until=8.0)
    assert len(values(sim, "n1")) == 250
    assert not list(Converged(sim))


def test_repair_resumes_when_the_disk_has_space() -> None:
    sim = store_run(keys=("alice",))
    sim.at(0.1).ask("n2", "write", ["alice", "2"])
    sim.at(0.2).limit_disk("n1", 10)
    sim.run(until=2.5)
    assert values(sim, "n1") == {"alice": "1"}
    sim.faults.limit_disk("n1", None)
    sim.run(until=5.0)
    assert values(sim, "n1") == {"alice": "2"}


def test_round_survives_a_lost_request() -> None:
    sim = store_run(keys=("alice",), timeout=0.1)
    sim.at(0.1).ask("n2", "write", ["alice", "2"])
    sim.at(1.035).cut("n1", "n2")
    sim.at(1.1).heal()
    sim.run(until=1.9)  # The second round starts after 2 s.
    assert values(sim, "n1") == {"alice": "2"}


def test_convergence_is_judged_by_a_comparison_after_the_last_repair() -> None:
    sim = store_run(keys=("alice",))
    sim.at(0.1).ask("n2", "write", ["alice", "2"])
    sim.run(until=0.5)
    assert next(Converged(sim)) == "n2 has different versions from n1"
    sim.run(until=1.5)
    assert sim.state["n1"].in_sync is False
    assert not list(Converged(sim))


class Stranger(Client):
    """Asks for a node that the tree does not have."""

    watched = ("rejected",)

    async def session(self) -> None:
        self.rejected = False
        rpc = RpcClient(self, "n1")
        reply = await rpc.call(TreeRequest(b""))
        try:
            await rpc.call(TreeRequest(reply.root[:8], (10**9,)))
        except Rejected:
            self.rejected = True


def test_invalid_tree_request_gets_an_error_reply() -> None:
    sim = store_run(keys=("alice",))
    sim.add("stranger", Stranger)
    sim.run(until=2.0)
    assert sim.state["stranger"].rejected
    assert values(sim, "n1") == {"alice": "1"}
    assert sim.state["n1"].in_sync


def test_pymerkle_has_equal_roots_and_compatible_proofs() -> None:
    found = pymerkle_agrees(70)
    if isinstance(found, Missing):
        raise found
    assert found.holds


def test_append_after_a_comparison_is_not_a_violation() -> None:
    sim = Simulation(1, invariants=[EqualRootsEqualEntries])
    sim.add("n1", LedgerReplica, tree=MerkleLog, other="n2")
    sim.add("n2", LedgerReplica, tree=MerkleLog)
    for number, entry in enumerate(ENTRIES, 1):
        for name in ("n1", "n2"):
            sim.at(0.1 * number).ask(name, "append", [entry])
    sim.at(2.5).ask("n2", "append", ["carol 30"])
    assert sim.run(until=5.0).violation is None
    assert sim.state["n1"].result == "entry 3 differs"


def test_oversized_batch_and_zero_period_are_rejected() -> None:
    with pytest.raises(ValueError, match="at most 100"):
        ExchangeRequest(("alice",) * 101, ())
    with pytest.raises(ValueError, match="period is 0"):
        AntiEntropyStore(period=0)


def test_reading_a_snapshot_does_not_extend_its_life() -> None:
    tree = KeyTree(2, max_age=10.0)
    request = TreeRequest(tree.answer(TreeRequest(b""), now=5.0).root[:8], (1,))
    before = tree.answer(request, now=5.0)
    tree.put("alice", "1")
    with pytest.raises(ValueError, match="now is nan"):
        tree.answer(request, now=nan)
    assert tree.answer(request, now=15.0) == before
    assert tree.answer(request, now=15.1) == TreeReply(tree.root, 2)


@pytest.mark.parametrize(("max_age", "value"), [(0.2, "1"), (5.0, "2")])
def test_comparison_is_retried_after_its_snapshot_expires(
    max_age: float, value: str
) -> None:
    sim = store_run(keys=("alice",), max_age=max_age)
    sim.at(0.1).ask("n2", "write", ["alice", "2"])
    sim.at(1.005).pause("n2")
    sim.at(1.3).resume("n2")
    sim.run(until=2.0)
    assert values(sim, "n1") == {"alice": value}
    sim.run(until=3.0)
    assert values(sim, "n1") == {"alice": "2"}


def test_delayed_duplicate_does_not_overwrite_a_later_write() -> None:
    class Alice(Client):
        async def session(self) -> None:
            first = PutValue(StoredValue("key", "old", 1, "alice"))
            await self.call("n1", first)
            await self.call("n1", PutValue(StoredValue("key", "new", 2, "alice")))
            await self.call("n2", first)
            await self.call("n1", first)

    sim = store_run()
    sim.add("alice", Alice)
    sim.run(until=3.0)
    assert values(sim, "n1") == values(sim, "n2") == {"key": "new"}


def test_replicas_converge_when_a_writer_reuses_a_timestamp() -> None:
    class Alice(Client):
        async def session(self) -> None:
            for name in ("n1", "n2"):
                await self.call(name, PutValue(StoredValue("key", name, 1, "alice")))

    sim = store_run()
    sim.add("alice", Alice)
    sim.run(until=3.0)
    assert values(sim, "n1") == values(sim, "n2") != {}


@pytest.mark.parametrize(("value", "ttl"), [(None, 0.0), ("2", 0.5)])
def test_old_value_does_not_return_after_an_outage(
    value: str | None, ttl: float
) -> None:
    sim = store_run(keys=("key",), grace_period=GRACE_PERIOD)
    sim.at(0.1).crash("n2")
    sim.at(0.2).ask("n1", "write", ["key", value, ttl])
    sim.at(100.0).restart("n2")
    sim.run(until=105.0)
    assert values(sim, "n1") == values(sim, "n2") == {"key": None}


def test_full_batch_of_the_largest_values_is_repaired() -> None:
    sim = store_run()
    sim.run(until=0.1)
    replica = sim.node("n1")
    assert isinstance(replica, AntiEntropyStore)
    for number in range(100):
        key = chr(0x1F600 + number) * 128
        writer = chr(0x1F600) * 128
        replica.store(StoredValue(key, "x" * (MAX_VALUE_SIZE - 2), 1, writer))
    with pytest.raises(ValueError, match="value is"):
        replica.write("key", "é" * (MAX_VALUE_SIZE // 2))
    sim.run(until=3.0)
    assert len(values(sim, "n2")) == 100


@pytest.mark.parametrize("ttl", [0.0, -1.0, inf, nan, 1e300])
def test_invalid_ttl_is_rejected(ttl: float) -> None:
    sim = store_run()
    sim.run(until=0.1)
    replica = sim.node("n1")
    assert isinstance(replica, AntiEntropyStore)
    with pytest.raises(ValueError, match="ttl is"):
        replica.write("key", "1", ttl)
    assert values(sim, "n1") == {}
