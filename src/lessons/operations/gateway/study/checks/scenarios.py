"""Simulation scenarios for the gateway."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from random import Random
from typing import Any

from lessons.check import Succeeds, Sweep, with_mixin
from lessons.operations.gateway import (
    Balancer,
    CircuitBreaker,
    Gateway,
    GlobalRateLimit,
    LeastOutstanding,
    PowerOfTwoChoices,
    QuotaServer,
    RandomChoice,
    RoundRobin,
    Route,
    ServicePolicy,
    WeightedRoundRobin,
)
from lessons.operations.gateway.study import minimal_checks
from lessons.operations.gateway.study.checks.common import LIMIT, ClientsAreLimited
from lessons.operations.gateway.study.checks.invariants import (
    FINAL_CHECKS,
    INVARIANTS,
    NoBlackHole,
    gateways_of,
)
from lessons.operations.gateway.study.checks.random_inputs import INPUT_SWEEP
from lessons.operations.gateway.study.checks.workload import (
    READY,
    REGISTRIES,
    SHOP,
    USERS,
    ShopGateway,
    ShopServer,
    ShopUsers,
    UsesLoadReports,
)
from lessons.operations.service_registry import Registry
from lessons.operations.service_registry.registrations import RETENTION
from lessons.sim import Constant, Link, Nemesis, Simulation, script

BALANCERS = (
    PowerOfTwoChoices,
    RandomChoice,
    LeastOutstanding,
    RoundRobin,
    WeightedRoundRobin,
)
ROUTE = Route("/shop", SHOP, attempt_timeout=1.0)
ONCE = Route("/shop", SHOP, attempts=1, timeout=60.0, attempt_timeout=60.0)
DEFAULT_POLICY = ServicePolicy()
STRICT = ServicePolicy(
    breaker=partial(CircuitBreaker, min_calls=2, open_for=1.0), panic_threshold=1.0
)
TRIAL = 2.0  # Virtual seconds of faults, after which everything is repaired.


def shop(
    version: type[Gateway] = Gateway,
    seed: int | str = 1,
    *,
    faults: str = "",
    gateways: int = 1,
    servers: int = 2,
    route: Route = ROUTE,
    policy: ServicePolicy = DEFAULT_POLICY,
    load: float = 0.0,
    mean: float = 0.1,
    age: float = 0.0,
    ttl: float = 30.0,
    retention: float = RETENTION,
) -> Simulation:
    """Build clients, gateways, servers and a registry, with 1 ms links.

    ``faults`` is a fault script, ``mean`` is the mean service time in seconds, and
    ``load`` is the utilisation of the servers. ``ttl`` is the servers' lease and the
    gateways' grace period, and ``retention`` is the registry's.
    """
    names = tuple(f"g{number + 1}" for number in range(gateways))
    sim = Simulation(seed, network=Link(Constant(0.001)), invariants=INVARIANTS)
    sim.add(USERS, ShopUsers, gateways=names, rate=load * servers / mean)
    sim.add(
        names,
        with_mixin(version, ShopGateway),
        registries=REGISTRIES,
        routes=[route],
        policies={SHOP: policy},
        grace=ttl,
    )
    sim.add(
        [f"s{number + 1}" for number in range(servers)],
        ShopServer,
        mean=mean,
        age=age,
        ttl=ttl,
        gateways=names,
    )
    sim.add(REGISTRIES, Registry, period=ttl / 3, retention=retention)
    if faults:
        sim.apply(script(faults))
    return sim


def balanced(
    seed: int | str = 1,
    *,
    balancer: type[Balancer] = PowerOfTwoChoices,
    design: type[Gateway] = Gateway,
    gateways: int = 2,
    servers: int = 4,
    load: float = 0.8,
    report_interval: float = 0.0,
    attempts: int = 1,
) -> Simulation:
    """Build a shop under steady load.

    Balancers use load reports sent every ``report_interval`` seconds, or their own
    counts of outstanding requests if it is 0.
    """
    policy = ServicePolicy(
        with_mixin(balancer, UsesLoadReports) if report_interval else balancer
    )
    route = replace(ONCE, attempts=attempts)
    return shop(
        design,
        seed,
        gateways=gateways,
        servers=servers,
        route=route,
        policy=policy,
        load=load,
        age=report_interval,
    )


def trial(
    seed: int, requests: int = 20, version: type[Gateway] = Gateway, **periods: Any
) -> Simulation:
    """Exercise every stage under a failing server, a reload and random faults."""
    route = replace(
        ROUTE,
        attempt_timeout=0.2,
        limits=(LIMIT,),
        global_limit=GlobalRateLimit("quota", 4, True),
        hedge=True,
    )
    breaker = partial(CircuitBreaker, min_calls=2, open_for=0.2)
    policy = ServicePolicy(
        BALANCERS[seed % len(BALANCERS)],
        breaker,
        slow_start=1.0,
        panic_threshold=(0.5, 1.0)[seed % 2],
    )
    faults = f"{READY} s1 fail; 1 g1 reload 2; {TRIAL} s1 recover"
    sim = shop(
        version,
        seed,
        faults=faults,
        gateways=2,
        servers=3,
        route=route,
        policy=policy,
        mean=0.03,
        **periods,
    )
    sim.add("quota", QuotaServer, rate=10, burst=8)
    sim.run(0.0)
    # The run is too short for the gateway to estimate the hedge delay itself.
    gateways_of(sim)[0].pools[SHOP].hedge_delay.seconds = 0.05
    chance = sim.world.rng_for("trial")
    for _ in range(requests):
        kinds = (
            ("/shop", "/shop", "/shop/missing"),
            ("GET", "GET", "POST"),
            (0.05, 0.3, 1.0),
        )
        sim.at(round(chance.uniform(READY, TRIAL), 3)).ask(
            USERS, "request", [chance.choice(each) for each in kinds]
        )
    sim.inject_random_faults(
        Nemesis(("crash", "pause", "partition"), every=0.4, duration=0.3), TRIAL
    )
    return sim


def serves_again(sim: Simulation) -> str | None:
    """Check that a request succeeds within 20 seconds of the last fault."""
    for _ in range(10):
        sim.faults.ask(USERS, "request")
        response = sim.run(sim.now + 2.0).history()[-1].value
        if response and response.status == 200:
            return None
    return f"20 s after the last fault the response is {response}"


def broken_server(seed: int) -> Simulation:
    """Under steady load and any balancer, one server fails every request."""
    rng = Random(seed)
    servers = rng.randint(3, 4)
    policy = ServicePolicy(rng.choice(BALANCERS), partial(CircuitBreaker, min_calls=4))
    faults = f"0 s{rng.randint(1, servers)} fail"
    return shop(
        seed=seed, faults=faults, servers=servers, route=ONCE, policy=policy, load=0.7
    )


SWEEPS = {
    "shop": Sweep(
        trial,
        TRIAL + 2.0,
        (*FINAL_CHECKS, ClientsAreLimited, serves_again),
        name="shop",
        aimed=True,
    ),
    "minimal": minimal_checks.FAULTS_SWEEP,
    "minimal_errors": minimal_checks.ERRORS_SWEEP,
    "minimal_neighbour": minimal_checks.NEIGHBOUR_SWEEP,
    "minimal_inputs": minimal_checks.INPUT_SWEEP,
    "broken_server": Sweep(broken_server, 4.0, NoBlackHole, work=Succeeds("GET")),
    "inputs": INPUT_SWEEP,
    "minimal_services": minimal_checks.SERVICES_SWEEP,
}
LISTING_SWEEPS = {
    "minimal_inputs": 100,
    "minimal": 60,
    "minimal_errors": 10,
    "minimal_neighbour": 3,
    "minimal_services": 3,
}
