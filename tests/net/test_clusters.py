"""The chapters' protocols run unchanged over TCP, in one process or several."""

from __future__ import annotations

import asyncio
import gc
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from lessons.agreement.raft import Entry, Raft
from lessons.agreement.raft.study.checks.workload import CommandWriter
from lessons.cli import main
from lessons.foundations.simulation.counter import CounterClient
from lessons.net import (
    ClusterDirectory,
    NodeServer,
    Recorder,
    UnknownCluster,
    connect,
    connect_async,
    find,
    read_trace,
)
from lessons.net.cluster_dir import RECORDS
from lessons.net.clusters import chapters_with_cluster, failed_operations
from lessons.net.processes import (
    Processes,
    statuses,
    wait_until_all_ready,
    wait_until_ready,
)
from lessons.node import Client, Node
from tests.effort import sampled
from tests.net.local_cluster import until
from tests.serving import wait_until


def folder(path: Path, chapter: str, nodes: int | None = None) -> ClusterDirectory:
    return ClusterDirectory.make(
        path / "cluster", chapter, find(chapter).servers(nodes)
    )


@asynccontextmanager
async def hosted(made: ClusterDirectory) -> AsyncIterator[dict[str, NodeServer]]:
    """Run all servers in this process."""
    cluster, names = made.cluster, tuple(made.addresses)
    stations = {
        name: NodeServer(made.setup(name), partial(cluster.server, name, names))
        for name in names
    }
    async with AsyncExitStack() as stack:
        for station in stations.values():
            await station.start()
            stack.push_async_callback(station.stop)
        yield stations


def stopped(stations: dict[str, NodeServer]) -> dict[str, BaseException | None]:
    return {
        name: station.ended.exception()
        for name, station in stations.items()
        if station.ended.done()
    }


def assert_healthy(stations: dict[str, NodeServer]) -> None:
    assert stopped(stations) == {}
    for name, station in stations.items():
        assert not station.counts["dropped, no handler"], name


def together(
    made: ClusterDirectory,
    clients: dict[str, Callable[[], Node]],
    check: Callable[[dict[str, NodeServer]], Any],
) -> None:
    """Run all servers and these clients in this process until ``check`` holds."""

    async def run() -> None:
        async with hosted(made) as stations, AsyncExitStack() as connections:
            for name, make in clients.items():
                connection = connect_async(
                    made.path, lambda _, make=make: make(), timeout=60.0, name=name
                )
                stations[name] = (
                    await connections.enter_async_context(connection)
                ).host
            await until(lambda: stopped(stations) or check(stations))
            assert_healthy(stations)

    asyncio.run(run())


@pytest.mark.parametrize("name", chapters_with_cluster())
def test_a_chapter_declares_its_servers_client_and_messages(name: str) -> None:
    cluster = find(name)
    names = cluster.servers()
    kinds = (type(cluster.server(names[0], names)), type(cluster.client("ann", names)))
    assert all(issubclass(kind, Node) for kind in kinds)
    assert find(name.partition("/")[2]) is cluster and cluster.vocabulary.messages


# The capstone is slow to start, so its test_serve.py runs the example client.
@pytest.mark.parametrize(
    "name",
    sampled(
        [name for name in chapters_with_cluster() if name != "capstone/user_service"]
    ),
)
def test_the_clients_operations_succeed_and_every_node_survives(
    tmp_path: Path, name: str
) -> None:
    """The example client uses ``connect``, which is built on ``connect_async``."""
    made = folder(tmp_path / name, name)
    values = made.cluster.vocabulary.values
    recorder = Recorder(made.path / RECORDS, "ann", values)
    client = partial(made.cluster.client, "ann")

    def run_example() -> None:
        options = {"timeout": 60.0, "name": "ann", "observer": recorder}
        with connect(made.path, client, **options) as cluster:
            host = cluster._connection.host
            wait_until(lambda: host.ended.done() or not host.busy, "the session")
            assert_healthy({"ann": host})
            cluster.run(cluster.node.sleep(0))

    async def run() -> None:
        async with hosted(made) as stations:
            await asyncio.to_thread(run_example)
            async with connect_async(made.path, timeout=60.0) as cluster:
                await cluster.run(cluster.node.sleep(0))
            assert_healthy(stations)

    asyncio.run(run())
    recorder.close()
    assert failed_operations(read_trace(made.path / RECORDS, values), "ann") == []


