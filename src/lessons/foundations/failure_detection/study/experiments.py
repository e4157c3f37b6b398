"""Experiments on detection time, dissemination time, load and false positives.

Groups have up to 10,000 members, which share their initial table to save memory.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from itertools import count
from math import ceil, fsum
from random import Random
from typing import Any

from lessons.foundations.failure_detection.dissemination import MembershipUpdate
from lessons.foundations.failure_detection.member_state import MemberState, SwimMember
from lessons.foundations.failure_detection.members import MemberTable
from lessons.foundations.failure_detection.probing import SwimOptions
from lessons.foundations.failure_detection.study.checks.workload import Settled
from lessons.foundations.failure_detection.timeout_detector import Detector
from lessons.node import Client, encode
from lessons.sim import Link, Simulation, Uniform
from lessons.trace import Sent

CRASH = 2.999  # just before the next round of probes


def evaluate_detector(
    detector: Detector, lateness: float, heartbeats: int = 5000
) -> tuple[int, float]:
    """Feed a detector one heartbeat per second, and then stop.

    Args:
        detector: The detector to evaluate.
        lateness: The mean of the exponentially distributed delay, in seconds.
        heartbeats: The number of heartbeats.

    Returns:
        The number of false positives, and the detection time in seconds.
    """
    rng = Random(1)
    arrivals = sorted(
        beat + rng.expovariate(1 / lateness) for beat in range(heartbeats)
    )
    alarms = 0
    for now in arrivals:
        alarms += not detector.alive(now)
        detector.heartbeat(now)
    silence = next(
        tenths / 10
        for tenths in count()
        if not detector.alive(arrivals[-1] + tenths / 10)
    )
    return alarms, silence


@dataclass
class Findings:
    """When each member was first suspected, and when each heard of a suspicion."""

    suspected: dict[str, float] = field(default_factory=dict)
    heard: dict[str, float] = field(default_factory=dict)
    failed_probes: int = 0


class MeasuredMember(Settled, Client):
    """A member of a large group. It has no watched fields or peers, to save memory."""

    watched = ()

    def __init__(
        self, base: MemberTable, findings: Findings, options: SwimOptions
    ) -> None:
        super().__init__(options=options)
        self.base = base
        self.findings = findings

    def new_table(self) -> MemberTable:
        """Return a table based on the shared member list."""
        return MemberTable(self.base)

    def apply(self, update: MembershipUpdate) -> bool:
        """Record when this member first hears of a suspicion."""
        if update.member.state is MemberState.SUSPECT:
            self.findings.heard.setdefault(self.name, self.monotonic)
        return super().apply(update)

    def probe_failed(self, member: SwimMember) -> None:
        """Record the failed probe."""
        self.findings.failed_probes += 1
        self.findings.suspected.setdefault(member.name, self.monotonic)
        super().probe_failed(member)


def large_group(
    seed: int | str, members: int, loss: float = 0.0, **options: float
) -> tuple[Simulation, Findings]:
    """Return a simulation of an established group, and its measurements."""
    base = MemberTable()
    findings = Findings()
    nodes = [f"n{number:05}" for number in range(members)]
    for name in nodes:
        base.merge(SwimMember(name, name))
    settings: dict[str, Any] = {"sync_interval": 1e6, **options}
    swim_options = SwimOptions(**settings)
    sim = Simulation(seed, network=Link(Uniform(0.001, 0.01), loss=loss), limit=10**8)
    sim.add(nodes, MeasuredMember, base=base, findings=findings, options=swim_options)
    return sim, findings


def until_noticed(seed: int | str, members: int, crashes: int = 1) -> float:
    """Return the mean number of periods until a crashed member is first suspected."""
    sim, findings = large_group(seed, members)
    crashed = [f"n{number:05}" for number in range(crashes)]
    for name in crashed:
        sim.at(CRASH).crash(name)
    while not all(name in findings.suspected for name in crashed):
        sim.run(sim.now + 1.0)
    return fsum(round(findings.suspected[name] - CRASH) for name in crashed) / crashes


def until_known(seed: int | str, members: int) -> float:
    """Return the number of periods that a suspicion takes to reach every member."""
    sim, findings = large_group(seed, members)
    sim.at(CRASH).crash("n00000")
    while len(findings.heard) < members - 1:
        sim.run(sim.now + 1.0)
    return max(findings.heard.values()) - min(findings.heard.values())


def informed_by_period(seed: int | str, members: int) -> list[float]:
    """Return the percentage of members that know of a suspicion after each period."""
    sim, findings = large_group(seed, members)
    sim.at(CRASH).crash("n00000")
    while len(findings.heard) < members - 1:
        sim.run(sim.now + 1.0)
    first = min(findings.heard.values())
    delays = [ceil(round(time - first, 6)) for time in findings.heard.values()]
    return [
        100 * sum(delay <= period for delay in delays) / len(delays)
        for period in range(max(delays) + 1)
    ]


def traffic(members: int, periods: int = 3) -> tuple[float, float]:
    """Return the messages and JSON bytes that a member sends per idle period."""
    sim, _ = large_group(1, members)
    sent = [
        event.message for event in sim.run(periods - 0.1) if isinstance(event, Sent)
    ]
    size = sum(
        len(json.dumps(encode(message), separators=(",", ":"))) for message in sent
    )
    return len(sent) / members / periods, size / members / periods


def expected_periods(members: int) -> float:
    """Return the expected number of periods until a crashed member is probed.

    With round-robin probing, it is still unprobed after r periods with probability (1 -
    r / (n - 1)) ** (n - 1). For large n this tends to e ** -r, and the sum to 1 / (1 -
    1 / e), as in SWIM, section 3.1.
    """
    others = members - 1
    return fsum((1 - elapsed / others) ** others for elapsed in range(others))


def expected_alarms(loss: float, indirect_probes: int) -> float:
    """Predict the fraction of probes that fail. A path has 2 messages, or 4."""
    arrives = 1 - loss
    return float((1 - arrives**2) * (1 - arrives**4) ** indirect_probes)
