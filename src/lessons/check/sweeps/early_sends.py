"""Crash a node that sends a message before its writes are durable.

A reply that precedes its sync does harm only if the node crashes between the two, which
a fault at a random time almost never does. The early message is not itself an error,
because it may not depend on the write. The scenario's own checks decide.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from math import inf
from typing import Any

from lessons.check.sweeps.moments import Moment, Observer
from lessons.check.sweeps.work import sent
from lessons.sim import Simulation
from lessons.trace import Changed, Sent, Started

SYNC = 0.00001  # Seconds: enough for a crash, but too little to upset a scripted race.
MAX_CRASHES = 20  # In one run, because a node may also send early while it recovers.


def with_timed_syncs(
    build: Callable[..., Simulation], seed: int | str, **parameters: Any
) -> Simulation:
    """Build a simulation, and make sure that each of its syncs takes some time."""
    sim = build(seed, **parameters)
    for machine in sim.world.machines.values():
        model = machine.disk.model
        machine.disk.model = replace(model, sync=model.sync or SYNC)
    return sim


def crash_early_senders(
    sim: Simulation, nodes: Sequence[str], until: float | None
) -> None:
    """Run up to the last planned action, often restarting a node that sends early.

    Args:
        sim: A simulation whose syncs take time.
        nodes: The nodes that may crash, as names or patterns such as "n?".
        until: A virtual time in seconds at which to stop earlier, or None.
    """
    rng = sim.world.rng_for("early sends")
    rate = rng.choice((0.3, 0.6, 0.9))
    end = max((action.at for action in sim.planned), default=0.0)
    if rng.random() < 0.5:  # Other faults often leave little to acknowledge.
        sim.replan(action for action in sim.planned if not action.origin)
    crashes = 0
    for node, moments in Observer(sim).run(min(end, inf if until is None else until)):
        if (
            Moment.SEND in moments
            and sim.world.machine(node).disk.in_doubt()
            and any(fnmatchcase(node, pattern) for pattern in nodes)
            and rng.random() < rate
        ):
            sim.at(sim.now).crash(node, "lost")
            sim.at(sim.now).restart(node)
            crashes += 1
            if crashes == MAX_CRASHES:
                return


def last_messages(
    sim: Simulation, *kinds: type
) -> Iterator[tuple[Sent, Any, Mapping[str, Any]]]:
    """Yield each message that a node sent at the very instant of its restart.

    A forgotten promise does harm only if a rival then exploits it, which is rare. This
    lets a check compare the promise with the recovered state instead.

    Args:
        sim: A finished simulation.
        *kinds: The classes of message to consider. If none of them was ever sent, the
            calling check is reported as not checked.

    Yields:
        The event, the request that it answers or None, and the watched fields with
        which the node recovered.
    """
    wanted = {event.index for event in sent(sim, *kinds)}
    instants: dict[tuple[str, float], list[Sent]] = {}
    recovering: dict[str, list[Sent]] = {}
    messages: dict[int | None, Any] = {}
    for event in sim.trace:
        if isinstance(event, Sent):
            if event.index in wanted:
                instants.setdefault((event.node, event.time), []).append(event)
            messages[event.index] = event.message
        elif isinstance(event, Started):
            recovering[event.node] = instants.pop((event.node, event.time), [])
        elif isinstance(event, Changed):
            for each in recovering.pop(event.node, ()):
                yield each, messages.get(each.answers), event.after
