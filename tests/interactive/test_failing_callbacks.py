"""The reader's own function raises, or the reader gives up waiting for an operation.

The error is reported, nothing is half done, and no lock or other listener is stuck.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from random import Random
from typing import Any

import pytest
from hypothesis import given

from lessons.agreement.configuration import ConfigClient
from lessons.agreement.coordination import TreeSession
from lessons.agreement.isolation import SpannerClient, SpannerShard
from lessons.agreement.locks import LockClient
from lessons.agreement.replicated_kv import KVClient
from lessons.capstone.user_service import SessionPool
from lessons.foundations.failure_detection import Swim
from lessons.operations.service_registry import Instance, RegistryClient
from lessons.replication.cache import Cache, CacheClient, LoadingCache
from lessons.sim import Simulation
from lessons.simulated import simulate
from lessons.storage.distributed_sql import SqlClient
from tests.generated import RANDOMS, generated

Hook = Callable[..., None]


class Mistake(Exception):
    """An error in the reader's code."""


def fail() -> None:
    raise Mistake


# Each of these returns a simulation, and an operation for Alice that calls a hook while
# it holds a lock or a lease. The operation checks the state that earlier ones left.


def spanner() -> tuple[Simulation, Any]:
    sim = Simulation(seed=1)
    sim.add("s1", SpannerShard, rows={1: 100})
    sim.add("s2", SpannerShard, rows={2: 100})
    sim.add("alice", SpannerClient, epsilon=0.004)
    sim.run(until=0.1)

    def transfer(hook: Hook, rows: dict[int, int]) -> dict[int, int]:
        assert rows[1] + rows[2] == 200
        hook()
        return {1: rows[1] - 1, 2: rows[2] + 1}

    alice = sim.node("alice")
    return sim, lambda hook: alice.read_write([1, 2], partial(transfer, hook))


async def sql_transfer(hook: Hook, session: Any) -> None:
    assert (await session.run("SELECT sum(v) FROM t")).rows == ((0,),)
    await session.run("UPDATE t SET v = v - 1 WHERE id = 1")
    hook()
    await session.run("UPDATE t SET v = v + 1 WHERE id = 2")


def bank() -> tuple[Simulation, SqlClient]:
    cluster = simulate("distributed_sql")
    db = cluster.attach(SqlClient, ["n1", "n2"])
    cluster.run(db.run("CREATE TABLE t (id INTEGER PRIMARY KEY, v INTEGER)"))
    cluster.run(db.run("INSERT INTO t VALUES (1, 0), (2, 0)"))
    return cluster.sim, db


def sql() -> tuple[Simulation, Any]:
    sim, db = bank()
    return sim, lambda hook: db.transaction(partial(sql_transfer, hook))


def session_pool() -> tuple[Simulation, Any]:
    sim, db = bank()
    pool = SessionPool(db, max_size=1)

    async def work(hook: Hook, session: Any) -> None:
        await session.run("BEGIN ISOLATION LEVEL READ COMMITTED")
        await sql_transfer(hook, session)
        await session.run("COMMIT")

    return sim, lambda hook: pool.run(partial(work, hook), db.node.monotonic + 60)


def lock() -> tuple[Simulation, Any]:
    cluster = simulate("locks", LockClient)

    async def work(hook: Hook) -> None:
        async with await cluster.node.acquire("report", wait=60, ttl=2.0):
            await cluster.node.sleep(0.05)
            hook()

    return cluster.sim, work


def caches() -> tuple[Simulation, Any]:
    cluster = simulate("cache")
    client = cluster.attach(CacheClient, cluster.servers)
    hooks = []

    async def query(*_: object) -> None:
        await cluster.node.sleep(0.05)
        hooks[-1]()

    async def load() -> tuple[bytes | None, int]:
        return await local.get("key"), len(hooks)

    async def work(hook: Hook) -> None:
        hooks.append(hook)
        await cluster.node.sleep(0.05)  # The previous value expires.
        await client.fetch("key", load, ttl=0.01)

    local = LoadingCache(cluster.node, Cache(size=1000), query, query)
    return cluster.sim, work


