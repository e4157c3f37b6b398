"""The checks of the first chapters notice a mistake in each part of their listings."""

from importlib import import_module

import pytest

from lessons.chapters import declaration
from lessons.check import sweep
from lessons.lab import Stage
from tests.edits import edited, verdict_on
from tests.effort import one_in

pytestmark = pytest.mark.extended

#: For each chapter: a definition, its old and new text, and the check that notices.
MISTAKES = {
    "foundations/simulation": [
        ("EventQueue", "self.now + delay", "delay + self.now * 2", "EventsRunInOrder"),
        ("Disk", "deepcopy(value)", "value", "DiskKeepsWrites"),
        ("Simulator.fire", " is process", "", "TimersEndInCrashes"),
        ("Simulator", "Random(seed)", "Random()", "Determinism"),
        ("AtMostOnce", "<= begun", "< begun", "NoFailingSeed"),
        ("Simulator", "if to in", "if to == 'counter' in", "ScenarioCompletes"),
        ("Simulator.crash", "self.disks[name].crash()", "pass", "SweepsFindBugs"),
    ],
    "foundations/system_models": [
        ("Account", "self.replies[request_id]", "self.balance", "RepliesMatchBalance"),
        ("ReliableLink", "received.add", "received.discard", "BroadcastIntegrity"),
    ],
    "foundations/clocks": [
        (
            "estimate_offset",
            "- at_least) / 2",
            "- at_least) / 4",
            "TimeWithinErrorBound",
        ),
        ("ChatNode", "timestamp, post.author", "timestamp", "WindowsAgree"),
        ("ChatNode.on_post", "+= (post,)", "+= ()", "PostsAreShown"),
        ("HybridClock", "(self.wall_clock(), 0)", "(0, 0)", "CloseToWallClock"),
        ("HybridClock", "return self.tick()", "return self.latest", "ClockCondition"),
        ("Branch.on_marker", "self.ask_snapshot()", "pass", "SnapshotCompletes"),
    ],
    "foundations/failure_detection": [
        ("SwimNode.probe", "any(acks)", "any([])", "ProbesSucceed"),
        ("SwimNode.apply", "self.spread(update.name)", "pass", "GossipSpreads"),
        ("SwimNode.piggyback", "*names, recipient,", "*names,", "ViewsConverge"),
    ],
    "foundations/merkle_trees": [
        ("root_from_path", "index < k", "index <= k", "ProofsVerify"),
        ("verify_inclusion", "0 <= index", "index", "ForgedProofsRejected"),
        ("BucketTree.put", "node >= 1", "node > 1", "TreeMatchesStore"),
        ("Replica", "theirs[n] != self.tree.hashes[n]", "True", "OnlyDifferences"),
    ],
    "partitioning/hash_ring": [
        ("stable_hash", "text.encode()", "b'%d' % hash(text)", "deterministic"),
        ("Ring.add_node", "vnodes * weight", "vnodes", "balanced"),
        ("modulo_owner", "len(nodes)", "1", "balanced"),
        ("Ring.add_node", "= 160", "= 1", "balanced"),
        ("Ring.add_node", "#{number}", "#{number}#{weight}", "monotone"),
        ("Ring.remove_node", "token.node != node", "True", "deterministic"),
    ],
    "partitioning/sharding": [
        ("find_shard", "s.start <=", "s.start <", "FullCoverage"),
        ("start_move", "reply.shards[name]", "new", "OneEntryPerEpoch"),
    ],
}


@pytest.mark.parametrize(
    ("chapter", "definition", "old", "new", "check"),
    one_in(
        8, [(chapter, *edit) for chapter, edits in MISTAKES.items() for edit in edits]
    ),
)
def test_a_mistake_is_noticed(chapter, definition, old, new, check):
    report = verdict_on(chapter, definition, old, new)
    assert report.name == check, report


@pytest.mark.parametrize(
    ("chapter", "definition", "old", "new"),
    [
        ("foundations/system_models", "Account", "(0, {})", "(50, {})"),
        ("foundations/clocks", "Branch", "= 100", "= 50"),
        ("foundations/merkle_trees", "sha256", "hashlib.sha256", "hashlib.blake2s"),
        ("partitioning/hash_ring", "stable_hash", "digest[:8]", "digest[:4]"),
        ("partitioning/sharding", "position", ">> 56", "% 256"),
    ],
)
def test_the_checks_follow_the_listings_own_choices(chapter, definition, old, new):
    with edited(chapter, definition, old, new):
        sweeps = declaration(chapter, "checks.scenarios", "SWEEPS")
        for name in declaration(chapter, "checks.scenarios", "LISTING_SWEEPS"):
            assert sweep(sweeps[name], range(2)).holds, name


def board_module(chapter):
    return import_module(f"lessons.{chapter.replace('/', '.')}.study.lab.board")


def test_the_broadcast_lab_does_not_blame_a_slow_retransmission():
    with edited("system_models", "TIMEOUT", "0.05", "0.5"):
        board = board_module("foundations/system_models").BroadcastBoard()
        board.ask_lose("server", "shop1", 15, 5)
        assert not board.violates() and board.draw(Stage()).tone == "pending"
        board.ask_crash("server", 100)
        assert board.violates("BroadcastAgreement")


@pytest.mark.parametrize(
    ("old", "new"),
    [("key_hash >> (256 - self.bits)", "key_hash % 8"), ("json.dumps", "repr")],
)
def test_the_merkle_lab_uses_the_listings_buckets(old, new):
    with edited("merkle_trees", "BucketTree", old, new):
        board = board_module("foundations/merkle_trees").TreeBoard()
        tree = board.pair.tree("n1")
        leaf = tree.bucket_of("fig")
        for level in range(3):
            board.ask_pick(leaf >> level ^ 1)
        assert board.pair.is_proved()
        picture = board.draw(Stage())
    drawn = repr(vars(picture.content))
    order = sorted(("ham", "egg", "cod", "jam", "fig"), key=drawn.index)
    assert order == sorted(order, key=tree.bucket_of)
    assert ("0 keys" in picture.alt) == (not all(tree.buckets.values()))


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("token.node != node", "True"),
        ("insort(self.tokens, ", "self.tokens.append("),
        ("stable_hash(key))", "stable_hash(key[:7]))"),
        ("#{number}", "#{len(self.tokens)}"),
    ],
)
def test_the_rings_lab_places_keys_as_the_edited_ring_does(old, new):
    with edited("hash_ring", "Ring", old, new):
        model = import_module("lessons.partitioning.hash_ring.study.lab.model")
        board = board_module("partitioning/hash_ring").RingBoard()
        machines = dict.fromkeys("ABC", model.Machine())
        cluster = model.Cluster(model.Ring, 1, machines, vnodes=4)
        board.change = model.Change(cluster, cluster)
        board.ask_remove("B")
        board.draw(Stage())
        ring = model.Ring()
        for name in machines:
            ring.add_node(f"{name}.{model.SITE}", 4)
        ring.remove_node(f"B.{model.SITE}")
    assert board.cluster.owners == [ring.owner(key)[0] for key in model.sample_keys(1)]
