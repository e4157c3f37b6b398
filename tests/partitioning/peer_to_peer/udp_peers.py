"""Runs the peers of the ``kademlia`` package over UDP, with our IDs."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from contextlib import ExitStack, asynccontextmanager
from itertools import combinations
from typing import Any

from lessons.partitioning.peer_to_peer import id_of
from lessons.real.binaries import client

RPC_TIMEOUT = 120.0  # seconds; on loopback, replies are late but never lost


@asynccontextmanager
async def udp_peers(names: Sequence[str], k: int) -> AsyncIterator[list[Any]]:
    """Start fully connected ``kademlia`` servers, or raise Missing."""
    network = client("kademlia.network", "kademlia")
    servers = [
        network.Server(ksize=k, node_id=id_of(name).to_bytes(20)) for name in names
    ]
    with ExitStack() as stack:
        for server in servers:
            stack.callback(server.stop)
            await server.listen(0, "127.0.0.1")
            server.node.ip, server.node.port = server.transport.get_extra_info(
                "sockname"
            )
            # The package has no public setting for the timeout.
            server.protocol._wait_timeout = RPC_TIMEOUT
        for one, other in combinations(servers, 2):
            await one.protocol.call_ping(other.node)
        yield servers
