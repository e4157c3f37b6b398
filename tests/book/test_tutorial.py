"""The tutorial's module does what its text says, outside the notebook too."""

import runpy
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from lessons.check import sweep
from lessons.lab import Session, do
from lessons.ports import LOOPBACK, free_ports
from tests.processes import COMMAND_TIMEOUT, stop_process
from tools.notebooks.files import TUTORIAL, read, source_of, tags_of

pytestmark = pytest.mark.extended

# Unlike "python -m", the script does not have the working directory in its path.
LESSONS = Path(sys.executable).with_name("lessons")
CELLS = read(TUTORIAL)["cells"]
MODULE = "\n\n".join(source_of(cell) for cell in CELLS if "module" in tags_of(cell))
ADAPTER = """
import asyncio
from contextlib import asynccontextmanager
from lessons.serve import Service

SERVICE = Service("text", 7000, lambda endpoint: "nc", lambda servers: SafeClient())

@asynccontextmanager
async def listen(endpoint, cluster):
    async def answer(reader, writer):
        store = cluster.node
        await cluster.run(store.retry(store.put, "colour", "blue"))
        writer.write((await cluster.run(store.retry(store.get, "colour"))).encode())
        writer.close()

    async with await asyncio.start_server(answer, endpoint.host, endpoint.port):
        yield
"""


@pytest.mark.parametrize(
    ("old", "new", "violated"),
    [
        ("read_from = HEAD", "read_from = TAIL", "Linearizable"),
        ("self.disk.sync()", "pass", "Linearizable"),
        ("return sim", "sim.at(2.0).replay_messages(200); return sim", "Linearizable"),
        ("in joining:", "in ():", "Linearizable"),
        ("await self.reconfigure(alive)", "pass", "Recovers"),
    ],
)
def test_the_sweep_finds_a_mistake(tmp_path, old, new, violated):
    path = tmp_path / "chain.py"
    path.write_text(MODULE.replace(old, new, 1))
    scenario = runpy.run_path(str(path), run_name=__name__)["SWEEP"]
    failures = (each for n in range(50) for each in sweep(scenario, [n]).failures)
    assert next(failures).finding.name == violated


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("    @recorded\n", ""),
        ("@recorded\n    async def get", "async def get"),
        ("def session", "def sesion"),
    ],
)
def test_the_sweep_does_not_pass_without_recorded_reads(tmp_path, old, new):
    path = tmp_path / "chain.py"
    path.write_text(MODULE.replace(old, new))
    result = sweep(runpy.run_path(str(path), run_name=__name__)["SWEEP"], range(2))
    assert not result and "Linearizable" in result.sentence


@pytest.mark.parametrize(("position", "status"), [("HEAD", 0), ("TAIL", 1)])
def test_the_readers_test_passes_only_with_the_fix(tmp_path, position, status):
    module = MODULE.replace("read_from = HEAD", f"read_from = {position}")
    (tmp_path / "chain.py").write_text(module)
    command = [sys.executable, "-m", "pytest", "chain.py"]
    done = subprocess.run(
        command, cwd=tmp_path, capture_output=True, timeout=COMMAND_TIMEOUT
    )
    assert done.returncode == status
    assert (b"Linearizable" in done.stdout) == bool(status)


@pytest.mark.parametrize("client", ["ChainClient", "SafeClient"])
def test_the_challenge_is_solved_only_without_the_fix(tmp_path, client):
    def source(name):
        return next(source_of(cell) for cell in CELLS if name in source_of(cell))

    picture = source("def draw(").partition("player =")[0]
    nodes = source("class LabClient").replace("ChainClient", client)
    path = tmp_path / "chain.py"
    path.write_text("\n".join([MODULE, picture, nodes, source("LAB = ")]), "utf8")
    session = Session(runpy.run_path(str(path), run_name=__name__)["LAB"])
    session.perform(do("challenge", number=1))
    session.perform(do("show"))
    for _ in range(300):
        session.perform(do("show_next"))
        session.tick(0.1)
    display = session.display()
    assert not display["showing"]
    assert display["solved"] == (client == "ChainClient")


@pytest.mark.parametrize("adapter", ["", ADAPTER], ids=["plain", "adapter"])
def test_serve_accepts_the_readers_module(tmp_path, adapter):
    (tmp_path / "chain.py").write_text(MODULE + adapter)
    (port,) = free_ports(1)
    command = [LESSONS, "serve", "chain:CLUSTER"]
    if adapter:
        command.append(f"--port={port}")
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE) as server:
        try:
            assert b"chain:CLUSTER is running" in server.stdout.readline()
            status = subprocess.check_output(
                [LESSONS, "status"], cwd=tmp_path, timeout=COMMAND_TIMEOUT
            )
            assert status.count(b" ChainServer ") == 3
            if adapter:
                with socket.create_connection((LOOPBACK, port), 60) as connection:
                    assert connection.recv(4, socket.MSG_WAITALL) == b"blue"
        finally:
            stop_process(server)
