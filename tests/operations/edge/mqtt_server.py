"""Serves our broker to real MQTT clients over TCP."""

from __future__ import annotations

import asyncio
import time
from contextlib import suppress

from lessons.operations.edge import MqttBroker
from lessons.real.ports import HOST

MAX_CONNECTIONS = 1000
MAX_UNSENT = 2**23  # Bytes buffered for a client that does not read.


class MqttServer:
    """Serves a broker on a loopback TCP port."""

    def __init__(self, broker: MqttBroker) -> None:
        self.broker = broker
        self.writers: dict[object, asyncio.StreamWriter] = {}

    async def start(self, port: int = 0) -> asyncio.Server:
        """Start listening, on any free port unless one is given."""
        self._tick()
        return await asyncio.start_server(self._serve, HOST, port)

    def _tick(self) -> None:
        asyncio.get_running_loop().call_later(0.25, self._tick)
        self.broker.tick(time.time())
        self._flush()

    async def _serve(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        if len(self.writers) >= MAX_CONNECTIONS:
            writer.close()
            return
        self.writers[writer] = writer
        self.broker.open(writer, time.time())
        with suppress(OSError, asyncio.CancelledError):
            while data := await reader.read(2**16):
                self.broker.receive(writer, data, time.time())
                self._flush()
        self.broker.close(writer, time.time())
        self._flush()

    def _flush(self) -> None:
        for link, data in self.broker.flush(time.time()):
            if not data:
                self.writers.pop(link).close()
            elif self.writers[link].transport.get_write_buffer_size() > MAX_UNSENT:
                self.writers[link].transport.abort()
            else:
                self.writers[link].write(data)
