"""The simulated nodes: a sensor with a lamp, a gateway and the cloud.

Readings are numbered so that the invariants can follow each one.
"""

from __future__ import annotations

import json
from functools import lru_cache
from typing import ClassVar

from lessons.node import Node
from lessons.operations.edge import (
    CloudBroker,
    DurableState,
    EdgeDevice,
    EdgeGateway,
    MqttClient,
    MqttMessage,
)
from lessons.operations.edge.shadow import Document
from lessons.sim import observer

SENSOR = "sensor"
GATEWAY = "gateway"
CLOUD = "cloud"
HISTORY = ("/readings", "/alarms")


@lru_cache(maxsize=1024)
def value_of(payload: bytes) -> int:
    """Return the value in a reading's payload."""
    return int(json.loads(payload)["value"])


@observer
class WatchedNode(Node):
    """Exposes the readings that a node stores and the number that it has dropped."""

    state: DurableState
    uplink: MqttClient

    @property
    def stored(self) -> tuple[int, ...]:
        """The readings that are queued, in flight or awaiting release."""
        kept = (
            each
            for table in self.state.tables.values()
            for each in table.values()
            if type(each) is MqttMessage
        )
        return tuple(
            sorted(
                value_of(each.payload) for each in kept if each.topic.endswith(HISTORY)
            )
        )

    @property
    def dropped(self) -> int:
        """The number of messages dropped by a full queue or while offline."""
        counts = self.state.tables.get("dropped", {})
        return int(counts.get("full", 0) + counts.get("offline", 0))

    @property
    def link(self) -> str:
        """Whether the node believes that it is connected."""
        return "online" if self.uplink.online else "offline"


class EdgeSensor(WatchedNode, EdgeDevice):
    """A device with a lamp that takes a reading ``every`` so many seconds."""

    watched: ClassVar[tuple[str, ...]] = (
        "link",
        "measured",
        "stored",
        "dropped",
        "lamp",
    )

    def __init__(
        self,
        server: str,
        readings: int = 0,
        every: float = 0.3,
        qos: int = 2,
        max_queued: int = 1000,
    ) -> None:
        super().__init__(server, keep_alive=1, max_queued=max_queued)
        self.readings = readings
        self.period = every
        self.qos = qos

    async def start(self) -> None:  # type: ignore[override]
        super().start()
        while self.measured < self.readings:
            await self.sleep(self.period)
            self.ask_measure()

    @property
    def measured(self) -> int:
        """The number of readings taken so far."""
        return int(self.state.table("sensor").get("measured", 0))

    @property
    def lamp(self) -> str:
        """The state of the lamp: "on" or "off"."""
        return str(self.shadow["reported"]["state"].get("lamp", "off"))

    def ask_measure(self) -> None:
        """Take the next reading."""
        self.state.table("sensor")["measured"] = self.measured + 1
        self.measure("count", self.measured, qos=self.qos)

    def ask_switch(self) -> None:
        """Toggle the lamp locally."""
        self.report({"lamp": "off" if self.lamp == "on" else "on"})
        self.uplink.flush()


@observer
class WatchedGateway(WatchedNode, EdgeGateway):
    """The sensor's gateway."""

    watched = ("link", "stored", "dropped")

    def __init__(self, max_queued: int = 1000) -> None:
        super().__init__(CLOUD, [SENSOR], keep_alive=1, max_queued=max_queued)


@observer
class WatchedCloud(WatchedNode, CloudBroker):
    """A cloud broker that logs every delivery of a reading, including duplicates."""

    watched = ("stored", "delivered", "desired")

    @property
    def delivered(self) -> tuple[int, ...]:
        """The delivered readings, in order."""
        return tuple(self.state.tables.get("delivered", {}).values())

    @property
    def desired(self) -> str:
        """The desired state of the lamp."""
        return str(self.shadow(SENSOR)["desired"]["state"].get("lamp", "off"))

    @property
    def reported(self) -> str:
        """The reported state of the lamp."""
        return str(self.shadow(SENSOR)["reported"]["state"].get("lamp", "off"))

    def record(self, device: str, reading: Document) -> None:
        super().record(device, reading)
        got = self.state.table("delivered")
        got[str(len(got))] = reading["value"]

    def ask_lamp(self, desired: str = "on") -> None:
        """Set the lamp's desired state to "on" or "off"."""
        self.desire(SENSOR, {"lamp": desired})
