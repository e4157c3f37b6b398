"""Simulator: deliveries per second among 100 nodes, compared with SimPy and simloop."""

from __future__ import annotations

from functools import partial

from benchmarks.report import Report, comparison, describe_speedups
from benchmarks.sim import relay, relay_simloop, relay_simpy
from benchmarks.timing import Implementation, absent, present, time_all

DELIVERIES = 100_000
STORE, BARE = "SimPy with Store", "SimPy, bare callback"
DOCUMENTED = "SimPy with Store, as documented"
DATAGRAMS, TIMERS = "simloop with datagrams", "simloop, bare timer"


def implementations(deliveries: int) -> list[Implementation]:
    """Return the simulators to compare, with ours first."""
    return [
        Implementation("lessons.sim, with trace", partial(relay.work, deliveries)),
        Implementation(STORE, partial(relay_simpy.store, deliveries), "simpy"),
        Implementation(DOCUMENTED, partial(relay_simpy.cable, deliveries), "simpy"),
        Implementation(BARE, partial(relay_simpy.bare, deliveries), "simpy"),
        Implementation(
            DATAGRAMS, partial(relay_simloop.datagrams, deliveries), "simloop", (3, 12)
        ),
        Implementation(
            TIMERS, partial(relay_simloop.timers, deliveries), "simloop", (3, 12)
        ),
    ]


def measure(repetitions: int, long: bool, deliveries: int = DELIVERIES) -> Report:
    candidates = implementations(deliveries)
    # Each simulator draws its own random numbers, so the counts differ slightly.
    timings = time_all(present(candidates), repetitions, tolerance=0.02)
    rows, ratios = comparison(timings, "deliveries")
    return Report(
        name="kernel",
        title="messages between nodes",
        workload=f"{relay.WORKLOAD} About {deliveries:,} deliveries.",
        unit="deliveries per second of processor time",
        rows=rows,
        ratios=ratios,
        skipped=absent(candidates),
        conclusion=conclusion(ratios),
        repetitions=repetitions,
    )


def conclusion(ratios: dict[str, float]) -> str:
    """Summarise the speed-ups."""
    return (
        "While recording every send and delivery, and supporting fault injection, our "
        f"simulator is {describe_speedups(ratios)}. SimPy records no trace here. The "
        "bare variants have no nodes, network or faults, so they show the cost of an "
        "event queue alone."
    )
