"""Simulated Raft: commands per second with 5,000 commands in flight."""

from __future__ import annotations

from benchmarks.raft import pysyncobj
from benchmarks.report import Report, comparison, describe_speedups
from benchmarks.timing import Implementation, Work, absent, present, time_all
from lessons.agreement.raft.study.experiments import (
    busy_run,
    load_run,
    until_busy_done,
    until_done,
)

OURS, SERVED = (
    "lessons.agreement.raft, simulated",
    "lessons.agreement.raft, simulated, with a separate client",
)
UNBATCHED, BATCHED = (
    "PySyncObj, one message per command",
    "PySyncObj, one message per millisecond",
)


def called(total: int, window: int) -> Work:
    """Prepare three simulated servers whose leader is called directly."""
    sim, leader = busy_run(pysyncobj.SERVERS, window, total)
    return Work(lambda: until_busy_done(sim, leader), lambda: leader.done)


def served(total: int, window: int) -> Work:
    """Prepare three simulated servers and a client that sends a request per command."""
    sim = load_run(pysyncobj.SERVERS, window, total)
    return Work(lambda: until_done(sim), lambda: sim.node("load").done)  # type: ignore[attr-defined]


def measure(
    repetitions: int, long: bool, total: int = 20_000, window: int = 5000
) -> Report:
    """Measure ``total`` commands, with ``window`` in flight."""
    candidates = [
        Implementation(OURS, lambda: called(total, window)),
        Implementation(
            UNBATCHED,
            lambda: pysyncobj.work(total, window, 0.001, batch=False),
            "pysyncobj",
        ),
        Implementation(
            BATCHED,
            lambda: pysyncobj.work(total, window, 0.001, batch=True),
            "pysyncobj",
        ),
        Implementation(SERVED, lambda: served(total, window)),
    ]
    rows, ratios = comparison(time_all(present(candidates), repetitions), "commands")
    others = {other: ratio for other, ratio in ratios.items() if other != SERVED}
    in_flight = f"{window:,} in flight"
    return Report(
        name="raft_pipelined",
        title=f"Raft, {in_flight}",
        workload=(
            f"{pysyncobj.SERVERS} servers in one process execute {total:,} commands of "
            f"{pysyncobj.VALUE} characters, submitted directly to the leader, with "
            f"{in_flight}."
        ),
        unit="commands per second of processor time",
        rows=rows,
        ratios=others,
        skipped=absent(candidates),
        conclusion=(
            f"Our Raft is {describe_speedups(others)}, but the two do different work. "
            "Ours runs in the simulator without sockets, but records every event, and "
            "each server writes and syncs every command to a simulated disk, with a "
            "checksum. PySyncObj's servers communicate over loopback TCP and use no "
            "disk. They are ticked continuously, so their timers do not limit them. "
            "The last row shows the cost of a client that sends each command as a "
            "message."
        ),
        repetitions=repetitions,
    )
