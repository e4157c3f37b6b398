"""The sharded store: dependencies, failover, validation and large logs."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest

from lessons.node import Rejected, RpcClient
from lessons.replication.consistency_models import (
    Shard,
    ShardedClient,
    ShardFollower,
    ShardLeader,
)
from lessons.replication.consistency_models.messages import ShardPut
from lessons.replication.consistency_models.study.checks.scenarios import (
    FAST,
    sharded_cluster,
)
from lessons.sim import Simulation, script

SHARD = Shard("A", "leader", ("f1", "f2"), end_key="y")


def store(steps: Callable[[ShardedClient], Awaitable[None]]) -> Simulation:
    class Scripted(ShardedClient):
        async def session(self) -> None:
            await steps(self)

    sim = Simulation(1, network=FAST)
    sim.add(SHARD.leader, ShardLeader, shard=SHARD)
    sim.add(SHARD.followers, ShardFollower, shard=SHARD)
    sim.add("alice", Scripted, shards=[SHARD])
    return sim


def log_length(sim: Simulation, name: str) -> int:
    node = sim.node(name)
    assert isinstance(node, ShardLeader | ShardFollower)
    return len(node.log)


def test_a_token_includes_the_dependencies_of_earlier_entries() -> None:
    sim = sharded_cluster()
    sim.apply(script("0.01 alice put x 1; 0.05 alice put y 1; 0.1 bob put y 2"))
    sim.run(until=0.2)
    assert sim.state["bob"].token == {"A": 1, "B": 2}


def test_a_read_moves_on_from_followers_that_are_behind() -> None:
    results = []

    async def steps(client: ShardedClient) -> None:
        await client.put("x", "new")
        results.append(await client.get("x"))

    sim = store(steps)
    sim.at(0.0).cut("leader", "f1")
    sim.at(0.0).cut("leader", "f2")
    sim.run(until=2.0)
    assert results == ["new"]


def test_a_retry_after_the_leader_restarts_is_not_appended_again() -> None:
    done = []

    async def steps(client: ShardedClient) -> None:
        await client.put("x", 1)
        done.append(client.token)

    sim = store(steps)
    sim.at(0.0).cut("leader", "alice")
    sim.apply(script("0.1 restart leader; 0.2 heal"))
    sim.run(until=1.0)
    assert done == [{"A": 1}]
    assert log_length(sim, "leader") == 1


@pytest.mark.parametrize(
    ("key", "value", "token"),
    [
        ("", 1, {}),
        ("z", 1, {}),
        ("x", "v" * 70_000, {}),
        ("x", 2**64, {}),
        ("x", 1, {"A": 5}),
        ("x", 1, {"B": -1}),
    ],
    ids=["empty key", "wrong shard", "long", "large", "future token", "negative token"],
)
def test_an_invalid_write_is_rejected_and_changes_nothing(
    key: str, value: int | str, token: dict[str, int]
) -> None:
    codes = []

    async def steps(client: ShardedClient) -> None:
        request = ShardPut(client.ids.next(), key, value, token)
        try:
            await RpcClient(client, "leader").call(request)
        except Rejected as error:
            codes.append(error.code)

    sim = store(steps)
    sim.run(until=0.1)
    assert codes == ["invalid_argument"]
    assert log_length(sim, "leader") == 0


@pytest.mark.extended
def test_a_follower_recovers_a_log_that_is_larger_than_a_message() -> None:
    async def steps(client: ShardedClient) -> None:
        for number in range(80):
            await client.put(f"key {number}", "v" * 60_000)

    sim = store(steps)
    sim.at(2.0).restart("f1")
    sim.run(until=4.0)
    assert log_length(sim, "f1") == 80
