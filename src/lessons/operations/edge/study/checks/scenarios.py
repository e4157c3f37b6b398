"""Scripted and randomised simulations with unreliable links."""

from __future__ import annotations

from typing import Any

from lessons.check import Sweep, input_sweep, variant
from lessons.operations.edge import CloudBroker, EdgeGateway, MqttClient, MqttSession
from lessons.operations.edge.study import minimal_scenarios
from lessons.operations.edge.study.checks.invariants import (
    INVARIANTS,
    AllReadingsDelivered,
    ShadowConverges,
)
from lessons.operations.edge.study.checks.random_inputs import INPUT_SWEEP
from lessons.operations.edge.study.checks.webhooks import (
    WEBHOOK_SWEEP,
    ReadingsReachWebhook,
    WebhookCloud,
    WebhookReceiver,
)
from lessons.operations.edge.study.checks.workload import (
    CLOUD,
    GATEWAY,
    SENSOR,
    EdgeSensor,
    WatchedCloud,
    WatchedGateway,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    script,
)

STEADY = Link(Constant(0.02), reorder=0.0)
# Simulated seconds during which faults are injected.
FAULT_PERIOD = 2.0
# Simulated seconds allowed for recovery afterwards.
RECOVERY_TIMEOUT = 60.0


def populate(
    sim: Simulation,
    version: Any,
    gateway: bool,
    max_queued: int = 1000,
    cloud: type[WatchedCloud] = WatchedCloud,
    **sensor: Any,
) -> Simulation:
    """Add a sensor, the cloud and optionally a gateway to a simulation.

    ``version`` is a session, gateway or cloud class that replaces the default one.
    """

    def cast(shown: type, base: type) -> Any:
        if issubclass(version, MqttSession):
            uplink = variant(MqttClient, session_class=version)
            return variant(shown, client_class=uplink)
        return variant(version, mixins=[shown]) if issubclass(version, base) else shown

    sim.add(
        SENSOR,
        cast(EdgeSensor, EdgeSensor),
        server=GATEWAY if gateway else CLOUD,
        max_queued=max_queued,
        **sensor,
    )
    if gateway:
        sim.add(GATEWAY, cast(WatchedGateway, EdgeGateway), max_queued=max_queued)
    sim.add(CLOUD, cast(cloud, CloudBroker))
    return sim


def scripted(
    version: Any = MqttSession, story: str = "", gateway: bool = False, **options: Any
) -> Simulation:
    """Return a deterministic simulation with a fault script and 20 ms of latency."""
    sim = populate(
        Simulation(1, network=STEADY, invariants=INVARIANTS),
        version,
        gateway,
        **options,
    )
    if story:
        sim.apply(script(story))
    return sim


def trial(seed: int) -> Simulation:
    """Send five readings and two state changes under crashes, pauses and partitions.

    The cloud passes the readings on to a webhook. One seed in four uses queues that are
    small enough to overflow.
    """
    network = Link(LogNormal(0.02, 0.5), loss=0.01, duplicate=0.02, reorder=0.02)
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.002), invariants=INVARIANTS
    )
    populate(
        sim,
        MqttSession,
        True,
        max_queued=1000 if seed % 4 else 4,
        cloud=WebhookCloud,
        readings=5,
    )
    sim.add("receiver", WebhookReceiver)
    rng = sim.world.rng_for("trial")
    for desired in ("off", "on"):
        sim.at(round(FAULT_PERIOD * rng.random(), 3)).ask(CLOUD, "lamp", [desired])
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.3, duration=0.3)
    sim.apply(nemesis.plan(rng, (SENSOR, GATEWAY, CLOUD), 0.0, FAULT_PERIOD))
    return sim


def check_convergence(sim: Simulation) -> str | None:
    """Every reading is delivered, and the device reaches its desired state."""
    while (
        (wrong := AllReadingsDelivered(sim) or ShadowConverges(sim))
        and sim.now < FAULT_PERIOD + RECOVERY_TIMEOUT
        and not sim.violation
    ):
        sim.run(sim.now + 0.25)
    return wrong


SWEEPS = {
    "outages": Sweep(
        trial,
        FAULT_PERIOD + 0.5,
        (check_convergence, ReadingsReachWebhook),
        name="outages",
        aimed=True,
    ),
    "minimal": Sweep(
        minimal_scenarios.unreliable_link,
        4.1,
        (minimal_scenarios.AllReadingsDelivered, minimal_scenarios.ShadowConverges),
        name="minimal",
        aimed=True,
        asynchronous=True,
    ),
    "webhooks": WEBHOOK_SWEEP,
    "inputs": INPUT_SWEEP,
}
SWEEPS["minimal_syncs"] = Sweep(
    minimal_scenarios.only_readings, 4.1, minimal_scenarios.AllReadingsDelivered
).crashing_before_sync("cloud")
SWEEPS["minimal_values"] = input_sweep(minimal_scenarios.ValuesDoNotMatter)
LISTING_SWEEPS = {"minimal": 170, "minimal_syncs": 8, "minimal_values": 10}