@pytest.mark.extended
@pytest.mark.parametrize("build", [spanner, sql, session_pool, lock, caches])
@generated(2)
@given(rng=RANDOMS)
def test_an_abandoned_operation_blocks_nobody(build: Any, rng: Random) -> None:
    sim, operation = build()
    sim.complete("alice", operation(lambda: None))
    for _ in range(8):
        started = sim.now
        sim.complete("alice", operation(lambda: None), timeout=5.0)
        patience = rng.uniform(0.01, 1) * (sim.now - started)
        if raises := rng.random() < 0.3:
            with pytest.raises(Mistake):
                sim.complete("alice", operation(fail))
        else:
            with suppress(TimeoutError):
                sim.complete("alice", operation(lambda: None), patience)
        # If the grant of a lease was still on its way, that lease has to expire.
        limit = 15.0 if build is caches and not raises else 5.0
        sim.complete("alice", operation(lambda: None), limit)


@generated(20)
@given(RANDOMS)
def test_spanner_applies_all_writes_or_none_whatever_the_keys(rng: Random) -> None:
    sim, _ = spanner()
    alice = sim.node("alice")
    keys = rng.choices([1, 1, 2, 2, 3], k=rng.randrange(4))
    writes = dict.fromkeys(rng.sample([1, 2], rng.randrange(3)), 0)
    expected = {1: 100, 2: 100}
    with suppress(ValueError, KeyError):
        sim.complete("alice", alice.read_write(keys, lambda rows: writes))
        expected |= writes
    sim.complete("alice", alice.read_write([1, 2], lambda rows: rows))
    assert sim.complete("alice", alice.read_only([1, 2]))[1] == expected


# Each of these subscribes some listeners, and returns the simulation and a function
# that causes event number n.


def key_watch(listeners: list[Hook]) -> tuple[Simulation, Any]:
    cluster = simulate("replicated_kv", KVClient)
    for listener in listeners:
        cluster.attach(KVClient.watch, listener, "key")
    return cluster.sim, lambda n: cluster.run(cluster.node.put("key", str(n)))


def lock_watch(listeners: list[Hook]) -> tuple[Simulation, Any]:
    cluster = simulate("locks", LockClient)
    for listener in listeners:
        cluster.run(cluster.node.watch_locks(listener))
    return cluster.sim, lambda n: cluster.run(cluster.node.acquire(str(n)))


def znode_watch(listeners: list[Hook]) -> tuple[Simulation, Any]:
    cluster = simulate("coordination", LockClient)
    tree = cluster.run(TreeSession.open(cluster.node, ttl=5.0))
    for listener in listeners:
        cluster.run(tree.follow("/1", listener))
        for path in ("/0", "/2"):
            cluster.run(tree.exists(path, listener))
    return cluster.sim, lambda n: cluster.run(tree.create(f"/{n}"))


def config_watch(listeners: list[Hook]) -> tuple[Simulation, Any]:
    cluster = simulate("configuration")
    config = cluster.attach(ConfigClient, ("c1", "c2"))
    cluster.run(config.create("shop"))
    for listener in listeners:
        config.watch("shop", "/a", listener)
    return cluster.sim, lambda n: cluster.run(config.set("shop", f"/a/k{n}", n, 0))


def registry_watch(listeners: list[Hook]) -> tuple[Simulation, Any]:
    cluster = simulate("service_registry")
    client = cluster.attach(RegistryClient, cluster.servers)
    for listener in listeners:
        client.watch("shop", listener)
    shops = [Instance("shop", f"shop{n}", "alice") for n in range(3)]
    return cluster.sim, lambda n: cluster.run(client.register(shops[n]))


def membership(listeners: list[Hook]) -> tuple[Simulation, Any]:
    sim = Simulation(seed=1)
    sim.add("seed", Swim, seeds=("seed",))
    sim.run(until=1.0)
    for listener in listeners:
        sim.node("seed").listen(listener)
    return sim, lambda n: sim.add(f"n{n}", Swim, seeds=("seed",))


@pytest.mark.parametrize("failing_call", [0, 3, 4])
@pytest.mark.parametrize(
    "subscribe",
    [key_watch, lock_watch, znode_watch, config_watch, registry_watch, membership],
)
def test_a_failing_listener_loses_no_event(subscribe: Any, failing_call: int) -> None:
    calls, reported = [], []

    def listener(name: str, *event: object) -> None:
        calls.append(name)
        if len(calls) == failing_call + 1:
            raise Mistake

    def run_cell(cell: Callable[..., object], argument: float) -> None:
        try:
            cell(argument)
        except Mistake as error:
            reported.append(error)

    sim, cause = subscribe([partial(listener, "a"), partial(listener, "b")])
    for n in range(3):
        run_cell(cause, n)
        for _ in range(2):
            run_cell(sim.run, sim.now + 1.5)
    assert (sorted(calls), len(reported)) == (list("aaabbb"), 1)
