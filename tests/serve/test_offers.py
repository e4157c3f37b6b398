"""The features of served clusters that use real sockets, files and processes."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import httpx
import pytest

from lessons.ports import LOOPBACK
from tests import serving as harness
from tests.serving import DEADLINE, Served, exposed, guide_block, serving, wait_until

pytestmark = pytest.mark.extended


class Recorder(BaseHTTPRequestHandler):
    server: WebServer

    def respond(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.server.requests.append((self.command, self.path, body))
        self.server.keys.add(self.headers.get("idempotency-key"))
        self.send_response_only(self.server.status)
        self.end_headers()

    do_GET = do_POST = respond


class WebServer(ThreadingHTTPServer):
    """Stands for the reader's own server."""

    def __init__(self) -> None:
        super().__init__((LOOPBACK, 0), Recorder)
        self.status = 200
        self.requests: list[tuple[str, str, bytes]] = []
        self.keys: set[str | None] = set()


@pytest.fixture
def web() -> Iterator[WebServer]:
    with WebServer() as server:
        Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def edge(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    with serving("edge", tmp_path_factory.mktemp("edge")) as served:
        yield served


def run_python(served: Served, code: str) -> str:
    return served.shell(f"python - <<'END'\n{code}END")


def test_a_trigger_reaches_a_webhook_through_a_crash(
    edge: Served, web: WebServer
) -> None:
    edge.require("curl")
    web.status = 503
    script = guide_block("edge").replace(":1884", f":{edge.port}")
    assert "68.0" in edge.shell(script.replace(":8001", f":{web.server_port}"))
    wait_until(lambda: web.requests, "the first attempt")
    edge.shell("lessons kill gateway")
    web.status = 200
    web.requests.clear()
    edge.shell("lessons restart")
    wait_until(lambda: web.requests, "the delivery")
    method, path, body = web.requests[0]
    assert (method, path, json.loads(body)) == ("POST", "/hook", {"fahrenheit": 68})
    assert len(web.keys) == 1 and None not in web.keys


def test_the_edge_refuses_bad_http_requests(edge: Served) -> None:
    with httpx.Client(base_url=edge.url, timeout=DEADLINE, trust_env=False) as http:
        for url in (
            "",
            "http://example.org",
            "http://localhost@a",
            "http://localhost:99999",
        ):
            assert http.put("/webhook", data={"url": url}).status_code == 400
        assert http.post("/fahrenheit", content="[").status_code == 400
        assert http.post("/fahrenheit", json={}).status_code == 500
        assert http.post("/kelvin").status_code == 404
        foreign = {"origin": "https://example.org"}
        assert http.delete("/webhook", headers=foreign).status_code == 403
        with exposed(edge) as public:
            assert http.delete(f"{public.url}/webhook").status_code == 401
        assert http.delete("/webhook").status_code == 204


def test_the_registry_probes_a_real_server(web: WebServer, tmp_path: Path) -> None:
    code = guide_block("service_registry").replace("8001", str(web.server_port))
    with serving("service_registry", tmp_path) as served:
        run_python(served, code)
    assert ("GET", "/", b"") in web.requests


def test_the_scheduler_runs_every_kind_of_task(
    web: WebServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    environment = harness.shell_environment(tmp_path, None)
    environment["LESSONS_HOOK_URL"] = f"http://{LOOPBACK}:{web.server_port}/done"
    monkeypatch.setattr(harness, "shell_environment", lambda *_: environment)
    with serving("scheduler", tmp_path) as served:
        output = run_python(served, guide_block("scheduler"))
    assert "[[42]]" in output and "Filesystem" in output
    assert ("POST", "/done", b"") in web.requests


def test_a_stream_job_reads_and_writes_files(tmp_path: Path) -> None:
    with serving("stream_processing", tmp_path) as served:
        for _ in range(2):
            run_python(served, guide_block("stream_processing"))
        files = served.directory / "files"
        (files / "log-in").mkdir(parents=True)
        for name in ("0.jsonl", "1.jsonl"):
            (files / "log-in" / name).write_text('{"page": "home", "at": 100}\nEND\n')

        def output() -> str:
            return "".join(path.read_text() for path in files.glob("log-out/*"))

        wait_until(lambda: re.search('"value": ?2', output()), "the count")


def test_compute_reports_processor_time_and_memory(tmp_path: Path) -> None:
    with serving("compute", tmp_path) as served:
        output = served.shell(
            "python -m lessons.dataflow.compute.study.cluster.example"
        )
    usage = re.findall(r"'cpu_seconds': (\S+), 'worker_peak_memory': (\d+)", output)
    assert len(usage) == 3
    assert all(float(time) > 0 and 1e7 < int(memory) < 1e10 for time, memory in usage)
