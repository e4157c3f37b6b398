"""Tests of request coalescing, write-through and write-behind."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.node import Client, Node
from lessons.real import Missing
from lessons.replication.cache import (
    Cache,
    LoadingCache,
    SingleFlight,
    TooManyWaiters,
    WriteBehind,
    WriteBufferFull,
)
from lessons.replication.cache.study.real_systems import valkey_opening
from lessons.sim import Simulation


class Driver(Client):
    """Runs a test's coroutine."""

    def __init__(self, work: Any) -> None:
        self.work = work

    async def session(self) -> None:
        await self.work(self)


def run(work: Any, until: float = 10.0, **others: type[Node]) -> None:
    """Run ``work`` to completion on its own node, alongside ``others``."""
    done = []

    async def whole(node: Node) -> None:
        await work(node)
        done.append(True)

    sim = Simulation(1)
    for name, kind in others.items():
        sim.add(name, kind)
    sim.add("driver", Driver, work=whole)
    sim.run(until)
    assert done


class Table:
    """A fake database that reads immediately and replies after ``pace`` seconds."""

    def __init__(self, node: Node, pace: float = 0.1) -> None:
        self.node = node
        self.pace = pace
        self.rows: dict[Any, bytes] = {}
        self.log: list[tuple[Any, bytes]] = []
        self.asked = 0
        self.broken = 0

    async def load(self, key: Any) -> bytes | None:
        """Read."""
        self.asked += 1
        value = self.rows.get(key)
        await self.node.sleep(self.pace)
        return value

    async def store(self, key: Any, value: bytes) -> None:
        """Write, unless it is broken."""
        await self.node.sleep(self.pace)
        if self.broken:
            self.broken -= 1
            raise OSError("no connection")
        self.rows[key] = value
        self.log.append((key, value))


def test_concurrent_loads_share_one_result_or_error() -> None:
    async def work(node: Node) -> None:
        flights = SingleFlight(max_waiters=999)
        asked = []

        async def load() -> str:
            asked.append(node.now)
            await node.sleep(0.2)
            if len(asked) == 1:
                raise OSError("no connection")
            return "10"

        for expected in ("no connection", "10"):
            tasks = [node.spawn(answer(flights, load)) for _ in range(1001)]
            found = [await task for task in tasks]
            assert found == [expected] * 1000 + ["999 tasks already wait for 'price'"]
        assert len(asked) == 2
        assert not flights.flights

    async def answer(flights: SingleFlight, load: Any) -> str:
        try:
            return await flights.load("price", load)
        except (OSError, TooManyWaiters) as error:
            return str(error)

    run(work)


def test_load_after_does_not_join_an_earlier_load() -> None:
    async def work(node: Node) -> None:
        flights = SingleFlight()
        table = Table(node)
        table.rows["price"] = b"10"

        def load() -> Any:
            return table.load("price")

        first = node.spawn(flights.load("price", load))
        table.rows["price"] = b"12"
        later = [node.spawn(flights.load_after("price", load)) for _ in range(5)]
        assert [await first, *[await each for each in later]] == [b"10", *[b"12"] * 5]
        assert table.asked == 2

    run(work)


def test_concurrent_writes_leave_the_key_uncached() -> None:
    async def work(node: Node) -> None:
        table = Table(node)
        cache = LoadingCache(node, Cache(1000), table.load, table.store)
        await cache.put("price", b"10")
        assert (await cache.get("price"), table.asked) == (b"10", 0)
        writes = [node.spawn(cache.put("price", value)) for value in (b"11", b"12")]
        for write in writes:
            await write
        assert len(cache.cache) == 0
        assert (await cache.get("price"), table.asked) == (b"12", 1)

    run(work)


def test_write_behind_serves_pending_writes_and_flushes_in_order() -> None:
    async def work(node: Node) -> None:
        table = Table(node)
        cache = WriteBehind(node, Cache(1000), table.load, table.store, max_pending=3)
        table.broken = 2
        writes = [("a", b"1"), ("b", b"1"), ("a", b"")]
        for key, value in writes:
            await cache.put(key, value)
        with pytest.raises(WriteBufferFull, match="3 writes are"):
            await cache.put("c", b"1")
        assert [await cache.get(key) for key in "abc"] == [b"", b"1", None]
        await node.sleep(2.0)
        assert table.log == writes
        assert [await cache.get(key) for key in "ab"] == [b"", b"1"]
        assert not cache.newest
        await cache.put("large", bytes(2000))
        await node.sleep(1.0)
        assert (await cache.get("large"), len(table.log), len(cache.cache)) == (
            bytes(2000),
            4,
            2,
        )

    run(work)


def test_valkey_has_stale_sets_unless_versions_are_compared() -> None:
    found = valkey_opening()
    if isinstance(found, Missing):
        raise found
    assert [row[1] for row in found.rows] == [
        "10",
        "not cached",
    ]


def test_uncacheable_key_does_not_block_write_behind() -> None:
    async def work(node: Node) -> None:
        table = Table(node)
        cache = WriteBehind(node, Cache(1000), table.load, table.store)
        writes: list[Any] = [(17, b"1"), ("a", b"2")]
        for write in writes:
            await cache.put(*write)
        await node.sleep(1.0)
        assert table.log == writes

    run(work)
