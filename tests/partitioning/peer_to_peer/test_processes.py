"""Peers over TCP, which join through one address and dial those that they learn."""

import asyncio
import subprocess
import sys
from collections.abc import Coroutine
from contextlib import AsyncExitStack, ExitStack
from pathlib import Path
from typing import Any

import pytest

from lessons.cli import main
from lessons.net import connect, transport
from lessons.net.config import Address, NodeConfig
from lessons.net.node_server import NodeServer
from lessons.partitioning.peer_to_peer import Peer, PeerOptions, id_of, nearest
from lessons.partitioning.peer_to_peer.messages import PeerReply, Ping
from lessons.partitioning.peer_to_peer.study.cluster import CLUSTER
from lessons.ports import LOOPBACK, free_ports
from tests.processes import stop_process
from tests.serving import serving


def free_addresses(count: int) -> list[str]:
    return [f"{LOOPBACK}:{port}" for port in free_ports(count)]


async def start(stack: AsyncExitStack, name: str, listen: bool = True) -> NodeServer:
    bind = Address.of(name) if listen else None
    config = NodeConfig("dht", name, CLUSTER.vocabulary, bind=bind, dial_on_demand=True)
    server = NodeServer(config, lambda: Peer(options=PeerOptions(k=3, timeout=2.0)))
    await server.start()
    stack.push_async_callback(server.stop)
    return server


async def call(server: NodeServer, method: str, *args: object) -> Any:
    operation: Coroutine[Any, Any, Any] = getattr(server.node, method)(*args)
    task = server.node.spawn(operation)
    done = asyncio.Event()
    task.then(done.set)
    await done.wait()
    return task.result()


def test_peers_dial_the_addresses_that_they_learn() -> None:
    async def run() -> None:
        names = free_addresses(6)
        async with AsyncExitStack() as stack:
            servers = [await start(stack, name) for name in names]
            for server, previous in zip(servers[1:], names, strict=False):
                await call(server, "join", [previous])
            replicas = await call(servers[-1], "put", "song", "la")
            assert replicas == nearest(names, id_of("song"), 3)
            assert await call(servers[0], "get", "song") == "la"

    asyncio.run(run())


@pytest.mark.extended
def test_an_incoming_connection_does_not_verify_its_claimed_address() -> None:
    async def run() -> None:
        name, claimed = free_addresses(2)
        async with AsyncExitStack() as stack:
            server = await start(stack, name)
            impostor = await start(stack, claimed, listen=False)
            alice: Any = server.node
            eve = impostor.node
            eve.send(name, PeerReply("ignored"))
            async with asyncio.timeout(10):
                while not impostor.transport.counts["sent"]:
                    await asyncio.sleep(0.01)
            assert claimed not in server.transport.links
            eve.send(name, Ping("1", claimed))
            async with asyncio.timeout(10):
                while not alice.pending:
                    await asyncio.sleep(0.01)
                while alice.pending:
                    await asyncio.sleep(0.01)
            assert not alice.table.known

    asyncio.run(run())


def test_on_demand_links_are_bounded_and_loopback_only(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(transport, "MAX_ON_DEMAND", 2)

    async def run() -> None:
        name, *dead = free_addresses(4)
        async with AsyncExitStack() as stack:
            server = await start(stack, name)
            for address in [*dead, "192.0.2.1:7001", "ghost"]:
                server.node.send(address, Ping("1", ""))
            assert list(server.transport.links) == dead[1:]
            async with asyncio.timeout(10):
                while server.transport.links:
                    await asyncio.sleep(0.01)

    asyncio.run(run())


@pytest.mark.extended
def test_the_command_stores_and_finds_a_value(
    capsys: pytest.CaptureFixture[str],
) -> None:
    first, writer, reader = free_addresses(3)
    command = [sys.executable, "-m", "lessons", "peer", "--listen", first]
    with ExitStack() as stack:
        process = stack.enter_context(subprocess.Popen(command, stderr=subprocess.PIPE))
        stack.callback(stop_process, process)
        assert process.stderr is not None and b"starts" in process.stderr.readline()
        join = ["peer", "--bootstrap", first, "--listen"]
        assert main([*join, writer, "--put", "song=la"]) == 0
        assert main([*join, reader, "--get", "song"]) == 0
    assert capsys.readouterr().out.endswith("\nla\n")
    assert process.returncode == 0
    assert main([*join, reader, "--get", "song"]) == 1


@pytest.mark.parametrize(
    "arguments",
    [["192.0.2.1:7001"], ["127.0.0.1:0"], ["127.0.0.1:7001", "--get", "song"]],
)
def test_the_command_rejects_invalid_arguments(arguments: list[str]) -> None:
    assert main(["peer", "--listen", *arguments]) == 2


@pytest.mark.extended
def test_a_client_survives_a_referral_to_another_client(tmp_path: Path) -> None:
    options = PeerOptions(timeout=2.0)
    with serving("peer_to_peer", tmp_path) as served, ExitStack() as stack:
        alice, bob = (
            stack.enter_context(
                connect(served.directory, lambda _: Peer(options=options), name=name)
            )
            for name in ("alice", "bob")
        )
        alice.run(alice.node.join(alice.servers))
        alice.run(alice.node.put("song", "la la la"))
        bob.run(bob.node.join(bob.servers))
        assert bob.run(bob.node.get("song")) == "la la la"
