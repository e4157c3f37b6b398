"""Scripted and randomised simulation scenarios for deployments."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from lessons.agreement.locks import LockServer
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import Limits
from lessons.check import Sweep, input_sweep
from lessons.operations.deployment import (
    BlueGreen,
    CanarySteps,
    DeploymentController,
    InstanceLifecycle,
    NameFormat,
    Recreate,
    RollingUpdate,
    ServiceSpec,
    SlotHost,
)
from lessons.operations.deployment.study import minimal_scenarios
from lessons.operations.deployment.study.checks import workload
from lessons.operations.deployment.study.checks.invariants import (
    ALWAYS,
    PROMISES,
    CapacityMaintained,
    EveryRecordReadable,
    RolloutConverges,
    UnreachableInstancesGetNoTraffic,
)
from lessons.operations.gateway import Gateway, Route, ServicePolicy, WeightedRoundRobin
from lessons.operations.service_registry import HealthCheck, Registry
from lessons.operations.service_registry.registrations import RETENTION
from lessons.sim import Constant, Link, Nemesis, Network, Simulation, Uniform, script

STORE = ("store",)
REGISTRIES = ("registry",)
STEADY = Link(Constant(0.010))
QUICK = InstanceLifecycle(
    HealthCheck(0.5, 0.3, failures=2, successes=1), linger=0.1, drain=2.0, slow=0.1
)
STRATEGIES: dict[str, Any] = {
    "rolling": RollingUpdate(1, 0),
    "canary": CanarySteps(((25, 1.0),), requests=0, surge=1),
    "blue-green": BlueGreen(bake=1.0),
    "recreate": Recreate(),
}
OPENS = 1.2  # the virtual second at which the first version is up
TRIAL = 4.0  # Virtual seconds of faults.
SETTLE_TIME = 40.0  # Virtual seconds allowed for convergence afterwards.


def add_store_and_registry(
    sim: Simulation, idle: float = Limits.idle, retention: float = RETENTION
) -> None:
    """Add a store with the session timeout ``idle``, and a service registry."""
    sim.add(
        STORE,
        LockServer,
        voters=STORE,
        options=RaftConfig(heartbeat_interval=0.2, election_timeout=(0.25, 0.3)),
        limits=Limits(idle=idle),
    )
    period = min(5.0, retention / 5)
    sim.add(REGISTRIES, Registry, period=period, threshold=1.0, retention=retention)


def _add_gateway(sim: Simulation, grace: float) -> None:
    """Add a gateway that never retries."""
    routes = (Route("/", "shop", attempts=1, attempt_timeout=1.0),)
    policy = ServicePolicy(WeightedRoundRobin)
    sim.add(
        "gateway",
        Gateway,
        registries=REGISTRIES,
        routes=routes,
        policies={"shop": policy},
        grace=grace,
    )


def first_release(count: int, strategy: Any, ttl: float) -> ServiceSpec:
    """Return the specification of v1."""
    return ServiceSpec(
        "shop",
        "v1",
        count,
        (("FOR", "v1"),),
        lifecycle=replace(QUICK, ttl=ttl),
        strategy=strategy,
        deadline=2.0,
    )


def shop(
    version: Any = workload.ShopSlot,
    faults: str = "",
    strategy: Any = STRATEGIES["rolling"],
    *,
    seed: int | str = 1,
    count: int = 2,
    pause: float = 0.5,
    begin: float = OPENS,
    controllers: Sequence[str] = ("c1",),
    network: Link | Network = STEADY,
    ttl: float = QUICK.ttl,
    **periods: float,
) -> Simulation:
    """Build ``count`` instances of v1, and apply the script ``faults``.

    ``version`` is a slot or controller class. From time ``begin``, Bob sends a request
    every ``pause`` seconds. The gateway never retries, so all failures are visible.
    ``ttl`` is the instances' lease, and ``periods`` go to ``add_store_and_registry``.
    """
    size = strategy.stages(count)[0].max_total + (len(controllers) > 1)
    slots = tuple(f"n{number + 1}" for number in range(size))
    is_slot = issubclass(version, workload.ShopSlot)
    slot: Any = version if is_slot else workload.ShopSlot
    controller: Any = DeploymentController if is_slot else version
    sim = Simulation(seed, network=network, invariants=PROMISES)
    add_store_and_registry(sim, **periods)
    _add_gateway(sim, grace=ttl)
    sim.add(
        controllers,
        controller,
        servers=STORE,
        registries=REGISTRIES,
        hosts=(SlotHost(slots),),
        period=0.25,
        ttl=1.5,
    )
    sim.add(slots, slot, registries=REGISTRIES)
    first = first_release(count, strategy, ttl)
    sim.add("alice", workload.ShopOperator, servers=STORE, first=first)
    sim.add("bob", workload.ShopVisitor, pause=pause, begin=begin)
    if faults:
        sim.apply(script(faults))
    return sim


def profile(releases: Callable[[], tuple[NameFormat, ...]]) -> Simulation:
    """Roll one of three servers that share a database to a new release, and back."""
    sim = Simulation(1, network=Link(Constant(0.03)), invariants=(EveryRecordReadable,))
    sim.add(("n1", "n2", "n3"), workload.ProfileServer, formats=releases())
    sim.add("db", workload.ProfileTable)
    sim.add("alice", workload.ProfileOwner)
    rollout = (
        "1 n1 become 2; 1.2 alice save n1 Alice Fox; "
        "1.4 alice show n2; 1.6 alice save n3"
    )
    sim.apply(script(f"{rollout}; 2 n1 become 1; 2.2 alice show n1"))
    return sim


def trial(seed: int, **periods: Any) -> Simulation:
    """Build a rollout with a random version, operator command and faults.

    Faults affect the controllers and the store. With odd seeds they also affect the
    slots, and only the unconditional invariants are checked.
    """
    strategy = list(STRATEGIES.values())[seed // 2 % 4]
    network = Link(Uniform(0.002, 0.015), duplicate=0.02, loss=0.01 * (seed % 2))
    sim = shop(
        strategy=strategy,
        seed=seed,
        controllers=("c1", "c2"),
        network=network,
        **periods,
    )
    rng = sim.world.rng_for("trial")
    targets = ("c1", "c2", "store", *(("n1", "n2", "n3") if seed % 2 else ()))
    if seed % 2:
        sim.set_invariants(ALWAYS)
    command = rng.choice(
        ("command abort", "command promote", "command restart", "deploy v3", "scale 1")
    )
    when = round(2.0 + 2 * rng.random(), 3)
    version = rng.choice(("v2", "v2", "broken"))
    sim.apply(script(f"2 alice deploy {version}; {when} alice {command}"))
    sim.apply(
        Nemesis(("crash", "pause"), every=0.7, duration=0.8).plan(
            rng, targets, 2.0, TRIAL
        )
    )
    return sim


def settles(sim: Simulation) -> str | None:
    """Run until the rollout converges, or the time allowed for that has passed."""
    while problem := RolloutConverges(sim) or UnreachableInstancesGetNoTraffic(sim):
        if sim.now >= TRIAL + SETTLE_TIME or sim.violation:
            break
        sim.run(sim.now + 0.5)
    return problem


def busy_rollout(seed: int) -> Simulation:
    """Roll out under frequent requests, while a controller sleeps through its lease."""
    rng = Random(seed)
    controllers = ("c1", "c2")
    network = Link(Uniform(0.01, 0.025))
    sim = shop(
        seed=seed, controllers=controllers, network=network, pause=0.08, begin=2.0
    )
    command = rng.choice(("command abort", "deploy v3", "scale 1"))
    sim.apply(script(f"2 alice deploy v2; {rng.uniform(2, 4):.3f} alice {command}"))
    sleeper = rng.choice(controllers)
    sim.at(rng.uniform(2.0, 2.4)).pause(sleeper)
    sim.at(rng.uniform(TRIAL, TRIAL + 1)).resume(sleeper)
    return sim


class UnevenSlot(workload.ShopSlot):
    """Loads in a random time, so that the oldest instance may be ready last."""

    async def load(self, revision: ServiceSpec) -> bool:
        await self.sleep(self.rng.choice((0.0, workload.LOAD)))
        return await super().load(revision)


def early_release(seed: int) -> Simulation:
    """Release v2 while v1 is starting, with slow commands from the controller."""
    rng = Random(seed)
    count = rng.randint(2, 3)
    strategy = RollingUpdate(rng.randint(0, 1), rng.randint(1, count - 1))
    slow = {("c1", f"n{n + 1}"): Link(Uniform(0.0, 0.23)) for n in range(count)}
    network = Network(STEADY, slow)
    sim = shop(UnevenSlot, seed=seed, strategy=strategy, count=count, network=network)
    sim.set_invariants((CapacityMaintained, *ALWAYS))  # Bob may come too early.
    sim.at(rng.uniform(0.5, OPENS)).ask("alice", "deploy", ["v2"])
    return sim


SWEEPS = {
    "rollouts": Sweep(trial, TRIAL + 0.5, settles, name="rollouts", aimed=True),
    "minimal": Sweep(
        minimal_scenarios.with_controller_faults,
        5 * minimal_scenarios.BOOT + 0.5,
        minimal_scenarios.RolloutConverges,
        name="minimal",
        aimed=True,
    ),
    "busy": Sweep(busy_rollout, TRIAL + 1.2, settles, name="busy"),
    "start_up": Sweep(early_release, TRIAL, settles),
}
SWEEPS["minimal_start_up"] = replace(
    SWEEPS["minimal"],
    final_checks=(minimal_scenarios.RolloutConverges, minimal_scenarios.FleetGrows),
    parameters={"from_start": True},
    name="minimal_start_up",
)
SWEEPS["minimal_syncs"] = SWEEPS["minimal"].crashing_before_sync("controller")
SWEEPS["minimal_plans"] = input_sweep(minimal_scenarios.RolloutBegins)
LISTING_SWEEPS = {
    "minimal": 45,
    "minimal_start_up": 25,
    "minimal_syncs": 3,
    "minimal_plans": 40,
}
