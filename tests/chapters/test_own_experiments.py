"""A reader adapts a page's experiment, checks its invariants and plays its run."""

from __future__ import annotations

import re
from importlib import import_module
from typing import Any

import pytest

from lessons.chapters import declaration, full_name, listing_module
from lessons.classroom.editing import MAGIC
from lessons.node import ProtocolUsageError
from lessons.page.dependencies import prerequisites
from lessons.trace import Noted
from lessons.viz import play
from lessons.viz.draw.render import to_svg
from tests.edits import sources

#: The class that identifies each chapter's experiment.
EXPERIMENTS = {
    "raft": "Alice",
    "paxos": "Agent",
    "transactions": "Teller",
    "locks": "Author",
    "failure_detection": "NoSuspicion",
    "replicated_kv": "Shopper",
    "byzantine": "Liar",
    "distributed_sql": "SqlServer",
    "file_system": "User",
    "message_queue": "Checkout",
    "gateway": "Server",
    "service_registry": "TrustsSnapshots",
    "quorums": "User",
    "sharding": "Shopper",
    "cache": "Shopper",
    "consistency_models": "User",
    "clocks": "WallClockChat",
    "merkle_trees": "Store",
    "system_models": "PriceList",
    "crdts": "Fan",
    "sketches": "WebServer",
}


def adapted(chapter: str, changes: dict[str, str]) -> dict[str, Any]:
    """Run a changed experiment, and return its variables."""
    heading = f"class {EXPERIMENTS[chapter]}("
    (cell,) = [text for text in sources(chapter, "code") if heading in text]
    original = cell
    for old, new in changes.items():
        assert old in cell
        cell = cell.replace(old, new)
    name = full_name(chapter) or chapter
    names = dict(vars(import_module(listing_module(name))), __name__="__main__")
    code = sources(chapter, "code")
    for step in prerequisites(code[: code.index(original)], original):
        if not step.source.startswith(MAGIC):
            exec(step.source, names)
    exec(cell, names)
    return names


@pytest.mark.parametrize(
    ("chapter", "watched", "plain"),
    [
        ("raft", ", WatchedServer)", ", RaftServer)"),
        ("paxos", ", WatchedAcceptor", ", Acceptor"),
        ("transactions", ", WatchedParticipant", ", Participant"),
        ("locks", ", WatchedStorage", ", Storage"),
        ("locks", ", WatchedServer", ", LockServer"),
        ("locks", "(WatchedClient", "(LeaseClient"),
        ("failure_detection", "(WatchedMember", "(SwimNode"),
        ("replicated_kv", ", WatchedServer)", ", KVServer)"),
        ("byzantine", " WatchedReplica\n    sim", " Replica\n    sim"),
        ("distributed_sql", ", WatchedShard, ", ", Shard, "),
        ("file_system", ", WatchedServer)", ", ChunkServer)"),
        ("message_queue", ", WatchedBroker)", ", Broker)"),
        ("service_registry", ", WatchedRegistry)", ", Registry)"),
        ("gateway", ", WatchedGateway, ", ", Gateway, "),
        ("quorums", "(WatchedClient", "(RegisterClient"),
        ("sharding", "(WatchedClient", "(StoreClient"),
        ("cache", "(WatchedClient", "(CacheAsideClient"),
        ("consistency_models", "(WatchedClient", "(SessionClient"),
        ("clocks", "(WatchedChat", "(ChatNode"),
        ("merkle_trees", "(WatchedReplica", "(Replica"),
        ("sketches", ", WatchedAggregator)", ", Aggregator)"),
        ("system_models", "(WatchedBroadcast, ", "("),
    ],
)
def test_an_invariant_that_sees_nothing_names_the_class_to_use(
    chapter: str, watched: str, plain: str
) -> None:
    with pytest.raises(ProtocolUsageError, match="would check nothing") as raised:
        adapted(chapter, {watched: plain})
    name, *_ = re.findall(r"\w+", watched)
    assert f"use {name}" in str(raised.value)


