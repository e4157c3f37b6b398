"""Simulation scenarios: instances of a shop, registries and a gateway."""

from __future__ import annotations

from collections.abc import Iterable
from random import Random
from typing import Any

from lessons.check import Sweep
from lessons.operations.service_registry import HealthCheck, Registry, RegistryClient
from lessons.operations.service_registry.registrations import RETENTION
from lessons.operations.service_registry.study import minimal_checks
from lessons.operations.service_registry.study.checks.common import STEADY, shops
from lessons.operations.service_registry.study.checks.definitions import (
    OPERATOR,
    ServiceListsConverge,
    ServiceOperator,
)
from lessons.operations.service_registry.study.checks.invariants import (
    INVARIANTS,
    LEASE,
    HealthStatusConverges,
    ListsConverge,
    OverridesPersist,
)
from lessons.operations.service_registry.study.checks.random_inputs import INPUT_SWEEP
from lessons.operations.service_registry.study.checks.workload import (
    Shop,
    ShopGateway,
    SimulatedProbingRegistry,
)
from lessons.sim import Link, Nemesis, Simulation, Uniform


def scripted(
    version: Any = Registry,
    number: int = 12,
    registries: tuple[str, ...] = ("r1",),
    *,
    seed: int | str = 1,
    network: Link = STEADY,
    rules: Iterable[Any] = INVARIANTS,
    gateways: tuple[str, ...] = ("gateway",),
    pause: float = 1.0,
    check: HealthCheck | None = None,
    client: type[RegistryClient] = RegistryClient,
    **options: Any,
) -> Simulation:
    """Build ``number`` instances with the given registries and gateways.

    ``version`` is a subclass of the registry or of its client. Each gateway sends a
    request every ``pause`` seconds, and ``options`` are passed to the registries.
    """
    registry = version
    if issubclass(version, RegistryClient):
        registry = Registry
        client = version
    sim = Simulation(seed, network=network, invariants=rules)
    sim.add(registries, registry, **options)
    sim.add(
        shops(number),
        Shop,
        registries=registries,
        ttl=LEASE,
        check=check,
        client=client,
    )
    sim.add(gateways, ShopGateway, registries=registries, pause=pause, client=client)
    return sim


def cut_off(version: Any = Registry, **options: Any) -> Simulation:
    """Build 6 healthy instances, and isolate the registry from 40 s to 75 s."""
    sim = scripted(version, 6, pause=5.0, period=5.0, **options)
    sim.at(40.0).isolate("r1")
    sim.at(75.0).heal()
    return sim


def trial(
    seed: int,
    version: type[Registry] = SimulatedProbingRegistry,
    retention: float = RETENTION,
) -> Simulation:
    """Build three registries and five instances, with 80 seconds of random faults.

    One instance has an HTTP health check and another a TCP one. Their health changes
    at random.
    """
    names = ("r1", "r2", "r3")
    network = Link(Uniform(0.005, 0.05), loss=0.02)
    sim = scripted(
        version,
        number=3,
        registries=names,
        seed=seed,
        network=network,
        pause=4.0,
        replicas=names,
        period=4.0,
        retention=retention,
    )
    rng = sim.world.rng_for("health")
    for name, protocol in (("shop-4", "http"), ("shop-5", "tcp")):
        check = HealthCheck(interval=15.0, failures=2, successes=1, protocol=protocol)
        sim.add(name, Shop, registries=names, ttl=LEASE, check=check)
        for _ in range(rng.randint(1, 2)):
            sim.at(round(rng.uniform(10, 80), 3)).ask(name, "toggle_health")
    trouble = Nemesis(
        ("crash", "pause", "partition", "one_way"), every=8.0, duration=20.0
    )
    sim.inject_random_faults(trouble, until=80.0)
    sim.at(40.0).ask("gateway", "override", ["shop-1", "out"])
    sim.at(30.0).ask("gateway", "define")
    return sim


def service_definitions(seed: int) -> Simulation:
    """Register and deregister services during 50 seconds of faults."""
    names = ("r1", "r2", "r3")
    sim = scripted(
        number=2,
        registries=names,
        seed=seed,
        network=Link(Uniform(0.005, 0.05), loss=0.02, duplicate=0.02),
        pause=4.0,
        replicas=names,
        period=4.0,
    )
    sim.add(OPERATOR, ServiceOperator, registries=names, pause=4.0)
    sim.at(1.0).ask(OPERATOR, "change_services", [12, 3.0])
    trouble = Nemesis(
        ("crash", "pause", "partition", "one_way"), every=6.0, duration=10.0
    )
    sim.apply(trouble.plan(sim.world.rng_for("trouble"), names, 1.0, 50.0))
    return sim


def converges(sim: Simulation) -> list[str]:
    """Run until all lists and statuses are right, since the network stays lossy."""
    deadline = sim.now + 2 * LEASE
    while problems := [*ListsConverge(sim), *HealthStatusConverges(sim)]:
        if sim.now >= deadline or sim.violation:
            break
        sim.run(sim.now + 5.0)
    return problems


def shrinking_fleet(seed: int) -> Simulation:
    """Instances crash for good, slowly enough not to trigger self-preservation."""
    rng = Random(seed)
    size = rng.randint(6, 9)
    sim = scripted(number=size, seed=seed, pause=20.0)
    for number, name in enumerate(rng.sample(shops(size), rng.randint(1, 3))):
        sim.at(100 * number + rng.uniform(10, 30)).crash(name)
    return sim


SWEEPS = {
    "shop": Sweep(
        trial, until=160.0, final_checks=(converges, OverridesPersist), aimed=True
    ),
    "service_definitions": Sweep(
        service_definitions, 50.0, ServiceListsConverge, aimed=True
    ),
    "minimal": minimal_checks.FAULTS_SWEEP,
    "minimal_churn": minimal_checks.CHURN_SWEEP,
    "shrinking": Sweep(shrinking_fleet, 330.0, ListsConverge),
    "inputs": INPUT_SWEEP,
}
LISTING_SWEEPS = {"minimal": 45, "minimal_churn": 72}
