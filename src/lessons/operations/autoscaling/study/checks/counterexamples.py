"""For each naive design, a scenario or property that it violates."""

from __future__ import annotations

from functools import partial

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.operations.autoscaling import Autoscaler, ScalingDecider, desired
from lessons.operations.autoscaling.study.checks import invariants, naive
from lessons.operations.autoscaling.study.checks.invariants import (
    CPU,
    ReplicaCountSettles,
)
from lessons.operations.autoscaling.study.checks.scenarios import (
    STEPS,
    UNLIMITED,
    plant,
    shop,
)
from lessons.operations.autoscaling.study.minimal_naive import SHOWN
from lessons.sim import Simulation

STALE = "1.2 alice load 1; 2.035 pause a1; 2.3 alice load 2; 5 resume a1"


def opening(kind: type[ScalingDecider]) -> Simulation:
    """The load jumps from 2 to 6, with no stabilization window or rate limit."""
    return plant(kind, UNLIMITED)


def steady(kind: type[ScalingDecider]) -> Simulation:
    """Three instances share the work of one, with no start-up or metric delay."""
    return plant(kind, STEPS, lambda second: 1.0, ready=3, startup=0.0, period=60)


COUNTEREXAMPLES = (
    Counterexample(
        "count pending instances as ready",
        naive.CountsPendingAsReady,
        ScalingDecider,
        "ReplicaCountSettles",
        SimulationCheck(opening, 1200.0, ReplicaCountSettles),
        "Each interval multiplies the count again, because the instances "
        "requested in the previous one are still starting.",
        "Kubernetes documentation, algorithm details",
    ),
    Counterexample(
        "fixed steps of two instances",
        naive.FixedSteps,
        ScalingDecider,
        "ReplicaCountSettles",
        SimulationCheck(steady, 300.0, ReplicaCountSettles),
        "Three instances at 33% shrink to one, which is at 100% and grows to three.",
        "Azure Monitor documentation, flapping",
    ),
    Counterexample(
        "treat a missing metric as 0%",
        naive.missing_is_idle,
        desired,
        "MissingMetricsAreNotIdle",
        PropertyCheck(invariants.MissingMetricsAreNotIdle),
        "An instance is too busy to answer, and so the fleet shrinks.",
        "Kubernetes documentation, algorithm details",
    ),
    Counterexample(
        "scale down on CPU alone",
        naive.scale_down_on_cpu_only,
        desired,
        "NoScaleDownAboveTarget",
        PropertyCheck(invariants.NoScaleDownAboveTarget),
        "Instances with full memory are removed because their CPUs are idle.",
        "Kubernetes documentation, algorithm details",
    ),
    Counterexample(
        "one cooldown for both directions",
        naive.SharedCooldown,
        ScalingDecider,
        "ScaleUpIsNotDelayed",
        PropertyCheck(invariants.ScaleUpIsNotDelayed, lambda kind: (kind, CPU)),
        "The load returns 10 s after a scale-down, and users wait for 5 minutes.",
        "Gandhi et al. 2012",
    ),
    Counterexample(
        "round to the nearest",
        naive.round_to_nearest,
        desired,
        "CapacityCoversLoad",
        PropertyCheck(invariants.CapacityCoversLoad),
        "The work of 2.4 instances is given to 2.",
        "Kubernetes documentation, algorithm details",
    ),
    Counterexample(
        "write without a fencing token",
        naive.UnfencedAutoscaler,
        Autoscaler,
        "OnlyLeaderScales",
        SimulationCheck(partial(shop, events=STALE), 5.5),
        "An autoscaler pauses just before scaling down. It resumes and writes "
        "after the load has returned and another has become leader.",
        "Burrows 2006, section 2.4",
    ),
    *SHOWN,
)
