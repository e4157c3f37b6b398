"""Faults that strike several nodes at once, for one phase of a run.

A nemesis starts one fault at a time. It therefore rarely restarts one node while
another can send but not receive, which is how a lease or a failover goes wrong.
"""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from lessons.sim import Simulation

FAILURES = ("crash", "restart", "pause", "mute", "deaf", "unheard", "untold", "isolate")


def plan_phase(
    sim: Simulation,
    rng: Random,
    servers: Sequence[str],
    master: str,
    period: tuple[float, float],
) -> None:
    """Draw a failure for about half of the servers, and repair all at the end.

    A server may be unable to send to the other servers (it is mute) or to the master
    (unheard), or to receive from them (deaf and untold). Clients can still reach it.

    Args:
        sim: The simulation in which to plan the faults.
        rng: The source of randomness.
        servers: The names of the servers.
        master: The node that monitors them, which sometimes restarts.
        period: The start and the end of the phase, in virtual seconds.
    """
    start, end = period
    for name in servers:
        others = [each for each in servers if each != name]
        links = {
            "mute": [(name, other) for other in others],
            "deaf": [(other, name) for other in others],
            "unheard": [(name, master)],
            "untold": [(master, name)],
        }
        links["isolate"] = [link for each in links.values() for link in each]
        for failure in rng.sample(FAILURES, rng.choice((0, 0, 1, 2))):
            if failure == "crash":
                sim.at(start).crash(name)
                sim.at(end).restart(name)
            elif failure == "restart":
                sim.at(start).restart(name)
            elif failure == "pause":
                sim.at(start).pause(name)
                sim.at(end).resume(name)
            for sender, receiver in links.get(failure, ()):
                sim.at(start).cut(sender, receiver)
    if rng.random() < 0.2:
        sim.at(rng.uniform(start, end)).restart(master)
    sim.at(end).heal()
