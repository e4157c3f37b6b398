"""``lessons serve`` with real processes, and the commands that act on it."""

from __future__ import annotations

import os
import re
import shutil
import signal
import socket
from pathlib import Path

import pytest

from lessons.agreement.replicated_kv import BadCommand, KVClient
from lessons.agreement.replicated_kv.messages import Status
from lessons.cli import main
from lessons.net import ClusterDirectory, Unreachable, connect
from lessons.net.clusters import chapters_with_cluster
from lessons.node import RpcClient, UnknownNode
from lessons.real.launcher import start_time
from lessons.serve import find_service
from tests.serving import server_processes, serving, wait_until
from tests.source import ROOT
from tools.server import PORT as BOOK_PORT


def test_data_survives_crashes_and_ctrl_c_leaves_no_process(tmp_path: Path) -> None:
    page = (ROOT / "book" / "serve.md").read_text("utf8")
    blocking, with_asyncio, *_ = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    with serving("replicated_kv", tmp_path) as served:
        assert served.shell(f"python - <<'END'\n{blocking}END") == "blue\n"
        assert served.shell("lessons status").count("KVServer") == 3
        killed = served.shell("lessons kill leader").split()[0]
        assert served.shell(f"python - <<'END'\n{with_asyncio}END") == "1\n"
        assert served.shell("lessons restart") == f"{killed} is running\n"
        misspelt = with_asyncio.replace("KVClient)", "lambda _: KVClient(('n7',)))")
        error = served.shell(f"python - <<'END'\n{misspelt}END", check=False)
        assert "no node 'n7'; known nodes: n1, n2, n3" in error
        assert "no server 'n9'" in served.shell("lessons kill n9", check=False)
        second = served.shell("lessons serve replicated_kv", check=False)
        assert "already running" in second
        processes = server_processes(served)
    assert served.process.returncode == 0
    assert [start_time(process) for process in processes] == ["", "", ""]

    with serving("replicated_kv", tmp_path) as served:
        with connect(served.directory, KVClient) as cluster:
            assert cluster.run(cluster.node.get("colour")) == "blue"
            with pytest.raises(BadCommand):
                cluster.run(cluster.node.get(""))
            with pytest.raises(TimeoutError):
                cluster.run(cluster.node.sleep(60), timeout=0.01)
            with pytest.raises(UnknownNode, match="known nodes: n1, n2, n3"):
                cluster.run(cluster.attach(RpcClient, "nobody").call(Status()), 5)
            with pytest.raises(RuntimeError, match="spawn"):
                cluster.attach(lambda node: cluster.run(node.get("colour"), 5))
            assert cluster.attach(RpcClient, "n1").node is cluster.node
        with pytest.raises(Unreachable, match="closed"):
            cluster.run(cluster.node.get("colour"))


def test_servers_stop_when_their_supervisor_is_killed(tmp_path: Path) -> None:
    with serving("simulation", tmp_path) as served:
        assert 'connect("cluster/simulation")' in served.output
        served.shell("lessons kill counter; lessons restart counter")
        (process,) = server_processes(served)
        os.kill(process, signal.SIGSTOP)  # A slow server must not be restarted.
        try:
            assert served.shell("lessons restart") == "all servers are running\n"
        finally:
            os.kill(process, signal.SIGCONT)
        served.process.kill()
        wait_until(lambda: not start_time(process), "the server to stop")
    with pytest.raises(Unreachable), connect(served.directory, timeout=0.1):
        pass


def test_no_adapter_is_exposed_without_a_password(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("LESSONS_PASSWORD", raising=False)
    chapters = [
        name
        for name in chapters_with_cluster()
        if (ROOT / "src/lessons" / name / "serve/adapter.py").exists()
    ]
    assert len(chapters) == 11
    for chapter in chapters:
        assert main(["serve", chapter, "--host", "0.0.0.0"]) == 2
        assert "set a password" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())


def test_every_chapter_has_no_service_or_one_with_its_own_port() -> None:
    services = filter(None, map(find_service, chapters_with_cluster()))
    ports = [BOOK_PORT, *(service.port for service in services)]
    assert len(set(ports)) == len(ports) > 1


def test_a_port_in_use_is_reported_before_anything_is_created(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert main(["serve", "replicated_kv", f"--port={taken.getsockname()[1]}"]) == 2
    assert "--port" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    "command", ["serve raft --dashboard-port", "cluster raft --port"]
)
def test_other_ports_in_use_are_reported_too(
    command: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.chdir(tmp_path)
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert main([*command.split(), str(taken.getsockname()[1])]) == 2
    assert f"another {command.split()[-1]}" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())


def test_a_cluster_whose_own_port_is_taken_does_not_become_the_latest(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    directory = ClusterDirectory.make(Path("cluster/raft"), "raft", ["n1", "n2"])
    with socket.create_server(("127.0.0.1", directory.addresses["n2"].port)):
        assert main(["serve", "raft"]) == 2
    assert "give n2 another port in" in capsys.readouterr().err
    assert not Path("cluster/latest").exists()


def test_a_server_whose_disk_has_vanished_stays_down(tmp_path: Path) -> None:
    refusal = "n1 cannot start, because its disk has vanished"
    with (
        serving("replicated_kv", tmp_path) as served,
        connect(served.directory, KVClient) as cluster,
    ):
        cluster.run(cluster.node.put("colour", "blue"))
    (served.directory / "n1").rename(tmp_path / "n1")

    with (
        serving("replicated_kv", tmp_path) as served,
        connect(served.directory, KVClient) as cluster,
    ):
        wait_until(lambda: refusal in served.output, "the explanation")
        assert ".started" not in served.output  # An empty follower would not catch up.
        assert cluster.run(cluster.node.get("colour")) == "blue"
        assert "n1" not in cluster.running()
        for command in ("restart", "status"):
            assert refusal in served.shell(f"lessons {command}", check=False)
        (tmp_path / "n1").rename(served.directory / "n1")
        assert served.shell("lessons restart") == "n1 is running\n"

    shutil.rmtree(served.directory / "n1")
    (served.directory / "n2" / "journal").unlink()
    (served.directory / "n3" / "journal").write_bytes(b"")
    output = " ".join(served.shell("lessons cluster", check=False).split())
    assert refusal in output
    assert "The same applies to n2, n3." in output
