"""Records, graphs, NumPy's numbers, and the mistakes that a notebook invites."""

import asyncio
from io import BytesIO
from itertools import permutations
from random import Random

import networkx as nx
import numpy as np
import pytest

from lessons.agreement.raft.study.view import VIEW
from lessons.agreement.replicated_kv import KVClient
from lessons.check import sweep
from lessons.check.isolation import (
    AppendStep,
    ReadStep,
    TxnRecord,
    dependency_graph,
    step_records,
)
from lessons.check.sweeps.registry import UnknownWorld, find
from lessons.minimal.raft import RaftServer
from lessons.net import UnknownCluster
from lessons.node import Node, ProtocolUsageError, check_int, check_seconds, deep_copy
from lessons.partitioning.hash_ring import HashRing, Member
from lessons.replication.crdts import GCounter
from lessons.replication.sketches import BloomFilter, HyperLogLog
from lessons.sim import Constant, DiskModel, Link, Nemesis, Simulation, Uniform
from lessons.simulated import simulate
from lessons.viz import play
from tests.viz.runs import everything, lost_update


def raft(seed, **options) -> Simulation:
    sim = Simulation(seed, **options)
    sim.add(["n1", "n2", "n3"], RaftServer)
    return sim


def test_the_records_of_a_trace_are_flat_and_keep_kinds_and_fields() -> None:
    records = everything().records()
    assert [each["kind"] for each in records] == [
        type(e).__name__ for e in everything()
    ]
    kinds = {type(value) for each in records for value in each.values()}
    assert kinds == {int, float, str, bool, type(None)}
    assert "leader" in [each.get("after_role") for each in records]
    reply = {"to": "ann", "message": "Total", "message_value": 0}
    assert reply.items() <= lost_update().records()[7].items()


def test_the_records_of_a_history_have_latencies() -> None:
    cluster = simulate("replicated_kv", KVClient)
    cluster.node.begin("write", "x", 1)
    read = cluster.node.begin("read")
    cluster.sleep(0.25)
    read.ok([1])
    write, done = cluster.sim.history().records()
    assert (write["args"], write["latency"]) == ("('x', 1)", None)
    assert (done["value"], done["latency"]) == ("[1]", 0.25)


def test_a_sweep_of_numpys_seeds_has_a_record_for_each() -> None:
    def is_even(sim: Simulation) -> str | None:
        return "it is odd" if sim.trace.seed % 2 else None

    even, odd = sweep(raft, np.arange(2), until=0.1, final_checks=is_even).records()
    assert even.keys() == odd.keys() and type(odd["seed"]) is int
    assert (even["passed"], even["reason"]) == (True, None)
    assert (odd["passed"], odd["reason"]) == (False, "it is odd")


@pytest.mark.parametrize("seed", range(3))
def test_a_path_in_the_graph_of_a_trace_means_happens_before(seed: int) -> None:
    trace = raft(seed, network=Link(loss=0.2, duplicate=0.2)).run(until=0.5)
    graph = trace.graph()
    for event in trace:
        assert nx.ancestors(graph, event.index) == trace.causal_past(event.index)
    for cause, effect, edge in graph.edges(data=True):
        is_local = graph.nodes[cause]["node"] == graph.nodes[effect]["node"]
        assert edge["kind"] == ("process" if is_local else "message")
        assert edge["seconds"] == trace[effect].time - trace[cause].time
    nx.write_graphml_xml(graph, BytesIO())


def test_the_orders_of_a_dependency_graph_are_the_serial_orders() -> None:
    rng = Random(1)
    outcomes = set()
    for _ in range(30):
        # Each transaction writes its own key, and sees or misses another's.
        reads = {t: (rng.choice("abc".replace(t, "")), rng.randrange(2)) for t in "abc"}
        graph = dependency_graph(
            TxnRecord(name, [ReadStep(key, [1] * sees), AppendStep(name, 1)])
            for name, (key, sees) in reads.items()
        )
        for order in permutations("abc"):
            at = order.index
            serial = all((at(k) < at(t)) == sees for t, (k, sees) in reads.items())
            assert serial == all(at(a) < at(b) for a, b in graph.edges())
        outcomes.add(nx.is_directed_acyclic_graph(graph))
        nx.write_graphml_xml(graph, BytesIO())
    assert outcomes == {True, False}


