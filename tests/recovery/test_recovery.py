"""Every declared cluster survives any one crash, except those that it declares."""

import re
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from lessons.agreement.raft import Raft
from lessons.net import find
from lessons.net.clusters import chapters_with_cluster
from lessons.node import Node
from lessons.partitioning.sharding import ShardServer
from lessons.storage.distributed_sql import SqlShard, liveness
from lessons.storage.distributed_sql.study.cluster import RejoiningShard
from tests.effort import LONG, long_unless, one_in, sampled
from tests.recovery.drill import REPAIRS, STUCK, Drill
from tests.recovery.probes import PROBES
from tests.serving import serving
from tests.source import ROOT

CHAPTERS = chapters_with_cluster()
SLOW = (
    "object_store",
    "compute",
    "machine_learning",
    "stream_processing",
    "autoscaling",
    "user_service",
)


@pytest.mark.extended
@pytest.mark.parametrize("seed", one_in(3, [1, 2, 3]))
@pytest.mark.parametrize(
    "chapter",
    [
        pytest.param(name, marks=long_unless(not name.endswith(SLOW)))
        for name in CHAPTERS
    ],
)
def test_a_cluster_recovers_from_every_crash(chapter: str, seed: int) -> None:
    declared = find(chapter)
    assert declared.single_points_of_failure.keys() <= set(declared.servers())
    Drill(chapter, seed=seed).run()


@pytest.mark.extended
@pytest.mark.parametrize("seed", one_in(3, [1, 2, 3]))
@pytest.mark.parametrize("chapter", sampled(CHAPTERS))
@pytest.mark.parametrize("fault", REPAIRS)
def test_a_cluster_survives_faults_during_operations(
    fault: str, chapter: str, seed: int
) -> None:
    drill = Drill(chapter, seed=seed)
    servers = list(drill.cluster.servers)
    if chapter.endswith(SLOW) and not LONG:
        servers = Random(fault).sample(servers, 2)
    for server in servers:
        drill.strike(fault, server)


def longest_sql_outage(fault: str) -> float:
    drills = (Drill("distributed_sql", seed=seed) for seed in range(30 if LONG else 3))
    return max(drill.strike(fault, "n1") for drill in drills)


@pytest.mark.extended
@pytest.mark.parametrize("fault", REPAIRS)
def test_a_silent_sql_server_is_abandoned_after_ten_seconds(fault: str) -> None:
    # The first ping leaves after 1 s. Afterwards, two clients each spend up to 2 s on
    # trying to connect to that server, and over a second on their statements.
    assert 10 < longest_sql_outage(fault) < 18


def test_the_gateway_avoids_a_silent_server_before_its_lease_expires() -> None:
    assert Drill("gateway").strike("pause", "s1") < 12


@pytest.mark.parametrize("chapter", CHAPTERS)
def test_one_raft_group_shows_its_roles_for_kill_leader(chapter: str) -> None:
    declared = find(chapter)
    names = declared.servers()
    servers = [declared.server(name, names) for name in names]
    voters = [server for server in servers if isinstance(server, Raft)]
    assert sum("role" in voter.watched for voter in voters) == (3 if voters else 0)


def test_the_guide_lists_every_single_point_of_failure() -> None:
    page = (ROOT / "book" / "serve.md").read_text("utf8")
    section = page.split("\n## Single points of failure\n")[1].split("\n## ")[0]
    rows = re.findall(r"^\| `(\w+)` \| (`.*?) \|", section, re.MULTILINE)
    listed = {chapter: set(re.findall(r"`(\w+)`", cell)) for chapter, cell in rows}
    assert listed == {
        chapter.partition("/")[2]: set(points)
        for chapter in CHAPTERS
        if (points := find(chapter).single_points_of_failure)
    }


def test_every_probe_belongs_to_a_cluster() -> None:
    assert PROBES.keys() <= {name.partition("/")[2] for name in CHAPTERS}


@pytest.mark.extended
def test_kill_says_what_to_expect_of_a_single_point_of_failure(tmp_path: Path) -> None:
    with serving("sharding", tmp_path) as served:
        assert "single point" not in served.shell("lessons kill s1")
        assert "until it restarts, new clients" in served.shell("lessons kill config")


# The drill must fail on clusters that are wrong.


@pytest.mark.parametrize(
    ("points", "problem"), [((), "without config"), (("config", "s3"), "not need s3")]
)
def test_a_wrong_declaration_is_noticed(points: tuple[str, ...], problem: str) -> None:
    effects = dict.fromkeys(points, "nothing works")
    declared = replace(find("sharding"), single_points_of_failure=effects)
    with pytest.raises(AssertionError, match=problem):
        Drill("sharding", declared).run()


def test_a_replica_that_never_rejoins_is_noticed() -> None:
    correct = find("sharding")

    def server(name: str, names: tuple[str, ...]) -> Node:
        return (
            correct.server(name, names) if name == "config" else ShardServer("config")
        )

    with pytest.raises(AssertionError, match="too few replicas"):
        Drill("sharding", replace(correct, server=server)).run()


def test_lost_writes_are_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    drill = Drill("sharding")
    recover = ShardServer.start

    def forget(server: ShardServer) -> None:
        recover(server)
        for shard in server.shards:
            server.drop_shard(shard)

    monkeypatch.setattr(ShardServer, "start", forget)
    with pytest.raises(AssertionError, match="writes are missing"):
        drill.restart_everything()


def test_a_stall_with_a_majority_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(SqlShard, "rejoin", ShardServer.rejoin)
    with pytest.raises(AssertionError, match="with s1 back, but without s2"):
        Drill("distributed_sql").lose_majority("s1", "s2")


@pytest.mark.extended
@pytest.mark.parametrize(
    ("owner", "timeout"), [(RejoiningShard, "lock_grace"), (liveness, "PING_INTERVAL")]
)
def test_a_long_wait_for_a_silent_server_is_noticed(
    owner: object, timeout: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(owner, timeout, 60.0)
    with pytest.raises(AssertionError, match=STUCK):
        longest_sql_outage("pause")