def test_an_operation_that_fails_as_it_is_cancelled_logs_no_traceback(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    made = folder(tmp_path, "simulation")

    async def run() -> None:
        async with hosted(made), connect_async(made.path, timeout=60.0) as cluster:

            async def fail() -> None:
                await cluster.node.sleep(0.01)
                call.cancel()
                raise ValueError("too late")

            call = asyncio.create_task(cluster.run(fail()))
            with pytest.raises(asyncio.CancelledError):
                await call

    asyncio.run(run())
    gc.collect()
    assert "too late" not in caplog.text


def test_a_client_that_fails_exits_with_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def crash(client: Client) -> None:
        raise RuntimeError("a bug in the client")

    async def give_up(client: Client) -> None:
        client.begin("add").unknown("timeout")

    async def retry(client: Client) -> None:
        client.begin("add").unknown("timeout")
        client.begin("add").ok()

    for session, code in [(crash, 1), (give_up, 1), (retry, 0)]:
        made = folder(tmp_path / session.__name__, "simulation")
        monkeypatch.setattr(CounterClient, "session", session)
        assert main(["client", "--at", str(made.path)]) == code


def test_a_client_reports_only_its_latest_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    async def give_up(client: Client) -> None:
        client.begin("read").unknown("timeout")

    async def add_twice(client: Client) -> None:
        client.begin("add").ok()
        client.begin("add").ok()

    made = folder(tmp_path / "cluster", "simulation")
    for session, code, numbers in [(give_up, 1, ["1"]), (add_twice, 0, ["2", "3"])]:
        monkeypatch.setattr(CounterClient, "session", session)
        assert main(["client", "--at", str(made.path)]) == code
        assert re.findall(r"as operation (\d+)", capsys.readouterr().out) == numbers


def test_the_counter_counts_each_addition_once(tmp_path: Path) -> None:
    clerks: dict[str, Callable[[], Node]] = dict.fromkeys(
        ("ann", "bob"), lambda: CounterClient(20, think_time=0.01, timeout=0.02)
    )

    def done(stations: dict[str, NodeServer]) -> bool:
        return not any(stations[name].busy for name in clerks) and bool(
            stations["counter"].node.total == 40
        )

    together(folder(tmp_path, "simulation"), clerks, done)


def test_set_replicas_converge(tmp_path: Path) -> None:
    from lessons.replication.crdts.study.cluster import Shopper

    names = ("n1", "n2", "n3")
    lists = {
        name: tuple(f"{name}{number}" for number in range(5)) for name in ("ann", "bob")
    }
    shoppers = {name: partial(Shopper, names, things) for name, things in lists.items()}
    things = {thing for each in lists.values() for thing in each}

    def agree(stations: dict[str, NodeServer]) -> bool:
        return all(set(stations[name].node.value) == things for name in names)

    together(folder(tmp_path, "crdts"), shoppers, agree)


def test_the_store_loses_no_writes_and_its_history_is_linearizable(
    tmp_path: Path,
) -> None:
    from lessons.agreement.replicated_kv.study.cluster.soak import (
        SoakClient,
        is_linearizable,
        nothing_lost,
    )
    from lessons.chaos.experiment import Outcome
    from lessons.chaos.history import HistoryRecorder

    made, recorder = folder(tmp_path, "replicated_kv"), HistoryRecorder()
    names = tuple(made.addresses)

    async def run() -> None:
        servers = [
            NodeServer(made.setup(name), lambda: made.cluster.server("", names))
            for name in names
        ]
        users = [
            NodeServer(
                made.setup(name),
                lambda: SoakClient(names, rest=0.01),
                witness=recorder.witness(name),
            )
            for name in ("ann-", "bob-", "cat-")
        ]
        for station in [*servers, *users]:
            await station.start()
        await until(lambda: sum(op.outcome == "ok" for op in recorder.history()) > 150)
        for user in users:
            user.node.enough = True
        await until(lambda: not any(user.busy for user in users))
        for station in [*users, *servers]:
            await station.stop()

    asyncio.run(run())
    outcome = Outcome(recorder.history(), 0.0, ())
    assert not list(is_linearizable(outcome))
    assert [*nothing_lost(outcome)] == []


async def leader(made: ClusterDirectory) -> tuple[str, int]:
    """Wait until a server reports that it is leader; return its name and term."""
    while True:
        for name, status in (await statuses(made)).items():
            if (
                not isinstance(status, Exception)
                and status["fields"]["role"] == "leader"
            ):
                return name, int(status["fields"]["term"])
        await asyncio.sleep(0.05)


async def propose(made: ClusterDirectory, *commands: str) -> None:
    """Propose the commands and wait until all are confirmed."""
    names = tuple(made.addresses)
    station = NodeServer(
        made.setup("ann"), lambda: CommandWriter(servers=names, commands=commands)
    )
    await station.start()
    await until(lambda: station.node.confirmed == len(commands), f"for {commands}")
    await station.stop()


def commands_in(entries: Iterable[Entry]) -> list[str]:
    """Return a log's commands without the duplicates caused by client retries."""
    return list(dict.fromkeys(entry.data for entry in entries if entry.data))


def test_three_processes_survive_a_leader_crash_and_the_old_leader_catches_up(
    tmp_path: Path,
) -> None:
    made = folder(tmp_path, "raft")

    async def run() -> None:
        with Processes(
            made, {name: ["--record"] for name in made.addresses}
        ) as processes:
            processes.start_all()
            await wait_until_all_ready(made)
            await propose(made, "x=1", "x=2")
            first, term = await leader(made)
            processes.kill(first)
            await propose(made, "x=3")
            second, later = await leader(made)
            assert second != first and later > term
            processes.start(first)
            wanted = (await wait_until_ready(made, second, made.addresses[second]))[
                "fields"
            ]["commit_index"]
            while True:
                fields = (await wait_until_ready(made, first, made.addresses[first]))[
                    "fields"
                ]
                if fields["commit_index"] == wanted and fields["role"] == "follower":
                    break
                await asyncio.sleep(0.05)
            assert processes.end() == dict.fromkeys(made.addresses, 0)

    asyncio.run(run())
    trace = read_trace(made.path / RECORDS, made.cluster.vocabulary.values)
    logs = [
        event.after["entries"]
        for event in trace.events
        if "entries" in getattr(event, "after", ())
    ]
    assert commands_in(max(logs, key=len)) == ["x=1", "x=2", "x=3"]


def test_committed_commands_survive_a_restart_of_the_whole_cluster(
    tmp_path: Path,
) -> None:
    made = folder(tmp_path, "raft")

    async def run() -> None:
        for command in ("x=1", "x=2"):
            with Processes(made) as processes:
                processes.start_all()
                await wait_until_all_ready(made)
                await propose(made, command)

    asyncio.run(run())
    names = tuple(made.addresses)

    async def commands_of(name: str) -> list[str]:
        station = NodeServer(made.setup(name), lambda: Raft(voters=names))
        await station.start()
        entries = list(station.node.entries)
        await station.stop()
        return commands_in(entries)

    # A confirmed command is durable on a majority. The third server may have been
    # stopped before it received the entry.
    logs = [asyncio.run(commands_of(name)) for name in names]
    assert logs.count(["x=1", "x=2"]) > len(names) / 2, logs


# The command line


def command(*arguments: str, **options: Any) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [sys.executable, "-m", "lessons", *arguments],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def run_command(*arguments: str) -> tuple[int, str, str]:
    process = command(*arguments)
    out, error = process.communicate(timeout=30)
    return process.returncode, out, error


@pytest.fixture
def at(tmp_path: Path) -> Iterator[str]:
    """Yield a cluster folder, and stop the cluster after the test."""
    yield str(tmp_path / "cluster")
    run_command("stop", str(tmp_path / "cluster"))


def test_the_cluster_client_status_stop_and_trace_commands_work_together(
    at: str, tmp_path: Path
) -> None:
    cluster = command("cluster", "raft", "--nodes", "3", "--at", at, "--record")
    assert cluster.stdout is not None
    lines = [cluster.stdout.readline() for _ in range(4)]
    assert (
        lines[0].startswith("n1 at 127.0.0.1:")
        and "agreement/raft is running" in lines[3]
    )
    code, out, error = run_command("client", "--at", at, "--name", "ann")
    assert (
        (code, error) == (0, "")
        and "Propose('x=10')" in out
        and out.count(", ok") >= 10
    )
    code, out, _ = run_command("status", at, "--verbose")
    assert code == 0 and out.count(": Raft, process ") == 3 and "role=leader" in out
    pids = [
        line.partition(", process ")[2].partition(",")[0]
        for line in out.splitlines()
        if ", process " in line
    ]
    os.kill(int(pids[2]), signal.SIGKILL)
    assert cluster.stderr is not None
    assert cluster.stderr.readline().startswith("n3 exited with code -9: see ")
    again = command("node", "--at", at, "--name", "n3", "--record")
    asyncio.run(wait_until_all_ready(ClusterDirectory.read(Path(at))))
    code, out, _ = run_command("stop", at)
    assert again.wait(30) == 0
    assert out.split("\n")[:3] == [f"n{n} is stopping" for n in (1, 2, 3)]
    assert cluster.wait(30) == 1  # one of its processes was killed
    code, out, _ = run_command("trace", at)
    assert code == 0 and "AppendEntries" in out and "starts" in out
    code, out, _ = run_command("status", at)
    assert code == 1 and out.count(" down ") == 3
    logs = [
        json.loads(line)
        for line in (tmp_path / "cluster/logs/n1.log").read_text().splitlines()
    ]
    assert [line["event"] for line in logs][:1] == ["starts"] and logs[-1][
        "event"
    ] == "stops"
    assert (tmp_path / "cluster/secret").stat().st_mode & 0o077 == 0


def test_sigterm_shuts_a_cluster_down_cleanly(tmp_path: Path) -> None:
    cluster = command("cluster", "simulation", "--at", str(tmp_path / "c"))
    assert cluster.stdout is not None
    cluster.stdout.readline()
    cluster.send_signal(signal.SIGTERM)
    assert cluster.wait(30) == 0
    assert '"event": "stops"' in (tmp_path / "c/logs/counter.log").read_text()


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["cluster", "--at", "new"], "name a chapter, one of foundations/"),
        (
            ["cluster", "nothing", "--at", "new"],
            "nothing declares no cluster; the chapters that do are foundations/",
        ),
        (
            ["cluster", "simulation", "--nodes", "3", "--at", "new"],
            "number of nodes is 3: it must be 1",
        ),
        (
            ["cluster", "raft", "--nodes", "0", "--at", "new"],
            "number of nodes is 0: it must be 1 or more",
        ),
        (["status"], "No cluster was started from this directory"),
        (["status", "new"], "has no cluster"),
        (["node", "--at", "new", "--name", "n1"], "has no cluster"),
    ],
)
def test_invalid_arguments_are_reported_and_create_no_files(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, arguments: list[str], words: str
) -> None:
    monkeypatch.chdir(tmp_path)
    code, _, error = run_command(*arguments)
    assert code == 2 and words in error and not os.listdir(tmp_path)


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["cluster", "raft"], "has a cluster of foundations/simulation"),
        (["cluster", "--nodes", "3"], "has a cluster of 1"),
        (["node", "--name", "n9"], "--name is 'n9': the servers are counter"),
        (["node", "--name", "counter", "--dial", "n9=127.0.0.1:1"], "--dial names n9"),
        (["node", "--name", "counter", "--dial", "counter"], "write host:port"),
        (["client", "--name", "counter"], "which is a server"),
    ],
)
def test_arguments_that_conflict_with_the_cluster_folder_are_reported(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], arguments: list[str], words: str
) -> None:
    made = folder(tmp_path, "simulation")
    assert main([*arguments, "--at", str(made.path)]) == 2
    assert words in capsys.readouterr().err


@pytest.mark.parametrize(
    "text",
    [
        "",
        "chapter = 1",
        'chapter = "nothing"\n[nodes]',
        'chapter = "raft"\nnodes = 3',
        "?",
    ],
)
def test_an_invalid_cluster_file_is_rejected(tmp_path: Path, text: str) -> None:
    (tmp_path / "cluster.toml").write_text(text)
    (tmp_path / "secret").write_text("x" * 32)
    with pytest.raises(UnknownCluster):
        ClusterDirectory.read(tmp_path)


def test_find_rejects_names_that_are_not_chapters() -> None:
    for name in (
        "os",
        "../os",
        "agreement.raft",
        "agreement/raft/cluster",
        "node/node",
        "",
        "/",
    ):
        with pytest.raises(UnknownCluster):
            find(name)
