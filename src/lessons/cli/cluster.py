"""The commands that run a chapter's nodes as processes, and inspect them."""

import asyncio
import logging
import os
import signal
import socket
import ssl
import sys
from collections.abc import AsyncIterator, Coroutine
from contextlib import asynccontextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Annotated, Any

from typer import Argument, Option

from lessons.chapters import full_name
from lessons.cli.console import Exit, UsageError, echo, usage_errors
from lessons.cli.supervisor import (
    SETUP_ERRORS,
    check_available,
    check_startable,
    request_kill,
    request_restart,
    shutdown_event,
    supervise,
)
from lessons.net.cluster_dir import (
    CONFIG,
    LATEST,
    RECORDS,
    ClusterDirectory,
    default_path,
)
from lessons.net.clusters import chapters_with_cluster, failed_operations, find
from lessons.net.config import Address, NodeConfig
from lessons.net.control import ask
from lessons.net.errors import NotListening, PeerRefused, Unreachable
from lessons.net.gc_tuning import reduce_gc_frequency
from lessons.net.json_logging import log_to
from lessons.net.node_server import NodeServer
from lessons.net.processes import TIMEOUT, Processes, find_leader
from lessons.net.recorder import Recorder
from lessons.net.status import cluster_status
from lessons.net.trace_merge import read_trace
from lessons.node import check_int
from lessons.ports import LOOPBACK
from lessons.trace import Invoked, Returned, Started, Trace

DIRECTORY_HELP = (
    f"The cluster's directory, which holds {CONFIG}, disks and logs. The default is "
    "cluster/CHAPTER, for the chapter that was started last."
)

At = Annotated[Path | None, Option("--at", metavar="DIRECTORY", help=DIRECTORY_HELP)]
Directory = Annotated[Path | None, Argument(metavar="[DIRECTORY]", help=DIRECTORY_HELP)]
Nodes = Annotated[int | None, Option(help="The number of servers.")]
Record = Annotated[bool, Option("--record", help="Record events for `lessons trace`.")]


def cluster(
    chapter: Annotated[
        str | None,
        Argument(
            help="A chapter, such as raft, or your own module:NAME. "
            "Omit it to restart a cluster."
        ),
    ] = None,
    at: At = None,
    nodes: Nodes = None,
    port: Annotated[int, Option(help="The first port; 0 picks free ports.")] = 0,
    record: Record = False,
) -> Exit:
    """Run a chapter's servers as processes until Ctrl-C.

    Run it without arguments to list the chapters that have a cluster.
    """
    with usage_errors(*SETUP_ERRORS):
        directory = open_or_create(at, chapter, nodes, port)
    return supervise(directory, record, _announce)


@asynccontextmanager
async def _announce(processes: Processes) -> AsyncIterator[None]:
    directory = processes.folder
    for name, address in directory.addresses.items():
        echo(f"{name} at {address}")
    echo(
        f"{directory.chapter} is running. Inspect it with `lessons status "
        f"{directory.path}`, or press Ctrl-C to stop it."
    )
    yield


def open_or_create(
    at: Path | None, chapter: str | None, nodes: int | None, port: int = 0
) -> ClusterDirectory:
    """Return the directory of the cluster to start, creating it if necessary."""
    path = at or default_path(chapter)
    if (path / CONFIG).exists():
        directory = ClusterDirectory.read(path)
    elif chapter is None:
        names = ", ".join(chapters_with_cluster())
        raise UsageError(
            f"the folder {path} has no cluster yet: name a chapter, one of {names}"
        )
    else:
        servers = find(chapter).servers(nodes)
        check_int("--port", port, 0, 65536 - len(servers))
        for number in range(port, port + len(servers)) if port else ():
            check_available(Address(LOOPBACK, number), "choose another --port")
        directory = ClusterDirectory.make(path, chapter, servers, port)
    advice = "choose another directory with --at"
    if chapter is not None and (full_name(chapter) or chapter) != directory.chapter:
        raise UsageError(
            f"the folder {path} has a cluster of {directory.chapter}: {advice}"
        )
    size = len(directory.addresses)
    if nodes not in (None, size):
        raise UsageError(f"the folder {path} has a cluster of {size} servers: {advice}")
    check_startable(directory)
    if at is None:
        LATEST.write_text(directory.chapter, encoding="utf8")
    return directory


