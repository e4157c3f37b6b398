"""Simulation builders and sweeps for group membership."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from random import Random
from typing import Any

from lessons.check import Delivers, Sweep
from lessons.foundations.failure_detection.probing import SwimOptions
from lessons.foundations.failure_detection.study import minimal_scenarios
from lessons.foundations.failure_detection.study.checks.common import (
    NEMESIS,
    NETWORK,
    names,
)
from lessons.foundations.failure_detection.study.checks.invariants import (
    INVARIANTS,
    Complete,
    GossipStops,
    ViewsConverge,
    accurate,
)
from lessons.foundations.failure_detection.study.checks.random_inputs import INPUT_SWEEP
from lessons.foundations.failure_detection.swim import Swim
from lessons.node import Node
from lessons.sim import Link, Simulation


def group(
    seed: int | str,
    node_class: type[Node] = Swim,
    *,
    members: int = 5,
    network: Link = NETWORK,
    invariants: Iterable[Callable[..., object]] = INVARIANTS,
    **options: Any,
) -> Simulation:
    """Build a group. SWIM nodes get ``options``, and n1 to n3 as their seeds."""
    sim = Simulation(seed, network=network, invariants=invariants)
    nodes = names(members)
    parameters = {"seeds": nodes[:3], "options": SwimOptions(**options)}
    sim.add(nodes, node_class, **(parameters if issubclass(node_class, Swim) else {}))
    return sim


def random_faults(seed: int, members: int = 4, **options: Any) -> Simulation:
    """Build a group with further ``SwimOptions``, and random faults for 12 s."""
    sim = group(seed, members=members, sync_interval=8.0, **options)
    sim.inject_random_faults(NEMESIS, until=12.0)
    return sim


def long_outage(seed: int) -> Simulation:
    """Cut one member off, in one or both directions, for up to 40 s."""
    rng = Random(seed)
    victim, *healthy = rng.sample(names(5), 5)
    invariants = (*INVARIANTS, accurate(*healthy))
    sim = group(seed, invariants=invariants, sync_interval=5.0)
    directions = rng.choice((["in"], ["out"], ["in", "out"]))
    start = rng.uniform(2, 5)
    for name in healthy:
        if "in" in directions:
            sim.at(start).cut(name, victim)
        if "out" in directions:
            sim.at(start).cut(victim, name)
    sim.at(start + rng.uniform(5, 40)).heal()
    return sim


#: The sweeps that ``lessons sweep foundations/failure_detection`` runs.
SWEEPS = {
    "group": Sweep(
        random_faults,
        until=32.0,
        final_checks=(Complete, ViewsConverge, GossipStops),
        aimed=True,
    ),
    "minimal": minimal_scenarios.RANDOM_FAULTS,
    "outage": Sweep(long_outage, until=75.0, final_checks=ViewsConverge),
    "mild": Sweep(minimal_scenarios.mild_fault, 21.0, minimal_scenarios.ProbesSucceed),
    "survivor": Sweep(
        minimal_scenarios.lone_survivor, 40.0, Complete, work=Delivers("Ack")
    ),
    "restarts": Sweep(
        minimal_scenarios.two_outages,
        35.0,
        (ViewsConverge, minimal_scenarios.GossipSpreads),
    ),
    "inputs": INPUT_SWEEP,
}
LISTING_SWEEPS = {"mild": 50, "survivor": 30, "restarts": 15, "minimal": 14}
