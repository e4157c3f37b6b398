"""Measurements of the time that a decision takes."""

from lessons.agreement.paxos import BenOr
from lessons.agreement.paxos.messages import AcceptSlot
from lessons.agreement.paxos.study.checks.scenarios import log_cluster
from lessons.sim import Constant, Link, Simulation
from lessons.trace import Changed, Sent, Trace

LATENCY = 0.01  # seconds


def first_change(trace: Trace, field: str) -> float:
    """Return the time at which a watched field first has a non-empty value."""
    return next(event.time for event in trace.only(Changed) if event.after.get(field))


def stable_leader_delays() -> int:
    """Count the message delays from a leader's proposal to its delivery."""
    sim = log_cluster()
    sim.at(0.1).ask("alice", "submit", ["x"])
    trace = sim.run(until=0.5)
    accepts = [e for e in trace.only(Sent) if isinstance(e.message, AcceptSlot)]
    return round((first_change(trace, "delivered") - accepts[0].time) / LATENCY)


def ben_or_rounds(seed: int, f: int) -> int:
    """Count Ben-Or's rounds with mixed inputs, when f of 2f + 1 nodes are down."""
    sim = Simulation(seed, network=Link(Constant(LATENCY)))
    nodes = [f"n{number}" for number in range(2 * f + 1)]
    for index, name in enumerate(nodes):
        sim.add(name, BenOr, nodes=nodes, bit=index % 2)
    for name in nodes[f + 1 :]:
        sim.at(0.0).isolate(name)
        sim.at(0.0).crash(name)
    sim.run()
    return int(sim.state["n0"].round)
