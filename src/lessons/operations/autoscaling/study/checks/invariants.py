"""The invariants of runs, and properties of the decision functions."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from itertools import product

from lessons.check import invariant
from lessons.operations.autoscaling import (
    FleetObservation,
    FleetSignals,
    InstanceSignals,
    Recommendation,
    ScalingDecider,
    ScalingPolicy,
    UsageTarget,
)
from lessons.operations.deployment.study.checks.invariants import node_of
from lessons.sim import Simulation, State

Desired = Callable[[ScalingPolicy, int, FleetSignals], Recommendation]
MIN_REPLICAS = 1
MAX_REPLICAS = 3
RATE_PERIOD = 1.0  # The shop may change by one instance in this many seconds.
LEVELS = (0, 10, 30, 50, 70, 99)  # percent
CPU = ScalingPolicy("shop", (UsageTarget("cpu", 50),))


@invariant("The requested replica count stays within the bounds of the policy.")
def ReplicasWithinBounds(state: State) -> str | None:
    """Check the count in the store or in the fleet model."""
    for node in state.watching("bounds"):
        low, high = node.bounds
        if not low <= node.count <= high:
            return f"{node.count} instances are requested, outside {low} to {high}"
    return None


@invariant("Under a constant load, the replica count changes direction at most once.")
def NoOscillation(state: State) -> str | None:
    """Allow one overshoot and its correction, but no second reversal."""
    for fleet in state.watching("turning_points"):
        if len(fleet.turning_points) > 3:
            path = " to ".join(map(str, fleet.turning_points))
            return f"the load is constant, but the count went from {path}"
    return None


def ReplicaCountSettles(sim: Simulation) -> str | None:
    """After a long constant load, the count is unchanged for ten more minutes."""
    count = sim.state["fleet"].count
    end = sim.now + 600
    while sim.now < end and not sim.violation:
        sim.run(sim.now + 15)
        if sim.state["fleet"].count != count:
            return f"the count still goes from {count} to {sim.state['fleet'].count}"
    return None


def fleet_of(*usages: Mapping[str, float]) -> FleetSignals:
    """Return ready instances with these usages, in percent."""
    return FleetSignals(
        [InstanceSignals(usage, {"cpu": 100, "memory": 100}) for usage in usages]
    )


def MissingMetricsAreNotIdle(desired: Desired) -> str | None:
    """A missing metric never causes a scale-down that its value would prevent."""
    for one, other, third in product(LEVELS, repeat=3):
        complete = desired(
            CPU, 3, fleet_of({"cpu": one}, {"cpu": other}, {"cpu": third})
        ).count
        partial = desired(CPU, 3, fleet_of({"cpu": one}, {"cpu": other}, {})).count
        if partial < min(3, complete):
            return (
                f"usages of {one}%, {other}% and {third}% give {complete} instances, "
                f"but {partial} if the last is missing"
            )
    return None


def NoScaleDownAboveTarget(desired: Desired) -> str | None:
    """No instance is removed while any metric is above its target."""
    both = ScalingPolicy("shop", (*CPU.metrics, UsageTarget("memory", 50)))
    for cpu, memory in product(LEVELS, repeat=2):
        if (
            desired(both, 4, fleet_of(*[{"cpu": cpu, "memory": memory}] * 4)).count < 4
            and max(cpu, memory) > 50
        ):
            return f"it removes instances at {cpu} % of CPU and {memory} % of memory"
    return None


def RateLimitRespected(sim: Simulation) -> str | None:
    """The count changes by at most one per period, even across leader changes."""
    changes = node_of(sim.world, "alice").changes
    for at, (_, end) in enumerate(changes):
        moved = sum(
            change
            for change, time in changes[: at + 1]
            if end - time < 1000 * RATE_PERIOD
        )
        if abs(moved) > 1 and moved * changes[at][0] > 0:
            return f"the count has moved by {moved} within {RATE_PERIOD:g} s"
    return None


@invariant("Only an operator or the current lock holder changes a replica count.")
def OnlyLeaderScales(state: State) -> str | None:
    """Check each write against the leader at that point in the store's history."""
    late = (
        each.made
        for each in state.watching("made")
        if each.made[0] not in (0, each.made[1])
    )
    return next(
        (
            f"the token {by} changes the count while {leader} leads"
            for by, leader in late
        ),
        None,
    )


def CapacityCoversLoad(desired: Desired) -> str | None:
    """A new count provides enough capacity for the work."""
    policy = ScalingPolicy("shop", (UsageTarget("work", 1, "total"),))
    for work in (tenths / 10 for tenths in range(20, 100)):
        if (
            count := desired(policy, 1, FleetSignals(totals={"work": work})).count
        ) < work:
            return f"{count} instances cannot handle a load of {work}"
    return None


def ScaleUpIsNotDelayed(
    kind: type[ScalingDecider], policy: ScalingPolicy
) -> str | None:
    """A recent scale-down does not stop an overloaded fleet from growing."""
    decision = kind().decide(
        policy, 4, FleetObservation(4, 4, 100.0, 8.0).signals(), [(-2, 10.0)], now=10.0
    )
    return (
        None
        if decision.count > 4
        else f"{decision.recommended} are needed, but it stays at {decision.count}"
    )
