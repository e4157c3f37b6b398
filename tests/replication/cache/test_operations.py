"""Tests of named caches, conditional writes and oversized or late requests."""

import pytest

from lessons.node import Rejected, RpcError
from lessons.replication.cache import (
    Cache,
    CacheClient,
    CacheConfig,
    CacheHit,
    CachePut,
    CacheServer,
    WriteBehind,
)
from tests.replication.cache.test_loading import Table, run


class WithSessions(CacheServer):
    def __init__(self):
        super().__init__(caches={"sessions": CacheConfig(10_000, "fifo", 2)})


def test_named_caches_have_their_own_entries_policy_and_statistics():
    async def work(node):
        await node.sleep(1.0)  # The hold-off after the server's start.
        default = CacheClient(node, ["c1"])
        sessions = CacheClient(node, ["c1"], cache="sessions")
        assert await default.add("a", b"default", 1, 60.0)
        for key in "abac":
            await sessions.get(key) or await sessions.add(key, b"", 1, 60.0)
        assert await sessions.get("a") is None  # LRU would have evicted "b".
        counters = (await sessions.statistics())["c1"]
        assert (counters.hits, counters.evictions, counters.entries) == (1, 1, 2)
        assert await sessions.clear()
        assert await sessions.get("c") is None
        assert await default.get("a") == CacheHit(b"default", 1)
        with pytest.raises(ValueError, match="cache is 'typo'"):
            await CacheClient(node, ["c1"], cache="typo").get("a")

    run(work, c1=WithSessions)


def test_add_compare_and_set_and_touch_are_conditional():
    async def work(node):
        cache = CacheClient(node, ["c1"])
        # Depending on the jitter, the deadline may cut the last attempt short.
        with pytest.raises(RpcError, match=r"hold_off|timed out"):
            await cache.add("a", b"1", 1, 1.0)  # Its retries must not outlast it.
        await node.sleep(1.0)
        assert await cache.add("a", b"1", 1, 1.0)
        assert not await cache.add("a", b"2", 2, 1.0)
        assert await cache.compare_and_set("a", 1, b"2", 2, 1.0)
        assert not await cache.compare_and_set("a", 1, b"3", 3, 1.0)
        assert await cache.touch("a", 3.0)
        await node.sleep(2.0)
        assert await cache.get("a") == CacheHit(b"2", 2)
        await node.sleep(2.0)
        assert not await cache.touch("a", 3.0)
        assert await cache.add("a", b"2", 2, 1.0)

    run(work, c1=CacheServer)


def test_clear_revokes_leases():
    async def work(node):
        cache = CacheClient(node, ["c1"])

        async def load():
            assert await cache.clear()
            return b"old", 1

        await cache.fetch("a", load, 60.0)
        await node.sleep(0.5)
        assert await cache.get("a") is None

    run(work, c1=CacheServer)


def test_value_larger_than_a_message_is_returned_but_not_cached():
    async def load():
        return bytes(5 << 20), 1

    async def work(node):
        cache = CacheClient(node, ["c1"])
        for _ in range(2):
            assert len((await cache.fetch("a", load, 60.0)).value) == 5 << 20

    run(work, until=2.0, c1=CacheServer)


def test_write_delayed_beyond_the_hold_off_does_not_restore_a_deleted_value():
    async def work(node):
        cache = CacheClient(node, ["c1"])
        await cache.remove("a", 2)
        await node.sleep(5.0)
        await cache.remove("b", 1)
        assert not (await node.call("c1", CachePut("a", b"", 1, 60.0), 1.0)).stored

    run(work, c1=CacheServer)


def test_rejected_write_behind_does_not_block_later_writes():
    async def work(node):
        table = Table(node)

        async def store(key, value):
            if key == "bad":
                raise Rejected("constraint_violation")
            await table.store(key, value)

        cache = WriteBehind(node, Cache(1000), table.load, store)
        await cache.put("bad", b"1")
        await cache.put("good", b"2")
        await node.sleep(1.0)
        assert table.log == [("good", b"2")]
        assert list(cache.rejected) == [("bad", b"1")]

    run(work)
