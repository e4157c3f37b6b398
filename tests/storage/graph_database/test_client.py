"""Tests of interactive transactions, run-time indexes, migration and size limits."""

from contextlib import suppress

import pytest

from lessons.node import Client, RetryPolicy
from lessons.sim import Constant, Link, Simulation
from lessons.storage import graph_database as g
from lessons.storage.graph_database.study.checks.invariants import VerticesOnTheirOwners
from lessons.storage.graph_database.study.checks.scenarios import ranking
from lessons.storage.graph_database.study.checks.workload import (
    BY_COMMUNITY,
    PEOPLE,
    SERVERS,
)

COUNT = "MATCH (n) OPTIONAL MATCH (n)-[e]->() RETURN count(DISTINCT n), count(e)"


def run(session) -> Simulation:
    """Run a session with two clients, each of which has its own coordinator."""
    finished = []
    sim = Simulation(1, network=Link(Constant(0.001)))

    class Alice(Client):
        async def session(self):
            policy = RetryPolicy(timeout=20.0, deadline=40.0)
            clients = [g.GraphClient(self, name, policy) for name in ("c1", "c2")]
            finished.append(await session(self, *clients))

    sim.add([*SERVERS, "n4"], g.GraphShard, partitioning=BY_COMMUNITY, vertices=PEOPLE)
    sim.add(["c1", "c2"], g.GraphCoordinator, partitioning=BY_COMMUNITY)
    sim.add("alice", Alice)
    sim.run(50.0)
    assert finished
    return sim


async def after_refresh(node, client, statement):
    """Run a statement on a coordinator whose configuration is out of date."""
    with pytest.raises(g.GraphConflict):
        await client.run(statement)
    await node.sleep(0.5)
    return await client.run(statement)


def test_interactive_transaction_is_isolated_and_validated():
    async def session(node, one, other):
        first = await one.begin()
        second = await other.begin()
        for transaction in (first, second):
            await transaction.run("MERGE (:Day {on: $d})", d=g.GraphDate("2024-02-29"))
        assert (await first.run("MATCH (n:Day) RETURN count(n)")).rows == ((1,),)
        assert (await one.run("MATCH (n:Day) RETURN n")).rows == ()
        await first.commit()
        with pytest.raises(g.GraphConflict):
            await second.commit()
        days = await one.run("MATCH (n:Day) RETURN n.on")
        assert days.rows == ((g.GraphDate("2024-02-29"),),)

    run(session)


def test_rolled_back_failed_and_idle_transactions_write_nothing():
    async def session(node, client, _):
        transactions = [await client.begin() for _ in range(3)]
        for transaction in transactions:
            await transaction.run("CREATE ()")
        await transactions[0].rollback()
        with pytest.raises(g.GraphError, match="zero"):
            await transactions[1].run("RETURN 1 / 0")
        await node.sleep(31)
        for transaction in transactions:
            with pytest.raises(g.GraphError, match="the transaction"):
                await transaction.commit()
        assert (await client.run(COUNT)).rows == ((12, 21),)

    run(session)


def test_unique_index_is_checked_and_binds_a_stale_coordinator():
    index = g.VertexIndex("Person", ("name",), unique=True)

    async def session(node, one, other):
        await one.run("CREATE (:Person {name: 'a1', extra: true})")
        with pytest.raises(g.GraphError, match="occurs twice"):
            await one.create_index(index)
        await one.run("MATCH (n {extra: true}) DELETE n")
        await one.create_index(index)
        with pytest.raises(g.GraphError, match="is taken"):
            await after_refresh(node, other, "CREATE (:Person {name: 'a1'})")

    sim = run(session)
    sim.faults.restart("n1")
    sim.run(51.0)
    assert sim.node("n1").graph.indexes == (index,)


def test_servers_are_added_and_drained_in_batches(monkeypatch):
    monkeypatch.setattr("lessons.storage.graph_database.server.MIGRATION_BATCH", 2)

    async def session(node, one, other):
        await one.run("UNWIND range(1, 30) AS i CREATE ({i: i})")
        for servers in ([*SERVERS, "n4"], ["n4"], ["n1", "n2", "n4"]):
            await one.set_servers(servers)
            assert (await one.run(COUNT)).rows == ((42, 21),)
        assert (await after_refresh(node, other, COUNT)).rows == ((42, 21),)
        for wrong in ([], ["n1", "n9"]):
            with pytest.raises(g.GraphError, match="server"):
                await one.set_servers(wrong)

    sim = run(session)
    before = {name: sim.node(name).graph.vertices for name in (*SERVERS, "n4")}
    assert [bool(vertices) for vertices in before.values()] == [True, True, False, True]
    for name in before:
        sim.faults.restart(name)
    sim.run(52.0)
    assert {name: sim.node(name).graph.vertices for name in before} == before
    assert VerticesOnTheirOwners(sim) is None


def test_vertices_created_during_a_migration_are_not_lost(monkeypatch):
    monkeypatch.setattr("lessons.storage.graph_database.server.MIGRATION_BATCH", 1)

    async def session(node, one, other):
        migration = node.spawn(one.set_servers(["n4"]))
        created = 0
        for _ in range(40):
            with suppress(g.GraphConflict):
                await other.run("CREATE ()")
                created += 1
            await node.sleep(node.rng.uniform(0, 0.01))
        await migration
        assert created
        assert (await one.run(COUNT)).rows == ((12 + created, 21),)

    assert VerticesOnTheirOwners(run(session)) is None


@pytest.mark.extended
def test_large_reads_are_paged_and_oversized_values_are_rejected():
    async def session(node, client, _):
        await client.set_servers(["n1"])
        for _ in range(6):
            await client.run("CREATE (:Big {text: $text})", text="x" * 800_000)
        assert (await client.run("MATCH (n:Big) RETURN count(n)")).rows == ((6,),)
        with pytest.raises(g.GraphError, match="the result is larger"):
            await client.run("MATCH (n:Big) CREATE () RETURN n")
        with pytest.raises(g.GraphError, match="with its edges is larger"):
            await client.run("CREATE ({text: $text})", text="é" * 200_000)
        assert (await client.run(COUNT)).rows == ((18, 21),)

    run(session)


@pytest.mark.parametrize("name", ["n1", "master"])
def test_pregel_waits_for_a_full_disk(name):
    sim = ranking()
    sim.at(0.001).limit_disk(name, 0)
    sim.at(1.0).limit_disk(name, None)
    sim.run(3.0)
    assert sim.state["master"].last is not None


class Flood(g.VertexProgram):
    """Sends 6 MB from vertex 0 to vertex 4, and fails once they have arrived."""

    def compute(self, step, vertex, value, messages, total):
        if messages:
            raise ValueError(f"received {len(messages)}")
        return g.VertexStepResult(0, [(4, "x" * 500_000)] * 12 * (vertex.id == 0))


def test_pregel_pages_messages_and_reports_a_failed_program():
    sim = Simulation(1, network=Link(Constant(0.001)))
    sim.add(
        SERVERS,
        g.SuperstepWorker,
        program=Flood(),
        vertices=PEOPLE,
        partitioning=BY_COMMUNITY,
    )
    sim.add("master", g.SuperstepMaster, workers=SERVERS)
    sim.run(1.0)
    assert sim.node("master").error == "received 12"
