"""Connect a Python program to a running cluster, with asyncio or with blocking calls.

A chapter's client library runs on a node, and its coroutines await that node's messages
and timers instead of asyncio's. A connection hosts such a node in this process, and
passes coroutines to it.
"""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from concurrent.futures import Future
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, TypeVar, cast

from lessons.net.cluster_dir import ClusterDirectory
from lessons.net.errors import Unreachable
from lessons.net.host import EventObserver
from lessons.net.node_server import NodeServer
from lessons.net.processes import find_leader, running_servers
from lessons.net.transport import new_client_name
from lessons.node import Cancelled, Client, Node

if TYPE_CHECKING:  # Before Python 3.13, only type checkers know about defaults.
    import typing_extensions

    N = typing_extensions.TypeVar("N", bound=Node, default=Client)
else:
    N = TypeVar("N", bound=Node)
P = ParamSpec("P")
T = TypeVar("T")

#: Creates a client node, given the names of the cluster's servers.
MakeClient = Callable[[tuple[str, ...]], N]


def plain_client(servers: tuple[str, ...]) -> Any:
    """Return a node that handles only the replies to its own calls."""
    return Client()


class AsyncConnection(Generic[N]):
    """A connection to a cluster, as returned by ``connect_async``.

    Attributes:
        node: The client node.
        host: Runs that node in this process.
        directory: The cluster's directory.
        servers: The names of the cluster's servers.
        closed: A future that completes when the client node stops.
    """

    def __init__(self, host: NodeServer, directory: ClusterDirectory) -> None:
        self.host = host
        self.directory = directory
        self.node = cast(N, host.node)
        self.servers = tuple(host.setup.dial)
        self.closed = host.ended

    async def run(self, operation: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine on the client node, and return its result or raise its error.

        Any number of operations may run concurrently. Cancelling this call cancels the
        operation, although the servers may still carry out what it has already sent.

        Raises:
            Unreachable: If the connection is closed before the operation ends.
            UnknownNode: If the operation sends to a name that is not a server's.
        """
        outcome: asyncio.Future[T] = asyncio.get_running_loop().create_future()
        # If we are cancelled just as it fails, asyncio would log the unread error.
        outcome.add_done_callback(asyncio.Future.exception)

        async def report() -> None:
            try:
                outcome.set_result(await operation)
            except Cancelled:
                raise
            except Exception as error:  # An uncaught error would stop the node.
                outcome.set_exception(error)

        if self.closed.done():
            operation.close()
            raise Unreachable("the connection is closed")
        task = self.node.spawn(report())
        try:
            either: list[asyncio.Future[Any]] = [outcome, self.closed]
            await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
        finally:
            task.cancel()
        if not outcome.done():
            raise Unreachable("the connection is closed") from self.closed.exception()
        return outcome.result()


@asynccontextmanager
async def connect_async(
    at: str | Path | None = None,
    client: MakeClient[N] = plain_client,
    *,
    timeout: float = 10.0,
    name: str | None = None,
    observer: EventObserver | None = None,
) -> AsyncIterator[AsyncConnection[N]]:
    """Connect to a running cluster for the duration of an ``async with`` block.

    Args:
        at: The cluster's directory. The default is the cluster that was started last.
        client: Creates the client node from the names of the servers. A class such as
            ``KVClient`` can be passed directly.
        timeout: Seconds to wait until at least one server is connected.
        name: The client's name, which must be unique. The default is a random one.
        observer: Receives the client's events, for example a ``Recorder``.

    Raises:
        UnknownCluster: If the directory contains no cluster.
        Unreachable: If no server answers in time.
    """
    directory = ClusterDirectory.locate(at)
    config = directory.setup(name or new_client_name())
    servers = tuple(directory.addresses)
    host = NodeServer(config, lambda: client(servers), witness=observer)
    await host.start()
    host.transport.reject_unknown_names = True
    try:
        loop = asyncio.get_running_loop()
        deadline = loop.time() + timeout
        while not any(link.way for link in host.transport.links.values()):
            if loop.time() > deadline:
                raise Unreachable(f"no server of {directory.path} answers")
            await asyncio.sleep(0.01)
        yield AsyncConnection(host, directory)
    finally:
        await host.stop()


class BlockingConnection(Generic[N]):
    """A connection to a cluster, as returned by ``connect``. Threads may share it.

    Attributes:
        node: The client node. It runs in a background thread, so use it only to create
            coroutines for ``run``.
        servers: The names of the cluster's servers.
    """

    def __init__(
        self, connection: AsyncConnection[N], loop: asyncio.AbstractEventLoop
    ) -> None:
        self._connection = connection
        self._loop = loop
        self._node_thread = threading.current_thread()
        self.node = connection.node
        self.servers = connection.servers

    def run(self, operation: Coroutine[Any, Any, T], timeout: float | None = None) -> T:
        """Run a coroutine on the client node, and return its result or raise its error.

        Args:
            operation: A call of one of the client's ``async`` methods.
            timeout: Seconds after which to cancel the operation, or None to wait.

        Raises:
            TimeoutError: If the timeout expires. The outcome is then unknown.
            Unreachable: If the connection is closed.
            UnknownNode: If the operation sends to a name that is not a server's.
            RuntimeError: If it is called from one of the node's callbacks.
        """
        try:
            self._check_caller()
        except (RuntimeError, Unreachable):
            operation.close()
            raise
        return self._wait_for(self._connection.run(operation), timeout)

    def _check_caller(self) -> None:
        if threading.current_thread() is self._node_thread:
            raise RuntimeError(
                "a callback runs in the node's thread, so it cannot wait for the node: "
                "await the operation in a coroutine, and start that with node.spawn"
            )
        if self._loop.is_closed():
            raise Unreachable("the connection is closed")

    def _wait_for(
        self, running: Coroutine[Any, Any, T], timeout: float | None = None
    ) -> T:
        future = asyncio.run_coroutine_threadsafe(running, self._loop)
        try:
            return future.result(timeout)
        finally:
            future.cancel()  # After a timeout or Ctrl-C; otherwise it has no effect.

    def attach(
        self, library: Callable[Concatenate[N, P], T], *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Create ``library(node, *args, **kwargs)`` in the node's own thread."""

        async def create() -> T:
            return library(self.node, *args, **kwargs)

        return self.run(create())

    def sleep(self, seconds: float) -> None:
        """Wait, while the client node keeps running in the background."""
        time.sleep(seconds)

    def running(self) -> list[str]:
        """Return the servers that answer, and so are neither down nor paused."""
        self._check_caller()
        return list(self._wait_for(running_servers(self._connection.directory)))

    def leader(self, timeout: float = 10.0) -> str:
        """Return the server whose role is "leader", after an election if necessary.

        Raises:
            Unreachable: If there is not exactly one within ``timeout`` seconds.
            RuntimeError: If it is called from one of the node's callbacks.
        """
        self._check_caller()
        return self._wait_for(find_leader(self._connection.directory, timeout))


@contextmanager
def connect(
    at: str | Path | None = None,
    client: MakeClient[N] = plain_client,
    *,
    timeout: float = 10.0,
    name: str | None = None,
    observer: EventObserver | None = None,
) -> Iterator[BlockingConnection[N]]:
    """Connect to a running cluster for the duration of a ``with`` block.

    The client node runs in a background thread, so it keeps renewing its sessions and
    leases between calls. The arguments and errors are those of ``connect_async``.
    """
    opened: Future[BlockingConnection[N]] = Future()
    finished: Future[None] = Future()

    async def keep_open() -> None:
        try:
            async with connect_async(
                at, client, timeout=timeout, name=name, observer=observer
            ) as connection:
                loop = asyncio.get_running_loop()
                opened.set_result(BlockingConnection(connection, loop))
                await asyncio.wrap_future(finished)
        except Exception as error:
            if opened.done():
                raise
            opened.set_exception(error)

    thread = threading.Thread(target=lambda: asyncio.run(keep_open()), daemon=True)
    thread.start()
    try:
        yield opened.result()
    finally:
        finished.set_result(None)
        thread.join()
