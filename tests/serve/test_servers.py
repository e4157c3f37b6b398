"""The parts that all adapters share: endpoints, libraries, and the two servers."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import tomllib
from base64 import b64encode
from typing import Any

import pytest

pytest.importorskip("starlette")

from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from lessons.net import BadAddress
from lessons.ports import LOOPBACK, free_ports
from lessons.serve import Endpoint, InstallationFailed, install_missing, tcp_server
from lessons.serve.http import http_server, read_body
from tests.serving import PASSWORD
from tests.source import ROOT


async def exchange(endpoint: Endpoint, data: bytes) -> bytes:
    reader, writer = await asyncio.open_connection(LOOPBACK, endpoint.port)
    writer.write(data)
    try:
        return await reader.read()
    finally:
        writer.close()


def test_an_exposed_endpoint_requires_a_long_password() -> None:
    with pytest.raises(BadAddress, match="LESSONS_PASSWORD"):
        Endpoint("0.0.0.0", 80)
    with pytest.raises(ValueError, match="at least 12"):
        Endpoint("0.0.0.0", 80, "short")
    endpoint = Endpoint("0.0.0.0", 80, PASSWORD)
    assert endpoint.accepts("lessons", PASSWORD)
    assert not endpoint.accepts("alice", PASSWORD)
    assert PASSWORD not in repr(endpoint)


def test_only_missing_libraries_are_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    commands: list[list[str]] = []

    def failing_installer(command: list[str]) -> Any:
        commands.append(command)
        return subprocess.CompletedProcess(command, 1)

    monkeypatch.setattr(subprocess, "run", failing_installer)
    install_missing(["pytest"])
    monkeypatch.setattr(sys, "base_prefix", sys.prefix)
    with pytest.raises(InstallationFailed, match=r"pip install absent$"):
        install_missing(["pytest", "absent"])
    assert commands == []
    monkeypatch.setattr(sys, "base_prefix", "elsewhere")
    with pytest.raises(InstallationFailed, match="could not install absent"):
        install_missing(["pytest", "absent"])
    assert commands[-1][-1] == "absent" and "pytest" not in commands[-1]


@pytest.mark.parametrize("base_prefix", [sys.prefix, "elsewhere"])
def test_a_read_only_environment_names_the_extra_and_runs_no_installer(
    base_prefix: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "access", lambda path, mode: False)  # Root may write.
    monkeypatch.setattr(sys, "base_prefix", base_prefix)
    monkeypatch.delattr(subprocess, "run")
    with pytest.raises(InstallationFailed, match=r"administrator .* \[serve\]"):
        install_missing(["absent"])


def test_the_http_libraries_are_not_in_the_readers_lock() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text("utf8"))["project"]
    extra = " ".join(project["optional-dependencies"]["serve"])
    for name in ("starlette", "uvicorn"):
        assert name in extra
        assert f"{name}==" not in (ROOT / "requirements.txt").read_text("utf8")


def test_a_failing_or_surplus_connection_harms_no_other(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    endpoint = Endpoint(LOOPBACK, *free_ports(1))

    async def invert(reader: asyncio.StreamReader, writer: Any) -> None:
        writer.write(b"%.1f" % (1 / int(await reader.readline())))

    async def run() -> None:
        async with tcp_server(endpoint, invert, busy=b"busy"):
            reader, writer = await asyncio.open_connection(LOOPBACK, endpoint.port)
            assert await exchange(endpoint, b"0\n") == b""
            assert await exchange(endpoint, b"2\n") == b"0.5"
            monkeypatch.setattr("lessons.serve.tcp.MAX_CONNECTIONS", 1)
            assert await exchange(endpoint, b"2\n") == b"busy"
        assert await reader.read() == b""
        writer.close()

    asyncio.run(run())


POST = b"POST / HTTP/1.1\r\nConnection: close\r\n"
LOCAL = POST + b"Host: localhost\r\n"
BASIC = b"Authorization: Basic " + b64encode(f"lessons:{PASSWORD}".encode())
CHUNKED = b"Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n"


@pytest.mark.parametrize(
    ("password", "request_bytes", "status"),
    [
        (None, LOCAL + b"Content-Length: 2\r\n\r\nhi", 200),
        (None, b"nonsense\r\n\r\n", 400),
        (None, LOCAL + b"Content-Length: 5\r\n\r\n", 413),
        (None, LOCAL + CHUNKED, 413),
        (None, LOCAL + b"Content-Length: 2\r\n\r\nh", 408),
        (None, LOCAL, 408),
        (None, POST + b"Host: evil.example\r\n\r\n", 403),
        (None, LOCAL + b"Origin: https://evil.example\r\n\r\n", 403),
        (PASSWORD, LOCAL + b"\r\n", 401),
        (PASSWORD, LOCAL + b"Authorization: Basic \xff\r\n\r\n", 401),
        (PASSWORD, LOCAL + BASIC + b"\r\n\r\n", 200),
        (PASSWORD, LOCAL + BASIC + b"\r\nOrigin: https://evil.example\r\n\r\n", 403),
        (PASSWORD, LOCAL + BASIC + b"\r\nOrigin: null\r\n\r\n", 403),
        (PASSWORD, POST + BASIC + b"\r\nHost: db\r\n\r\n", 200),
        (PASSWORD, POST + BASIC + b"\r\nHost: db\r\nOrigin: http://db\r\n\r\n", 200),
        (PASSWORD, POST + BASIC + b"\r\nHost: db\r\nOrigin: http://db:81\r\n\r\n", 403),
    ],
)
@pytest.mark.extended
def test_http_status(password: str | None, request_bytes: bytes, status: int) -> None:
    timeout = 0.5 if status == 408 else 60.0
    endpoint = Endpoint(LOOPBACK, *free_ports(1), password, timeout)

    async def echo(request: Request) -> Response:
        return Response(await read_body(request, 4, timeout))

    async def run() -> bytes:
        app = Starlette(routes=[Route("/", echo, methods=["POST"])])
        async with http_server(endpoint, app):
            return await exchange(endpoint, request_bytes)

    assert asyncio.run(run()).startswith(b"HTTP/1.1 %d " % status)


@pytest.mark.extended
def test_a_request_that_outlasts_the_server_gets_503_and_no_traceback(
    capfd: pytest.CaptureFixture[str],
) -> None:
    endpoint = Endpoint(LOOPBACK, *free_ports(1))
    arrived = asyncio.Event()

    async def hang(scope: Any, receive: Any, send: Any) -> None:
        arrived.set()
        await asyncio.Event().wait()

    async def run() -> bytes:
        async with http_server(endpoint, hang):
            request = b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
            response = asyncio.create_task(exchange(endpoint, request))
            await arrived.wait()
        return await response

    assert asyncio.run(run()).startswith(b"HTTP/1.1 503 ")
    assert "Traceback" not in capfd.readouterr().err
