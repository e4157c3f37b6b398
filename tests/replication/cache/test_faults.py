"""Regression tests for faults in the cache chapter."""

import asyncio

import pytest

from lessons.net import Address, MessageRegistry, NodeConfig, NodeServer
from lessons.node import Client
from lessons.replication.cache import CacheClient, CacheGet, CachePut, CacheServer
from lessons.sim import Constant, Link, Simulation
from tests.raising import must_not_raise


def test_all_readers_are_answered_when_a_load_outlasts_its_lease():
    answered = []

    class Reader(Client):
        async def load(self):
            await self.sleep(11.0)  # The default lease lasts 10 seconds.
            return b"report", 1

        async def session(self):
            cache = CacheClient(self, ["cache"], retry_delay=0.5)
            await cache.fetch("report", self.load, ttl=3600.0)
            answered.append(self.name)

    sim = Simulation(1, network=Link(Constant(0.001)))
    sim.add("cache", CacheServer)
    sim.add([f"r{number}" for number in range(15)], Reader)
    sim.run(60.0)

    assert len(answered) == 15


@pytest.mark.extended
def test_server_survives_a_key_with_a_lone_surrogate():
    key = "caf\udce9"  # What os.fsdecode returns for a Latin-1 file name.

    class User(Client):
        async def session(self):
            await self.sleep(1.3)
            await self.call("c1", CachePut(key, b"1", 1, 60.0), 1.0)
            self.send("c1", CacheGet(key))

        def on_error_reply(self, sender, reply): ...

    async def scenario():
        vocabulary = MessageRegistry.of(CacheServer)
        setup = NodeConfig("c", "c1", vocabulary, bind=Address("127.0.0.1", 0))
        server = NodeServer(setup, CacheServer)
        await server.start()
        user = NodeServer(
            NodeConfig("c", "user", vocabulary, {"c1": server.address}), User
        )
        await user.start()
        try:
            await asyncio.wait([server.ended], timeout=3.0)
            if server.ended.done():
                with must_not_raise(ValueError):
                    server.ended.result()
            assert not server.ended.done()
        finally:
            await user.stop()
            await server.stop()

    asyncio.run(scenario())
