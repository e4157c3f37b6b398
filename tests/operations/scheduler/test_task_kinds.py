"""Tests of HTTP, SQL and command tasks."""

import asyncio
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread
from types import SimpleNamespace

import pytest

from lessons.check import sweep
from lessons.dataflow.compute import ComputeWorker, TaskSpec
from lessons.node import MemoryDisk
from lessons.operations.scheduler import CommandTask, HttpTask, ScheduledJob, SqlTask
from lessons.operations.scheduler.study.checks.external import (
    ConnectedWorker,
    SimulatedHttpTask,
)
from lessons.operations.scheduler.study.checks.scenarios import SWEEPS, scripted
from lessons.storage.sql_engine import Database
from lessons.storage.storage_engine import Engine


def run(kind, argument):
    worker = SimpleNamespace(sleep=asyncio.sleep)
    return asyncio.run(kind(worker, TaskSpec("j/1/t", "kind", argument=argument)))


def test_commands_come_from_the_allow_list_and_bypass_the_shell():
    kind = CommandTask({"greet": ["echo", "$HOME; ls"], "fail": ["false"]})
    assert run(kind, "greet") == "$HOME; ls\n"
    with pytest.raises(OSError, match="exit status 1"):
        run(kind, "fail")
    with pytest.raises(ValueError, match="allow-list"):
        run(kind, "echo")


def test_http_task_sends_an_idempotency_key_and_does_not_follow_redirects():
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            self.send_response(int(self.path[1:]))
            self.send_header("Location", "/200")
            self.end_headers()
            self.wfile.write(self.headers["Idempotency-Key"].encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        base = f"http://127.0.0.1:{server.server_port}"
        kind = HttpTask({"ok": f"{base}/200", "moved": f"{base}/307"})
        try:
            assert run(kind, "ok") == "j/1/t"
            with pytest.raises(OSError, match="307"):
                run(kind, "moved")
            with pytest.raises(ValueError, match="allow-list"):
                run(kind, base)
        finally:
            server.shutdown()


def test_scheduled_sql_tasks_run_in_dependency_order():
    database = Database(Engine(MemoryDisk()))
    tasks = (
        TaskSpec("fill", "sql", after=("make",), argument="INSERT INTO t VALUES (7)"),
        TaskSpec("make", "sql", argument="CREATE TABLE t (id INTEGER PRIMARY KEY)"),
    )

    class Worker(ComputeWorker):
        def __init__(self):
            super().__init__("master", {"cores": 2}, {"sql": SqlTask(database)})

    sim = scripted([ScheduledJob("j", "alice", tasks)], [])
    sim.set_invariants(())
    sim.add("w1", Worker)
    sim.run(5.0)
    assert list(database.run("SELECT id FROM t").rows) == [(7,)]


@pytest.mark.extended
def test_sweep_detects_an_http_task_that_ignores_the_status():
    class IgnoresStatus(SimulatedHttpTask):
        async def post(self, worker, url, key):
            _, body = await super().post(worker, url, key)
            return 200, body

    class Worker(ConnectedWorker):
        http_task_class = IgnoresStatus

    scenario = replace(SWEEPS["jobs"], parameters={"worker": Worker})
    failure = sweep(scenario, range(4)).first
    assert "charge has succeeded without taking effect" in str(failure)