@pytest.mark.parametrize(
    ("chapter", "changes", "view", "drawn"),
    [
        ("paxos", {"4.99": "0.2", '"p1"': '"ann"'}, "VIEW", "ann, for Alice"),
        ("paxos", {"4.99": "0.2"}, "VIEW", "promised 2"),
        ("transactions", {"    sim = ": "    global sim; sim = "}, "VIEW", "memory"),
        ("locks", {"4.0": "0.3"}, "LEASE_VIEW", "Alice: working from"),
        ("failure_detection", {}, "TABLES_VIEW", "dead #1"),
        ("gateway", {"range(150)": "range(30)"}, "VIEW", "s1: open"),
        ("byzantine", {"n = 4": "n = 5", "f = 1": "f = 0"}, "VIEW", "Replica r4"),
    ],
)
def test_the_picture_shows_the_experiment(
    chapter: str, changes: dict[str, str], view: str, drawn: str
) -> None:
    names = adapted(chapter, changes)
    picture = declaration(full_name(chapter) or chapter, "view", view)
    assert drawn in str(play(names["sim"].trace, **picture).scene.document())


@pytest.mark.parametrize(
    ("chapter", "view"), [("raft", "VIEW"), ("failure_detection", "TABLES_VIEW")]
)
def test_nodes_that_start_late_are_not_drawn_as_crashed(
    chapter: str, view: str
) -> None:
    trace = adapted(chapter, {})["sim"].trace
    early = Noted(0, -1.0, trace[0].node, "Every start is late.", {})
    trace.events = (early, *trace.events[1:])
    picture = declaration(full_name(chapter) or chapter, "view", view)
    for scene in play(trace, **picture).scene.scenes:
        _, frame = next(scene.frames(trace))
        words = f"{frame.describe()} {re.findall('>([^<]+)</text', to_svg(frame))}"
        assert "not started" in words
        assert not re.search("crashed|down|dead|erased|✕", words)


@pytest.mark.parametrize("chapter", ["service_registry", "cache"])
def test_a_run_opens_without_a_failure_or_a_blank_value(chapter: str) -> None:
    picture = declaration(full_name(chapter) or chapter, "view", "VIEW")
    trace = adapted(chapter, {})["sim"].trace
    (scene,) = play(trace, **picture).scene.scenes
    _, frame = next(scene.frames(trace))
    assert "failed" not in to_svg(frame).rpartition("</style>")[2]
    assert not re.search("= ?</text", to_svg(frame))


def test_a_still_picture_shows_the_moment_that_was_asked_for() -> None:
    names = adapted("merkle_trees", {})
    for time, is_equal in [(0.15, True), (3.9, False), (7.0, True)]:
        figure = names["picture"](names["trace"], time, "n1", "n3")
        assert ("differ in 0 of" in figure.alt) == is_equal
        assert ("fig=fresh" not in figure.svg()) == is_equal


def test_a_still_picture_shows_a_breaker_before_and_after_it_opens() -> None:
    names = adapted("gateway", {"range(150)": "range(30)"})
    for time, state in [(0.1, "closed"), (1.5, "open")]:
        figure = names["picture"](names["trace"], time)
        assert f"s1 {state}" in figure.alt and f"s1: {state}" in figure.svg()


@pytest.mark.parametrize(
    ("changes", "time", "counts", "words"),
    [
        ({}, 1.0, [5, 5, 5, 5, 20], "s1, incarnation 1 (crashed)"),
        ({}, 0.35, [5, 5, 5, 15], "s1, incarnation 1 (crashed)"),
        ({"at(0.3)": "at(0.15)"}, 1.0, [5, 5, 5, 5, 15], "0 of 5 events reported"),
        ({", WatchedAggregator):": ",):"}, 1.0, [5, 5, 5, 5, 110], "should be 20"),
        ({"width=8": "width=272"}, 1.0, [5, 5, 5, 5, 20], "min(20, 20) = 20"),
        ({"width=8": "width=3", '"s1"': '"web"'}, 0.15, [5, 5, 5, 0], "web, inc"),
    ],
)
def test_a_still_picture_shows_the_counters_of_each_incarnation(
    changes: dict[str, str], time: float, counts: list[int], words: str
) -> None:
    names = adapted("sketches", changes)
    figure = names["picture"](names["trace"], time, names["empty"], "alice")
    texts = re.findall(r">([^<]+)</text>", figure.svg())
    marked = [text for text in texts if text.startswith("[")]
    assert marked == [f"[{count}]" for count in counts for _row in range(2)]
    assert words in figure.alt and words in " ".join(texts)
    assert ("should be" in figure.alt) == (names["trace"].violation is not None)
    assert len(texts) < 100


