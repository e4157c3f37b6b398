"""Scenarios for the minimal implementation, and its naive variants."""

from __future__ import annotations

from functools import partial
from random import Random
from typing import Any, ClassVar

from lessons.check import invariant, log_uniform, variant
from lessons.check.sweeps.liveness import eventually
from lessons.minimal.edge import KEEP_ALIVE, MAX_PACKET_ID, Cloud, Device, Packet
from lessons.operations.edge.study.checks import invariants
from lessons.operations.edge.study.checks.invariants import (
    INVARIANTS,
    NoAcknowledgedReadingLost,
    NoDuplicateDelivery,
)
from lessons.operations.edge.study.checks.workload import CLOUD, SENSOR
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation, script
from lessons.trace import Trace


class Sensor(Device):
    """A device that takes numbered readings, one every 0.3 s."""

    watched = ("link", "measured", "stored", "lamp", "finished")
    finished = False
    taken: ClassVar[list[int]]  # Kept outside the node, where no crash can undo it.

    def __init__(self, qos: int, readings: int) -> None:
        super().__init__(CLOUD, qos)
        self.readings = readings

    def start(self) -> None:
        super().start()
        self.every(0.3, self.measure)

    def measure(self) -> None:
        """Take the next reading, unless all have been taken."""
        if self.measured < self.readings:
            self.taken.append(self.measured + 1)
            self.publish(self.measured)

    def ask_finish(self) -> None:
        """Mark the end of the run, at which the invariants are checked."""
        self.finished = True

    @property
    def link(self) -> str:
        """Whether the device believes that it is connected."""
        return "online" if self.online else "offline"

    @property
    def measured(self) -> int:
        """The number of readings taken."""
        return len(self.taken)

    @property
    def stored(self) -> tuple[int, ...]:
        """The queued readings."""
        return tuple(self.session["queue"])

    @property
    def lamp(self) -> str:
        """The state of the lamp."""
        return str(self.session["applied"].lamp)


class Backend(Cloud):
    """A cloud node that exposes its session to pictures and invariants."""

    watched = ("stored", "delivered", "desired", "reported")
    wishes: ClassVar[list[str]]  # Kept outside the node, where no crash can undo it.

    @property
    def stored(self) -> tuple[int, ...]:
        """The readings that await PUBREL."""
        return tuple(self.session["held"].values())

    @property
    def delivered(self) -> tuple[int, ...]:
        """The delivered readings, in order."""
        return tuple(self.session["delivered"])

    @property
    def desired(self) -> str:
        """The desired state of the lamp."""
        return self.wishes[-1]

    @property
    def reported(self) -> str:
        """The reported state of the lamp."""
        return str(self.session["reported"].lamp)

    def ask_lamp(self, desired: str = "on") -> None:
        """Set the lamp's desired state to "on" or "off"."""
        self.wishes.append(desired)
        self.desire(desired)


class FireAndForget(Sensor):
    """Queues readings while offline, but deletes each one as soon as it is sent."""

    def send_next(self) -> None:
        while self.online and self.session["queue"]:
            self.transmit(Packet("PUBLISH", reading=self.session["queue"].pop(0)))


def link(
    story: str = "",
    qos: int = 2,
    readings: int = 10,
    device: type[Sensor] = Sensor,
    seed: int | str = 1,
    cloud: type[Backend] = Backend,
    **options: Any,
) -> Simulation:
    """Build a sensor and the cloud, 20 ms apart, under the fault script ``story``."""
    steady = Link(Constant(0.02), reorder=0.0)
    defaults: dict[str, Any] = {"network": steady, "invariants": INVARIANTS}
    sim = Simulation(seed, **defaults | options)
    sim.add(SENSOR, variant(device, taken=[]), qos=qos, readings=readings)
    sim.add(CLOUD, variant(cloud, wishes=["off"]), peer=SENSOR)
    if story:
        sim.apply(script(story))
    return sim


