"""Runs the same work on our implementation and on other software."""

from __future__ import annotations

import asyncio
import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager
from queue import SimpleQueue
from threading import Event, Thread
from typing import Any

from lessons.operations.edge import DurableState, MqttBroker, MqttBrokerState
from lessons.real import Process, client, eventually
from lessons.real.binaries import Binary
from lessons.real.ports import HOST, on_free_ports
from lessons.real.workspace import Workspace
from tests.operations.edge.mqtt_server import MqttServer

MOSQUITTO = Binary("Mosquitto", "mosquitto", "LESSONS_MOSQUITTO", folders=("usr/sbin",))


@contextmanager
def our_broker() -> Iterator[int]:
    """Run our broker in a thread, without a disk, and yield its port."""
    ports = SimpleQueue[int]()
    over = Event()

    async def serve() -> None:
        server = await MqttServer(
            MqttBroker(MqttBrokerState(DurableState(), time.time()))
        ).start()
        ports.put(server.sockets[0].getsockname()[1])
        await asyncio.to_thread(over.wait)
        server.close()

    thread = Thread(target=lambda: asyncio.run(serve()))
    thread.start()
    try:
        yield ports.get(timeout=30)
    finally:
        over.set()
        thread.join()


@contextmanager
def mosquitto() -> Iterator[int]:
    """Run Mosquitto and yield its port, raising Missing if it is not installed."""
    program = str(MOSQUITTO.find())

    def start(ports: list[int]) -> int:
        settings = space.write(
            "mosquitto.conf", f"listener {ports[0]} {HOST}\nallow_anonymous true\n"
        )
        space.add(
            Process(
                "mosquitto",
                [program, "-c", str(settings)],
                space.folder,
                ready=" running",
            )
        )
        space.start()
        return ports[0]

    with Workspace("mosquitto") as space:
        yield on_free_ports(space, 1, start)


@contextmanager
def paho(port: int, name: str, events: list[Any], will: bool = False) -> Iterator[Any]:
    """Yield a paho client with a persistent session that logs its events."""
    mqtt = client("paho.mqtt.client", "paho-mqtt")
    it = mqtt.Client(
        mqtt.CallbackAPIVersion.VERSION2,
        name,
        protocol=mqtt.MQTTv5,
        reconnect_on_failure=False,
    )
    it.on_connect = lambda _, __, flags, *___: events.append(
        "old session" if flags.session_present else "new session"
    )
    it.on_subscribe = lambda *_: events.append("subscribed")
    it.on_message = lambda _, __, delivery: events.append(
        f"{delivery.topic}: {delivery.payload.decode()} (QoS {delivery.qos})"
    )
    if will:
        it.will_set("boiler/status", "offline", qos=2)
    session_properties = mqtt.Properties(mqtt.PacketTypes.CONNECT)
    session_properties.SessionExpiryInterval = 3600
    it.connect(HOST, port, clean_start=False, properties=session_properties)
    it.loop_start()
    try:
        yield it
    finally:
        it.disconnect()
        it.loop_stop()


def conversation(port: int) -> list[str]:
    """Return the events of a subscriber that is offline while a boiler fails."""
    events: list[str] = []
    with paho(port, "app", events) as app:
        eventually(lambda: events)
        app.subscribe("boiler/#", qos=2)
        eventually(lambda: len(events) == 2)
    with paho(port, "boiler", [], will=True) as boiler:
        eventually(boiler.is_connected)
        for degrees in ("20", "80"):
            boiler.publish("boiler/celsius", degrees, qos=2).wait_for_publish(30)
        boiler.socket().shutdown(socket.SHUT_RDWR)
    with paho(port, "app", events):
        eventually(lambda: len(events) == 6)
    return events