@pytest.mark.parametrize("chapter", ["raft", "message_queue"])
def test_a_client_that_hides_its_acknowledgements_is_refused(chapter: str) -> None:
    with pytest.raises(ProtocolUsageError, match="no node watches 'acknowledged'"):
        adapted(chapter, {'watched = ("acknowledged",)': "pass"})


def overriding(method: str) -> dict[str, str]:
    """Return the change that gives the cache's client a method of its own."""
    design = f"class Design(CacheAsideClient):\n    {method}\n"
    heading = "class Shopper(WatchedClient"
    return {heading: f"{design}{heading}, Design"}


NO_DELETE = "async def write(self, k, v): await self.call('database', Update(k, v))"
AT_ONCE = {"await self.write(value)": "await self.write(value); await self.read()"}


@pytest.mark.parametrize(
    ("chapter", "changes", "violated"),
    [
        ("quorums", {"w=2": "w=1"}, "ReadsLatestWrite"),
        ("quorums", {"w=2": "w=1", **AT_ONCE}, "ReadsLatestWrite"),
        ("cache", overriding(NO_DELETE), "NoStaleReads"),
        (
            "consistency_models",
            {"started =": "self.token = 0; started ="},
            "MonotonicReads",
        ),
        ("sharding", {", WatchedServer):": ",):"}, "Linearizable"),
    ],
)
def test_an_experiment_with_a_mistake_violates_its_invariant(
    chapter: str, changes: dict[str, str], violated: str
) -> None:
    assert adapted(chapter, changes)["trace"].violation.invariant == violated


def test_a_client_that_overrides_a_recorded_method_is_told_how_to_divide_it() -> None:
    advice = r"`class Design\(CacheAsideClient\):`.*Shopper\(WatchedClient, Design\)"
    with pytest.raises(ProtocolUsageError, match=advice):
        adapted("cache", {"(WatchedClient):": f"(WatchedClient):\n    {NO_DELETE}"})


def test_a_wrong_design_cannot_escape_its_invariant_by_its_signature() -> None:
    wrong = {", WatchedAggregator):": ",):"}
    optional = adapted("sketches", {**wrong, "report):": "report, verbose=False):"})
    assert optional["trace"].violation.invariant == "MergeEqualsUnion"
    with pytest.raises(ProtocolUsageError, match="must be a plain `def`"):
        adapted("sketches", {**wrong, "def on_report": "async def on_report"})


def test_paxos_counts_the_votes_of_acceptors_with_any_names() -> None:
    changes = {'["a1", "a2", "a3"]': '["x", "y", "z"]', "4.99": "0.1", "0.05": "1"}
    state = adapted("paxos", changes)["sim"].state
    checks = import_module("lessons.agreement.paxos.study.checks.invariants")
    assert not checks.decisions(state)
    assert checks.outcomes(state) == {"Alice"}


def test_a_request_with_the_wrong_arguments_names_its_method() -> None:
    with pytest.raises(TypeError, match=r"p1\.ask_book got \(\): missing"):
        adapted("paxos", {'["Alice"]': "[]"})


def test_a_node_that_never_restarted_points_to_the_violation() -> None:
    changes = {
        "=LEASING": "=[Up]",
        "sim = ": "def Up(state): return state['storage'].up\nsim = ",
        'pause("alice")': 'crash("storage")',
    }
    with pytest.raises(LookupError, match="a violation of Up ended the run"):
        adapted("locks", changes)


def test_a_picture_says_which_node_it_misses() -> None:
    names = adapted("locks", {'"bob"': '"carol"', "4.0": "0.3"})
    view = declaration("agreement/locks", "view", "LEASE_VIEW")
    with pytest.raises(KeyError, match="there is no node 'bob'"):
        play(names["trace"], **view).scene.document()
