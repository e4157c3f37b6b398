"""Small in-process clusters for tests, on free ports and in temporary folders."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from lessons.net import Address, MessageRegistry, NodeConfig, NodeServer
from lessons.node import Node, message
from lessons.ports import free_ports

SECRET = b"a secret of 16 b"
TIMEOUT = 60.0  # seconds after which a test gives up waiting


@message
class Ping:
    number: int = 0


@message
class Pong:
    number: int = 0


@message
class Text:
    text: str


class Echo(Node):
    """Replies to each Ping and records the messages that it receives."""

    def start(self) -> None:
        self.got: list[Any] = []

    def on_ping(self, sender: str, ping: Ping) -> None:
        self.got.append((sender, ping.number))
        self.reply(Pong(ping.number))

    def on_pong(self, sender: str, pong: Pong) -> None:
        self.got.append((sender, pong.number))

    def on_text(self, sender: str, text: Text) -> None:
        self.got.append((sender, text.text))


VOCABULARY = MessageRegistry([Ping, Pong, Text])


def setups(
    *names: str, folder: Path | None = None, **options: Any
) -> dict[str, NodeConfig]:
    """Return a configuration for each named server."""
    dial = {
        name: Address("127.0.0.1", port)
        for name, port in zip(names, free_ports(len(names)), strict=True)
    }
    common = {"cluster": "test", "vocabulary": VOCABULARY, "secret": SECRET, **options}
    return {
        name: NodeConfig(
            name=name,
            dial=dial,
            bind=dial[name],
            folder=folder / name if folder else None,
            **common,
        )
        for name in names
    }


def client_of(setup: NodeConfig, name: str, **options: Any) -> NodeConfig:
    """Return the configuration for a client of the given server's cluster."""
    return replace(setup, name=name, bind=None, folder=None, **options)


@asynccontextmanager
async def running(
    places: Mapping[str, NodeConfig],
    make: Mapping[str, Callable[[], Node]] | Callable[[], Node] = Echo,
    **options: Any,
) -> AsyncIterator[dict[str, NodeServer]]:
    """Run a server for each configuration until the block ends."""
    makers = make if isinstance(make, Mapping) else dict.fromkeys(places, make)
    stations = {
        name: NodeServer(setup, makers[name], **options)
        for name, setup in places.items()
    }
    try:
        for station in stations.values():
            await station.start()
        yield stations
    finally:
        for station in stations.values():
            await station.stop()


async def until(what: Callable[[], Any], why: str = "") -> None:
    """Wait for a condition, or raise TimeoutError after TIMEOUT seconds."""
    limit = asyncio.get_running_loop().time() + TIMEOUT
    while not what():
        if asyncio.get_running_loop().time() > limit:
            raise TimeoutError(f"waited in vain {why}")
        await asyncio.sleep(0.005)
