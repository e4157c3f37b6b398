"""Scenarios: the fleet model with one scaler, and a deployment with two."""

from __future__ import annotations

from dataclasses import replace
from math import pi, sin
from random import Random
from typing import Any

from lessons.check import Delivers, Sweep, variant
from lessons.minimal import autoscaling as minimal
from lessons.operations.autoscaling import (
    Autoscaler,
    ScalingDecider,
    ScalingPolicy,
    ScalingRateLimit,
    ScalingRules,
    ThresholdSteps,
    UsageTarget,
)
from lessons.operations.autoscaling.study import minimal_checks
from lessons.operations.autoscaling.study.checks import invariants, workload
from lessons.operations.autoscaling.study.checks.invariants import (
    CPU,
    MAX_REPLICAS,
    MIN_REPLICAS,
    RATE_PERIOD,
)
from lessons.operations.autoscaling.study.checks.random_inputs import INPUT_SWEEP
from lessons.operations.deployment import DeploymentController, ServiceSpec, SlotHost
from lessons.operations.deployment.instance import UNSCHEDULABLE_FOR
from lessons.operations.deployment.study.checks.invariants import (
    node_of,
    reachable_instances,
)
from lessons.operations.deployment.study.checks.scenarios import (
    QUICK,
    REGISTRIES,
    STEADY,
    STORE,
    add_store_and_registry,
)
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform, script

# No stabilization window, and effectively no rate limit.
NO_LIMITS = ScalingRules((ScalingRateLimit(0, instances=100),))
UNLIMITED = replace(CPU, up=NO_LIMITS, down=NO_LIMITS)
WORK = replace(CPU, metrics=(UsageTarget("work", 0.5, "total"),))
STEPS = replace(UNLIMITED, metrics=(ThresholdSteps("cpu", 35, 70, step=2),))
SLOW = ScalingRules((ScalingRateLimit(RATE_PERIOD, instances=1),))
SHOP = ScalingPolicy(
    "shop",
    (UsageTarget("work", 1, "total"),),
    MIN_REPLICAS,
    MAX_REPLICAS,
    SLOW,
    replace(SLOW, window=0.6),
)
SLOTS = ("n1", "n2", "n3")
FAULT_PERIOD = 4.0  # Virtual seconds.
# There is no spare slot, so recovery may begin only when one whose disk was full is
# used again. After that, each lost long poll of the registry costs 11 s.
SETTLE_TIME = UNSCHEDULABLE_FOR + 40

