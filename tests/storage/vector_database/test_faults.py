"""Regression tests for faults and edge cases in the vector database."""

from contextlib import suppress
from random import Random

import pytest

from lessons.node import Client
from lessons.partitioning.hash_ring import Member
from lessons.partitioning.sharding import ShardConfigServer, initial_shard_map
from lessons.sim import Constant, Link, Simulation
from lessons.storage.vector_database import (
    VectorClient,
    VectorCollection,
    VectorIndexSpec,
    VectorSchema,
    VectorServer,
)


@pytest.mark.extended
def test_hnsw_recall_stays_high_with_duplicate_vectors():
    rng = Random(1)
    vectors = [[rng.gauss(0, 1) for _ in range(16)] for _ in range(500)]
    vectors += [[0.0] * 16] * 100
    rng.shuffle(vectors)
    collection = VectorCollection(VectorSchema(16))
    collection.put_many(list(enumerate(vectors)))
    collection.create_index(VectorIndexSpec("hnsw"))
    distinct = [key for key, vector in enumerate(vectors) if any(vector)]
    found = sum(collection.search(key, 1).ids == (key,) for key in distinct)
    assert found / len(distinct) > 0.85


def test_server_survives_a_filter_that_multiplies_a_string():
    schema = VectorSchema(2, fields=("tag",))
    results = []

    class SingleShardConfig(ShardConfigServer):
        def start(self):
            super().start()
            self.map = initial_shard_map([Member("s1")], 1, replication_factor=1)

    class Alice(Client):
        async def session(self):
            client = VectorClient(self, "config", "points")
            await self.sleep(1.0)
            await client.create(schema)
            await client.put(1, [0, 0], {"tag": "a"})
            with suppress(ValueError):  # Rejecting the filter is also correct.
                await client.search([0, 0], where="tag * 100000000000000000 = 'a'")
            results.append((await client.search([0, 0])).ids)

    sim = Simulation(1, network=Link(Constant(0.001)))
    sim.add("config", SingleShardConfig)
    sim.add("s1", VectorServer, config_server="config")
    sim.add("alice", Alice)
    try:
        while not results and sim.now < 30:
            sim.run(sim.now + 0.1)
    except MemoryError as error:
        raise AssertionError("the server ran out of memory") from error
    assert results == [(1,)]
