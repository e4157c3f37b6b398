"""Every cluster has an example that works, and that its reference page shows."""

import json
import re
from collections import defaultdict
from contextlib import suppress
from dataclasses import asdict
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any

import pytest
from reference_pages import client_example

from lessons.examples import find_example
from lessons.net.client import plain_client
from lessons.net.clusters import Make, chapters_with_cluster, find
from lessons.net.control import kind_of
from lessons.node import RpcError
from lessons.simulated import SimulatedCluster, simulate
from lessons.trace import Returned
from tests.effort import FURTHER
from tests.serving import serving

CHAPTERS = [name.partition("/")[2] for name in chapters_with_cluster()]
ALWAYS_SERVED = ("raft",)
START_TIME = 10.0  # Virtual seconds.
MAX_TIME = 120.0
FAILOVER_TIME = 12.0


def check_output(code: str, output: str) -> None:
    assert output.strip()
    lines = iter(output.splitlines())
    for promised in re.findall("# Prints: (.*)", code):
        assert promised in lines, output


def check_roles(cluster: SimulatedCluster[Any]) -> None:
    """Check that each kind of server with a follower or a standby reports a leader."""
    groups = defaultdict(list)
    for node in map(cluster.sim.node, cluster.servers):
        groups[kind_of(node)].append(node.report_role())
    for roles in groups.values():
        json.dumps([asdict(role) for role in roles])
        if any(role.name in ("follower", "standby", "backup") for role in roles):
            assert any(role.leads for role in roles), roles


def simulate_connect(
    chapter: str, monkeypatch: pytest.MonkeyPatch, max_time: float = MAX_TIME
) -> SimulatedCluster[Any]:
    """Start a simulated cluster, and make ``connect`` lead to it."""
    cluster = simulate(chapter)
    cluster.sleep(START_TIME)
    names = (f"reader{number}" for number in count())
    sleep = SimulatedCluster.sleep

    def connect(at: str, client: Any = plain_client) -> SimulatedCluster[Any]:
        assert at == f"cluster/{chapter}"
        return cluster.connect(client, name=next(names))

    def bounded_sleep(connection: SimulatedCluster[Any], seconds: float) -> None:
        assert cluster.sim.now < max_time, "the example waits for ever"
        sleep(connection, seconds)

    monkeypatch.setattr("lessons.net.connect", connect)
    monkeypatch.setattr(SimulatedCluster, "sleep", bounded_sleep)
    return cluster


@pytest.mark.parametrize("chapter", CHAPTERS)
def test_an_example_prints_what_it_says_each_time(
    chapter: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    example = find_example(chapter)
    assert example is not None
    cluster = simulate_connect(chapter, monkeypatch)
    for _ in range(2):
        exec(example.code, {})
        check_output(example.code, capsys.readouterr().out)
    check_roles(cluster)


@pytest.mark.parametrize(
    "chapter",
    [
        pytest.param(name, marks=[] if name in ("gateway", "crdts") else FURTHER)
        for name in CHAPTERS
    ],
)
def test_an_example_works_without_a_redundant_server(
    chapter: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    example = find_example(chapter)
    assert example is not None
    cluster = simulate_connect(chapter, monkeypatch, max_time=10 * MAX_TIME)
    needed = find(chapter).single_points_of_failure
    # Of the servers that differ only in their number, clients try the first one first.
    victims = [name for name in cluster.servers if name.endswith("1")]
    for server in sorted(set(victims) - set(needed)):
        cluster.crash(server)
        cluster.sleep(FAILOVER_TIME)
        exec(example.code, {})
        check_output(example.code, capsys.readouterr().out)
        cluster.restart(server)
        cluster.sleep(FAILOVER_TIME)


@pytest.mark.extended
@pytest.mark.parametrize(
    "chapter",
    [
        pytest.param(name, marks=[] if name in ALWAYS_SERVED else [pytest.mark.long])
        for name in CHAPTERS
    ],
)
def test_an_example_works_on_the_served_cluster(chapter: str, tmp_path: Path) -> None:
    example = find_example(chapter)
    assert example is not None
    with serving(chapter, tmp_path) as served:
        assert all(line in served.output for line in example.code.splitlines())
        served.shell("lessons client")
        check_output(example.code, served.shell(f"python -m {example.module}"))


@pytest.mark.parametrize("chapter", CHAPTERS)
def test_a_reference_page_shows_the_example_that_is_tested(chapter: str) -> None:
    example = find_example(chapter)
    assert example and example.code in "\n".join(client_example(chapter))


def test_a_chapter_without_a_cluster_has_no_example() -> None:
    assert not list(client_example("hash_ring"))


@pytest.mark.extended
@pytest.mark.parametrize(
    "chapter", [name for name in CHAPTERS if find(name).steady_client]
)
def test_a_steady_client_keeps_succeeding_after_a_crash(chapter: str) -> None:
    declared = find(chapter)
    cluster = simulate(declared)
    cluster.sleep(2.0)
    bob = cluster.connect(partial(repeating, declared.steady_client), name="bob")
    cluster.sleep(2.0)
    redundant = set(cluster.servers) - set(declared.single_points_of_failure)
    if redundant:
        cluster.crash(min(redundant))
    first = len(cluster.sim.trace.events)
    successes = 0
    while successes < 15:
        assert cluster.sim.now < MAX_TIME
        bob.sleep(2.0)
        events = cluster.sim.trace.events[first:]
        outcomes = [
            e.outcome for e in events if isinstance(e, Returned) and e.node == "bob"
        ]
        successes = outcomes.count("ok")


def repeating(make: Make, servers: tuple[str, ...]) -> Any:
    """Create a client that repeats its session, as it does in the dashboard."""
    node: Any = make("bob", servers)
    session = node.session

    async def repeat() -> None:
        while True:
            with suppress(RpcError):
                await session()
            await node.sleep(0.05)

    node.session = repeat
    return node