LOADS: dict[str, workload.Load] = {
    "step": lambda second: 2.0 if second < 60 else 6.0,
    "spike": lambda second: 8.0 if 120 <= second < 180 else 2.0,
    "wave": lambda second: round(2 + 8 * sin(pi * second / 1200) ** 2, 2),
    "noise": lambda second: round(Random(second // 30).uniform(3, 7), 2),
}


def plant(
    kind: type[ScalingDecider] | None = ScalingDecider,
    policy: ScalingPolicy = WORK,
    load: workload.Load = LOADS["step"],
    *,
    seed: int | str = 1,
    ready: int = 4,
    startup: float = 60.0,
    period: int = 15,
    target: int | None = 50,
) -> Simulation:
    """Build a fleet model, and a scaler whose decider is of class ``kind``."""
    sim = Simulation(seed, network=Link(Constant(0.2)))
    sim.add(
        "fleet",
        workload.FleetNode,
        load=load,
        ready=ready,
        startup=startup,
        period=period,
        target=target,
    )
    sim.add("scaler", workload.FleetScaler, decider=kind, policy=policy)
    return sim


def minimal_fleet(
    design: type[minimal.Autoscaler] = minimal.Autoscaler,
    load: workload.Load = LOADS["step"],
    *,
    seed: int | str = 1,
    target: int = 50,
    startup: float = 60.0,
    period: int = 15,
    window: float = 300.0,
    charted: bool = True,
) -> Simulation:
    """Build the minimal fleet of four instances, and an autoscaler."""
    sim = Simulation(
        seed,
        network=Link(Constant(0.2)),
        invariants=(invariants.ReplicasWithinBounds, invariants.NoOscillation),
    )
    sim.add(
        "fleet",
        variant(workload.FleetNode, bounds=(design.min_replicas, design.max_replicas)),
        load=load,
        ready=4,
        startup=startup,
        period=period,
        target=target if charted else None,
        model=minimal.Fleet,
    )
    sim.add("scaler", design, target=target, window=window)
    return sim


def minimal_jump(
    seed: int,
    design: type[minimal.Autoscaler] = minimal.Autoscaler,
    window: float = 300.0,
) -> Simulation:
    """Give the minimal fleet a random start-up delay and a random step in load."""
    rng = Random(seed)
    after = rng.randint(1, 20) / 2
    return minimal_fleet(
        design,
        lambda second: 2.0 if second < 60 else after,
        seed=seed,
        startup=rng.randint(0, 120),
        window=window,
        charted=False,
    )


def shop(
    kind: Any = Autoscaler,
    events: str = "",
    policy: ScalingPolicy = SHOP,
    seed: int = 1,
    network: Link = STEADY,
    ttl: float = QUICK.ttl,
    **periods: float,
) -> Simulation:
    """Build a deployment of two instances, and two autoscalers of class ``kind``.

    ``ttl`` is the instances' lease, and ``periods`` go to ``add_store_and_registry``.
    """
    first = ServiceSpec(
        "shop", "v1", 2, (("FOR", "v1"),), lifecycle=replace(QUICK, ttl=ttl)
    )
    sim = Simulation(
        seed,
        network=network,
        invariants=(invariants.ReplicasWithinBounds, invariants.OnlyLeaderScales),
    )
    add_store_and_registry(sim, **periods)
    sim.add(
        "c1",
        DeploymentController,
        servers=STORE,
        registries=REGISTRIES,
        hosts=(SlotHost(SLOTS),),
        period=0.4,
    )
    sim.add(
        ("a1", "a2"),
        kind,
        servers=STORE,
        policies=(policy,),
        sources=("alice",),
        period=0.4,
        ttl=1.5,
    )
    sim.add(SLOTS, workload.MeteredShop, registries=REGISTRIES)
    sim.add("alice", workload.ScalingOperator, servers=STORE, first=first)
    if events:
        sim.apply(script(events))
    return sim


def random_faults(seed: int, **periods: Any) -> Simulation:
    """Change the load three times, under crashes, pauses and message loss."""
    sim = shop(
        seed=seed,
        network=Link(Uniform(0.002, 0.015), duplicate=0.02, loss=0.01),
        **periods,
    )
    rng = sim.world.rng_for("trial")
    sim.apply(
        script(
            "; ".join(
                f"{second} alice load {rng.choice((0, 1, 3, 9))}"
                for second in (1, 2, 3)
            )
        )
    )
    sim.apply(
        Nemesis(("crash", "pause"), every=0.7, duration=1.2).plan(
            rng, ("a1", "a2", "store"), 1.0, FAULT_PERIOD
        )
    )
    return sim


def ReplicasFollowLoad(sim: Simulation) -> str | None:
    """After the faults end, the running instances eventually match the load."""
    needed = min(max(node_of(sim.world, "alice").work, MIN_REPLICAS), MAX_REPLICAS)
    while sim.now < FAULT_PERIOD + SETTLE_TIME:
        runs = reachable_instances(sim)
        if sim.state["alice"].count == needed and runs == ["v1 ready"] * int(needed):
            return None
        sim.run(sim.now + 0.5)
    return f"{needed} are needed, and {runs} run"


def jump(seed: int, policy: ScalingPolicy | None = None) -> Simulation:
    """Build a fleet with a random start-up delay and a random step in load."""
    rng = Random(seed)
    before = rng.randint(1, 20) / 2
    after = rng.randint(1, 20) / 2
    startup = rng.randint(0, 120)
    policy = policy or (CPU if seed % 2 else WORK)
    return plant(
        ScalingDecider,
        policy,
        lambda at: before if at < 60 else after,
        seed=seed,
        startup=startup,
        target=None,
    )


def random_steps(seed: int) -> Simulation:
    """Give a fleet that scales in steps of two instances a random constant load."""
    rng = Random(seed)
    load = rng.uniform(0.5, 1.5)
    ready = rng.choice((1, 5, 7))  # The fleet starts too small or too large.
    return plant(
        ScalingDecider,
        STEPS,
        lambda at: load,
        seed=seed,
        ready=ready,
        startup=0.0,
        period=60,
        target=None,
    )


def minimal_surge(seed: int) -> Simulation:
    """Give the minimal fleet a load that may need more than the maximum count."""
    load = Random(seed).uniform(10, 100)
    return minimal_fleet(load=lambda at: load, seed=seed, startup=15.0, charted=False)


SWEEPS = {
    "faults": Sweep(
        random_faults,
        FAULT_PERIOD + 0.5,
        (ReplicasFollowLoad, invariants.RateLimitRespected),
        name="faults",
        aimed=True,
    ),
    "jumps": Sweep(
        jump,
        1500.0,
        invariants.ReplicaCountSettles,
        name="jumps",
        work=Delivers("SetReplicas"),
    ),
    "minimal": Sweep(
        minimal_jump,
        1500.0,
        invariants.ReplicaCountSettles,
        parameters={"window": 60.0},  # A longer one would hide most oscillation.
        name="minimal",
        work=Delivers("SetReplicas"),
    ),
    "inputs": INPUT_SWEEP,
    "steps": Sweep(
        random_steps,
        900.0,
        invariants.ReplicaCountSettles,
        name="steps",
        work=Delivers("SetReplicas"),
    ),
    "surge": Sweep(minimal_surge, 200.0, name="surge", work=Delivers("SetReplicas")),
    "unlimited": Sweep(
        jump,
        1500.0,
        invariants.ReplicaCountSettles,
        parameters={"policy": UNLIMITED},
        name="unlimited",
        work=Delivers("SetReplicas"),
    ),
    "metrics": minimal_checks.METRICS_SWEEP,
}
LISTING_SWEEPS = {"minimal": 60, "surge": 15, "metrics": 400}