def node(
    name: Annotated[str, Option(help="The server to run, such as n1.")],
    at: At = None,
    record: Record = False,
    dial: Annotated[
        list[str] | None,
        Option(metavar="NAME=HOST:PORT", help="Reach a peer at another address."),
    ] = None,
    exposed: Annotated[
        bool, Option("--exposed", help="Accept connections from other machines.")
    ] = False,
    tls: Annotated[
        tuple[Path, Path, Path] | None,
        Option(metavar="CERT KEY CA", help="Use mutual TLS with these PEM files."),
    ] = None,
    parent: Annotated[
        int | None, Option(metavar="PID", help="Stop when this parent process exits.")
    ] = None,
) -> Exit:
    """Run one server of a cluster in this process."""
    with usage_errors(*SETUP_ERRORS):
        directory = ClusterDirectory.locate(at)
        servers = tuple(directory.addresses)
        if name not in servers:
            raise UsageError(f"--name is {name!r}: the servers are {_list(servers)}")
        directory.check_disk(name)
        config = directory.setup(name, _parse_dial(dial or [], servers), exposed)
        if tls:
            config = _with_tls(config, *tls)
    log_to(sys.stderr, logging.INFO, node=name)
    reduce_gc_frequency()
    return run_command(_serve(directory, config, record, parent))


def _list(names: tuple[str, ...]) -> str:
    return ", ".join(names)


def _parse_dial(overrides: list[str], servers: tuple[str, ...]) -> dict[str, Address]:
    addresses = {}
    for override in overrides:
        name, _, address = override.partition("=")
        if name not in servers:
            raise UsageError(f"--dial names {name}: the servers are {_list(servers)}")
        addresses[name] = Address.of(address)
    return addresses


def _with_tls(
    config: NodeConfig, certificate: Path, key: Path, authority: Path
) -> NodeConfig:
    """Require both ends of each connection to have a certificate from the authority."""
    listening = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=authority)
    listening.verify_mode = ssl.CERT_REQUIRED
    dialling = ssl.create_default_context(ssl.Purpose.SERVER_AUTH, cafile=authority)
    for context in (listening, dialling):
        context.load_cert_chain(certificate, key)
    return replace(config, tls=(listening, dialling))


async def _serve(
    directory: ClusterDirectory, config: NodeConfig, record: bool, parent: int | None
) -> Exit:
    """Run a server until it fails, or a signal or an operator stops it."""
    name = config.name
    servers = tuple(directory.addresses)
    server = NodeServer(
        config,
        lambda: directory.cluster.server(name, servers),
        witness=_recorder(directory, name) if record else None,
    )
    shutdown = shutdown_event()
    await server.start()
    directory.remember_disk(name)
    signalled: asyncio.Future[Any] = asyncio.create_task(shutdown.wait())
    while not shutdown.is_set() and not server.ended.done():
        if parent is not None and os.getppid() != parent:
            break  # An orphan is adopted by another process.
        await asyncio.wait(
            [signalled, server.ended], timeout=0.5, return_when=asyncio.FIRST_COMPLETED
        )
    signalled.cancel()
    failed = server.ended.done() and server.ended.exception() is not None
    await server.stop()
    return Exit.FAILED if failed else Exit.OK


def client(
    at: At = None,
    name: Annotated[str, Option(help="The client's name.")] = "alice",
) -> Exit:
    """Run the chapter's example client against a cluster."""
    return run_command(_run_client(at, name))


async def _run_client(at: Path | None, name: str) -> Exit:
    directory = ClusterDirectory.locate(at)
    servers = tuple(directory.addresses)
    if name in servers:
        raise UsageError(f"--name is {name!r}, which is a server: choose another")
    recorder = _recorder(directory, name)
    host = NodeServer(
        directory.setup(name),
        lambda: directory.cluster.client(name, servers),
        witness=recorder,
    )
    shutdown = shutdown_event()
    await host.start()
    while host.busy and not shutdown.is_set() and not host.ended.done():
        await asyncio.sleep(0.02)
    await host.stop()
    recorder.close()
    recorded = read_trace(directory.path / RECORDS, directory.cluster.vocabulary.values)
    # The record also has the earlier runs of this client.
    events = recorded.only(Started, Invoked, Returned, node=name)
    starts = [at for at, event in enumerate(events) if isinstance(event, Started)]
    this_run = Trace.of(events[max(starts, default=-1) + 1 :], nodes=recorded.nodes)
    for event in this_run.events:
        echo(f"{event.time:9.3f}  {event.sentence()}")
    failed = host.ended.exception() or failed_operations(this_run, name)
    return Exit.FAILED if failed else Exit.OK


