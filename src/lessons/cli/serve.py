"""The command that serves a chapter's cluster to standard clients."""

import asyncio
import json
import os
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from textwrap import indent
from typing import Annotated

from typer import Argument, Option

from lessons.cli.cluster import (
    At,
    Nodes,
    Record,
    open_or_create,
)
from lessons.cli.console import Exit, UsageError, echo, usage_errors
from lessons.cli.supervisor import SETUP_ERRORS, check_available, supervise
from lessons.dashboard import DEFAULT_PORT, LIBRARIES
from lessons.examples import find_example
from lessons.net import ClusterDirectory, connect_async
from lessons.net.cluster_dir import check_platform, default_path
from lessons.net.processes import Processes
from lessons.ports import LOOPBACK
from lessons.serve import (
    Endpoint,
    InstallationFailed,
    Service,
    find_service,
    install_missing,
    load_adapter,
)
from lessons.serve.service import PASSWORD_VARIABLE


def serve(
    chapter: Annotated[
        str, Argument(help="A chapter, such as replicated_kv, or your own module:NAME.")
    ],
    at: At = None,
    host: Annotated[
        str,
        Option(help=f"The interface. Any but loopback requires {PASSWORD_VARIABLE}."),
    ] = LOOPBACK,
    port: Annotated[
        int | None, Option(help="The port for clients. Each chapter has a default.")
    ] = None,
    timeout: Annotated[
        float, Option(help="Seconds for which a client may stall within a request.")
    ] = 30.0,
    nodes: Nodes = None,
    record: Record = False,
    fork: Annotated[
        bool, Option(help="On Linux, let the servers share their imported code.")
    ] = True,
    dashboard: Annotated[bool, Option(help="Show the cluster on a web page.")] = True,
    dashboard_port: Annotated[
        int | None,
        Option(min=1, help=f"The default is {DEFAULT_PORT} or, if taken, a free one."),
    ] = None,
) -> Exit:
    """Serve a chapter's system to standard clients until Ctrl-C."""
    with usage_errors(*SETUP_ERRORS):
        check_platform()  # Before any library is installed.
        service = find_service(chapter)
        password = os.environ.get(PASSWORD_VARIABLE) or None
        adapter = None
        if service is not None:
            port = service.port if port is None else port
            adapter = _prepare_adapter(service, Endpoint(host, port, password, timeout))
        elif host != LOOPBACK or port is not None:
            raise UsageError(f"{chapter} has no adapter: omit --host and --port")
        page = _prepare_dashboard(dashboard_port, port, password) if dashboard else None
        directory = open_or_create(at, chapter, nodes)
    return supervise(directory, record, partial(_serve, adapter, page), fork)


def _prepare_adapter(service: Service, endpoint: Endpoint) -> tuple[Service, Endpoint]:
    """Fail before anything is created if the adapter will be unable to start."""
    check_available(endpoint.address, "choose another --port or --host")
    install_missing(service.libraries)
    return service, endpoint


def _prepare_dashboard(
    port: int | None, adapter_port: int | None, password: str | None
) -> Endpoint | None:
    """Return where the dashboard should listen, or None if it cannot be installed."""
    endpoint = Endpoint(LOOPBACK, port or DEFAULT_PORT, password)
    if port is not None:
        if port == adapter_port:
            raise UsageError(
                f"clients use port {port}: choose another --dashboard-port"
            )
        check_available(endpoint.address, "choose another --dashboard-port")
    try:
        install_missing(LIBRARIES)
    except InstallationFailed as error:
        echo(f"There will be no dashboard: {error}", sys.stderr)
        return None
    return endpoint


@asynccontextmanager
async def _serve(
    adapter: tuple[Service, Endpoint] | None,
    page: Endpoint | None,
    processes: Processes,
) -> AsyncIterator[asyncio.Future[None] | None]:
    """Run the adapter, as a client of the cluster, and the dashboard."""
    directory = processes.folder
    closed = None
    usage = ""
    async with AsyncExitStack() as stack:
        enter = stack.enter_async_context
        if adapter is not None:
            service, endpoint = adapter
            listen = load_adapter(directory.chapter)
            cluster = await enter(connect_async(directory.path, service.client))
            await enter(listen(endpoint, cluster))
            closed = cluster.closed
            heading = f"It speaks {service.protocol} at {endpoint.address}. Try:"
            usage = f"{heading}\n\n{indent(service.usage(endpoint), '    ')}\n\n"
        if page is not None:
            from lessons.dashboard.app import invitation, serve_dashboard_near

            await enter(serve_dashboard_near(processes, page.port, page.password))
            usage += invitation(directory.dashboard_url, page.password) + "\n"
        _print_instructions(directory, usage)
        yield closed


def _python_example(directory: ClusterDirectory) -> str:
    """Return the chapter's example, adapted to the directory of this cluster."""
    path = json.dumps(str(directory.path))
    example = find_example(directory.chapter)
    if example is None:
        code = (
            "from lessons.net import connect\n"
            f"with connect({path}) as cluster:\n"
            "    print(cluster.servers)"
        )
    else:
        default = json.dumps(default_path(directory.chapter).as_posix())
        code = f"# {example.summary}\n{example.code.replace(default, path)}"
    # The code is not indented, so that it can be pasted as it is.
    return f"Connect to it from Python:\n\n{code}\n\n"


def _print_instructions(directory: ClusterDirectory, usage: str) -> None:
    is_default = directory.path == default_path(directory.chapter)
    path = "" if is_default else f" {directory.path}"
    option = path and f" --at{path}"
    lost = directory.lost_disks()
    started = [name for name in directory.addresses if name not in lost]
    echo(
        f"{directory.chapter} is running as {', '.join(started)}, with its "
        f"data in {directory.path}.\n{_python_example(directory)}{usage}"
        f"Inspect it with `lessons status{path}`, crash a server with `lessons kill "
        f"NAME{option}`, and bring it back with `lessons restart{option}`.\n"
        "Press Ctrl-C to stop."
    )
