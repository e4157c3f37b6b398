"""The checks, scenarios and labs of this part's core follow a reader's edit."""

from importlib import import_module

import pytest

from tests.edits import edited, report_on, verdict_on
from tests.effort import one_in

#: For each listing: the old text, the new text, and the property that then fails.
UNSAFE = {
    "crdts Replica.update": ("self.save(change(self.state))", "pass", "Durability"),
    "crdts Replica.on_gossip": (
        "self.save(merged)",
        "self.state = merged",
        "NoLostMerges",
    ),
    "crdts LWWRegister.write": ("self.time + 1", "self.time - 1", "Inflationary"),
    "quorums RegisterClient.write": ("self.disk.sync()", "pass", "Linearizable"),
    "quorums RegisterClient.store": ("self.w", "self.r", "ReadsLatestWrite"),
    "cache Database.on_query": ("request.key", "sender", "NoStaleReads"),
    "cache Database.on_update": ("self.disk.sync()", "pass", "NoStaleReads"),
    "cache CacheNode.on_set": ("self.ttl", "1e6", "BoundedStaleness"),
    "cache LRUCache.put": ("while ", "if ", "WithinCapacity"),
    "consistency_models Leader.on_put": (
        "in self.log:",
        "in self.log[-1:]:",
        "Sequential",
    ),
    "verification register": ("new, True", "value, True", "ExactVerdict"),
    "verification explore": ("popleft", "pop", "ShortestCounterexample"),
    "verification ServerModel.sync": ("op in state.waiting", "False", "FindsKnownBug"),
    "verification ServerModel.crash": (", waiting=()", "", "RepairedModelPasses"),
    "sketches BloomFilter.add": ("= 1", "^= 1", "NoFalseNegatives"),
    "sketches CountMinSketch.add": ("+= 1", "= 1", "NeverUnderestimates"),
    "sketches DDSketch.merge": ("a + b", "max(a, b)", "MergeEqualsUnion"),
    "sketches Server.start": ("self.disk.sync()", "pass", "MergeEqualsUnion"),
}
STALLING = {
    "quorums RegisterClient.load_newest": (
        "self.r,",
        "len(self.replicas),",
        "QuorumSuffices",
    ),
    "cache CacheNode.on_delete": ("self.reply(Deleted())", "pass", "WriteCompletes"),
    "cache CacheNode.on_get": ("record is not None", "False", "LoadIsTakenOver"),
    "cache LRUCache.put": ("+ size > self.capacity", "> 0", "KeepsWhatFits"),
    "consistency_models Follower.on_append": (
        "self.log_grew.notify_all()",
        "pass",
        "AllAnswered",
    ),
    "verification explore": ("successor not in paths", "True", "SearchesEnd"),
    "sketches Server.start": ("self.every", "self.after", "AllReported"),
    "sketches CountMinSketch.count": ("min(", "max(", "TypicalAccuracy"),
}


@pytest.mark.extended
@pytest.mark.parametrize("listing", one_in(8, UNSAFE))
def test_an_unsafe_edit_is_exposed(listing):
    old, new, name = UNSAFE[listing]
    report = verdict_on(*listing.split(), old, new)
    assert (report.outcome, report.name) == ("violated", name), report


@pytest.mark.extended
@pytest.mark.parametrize("listing", one_in(8, STALLING))
def test_lost_progress_is_not_called_a_violation(listing):
    old, new, name = STALLING[listing]
    report = verdict_on(*listing.split(), old, new)
    assert (report.outcome, report.name) == ("stalled", name), report


def study(chapter, module):
    return import_module(f"lessons.replication.{chapter}.study.{module}")


def started(sim, node):
    sim.run(until=0.001)
    return sim.node(node)


def test_the_crdt_sweep_uses_the_edited_period():
    with edited("crdts", "Replica", "= 0.1", "= 5"):
        sim = study("crdts", "checks.scenarios").minimal_trial(0)
        assert started(sim, "alice").period == 5


@pytest.mark.extended
def test_a_write_back_in_the_background_is_exposed():
    edit = ("await self.store(newest)", "self.spawn(self.store(newest))")
    assert report_on("quorums", "RegisterClient.read", *edit).name == "Linearizable"


def test_the_quorum_lab_uses_the_edited_timeout():
    with edited("quorums", "RegisterClient", "= 0.2", "= 0.001"):
        board = study("quorums", "lab.board").QuorumBoard()
        board.ask_write()
        assert not board.history[-1].done


def test_followers_use_the_edited_fetch_interval():
    with edited("consistency_models", "Follower", "= 0.2", "= 5"):
        sim = study("consistency_models", "checks.scenarios").cluster()
        assert started(sim, "f1").fetch_interval == 5


def test_the_cache_lab_uses_the_edited_ttl():
    with edited("cache", "CacheNode", "300.0", "0.001"):
        board = study("cache", "lab.board").CacheBoard()
        board.ask_start("alice")
        board.ask_deliver("alice")
        board.ask_deliver("alice")
        assert board.rows[-1].text == "Set 10" and not board.cached


def test_a_short_lease_causes_more_queries_but_no_violation():
    with edited("cache", "CacheNode", "= 2.0", "= 0.01"):
        sim = study("cache", "minimal_scenarios").three_misses()
        assert sim.run(until=0.6).violation is None
        assert sim.state["database"].queries == 3


def test_the_cache_lab_shows_what_the_reader_was_given():
    with edited("cache", "LRUCache.get", " or entry.expires <= now", ""):
        board = study("cache", "lab.board").CacheBoard()
        board.ask_start("alice")
        board.ask_deliver("alice")
        board.ask_deliver("alice")
        for _ in range(4):
            board.ask_wait()
        board.ask_start("carol")
    assert (board.rows[-1].text, board.tone) == ("reads 10", "ok")


def test_scripts_that_need_other_timings_scale_the_edited_ones():
    with edited("quorums", "RegisterClient", "= 0.2", "= 0.001"):
        for name in ("split_cluster", "two_readers"):
            sim = getattr(study("quorums", "minimal_scenarios"), name)()
            assert started(sim, "alice").timeout < 0.01
    with edited("consistency_models", "Follower", "= 0.2", "= 0.002"):
        sim = study("consistency_models", "checks.scenarios").vanishing_comment()
        assert started(sim, "f1").fetch_interval < 0.1


def test_the_order_is_built_from_the_checkers_initial_value():
    with edited("verification", "Checker", "Hashable = 0", "Hashable = 7"):
        assert study("verification", "lab.model").Ordering("Two writes").values == [7]


@pytest.mark.extended
def test_equal_values_are_not_given_as_evidence_of_divergence():
    edit = ("merged != self.state", "merged.value != self.state.value")
    assert "not merged" in report_on("crdts", "Replica.on_gossip", *edit).text()


@pytest.mark.extended
def test_the_read_that_is_not_linearizable_is_named():
    edit = (".version > self.current().version", ".counter >= self.current().counter")
    verdict = report_on("quorums", "Replica.on_store", *edit).sentences[0]
    assert verdict.startswith("Linearizable is violated: Alice read “")