def kill(
    server: Annotated[str, Argument(help='The name of a server, or "leader".')],
    at: At = None,
) -> Exit:
    """Kill one server without warning, as a crash would."""
    return run_command(_kill(at, server))


async def _kill(at: Path | None, name: str) -> Exit:
    directory = ClusterDirectory.locate(at)
    other_leaders = []
    if name == "leader" and name not in directory.addresses:
        name = await find_leader(directory)
        other_leaders = [
            f"{server.name} ({server.role.name})"
            for server in await cluster_status(directory)
            if server.role.leads and server.name != name
        ]
    _check_local(directory, name)
    address = directory.addresses[name]
    try:
        state = await ask(directory.operator(), name, address, "status", TIMEOUT)
        os.kill(state["process"], signal.SIGKILL)
    except NotListening:
        raise
    except (Unreachable, PeerRefused):
        await request_kill(directory, name)  # A paused server fails the handshake.
    echo(f"{name} was killed")
    if other_leaders:
        echo(
            "It led the Raft group. To kill another kind of leader, name it: "
            f"{', '.join(other_leaders)}."
        )
    if warning := directory.cluster.crash_warning(name):
        echo(warning)
    return Exit.OK


def restart(
    server: Annotated[
        str | None,
        Argument(help="A server. By default, all that are down."),
    ] = None,
    at: At = None,
) -> Exit:
    """Start a server again, from the data on its disk."""
    return run_command(_restart(at, server))


async def _restart(at: Path | None, server: str | None) -> Exit:
    directory = ClusterDirectory.locate(at)
    if server is None:
        addresses = directory.addresses
        names = [name for name in addresses if not _is_listening(addresses[name])]
    else:
        names = [server]
    lost = directory.lost_disks()
    for name in sorted(names, key=lambda name: name in lost):  # Refuse those last.
        _check_local(directory, name)
        await request_restart(directory, name)
        echo(f"{name} is running")
    if not names:
        echo("all servers are running")
    return Exit.OK


def _is_listening(address: Address) -> bool:
    """Return whether a server's process exists, even if it is too busy to answer."""
    try:
        socket.create_connection((address.host, address.port), 2.0).close()
    except TimeoutError:  # The backlog of a paused process has filled up.
        return True
    except ConnectionRefusedError:
        return False
    return True


def _check_local(directory: ClusterDirectory, name: str) -> None:
    if name not in directory.addresses:
        servers = _list(tuple(directory.addresses))
        raise UsageError(f"there is no server {name!r}: the servers are {servers}")
    if not directory.addresses[name].is_loopback:
        raise UsageError(f"{name} may be on another machine: manage its process there")


def stop(at: Directory = None) -> Exit:
    """Stop all servers of a cluster."""
    return run_command(_stop_servers(at))


async def _stop_servers(at: Path | None) -> Exit:
    directory = ClusterDirectory.locate(at)
    for name, address in directory.addresses.items():
        try:
            await ask(directory.operator(), name, address, "stop")
            echo(f"{name} is stopping")
        except (Unreachable, PeerRefused) as error:
            echo(str(error))
    return Exit.OK


def trace(at: Directory = None) -> Exit:
    """Print the events of a cluster that ran with --record."""
    with usage_errors(*SETUP_ERRORS):
        directory = ClusterDirectory.locate(at)
        values = directory.cluster.vocabulary.values
        recorded = read_trace(directory.path / RECORDS, values, directory.chapter)
    echo(recorded.transcript())
    return Exit.OK


def _recorder(directory: ClusterDirectory, name: str) -> Recorder:
    return Recorder(directory.path / RECORDS, name, directory.cluster.vocabulary.values)


def run_command(command: Coroutine[None, None, Exit]) -> Exit:
    """Run a coroutine, treating Ctrl-C as a normal way to stop it."""
    with usage_errors(*SETUP_ERRORS), suppress(KeyboardInterrupt):
        return asyncio.run(command)
    return Exit.OK