def two_outages(device: type[Sensor]) -> Trace:
    """Send ten readings across two outages, and check for losses at the end."""
    story = "1.05 isolate sensor; 2.8 heal; 3.05 isolate sensor; 3.2 heal"
    sim = link(story, qos=1, device=device, invariants=())
    sim.run(4.45)
    sim.set_invariants([NoAcknowledgedReadingLost])
    sim.at(4.6).ask(SENSOR, "finish")
    return sim.run(4.6)


class AgedSensor(Sensor):
    """Skips most packet identifiers, so that a short run has to reuse some."""

    def acknowledged(self, kind: str) -> None:
        super().acknowledged(kind)
        if kind != "PUBREC" and 2 < self.session["packet_id"] < MAX_PACKET_ID:
            self.session["packet_id"] = MAX_PACKET_ID


def unreliable_link(seed: int) -> Simulation:
    """Draw the QoS, the readings, changes of the lamp, and outages of any length."""
    rng = Random(seed)
    qos = rng.choice((1, 2, 2))
    sim = link(
        qos=qos,
        readings=rng.randint(1, 12),
        device=rng.choice((Sensor, AgedSensor)),
        seed=seed,
        network=Link(LogNormal(0.02, 0.5), loss=0.02, duplicate=0.05, reorder=0.2),
        invariants=[
            it for it in INVARIANTS if qos == 2 or it is not NoDuplicateDelivery
        ],
    )
    end = rng.uniform(1.0, 4.0)
    times = sorted(rng.uniform(0, end) for _ in range(rng.randint(1, 4)))
    for number, time in enumerate(times):
        sim.at(time).ask(CLOUD, "lamp", ["off" if number % 2 else "on"])
    kinds = ("crash", "pause", "partition", "one_way")
    nemesis = Nemesis(kinds, log_uniform(rng, 0.2, 1.0), log_uniform(rng, 0.01, 3.0))
    sim.apply(nemesis.plan(rng, (SENSOR, CLOUD), 0.0, end))
    for _ in range(rng.choice((0, 2, 6))):  # Stragglers from abandoned connections.
        sim.at(rng.uniform(0.5, end)).replay_messages(rng.randint(1, 60))
    return sim


def only_readings(seed: int) -> Simulation:
    """Send readings without faults, for an adversary that adds its own."""
    sim = unreliable_link(seed)
    sim.replan(())
    sim.at(3.0).replay_messages(10)
    return sim


def AllReadingsDelivered(sim: Simulation) -> str | None:
    """Once the network heals, every queued reading is delivered."""
    check = partial(invariants.AllReadingsDelivered, sim)
    eventually(sim, lambda: not check(), 10 + 40 * KEEP_ALIVE, every=0.25)
    return check()


@invariant("A reading is delivered whatever its value, even if it repeats another.")
def ValuesDoNotMatter(rng: Random) -> str | None:
    """The other runs number their readings, but a real sensor can report anything."""
    qos = rng.choice((1, 2))
    values = rng.choices((-1, 0, 1), k=6)
    sim = link(qos=qos, readings=0, invariants=())
    sim.run(0.01)
    sensor: Any = sim.node(SENSOR)
    for time, value in zip(sorted(rng.random() for _ in values), values, strict=True):
        sensor.after(time, sensor.publish, value)
    sim.run(1.1)
    if AllReadingsDelivered(sim):  # The other runs report a stall.
        return None
    delivered = list(sim.state[CLOUD].delivered)
    remaining = iter(delivered)  # At QoS 1, there may be duplicates in between.
    is_complete = all(value in remaining for value in values)
    if is_complete and (qos == 1 or delivered == values):
        return None
    return f"at QoS {qos}, the readings {values} are delivered as {delivered}"


def ShadowConverges(sim: Simulation, keep_alives: int = 40) -> str | None:
    """Once the network heals, the device adopts and reports its desired state."""
    check = partial(invariants.ShadowConverges, sim)
    eventually(sim, lambda: not check(), keep_alives * KEEP_ALIVE, every=0.25)
    return check()