def test_transactions_give_a_record_for_each_step() -> None:
    history = [TxnRecord("T", [AppendStep("x", 1), ReadStep("x", [1])], "aborted")]
    records = [(r["outcome"], r["kind"], r["value"]) for r in step_records(history)]
    assert records == [("aborted", "append", 1), ("aborted", "read", "(1,)")]


class Holder(Node):
    watched = ("count",)

    def __init__(self, count: int) -> None:
        self.count = count


def experiment(whole, real) -> list[object]:
    """Use the kit and a few data structures with the given types of number."""
    link = Link(Uniform(real(1 / 128), real(1 / 64)), loss=real(0.125))
    disk = DiskModel(sync=real(1 / 512))
    sim = raft(whole(1), network=link, disk=disk, limit=whole(9000))
    sim.at(real(0.25)).step_clock("n1", real(0.5))
    sim.inject_random_faults(Nemesis(every=real(0.25)), until=whole(1))
    holder = Simulation(1)
    holder.add("a", Holder, count=whole(3))
    cluster = simulate(
        "replicated_kv", KVClient, nodes=whole(3), network=Link(Constant(real(1 / 64)))
    )
    cluster.sleep(whole(1))
    cluster.run(cluster.node.put("a", "b"), timeout=whole(5))
    ring = HashRing(["a", Member("b", whole(2))], whole(4))
    bloom = BloomFilter(whole(64), real(0.125))
    distinct = HyperLogLog(whole(4))
    bloom.add("a")
    distinct.add("a")
    traces = [sim.run(whole(1)), holder.run(), cluster.sim.trace]
    counts = GCounter().increment("a", whole(2)).counts
    records = [trace.records() for trace in traces]
    return [*records, sim.actions, ring.tokens, counts, bloom, distinct]


@pytest.mark.parametrize("types", [(np.int64, np.float64), (np.uint16, np.float32)])
def test_numpys_numbers_give_the_same_runs_as_pythons(types) -> None:
    for ours, theirs in zip(experiment(int, float), experiment(*types), strict=True):
        assert ours == theirs
        assert repr(theirs).count("np.") == 0


def test_a_refusal_of_numpys_numbers_says_how_to_convert_them() -> None:
    for check in (check_int, check_seconds):
        with pytest.raises(ValueError, match=r"Convert it with int\("):
            check("size", np.int64(1))
    with pytest.raises(TypeError, match=r"Convert it with float\("):
        deep_copy([np.float64(1)])


def test_await_in_a_cell_names_the_remedy_which_then_works() -> None:
    async def cell(operation) -> None:
        await operation

    cluster = simulate("replicated_kv", KVClient)
    for operation in (cluster.node.put("a", "b"), cluster.node.sleep(1)):
        with pytest.raises(ProtocolUsageError, match=r"write cluster\.run\("):
            asyncio.run(cell(operation))
    cluster.run(cluster.node.put("a", "c"))
    assert cluster.run(cluster.node.get("a")) == "c"


def test_play_says_what_to_write_instead() -> None:
    sim = raft(1)
    trace = sim.run(until=0.1)
    for runs in (sim, {"mine": sim}, [trace]):
        with pytest.raises(TypeError, match=r"write play\(sim\.trace\)"):
            play(runs)
    with pytest.raises(ValueError, match=r"WatchedServer.*trace\.play\(\)"):
        play(trace, **VIEW)
    with pytest.raises(AttributeError, match="WatchedServer"):
        play(trace, layout=VIEW["layout"]).html()


def test_a_misspelt_chapter_gets_a_suggestion() -> None:
    with pytest.raises(UnknownWorld, match=r"Did you mean raft\?"):
        find("rafft")
    with pytest.raises(UnknownCluster, match=r"Did you mean raft\?"):
        simulate("rafft")
