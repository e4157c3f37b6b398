"""Faults that strike several nodes at once, for one phase of a run.

A nemesis starts one fault at a time. It therefore rarely restarts one node while
another can send but not receive, which is how a lease or a failover goes wrong.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from random import Random

from lessons.check.sweeps.heavy_tails import log_uniform
from lessons.sim import Simulation

NOTICED = ("crash", "pause", "unheard", "isolate")  # By the master.
FAILURES = (*NOTICED, "restart", "mute", "deaf", "untold")


def plan_phases(
    sim: Simulation,
    rng: Random,
    servers: Sequence[str],
    master: str,
    period: tuple[float, float],
    timeout: float,
) -> list[tuple[float, float]]:
    """Divide a period into phases, in each of which some of the servers fail.

    A server may be unable to send to the other servers (it is mute) or to the master
    (unheard), or to receive from them (deaf and untold). Clients can still reach it.
    Each run uses only a few kinds of failure, so that these often meet.

    Args:
        sim: The simulation in which to plan the faults.
        rng: The source of randomness.
        servers: The names of the servers.
        master: The node that monitors them, which sometimes restarts.
        period: The start and the end of the faults, in virtual seconds.
        timeout: The seconds after which the master gives a server up. A phase lasts
            from half to three times as long.

    Returns:
        The start and the end of each phase.
    """
    start, end = period
    times = [start]
    while times[-1] < end:
        times.append(min(times[-1] + timeout * log_uniform(rng, 0.5, 3), end))
    kinds = [rng.choice(NOTICED), *rng.sample(FAILURES, rng.randint(0, 3))]
    master_restarts = rng.choice((0.0, 0.0, 0.7))
    for phase in pairwise(times):
        for name in rng.sample(servers, rng.randint(1, max(1, len(servers) - 1))):
            others = [each for each in servers if each != name]
            for kind in dict.fromkeys(rng.choices(kinds, k=rng.randint(1, 2))):
                _plan_failure(sim, kind, name, others, master, phase)
        if rng.random() < master_restarts:
            sim.at(rng.uniform(*phase)).restart(master)
        sim.at(phase[-1]).heal()
    return list(pairwise(times))


def _plan_failure(
    sim: Simulation,
    kind: str,
    name: str,
    others: list[str],
    master: str,
    phase: tuple[float, float],
) -> None:
    start, end = phase
    links = {
        "mute": [(name, other) for other in others],
        "deaf": [(other, name) for other in others],
        "unheard": [(name, master)],
        "untold": [(master, name)],
    }
    links["isolate"] = [link for each in links.values() for link in each]
    match kind:
        case "crash":
            sim.at(start).crash(name)
            sim.at(end).restart(name)
        case "restart":
            sim.at(start).restart(name)
        case "pause":
            sim.at(start).pause(name)
            sim.at(end).resume(name)
        case _:
            for sender, receiver in links[kind]:
                sim.at(start).cut(sender, receiver)
